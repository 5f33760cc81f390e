// ---- Reads and timestamp lookups ----
// Source: LocalLog.read, UnifiedLog.fetchOffsetByTimestamp @ 3.4.0. Unlike in Kafka, a read always ends at a batch
// boundary, so no partial batch is sent that the client would discard.
#include <algorithm>

#include "core/base/corruption.h"
#include "core/base/file_descriptors.h"
#include "storage/kafka/log.h"

namespace kz::storage {

void Log::layout_changed() {
  hints_.clear();
  ++layout_version_;
}

// Readers reference segments but do not keep their files open, and writers do not wait for readers. A file that is
// deleted or truncated during a read is therefore not a disk error, and the read is retried. Fails with kCancelled if
// the log is being truncated or has been deleted.
template <class Lookup>
auto Log::retry_if_segments_changed(Lookup lookup) {
  uint64_t layout = layout_version_;
  std::shared_ptr<Segment> segment;  // the last segment accessed
  auto out = lookup(segment);
  while (!out && (out.error().code == Errc::kNotFound || is_corruption(out.error()))) {
    {
      std::lock_guard lock(mutex_);
      if (truncating_ || renamed_for_deletion_) out = fail(Errc::kCancelled, "reading a log that is being truncated or deleted");
      if (layout == layout_version_) break;
      layout = layout_version_;
    }
    out = lookup(segment);
  }
  if (!out && is_corruption(out.error()) && segment) report_corruption(*segment, out.error(), layout);
  return out;
}

// Logs each corrupt segment only once, because clients retry immediately. Ignores errors that a truncation since
// `layout` may have caused.
void Log::report_corruption(Segment& segment, const Error& error, uint64_t layout) {
  {
    std::lock_guard lock(mutex_);
    if (truncating_ || renamed_for_deletion_ || layout != layout_version_ || std::ranges::count(corruption_reported_, segment.base()) > 0) return;
    corruption_reported_.push_back(segment.base());
  }
  const std::string file = segment.file().current_path();
  logger().error(
      "{} is corrupt: {} at {}. Run `kz dump-log --files {}` to see the intact batches. If another replica is in sync, "
      "stop this broker and remove {} to replicate it again. Otherwise use `kz delete-records` to skip the corruption",
      file, error.what, error.detail, file, parent_directory(file));
}

namespace {

using Segments = std::vector<std::shared_ptr<Segment>>;

std::vector<AbortedEntry> aborted_in(const Segments& segments, Offset from, Offset upper_bound) {
  std::vector<AbortedEntry> found;
  for (const auto& segment : segments)
    if (segment->txn_index().collect(from, upper_bound, found)) break;
  return found;
}

std::vector<AbortedTxn> to_aborted_txns(const std::vector<AbortedEntry>& entries) {
  std::vector<AbortedTxn> out;
  out.reserve(entries.size());
  for (const auto& e : entries) out.push_back({e.producer_id, e.first_offset});
  return out;
}

// A fetch response keeps its files open until it is sent. When file descriptors are scarce, only the first partition
// with data gets one; the other partitions are served by later fetches.
bool holds_scarce_descriptor(Chain& records) {
  return std::ranges::any_of(records.pieces(), [](const Chain::Piece& piece) {
    const auto* file = std::get_if<FileSlice>(&piece);
    return file != nullptr && file_descriptor_budget().scarce(file->fd);
  });
}

}  // namespace

Result<LogReadInfo> Log::read(Offset from, int64_t max_bytes, Offset upper_bound, bool at_least_one) {
  return retry_if_segments_changed([&](auto& in) { return read_from(from, max_bytes, upper_bound, at_least_one, in, nullptr); });
}

Result<LogReadInfo> Log::read_committed(Offset from, int64_t max_bytes, Offset upper_bound, bool at_least_one) {
  Segments segments;
  const auto lookup = [&](auto& in) { return read_from(from, max_bytes, upper_bound, at_least_one, in, &segments); };
  KZ_TRY(LogReadInfo out, retry_if_segments_changed(lookup));
  if (out.records.empty()) return out;
  const Offset end = out.end_offset >= 0 ? std::min(out.end_offset, upper_bound) : upper_bound;
  out.aborted = to_aborted_txns(aborted_in(segments, from, end));
  return out;
}

Result<LogReadInfo> Log::read_from(Offset from, int64_t max_bytes, Offset upper_bound, bool at_least_one,
                                   std::shared_ptr<Segment>& segment, Segments* remaining_segments) {
  LogReadInfo out;
  const uint64_t layout = layout_version_;
  for (Offset seek = from;;) {
    std::optional<int64_t> start;
    std::optional<int64_t> limit;
    bool last = false;
    Offset next_base = INT64_MAX;
    Offset upper = upper_bound;
    int64_t size = 0;
    {
      std::lock_guard lock(mutex_);
      if (offline()) return fail(Errc::kIo, "log directory is offline");
      if (from < log_start_ || from > log_end_) return fail(Errc::kOutOfRange, "fetch offset", from);
      out.next_offset = log_end_;
      upper = std::min<Offset>(upper, log_end_);
      if (from >= upper) return out;
      auto it = segments_.upper_bound(seek);
      if (it == segments_.begin()) return fail(Errc::kOutOfRange, "fetch offset", from);
      if (it != segments_.end()) next_base = it->first;
      last = it == segments_.end();
      segment = std::prev(it)->second;
      if (remaining_segments != nullptr) {
        *remaining_segments = {segment};
        for (auto later = it; later != segments_.end(); ++later) remaining_segments->push_back(later->second);
      }
      // Bytes after active_size_ are still being written and are not below the log end offset yet.
      size = last ? active_size_ : segment->size();
      if (upper >= next_base || upper == log_end_)
        limit = size;
      else
        limit = hints_.find(upper, segment->base());
      start = spot(seek, segment->base());
    }
    if (!limit) {
      KZ_TRY(const auto bound, segment->find(upper, size));
      limit = bound ? bound->position : size;
    }
    int64_t first_size = -1;
    if (!start) {
      int64_t valid_end = *limit;
      KZ_TRY(const auto first, segment->find(seek, *limit, &valid_end));
      // As in Kafka, the read continues with the next segment.
      if (valid_end < *limit) report_corruption(*segment, {Errc::kTruncated, "incomplete batch", valid_end}, layout);
      if (first) {
        start = first->position;
        first_size = first->size;
      }
    }
    if (!start || *start >= *limit) {
      if (last || next_base >= upper) return out;
      seek = next_base;
      continue;
    }
    OffsetPosition end{upper >= next_base ? next_base : upper, *limit};
    if (*limit - *start > max_bytes) {
      KZ_TRY(end, segment->last_boundary(*start, *start + std::max<int64_t>(max_bytes, 0)));
      if (end.position == *start) {
        if (!at_least_one) return out;
        if (first_size < 0) {
          HeaderScan scan(segment->file(), *start, *limit);
          KZ_TRY(const auto first, scan.next());
          if (!first) return fail(Errc::kCorrupt, "batch header", *start);
          first_size = first->size;
        }
        end = {-1, *start + first_size};
      }
    }
    KZ_TRY(Chain records, segment->slice(*start, end.position - *start));
    if (!at_least_one && holds_scarce_descriptor(records)) {
      segment->file().close();  // the number of the next file descriptor shows whether they are still scarce
      return out;
    }
    out.records = std::move(records);
    out.end_offset = end.offset >= 0 ? end.offset : std::min(next_base, upper);
    if (end.offset >= 0 && end.offset < next_base) {
      std::lock_guard lock(mutex_);
      if (layout == layout_version_) hints_.add({end.offset, segment->base(), end.position});
    }
    return out;
  }
}

Result<TimestampOffset> Log::find_by_timestamp(int64_t timestamp) {
  return retry_if_segments_changed([&](auto& in) { return search_timestamp(timestamp, in); });
}

Result<TimestampOffset> Log::search_timestamp(int64_t timestamp, std::shared_ptr<Segment>& in) {
  if (offline()) return fail(Errc::kIo, "log directory is offline");
  const auto segments = segment_list();
  for (const auto& segment : segments) {
    const int64_t largest = segment->largest_timestamp();
    if (largest < timestamp) continue;
    in = segment;
    KZ_TRY(const auto found, segment->find_by_timestamp(timestamp, log_start_offset(), segment->size()));
    // As in Kafka, search only the first segment whose largest timestamp reaches the target. Continue only if that
    // timestamp is unknown (INT64_MAX).
    if (found || largest != INT64_MAX) return found.value_or(TimestampOffset{});
  }
  return TimestampOffset{};
}

Result<TimestampOffset> Log::find_max_timestamp() {
  return retry_if_segments_changed([&](std::shared_ptr<Segment>& in) -> Result<TimestampOffset> {
    if (offline()) return fail(Errc::kIo, "log directory is offline");
    TimestampOffset best;
    for (const auto& segment : segment_list()) {
      const TimeEntry t = segment->max_timestamp();
      if (t.timestamp <= best.timestamp) continue;
      best = {t.timestamp, t.offset, -1};
      in = segment;
    }
    if (best.timestamp < 0) return best;
    // The time index identifies only the batch: its offset is often that of the batch's last record (KAFKA-16310).
    KZ_TRY(const auto record, in->find_by_timestamp(best.timestamp, in->base(), in->size()));
    if (record) return *record;
    best.leader_epoch = epoch_for_offset(best.offset);
    return best;
  });
}

std::vector<SegmentTime> Log::segment_times() const {
  const Offset start = log_start_offset();
  std::vector<SegmentTime> out;
  for (const auto& segment : segment_list()) out.push_back({std::max(segment->base(), start), segment->modified_ms()});
  return out;
}

std::vector<AbortedEntry> Log::aborted_entries(Offset from, Offset upper_bound) const {
  Segments segments;
  {
    std::lock_guard lock(mutex_);
    auto it = segments_.upper_bound(from);
    if (it != segments_.begin()) --it;
    for (; it != segments_.end(); ++it) segments.push_back(it->second);
  }
  return aborted_in(segments, from, upper_bound);
}

std::vector<AbortedTxn> Log::aborted_transactions(Offset from, Offset upper_bound) {
  return to_aborted_txns(aborted_entries(from, upper_bound));
}

}  // namespace kz::storage
