// What the agents observe on the hosts and in the running cluster. Planning uses only these facts and the ClusterSpec.
#pragma once
#include <boost/describe.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cmd/deploy/model/host_record.h"
#include "cmd/deploy/model/release.h"
#include "core/findings/finding.h"

namespace kz {
BOOST_DESCRIBE_ENUM(Level, kProblem, kWarning, kNote)
BOOST_DESCRIBE_STRUCT(Finding, (), (level, code, where, arguments))
}  // namespace kz

namespace kz::deploy {

// A data directory of the spec. If it does not exist, the file system fields describe its nearest existing ancestor.
struct DataDirFacts {
  std::string path{};
  bool exists = false;
  bool has_data = false;      // contains partitions, snapshots or transaction logs
  bool writable = false;      // the server's user can write to it, or the agent can create it for that user
  std::string file_system{};  // "tmpfs", "nfs" or empty for any other
  int64_t free_bytes = 0;
  int64_t total_bytes = 0;
  std::optional<int32_t> stored_id{};  // from myid or meta.properties
  std::string stored_cluster_id{};
  // The time of a small write and its fsync. Measured only before a ZooKeeper server is installed.
  int64_t fsync_ms = 0;
  bool has_version_dir = false;  // ZooKeeper's version-2
  Settings unchecked{};          // the properties that could not be determined, each with the cause
  bool owned = false;            // it has this cluster's owner file
};
BOOST_DESCRIBE_STRUCT(DataDirFacts, (),
                      (path, exists, has_data, writable, file_system, free_bytes, total_bytes, stored_id,
                       stored_cluster_id, fsync_ms, has_version_dir, unchecked, owned))

struct PortFacts {
  uint16_t port = 0;
  bool busy = false;
  int32_t pid = 0;  // of the listener; 0 if it is unknown
  std::string process{};
};
BOOST_DESCRIBE_STRUCT(PortFacts, (), (port, busy, pid, process))

struct ServerFacts {
  std::optional<Release> current{};
  std::optional<Release> previous{};
  // The release that the running process was started with; nullopt if the server is stopped. It differs from `current`
  // if 0.4.0 has changed a setting without a restart, or if systemd started the server just before a step did.
  std::optional<Release> started{};
  int32_t pid = 0;
  int64_t undone_revision = 0;  // the last revision that was rolled back on this server
  bool step_running = false;    // a detached step of an earlier run has not finished
  // The contents of the files of `current`, and of its unit, that were edited by hand; by path.
  std::map<std::string, std::string> edited{};
  std::vector<DataDirFacts> dirs{};
  std::vector<PortFacts> ports{};

  bool running() const { return started.has_value(); }
};
BOOST_DESCRIBE_STRUCT(ServerFacts, (),
                      (current, previous, started, pid, undone_revision, step_running, edited, dirs, ports))

struct HostFacts {
  std::string machine_id{};
  std::string processor{};  // `uname -m`
  std::string agent_user{};
  bool root = false;
  bool systemd = false;  // it runs as process 1
  bool user_exists = false;
  bool install_dir_writable = false;
  int64_t install_free_bytes = 0;
  int64_t open_files_max = 0;   // the hard limit
  int64_t clock_ms = 0;         // since the Unix epoch
  int64_t clock_offset_ms = 0;  // relative to the operator's clock; set by the caller
  // The IP addresses that each HostSpec::address resolves to on this host; empty if it does not resolve.
  std::map<std::string, std::vector<std::string>> resolved{};
  std::vector<std::string> local_addresses{};
  std::vector<std::string> binaries{};  // the SHA-256 of each installed binary
  std::vector<std::string> members{};   // from members.json
  std::string lock_owner{};             // empty unless another operator holds the lock
  ServerFacts zookeeper{};              // also collected for a role that the spec no longer gives this host
  ServerFacts broker{};
  HostRecord record{};
  bool had_data = false;  // according to another host; set by the caller
  bool returned = false;  // see has_returned(); set by the caller
  bool new_disk = false;  // the operator says that missing data is expected; set by the caller

  const ServerFacts& server(Role role) const { return role == Role::kBroker ? broker : zookeeper; }
};
BOOST_DESCRIBE_STRUCT(HostFacts, (),
                      (machine_id, processor, agent_user, root, systemd, user_exists, install_dir_writable,
                       install_free_bytes, open_files_max, clock_ms, clock_offset_ms, resolved, local_addresses,
                       binaries, members, lock_owner, zookeeper, broker, record))

// One attempt to connect from a host to a port of another host.
struct ConnectionFacts {
  std::string from{};  // the names of the hosts
  std::string to{};
  std::string address{};
  uint16_t port = 0;
  std::string error{};  // empty if the connection was made
};
BOOST_DESCRIBE_STRUCT(ConnectionFacts, (), (from, to, address, port, error))

// A port that has no listener, and on which the agent could not listen either.
struct ListenFailure {
  uint16_t port = 0;
  bool in_use = false;  // by a socket that is not listening
  std::string error{};
};
BOOST_DESCRIBE_STRUCT(ListenFailure, (), (port, in_use, error))

struct ZooKeeperState {
  std::string mode{};  // "leader", "follower", "observer", "standalone", or empty if the server is not serving
  int64_t zxid = 0;
  bool responds = false;  // if not, an empty mode proves nothing: the server may be serving others
};
BOOST_DESCRIBE_STRUCT(ZooKeeperState, (), (mode, zxid, responds))

struct BrokerState {
  int32_t id = 0;
  std::string address{};  // HOST:PORT
  int64_t replica_count = 0;
  Settings broker_overrides{};     // dynamic settings of this broker
  Settings cluster_overrides{};    // dynamic settings of all brokers
  bool overrides_unknown = false;  // the broker has not revealed them, so they must be read from ZooKeeper
};
BOOST_DESCRIBE_STRUCT(BrokerState, (),
                      (id, address, replica_count, broker_overrides, cluster_overrides, overrides_unknown))

struct KafkaState {
  std::string cluster_id{};
  int32_t controller = -1;
  std::vector<BrokerState> brokers{};   // the registered ones
  std::vector<int32_t> down_brokers{};  // have replicas, but are not registered
  int64_t partition_count = 0;
  int64_t under_replicated_count = 0;
  int64_t offline_count = 0;
  bool has_canary_topic = false;  // see RunCanary
  Findings offline_findings{};    // the problems that `kz status` reports about offline partitions
};
BOOST_DESCRIBE_STRUCT(KafkaState, (),
                      (cluster_id, controller, brokers, down_brokers, partition_count, under_replicated_count,
                       offline_count, has_canary_topic, offline_findings))

// A kz binary on the operator's machine.
struct Binary {
  std::string path{};
  std::string sha256{};
  std::string version{};
  int64_t size_bytes = 0;
};

// The maps are keyed by HostSpec::name and lack the hosts that are unreachable.
struct ClusterFacts {
  std::map<std::string, HostFacts> hosts{};
  std::map<std::string, Binary> binaries{};  // the binary that the spec selects for each host
  std::map<std::string, ZooKeeperState> zookeeper{};
  std::optional<KafkaState> kafka{};  // nullopt if no broker responds
  std::vector<ConnectionFacts> connections{};
  std::map<std::string, std::vector<ListenFailure>> listen_failures{};  // during the test of the connections
};

}  // namespace kz::deploy
