// The broker's group coordinator. It owns the Group state machines, runs their timers and stores their records in
// __consumer_offsets. Source: GroupCoordinator.scala, GroupMetadataManager.scala @ 3.4.0.
// Thread-safe: requests come from any reactor; loading and unloading run on the thread that applies leadership changes.
#pragma once
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/age_clock.h"
#include "core/base/executor.h"
#include "core/base/guarded.h"
#include "core/base/lifetime.h"
#include "core/base/log.h"
#include "core/base/rng.h"
#include "core/broker/coordinator_runtime/coordinator_log.h"
#include "core/broker/coordinator_runtime/state_cache.h"
#include "core/broker/group/group.h"
#include "core/broker/memory_budget.h"
#include "core/broker/replica/replica_manager.h"
#include "core/kafka/record/batch.h"

namespace kz::broker {

struct CoordinatorConfig {
  GroupConfig group;
  ConsumerGroupConfig consumer;
  int32_t offset_metadata_max_size = 4096;
  int64_t offsets_retention_ms = 10080LL * 60 * 1000;
  int64_t retention_check_interval_ms = 600'000;
  int32_t commit_timeout_ms = 5000;
  int16_t commit_required_acks = -1;
  int32_t load_buffer_bytes = 5 * 1024 * 1024;
  int32_t partitions = 50;           // assumed until the topic exists
  int16_t offset_value_version = 3;  // depends on inter.broker.protocol.version
  int16_t group_value_version = 3;
  kafka::Codec codec = kafka::Codec::kNone;
  size_t member_bytes_max = MemoryBudget::kUnlimited;  // members and their assignments
  size_t offset_bytes_max = MemoryBudget::kUnlimited;  // groups and their offsets
};

class GroupCoordinator {
 public:
  // Timers run on `executor`. Both references must outlive the coordinator, and it must outlive the jobs
  // that it passes to `run_load`.
  GroupCoordinator(CoordinatorConfig config, ReplicaManager& replicas, Executor& executor, uint64_t seed,
                   CoordinatorLog::Run run_load = {});
  ~GroupCoordinator();

  // Call on the executor.
  void startup();
  void shutdown();
  // Starts to load and unload partitions of __consumer_offsets, and ignores other topics. While loading() is true, a
  // load may have been deferred. The next call retries it, even with an empty change.
  void on_leadership_change(const ReplicaManager::LeadershipChange& change);
  // Removes the committed offsets of deleted topics. Call on the executor.
  void on_topics_deleted(const std::vector<std::string>& topics);

  // ---- requests ----
  // A request that exceeds its client's share of a memory budget fails with kCoordinatorNotAvailable.
  // `member_bytes` is the memory that the member would need.
  void join(const std::string& group, JoinInput input, size_t member_bytes, Caller caller, JoinDone done);
  void sync(const std::string& group, SyncInput input, Caller caller, SyncDone done);
  kafka::ErrorCode heartbeat(const std::string& group, const std::string& member,
                             const std::optional<std::string>& instance, int32_t generation, Caller caller);
  kafka::ErrorCode leave(const std::string& group, const std::vector<MemberIdentity>& members, Caller caller,
                         std::vector<kafka::ErrorCode>& codes);
  // ConsumerGroupHeartbeat, after validate_heartbeat(). If it returns a regular expression, `done` is not called. The
  // caller then stores the resolution in `input` and calls again.
  std::optional<std::string> consumer_heartbeat(ConsumerHeartbeat& input, uint64_t acls_version, Caller caller,
                                                ConsumerHeartbeatDone done);
  ConsumerGroup::Description describe_consumer_group(const std::string& group);
  const ConsumerGroupConfig& consumer_config() const { return config_.consumer; }
  // Whether the group has such a member, and it uses the consumer protocol.
  bool has_consumer_member(const std::string& group, const std::string& member) const;
  // `generation` is the member epoch in a group that uses the consumer protocol.
  void commit(const std::string& group, const std::string& member, const std::optional<std::string>& instance,
              int32_t generation, OffsetMap offsets, Caller caller, Group::CommitDone done);
  // Returns the group's partition of __consumer_offsets, or the error with which commit_in_txn() would reject it.
  KafkaResult<TopicPartition> txn_partition_of(const std::string& group) const;
  // TxnOffsetCommit: the offsets take effect when the transaction commits. Old clients send no member (generation -1).
  void commit_in_txn(const std::string& group, const std::string& member, const std::optional<std::string>& instance,
                     int32_t generation, VerifiedProducer producer, OffsetMap offsets, Caller caller,
                     Group::CommitDone done);
  // Call when the producer's transaction marker has been written to this partition of __consumer_offsets.
  void end_txn(int32_t partition, int64_t producer_id, bool committed);
  struct FetchedOffset {
    CommittedOffset value;  // offset -1: none
    kafka::ErrorCode error = kafka::ErrorCode::kNone;
  };
  // OffsetFetch. Without `partitions`, returns all offsets of the group. Only the consumer protocol checks the member.
  kafka::ErrorCode fetch(const std::string& group, const std::optional<std::vector<TopicPartition>>& partitions,
                         bool require_stable, std::map<TopicPartition, FetchedOffset>& out,
                         const std::string& member = {}, int32_t member_epoch = -1);
  struct Overview {
    std::string id;
    std::string protocol_type;
    std::string_view state;
    std::string_view type;  // "classic" or "consumer"
  };
  // An empty filter matches all groups. Filters ignore case.
  kafka::ErrorCode list(const std::vector<std::string>& states, const std::vector<std::string>& types,
                        std::vector<Overview>& out);
  struct Description {
    kafka::ErrorCode error = kafka::ErrorCode::kNone;
    std::string state;  // empty after an error
    std::string protocol_type;
    std::string protocol;
    struct Member {
      std::string id;
      std::optional<std::string> instance_id;
      std::string client_id;
      std::string client_host;
      Slice metadata;
      Slice assignment;
    };
    std::vector<Member> members;
  };
  Description describe(const std::string& group);
  kafka::ErrorCode remove(const std::string& group, Caller caller);
  // OffsetDelete. If it returns kNone, `codes` holds the result for each partition.
  kafka::ErrorCode remove_offsets(const std::string& group, const std::vector<TopicPartition>& partitions,
                                  Caller caller, OffsetCodes& codes);

  // Number of cached groups, for tests.
  size_t size() const { return groups_.size(); }
  // Number of producers whose transactions have offsets here, for tests.
  size_t txn_producers() const {
    return in_txn_.with([](const auto& all) { return all.size(); });
  }
  // Per-group values for the metrics endpoint.
  struct GroupMetrics {
    std::string id;
    GroupState state = GroupState::kEmpty;
    size_t members = 0;
    std::vector<std::pair<TopicPartition, Offset>> committed;
    std::optional<ConsumerGroupState> consumer_state{};  // replaces `state` if the group uses the consumer protocol
  };
  std::vector<GroupMetrics> metrics() const;
  bool loading() const { return coordinator_log_.loading(); }  // whether any partition is being loaded
  // The group's partition of __consumer_offsets, and a partition's current coordinator epoch.
  int32_t partition_of(const std::string& group) const { return coordinator_log_.partition_of(group); }
  KafkaResult<CoordinatorEpochPtr> coordinator_epoch(int32_t partition) const {
    return coordinator_log_.coordinator_epoch(partition);
  }
  void expire_offsets(Caller caller);

 private:
  struct Slot {
    explicit Slot(Group g, ClientBudget::Reservation reserved = nullptr)
        : group(std::move(g)), memory(std::move(reserved)) {}
    Group group;
    ClientBudget::Reservation memory;  // covers the group without its members and offsets
    bool draining = false;
    TimePoint armed = TimePoint::max();  // when the group needs its next tick
    TimerId timer = 0;
  };
  using Groups = CoordinatorStateCache<Slot>;
  using SlotPtr = Groups::Ptr;
  struct Loaded;

  enum class EmptyId : uint8_t { kRejected, kAllowed };
  // Returns the coordinator epoch of the group's partition, or the error for the client.
  KafkaResult<CoordinatorEpochPtr> check_coordinator(const std::string& group, EmptyId empty) const;
  // Returns the group, null if it does not exist, or an error if this broker cannot serve it.
  KafkaResult<SlotPtr> find(const std::string& group, EmptyId empty) const;
  // Returns kNotCoordinator instead of `code` if the coordinator has resigned. A group that looks dead or has no
  // offsets may only have been unloaded.
  static kafka::ErrorCode unless_resigned(const SlotPtr& slot, kafka::ErrorCode code) {
    return slot->coordinator_epoch->resigned ? kafka::ErrorCode::kNotCoordinator : code;
  }
  // Returns the group, creating it if necessary. Returns null and sets `status` if this broker cannot serve it.
  SlotPtr find_or_create(const std::string& group, EmptyId empty, const Caller& caller, kafka::ErrorCode& status);
  static size_t group_bytes(const std::string& group, const std::string& protocol_type = {});
  // Returns false if the client may not store the offset.
  bool reserve_offset(const Group& group, const TopicPartition& tp, CommittedOffset& value, bool transactional,
                      const ClientName& client);
  void charge_restored(const SlotPtr& slot);
  // Runs fn(Group&, GroupEffects&) under the group's lock. Then sends the responses, starts the appends and sets the
  // timer.
  template <class F>
  void step(const SlotPtr& slot, Caller caller, F&& fn);
  void drain(const SlotPtr& slot, Caller caller);
  void append(const SlotPtr& slot, const std::string& group, GroupAppend item, Caller caller);
  // Replaces the group's timer with one for Slot::armed, or with none if the group is dead.
  void update_timer(const SlotPtr& slot);
  Slice encode(const std::string& group, const GroupAppend& item, int64_t timestamp) const;
  // Validates and commits offsets. `producer` is set for a transactional commit.
  void store(const SlotPtr& slot, const std::string& member, const std::optional<std::string>& instance,
             int32_t generation, std::optional<VerifiedProducer> producer, OffsetMap offsets, Caller caller,
             Group::CommitDone done);
  void load(const CoordinatorLog::ElectedPartition& elected);
  void begin_serving(const CoordinatorEpochPtr& coordinator_epoch);
  void remove_topic_offsets(const SlotPtr& slot, const std::vector<std::string>& topics);
  void unload(const CoordinatorEpochPtr& coordinator_epoch);
  void unload_group(const SlotPtr& slot);
  // Writes tombstones for the removed offsets, and for the group if it is now empty and has no offsets.
  void write_tombstones(const SlotPtr& slot, const std::vector<TopicPartition>& removed, Caller caller);
  void schedule_expiry();

  const CoordinatorConfig config_;
  const ReplicaManager& replicas_;
  Executor& executor_;
  Guarded<Rng> rng_;
  log::Logger log_;
  std::atomic<bool> active_{false};
  CoordinatorLog coordinator_log_;
  ClientBudget member_memory_{"group members", config_.member_bytes_max};
  ClientBudget offset_memory_{"groups and committed offsets", config_.offset_bytes_max};
  Groups groups_;
  // The groups that have pending transactional offsets, by producer id.
  Guarded<std::map<int64_t, std::set<std::string>>> in_txn_;
  TimerId expiry_timer_ = 0;
  AgeClock ages_;  // executor thread
  Lifetime lifetime_;
};

}  // namespace kz::broker
