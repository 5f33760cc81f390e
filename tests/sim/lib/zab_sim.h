// Simulates an ensemble of QuorumPeer state machines on one thread with a virtual clock. Links delay, drop and
// partition; disks lose unsynced writes; servers crash, pause and restart. One seed determines the whole run. The
// simulator checks the invariants of atomic broadcast:
// - a committed transaction is never lost or changed, and all servers deliver in the same order;
// - a new leader has every committed transaction, and each epoch has at most one leader;
// - a leader commits only a configuration whose transaction it has;
// - after healing, all servers deliver a new write within a time limit;
// - a restarted server rejoins within a time limit, although the writes never pause and the disks are slow and unequal.
#pragma once
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <queue>
#include <set>
#include <string>
#include <vector>

#include "core/base/rng.h"
#include "core/zab/quorum_peer.h"

namespace kz::sim {

struct ZabScenario {
  int voters = 3;
  int observers = 0;
  Duration duration = ms(60000);
  double fault_per_second = 0.5;
  double write_per_second = 200;
  bool crashes = true;
  bool partitions = true;
  bool pauses = true;
  double reconfig_share = 0;  // the fraction of writes that are reconfigurations

  // Derives the ensemble size, fault rate and load from the seed.
  static ZabScenario from_seed(uint64_t seed);
};

class ZabSim {
 public:
  ZabSim(uint64_t seed, ZabScenario scenario);
  ~ZabSim();
  // Runs writes and faults for the scenario's duration, heals the faults and waits for progress. Returns the first
  // invariant violation, or nullopt.
  std::optional<std::string> run();
  size_t committed() const { return order_.size(); }
  size_t elections() const { return leaders_by_epoch_.size(); }
  size_t reconfigs() const { return reconfigs_; }
  TimePoint now() const { return now_; }
  // Optional. Receives one line per event: time, server id and description.
  std::function<void(const std::string&)> trace;

 private:
  struct Node;
  struct Link;
  struct Event {
    TimePoint at;
    uint64_t sequence;
    std::function<void()> run;
    bool operator<(const Event& o) const { return at != o.at ? at > o.at : sequence > o.sequence; }
  };

  void after(Duration delay, std::function<void()> run);
  void on_node(ServerId id, Duration delay, std::function<void(Node&)> run);  // dropped if the node restarts meanwhile
  void boot(Node& node);
  void crash(Node& node);
  void apply(Node& node, zab::Effects& effects);
  void step(Node& node, const std::function<void(zab::Effects&)>& input);
  void sync_log(Node& node);
  void arm_tick(Node& node);
  void connect(Node& node, ServerId leader, int attempts);
  // `closer` is the server that closes the link and is not notified, or 0 for a reset that both ends see.
  void close_link(uint64_t link, ServerId closer);
  void notify_closed(ServerId id, uint64_t link);
  void transmit(uint64_t link, ServerId from, std::function<void(Node&)> arrive);
  void reconnect_network();
  void deliver(Node& node, const zab::LoggedTxn& txn);
  void client_write(double reconfig_share);
  std::optional<zk::QuorumConfig> random_config(Node& leader, Zxid zxid);
  void fault();
  void heal();
  void run_next_event();
  void check_joins_under_load();
  bool reachable(ServerId from, ServerId to) const;
  Duration latency();

  // ---- effects of a server's peer (zab_effects.cc) ----
  void execute(Node& node, zab::SendPacket& e);
  void execute(Node& node, zab::SendSnapshot& e);
  void execute(Node& node, zab::FindInLog& e);
  void execute(Node& node, zab::SendLog& e);
  void execute(Node& node, zab::ReceiveSnapshot& e);
  void execute(Node& node, zab::TruncateLog& e);
  void execute(Node& node, zab::SaveSnapshot& e);
  void execute(Node& node, zab::AppendTxn& e);
  void execute(Node& node, zab::SeenConfig& e);
  void execute(Node& node, zab::CommitConfig& e);
  void execute(Node& node, zab::WriteAcceptedEpoch& e);
  void execute(Node& node, zab::WriteCurrentEpoch& e);
  void execute(Node& node, zab::Committed& e);
  void execute(Node& node, zab::DeliverTxn& e);
  void execute(Node& node, zab::ApplyTxn& e);
  void execute(Node& node, zab::SendVote& e);
  void execute(Node& node, zab::ConnectToLeader& e);
  void execute(Node& node, zab::CollectTouches& e);
  void execute(Node& node, zab::OpenQuorumPort& e);
  void execute(Node& node, zab::CloseLink& e);
  void execute(Node& node, zab::StartServing& e);
  void execute(Node& node, zab::LeaveRole& e);
  void execute(Node& node, zab::StateChanged& e);
  template <class Other>
  void execute(Node&, Other&) {}  // other effects are not simulated

  void fail(const std::string& what);
  void note(ServerId id, const std::string& what);

  ZabScenario scenario_;
  Rng rng_;
  TimePoint now_;
  uint64_t sequence_ = 0;
  std::priority_queue<Event> events_;
  std::map<ServerId, std::unique_ptr<Node>> nodes_;
  std::map<uint64_t, Link> links_;
  uint64_t next_link_ = 1;
  std::set<std::pair<ServerId, ServerId>> cut_;           // from -> to
  std::vector<std::pair<ServerId, uint64_t>> half_open_;  // closed by the peer, but not yet noticed
  std::vector<zab::LoggedTxn> order_;                     // everything delivered anywhere, in zxid order
  std::map<int64_t, ServerId> leaders_by_epoch_;
  uint64_t next_write_ = 1;
  size_t reconfigs_ = 0;  // committed by a leader
  std::optional<std::string> violation_;
};

}  // namespace kz::sim
