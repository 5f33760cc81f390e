// Loads and unloads partitions of __consumer_offsets. Records with an unknown version are skipped and logged, whereas
// Apache Kafka stops loading. Source: GroupMetadataManager.doLoadGroupsAndOffsets, removeGroupsAndOffsets @ 3.4.0.
#include "core/broker/group/coordinator.h"
#include "core/bytes/writer.h"
#include "core/kafka/internal_topics.h"
#include "core/kafka/record/control.h"

namespace kz::broker {

struct GroupCoordinator::Loaded {
  std::map<std::string, kafka::GroupMetadataValue> groups;
  std::map<std::string, OffsetMap> offsets;                     // by group
  std::map<int64_t, std::map<std::string, OffsetMap>> pending;  // by producer, then group
  size_t skipped = 0;

  void replay(const kafka::BatchView& batch, const kafka::RecordView& record);
  void end_txn(int64_t producer_id, const kafka::RecordView& marker);
};

void GroupCoordinator::on_leadership_change(const ReplicaManager::LeadershipChange& change) {
  for (const CoordinatorEpochPtr& ended : coordinator_log_.on_resignation(change)) unload(ended);
  for (const auto& elected : coordinator_log_.on_election(change)) load(elected);
}

void GroupCoordinator::load(const CoordinatorLog::ElectedPartition& elected) {
  const CoordinatorEpochPtr& coordinator_epoch = elected.coordinator_epoch;
  // This thread has no clock. Groups keep their stored timestamps, and member sessions start later on the executor.
  const Now now{};
  const int32_t index = coordinator_epoch->partition;
  Loaded loaded;
  const auto replay = [&](const kafka::BatchView& batch, const kafka::RecordView& r) { loaded.replay(batch, r); };
  if (!coordinator_log_.load_records(elected, config_.load_buffer_bytes, loaded.skipped, replay)) return;
  if (loaded.skipped > 0) {
    log_.warn("{} records of {}-{} have a version that this broker does not know; they were skipped", loaded.skipped,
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
  std::map<std::string, Group> groups;
  for (auto& [id, value] : loaded.groups) groups.emplace(id, Group::from_record(id, config_.group, value, now));
  // Groups that only store offsets have no metadata record.
  for (auto& [id, offsets] : loaded.offsets) groups.try_emplace(id, id, config_.group, now);
  for (auto& [id, producers] : pending) groups.try_emplace(id, id, config_.group, now);
  in_txn_.with([&](auto& all) {
    for (const auto& [id, producers] : pending) {
      for (const auto& [producer, offsets] : producers) all[producer].insert(id);
    }
  });
  for (auto& [id, group] : groups) {
    group.initialize_offsets(std::move(loaded.offsets[id]), std::move(pending[id]));
    auto slot = std::make_shared<Groups::Entry>(coordinator_epoch, std::move(group));
    // The state from the log replaces any cached group with this id.
    if (const SlotPtr stale = groups_.replace(id, slot)) unload_group(stale);
    // Start the session timers, and any rebalance of an oversized group, on the executor.
    executor_.post([this, slot, w = std::weak_ptr<int>(alive_)] {
      if (w.expired()) return;
      const Now at = executor_.now();
      GroupEffects out;
      TimePoint due;
      slot->with([&](Slot& s) {
        s.group.loaded(at, out);
        due = s.armed = s.group.deadline();
      });
      for (auto& call : out.calls) call();
      if (due < TimePoint::max()) arm(slot, due);
    });
  }
  if (!groups.empty()) {
    log_.info("Finished loading offsets and group metadata from {}-{}: {} groups", kafka::kOffsetsTopic, index,
              groups.size());
  }
  begin_serving(coordinator_epoch);
}

void GroupCoordinator::begin_serving(const CoordinatorEpochPtr& coordinator_epoch) {
  std::vector<std::string> deleted = coordinator_log_.deleted_while_loading(*coordinator_epoch);
  if (deleted.empty()) return coordinator_log_.loaded(*coordinator_epoch);
  // Tombstones need the executor's clock. Keep clients waiting until then, as the topic may have been re-created.
  executor_.post([this, coordinator_epoch, deleted = std::move(deleted), w = std::weak_ptr<int>(alive_)] {
    if (w.expired()) return;
    for (const SlotPtr& slot : groups_.all()) {
      if (slot->coordinator_epoch == coordinator_epoch) remove_topic_offsets(slot, deleted);
    }
    coordinator_log_.loaded(*coordinator_epoch);
  });
}

void GroupCoordinator::Loaded::end_txn(int64_t producer_id, const kafka::RecordView& marker) {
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

void GroupCoordinator::Loaded::replay(const kafka::BatchView& batch, const kafka::RecordView& record) {
  if (batch.control()) return end_txn(batch.producer_id(), record);
  const auto key = record.has_key ? kafka::decode_group_key(Slice::copy_of(record.key)) : fail(Errc::kMalformed);
  if (!key) {
    ++skipped;
    return;
  }
  const Slice value = record.has_value ? Slice::copy_of(record.value) : Slice{};
  if (const auto* group = std::get_if<kafka::GroupMetadataKey>(&*key)) {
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
  const auto& offset_key = std::get<kafka::OffsetCommitKey>(*key);
  OffsetMap& target =
      batch.transactional() ? pending[batch.producer_id()][offset_key.group] : offsets[offset_key.group];
  const TopicPartition tp{offset_key.topic, offset_key.partition};
  if (!record.has_value) {
    target.erase(tp);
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
  stored.batch = batch.base_offset();
}

void GroupCoordinator::unload(const CoordinatorEpochPtr& coordinator_epoch) {
  const std::vector<SlotPtr> gone = groups_.take(coordinator_epoch);
  std::set<std::string> names;
  for (const SlotPtr& slot : gone) {
    names.insert(slot->with([](Slot& s) { return s.group.id(); }));
    unload_group(slot);
  }
  in_txn_.with([&](auto& all) {
    for (auto& [producer, groups] : all) std::erase_if(groups, [&](const auto& name) { return names.contains(name); });
    std::erase_if(all, [](const auto& producer) { return producer.second.empty(); });
  });
  log_.info("Finished unloading {}-{}. Removed {} cached groups.", kafka::kOffsetsTopic, coordinator_epoch->partition,
            gone.size());
}

void GroupCoordinator::unload_group(const SlotPtr& slot) {
  GroupEffects out;
  slot->with([&](Slot& s) { s.group.unload(out); });
  for (auto& call : out.calls) call();
}

}  // namespace kz::broker
