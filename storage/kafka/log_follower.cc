// ---- Follower appends ----
// Source: UnifiedLog.appendAsFollower, Partition.appendRecordsToFollowerOrFutureReplica @ 3.4.0. All headers and CRCs
// are checked once, before anything is written. A rejected append must leave no bytes in the segment, because the next
// fetch returns the same records again.
#include <algorithm>

#include "core/kafka/record/legacy.h"
#include "storage/kafka/log.h"
#include "storage/kafka/producer_snapshot.h"

namespace kz::storage {

using kafka::ErrorCode;

void Log::append_as_follower(Slice records, LeaderEpoch epoch, Now now, AppendDone done) {
  auto work = [this, records = std::move(records), epoch, now] { return write_fetched(records, epoch, now); };
  enqueue(change(std::move(work), std::move(done)));
}

std::expected<std::vector<Log::FetchedBatch>, AppendFailure> Log::check_fetched(Bytes records) const {
  std::vector<FetchedBatch> batches;
  kafka::BatchIterator it(records);
  Offset previous_last = -1;
  int64_t position = 0;
  while (const auto bytes = it.next()) {
    const auto info = parse_batch_info(*bytes, position);
    if (!info) return reject(ErrorCode::kCorruptMessage, info.error().what);
    if (!(info->magic == 2 ? kafka::BatchView(*bytes).crc_ok() : kafka::legacy_crc_ok(*bytes)))
      return reject(ErrorCode::kCorruptMessage,
                    fmt::format("Record is corrupt at offset {} in topic partition {}.", info->base_offset, tp_name_));
    // A batch of magic 0 or 1 stores only its last offset.
    if (info->last_offset <= previous_last || info->base_offset <= previous_last ||
        info->last_offset < info->base_offset)
      return reject(ErrorCode::kOffsetOutOfRange,
                    fmt::format("Out of order offsets found in append to {}: {} after {}", tp_name_, info->base_offset,
                                previous_last));
    FetchedBatch batch{*info, std::nullopt};
    if (info->magic == 2 && kafka::BatchView(*bytes).has_producer_id()) {
      auto producer = log_state::producer_batch_info(*bytes);
      if (!producer) return reject(ErrorCode::kCorruptMessage, producer.error().what);
      batch.producer = *producer;
    }
    previous_last = info->last_offset;
    position += info->size;
    batches.push_back(batch);
  }
  return batches;
}

AppendResult Log::write_fetched(const Slice& records, LeaderEpoch epoch, Now now) {
  int64_t segment_bytes = 0;
  {
    std::lock_guard lock(mutex_);
    if (auto why = check_writable(epoch, false)) return std::unexpected(std::move(*why));
    segment_bytes = config_->segment_bytes;
  }
  auto checked = check_fetched(records);
  if (!checked) return std::unexpected(std::move(checked.error()));
  std::span<FetchedBatch> batches = *checked;
  // The leader sends a fetch response straight from its file, which may have been truncated and rewritten since the
  // read (KAFKA-18723). Appends to a future replica have no epoch.
  const auto newer = std::ranges::find_if(batches, [&](const auto& batch) { return batch.info.leader_epoch > epoch; });
  if (epoch >= 0 && newer != batches.end()) {
    logger().info("The leader of epoch {} sent offset {} of epoch {}: waiting for a LeaderAndIsr request with that epoch",
                  epoch, newer->info.base_offset, newer->info.leader_epoch);
    return reject(ErrorCode::kFencedLeaderEpoch, "The leader epoch has changed.");
  }
  LogAppendInfo out;
  if (!batches.empty()) {
    out.first_offset = batches.front().info.base_offset;
    out.last_offset = batches.back().info.last_offset;
    if (out.first_offset < log_end_) {
      // The leader's log start offset may be inside a batch, which is fetched whole. An empty log then restarts at the
      // base offset of that batch.
      if (log_start_ != log_end_ || batches.front().info.last_offset < log_end_)
        return reject(ErrorCode::kOffsetOutOfRange,
                      fmt::format("Unexpected offset in append to {}. First offset {} is less than the next offset {}",
                                  tp_name_, out.first_offset, log_end_.load()));
      if (auto ok = truncate_fully(out.first_offset); !ok) return handle_storage_error(ok.error(), "truncating log");
    }
  }
  // Use a single write, unless the batches do not fit in one segment.
  while (!batches.empty()) {
    const BatchInfo& first = batches.front().info;
    size_t count = 1;
    int64_t bytes = first.size;
    while (count < batches.size() && bytes + batches[count].info.size <= segment_bytes &&
           batches[count].info.last_offset - first.base_offset <= INT32_MAX)
      bytes += batches[count++].info.size;
    const Bytes run = records.bytes().subspan(static_cast<size_t>(first.position), static_cast<size_t>(bytes));
    if (auto ok = write_run(batches.first(count), run, now); !ok) return handle_storage_error(ok.error(), "appending records");
    for (const auto& batch : batches.first(count))
      out.max_timestamp = std::max(out.max_timestamp, batch.info.max_timestamp);
    batches = batches.subspan(count);
  }
  out.log_start_offset = log_start_;
  out.log_end_offset = log_end_;
  return out;
}

Status Log::write_run(std::span<FetchedBatch> run, Bytes bytes, Now now) {
  // The first offset of a magic 0 or 1 batch is unknown, so a segment rolled for it starts at the log end offset.
  const Offset first = run.front().info.magic == 2 ? run.front().info.base_offset : log_end_.load();
  const Offset end = run.back().info.last_offset + 1;
  int64_t max_timestamp = -1;
  for (const auto& batch : run) max_timestamp = std::max(max_timestamp, batch.info.max_timestamp);
  KZ_TRY(const auto segment, roll_if_needed(bytes.size(), max_timestamp, first, end - 1, now.wall_ms));
  const int64_t position = segment->size();
  std::vector<BatchInfo> infos;
  infos.reserve(run.size());
  for (const auto& batch : run) {
    infos.push_back(batch.info);
    infos.back().position += position - run.front().info.position;
  }
  const int64_t index_interval_bytes = config().index_interval_bytes;
  const auto started = std::chrono::steady_clock::now();
  KZ_CHECK(segment->append(bytes, infos, index_interval_bytes));
  record_write_latency(std::chrono::steady_clock::now() - started);

  // None of this is visible until the log end offset advances. Completed transactions stay unstable until the high
  // watermark passes their markers.
  std::vector<AbortedEntry> aborted;
  {
    std::lock_guard lock(mutex_);
    for (const auto& batch : run) {
      if (batch.info.leader_epoch >= 0 && epochs_.assign(batch.info.leader_epoch, batch.info.base_offset))
        epochs_dirty_ = true;
      if (!batch.producer) continue;
      if (const auto entry = replay_producer(*batch.producer, producers_)) aborted.push_back(*entry);
    }
    producers_.set_end_offset(end);
  }
  for (const AbortedEntry& entry : aborted) KZ_CHECK(segment->txn_index().append(entry));
  std::lock_guard lock(mutex_);
  active_size_ = segment->size();
  KZ_ASSERT(log_end_ <= first && first < end);
  log_end_.store(end, std::memory_order_release);
  publish_stable_offset();
  return {};
}

}  // namespace kz::storage
