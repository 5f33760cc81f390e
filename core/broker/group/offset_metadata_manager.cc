#include "core/broker/group/offset_metadata_manager.h"

#include <set>

#include "core/kafka/internal_topics.h"
#include "core/text/utf8.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

// A topic that has just been deleted gets the id zero, which no member owns.
std::vector<PartitionId> committed_partition_ids(const OffsetMap& offsets, const MetadataImage& image) {
  std::vector<PartitionId> out;
  for (const auto& [tp, value] : offsets) {
    const TopicInfo* topic = image.topic(tp.topic);
    out.push_back({topic != nullptr ? topic->id : kafka::Uuid(), tp.partition});
  }
  return out;
}

}  // namespace

void OffsetMetadataManager::startup() {
  ages_.read(executor_.now());
  schedule_expiry();
}

void OffsetMetadataManager::schedule_expiry() {
  expiry_timer_ = executor_.after(ms(config_.retention_check_interval_ms), lifetime_.guard([this] {
    if (!groups_.active()) return;
    expire_offsets({executor_.now(), &executor_});
    schedule_expiry();
  }));
}

void OffsetMetadataManager::expire_offsets(Caller caller) {
  const int64_t now_ms = ages_.read(caller.now).now.wall_ms;
  size_t count = 0;
  for (const GroupSlotPtr& slot : groups_.cache().all()) {
    slot->with([&](GroupSlot& s) {
      const std::vector<TopicPartition> expired = s.group.remove_expired(now_ms, config_.offsets_retention_ms);
      s.group.append_offset_tombstones(expired);
      count += expired.size();
    });
    groups_.write_tombstones(slot, caller);
  }
  if (count > 0) groups_.logger().info("Removed {} expired offsets", count);
}

void OffsetMetadataManager::commit(const std::string& group, const std::string& member,
                                   const std::optional<std::string>& instance, int32_t generation, OffsetMap offsets,
                                   Caller caller, Group::CommitDone done) {
  auto slot = groups_.find(group, EmptyGroupId::kAllowed);
  // A commit without a generation creates a group that only stores offsets. A commit with a generation for an unknown
  // group is from an old generation.
  if (slot && !*slot && generation < 0) slot = groups_.find_or_create(group, EmptyGroupId::kAllowed, caller);
  if (!slot || !*slot) return done(same_code(offsets, slot ? ErrorCode::kIllegalGeneration : slot.error()));
  store(*slot, member, instance, generation, std::nullopt, std::move(offsets), caller, std::move(done));
}

KafkaResult<TopicPartition> OffsetMetadataManager::txn_partition_of(const std::string& group) const {
  KZ_TRY(const auto coordinator_epoch, groups_.check_coordinator(group, EmptyGroupId::kRejected));
  return TopicPartition{std::string(kafka::kOffsetsTopic), coordinator_epoch->partition};
}

void OffsetMetadataManager::commit_in_txn(const std::string& group, const std::string& member,
                                          const std::optional<std::string>& instance, int32_t generation,
                                          VerifiedProducer producer, OffsetMap offsets, Caller caller,
                                          Group::CommitDone done) {
  const auto slot = groups_.find_or_create(group, EmptyGroupId::kRejected, caller);
  if (!slot) return done(same_code(offsets, slot.error()));
  store(*slot, member, instance, generation, producer, std::move(offsets), caller, std::move(done));
}

void OffsetMetadataManager::store(const GroupSlotPtr& slot, const std::string& member,
                                  const std::optional<std::string>& instance, int32_t generation,
                                  std::optional<VerifiedProducer> producer, OffsetMap offsets, Caller caller,
                                  Group::CommitDone done) {
  const MetadataImagePtr image = replicas_.image();
  groups_.step(slot, caller, [&](Group& g, GroupEffects& out) {
    // The classic checks reject a dead group of either protocol. The consumer protocol needs the partitions, because it
    // accepts an older member epoch if the member has owned all of them since that epoch.
    const ConsumerGroup* consumers = g.is(GroupState::kDead) ? nullptr : g.consumer_protocol();
    const ErrorCode code = consumers  ? consumers->check_commit(member, instance, generation, producer.has_value(),
                                                                committed_partition_ids(offsets, *image))
                           : producer ? g.check_commit_in_txn(member, instance, generation)
                                      : g.check_commit(member, instance, generation, caller.now);

    // Each partition gets its own result. Only the accepted offsets are written.
    OffsetCodes codes;
    OffsetMap accepted;
    for (auto& [tp, value] : offsets) {
      // Despite its name, offset.metadata.max.bytes limits the length of a Java string.
      const bool fits = utf16_length(value.metadata) <= static_cast<size_t>(config_.offset_metadata_max_size);
      codes[tp] = code != ErrorCode::kNone ? code : fits ? ErrorCode::kNone : ErrorCode::kOffsetMetadataTooLarge;
      if (code != ErrorCode::kNone || !fits) continue;
      if (reserve_offset(g, tp, value, producer.has_value(), caller.client)) {
        accepted.emplace(tp, std::move(value));
      } else {
        // The memory budget for offsets is exhausted. Clients retry on this error.
        codes[tp] = ErrorCode::kCoordinatorNotAvailable;
      }
    }
    if (accepted.empty()) return out.respond(std::move(done), std::move(codes));

    // When the append completes, its result replaces kNone for the accepted partitions.
    auto stored = [d = std::move(done), c = std::move(codes)](const OffsetCodes& now) mutable {
      for (const auto& [tp, one] : now) c[tp] = one;
      d(std::move(c));
    };
    if (producer) {
      g.commit_in_txn(*producer, std::move(accepted), std::move(stored));
    } else {
      g.commit(std::move(accepted), std::move(stored));
    }
  });
}

bool OffsetMetadataManager::reserve_offset(const Group& group, const TopicPartition& tp, CommittedOffset& value,
                                           bool transactional, const ClientName& client) {
  const auto stored = group.offsets().current().find(tp);
  // Each open transaction keeps a copy of its own, so only one of them shares the stored offset's reservation.
  const bool replaces =
      stored != group.offsets().current().end() && (!transactional || stored->second.memory.use_count() == 1);
  const size_t bytes = committed_offset_bytes(tp, value) + (transactional && !replaces ? group.id().size() : 0);
  value.memory = groups_.offset_memory().reserve(client, bytes, replaces ? stored->second.memory : nullptr);
  return value.memory != nullptr;
}

ErrorCode OffsetMetadataManager::fetch(const std::string& group,
                                       const std::optional<std::vector<TopicPartition>>& partitions,
                                       bool require_stable, std::map<TopicPartition, FetchedOffset>& out,
                                       const std::string& member, int32_t member_epoch) {
  const auto slot = groups_.find(group, EmptyGroupId::kAllowed);
  if (!slot) return slot.error();
  // A requested partition without a committed offset gets offset -1 and no error, even if the group does not exist.
  if (partitions) {
    for (const TopicPartition& tp : *partitions) out[tp] = {};
  }
  // The group is really unknown: for one that may have been unloaded, find() returns NOT_COORDINATOR.
  if (!*slot) return ErrorCode::kNone;

  ErrorCode code = ErrorCode::kNone;
  (*slot)->with([&](GroupSlot& s) {
    if (s.group.is(GroupState::kDead)) return;
    if (const ConsumerGroup* consumers = s.group.consumer_protocol())
      code = consumers->check_fetch(member, member_epoch);
    if (code != ErrorCode::kNone) return;

    const OffsetMap& offsets = s.group.offsets().current();
    // With require_stable, the client must retry while a commit of the partition is in flight or belongs to an open
    // transaction (KIP-447). It could otherwise start from an offset that is about to be replaced.
    const auto fill = [&](const TopicPartition& tp, FetchedOffset& fetched, const auto* stored) {
      if (require_stable && s.group.offsets().has_pending(tp)) {
        fetched.error = ErrorCode::kUnstableOffsetCommit;
      } else if (stored != nullptr) {
        fetched.value = *stored;
      }
    };

    if (!partitions) {  // both maps are sorted, so the insertion hint avoids lookups
      for (const auto& [tp, value] : offsets) fill(tp, out.try_emplace(out.end(), tp)->second, &value);
      return;
    }
    for (auto& [tp, fetched] : out) {
      const auto it = offsets.find(tp);
      fill(tp, fetched, it == offsets.end() ? nullptr : &it->second);
    }
  });
  // If the coordinator has resigned meanwhile, the group may only look dead, so the client gets NOT_COORDINATOR.
  return unless_resigned(*slot, code);
}

ErrorCode OffsetMetadataManager::remove_offsets(const std::string& group, const std::vector<TopicPartition>& partitions,
                                                Caller caller, OffsetCodes& codes) {
  const auto found = groups_.find(group, EmptyGroupId::kRejected);
  if (!found) return found.error();
  const GroupSlotPtr& slot = *found;
  if (!slot) return ErrorCode::kGroupIdNotFound;

  const ErrorCode code = slot->with([&](GroupSlot& s) {
    Group& g = s.group;
    if (g.is(GroupState::kDead)) return unless_resigned(slot, ErrorCode::kGroupIdNotFound);
    if (!g.is(GroupState::kEmpty) && !g.consumer_group()) return ErrorCode::kNonEmptyGroup;

    std::set<TopicPartition> eligible;
    for (const TopicPartition& tp : partitions) {
      const bool used = g.subscribed_to(tp.topic);
      codes[tp] = used ? ErrorCode::kGroupSubscribedToTopic : ErrorCode::kNone;
      if (!used) eligible.insert(tp);
    }
    g.append_offset_tombstones(g.offsets().remove_if([&](const TopicPartition& tp) { return eligible.contains(tp); }));
    return ErrorCode::kNone;
  });

  if (code != ErrorCode::kNone) return code;
  groups_.write_tombstones(slot, caller);
  return ErrorCode::kNone;
}

}  // namespace kz::broker
