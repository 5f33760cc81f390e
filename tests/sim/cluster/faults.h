// ClusterFaults: what goes wrong in a simulated Kafka cluster, one named concept each. All of them end by themselves,
// or with heal(). Owned by ClusterSim; single-threaded.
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
  ClusterFaults(World& world, Network& network, SimBrokers& brokers, SimZooKeepers& zookeepers, const Order& order,
                const ClusterScenario& scenario)
      : world_(world),
        network_(network),
        brokers_(brokers),
        zookeepers_(zookeepers),
        order_(order),
        scenario_(scenario) {}
  // From `begin` on, as often as the scenario says, until heal().
  void start(Duration begin);
  // Replicas go round the log directories of their brokers, until heal(). No fault, but faults meet it.
  void move_replicas();
  void heal();
  void boot_zookeepers();  // those that are down
  void boot(BrokerId id);
  void boot_later(BrokerId id, Duration delay);
  // Its logs come from the others alone. All must be whole.
  void replace_disk(BrokerId id);
  // Every broker is up and in sync with all others.
  bool whole() const;
  // Call after each step: follows the ISRs in ZooKeeper while a broker has lost data.
  void follow_isrs();
  // Other faults have made the broker that lost data the last member of an ISR before it could leave. Replication
  // promises nothing then, so the run ends without a verdict.
  bool beyond_guarantee() const { return beyond_guarantee_; }
  size_t lossy_restarts() const { return lossy_restarts_; }
  size_t links_cut() const { return links_cut_; }
  // A leader has just begun to want another ISR recorded.
  void on_isr_wish(SimBroker& leader, const broker::IsrChange& wish);

 private:
  struct Fault {
    int weight;
    void (ClusterFaults::*strike)(SimBroker&);
  };
  static const std::vector<Fault> kFaults;

  std::vector<TopicPartition> possible_partitions() const;  // internal topics are created on demand
  void strike();
  SimBroker& any_broker();
  SimBroker* controller();  // as some broker knows it; may be null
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

  void in_race(Duration delay, std::move_only_function<void()> step);  // unless all is healed by then
  void lose_record();
  void delay_request();
  void part_from_follower();
  void end_race();

  World& world_;
  Network& network_;
  SimBrokers& brokers_;
  SimZooKeepers& zookeepers_;
  const Order& order_;
  const ClusterScenario& scenario_;
  bool over_ = false;
  size_t links_cut_ = 0;
  size_t lossy_restarts_ = 0;
  // A broker has lost records that it had acknowledged. Until the cluster is whole again no other broker loses any;
  // every other fault may happen, and the broker may be back at once.
  struct Loss {
    BrokerId broker = -1;
    std::set<TopicPartition> exposed;  // it has not left their ISRs since
    Zxid checked = -1;
  };
  std::optional<Loss> loss_;
  bool beyond_guarantee_ = false;
  // Nothing else happens while an ISR change is disturbed.
  struct Race {
    Party leader, controller, follower;
  };
  std::optional<Race> race_;
};

}  // namespace kz::sim
