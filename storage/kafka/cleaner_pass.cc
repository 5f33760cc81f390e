#include "storage/kafka/cleaner_pass.h"

#include <algorithm>
#include <thread>

#include "core/base/check.h"
#include "core/base/planted_bugs.h"
#include "storage/file_error.h"
#include "storage/kafka/names.h"

namespace kz::storage {

namespace {
constexpr int64_t kSyncBytes = 32 << 20;
constexpr size_t kWriteBytes = 32 << 10;  // small, because the cleaner cannot yield during a write
}  // namespace

CleaningPass::CleaningPass(FileSystem& fs, std::shared_ptr<Log> log, const log_state::CleaningRange& range,
                           const CleaningLimits& limits, std::array<uint64_t, 2> secret, int64_t now_ms,
                           Throttle throttle)
    : fs_(fs),
      log_(std::move(log)),
      range_(range),
      limits_(limits),
      now_ms_(now_ms),
      throttle_(std::move(throttle)),
      config_(log_->config()),
      view_(log_->segments().view()),
      map_(limits.map_bytes, limits.map_load, secret, [this] { yield_cpu(); }),
      end_(range.first_dirty) {}

// Yields often, so that a thread with a client request gets the CPU within microseconds instead of after a time slice.
// On a saturated CPU the cleaner still keeps a 10% share; with SCHED_IDLE, compacted logs would grow without bound.
void CleaningPass::yield_cpu() {
  const auto left = std::chrono::steady_clock::now();
  if (left < next_yield_) return;
  std::this_thread::yield();
  const auto back = std::chrono::steady_clock::now();
  next_yield_ = back + std::max<Duration>((back - left) / 9, std::chrono::microseconds(15));
}

Status CleaningPass::throttle(int64_t bytes) {
  yield_cpu();
  unthrottled_bytes_ += bytes;
  if (unthrottled_bytes_ < static_cast<int64_t>(limits_.io_bytes)) return {};
  return throttle_(std::exchange(unthrottled_bytes_, 0)) ? Status{} : fail(Errc::kCancelled, "cleaning");
}

template <class Each>
Status CleaningPass::for_each_batch(Segment& segment, int64_t position, Each each) {
  const int64_t size = segment.size();
  BatchScan scan(segment.file(), position, size, limits_.io_bytes, [this] { yield_cpu(); });

  // The offsets of each batch must lie in [next, end): after the previous batch, and before the following segment of
  // `view_`, which is the list of segments as it was when the pass began.
  Offset next = segment.base();
  const auto later = std::ranges::upper_bound(view_.segments, next, {}, &Segment::base);
  // A truncation between the choice of `range_` and the view can have made this segment the active one.
  if (later == view_.segments.end()) return fail(Errc::kCancelled, "truncated log");
  const Offset end = (*later)->base();
  last_read_ = &segment;

  while (scan.position() < size) {
    const auto read = scan.next(CrcCheck::kVerify);

    // A failed read is no error of the disk if retention or a truncation has removed the segment meanwhile. If another
    // program has deleted the file, only this log is affected. report_unreadable() logs the problem, and returns true
    // if the file was deleted.
    if ((!read || !*read) && !log_->segments().contains(segment))
      return fail(Errc::kCancelled, "deleted segment", segment.base());
    if (!read && read.error().code == Errc::kNotFound &&
        log_->local().segments().report_unreadable(segment, next, read.error()))
      return fail(Errc::kCorrupt, "the file was deleted", scan.position());
    if (!read && is_replaced(read.error())) {
      log_->local().segments().report_unreadable(segment, next, read.error());
      return fail(Errc::kCorrupt, "the file was replaced", scan.position());
    }
    if (!read) return std::unexpected(read.error());
    const auto& batch = *read;
    if (!batch) return fail(Errc::kCorrupt, "incomplete batch", scan.position());

    // A wrong offset would let an old record supersede newer ones, and put the checkpoint beyond the end of the log.
    if (!has_offsets_in(batch->info, next, end)) {
      const Error error{Errc::kCorrupt, "offset out of order", batch->info.position};
      log_->local().segments().report_unreadable(segment, next, error);  // which names the remedy
      return std::unexpected(error);
    }

    next = batch->info.last_offset + 1;
    KZ_RETURN_IF_ERROR(throttle(batch->info.size));
    KZ_TRY(const bool keep_going, each(batch->bytes));
    if (!keep_going) break;
  }
  return {};
}

Status CleaningPass::build_offset_map() {
  const auto& segments = view_.segments;

  // Map the keys of the dirty segments, until the map is full. The last segment is the active one and is never read.
  // The scan gets the aborted transactions, because their records must not supersede committed ones.
  log_state::KeyScan keys(map_, range_.first_dirty,
                          log_->reader().aborted_entries(range_.first_dirty, range_.first_uncleanable));
  bool has_capacity = true;
  const auto is_cleanable = [&](size_t i) {
    return i + 1 < segments.size() && segments[i]->base() < range_.first_uncleanable;
  };
  for (size_t i = 0; has_capacity && is_cleanable(i); ++i) {
    const Offset next = segments[i + 1]->base();
    if (next <= range_.first_dirty) continue;
    const int64_t from = segments[i]->position_before(range_.first_dirty);
    const auto add_keys = [&](Bytes batch) -> Result<bool> {
      KZ_TRY(has_capacity, keys.add(batch));
      return has_capacity;
    };
    KZ_RETURN_IF_ERROR(for_each_batch(*segments[i], from, add_keys));
    if (has_capacity) keys.reached(next);  // offset gaps at the end of a segment are clean
  }
  end_ = keys.end();

  // Group the segments below end_, including those that are already clean. Each group becomes one new segment.
  std::vector<log_state::SegmentSummary> summaries;
  for (const auto& segment : segments) {
    if (segment->base() >= end_ || segment->base() >= range_.first_uncleanable) break;
    summaries.push_back(
        {.base = segment->base(),
         .bytes = segment->size(),
         .offset_index_bytes = static_cast<int64_t>(segment->offset_index().count() * OffsetIndex::kEntrySize),
         .time_index_bytes = static_cast<int64_t>(segment->time_index().count() * TimeIndex::kEntrySize)});
  }
  groups_ = log_state::group_segments(summaries, config_.segment_bytes, config_.segment_index_bytes,
                                      range_.first_uncleanable);

  // Prepare the filter with which next() rewrites the groups. It keeps all records from end_ on. It also keeps the
  // batch that ends at the high watermark, even without records, because a follower may learn the log end offset only
  // from that batch. The rewrite starts at the first segment, so it needs the aborted transactions from offset 0.
  log_state::CleaningRules rules{&map_, end_, now_ms_, config_.delete_retention_ms};
  rules.high_watermark = log_->high_watermark();
  batches_.emplace(rules, log_->reader().aborted_entries(0, range_.first_uncleanable));
  return {};
}

Result<std::optional<CleanedSegment>> CleaningPass::next() {
  if (next_group_ == groups_.size()) return std::nullopt;
  KZ_ASSERT(next_segment_ + groups_[next_group_] <= view_.segments.size());
  const auto sources = std::span(view_.segments).subspan(next_segment_, groups_[next_group_]);
  next_segment_ += groups_[next_group_++];
  CleanedSegment out{{sources.begin(), sources.end()}, nullptr, view_.truncation_count};
  KZ_TRY(out.cleaned, Segment::create(fs_, log_->dir(), sources.front()->base(), now_ms_, 0, kCleanedSuffix));
  if (auto ok = clean_into(*out.cleaned, sources); !ok) {
    (void)out.cleaned->remove_files();  // if this fails, the next startup removes them
    return std::unexpected(ok.error());
  }
  return out;
}

Status CleaningPass::clean_into(Segment& cleaned, std::span<const std::shared_ptr<Segment>> sources) {
  batches_->set_producers(log_->last_records());
  if (planted_bugs.forget_producers) batches_->set_producers({});

  Buffer out;
  const auto clean = [&](Bytes batch) -> Result<bool> {
    KZ_RETURN_IF_ERROR(batches_->clean(batch, out));
    if (out.size() >= std::min(limits_.io_bytes, kWriteBytes)) KZ_RETURN_IF_ERROR(write(cleaned, out));
    return true;
  };
  for (const auto& source : sources) {
    KZ_RETURN_IF_ERROR(for_each_batch(*source, 0, clean));
    totals_.bytes_read += source->size();
  }

  KZ_RETURN_IF_ERROR(write(cleaned, out));
  KZ_RETURN_IF_ERROR(cleaned.seal());
  cleaned.clear_recent_batches();
  KZ_RETURN_IF_ERROR(cleaned.sync());
  // If records have no timestamps, time-based retention uses the modification time. So does ListOffsets v0.
  return fs_.set_modified(cleaned.file().path(), sources.back()->modified_ms());
}

Status CleaningPass::write(Segment& cleaned, Buffer& out) {
  for (const AbortedEntry& entry : batches_->take_aborted()) KZ_RETURN_IF_ERROR(cleaned.txn_index().append(entry));
  if (out.empty()) return {};
  const auto size = static_cast<int64_t>(out.size());
  // Index positions have 31 bits. A batch grows only when a delete horizon is set, by a few bytes per record.
  if (cleaned.size() + size > INT32_MAX) return fail(Errc::kTooLarge, "cleaned segment", cleaned.size() + size);
  KZ_RETURN_IF_ERROR(throttle(size));

  std::vector<BatchInfo> infos;
  for (size_t at = 0; at < out.size(); at += static_cast<size_t>(infos.back().size)) {
    KZ_TRY(const BatchInfo info, parse_batch_info(out.bytes().subspan(at), cleaned.size() + static_cast<int64_t>(at)));
    infos.push_back(info);
  }
  KZ_RETURN_IF_ERROR(cleaned.append(out.bytes(), infos, config_.index_interval_bytes));
  totals_.bytes_written += size;
  out.clear();

  // Sync incrementally, so that other syncs on this disk do not wait for a gigabyte of dirty pages.
  unsynced_bytes_ += size;
  if (unsynced_bytes_ < kSyncBytes) return {};
  unsynced_bytes_ = 0;
  return cleaned.file().sync();
}

CleaningPass::Totals CleaningPass::totals() const {
  Totals out = totals_;
  if (batches_) {
    out.records_read = batches_->records_read();
    out.records_written = batches_->records_kept();
  }
  return out;
}

}  // namespace kz::storage
