// The agent's requests that concern Apache's servers on its own host.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cmd/deploy/model/agent.h"
#include "cmd/deploy/model/apache_launch.h"
#include "cmd/deploy/model/host_requests.h"

namespace kz::deploy {

// A running broker or ZooKeeper server of Apache.
struct ApacheServer {
  Role role = Role::kBroker;
  ApacheInstall install{};  // without `environment` and `overrides`, which are in `launch`
  ApacheLaunch launch{};
  std::string config{};                // as in ServerFacts::apache_config
  std::optional<int32_t> stored_id{};  // from myid or meta.properties
  std::string stored_cluster_id{};
};
BOOST_DESCRIBE_STRUCT(ApacheServer, (), (role, install, launch, config, stored_id, stored_cluster_id))

struct ApacheMachine {
  std::string identity{};  // is the same for all names of one machine, and differs between clones of a virtual machine
  std::vector<ApacheServer> servers{};
};
BOOST_DESCRIBE_STRUCT(ApacheMachine, (), (identity, servers))

// Finds all of Apache's servers that run on the machine. Fails if one of them cannot be inspected or managed.
struct FindApacheServers {
  static constexpr const char* kName = "find-apache";
  using Response = ApacheMachine;
};
BOOST_DESCRIBE_STRUCT(FindApacheServers, (), ())

// Runs `kz doctor` with the user, directory, environment and configuration of a release that is to replace Apache's
// server, and looks for programs that would start Apache's server again. Changes nothing.
struct CheckReplacement {
  static constexpr const char* kName = "check-replacement";
  using Response = cmd::Findings;
  Release release{};
  bool offline = false;  // the cluster is stopped
};
BOOST_DESCRIBE_STRUCT(CheckReplacement, (), (release, offline))

// Those of a request's paths that lie in Apache's directories, by their names or after links have been resolved.
struct ApachePaths {
  std::vector<std::string> copied{};
  std::vector<std::string> still_used{};
};
BOOST_DESCRIBE_STRUCT(ApachePaths, (), (copied, still_used))

// Copies the files among `paths` from Apache's directories to apache_copies_dir(). Also writes `config` to
// the place of the copy of Apache's configuration file. Requires LockHost.
struct CopyApacheFiles {
  static constexpr const char* kName = "copy-apache-files";
  using Response = ApachePaths;
  Role role = Role::kBroker;
  std::vector<std::string> paths{};
  std::vector<std::string> fixed_paths{};  // are only checked, because kz cannot change where they are named
  bool dry_run = false;
  std::string config{};
};
BOOST_DESCRIBE_STRUCT(CopyApacheFiles, (), (role, paths, fixed_paths, dry_run, config))

// Copies what is needed to restore the host's ZooKeeper server, which may be running, to zookeeper_backup_dir(). The
// copy replaces an earlier one. Requires LockHost.
struct BackUpZooKeeper {
  static constexpr const char* kName = "back-up-zookeeper";
  using Response = Done;
};
BOOST_DESCRIBE_STRUCT(BackUpZooKeeper, (), ())

inline std::string zookeeper_backup_dir(const HostSpec& host) { return host.install_dir + "/zookeeper-backup"; }

}  // namespace kz::deploy
