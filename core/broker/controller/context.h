// The controller's in-memory view of the cluster: live brokers, topics, assignments, leaders, partition and replica
// states, and deletions in progress. Owned by the Controller; not thread-safe.
// Source: ControllerContext.scala, PartitionStateMachine.scala, ReplicaStateMachine.scala @ 3.4.0.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/kafka/znode/payloads.h"

namespace kz::broker {

// Advice for a topic whose znodes were removed by hand, as some old guides recommend.
inline constexpr std::string_view kHalfDeletedRemedy =
    "To clean up, stop each broker in turn, remove the topic's directories from its log.dirs and start it again. "
    "Use `topics --delete` to avoid this";

enum class PartitionState : uint8_t { kNew, kOnline, kOffline, kNonExistent };
enum class ReplicaState : uint8_t {
  kOnline,
  kOffline,
  kDeletionStarted,
  kDeletionIneligible,
  kDeletionSuccessful,
  kNonExistent
};
using PartitionReplica = std::pair<TopicPartition, BrokerId>;

class ControllerContext {
 public:
  struct Partition {
    zkdata::ReplicaAssignment assignment;
    std::optional<zkdata::PartitionStateNode> leadership;  // as last read or written
    // mzxid of the state znode. A broker with a higher epoch has registered since the state was written.
    Zxid leadership_zxid = INT64_MAX;
    PartitionState state = PartitionState::kNonExistent;
    std::map<BrokerId, ReplicaState> replicas;
  };
  struct Topic {
    kafka::Uuid id;
    std::map<int32_t, Partition> partitions;
  };

  int32_t epoch = 0;
  int32_t epoch_zk_version = 0;
  std::map<BrokerId, zkdata::BrokerNode> live;  // includes those shutting down
  std::set<BrokerId> shutting_down;
  // Live brokers that have not responded since the controller last saw a broker fail. They may be dead too.
  std::set<BrokerId> unconfirmed;
  // The failed ISR members that the controller has not removed yet. See postpone_failures().
  std::map<TopicPartition, std::vector<BrokerId>> postponed_failures;
  std::map<BrokerId, std::set<TopicPartition>> offline_dirs;  // replicas on failed log directories
  std::map<std::string, Topic> topics;
  std::map<kafka::Uuid, std::string> topic_names;  // by id
  std::set<std::string> to_delete;
  std::set<std::string> deletion_started;
  std::set<std::string> deletion_ineligible;
  // These znodes exist, but reading them failed. The read is retried later.
  std::set<std::string> unreadable_topics;

  void reset();
  Partition* partition(const TopicPartition& tp);
  const Partition* partition(const TopicPartition& tp) const;
  bool queued_for_deletion(const std::string& topic) const { return to_delete.contains(topic); }
  bool being_reassigned(const std::string& topic) const;
  // Whether the broker is live and not shutting down, and the replica is not in an offline log directory.
  bool replica_online(BrokerId broker, const TopicPartition& tp) const;
  // Whether the partition has a leader, and the replica has been online since the state was written. Such an ISR member
  // has every committed record. A single replica has nothing to be compared with, and only needs to be online, unless
  // it has started without its log.
  bool stayed_up(BrokerId broker, const TopicPartition& tp) const;
  // Whether the partition waits for replicas after an outage, and the replica has been online since the state was
  // written. Such an ISR member still has the log that made it a candidate.
  bool is_waiting(BrokerId broker, const TopicPartition& tp) const;
  // The ISR members that have restarted without a controller noticing. They must not get the partition's state, which
  // is known, until an election has removed them.
  std::vector<BrokerId> restarted_members(const TopicPartition& tp) const;
  std::vector<BrokerId> live_brokers() const;
  std::vector<TopicPartition> all_partitions() const;
  std::vector<TopicPartition> partitions_of(const std::string& topic) const;
  std::vector<TopicPartition> partitions_with_leaders() const;         // not being deleted
  std::vector<TopicPartition> partitions_with_offline_leader() const;  // not being deleted
  std::vector<PartitionReplica> replicas_on(const std::vector<BrokerId>& brokers) const;
  std::vector<PartitionReplica> replicas_of(const std::string& topic) const;
  std::vector<PartitionReplica> replicas_in_state(const std::string& topic, ReplicaState state) const;
  bool any_replica_in_state(const std::string& topic, ReplicaState state) const;
  bool all_replicas_in_state(const std::string& topic, ReplicaState state) const;
  ReplicaState replica_state(const PartitionReplica& replica) const;
  void set_replica_state(const PartitionReplica& replica, ReplicaState state);
  void remove_topic(const std::string& topic);

  // Returns the failed replicas that the controller may handle now, of those in `failed` and in postponed_failures. The
  // others are left in postponed_failures.
  //
  // A killed broker's session ends at once, and that of a lost host only after its timeout. The controller can
  // therefore see two failures in the wrong order. An ISR that shrank to the lost host would leave the partition
  // offline, although the killed broker returns with every record. So an ISR does not shrink while all remaining
  // members are unconfirmed. Once one of them responds, it shrinks. If they all fail, it stays whole, and any member
  // can be the first to return.
  //
  // A broker in `returning` has registered again. It may have lost records, so it leaves its ISRs in any case.
  std::vector<PartitionReplica> postpone_failures(std::vector<PartitionReplica> failed,
                                                  const std::vector<BrokerId>& returning = {});

 private:
  // Whether the ISR has only failed and unconfirmed members, at least one unconfirmed one, and no returning one.
  bool has_only_unconfirmed_survivors(const TopicPartition& tp, const std::vector<BrokerId>& returning) const;
  // A broker that has registered since the write may have restarted, and may have lost records.
  bool online_since_last_write(BrokerId broker, const TopicPartition& tp, const Partition& p) const;
};

}  // namespace kz::broker
