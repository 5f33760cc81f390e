// Describes a running Apache cluster as a ClusterSpec. Changes nothing on its hosts.
#pragma once
#include <string>
#include <vector>

#include "cmd/deploy/operations/deployment.h"

namespace kz::deploy {

struct AdoptOptions {
  std::string name = "kafka";
  std::vector<std::string> destinations{};  // each is [USER@]HOST, as passed to ssh
  std::string local_dir{};                  // absolute; holds kz's files if a destination is "localhost"
  bool discover = false;                    // also visit the other hosts of the cluster, by their advertised names
};

// Fails unless every broker and every ZooKeeper server of the cluster is found running.
Fallible<ClusterSpec> adopt(const AdoptOptions& options, const Transport& transport, Frontend& frontend);

}  // namespace kz::deploy
