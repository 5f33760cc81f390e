// FakeCluster: hosts, agents, ZooKeeper servers and brokers in memory, on a simulated clock. It records what the
// operations of kz deploy do, and each time that they stop a server which the cluster needs.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cmd/deploy/model/cluster_requests.h"
#include "cmd/deploy/model/host_requests.h"
#include "cmd/deploy/model/restart_mark.h"
#include "cmd/deploy/operations/deployment.h"

namespace kz::deploy::fake {

// A server whose file has one of these values for kFaultKey (brokers) or kZooKeeperFaultKey misbehaves.
inline constexpr const char* kFaultKey = "num.io.threads";
inline constexpr const char* kZooKeeperFaultKey = "maxClientCnxns";
inline constexpr const char* kExitsAtStartup = "13";
inline constexpr const char* kNeverRecovers = "14";
inline constexpr const char* kExitsLater = "15";
inline constexpr const char* kHangsAtStartup = "16";

struct FakeServer {
  std::map<std::string, Release> staged{};
  std::string current{};
  std::string previous{};
  std::string previous_before_step{};
  int64_t undone_revision = 0;
  std::optional<Release> started{};
  int32_t pid = 0;
  int64_t started_ms = 0;
  std::optional<BeginStep> step{};
  bool step_stopped_it = false;
  int64_t step_end_ms = 0;
  StepStatus status{};
  RestartMark mark{};
  Settings overrides{};
  int64_t replica_count = 0;
};

// A data directory. See FakeCluster::has_disks.
struct FakeDisk {
  std::optional<int32_t> stored_id{};
  bool has_data = false;
  Settings owners{};  // see check_data_owner()
};

struct FakeHost {
  int32_t id = 0;  // of both servers
  bool reachable = true;
  bool disk_full = false;
  bool read_only = false;           // the install directory
  bool second_disk_failed = false;  // the broker's second log directory is an empty mount point
  bool listening = false;           // see Listen
  bool zookeeper_responds = true;   // to the agent; the server works in either case
  std::string lock_owner{};
  std::vector<std::string> members{};
  HostRecord record{};
  std::map<Role, FakeServer> servers{{Role::kZooKeeper, {}}, {Role::kBroker, {}}};
  std::map<Role, FakeDisk> disks{{Role::kZooKeeper, {}}, {Role::kBroker, {}}};
};

class FakeCluster : public Frontend {
 public:
  // The hosts are "h1", "h2" and so on. All have a broker, and the first ones also a ZooKeeper server.
  static ClusterSpec spec_of(int hosts, int zookeepers);
  std::unique_ptr<Deployment> connect(const ClusterSpec& spec);
  // Reaches the entries of `hosts`.
  Transport transport();

  FakeServer& server(const std::string& host, Role role) { return hosts[host].servers.at(role); }
  // Returns the events since the last call, such as "restart h2 broker", without those of other kinds if one is given.
  std::vector<std::string> take_events(const std::string& kind = "");
  // Lets all steps and recoveries finish.
  void settle();

  std::map<std::string, FakeHost> hosts;
  std::string leader;  // of ZooKeeper
  std::string controller;
  int64_t recovery_ms = 2000;     // from the start of a broker until it is in all ISRs
  int64_t outage_partitions = 0;  // on each broker
  int leaderless_checks = 0;      // so many recovery checks succeed, because no partition has a leader yet
  std::string deploy_id;          // in cluster.toml
  // The agents report and check the data directories. A server that starts on the wrong one is a violation.
  bool has_disks = false;
  std::set<int32_t> retired_brokers;
  std::set<int32_t> elected_brokers;  // those for which preferred leader elections were requested
  bool confirms = true;
  bool kafka_responds = true;
  bool ctrl_c = false;
  // From this request on, counted from 1, all connections are lost, as if the tool had been killed. Only the
  // requests that follow a change or begin a step count, because a kill at any other leaves the same state as one of
  // them.
  int64_t killed_at_request = 0;
  int64_t request_count = 0;
  std::function<void(const std::string& event)> on_event;

  std::vector<std::string> violations;
  std::vector<std::string> questions;
  std::string output;
  Findings printed_findings;

  int64_t monotonic_ms() override;
  int64_t unix_ms() override { return 1'700'000'000'000 + monotonic_ms(); }
  void sleep(int64_t duration_ms) override;
  bool interrupted() override;
  void progress(const std::string&) override {}
  void completed(const std::string& line) override { print(line); }
  void print(const std::string& text) override;
  void print_findings(const Findings& findings) override;
  Fallible<void> confirm(const std::string& question, const std::string& required_reply) override;

 private:
  class FakeAgent;
  void record(const std::string& event);
  void advance();
  void begin_step(const std::string& host, const BeginStep& step);
  void end_step(const std::string& host, FakeServer& target);
  void check_stop(const std::string& host, const BeginStep& step);
  void elect();
  bool has_quorum(const std::string& candidate);
  std::string zookeeper_mode(const std::string& host);
  int64_t recovery_left_ms(const std::string& host);
  std::string host_of(int32_t id) const;

  std::recursive_mutex mutex_;
  std::vector<std::string> events_;
  bool changed_ = false;
  int64_t now_ms_ = 0;
  int32_t last_pid_ = 100;
};

}  // namespace kz::deploy::fake
