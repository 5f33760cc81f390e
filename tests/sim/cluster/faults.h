// Injects faults into a simulated Kafka cluster. Each fault ends after a random time or at heal().
// Owned by ClusterSim; single-threaded.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "tests/sim/cluster/broker.h"
#include "tests/sim/ensemble/server.h"

namespace kz::sim {

using SimBrokers = std::map<BrokerId, std::unique_ptr<SimBroker>>;
using SimZooKeepers = std::vector<std::unique_ptr<SimServer>>;

class ClusterFaults {
 public:
  ClusterFaults(World& world, Network& network, SimBrokers& brokers, SimZooKeepers& zookeepers,
                const CommittedHistory& order, const ClusterScenario& scenario)
      : world_(world),
        network_(network),
        brokers_(brokers),
        zookeepers_(zookeepers),
        order_(order),
        scenario_(scenario) {}
  // Injects faults at the scenario's rate, from `begin` until heal().
  void start(Duration begin);
  // Keeps moving replicas between log directories until heal(), so that faults overlap with moves.
  void move_replicas();
  void heal();
  void boot_zookeepers();  // boots the servers that are down
  void boot(BrokerId id);
  void boot_later(BrokerId id, Duration delay);
  // Kills the broker and gives it an empty disk. Requires a healthy cluster.
  void replace_disk(BrokerId id);
  // True if all servers are up and reachable and every ISR is complete.
  bool all_caught_up() const;
  // Tracks the ISRs in ZooKeeper while a broker has lost data. Call after each step.
  void follow_isrs();
  // True if the broker that lost data became the last member of an ISR. Replication guarantees nothing in that case, so
  // the run is skipped.
  bool beyond_guarantee() const { return beyond_guarantee_; }
  size_t lossy_restarts() const { return lossy_restarts_; }
  size_t links_cut() const { return links_cut_; }
  // Called when a leader proposes an ISR change. May start a race; see isr_faults.cc.
  void on_isr_proposal(SimBroker& leader, const broker::IsrChange& isr_proposal);

 private:
  struct Fault {
    int weight;
    void (ClusterFaults::*inject)(SimBroker&);
  };
  static const std::vector<Fault> kFaults;

  std::vector<TopicPartition> possible_partitions() const;  // internal topics are created on demand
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
  void begin_loss(BrokerId id);

  void in_race(Duration delay, std::move_only_function<void()> step);  // schedules a step unless the race has ended
  void lose_isr_response();
  void delay_request();
  void isolate_follower();
  void end_race();

  World& world_;
  Network& network_;
  SimBrokers& brokers_;
  SimZooKeepers& zookeepers_;
  const CommittedHistory& order_;
  const ClusterScenario& scenario_;
  bool over_ = false;
  size_t links_cut_ = 0;
  size_t lossy_restarts_ = 0;
  // A broker that lost acknowledged records. No other broker loses data until the cluster is healthy again. All other
  // faults remain possible, and the broker may restart immediately.
  struct Loss {
    BrokerId broker = -1;
    std::set<TopicPartition> exposed;  // partitions whose ISR it has not left yet
    Zxid checked = -1;
  };
  std::optional<Loss> loss_;
  bool beyond_guarantee_ = false;
  // The hosts of the ISR race in progress. No other faults are injected meanwhile.
  struct Race {
    Party leader, controller, follower;
  };
  std::optional<Race> race_;
};

}  // namespace kz::sim
