#include "storage/kafka/recovery.h"

#include "core/base/corruption.h"
#include "core/base/error_text.h"
#include "storage/kafka/producer_snapshot.h"

namespace kz::storage {

namespace {

// Returns the last offset of the valid batches that follow the corrupt batch at `bad`, or -1 if there are none.
Offset last_valid_offset_after(File& file, int64_t bad, int64_t size) {
  HeaderScan headers(file, bad, size);
  const auto skipped = headers.next();
  if (!skipped || !*skipped) return -1;
  BatchScan scan(file, (*skipped)->position + (*skipped)->size, size);
  Offset last = -1;
  for (auto batch = scan.next(true); batch && *batch; batch = scan.next(true)) last = (*batch)->info.last_offset;
  return last;
}

}  // namespace

const log::Logger& loader_log() {
  static const log::Logger instance("kafka.log.LogLoader");
  return instance;
}

Result<int64_t> recover_segment(Segment& segment, const LoadOptions& options, log_state::EpochCache& epochs,
                                log_state::ProducerStateTable& producers, const std::function<Status()>& before_truncation) {
  KZ_CHECK(segment.reset_indexes());
  const int64_t size = segment.size();
  BatchScan scan(segment.file(), 0, size);
  int64_t good = 0;
  Offset next = segment.base();
  std::string why = "incomplete batch";
  for (;;) {
    auto batch = scan.next(true);
    if (!batch) {
      if (!is_corruption(batch.error())) return std::unexpected(batch.error());
      why = fmt::format("{} ({})", error_text(batch.error()), batch.error().what);
      break;
    }
    if (!*batch) break;
    const BatchInfo& info = (*batch)->info;
    // A batch of magic 0 or 1 stores only its last offset.
    if ((info.magic == 2 && info.base_offset < next) || info.last_offset < next || !segment.fits(info.last_offset)) {
      why = fmt::format("offset {} out of order", info.base_offset);
      break;
    }
    auto aborted = replay_batch(info, (*batch)->bytes, producers);
    if (!aborted) {
      why = aborted.error().what;
      break;
    }
    KZ_CHECK(segment.index_batch(info, options.config.index_interval_bytes));
    if (*aborted) KZ_CHECK(segment.txn_index().append(**aborted));
    if (info.magic == 2 && info.leader_epoch >= 0) {
      // The epoch checkpoint may predate a truncation and describe records that no longer exist.
      const auto latest = epochs.latest();
      const LeaderEpoch known = epochs.epoch_for(info.base_offset);
      if (!latest || info.leader_epoch > latest->epoch || (known >= 0 && known != info.leader_epoch))
        epochs.assign(info.leader_epoch, info.base_offset);
    }
    good = info.position + info.size;
    next = info.last_offset + 1;
  }
  if (good < size) {
    loader_log().warn("Found invalid messages in log segment {} at byte offset {}: {}.", segment.file().path(), good,
                      why);
    // Valid batches after the corrupt one are also truncated, as in Kafka. Log an error, because this is not just a
    // torn write and the operator may want to restore them from another replica.
    if (const Offset last = last_valid_offset_after(segment.file(), good, size); last >= next)
      loader_log().error("Truncating {} bytes from {}, including valid batches up to offset {}", size - good,
                         segment.file().path(), last);
    if (before_truncation) KZ_CHECK(before_truncation());
  }
  KZ_CHECK(segment.truncate_file(good));
  // If resources are exhausted, the index entries stay buffered in memory.
  if (auto ok = segment.seal(); !ok && !is_resource_exhausted(ok.error())) return std::unexpected(ok.error());
  return size - good;
}

Result<LogState> create_log(FileSystem& fs, const std::string& dir, const TopicPartition& tp, int64_t now_ms,
                            int64_t producer_expiration_ms, int64_t preallocate_bytes) {
  KZ_CHECK(fs.create_directories(dir));
  LogState out;
  out.dir = dir;
  out.tp = tp;
  KZ_TRY(auto segment, Segment::create(fs, dir, 0, now_ms, preallocate_bytes));
  out.segments.emplace(0, std::move(segment));
  out.producers = log_state::ProducerStateTable(producer_expiration_ms);
  out.created = true;
  return out;
}

}  // namespace kz::storage
