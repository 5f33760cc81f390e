// The parameters of a simulated Kafka cluster run, derived from the seed or set by a test.
#pragma once
#include <cstdint>
#include <initializer_list>
#include <string_view>
#include <vector>

#include "core/base/planted_bugs.h"
#include "core/config/config_table.h"
#include "tests/sim/os/world.h"

namespace kz::sim {

constexpr Party kFirstBroker = 100;  // the host of broker 0; lower numbers are ZooKeeper servers
constexpr uint16_t kBrokerPort = 9092;
constexpr const char* kTopic = "events";
constexpr const char* kTxnTopic = "payments";     // written in transactions
constexpr const char* kScratchTopic = "scratch";  // no invariant covers it
constexpr BrokerId kUnknownBroker = 9;
constexpr int32_t kCoordinatorPartitions = 3;  // of __consumer_offsets and __transaction_state
constexpr int kGroupMembers = 2;
constexpr int kConsumers = 3;  // in each group that uses the consumer protocol

// Returns a random element.
template <class T>
T pick(Rng& rng, std::initializer_list<T> choices) {
  return choices.begin()[rng.below(choices.size())];
}
template <class T>
T pick(Rng& rng, const std::vector<T>& choices) {
  return choices[rng.below(choices.size())];
}

enum class AdminOperation : uint8_t {
  kReassign,
  kChangePolicy,
  kChangeSetting,
  kDeleteRecords,
  kDeleteTopic,
  kAddPartition,
  kElectPreferred,
};

struct ClusterScenario {
  int brokers = 3;
  int zookeepers = 1;
  int producers = 2;
  int partitions = 2;
  int replication_factor = 3;  // of kTopic and kTxnTopic
  int min_insync = 1;
  Duration idle{};  // before the clients start
  Duration duration = ms(15000);
  double fault_per_second = 0.5;
  Duration think = ms(15);  // a producer's average pause between records
  int64_t segment_bytes = 1 << 20;
  int64_t checkpoint_ms = 1000;  // the high watermark checkpoint interval
  bool isr_races = false;        // inject faults into ISR changes; see isr_faults.cc
  int transactors = 0;
  bool shared_transactional_id = false;  // the transactional producers share one transactional id
  bool copies = false;                   // they commit input offsets in their transactions
  int log_dirs = 1;                      // per broker; with several, replicas keep moving between them
  bool compact = false;                  // the log cleaner runs constantly; keys are unique by default
  bool shared_keys = false;              // producers share a few keys, so compaction leaves gaps
  bool overwrites = false;               // with both: one producer stops early, and its last batch is retried
  int groups = 0;                        // consumer groups that commit offsets
  int consumer_groups = 0;               // groups that use the consumer protocol
  bool cut_links = false;                // also cut single links between brokers
  bool lossy_restarts = false;           // most faults are restarts with a lost tail, an empty disk or an old one
  int64_t flush_messages = 0;            // 0: not set
  int64_t retention_bytes = -1;
  config::ConfigMap settings;              // more broker settings, on which no check depends
  double outage_share = 0;                 // of the faults
  double disk_fault_share = 0;             // of the other faults, and of the boots
  double rare_operation_share = 0;         // of the disk faults; these hit a kind of operation, such as a rename
  double power_cut_chance = 0;             // for each broker in an outage
  double disk_swap_chance = 0;             // likewise; it returns with an empty disk or a backup
  bool abandons = false;                   // after a last outage, the operator gives up on some brokers for a while
  bool unclean = false;                    // unclean.leader.election.enable, if records may be lost
  int64_t election_wait_ms = -1;           // kz.leader.election.wait.ms, likewise
  std::vector<AdminOperation> operations;  // drawn about once per second
  bool hung_disks = false;
  bool bad_sectors = false;      // reads of old segments return wrong bytes
  bool garbled_fetches = false;  // followers receive corrupt batches
  bool wrong_starts = false;     // brokers are started on directories that they must not use
  bool probes = false;           // see probe.h
  bool edits_znodes = false;     // see znode_editor.h
  bool future_timestamps = false;
  int host_losses = 0;             // before the random faults; the others must serve while the host is away
  int zookeeper_replacements = 0;  // before the random faults; see replaced_zookeeper.cc
  bool decommissions = false;      // the operator also removes the replicas of the abandoned brokers
  bool setting_races = false;      // a setting of kTopic changes in the middle of the creation of each of its logs
  Duration round_trip{};           // if set, the producers keep writing after the faults; see progress.cc
  bool throttles = false;          // the reassignments of that phase
  int64_t cleaner_bytes_per_second = 0;  // of its reads; 0: no limit
  PlantedBugs bugs;

  // The number of client hosts, numbered from kFirstClient: producers, transactional producers, group members, the
  // administrator and, with transactions, one consumer.
  int clients() const {
    return producers + transactors + groups * kGroupMembers + consumer_groups * kConsumers + (transactors > 0 ? 2 : 1);
  }
  // Whether faults may destroy every copy of a record. The checks of transactions, groups and retries need all records,
  // so in their runs one broker at a time loses data, and nothing is deleted.
  bool may_lose_records() const { return transactors + groups + consumer_groups == 0 && !overwrites && !keeps_disks(); }
  // Whether no broker loses data. docs/reference/restarts.md says why these faults cannot be combined with a loss.
  bool keeps_disks() const { return bad_sectors || edits_znodes; }
  bool has_retention() const { return retention_bytes >= 0 && may_lose_records(); }
  bool elects_uncleanly() const { return unclean && may_lose_records(); }
  bool bounds_wait() const { return election_wait_ms >= 0 && may_lose_records(); }
  bool cleaner_removes_records(std::string_view topic) const;
  // Sets isr_races and extends the run by the duration of a race.
  void disturb_isr();
  // Sets overwrites and tunes the scenario so that the cleaner removes most records during the run.
  void overwrite();
  // Adds two groups that use the consumer protocol, and enough partitions to move between their members.
  void add_consumer_groups();
  // Sets abandons and decommissions, and makes it likely that the other brokers lose records.
  void decommission();
  // Three replicas with default settings, and faults of the network and of single processes.
  static ClusterScenario basic(uint64_t seed);
  // Also draws settings, the replication factor, disk faults, outages and administrative operations.
  static ClusterScenario from_seed(uint64_t seed);
  // A random scenario with transactional producers.
  static ClusterScenario random_with_transactions(uint64_t seed);
  // Three hosts with the timeouts of `kz deploy init`. The only fault is that one host at a time goes silent.
  static ClusterScenario with_host_losses(uint64_t seed);
  // ZooKeeper returns with no data, older data and foreign data in turn, while the brokers run.
  static ClusterScenario with_replaced_zookeeper(uint64_t seed);
  // A load that the links, the throttles and the cleaner can carry, and that continues after the faults.
  static ClusterScenario under_load(uint64_t seed);
  std::string zookeeper_connect() const;
  // Returns the broker's server.properties.
  config::ConfigMap properties(BrokerId id) const;
};

}  // namespace kz::sim
