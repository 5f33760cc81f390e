// Checks a server.properties file on the host where the broker will run. The broker's own startup code runs as a dry
// run. The state that the broker would get by joining the cluster is read from ZooKeeper.
#pragma once
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cmd/checks/addresses.h"
#include "cmd/checks/machine.h"
#include "cmd/doctor/start_report.h"
#include "cmd/zk_client/zk_clusters.h"
#include "core/admin/diagnosis.h"
#include "core/base/failure.h"
#include "core/config/dynamic_config.h"
#include "storage/kafka/meta_properties.h"

namespace kz::cmd {

struct LogDirFacts : DirectoryFacts {
  bool in_use = false;  // locked by a running broker
  bool has_logs = false;
  bool clean = false;                  // the last shutdown was clean
  std::vector<std::string> set_aside;  // directories with committed records that a leader lost
};
// The cluster state in ZooKeeper under the broker's chroot.
struct RegistryFacts {
  ZkCluster cluster;
  std::vector<ZkCluster> other_clusters;  // under other chroots; searched only if this one has no other broker
  std::set<BrokerId> replica_holders;     // brokers with replicas in a sample of the topics
  bool has_offsets_topic = false;
  Fallible<void> writable;  // whether the broker could create its znodes
};
// The principal under which this broker connects to other brokers, and whether their authorizers accept it.
struct InterBrokerAccess {
  std::string listener;
  std::string principal;        // empty if unknown
  std::optional<bool> allowed;  // whether ClusterAction is allowed; nullopt if that cannot be determined
};
// Another registered broker, as seen from this host.
struct PeerFacts {
  BrokerId id = -1;
  AddressFacts address;        // of its inter-broker listener
  bool is_local = false;       // that address belongs to this machine
  std::string shared_address;  // an address that this broker advertises and that leads to the other one; may be empty
};
struct BrokerFileFacts {
  std::string file;
  config::LoadedConfig loaded;
  std::vector<LogDirFacts> log_dirs;
  storage::MetaProperties stored;   // empty if meta.properties is missing or unreadable
  BrokerId id = -1;                 // from the configuration, or else from meta.properties
  bool running = false;             // a broker with this id holds the log directories
  bool embedded_zookeeper = false;  // the file has KRaft configuration, so there is no cluster to check
  StartReport start;
  std::vector<AddressFacts> zookeeper;
  std::optional<Finding> unrelated_zookeepers;
  std::vector<PeerFacts> peers;
  Findings loopback_names;                // listeners whose host name resolves to a loopback address
  std::optional<RegistryFacts> registry;  // nullopt if ZooKeeper could not be read
  std::string registry_error;
  bool offline = false;  // the cluster was not asked
  // If the id is registered in ZooKeeper: whether the registered address matches this file, and whether it accepts
  // connections.
  bool registered_here = false, registered_reachable = false;
  Findings kerberos;
  Fallible<void> own_password;              // whether the inter-broker listener accepts this broker's own login
  std::optional<InterBrokerAccess> access;  // nullopt without an authorizer
};

// Derives the findings from the collected facts. Performs no I/O.
Findings broker_file_findings(const BrokerFileFacts& facts);
// Reports the errors in the file. If it has none, checks the host and, unless `offline` is set, the cluster. Blocks and
// changes nothing.
Findings check_broker_file(const std::string& file, bool offline);

}  // namespace kz::cmd
