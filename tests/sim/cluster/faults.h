// Injects faults into a simulated Kafka cluster. Each fault ends after a random time or at heal().
// Owned by ClusterSim; single-threaded.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "tests/sim/cluster/broker.h"
#include "tests/sim/cluster/zk_view.h"
#include "tests/sim/ensemble/server.h"

namespace kz::sim {

using SimBrokers = std::map<BrokerId, std::unique_ptr<SimBroker>>;
using SimZooKeepers = std::vector<std::unique_ptr<SimServer>>;

class ClusterFaults {
 public:
  ClusterFaults(World& world, Network& network, SimBrokers& brokers, SimZooKeepers& zookeepers, const ZkView& zk,
                const ClusterScenario& scenario)
      : world_(world), network_(network), brokers_(brokers), zookeepers_(zookeepers), zk_(zk), scenario_(scenario) {}
  // Injects faults at the scenario's rate, from `begin` until heal().
  void start(Duration begin);
  // Keeps moving replicas between log directories until heal(), so that faults overlap with moves.
  void move_replicas();
  // Keeps making bytes of old segments unreadable until heal().
  void spoil_sectors();
  // May inject a fault that overlaps with an administrative operation that is about to begin.
  void accompany_operation();
  // Takes all brokers down, and abandons some of them. heal() starts the others.
  void abandon_brokers();
  // Cuts one broker and one ZooKeeper server off from all others, until Network::restore_links(). They are often the
  // controller and the leader.
  void unplug_host();
  void heal();
  // Call every few seconds after heal(). Restarts the brokers that need it. No partition needs an unclean election.
  void repair();
  std::vector<TopicPartition> leaderless_partitions() const;
  std::vector<TopicPartition> lost_partitions() const;  // only an unclean election gives these a leader
  void boot_zookeepers();                               // boots the servers that are down
  void boot(BrokerId id);
  void boot_later(BrokerId id, Duration delay);
  // Kills the broker and gives it an empty disk. Requires a healthy cluster.
  void replace_disk(BrokerId id);
  // True if all servers are up and reachable and every ISR is complete.
  bool all_caught_up() const;
  bool topic_exists() const { return zk_.topic(kTopic) && !zk_.being_deleted(kTopic); }
  size_t outages() const { return outages_; }
  size_t disk_faults() const { return disk_faults_; }
  size_t lossy_restarts() const { return lossy_restarts_; }
  size_t rare_faults() const { return rare_faults_; }
  size_t links_cut() const { return links_cut_; }
  // Called when a leader proposes an ISR change. May start a race; see isr_faults.cc.
  void on_isr_proposal(SimBroker& leader, const broker::IsrChange& isr_proposal);

 private:
  struct Fault {
    int weight;
    void (ClusterFaults::*inject)(SimBroker&);
  };
  static const std::vector<Fault> kFaults;

  std::vector<TopicPartition> partitions() const;  // of all topics that exist
  std::vector<Party> hosts() const;                // the servers, and the clients that network partitions affect
  // Holds the packets from `side` to all other hosts and, unless `one_way`, those to it.
  void cut_off(const std::set<Party>& side, bool one_way);
  void inject();
  SimBroker& any_broker();
  SimBroker* controller();  // according to any serving broker; may be null
  void boot_when_down(BrokerId id, Duration delay);
  void kill(SimBroker& broker);
  void kill_leader(SimBroker&);
  void kill_controller(SimBroker&);
  void pause_others(SimBroker& broker);
  void pause_for(SimBroker& broker, Duration time);
  void restart(SimBroker& broker);
  void pause(SimBroker& broker);
  void partition(SimBroker&);
  void cut_link(SimBroker& broker);
  void break_connection(SimBroker&);
  void zookeeper_restarts(SimBroker&);
  void back_up(SimBroker& broker);
  void lossy_restart(SimBroker& broker);

  void during_faults(Duration delay, std::move_only_function<void()> step);  // schedules a step unless healed by then
  void outage();
  void take_down(SimBroker& broker, Duration time);
  void disk_fault(SimBroker& broker);
  std::set<BrokerId> blocked_brokers() const;

  bool inject_rare_fault(SimBroker& broker);  // returns false if none was drawn
  void hang_disk(SimBroker& broker);
  void garble_fetch();
  void fail_rare_operation(SimBroker& broker);

  void in_race(Duration delay, std::move_only_function<void()> step);  // schedules a step unless the race has ended
  void lose_isr_response();
  void delay_request();
  void isolate_follower();
  void end_race();

  World& world_;
  Network& network_;
  SimBrokers& brokers_;
  SimZooKeepers& zookeepers_;
  const ZkView& zk_;
  const ClusterScenario& scenario_;
  bool started_ = false, over_ = false;
  size_t links_cut_ = 0;
  size_t lossy_restarts_ = 0;
  size_t outages_ = 0;
  size_t rare_faults_ = 0;
  size_t disk_faults_ = 0;
  // A lossy restart is in progress. No other begins until the cluster is healthy again.
  bool loss_ = false;
  std::map<BrokerId, TimePoint> down_until_;
  std::set<BrokerId> faulty_disks_;  // these have had a disk fault, and no repair since
  std::set<BrokerId> blocked_;       // at the last repair()
  // The hosts of the ISR race in progress. No other faults are injected meanwhile.
  struct Race {
    Party leader, controller, follower;
  };
  std::optional<Race> race_;
};

}  // namespace kz::sim
