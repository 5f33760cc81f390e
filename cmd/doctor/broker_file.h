// A broker's server.properties, checked where the broker is to run. The broker's own start-up code does a dry run; what
// it would learn by joining the cluster is read from ZooKeeper.
#pragma once
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cmd/doctor/addresses.h"
#include "cmd/doctor/machine.h"
#include "cmd/doctor/start_report.h"
#include "cmd/doctor/zk_clusters.h"
#include "core/config/dynamic_config.h"
#include "storage/kafka/meta_properties.h"

namespace kz::cmd {

struct LogDirFacts : DirectoryFacts {
  bool in_use = false;  // a broker runs on it
  bool has_logs = false;
  bool clean = false;                  // the last stop was
  std::vector<std::string> set_aside;  // directories with committed records that a leader lost
};
// What ZooKeeper holds at the broker's chroot.
struct RegistryFacts {
  ZkCluster cluster;
  std::vector<ZkCluster> other_clusters;  // under other chroots; searched only if this one has no other broker
  std::set<BrokerId> replica_holders;     // from a sample of the topics
  bool has_offsets_topic = false;
  std::string write_error;  // why the broker could not create its znodes; empty if it could
};
// Who this broker is to the other brokers' authorizers.
struct InterBrokerAccess {
  std::string listener;
  std::string principal;        // empty: not known
  std::optional<bool> allowed;  // ClusterAction; null: it depends on what is not known
};
struct BrokerFileFacts {
  std::string file;
  config::LoadedConfig loaded;
  std::vector<LogDirFacts> log_dirs;
  storage::MetaProperties stored;  // empty if there is none, or none that can be read
  BrokerId id = -1;                // configured, else stored
  bool running = false;            // a broker with this id holds the log directories
  StartReport start;
  std::vector<AddressFacts> zookeeper;
  std::optional<RegistryFacts> registry;  // null: ZooKeeper could not be read
  std::string registry_error;
  // If the id is registered: whether with this file's address, and whether anything listens there.
  bool registered_here = false, registered_reachable = false;
  std::optional<InterBrokerAccess> access;  // null: no authorizer
};

// Pure.
Findings broker_file_findings(const BrokerFileFacts& facts);
// All of it: what is wrong in the file, else around it. Changes nothing.
Findings check_broker_file(const std::string& file);

}  // namespace kz::cmd
