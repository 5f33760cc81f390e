// The state machine of one consumer group: members, generations, the rebalance protocol and committed offsets.
// Source: GroupCoordinator.scala, GroupMetadata.scala, MemberMetadata.scala, DelayedJoin.scala @ 3.4.0; KIP-62, KIP-345
// (static members), KIP-394 (member id first), KIP-559, KIP-814 (skip assignment).
// A group that uses the consumer protocol (KIP-848) is Empty here. Its members are in a ConsumerGroup, which it owns.
// Not thread-safe; the GroupCoordinator holds the lock. Inputs are member functions that take the current time. Outputs
// go to GroupEffects and the outbox, and the coordinator runs them after releasing the lock.
#pragma once
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/log.h"
#include "core/base/rng.h"
#include "core/base/time.h"
#include "core/broker/coordinator_runtime/client_budget.h"
#include "core/broker/coordinator_runtime/txn_producer.h"
#include "core/broker/group/committed_offsets.h"
#include "core/broker/group/consumer/consumer_group.h"
#include "core/broker/group/group_members.h"
#include "core/kafka/error.h"
#include "core/kafka/storage_format/group_records.h"
#include "core/ports/log.h"

namespace kz::broker {

enum class GroupState : uint8_t { kEmpty, kPreparingRebalance, kCompletingRebalance, kStable, kDead };
std::string_view group_state_name(GroupState state);  // "PreparingRebalance", as on the wire

struct GroupConfig {
  int32_t min_session_timeout_ms = 6000;
  int32_t max_session_timeout_ms = 1'800'000;
  int32_t max_size = INT32_MAX;
  int32_t initial_rebalance_delay_ms = 3000;
};

using OffsetCodes = std::map<TopicPartition, kafka::ErrorCode>;
OffsetCodes same_code(const OffsetMap& offsets, kafka::ErrorCode code);  // for each of the partitions

class Group;

// A batch for the group's partition of __consumer_offsets, or several for tombstones. They are appended in outbox
// order.
struct GroupAppend {
  std::optional<kafka::GroupMetadataValue> group;  // the group metadata record
  OffsetMap offsets{};
  std::optional<VerifiedProducer> producer{};  // set if the offsets are transactional
  std::vector<GroupRecord> records{};          // of the consumer protocol, or tombstones
  // Called under the group's lock when the append has been replicated or has failed. The Group pointer is never null.
  // `base` is the batch's base offset. Empty for tombstones, whose result nobody waits for.
  std::move_only_function<void(Group*, kafka::ErrorCode, Offset base, Now, GroupEffects&)> done;
};

class Group {
 public:
  Group(std::string id, const GroupConfig& config, Now now);
  // Restores a group from its metadata record. The group is Stable if it has members, otherwise Empty.
  static Group from_record(std::string id, const GroupConfig& config, const kafka::GroupMetadataValue& value, Now now);

  // ---- protocol ----
  void join(JoinInput input, Now now, Rng& rng, JoinDone done, GroupEffects& out);
  void sync(SyncInput input, Now now, SyncDone done, GroupEffects& out);
  kafka::ErrorCode heartbeat(const std::string& member_id, const std::optional<std::string>& instance_id,
                             int32_t generation, Now now);
  // Returns kCoordinatorNotAvailable for a dead group. Otherwise adds one code per member to `codes`.
  kafka::ErrorCode leave(const std::vector<MemberIdentity>& members, Now now, std::vector<kafka::ErrorCode>& codes,
                         GroupEffects& out);
  // Starts a rebalance, unless the members are already rejoining or the group is dead. `reason` is for the log.
  void maybe_prepare_rebalance(Now now, GroupEffects& out, const std::string& reason);
  // Call on resignation. Fails the waiting JoinGroup and SyncGroup requests with NOT_COORDINATOR.
  void unload(GroupEffects& out);
  // Call after from_record(). Starts the session timers, and rebalances a group that exceeds group.max.size.
  void loaded(Now now, GroupEffects& out);

  // Call before loaded(). Charges the members and offsets that came from the log.
  void charge_restored(ClientBudget& member_memory, ClientBudget& offset_memory);
  const ClientBudget::Reservation& assignment_memory() const { return assignment_memory_; }

  // ---- the consumer protocol ----
  // Handles ConsumerGroupHeartbeat. A member that joins an empty classic group converts it. If a regular expression
  // must be resolved first, returns it and leaves `done` untouched.
  std::optional<std::string> consumer_heartbeat(const ConsumerHeartbeat& input, const ConsumerGroupConfig& config,
                                                const HeartbeatEnvironment& environment, ConsumerHeartbeatDone& done,
                                                GroupEffects& out);
  const ConsumerGroup* consumer_protocol() const { return consumer_protocol_.get(); }  // null for a classic group
  // Call on a new group, before loaded().
  void restore_consumer_protocol(const StoredRecords& records, const ConsumerGroupConfig& config);

  // The time by which on_tick() must be called.
  TimePoint deadline() const;
  void on_tick(Now now, GroupEffects& out);

  // ---- offsets ----
  // Validates an OffsetCommit request; kNone allows commit(). Generation -1 means that the client is not a member.
  kafka::ErrorCode check_commit(const std::string& member_id, const std::optional<std::string>& instance_id,
                                int32_t generation, Now now);
  using CommitDone = std::move_only_function<void(OffsetCodes)>;
  void commit(OffsetMap offsets, CommitDone done);
  // The transactional variants. The offsets take effect when the transaction commits. A request without member
  // information is accepted.
  kafka::ErrorCode check_commit_in_txn(const std::string& member_id, const std::optional<std::string>& instance_id,
                                       int32_t generation) const;
  void commit_in_txn(VerifiedProducer producer, OffsetMap offsets, CommitDone done);
  CommittedOffsets& offsets() { return offsets_; }
  const CommittedOffsets& offsets() const { return offsets_; }
  std::vector<TopicPartition> remove_expired(int64_t now_ms, int64_t retention_ms);
  bool subscribed_to(const std::string& topic) const {
    if (consumer_protocol_) return consumer_protocol_->subscribed_to(topic);
    return !is(GroupState::kEmpty) && (!subscribed_ || subscribed_->contains(topic));
  }

  // ---- outbox: batches to append, in order ----
  std::deque<GroupAppend>& outbox() { return outbox_; }
  void append_tombstones(std::vector<GroupRecord> tombstones);
  // Call under the same lock that removed the offsets, so that no later commit can precede their tombstones.
  void append_offset_tombstones(const std::vector<TopicPartition>& removed);

  const std::string& id() const { return id_; }
  GroupState state() const { return state_; }
  bool is(GroupState state) const { return state_ == state; }
  // Whether the group has no members of either protocol.
  bool deletable() const { return is(GroupState::kEmpty) && (!consumer_protocol_ || consumer_protocol_->deletable()); }
  // Whether it has neither members nor offsets, and so should be deleted.
  bool unused() const { return deletable() && offsets_.empty(); }
  // Marks a deletable() group as dead, and queues the tombstones of its metadata.
  void transition_to_dead(Now now);
  int32_t generation() const { return generation_; }
  const std::string& protocol_type() const { return protocol_type_; }  // empty: none
  const std::optional<std::string>& protocol_name() const { return protocol_name_; }
  const std::map<std::string, MemberMetadata>& members() const { return members_.all(); }
  bool consumer_group() const { return protocol_type_ == "consumer"; }

 private:
  static constexpr int64_t kNewMemberJoinTimeoutMs = 5 * 60 * 1000;
  struct Rebalance {
    TimePoint deadline;
    bool initial = false;      // the initial rebalance waits for the full delay, even if all members have joined
    int64_t delay_ms = 0;      // the length of the current wait
    int64_t remaining_ms = 0;  // how much longer an initial rebalance may be extended
  };

  void join_new(JoinInput input, Now now, Rng& rng, JoinDone done, GroupEffects& out);
  void join_known(JoinInput input, Now now, JoinDone done, GroupEffects& out);
  bool accepts(const std::string& member_id) const;
  void add_member(JoinInput input, std::string member_id, Now now, JoinDone done, GroupEffects& out);
  JoinResult join_result(const std::string& member_id, bool with_members) const;
  void prepare_rebalance(Now now, GroupEffects& out, const std::string& reason);
  void maybe_complete_join(Now now, GroupEffects& out);
  void complete_join(Now now, GroupEffects& out);
  void next_generation(Now now);
  void store_group(const std::map<std::string, Slice>& assignment,
                   std::move_only_function<void(Group*, kafka::ErrorCode, Offset, Now, GroupEffects&)> done);

  // Makes an empty group a classic one, or returns the error for the JoinGroup request.
  kafka::ErrorCode convert_to_classic(const JoinInput& input);
  void append_consumer_records(Now now);
  // Destroys the ConsumerGroup, if any, and returns its tombstones. The group must be deletable() or dead.
  std::vector<GroupRecord> drop_consumer_protocol();

  // The state of a static member before it rejoined with a new member id.
  struct Replaced {
    std::string id;
    std::string leader;  // the group's leader at that time
    MemberProtocols protocols;
    int32_t rebalance_timeout_ms = 0;
    int32_t session_timeout_ms = 0;
  };
  void replace_static(const std::string& old_id, std::string new_id, JoinInput input, Now now, JoinDone done,
                      GroupEffects& out);
  // skipping: the member supports being the leader without computing an assignment (KIP-814).
  void on_static_stored(const std::string& new_id, const Replaced& before, bool skipping, kafka::ErrorCode error,
                        Now now, GroupEffects& out);

  kafka::ErrorCode check_generation(const std::string& member_id, const std::optional<std::string>& instance_id,
                                    int32_t generation) const;
  bool supports(const std::string& type, const MemberProtocols& protocols) const;
  void remove_member(const std::string& member_id);
  void remove_and_update(const std::string& member_id, Now now, GroupEffects& out, const std::string& reason);
  void remove_pending(const std::string& member_id, Now now, GroupEffects& out);
  void propagate(kafka::ErrorCode error, Now now, GroupEffects& out);
  void transition(GroupState state, Now now);
  std::optional<std::set<std::string>> subscribed_topics() const;

  std::string id_;
  GroupConfig config_;
  GroupState state_ = GroupState::kEmpty;
  int64_t state_since_ms_ = -1;
  std::string protocol_type_;
  std::optional<std::string> protocol_name_;
  int32_t generation_ = 0;
  GroupMembers members_;
  ClientBudget::Reservation assignment_memory_;  // covers the assignments of all members
  struct PendingMember {
    TimePoint expires;
    ClientBudget::Reservation memory;
  };
  std::map<std::string, PendingMember> pending_members_;  // got a member id but have not rejoined with it
  std::set<std::string> pending_sync_;                    // members of this generation that have not sent SyncGroup yet
  std::optional<Rebalance> rebalance_;
  TimePoint sync_deadline_ = TimePoint::max();
  bool new_member_added_ = false;                    // during the current wait of the group's first rebalance
  std::optional<std::set<std::string>> subscribed_;  // the members' topics; nullopt if they are unknown
  CommittedOffsets offsets_;
  std::unique_ptr<ConsumerGroup> consumer_protocol_;
  std::deque<GroupAppend> outbox_;
  log::Logger log_;
};

}  // namespace kz::broker
