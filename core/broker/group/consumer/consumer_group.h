// The state machine of a group that uses the consumer protocol: members, epochs, the target assignment and timeouts.
// Group keeps its committed offsets. docs/internals/consumer-groups.md describes the design.
// Source: GroupMetadataManager.java, ConsumerGroup.java @ 4.4.0; KIP-848, KIP-1082 (member ids), KIP-1251 (assignment
// epochs), KIP-1263 (assignment interval).
// Not thread-safe; the GroupCoordinator holds the lock. After each call that is not const, the owner appends
// next_batch().
#pragma once
#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/log.h"
#include "core/base/time.h"
#include "core/broker/group/consumer/heartbeat.h"
#include "core/broker/group/consumer/member.h"
#include "core/broker/group/consumer/record_queue.h"
#include "core/broker/group/consumer/subscriptions.h"
#include "core/kafka/message/consumer_group_describe.h"

namespace kz::broker {

// The memory for a partition in the target, in a member's assignment and in the set of owned partitions.
inline constexpr size_t kAssignedPartitionBytes = 192;

enum class ConsumerGroupState : uint8_t { kEmpty, kAssigning, kReconciling, kStable };
std::string_view consumer_group_state_name(ConsumerGroupState state);  // "Reconciling", as on the wire

// A member that a LeaveGroup request names, in a group of either protocol.
struct MemberIdentity {
  std::string member_id;
  std::optional<std::string> instance_id;
  std::optional<std::string> reason;
};

// The state of the broker while it handles a heartbeat.
struct HeartbeatEnvironment {
  Now now;
  const MetadataImage& image;
  ClientBudget& memory;  // for members and assignments
  uint64_t acls_version = 0;
  ClientName client{};  // the sender
};

// The latest values of a group's records, by encoded key.
using StoredRecords = std::map<std::string, Slice>;

class ConsumerGroup {
 public:
  using Description = kafka::ConsumerGroupDescribeResponse::DescribedGroup;

  // `predecessor` is written before the group's first record. It is the tombstone of a classic group with the same id.
  ConsumerGroup(std::string id, ConsumerGroupConfig config, std::optional<GroupRecord> predecessor = std::nullopt);
  // Restores a new object from the log. It accepts any records, because a client with the id __admin_client can write
  // them.
  void restore(const StoredRecords& records);
  // Call after restore(). Charges the restored members, their partitions and the matches of their expressions.
  void charge_restored(ClientBudget& memory);
  // Call after restore(). Starts the members' timeouts.
  void loaded(Now now);

  // ---- protocol ----
  // Returns a regular expression if the caller must resolve it, and store the result in `input`, before heartbeat().
  std::optional<std::string> regex_to_resolve(const ConsumerHeartbeat& input, const HeartbeatEnvironment& environment);
  // `input` has passed validate_heartbeat() and has a member id. The response waits until all changes are replicated.
  void heartbeat(const ConsumerHeartbeat& input, const HeartbeatEnvironment& environment, ConsumerHeartbeatDone done,
                 DeferredCalls& out);
  // LeaveGroup, with which an administrator removes members. With an instance id, the member id may be empty.
  std::vector<kafka::ErrorCode> remove(const std::vector<MemberIdentity>& leaving);
  // Call on resignation. Fails the waiting heartbeats with NOT_COORDINATOR.
  void unload(DeferredCalls& out);

  // The time by which on_tick() and next_batch() must be called. It may be earlier than necessary.
  TimePoint deadline() const { return std::min(member_deadline_, queue_.retry_time()); }
  void on_tick(Now now);

  // ---- records; see RecordQueue ----
  std::vector<GroupRecord> next_batch(Now now) { return queue_.next_batch(now.mono); }
  void on_appended(kafka::ErrorCode code, Now now, DeferredCalls& out);
  // Whether the group has no members and all its records are replicated. tombstones() then deletes it from the log.
  bool deletable() const { return members_.empty() && queue_.idle(); }
  std::vector<GroupRecord> tombstones() const;

  // ---- offsets ----
  // Validates a commit of `partitions`. An older epoch is valid for partitions that the member has owned since then.
  kafka::ErrorCode check_commit(const std::string& member_id, const std::optional<std::string>& instance_id,
                                int32_t epoch, bool transactional, const std::vector<PartitionId>& partitions) const;
  // Validates OffsetFetch. Administrators send no member id and a negative epoch.
  kafka::ErrorCode check_fetch(const std::string& member_id, int32_t epoch) const;
  bool subscribed_to(const std::string& topic) const { return subscriptions_.contains(topic); }

  ConsumerGroupState state() const;
  const std::map<std::string, ConsumerMember>& members() const { return members_; }
  Description describe(const MetadataImage& image) const;

 private:
  template <class T>
  using OrRejection = std::expected<T, ConsumerHeartbeatResponse>;

  OrRejection<ConsumerMember*> find_member(const std::string& member_id, const std::optional<std::string>& instance_id);
  // Like find_member(), but also checks the epoch and the size limit. Returns null for a new member. For a returning
  // static member, it returns the member to replace.
  OrRejection<ConsumerMember*> find_sender(const ConsumerHeartbeat& input);
  ConsumerHeartbeatResponse join_or_update(const ConsumerHeartbeat& input, const HeartbeatEnvironment& environment);
  ConsumerHeartbeatResponse leave(const kafka::ConsumerGroupHeartbeatRequest& request);
  void rename_member(ConsumerMember& member, const std::string& new_id);
  // Returns true if the subscription changed.
  bool set_metadata(ConsumerMember& member, ConsumerMetadata metadata);
  // Returns false if the image is outdated, because a request on another thread has brought a newer one.
  bool update_topics(const ConsumerHeartbeat& input, const HeartbeatEnvironment& environment);
  ConsumerMember::Reconciled reconcile(ConsumerMember& member, const ConsumerHeartbeat& input,
                                       const HeartbeatEnvironment& environment);
  void remove_member(std::string member_id, std::string_view reason);
  void unsubscribe(const ConsumerMetadata& metadata);
  void set_deadline(TimePoint& deadline, Now now, int32_t timeout_ms);
  // Increments the group epoch, at most once per step.
  void bump_epoch();

  Assignor preferred_assignor() const;
  void compute_target(const HeartbeatEnvironment& environment);

  void store_metadata(const ConsumerMember& member);
  void store_target(const ConsumerMember& member);
  void store_assignment(const ConsumerMember& member);
  void store_member_tombstones(const std::string& member_id);
  void store_target_epoch(int64_t timestamp_ms);
  // Ends a step, which is one heartbeat, removal or tick, and queues its records.
  void finish_step();

  const std::string id_;
  const ConsumerGroupConfig config_;
  int32_t epoch_ = 1;
  int32_t target_epoch_ = 1;
  int64_t metadata_hash_ = 0;  // of the subscribed topics in `epoch_`
  std::map<std::string, ConsumerMember> members_;
  std::map<std::string, std::string> static_members_;  // instance id -> member id
  std::set<PartitionId> owned_;                        // assigned to a member, or being revoked from it
  Subscriptions subscriptions_;
  ClientBudget::Reservation target_memory_;  // covers the assignments of all members
  TimePoint next_target_time_{INT64_MIN};
  TimePoint member_deadline_ = TimePoint::max();  // no member's deadline is earlier
  bool stored_ = false;                           // whether the group epoch has a record
  bool epoch_bumped_ = false;                     // in the current step
  std::vector<GroupRecord> step_records_;
  RecordQueue queue_;
  log::Logger log_;
};

}  // namespace kz::broker
