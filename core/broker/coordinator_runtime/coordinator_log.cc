#include "core/broker/coordinator_runtime/coordinator_log.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "core/base/check.h"
#include "core/base/corruption.h"
#include "core/base/error_text.h"
#include "core/base/planted_bugs.h"
#include "core/kafka/record/builder.h"
#include "core/kafka/record/legacy.h"
#include "core/text/utf8.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

bool found_corruption(const Result<LogReadInfo>& read) { return !read && is_corruption(read.error()); }

// Returns the first offset after `corrupt` at which `log` can be read again, or `end`. That is at the next index entry
// or segment, which may be billions of offsets away in a compacted log.
Offset next_readable_offset(PartitionLog& log, Offset corrupt, Offset end) {
  const auto readable = [&](Offset offset) {
    return offset == end || !found_corruption(log.read(offset, 1, end, ReadLimit::kAtLeastOneBatch));
  };

  // Double the step until an offset is readable, then search for the first such offset by bisection.
  Offset next = corrupt + 1;
  for (Offset step = 2; !readable(next); step *= 2) corrupt = std::exchange(next, next + std::min(step, end - next));
  while (next - corrupt > 1) {
    const Offset middle = std::midpoint(corrupt, next);
    (readable(middle) ? next : corrupt) = middle;
  }
  return next;
}

}  // namespace

ErrorCode coordinator_error(kafka::ErrorCode code) {
  switch (code) {
    case ErrorCode::kUnknownTopicOrPartition:
    case ErrorCode::kNotEnoughReplicas:
    case ErrorCode::kNotEnoughReplicasAfterAppend:
      return ErrorCode::kCoordinatorNotAvailable;
    case ErrorCode::kNotLeaderOrFollower:
    case ErrorCode::kKafkaStorageError:
      return ErrorCode::kNotCoordinator;
    default:
      return code;
  }
}

CoordinatorLog::CoordinatorLog(std::string_view topic, int32_t partitions, ReplicaManager& replicas, Run run)
    : topic_(topic), partitions_(partitions), replicas_(replicas), run_(std::move(run)) {}

int32_t CoordinatorLog::partition_of(std::string_view key) const {
  return coordinator_partition(key, replicas_.image()->coordinator_partition_count(topic_).value_or(partitions_));
}

KafkaResult<CoordinatorEpochPtr> CoordinatorLog::coordinator_epoch(int32_t partition) const {
  return owned_.with([&](const auto& all) -> KafkaResult<CoordinatorEpochPtr> {
    const auto it = all.find(partition);
    if (it == all.end() || !it->second.coordinator_epoch) return std::unexpected(ErrorCode::kNotCoordinator);
    if (it->second.loading) return std::unexpected(ErrorCode::kCoordinatorLoadInProgress);
    KZ_ASSERT(it->second.coordinator_epoch->partition == partition && !it->second.coordinator_epoch->resigned);
    return it->second.coordinator_epoch;
  });
}

bool CoordinatorLog::loading() const {
  return owned_.with(
      [](const auto& all) { return std::ranges::any_of(all, [](const auto& p) { return p.second.loading; }); });
}

std::vector<CoordinatorLog::ElectedPartition> CoordinatorLog::on_election(
    const ReplicaManager::LeadershipChange& change) {
  std::vector<ElectedPartition> out;
  owned_.with([&](auto& all) {
    for (auto& [number, owned] : all) {
      if (owned.deferred) out.push_back({std::exchange(owned.deferred, nullptr), owned.coordinator_epoch});
    }
  });
  for (const auto& partition : change.leaders) {
    const TopicPartition& tp = partition->topic_partition();
    if (tp.topic != topic_) continue;
    const LeaderEpoch epoch = partition->state().leader_epoch;
    const CoordinatorEpochPtr coordinator_epoch = owned_.with([&](auto& all) -> CoordinatorEpochPtr {
      Owned& owned = all[tp.partition];
      if (owned.coordinator_epoch) {  // already the coordinator
        owned.coordinator_epoch->epoch = epoch;
        return nullptr;
      }
      owned = {.coordinator_epoch = std::make_shared<CoordinatorEpoch>(tp.partition, epoch), .loading = true};
      return owned.coordinator_epoch;
    });
    if (coordinator_epoch) out.push_back({partition, coordinator_epoch});
  }
  return out;
}

template <class Update>
void CoordinatorLog::update_owned(const CoordinatorEpoch& coordinator_epoch, Update update) {
  owned_.with([&](auto& all) {
    Owned& owned = all[coordinator_epoch.partition];
    if (owned.coordinator_epoch.get() == &coordinator_epoch) update(owned);
  });
}

void CoordinatorLog::loaded(const CoordinatorEpoch& coordinator_epoch) {
  update_owned(coordinator_epoch,
               [](Owned& owned) { owned = {.coordinator_epoch = owned.coordinator_epoch, .loading = false}; });
}

void CoordinatorLog::record_deleted_topics(const std::vector<std::string>& topics) {
  owned_.with([&](auto& all) {
    for (auto& [number, owned] : all) {
      if (owned.loading) owned.deleted_topics.insert(owned.deleted_topics.end(), topics.begin(), topics.end());
    }
  });
}

std::vector<std::string> CoordinatorLog::deleted_while_loading(const CoordinatorEpoch& coordinator_epoch) const {
  return owned_.with([&](const auto& all) { return all.at(coordinator_epoch.partition).deleted_topics; });
}

std::vector<CoordinatorEpochPtr> CoordinatorLog::on_resignation(const ReplicaManager::LeadershipChange& change) {
  std::vector<CoordinatorEpochPtr> out;
  for (const TopicPartition& tp : change.resigned) {
    if (tp.topic != topic_) continue;
    CoordinatorEpochPtr coordinator_epoch =
        owned_.with([&](auto& all) { return std::exchange(all[tp.partition], Owned()).coordinator_epoch; });
    if (!coordinator_epoch) continue;
    KZ_ASSERT_MSG(!coordinator_epoch->resigned, "a coordinator epoch ends once");
    coordinator_epoch->resigned = true;
    out.push_back(std::move(coordinator_epoch));
  }
  return out;
}

void CoordinatorLog::defer_load(const ElectedPartition& elected) {
  update_owned(*elected.coordinator_epoch, [&](Owned& owned) { owned.deferred = elected.partition; });
}

void CoordinatorLog::schedule_load(const ElectedPartition& elected, Job job) {
  const TopicPartition& tp = elected.partition->topic_partition();
  schedule(tp.partition, {replicas_.store().directory_of(tp), std::move(job)});
}

void CoordinatorLog::schedule_unload(const CoordinatorEpoch& ended, Job job) {
  schedule(ended.partition, {{}, std::move(job)});
}

void CoordinatorLog::schedule(int32_t partition, QueuedJob queued) {
  if (!run_) return queued.job();
  const bool idle = jobs_.with([&](auto& all) {
    all[partition].push_back(std::move(queued));
    return all[partition].size() == 1;
  });
  if (idle) start_next_job(partition);
}

void CoordinatorLog::start_next_job(int32_t partition) {
  QueuedJob next = jobs_.with([&](auto& all) { return std::move(all.at(partition).front()); });
  run_(next.directory, [this, partition, job = std::move(next.job)]() mutable {
    if (stopped_) return;
    job();
    const bool more = jobs_.with([&](auto& all) {
      all.at(partition).pop_front();
      return !all.at(partition).empty();
    });
    if (more) start_next_job(partition);
  });
}

bool CoordinatorLog::load_records(const ElectedPartition& elected, int32_t buffer_bytes, size_t& skipped,
                                  const Replay& each) {
  PartitionLog& log = elected.partition->log();

  // Records above the high watermark may have been acknowledged by the previous leader, so they must be loaded. They
  // may also be missing on the next leader, so the coordinator must not act on them before the whole ISR has them.
  // The load does not wait for the high watermark itself, which does not advance below min.insync.replicas.
  bool replicated = elected.partition->isr_has_whole_log();
  // A planted bug is a deliberate fault that only the simulator turns on, to show that it finds it.
  if (planted_bugs.load_to_high_watermark) replicated = !elected.partition->state().becoming_leader;
  // The next call of on_election() returns a deferred partition again. The broker repeats that call while any partition
  // is loading.
  if (!replicated) {
    defer_load(elected);
    return false;
  }

  const Status read = replay(elected, buffer_bytes, skipped, each);
  if (abandoned(elected)) return false;  // a follower's log may have been truncated during the replay
  if (read) return true;

  const int32_t number = elected.coordinator_epoch->partition;
  const auto retry = [&](std::string_view why) {
    defer_load(elected);
    bool first = false;
    update_owned(*elected.coordinator_epoch, [&](Owned& owned) { first = !std::exchange(owned.warned, true); });
    if (first) log_.warn("{}; retrying", why);
    return false;
  };

  // Without the records of a missing segment, the state would be outdated.
  if (read.error().code == Errc::kWouldBlock)
    return retry(fmt::format("Cannot load {}-{}: a segment is missing, see `kz status`", topic_, number));

  const std::string reason = fmt::format("Error loading {}-{}: {}", topic_, number, error_text(read.error()));
  // replay() skips corrupt batches. It only fails with corruption if a segment file is shorter than the open log
  // believes, because another program has cut it. A retry would fail again, so the state loaded so far is served.
  if (is_corruption(read.error())) {
    log_.error("{}; serving the state loaded so far", reason);
    return true;
  }

  // kOutOfRange means that the log start offset moved during the replay. Any other error is a storage failure.
  const bool start_moved = read.error().code == Errc::kOutOfRange;
  if (!start_moved && !log.offline()) log.storage_failed(read.error(), "loading coordinator state");
  if (log.offline()) {
    // No control request removes an offline partition. Resign here, so that clients look for another coordinator.
    update_owned(*elected.coordinator_epoch, [](Owned& owned) { owned = {}; });
    return false;
  }

  // The log directory is still online, as it is when file descriptors have run out, so the load is retried. Only the
  // first failure is logged.
  return retry(reason);
}

// Reads the partition's log from its start to its current end, `buffer_bytes` at a time, and passes each record to
// `each`. It stops early, without an error, if the coordinator resigns or the broker stops. Neither this function nor
// the read verifies the CRC of a batch. Fails with kWouldBlock while a segment is missing.
Status CoordinatorLog::replay(const ElectedPartition& elected, int32_t buffer_bytes, size_t& skipped,
                              const Replay& each) const {
  PartitionLog& log = elected.partition->log();
  kafka::Decompressor decompressor;
  const auto replay_batch = [&](const Slice& batch) {
    const kafka::BatchView view(batch.bytes());
    const auto body = kafka::uncompressed_body(batch, decompressor, static_cast<size_t>(INT32_MAX));
    if (!body) {
      ++skipped;
      return;
    }
    kafka::RecordIterator records(view, body->bytes());
    kafka::RecordView record;
    while (records.next(record)) each(view, record);
  };

  // Brokers with log.message.format.version below 0.11 wrote legacy messages. Each is replayed as a separate batch.
  kafka::Decompressor outer;
  const auto replay_message = [&](const Slice& message) {
    const auto replay_one = [&](const kafka::LegacyRecord& r) {
      const auto field = [](bool there, Bytes bytes) { return there ? std::optional(bytes) : std::nullopt; };
      kafka::BatchBuilder one(kafka::BatchOptions{.base_offset = r.offset});
      one.append(r.timestamp, field(r.has_key, r.key), field(r.has_value, r.value));
      replay_batch(one.finish());
      return true;
    };
    if (!kafka::for_each_legacy_record(message.bytes(), outer, static_cast<size_t>(INT32_MAX), replay_one)) ++skipped;
  };

  const Status missing = fail(Errc::kWouldBlock, "loading without a segment");
  if (log.has_missing_segments() && !log.offline()) return missing;
  Offset at = log.log_start_offset();
  Offset end = log.log_end_offset();
  if (planted_bugs.load_to_high_watermark) end = log.high_watermark();
  // Later records supersede earlier ones, so stopping at corruption would serve outdated state after every load.
  const auto skip_corruption = [&](Offset from) {
    at = next_readable_offset(log, from, end);
    log_.error("Skipping offsets {} to {} of {}-{}, which are corrupt", from, at - 1, topic_,
               elected.coordinator_epoch->partition);
  };

  while (at < end && !abandoned(elected)) {
    Result<LogReadInfo> found = log.read(at, buffer_bytes, end, ReadLimit::kAtLeastOneBatch);
    // The corrupt batch may be a later one, so read the first batch alone.
    if (found_corruption(found)) found = log.read(at, 1, end, ReadLimit::kAtLeastOneBatch);
    if (found_corruption(found)) {
      if (log.has_missing_segments()) return missing;
      skip_corruption(at);
      continue;
    }
    KZ_TRY(const LogReadInfo read, std::move(found));
    if (read.records.empty()) break;
    // The read may only refer to a range of the segment file. load() brings those bytes into memory.
    KZ_TRY(const auto bytes, replicas_.store().load(read.records));

    const Offset before = at;
    size_t position = 0;
    while (const auto size = kafka::batch_size_at(bytes.bytes().subspan(position))) {
      if (static_cast<size_t>(*size) > bytes.size() - position) break;
      const Slice batch = bytes.sub(position, static_cast<size_t>(*size));
      position += static_cast<size_t>(*size);
      if (kafka::magic_at(batch.bytes()) != 2) {
        at = kafka::detail::load_be<int64_t>(batch.bytes().data()) + 1;  // a wrapper has its last message's offset
        replay_message(batch);
        continue;
      }
      at = kafka::BatchView(batch.bytes()).last_offset() + 1;
      replay_batch(batch);
      if (position == bytes.size()) break;
    }
    // Without progress, the batch at this offset has a corrupt size or offset, and would be read again forever.
    if (at <= before) skip_corruption(before);
  }
  return {};
}

void CoordinatorLog::append(const CoordinatorEpochPtr& coordinator_epoch, Slice records, int16_t acks, Duration timeout,
                            Caller caller, Appended done, const std::optional<TxnGuard>& guard) {
  AppendOptions options;
  options.acks = acks;
  options.timeout = timeout;
  options.origin = AppendOrigin::kCoordinator;
  options.internal_topics_allowed = true;
  std::vector<AppendEntry> entries;
  AppendEntry& entry = entries.emplace_back();
  entry.topic = topic_;
  entry.partition = coordinator_epoch->partition;
  entry.records = std::move(records);
  entry.resigned = &coordinator_epoch->resigned;
  entry.guard = guard;

  const auto begin = [&](auto appended) {
    replicas_.append(*caller.executor, options, std::move(entries), caller.now,
                     [appended = std::move(appended)](std::vector<AppendOutcome> outcomes) mutable {
                       appended(std::move(outcomes.at(0)));
                     });
  };
  begin_then<AppendOutcome>(caller, lifetime_.token(), begin, std::move(done));
}

std::vector<CoordinatorLog::TombstoneBatch> CoordinatorLog::tombstone_batches(int32_t partition,
                                                                              const std::vector<Slice>& keys,
                                                                              int64_t timestamp) const {
  int64_t bytes_max = 256 << 10;
  if (const auto replica = replicas_.find(topic_, partition)) {
    const LogConfig config = replica->log().config();
    bytes_max = std::min({bytes_max, config.max_message_bytes, config.segment_bytes});
  }

  std::vector<TombstoneBatch> out;
  for (size_t at = 0; at < keys.size();) {
    kafka::BatchBuilder builder;
    const auto fits = [&](const Slice& key) {
      const size_t bytes = kafka::BatchBuilder::size_upper_bound(key.bytes(), std::nullopt, {});
      return builder.empty() || std::cmp_less_equal(builder.uncompressed_size() + bytes, bytes_max);
    };
    const size_t first = at;
    for (; at < keys.size() && fits(keys[at]); ++at) builder.append(timestamp, keys[at].bytes(), std::nullopt);
    out.push_back({builder.finish(), at - first});
  }
  return out;
}

}  // namespace kz::broker
