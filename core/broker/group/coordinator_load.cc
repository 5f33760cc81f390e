// Taking over and giving up partitions of __consumer_offsets. Source: GroupMetadataManager.doLoadGroupsAndOffsets,
// removeGroupsAndOffsets @ 3.4.0. Records of versions to come are skipped and logged; the original stops there.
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
  for (const TenurePtr& ended : topic_.lose(change)) unload(ended);
  for (const auto& gained : topic_.gain(change)) load(gained);
}

void GroupCoordinator::load(const CoordinatorLog::Gained& gained) {
  const TenurePtr& tenure = gained.tenure;
  // This thread has no clock; states keep the times of their records, and sessions begin on the executor.
  const Now now{};
  const int32_t index = tenure->partition;
  Loaded loaded;
  const auto replay = [&](const kafka::BatchView& batch, const kafka::RecordView& r) { loaded.replay(batch, r); };
  if (!topic_.read_back(gained, config_.load_buffer_bytes, loaded.skipped, replay)) return;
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
  // Groups that only store offsets have no record of their own.
  for (auto& [id, offsets] : loaded.offsets) groups.try_emplace(id, id, config_.group, now);
  for (auto& [id, producers] : pending) groups.try_emplace(id, id, config_.group, now);
  in_txn_.with([&](auto& all) {
    for (const auto& [id, producers] : pending) {
      for (const auto& [producer, offsets] : producers) all[producer].insert(id);
    }
  });
  for (auto& [id, group] : groups) {
    group.initialize_offsets(std::move(loaded.offsets[id]), std::move(pending[id]));
    auto slot = std::make_shared<Groups::Held>(tenure, std::move(group));
    // The log is the truth, whatever memory still has under this name.
    if (const SlotPtr stale = groups_.replace(id, slot)) give_up(stale);
    // Timers and a rebalance of a group above its limit belong to the executor.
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
  begin_serving(tenure);
}

void GroupCoordinator::begin_serving(const TenurePtr& tenure) {
  std::vector<std::string> deleted = topic_.deleted_while_loading(*tenure);
  if (deleted.empty()) return topic_.loaded(*tenure);
  // Tombstones need the executor's clock. Clients wait for them: there may be a new topic of the same name.
  executor_.post([this, tenure, deleted = std::move(deleted), w = std::weak_ptr<int>(alive_)] {
    if (w.expired()) return;
    for (const SlotPtr& slot : groups_.all()) {
      if (slot->tenure == tenure) forget_topics(slot, deleted);
    }
    topic_.loaded(*tenure);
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

void GroupCoordinator::unload(const TenurePtr& tenure) {
  const std::vector<SlotPtr> gone = groups_.take(tenure);
  std::set<std::string> names;
  for (const SlotPtr& slot : gone) {
    names.insert(slot->with([](Slot& s) { return s.group.id(); }));
    give_up(slot);
  }
  in_txn_.with([&](auto& all) {
    for (auto& [producer, groups] : all) std::erase_if(groups, [&](const auto& name) { return names.contains(name); });
    std::erase_if(all, [](const auto& producer) { return producer.second.empty(); });
  });
  log_.info("Finished unloading {}-{}. Removed {} cached groups.", kafka::kOffsetsTopic, tenure->partition,
            gone.size());
}

void GroupCoordinator::give_up(const SlotPtr& slot) {
  GroupEffects out;
  slot->with([&](Slot& s) { s.group.unload(out); });
  for (auto& call : out.calls) call();
}

}  // namespace kz::broker
