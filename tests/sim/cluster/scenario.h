// What a simulated run of a Kafka cluster is made of. Drawn from its seed, or set by a test.
#pragma once
#include <cstdint>

#include "core/base/planted_bugs.h"
#include "core/config/config_table.h"
#include "tests/sim/os/world.h"

namespace kz::sim {

constexpr Party kFirstBroker = 100;  // the machine of broker 0; those below are ZooKeeper's
constexpr uint16_t kBrokerPort = 9092;
constexpr const char* kTopic = "events";
constexpr const char* kTxnTopic = "payments";  // written in transactions
constexpr int32_t kCoordinatorPartitions = 3;  // of the topics in which coordinators keep their states
constexpr int kGroupMembers = 2;

struct ClusterScenario {
  int brokers = 3;
  int zookeepers = 1;
  int producers = 2;
  int partitions = 2;
  int min_insync = 1;
  Duration duration = ms(15000);
  double fault_per_second = 0.5;
  Duration think = ms(15);  // of a producer between records, on average
  int64_t segment_bytes = 1 << 20;
  int64_t checkpoint_ms = 1000;  // of high watermarks
  bool isr_races = false;        // changes of the ISR are disturbed, see isr_faults.cc
  int transactors = 0;
  bool rivals = false;          // the transactors have one transactional id
  bool copies = false;          // they commit how far they have read with what they write
  int log_dirs = 1;             // of a broker; with more, its replicas move between them all the time
  bool compact = false;         // the log cleaner works all the time; every key is new, so it may take nothing away
  bool overwrites = false;      // with `compact`: the producers share a few keys, and one of them falls silent early
  int groups = 0;               // whose members commit offsets
  bool cut_links = false;       // brokers are also cut off from each other alone
  bool lossy_restarts = false;  // most faults are restarts with a lost tail, an empty disk or an old one
  PlantedBugs bugs;

  // Their machines from kFirstClient on: the producers, the transactors, the groups' members and, where there are
  // transactors, a reader.
  int clients() const { return producers + transactors + groups * kGroupMembers + (transactors > 0 ? 1 : 0); }
  // Sets isr_races, and the time that one takes.
  void disturb_isr();
  // Sets overwrites, and what makes the cleaner take away most records in the time of a run.
  void overwrite();
  static ClusterScenario drawn(uint64_t seed);
  // The same with transactions.
  static ClusterScenario drawn_with_transactions(uint64_t seed);
  // server.properties of a broker.
  broker::ConfigMap properties(BrokerId id) const;
};

}  // namespace kz::sim
