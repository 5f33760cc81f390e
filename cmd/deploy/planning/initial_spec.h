// The spec that `kz deploy init` writes.
#pragma once
#include <string>
#include <vector>

#include "cmd/deploy/model/spec.h"
#include "core/base/failure.h"

namespace kz::deploy {

struct InitOptions {
  std::string name = "kafka";
  // Each is [USER@]HOST, as passed to ssh. If all are "localhost" or a loopback address, the result is a pseudo
  // cluster: several hosts on the operator's machine, with their own ports and directories.
  std::vector<std::string> hosts{};
  bool secure = false;
  std::string local_dir{};  // absolute; a pseudo cluster keeps everything in LOCAL_DIR/HOST
  int port_offset = 0;      // added to all ports of a pseudo cluster
};

// Every host gets a broker, and the first one, three or five get a ZooKeeper server. The replication factors are
// written out, so that adding a host later does not change the configuration of the other brokers.
Fallible<ClusterSpec> initial_spec(const InitOptions& options);

}  // namespace kz::deploy
