// The groups that this broker coordinates. Loads them from __consumer_offsets, runs their timers and appends their
// records in the order of their state changes. Source: GroupMetadataManager.scala @ 3.4.0.
// Thread-safe: requests come from any reactor; loading and unloading run as jobs of `run_load`.
#pragma once
#include <atomic>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/base/executor.h"
#include "core/broker/coordinator_runtime/state_cache.h"
#include "core/broker/group/group.h"
#include "core/broker/memory_budget.h"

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

// A cached group, and the other state that the group's lock protects.
struct GroupSlot {
  explicit GroupSlot(Group g, ClientBudget::Reservation reserved = nullptr)
      : group(std::move(g)), memory(std::move(reserved)) {}
  Group group;
  ClientBudget::Reservation memory;    // covers the group without its members and offsets
  bool draining = false;               // a thread is appending the batches of the group's outbox
  TimePoint armed = TimePoint::max();  // when the group needs its next tick
  TimerId timer = 0;
};
using GroupSlotPtr = CoordinatorStateCache<GroupSlot>::Ptr;
enum class EmptyGroupId : uint8_t { kRejected, kAllowed };

// Returns kNotCoordinator instead of `code` if the coordinator has resigned. A group that looks dead or has no
// offsets may only have been unloaded.
inline kafka::ErrorCode unless_resigned(const GroupSlotPtr& slot, kafka::ErrorCode code) {
  return slot->coordinator_epoch->resigned ? kafka::ErrorCode::kNotCoordinator : code;
}

class GroupMetadataManager {
 public:
  // Timers run on `executor`. All references must outlive the manager, and it must outlive the jobs of `run_load`.
  GroupMetadataManager(const CoordinatorConfig& config, ReplicaManager& replicas, Executor& executor,
                       CoordinatorLog::Run run_load);

  void startup() { active_ = true; }
  void shutdown();
  bool active() const { return active_; }
  // Starts to load and unload partitions of __consumer_offsets, and ignores other topics. While loading() is true, a
  // load may have been deferred. The next call retries it, even with an empty change.
  void on_leadership_change(const ReplicaManager::LeadershipChange& change);
  // Removes the committed offsets of deleted topics. Call on the executor.
  void on_topics_deleted(const std::vector<std::string>& topics);
  // Call when the producer's transaction marker has been written to this partition of __consumer_offsets.
  void end_txn(int32_t partition, int64_t producer_id, bool committed);

  // Returns the coordinator epoch of the group's partition, or the error for the client.
  KafkaResult<CoordinatorEpochPtr> check_coordinator(const std::string& group, EmptyGroupId empty) const;
  // Both return an error if this broker cannot serve the group. find() returns null if it does not exist.
  KafkaResult<GroupSlotPtr> find(const std::string& group, EmptyGroupId empty) const;
  KafkaResult<GroupSlotPtr> find_or_create(const std::string& group, EmptyGroupId empty, const Caller& caller);
  // Runs fn(Group&, GroupEffects&) under the group's lock. Then sends the responses, starts the appends and sets the
  // timer.
  template <class F>
  void step(const GroupSlotPtr& slot, Caller caller, F&& fn) {
    GroupEffects out;
    bool drains = false;
    bool earlier = false;
    slot->with([&](GroupSlot& s) {
      fn(s.group, out);
      // A rebalance delay of zero expires immediately.
      while (s.group.deadline() <= caller.now.mono && !s.group.is(GroupState::kDead)) s.group.on_tick(caller.now, out);
      if (!s.group.outbox().empty() && !s.draining) drains = s.draining = true;
      const TimePoint due = s.group.deadline();
      earlier = due < s.armed;
      if (earlier) s.armed = due;
    });
    for (auto& call : out.calls) call();
    if (drains) drain(slot, caller);
    if (earlier) update_timer(slot);
  }
  // Call after offsets were removed. Deletes the group if it is now unused, and starts the appends of the tombstones in
  // its outbox.
  void write_tombstones(const GroupSlotPtr& slot, Caller caller);

  using Groups = CoordinatorStateCache<GroupSlot>;
  const Groups& cache() const { return groups_; }
  const CoordinatorLog& coordinator_log() const { return coordinator_log_; }
  const log::Logger& logger() const { return log_; }
  ClientBudget& member_memory() { return member_memory_; }
  ClientBudget& offset_memory() { return offset_memory_; }
  // The memory of a group without its members and offsets.
  static size_t group_bytes(const std::string& group, const std::string& protocol_type = {});
  // Number of producers whose transactions have offsets here, for tests.
  size_t txn_producers() const {
    return in_txn_.with([](const auto& all) { return all.size(); });
  }

 private:
  void charge_restored(const GroupSlotPtr& slot);
  // Appends the items of the outbox until it is empty, and then erases the group from the cache if it is dead. The
  // caller must have set GroupSlot::draining.
  void drain(const GroupSlotPtr& slot, Caller caller);
  void append(const GroupSlotPtr& slot, const std::string& group, GroupAppend item, Caller caller);
  // Replaces the group's timer with one for GroupSlot::armed, or with none if the group is dead.
  void update_timer(const GroupSlotPtr& slot);
  Slice encode(const std::string& group, const GroupAppend& item, int64_t timestamp) const;
  void load(const CoordinatorLog::ElectedPartition& elected);
  void begin_serving(const CoordinatorEpochPtr& coordinator_epoch);
  void remove_topic_offsets(const GroupSlotPtr& slot, const std::vector<std::string>& topics);
  void unload(const CoordinatorEpochPtr& coordinator_epoch);
  void unload_group(const GroupSlotPtr& slot);

  const CoordinatorConfig& config_;
  Executor& executor_;
  log::Logger log_;
  std::atomic<bool> active_{false};
  CoordinatorLog coordinator_log_;
  ClientBudget member_memory_{"group members", config_.member_bytes_max};
  ClientBudget offset_memory_{"groups and committed offsets", config_.offset_bytes_max};
  Groups groups_;
  // The groups that have pending transactional offsets, by producer id.
  Guarded<std::map<int64_t, std::set<std::string>>> in_txn_;
  Lifetime lifetime_;
};

}  // namespace kz::broker
