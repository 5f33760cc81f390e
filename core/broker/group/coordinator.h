// The group coordinator of a broker: which groups it is responsible for, their machines, their timers, and their
// records in __consumer_offsets. Source: GroupCoordinator.scala, GroupMetadataManager.scala @ 3.4.0. Thread-safe:
// requests come from any reactor; loading and unloading from the thread that changes leaderships.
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
#include "core/base/log.h"
#include "core/base/rng.h"
#include "core/broker/coordinator/coordinator_log.h"
#include "core/broker/coordinator/state_cache.h"
#include "core/broker/group/group.h"
#include "core/broker/replica/replica_manager.h"
#include "core/kafka/record/batch.h"

namespace kz::broker {

struct CoordinatorConfig {
  GroupConfig group;
  int32_t offset_metadata_max_size = 4096;
  int64_t offsets_retention_ms = 10080LL * 60 * 1000;
  int64_t retention_check_interval_ms = 600'000;
  int32_t commit_timeout_ms = 5000;
  int16_t commit_required_acks = -1;
  int32_t load_buffer_bytes = 5 * 1024 * 1024;
  int32_t partitions = 50;           // until the topic exists
  int16_t offset_value_version = 3;  // by inter.broker.protocol.version
  int16_t group_value_version = 3;
  kafka::Codec codec = kafka::Codec::kNone;
};

class GroupCoordinator {
 public:
  // Timers run on `executor`. All outlive the coordinator.
  GroupCoordinator(CoordinatorConfig config, ReplicaManager& replicas, Executor& executor, uint64_t seed);
  ~GroupCoordinator();

  // Executor thread.
  void startup();
  void shutdown();
  // This broker leads, or no longer leads, partitions; those of other topics are ignored. What is still loading()
  // afterwards could not be read for now: the next change, which may be empty, tries it again.
  void on_leadership_change(const ReplicaManager::LeadershipChange& change);
  // Topics are gone: so are their committed offsets. Executor thread.
  void on_topics_deleted(const std::vector<std::string>& topics);

  // ---- requests ----
  void join(const std::string& group, JoinInput input, Caller from, JoinDone done);
  void sync(const std::string& group, SyncInput input, Caller from, SyncDone done);
  kafka::ErrorCode heartbeat(const std::string& group, const std::string& member,
                             const std::optional<std::string>& instance, int32_t generation, Caller from);
  kafka::ErrorCode leave(const std::string& group, const std::vector<MemberIdentity>& members, Caller from,
                         std::vector<kafka::ErrorCode>& codes);
  void commit(const std::string& group, const std::string& member, const std::optional<std::string>& instance,
              int32_t generation, OffsetMap offsets, Caller from, Group::CommitDone done);
  // Within a producer's transaction: they count from its marker on. Old clients name no member (generation -1).
  void commit_in_txn(const std::string& group, const std::string& member, const std::optional<std::string>& instance,
                     int32_t generation, TxnProducer producer, OffsetMap offsets, Caller from, Group::CommitDone done);
  // The end of the producer's transaction is written in this partition of the topic.
  void end_txn(int32_t partition, int64_t producer_id, bool committed);
  struct FetchedOffset {
    CommittedOffset value;  // offset -1: none
    kafka::ErrorCode error = kafka::ErrorCode::kNone;
  };
  // partitions absent: all that the group has.
  kafka::ErrorCode fetch(const std::string& group, const std::optional<std::vector<TopicPartition>>& partitions,
                         bool require_stable, std::map<TopicPartition, FetchedOffset>& out);
  struct Overview {
    std::string id;
    std::string protocol_type;
    GroupState state;
  };
  kafka::ErrorCode list(const std::vector<std::string>& states, std::vector<Overview>& out);
  struct Description {
    kafka::ErrorCode error = kafka::ErrorCode::kNone;
    std::string state;  // "" with an error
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
  kafka::ErrorCode remove(const std::string& group, Caller from);
  // Codes per partition when the group's own is kNone.
  kafka::ErrorCode remove_offsets(const std::string& group, const std::vector<TopicPartition>& partitions, Caller from,
                                  OffsetCodes& codes);

  // Number of groups held; for tests.
  size_t size() const { return groups_.size(); }
  // Groups as a page of metrics has them.
  struct Figures {
    std::string id;
    GroupState state = GroupState::kEmpty;
    size_t members = 0;
    std::vector<std::pair<TopicPartition, Offset>> committed;
  };
  std::vector<Figures> figures() const;
  bool loading() const { return topic_.loading(); }  // some partition of __consumer_offsets is still being read
  // The partition of __consumer_offsets that has the group, and its tenure.
  int32_t partition_of(const std::string& group) const { return topic_.partition_of(group); }
  KafkaResult<TenurePtr> tenure(int32_t partition) const { return topic_.tenure(partition); }
  void expire_offsets(Caller from);

 private:
  struct Slot {
    explicit Slot(Group g) : group(std::move(g)) {}
    Group group;
    bool draining = false;
    TimePoint armed = TimePoint::max();
  };
  using Groups = CoordinatorStateCache<Slot>;
  using SlotPtr = Groups::Ptr;
  struct Loaded;

  enum class EmptyId : uint8_t { kRefused, kAllowed };
  // The tenure of the group's partition, or why there is none.
  KafkaResult<TenurePtr> responsible(const std::string& group, EmptyId empty) const;
  // The group, null if there is none; an error: this broker cannot say.
  KafkaResult<SlotPtr> find(const std::string& group, EmptyId empty) const;
  // For a group that has turned out to be dead or without what was asked for: that may be because it was given up in
  // the meantime, and lives with another coordinator.
  static kafka::ErrorCode unless_given_up(const SlotPtr& slot, kafka::ErrorCode code) {
    return slot->tenure->over ? kafka::ErrorCode::kNotCoordinator : code;
  }
  // The group, made if there is none. Null: this broker does not coordinate it, with the reason in `status`.
  SlotPtr find_or_create(const std::string& group, EmptyId empty, Now now, kafka::ErrorCode& status);
  // Runs fn(Group&, GroupEffects&) under the guard, then the answers, appends and the timer that follow from it.
  template <class F>
  void step(const SlotPtr& slot, Caller from, F&& fn);
  void drain(const SlotPtr& slot, Caller from);
  void append(const SlotPtr& slot, const std::string& group, GroupAppend item, Caller from);
  void arm(const SlotPtr& slot, TimePoint when);
  Slice encode(const std::string& group, const GroupAppend& item, int64_t timestamp) const;
  // Commits what the group accepts; producer absent: outside of transactions.
  void store(const SlotPtr& slot, const std::string& member, const std::optional<std::string>& instance,
             int32_t generation, std::optional<TxnProducer> producer, OffsetMap offsets, Caller from,
             Group::CommitDone done);
  void load(const CoordinatorLog::Gained& gained);
  void begin_serving(const TenurePtr& tenure);
  void forget_topics(const SlotPtr& slot, const std::vector<std::string>& topics);
  void unload(const TenurePtr& tenure);
  void give_up(const SlotPtr& slot);
  // Tombstones for the offsets and, if nothing is left, for the group.
  void tombstones(const SlotPtr& slot, const std::vector<TopicPartition>& removed, Caller from);
  void schedule_expiry();

  const CoordinatorConfig config_;
  ReplicaManager& replicas_;
  Executor& executor_;
  Guarded<Rng> rng_;
  log::Logger log_;
  std::atomic<bool> active_{false};
  CoordinatorLog topic_;
  Groups groups_;
  // Groups with offsets that wait for the end of a producer's transaction, by producer id.
  Guarded<std::map<int64_t, std::set<std::string>>> in_txn_;
  TimerId expiry_timer_ = 0;
  AgeClock ages_;  // executor thread
  std::shared_ptr<int> alive_ = std::make_shared<int>(0);
};

}  // namespace kz::broker
