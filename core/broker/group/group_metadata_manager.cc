#include "core/broker/group/group_metadata_manager.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/kafka/internal_topics.h"
#include "core/kafka/record/builder.h"
#include "core/kafka/record/control.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

// Map an append error to the client's error: commit_error for offsets, store_error for group metadata, and
// consumer_store_error for the records of the consumer protocol.
ErrorCode commit_error(ErrorCode code) {
  switch (code) {
    case ErrorCode::kMessageTooLarge:
    case ErrorCode::kRecordListTooLarge:
    case ErrorCode::kInvalidFetchSize:
      return ErrorCode::kInvalidCommitOffsetSize;
    default:
      return coordinator_error(code);
  }
}

ErrorCode store_error(ErrorCode code) {
  if (code == ErrorCode::kRequestTimedOut) return ErrorCode::kRebalanceInProgress;
  const ErrorCode mapped = commit_error(code);
  return mapped == ErrorCode::kInvalidCommitOffsetSize ? ErrorCode::kUnknownServerError : mapped;
}

ErrorCode consumer_store_error(ErrorCode code) {
  const ErrorCode mapped = commit_error(code);
  if (mapped == ErrorCode::kNone || mapped == ErrorCode::kNotCoordinator) return mapped;
  return mapped == ErrorCode::kInvalidCommitOffsetSize ? ErrorCode::kMessageTooLarge
                                                       : ErrorCode::kCoordinatorNotAvailable;
}

void add_group_records(kafka::BatchBuilder& builder, const std::vector<GroupRecord>& records, int64_t timestamp) {
  for (const GroupRecord& record : records) {
    builder.append(timestamp, record.key.bytes(), record.value ? std::optional(record.value->bytes()) : std::nullopt);
  }
}

// The state of one partition while its records are replayed. Records that are corrupt or have an unknown version are
// skipped and logged. Apache Kafka 3.9.1 also skips an unknown key version, but stops loading at a corrupt record.
struct LoadedGroups {
  std::map<std::string, kafka::GroupMetadataValue> groups;
  std::map<std::string, OffsetMap> offsets;                     // by group
  std::map<int64_t, std::map<std::string, OffsetMap>> pending;  // by producer, then group
  std::map<std::string, StoredRecords> consumers;               // the groups that use the consumer protocol
  // By group, the keys of consumer protocol records that are followed by a classic group record. Apache Kafka in
  // ZooKeeper mode writes no tombstones for them.
  std::map<std::string, std::set<std::string>> superseded;
  size_t skipped = 0;

  // Returns false if the record is not one of the consumer protocol.
  bool replay_consumer_record(const kafka::RecordView& record);
  void replay(const kafka::BatchView& batch, const kafka::RecordView& record);
  void end_txn(int64_t producer_id, const kafka::RecordView& marker);
};

void LoadedGroups::end_txn(int64_t producer_id, const kafka::RecordView& marker) {
  const auto ended = pending.extract(producer_id);
  const auto type = kafka::control_type(marker);
  if (ended.empty() || !type || *type != kafka::ControlType::kCommit) return;
  for (auto& [group, committed] : ended.mapped()) {
    for (auto& [tp, value] : committed) {
      CommittedOffset& stored = offsets[group][tp];
      if (stored.batch < value.batch) stored = std::move(value);
    }
  }
}

bool LoadedGroups::replay_consumer_record(const kafka::RecordView& record) {
  const auto decoded = kafka::decode_consumer_group_key(Slice::copy_of(record.key));
  if (!decoded) return false;
  const std::string group = std::visit([](const auto& typed) { return typed.group; }, *decoded);
  const std::string key(as_text(record.key));
  if (const auto older = superseded.find(group); older != superseded.end()) older->second.erase(key);
  if (record.has_value) {
    consumers[group][key] = Slice::copy_of(record.value);
  } else {
    consumers[group].erase(key);
  }
  return true;
}

// Applies one record of __consumer_offsets. A record without a value is a tombstone, which deletes its key.
// decode_group_key() knows only the keys of committed offsets and of classic groups.
void LoadedGroups::replay(const kafka::BatchView& batch, const kafka::RecordView& record) {
  if (batch.control()) return end_txn(batch.producer_id(), record);
  const auto key = record.has_key ? kafka::decode_group_key(Slice::copy_of(record.key)) : fail(Errc::kMalformed);
  if (!key) {
    if (!record.has_key || !replay_consumer_record(record)) ++skipped;
    return;
  }

  const Slice value = record.has_value ? Slice::copy_of(record.value) : Slice{};

  // A classic group's metadata record replaces any earlier records of the consumer protocol for that group.
  if (const auto* group = std::get_if<kafka::GroupMetadataKey>(&*key)) {
    if (const auto older = consumers.extract(group->group)) {
      for (const auto& stored : older.mapped()) superseded[group->group].insert(stored.first);
    }
    if (!record.has_value) {
      groups.erase(group->group);
      return;
    }
    auto decoded = kafka::decode_versioned<kafka::GroupMetadataValue>(value);
    if (decoded) {
      groups[group->group] = std::move(*decoded);
    } else {
      ++skipped;
    }
    return;
  }

  // The record is a committed offset. A transactional one stays pending until the transaction's marker is replayed.
  const auto& offset_key = std::get<kafka::OffsetCommitKey>(*key);
  OffsetMap& target =
      batch.transactional() ? pending[batch.producer_id()][offset_key.group] : offsets[offset_key.group];
  const TopicPartition tp{offset_key.topic, offset_key.partition};
  if (!record.has_value) {
    target.erase(tp);
    if (batch.transactional()) return;
    // As in compaction, the tombstone also deletes the earlier commits of transactions that are still open.
    for (auto& [producer, by_group] : pending) {
      if (const auto open = by_group.find(offset_key.group); open != by_group.end()) open->second.erase(tp);
    }
    return;
  }
  const auto decoded = kafka::decode_versioned<kafka::OffsetCommitValue>(value);
  if (!decoded) {
    ++skipped;
    return;
  }

  CommittedOffset& stored = target[tp];
  stored.offset = decoded->offset;
  stored.leader_epoch = decoded->leader_epoch;
  stored.metadata = decoded->metadata;
  stored.commit_ms = decoded->commit_timestamp;
  stored.expire_ms = decoded->expire_timestamp;
  // end_txn() needs the position in the log: a transaction's offset must not replace one that was written after it.
  stored.batch = batch.base_offset();
}

}  // namespace

GroupMetadataManager::GroupMetadataManager(const CoordinatorConfig& config, ReplicaManager& replicas,
                                           Executor& executor, CoordinatorLog::Run run_load)
    : config_(config),
      executor_(executor),
      log_("kafka.coordinator.group.GroupCoordinator", fmt::format("GroupCoordinator {}", replicas.self())),
      coordinator_log_(kafka::kOffsetsTopic, config_.partitions, replicas, std::move(run_load)) {}

void GroupMetadataManager::shutdown() {
  coordinator_log_.stop();
  active_ = false;
}

KafkaResult<CoordinatorEpochPtr> GroupMetadataManager::check_coordinator(const std::string& group,
                                                                         EmptyGroupId empty) const {
  if (group.empty() && empty == EmptyGroupId::kRejected) return std::unexpected(ErrorCode::kInvalidGroupId);
  if (!active_) return std::unexpected(ErrorCode::kCoordinatorNotAvailable);
  return coordinator_log_.coordinator_epoch_of(group);
}

KafkaResult<GroupSlotPtr> GroupMetadataManager::find(const std::string& group, EmptyGroupId empty) const {
  KZ_TRY(const auto coordinator_epoch, check_coordinator(group, empty));
  return groups_.find(group, coordinator_epoch);
}

KafkaResult<GroupSlotPtr> GroupMetadataManager::find_or_create(const std::string& group, EmptyGroupId empty,
                                                               const Caller& caller) {
  // The loop repeats if the coordinator resigns between the check and the insertion.
  for (;;) {
    KZ_TRY(const CoordinatorEpochPtr coordinator_epoch, check_coordinator(group, empty));
    if (GroupSlotPtr found = groups_.find(group)) return found;
    const ClientBudget::Reservation memory = offset_memory_.reserve(caller.client, group_bytes(group));
    if (!memory) return std::unexpected(ErrorCode::kCoordinatorNotAvailable);
    const auto make = [&] { return GroupSlot(Group(group, config_.group, caller.now), memory); };
    if (GroupSlotPtr found = groups_.find_or_create(group, coordinator_epoch, make)) return found;
  }
}

size_t GroupMetadataManager::group_bytes(const std::string& group, const std::string& protocol_type) {
  constexpr size_t kGroupBytes = 2048, kUsualProtocolTypeBytes = 64;
  return kGroupBytes + 3 * group.size() + std::max(protocol_type.size(), kUsualProtocolTypeBytes);
}

void GroupMetadataManager::charge_restored(const GroupSlotPtr& slot) {
  slot->with([&](GroupSlot& s) {
    s.memory = offset_memory_.restore(group_bytes(s.group.id(), s.group.protocol_type()));
    s.group.charge_restored(member_memory_, offset_memory_);
  });
}

// Each group has at most one timer, because no budget covers timers, and a timer's weak pointer keeps the memory of the
// slot allocated.
void GroupMetadataManager::update_timer(const GroupSlotPtr& slot) {
  executor_.post(lifetime_.guard([this, slot] {
    const auto [replaced, when] = slot->with([](GroupSlot& s) {
      return std::pair(std::exchange(s.timer, 0), s.group.is(GroupState::kDead) ? TimePoint::max() : s.armed);
    });
    executor_.cancel(replaced);
    if (when == TimePoint::max()) return;

    const TimerId timer = executor_.at(when, [this, weak = std::weak_ptr(slot), alive = lifetime_.token()] {
      const GroupSlotPtr live = weak.lock();
      if (alive.expired() || !live) return;
      const Now now = executor_.now();
      live->with([](GroupSlot& s) { s.armed = TimePoint::max(); });
      step(live, {now, &executor_}, [&](Group& group, GroupEffects& out) { group.on_tick(now, out); });
    });
    slot->with([&](GroupSlot& s) { s.timer = timer; });
  }));
}

void GroupMetadataManager::drain(const GroupSlotPtr& slot, Caller caller) {
  // Only one thread drains at a time, so the group's records reach the log in the order of its state changes.
  std::string id;
  bool dead = false;
  for (;;) {
    std::optional<GroupAppend> item = slot->with([&](GroupSlot& s) -> std::optional<GroupAppend> {
      KZ_ASSERT(s.draining);
      id = s.group.id();
      dead = s.group.is(GroupState::kDead);
      if (s.group.outbox().empty()) {
        s.draining = false;
        return std::nullopt;
      }
      GroupAppend front = std::move(s.group.outbox().front());
      s.group.outbox().pop_front();
      return front;
    });
    if (!item) break;
    append(slot, id, std::move(*item), caller);
  }

  if (!dead) return;
  update_timer(slot);
  // Erase last, so that the records of a new group with this id follow the tombstones in the log.
  groups_.erase(id, slot);
}

// Builds the record batch for one item of a group's outbox. The version of a key tells the type of its record: 1 is a
// committed offset, and 2 is the metadata of a classic group.
Slice GroupMetadataManager::encode(const std::string& group, const GroupAppend& item, int64_t timestamp) const {
  KZ_ASSERT_MSG((item.group || !item.records.empty()) == item.offsets.empty(),
                "a batch holds either group metadata or offsets");
  kafka::BatchOptions options;
  options.codec = config_.codec;
  if (item.producer) {
    options.producer_id = item.producer->id;
    options.producer_epoch = item.producer->epoch;
    options.base_sequence = 0;
    options.transactional = true;
  }

  kafka::BatchBuilder builder(options);
  add_group_records(builder, item.records, timestamp);
  if (item.group) {
    const Slice key = kafka::encode_versioned(kafka::GroupMetadataKey{group}, 2);
    const Slice value = kafka::encode_versioned(*item.group, config_.group_value_version);
    builder.append(timestamp, key.bytes(), value.bytes());
  }

  for (const auto& [tp, offset] : item.offsets) {
    const Slice key = kafka::encode_versioned(kafka::OffsetCommitKey{group, tp.topic, tp.partition}, 1);
    kafka::OffsetCommitValue v;
    v.offset = offset.offset;
    v.leader_epoch = offset.leader_epoch;
    v.metadata = offset.metadata;
    v.commit_timestamp = offset.commit_ms;
    v.expire_timestamp = offset.expire_ms;
    // Only version 1 has an expire timestamp.
    const int16_t version = offset.expire_ms >= 0 ? int16_t{1} : config_.offset_value_version;
    const Slice value = kafka::encode_versioned(v, version);
    builder.append(timestamp, key.bytes(), value.bytes());
  }
  return builder.finish();
}

// Appends one item of the group's outbox to __consumer_offsets, and later runs its callback, if any, under the group's
// lock. drain() calls it for one item after the other. `of_consumers` means records of the consumer protocol.
void GroupMetadataManager::append(const GroupSlotPtr& slot, const std::string& group, GroupAppend item, Caller caller) {
  if (!item.done) {  // tombstones, which use acks=0
    std::vector<Slice> keys;
    keys.reserve(item.records.size());
    for (GroupRecord& tombstone : item.records) keys.push_back(std::move(tombstone.key));
    for (auto& batch :
         coordinator_log_.tombstone_batches(slot->coordinator_epoch->partition, keys, caller.now.wall_ms)) {
      coordinator_log_.append(slot->coordinator_epoch, std::move(batch.records), 0, {}, caller,
                              [](const AppendOutcome&, Caller) {});
    }
    return;
  }

  Slice records = encode(group, item, caller.now.wall_ms);
  const bool of_consumers = !item.records.empty();
  ErrorCode (*const client_error)(ErrorCode) = of_consumers ? consumer_store_error
                                               : item.group ? store_error
                                                            : commit_error;
  // A lost assignment could give a partition two owners, so offsets.commit.required.acks does not apply to it.
  const int16_t acks = of_consumers ? int16_t{-1} : config_.commit_required_acks;

  // Register the group before the transaction's marker can be written.
  if (item.producer) in_txn_.with([&](auto& all) { all[item.producer->id].insert(group); });

  auto finish = [this, slot, client_error, producer = item.producer, done = std::move(item.done)](
                    const AppendOutcome& outcome, Caller at) mutable {
    const ErrorCode error = client_error(outcome.code);
    step(slot, at, [&](Group& g, GroupEffects& out) {
      done(&g, error, outcome.base_offset, at.now, out);
      // After a failed commit, the group is removed from in_txn_, because no memory reservation covers that entry. The
      // entry of a dead group stays, because it may belong to a newer group with the same id.
      const bool nothing_pending = producer && !g.offsets().has_txn(producer->id);
      if (!nothing_pending || g.is(GroupState::kDead)) return;
      in_txn_.with([&](auto& all) {
        const auto it = all.find(producer->id);
        if (it != all.end() && it->second.erase(g.id()) > 0 && it->second.empty()) all.erase(it);
      });
    });
  };

  // With the guard, the log rejects the batch if a marker of the producer was appended since its verification
  // (KIP-890).
  coordinator_log_.append(slot->coordinator_epoch, std::move(records), acks, ms(config_.commit_timeout_ms), caller,
                          std::move(finish), item.producer ? item.producer->guard : std::nullopt);
}

void GroupMetadataManager::write_tombstones(const GroupSlotPtr& slot, Caller caller) {
  const bool already_draining = slot->with([&](GroupSlot& s) {
    if (s.group.unused()) s.group.transition_to_dead(caller.now);
    return std::exchange(s.draining, true);
  });
  if (!already_draining) drain(slot, caller);
}

void GroupMetadataManager::end_txn(int32_t partition, int64_t producer_id, bool committed) {
  std::set<std::string> groups = in_txn_.with([&](const auto& all) {
    const auto it = all.find(producer_id);
    return it == all.end() ? std::set<std::string>() : it->second;
  });
  std::erase_if(groups, [&](const std::string& group) { return coordinator_log_.partition_of(group) != partition; });
  if (groups.empty()) return;

  in_txn_.with([&](auto& all) {
    const auto it = all.find(producer_id);
    if (it == all.end()) return;
    for (const std::string& group : groups) it->second.erase(group);
    if (it->second.empty()) all.erase(it);
  });

  for (const std::string& group : groups) {
    if (const GroupSlotPtr slot = groups_.find(group))
      slot->with([&](GroupSlot& s) { s.group.offsets().end_txn(producer_id, committed); });
  }
}

void GroupMetadataManager::on_topics_deleted(const std::vector<std::string>& topics) {
  // Record the deletion first. A concurrent load then either sees it or has already cached its groups for the loop
  // below.
  coordinator_log_.record_deleted_topics(topics);
  std::vector<std::string> sorted = topics;
  std::ranges::sort(sorted);
  for (const GroupSlotPtr& slot : groups_.all()) remove_topic_offsets(slot, sorted);
}

// `topics` must be sorted.
void GroupMetadataManager::remove_topic_offsets(const GroupSlotPtr& slot, const std::vector<std::string>& topics) {
  const auto deleted = [&](const TopicPartition& tp) { return std::ranges::binary_search(topics, tp.topic); };
  slot->with([&](GroupSlot& s) { s.group.append_offset_tombstones(s.group.offsets().remove_if(deleted)); });
  // Any deletion of a topic removes unused groups, as in GroupMetadataManager.cleanupGroupMetadata.
  write_tombstones(slot, {executor_.now(), &executor_});
}

void GroupMetadataManager::on_leadership_change(const ReplicaManager::LeadershipChange& change) {
  for (const CoordinatorEpochPtr& ended : coordinator_log_.on_resignation(change))
    coordinator_log_.schedule_unload(*ended, [this, ended] { unload(ended); });
  for (const auto& elected : coordinator_log_.on_election(change))
    coordinator_log_.schedule_load(elected, [this, elected] { load(elected); });
}

// Rebuilds the groups of one partition of __consumer_offsets after this broker has become its leader. It runs as a job
// that may wait for the disk. Until begin_serving(), requests for these groups get COORDINATOR_LOAD_IN_PROGRESS.
void GroupMetadataManager::load(const CoordinatorLog::ElectedPartition& elected) {
  const CoordinatorEpochPtr& coordinator_epoch = elected.coordinator_epoch;
  // This thread has no clock. Groups keep their stored timestamps, and member sessions start later on the executor.
  const Now now{};
  const int32_t index = coordinator_epoch->partition;

  LoadedGroups loaded;
  const auto replay = [&](const kafka::BatchView& batch, const kafka::RecordView& r) { loaded.replay(batch, r); };
  // If this fails, the load is retried later, unless this broker is no longer the coordinator.
  if (!coordinator_log_.load_records(elected, config_.load_buffer_bytes, loaded.skipped, replay)) return;
  if (loaded.skipped > 0) {
    log_.warn("Skipped {} records or batches of {}-{} that are corrupt or have an unknown version", loaded.skipped,
              kafka::kOffsetsTopic, index);
  }

  // Tombstones may have emptied a group's offsets.
  std::erase_if(loaded.offsets, [](const auto& g) { return g.second.empty(); });
  std::map<std::string, std::map<int64_t, OffsetMap>> pending;
  for (auto& [producer, by_group] : loaded.pending) {
    for (auto& [group, offsets] : by_group) {
      if (!offsets.empty()) pending[group][producer] = std::move(offsets);
    }
  }
  std::erase_if(loaded.consumers, [](const auto& g) { return g.second.empty(); });

  std::map<std::string, Group> groups;
  for (auto& [id, value] : loaded.groups) groups.emplace(id, Group::from_record(id, config_.group, value, now));
  for (const auto& [id, records] : loaded.consumers) {
    groups.erase(id);  // a classic record, if any, is older
    groups.try_emplace(id, id, config_.group, now).first->second.restore_consumer_protocol(records, config_.consumer);
  }
  // Queue the missing tombstones of consumer protocol records that a classic group record has superseded. The step()
  // that is posted below appends them.
  for (const auto& [id, keys] : loaded.superseded) {
    std::vector<GroupRecord> tombstones;
    for (const std::string& key : keys) tombstones.push_back({Slice::copy_of(key), std::nullopt});
    if (!keys.empty())
      groups.try_emplace(id, id, config_.group, now).first->second.append_tombstones(std::move(tombstones));
  }
  // Groups that only store offsets have no metadata record.
  for (auto& [id, offsets] : loaded.offsets) groups.try_emplace(id, id, config_.group, now);
  for (auto& [id, producers] : pending) groups.try_emplace(id, id, config_.group, now);

  // Register the open transactions, so that end_txn() finds their groups when the markers arrive. No marker is missed
  // in between, because WriteTxnMarkers is rejected for a partition that is loading, and the sender retries.
  in_txn_.with([&](auto& all) {
    for (const auto& [id, producers] : pending) {
      for (const auto& [producer, offsets] : producers) all[producer].insert(id);
    }
  });

  for (auto& [id, group] : groups) {
    group.offsets().initialize(std::move(loaded.offsets[id]), std::move(pending[id]));
    auto slot = std::make_shared<Groups::Entry>(coordinator_epoch, std::move(group));
    charge_restored(slot);
    // The state from the log replaces any cached group with this id.
    if (const GroupSlotPtr stale = groups_.replace(id, slot)) unload_group(stale);
    // Start the session timers, and any rebalance of an oversized group, on the executor.
    executor_.post(lifetime_.guard([this, slot] {
      const Now at = executor_.now();
      step(slot, {at, &executor_}, [&](Group& g, GroupEffects& out) { g.loaded(at, out); });
    }));
  }

  if (!groups.empty()) {
    log_.info("Finished loading offsets and group metadata from {}-{}: {} groups", kafka::kOffsetsTopic, index,
              groups.size());
  }
  begin_serving(coordinator_epoch);
}

void GroupMetadataManager::begin_serving(const CoordinatorEpochPtr& coordinator_epoch) {
  std::vector<std::string> deleted = coordinator_log_.deleted_while_loading(*coordinator_epoch);
  if (deleted.empty()) return coordinator_log_.loaded(*coordinator_epoch);
  std::ranges::sort(deleted);
  // Topics were deleted during the load, and their offsets are removed on the executor, which has the clock. Clients
  // wait until then, because a topic may have been re-created and must not inherit the old offsets.
  executor_.post(lifetime_.guard([this, coordinator_epoch, deleted = std::move(deleted)] {
    for (const GroupSlotPtr& slot : groups_.all()) {
      if (slot->coordinator_epoch == coordinator_epoch) remove_topic_offsets(slot, deleted);
    }
    coordinator_log_.loaded(*coordinator_epoch);
  }));
}

void GroupMetadataManager::unload(const CoordinatorEpochPtr& coordinator_epoch) {
  const std::vector<GroupSlotPtr> gone = groups_.take(coordinator_epoch);
  std::set<std::string> names;
  for (const GroupSlotPtr& slot : gone) {
    names.insert(slot->with([](GroupSlot& s) { return s.group.id(); }));
    unload_group(slot);
  }
  in_txn_.with([&](auto& all) {
    for (auto& [producer, groups] : all) std::erase_if(groups, [&](const auto& name) { return names.contains(name); });
    std::erase_if(all, [](const auto& producer) { return producer.second.empty(); });
  });
  log_.info("Finished unloading {}-{}. Removed {} cached groups.", kafka::kOffsetsTopic, coordinator_epoch->partition,
            gone.size());
}

void GroupMetadataManager::unload_group(const GroupSlotPtr& slot) {
  GroupEffects out;
  const TimerId timer = slot->with([&](GroupSlot& s) {
    s.group.unload(out);
    return s.timer;
  });
  if (timer != 0) update_timer(slot);
  for (auto& call : out.calls) call();
}

}  // namespace kz::broker
