#include "storage/kafka/log_reader.h"

#include <algorithm>

#include "core/base/blocking.h"
#include "core/base/check.h"
#include "core/base/corruption.h"
#include "core/base/file_descriptor_budget.h"
#include "storage/read_chain.h"

namespace kz::storage {

Prefetches& LogReader::prefetches() {
  const uint64_t layout = segments_.layout_version();
  if (std::exchange(prefetches_layout_, layout) != layout) prefetches_.forget_loaded();
  return prefetches_;
}

// Readers reference segments but do not keep their files open, and writers do not wait for readers. A file that is
// deleted or truncated during a read is therefore not a disk error, and the read is retried. Fails with kCancelled if
// the log is being truncated or has been deleted. Any other error is reported for the read at `offset`. `lookup` must
// not open a segment whose file another program has deleted.
template <class Lookup>
auto LogReader::retry_if_segments_changed(Offset offset, Lookup lookup) {
  for (;;) {
    const uint64_t layout = segments_.layout_version();
    std::shared_ptr<Segment> segment;  // the last segment accessed
    auto out = lookup(segment);
    if (out) return out;

    if (out.error().code == Errc::kNotFound || is_corruption(out.error())) {
      MutexLock lock(segments_.mutex_);
      if (layout != segments_.layout_version()) continue;
      if (segments_.files_may_vanish())
        out = fail(Errc::kCancelled, "reading a log that is being truncated or deleted");
    }
    const bool deleted = segment && segments_.report_unreadable(*segment, offset, out.error());
    if (!deleted) return out;
  }
}

namespace {

// Reads about as much of `segment` as a fetch from `offset` does.
Status try_to_read(FileSystem& fs, Segment& segment, Offset offset) {
  constexpr int64_t kFetchBytes = 1 << 20;
  KZ_TRY(const FileInfo info, fs.stat(segment.file().current_path()));
  if (info.size < segment.size()) return fail(Errc::kTruncated, "another file has the segment's name", info.size);

  KZ_RETURN_IF_ERROR(segment.file().pin());
  const int64_t position = segment.position_before(offset);
  KZ_TRY(const Chain bytes,
         segment.slice(position, std::min(segment.size() - position, kFetchBytes), DiskWait::kAllowed));
  return load_into_page_cache(bytes);
}

// The error for a lookup that needs the records of a missing segment. That loss has been reported, and the segment that
// the lookup has accessed last is not to blame.
std::unexpected<Error> missing_records(std::shared_ptr<Segment>& accessed, Offset offset) {
  accessed = nullptr;
  return fail(Errc::kCorrupt, "a segment is missing", offset);
}

// Returns the first offset of the oldest proven gap, or INT64_MAX. The timestamps in a gap are unknown.
Offset first_missing_offset(const LogSegments& segments) {
  const std::vector<LogGap> gaps = segments.gaps();
  const auto proven = std::ranges::find_if(gaps, &LogGap::proven);
  return proven == gaps.end() ? INT64_MAX : proven->first;
}

std::vector<AbortedEntry> aborted_in(const SegmentList& segments, Offset from, Offset upper_bound) {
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

void LogReader::recheck_unreadable() {
  for (const auto& [segment, offset, problem] : segments_.unreadable()) {
    const bool corrupt = is_corruption({problem.code});  // which no retry changes
    if (!corrupt && try_to_read(segments_.fs(), *segment, offset)) segments_.report_readable(*segment);
  }
}

Result<LogReadInfo> LogReader::read_cached(const LogReadRequest& request) {
  if (request.from != known_miss_) {
    auto cached = read(request, segments_.env().read_pool ? DiskWait::kNever : DiskWait::kAllowed);
    if (cached || cached.error().code != Errc::kWouldBlock) return cached;
  }

  // The records are not known to be in the page cache. The read proceeds only if a prefetch has just loaded them.
  MutexLock lock(segments_.mutex_);
  const auto loaded = prefetches().loaded_part(request, std::chrono::steady_clock::now());
  if (!loaded) {
    known_miss_ = request.from;
    return std::unexpected(loaded.error());
  }
  lock.unlock();
  const BlockingScope just_prefetched(Blocking::kAllowed);
  return read(loaded->request, loaded->assume_cached ? DiskWait::kAllowed : DiskWait::kNever);
}

// Loads the records of `request` into the page cache after read_cached() has failed with kWouldBlock, and then calls
// `done` on the disk thread. `done` is dropped if no load starts: begin() declines if the same offset or too many
// others are being loaded. The `done` of a running load then wakes that fetch too, because it wakes all fetches of the
// partition.
void LogReader::prefetch(const LogReadRequest& request, std::move_only_function<void()> done) {
  const LogReadRequest load{
      .from = request.from, .max_bytes = request.max_bytes, .upper_bound = request.upper_bound, .at_least_one = true};
  {
    MutexLock lock(segments_.mutex_);
    if (!segments_.env().read_pool || !prefetches().begin(load)) return;
  }

  // The job reads the records on a disk thread, and then checks that a read that may not block would find them. If that
  // check fails, as on ZFS with its own cache, read_cached() assumes that the records are cached instead of checking
  // again. `owner` keeps the log alive.
  auto job = [this, owner = retain_owner_(), load, done = std::move(done)]() mutable {
    const uint64_t layout = segments_.layout_version();
    const Status status = retry_if_segments_changed(load.from, [&](std::shared_ptr<Segment>& in) -> Status {
      KZ_TRY(const LogReadInfo found, read_from(load, DiskWait::kAllowed, in, nullptr));
      return load_into_page_cache(found.records);
    });
    const bool verified = status && read(load, DiskWait::kNever);
    {
      MutexLock lock(segments_.mutex_);
      known_miss_ = -1;
      prefetches().finish(load.from, status, verified, std::chrono::steady_clock::now());
      // Segments were removed or truncated meanwhile, so the loaded bytes may not be those that a read needs now.
      if (layout != segments_.layout_version()) prefetches().forget_loaded();
    }
    done();
  };

  if (segments_.env().read_pool(std::move(job))) return;
  MutexLock lock(segments_.mutex_);
  prefetches().cancel(load.from);
}

Result<LogReadInfo> LogReader::read(const LogReadRequest& request, DiskWait wait) {
  SegmentList segments;
  const auto lookup = [&](auto& in) { return read_from(request, wait, in, request.committed ? &segments : nullptr); };
  KZ_TRY(LogReadInfo out, retry_if_segments_changed(request.from, lookup));
  if (!request.committed || out.records.empty()) return out;
  const Offset end = out.end_offset >= 0 ? std::min(out.end_offset, request.upper_bound) : request.upper_bound;
  out.aborted = to_aborted_txns(aborted_in(segments, request.from, end));
  return out;
}

// Returns records of one segment only. `seek` starts at the requested offset, and moves to the next segment whenever
// one has no records from there on, as after compaction. `start` and `limit` are the file positions of the first batch
// to return and of the upper bound.
Result<LogReadInfo> LogReader::read_from(const LogReadRequest& request, DiskWait wait,
                                         std::shared_ptr<Segment>& segment, SegmentList* remaining_segments) {
  const auto [from, max_bytes, upper_bound, at_least_one, committed] = request;
  LogReadInfo out;
  const uint64_t layout = segments_.layout_version();
  for (Offset seek = from;;) {
    std::optional<int64_t> start;
    std::optional<int64_t> limit;
    bool last = false;
    Offset next_base = INT64_MAX;
    Offset upper = upper_bound;
    int64_t size = 0;
    bool reaches_gap = false;  // records are missing between this segment and `upper`

    // Find the segment under the state mutex. The hints often know both positions from earlier reads and appends.
    {
      MutexLock lock(segments_.mutex_);
      if (segments_.offline()) return fail(Errc::kIo, "log directory is offline");
      if (from < segments_.start_offset() || from > segments_.end_offset())
        return fail(Errc::kOutOfRange, "fetch offset", from);
      out.next_offset = segments_.end_offset();
      upper = std::min<Offset>(upper, segments_.end_offset());
      if (from >= upper) return out;

      auto it = segments_.map().upper_bound(seek);
      if (it == segments_.map().begin()) return fail(Errc::kOutOfRange, "fetch offset", from);
      if (it != segments_.map().end()) next_base = it->first;
      last = it == segments_.map().end();
      for (const LogGap& gap : segments_.gaps_) {
        if (!gap.proven || gap.end <= from) continue;
        if (committed && gap.undecided_from >= 0) {
          if (from >= gap.undecided_from) return missing_records(segment, gap.first);
          upper = std::min(upper, gap.undecided_from);
        }
        reaches_gap = reaches_gap || (gap.end == next_base && gap.first < upper);
      }
      segment = std::prev(it)->second;
      if (remaining_segments != nullptr) *remaining_segments = segments_.from(seek);

      // Bytes after the active size are still being written and are not below the log end offset yet.
      size = last ? segments_.active_size() : segment->size();
      if (upper >= next_base || upper == segments_.end_offset())
        limit = size;
      else
        limit = segments_.hints().find(upper, segment->base());
      start = segments_.hints().find(seek, segment->base());
    }

    // Another program has deleted the segment's file.
    if (segment->file_deleted()) {
      if (size > 0) return missing_records(segment, seek);
      start = limit = 0;
    }

    // Search the segment for the positions that the hints did not know.
    if (!limit) {
      KZ_TRY(const auto bound, segment->find(upper, size, nullptr, wait));
      limit = bound ? bound->position : size;
    }
    int64_t first_size = -1;
    if (!start) {
      int64_t valid_end = *limit;
      KZ_TRY(const auto first, segment->find(seek, *limit, &valid_end, wait));
      // The segment ends inside a batch, and the read fails. Kafka continues with the next segment instead: consumers
      // then skip records unawares, and new replicas copy the gap.
      if (valid_end < *limit) return fail(Errc::kCorrupt, "incomplete batch", valid_end);
      if (first) {
        start = first->position;
        first_size = first->size;
      }
    }
    if (!start || *start >= *limit) {
      if (reaches_gap) return missing_records(segment, seek);
      if (last || next_base >= upper) return out;
      seek = next_base;
      continue;
    }

    // End at the last batch boundary within `max_bytes`. If even the first batch is larger, only `at_least_one` returns
    // it. `end.offset` is -1 if the offset at that boundary is unknown.
    OffsetPosition end{upper >= next_base ? next_base : upper, *limit};
    if (*limit - *start > max_bytes) {
      KZ_TRY(end, segment->last_boundary(*start, *start + std::max<int64_t>(max_bytes, 0), wait));
      if (end.position == *start) {
        if (!at_least_one) return out;
        if (first_size < 0) {
          HeaderScan scan(segment->file(), *start, *limit, wait);
          KZ_TRY(const auto first, scan.next());
          if (!first) return fail(Errc::kCorrupt, "batch header", *start);
          first_size = first->size;
        }
        end = {-1, *start + first_size};
      }
    }
    KZ_ASSERT(end.position > *start);  // a read returns at least one batch

    KZ_TRY(Chain records, segment->slice(*start, end.position - *start, wait));
    if (!at_least_one && holds_scarce_descriptor(records)) {
      segment->file().close();  // the number of the next file descriptor shows whether they are still scarce
      return out;
    }
    out.records = std::move(records);
    out.end_offset = end.offset >= 0 ? end.offset : std::min(next_base, upper);

    // The next fetch will probably start where this one ends, so remember that position.
    if (end.offset >= 0 && end.offset < next_base) {
      MutexLock lock(segments_.mutex_);
      if (layout == segments_.layout_version()) segments_.hints().add({end.offset, segment->base(), end.position});
    }
    return out;
  }
}

Result<TimestampOffset> LogReader::find_by_timestamp(int64_t timestamp) {
  return retry_if_segments_changed(0, [&](auto& in) { return search_timestamp(timestamp, in); });
}

Result<TimestampOffset> LogReader::search_timestamp(int64_t timestamp, std::shared_ptr<Segment>& in) {
  if (segments_.offline()) return fail(Errc::kIo, "log directory is offline");
  const auto segments = segments_.list();
  const Offset missing = first_missing_offset(segments_);
  for (size_t i = 0; i < segments.size() && segments[i]->base() < missing; ++i) {
    const auto& segment = segments[i];
    if (segment->size() == 0 || (i + 1 < segments.size() && segments[i + 1]->base() <= segments_.start_offset()))
      continue;
    const int64_t largest = segment->largest_timestamp();
    if (largest < timestamp) continue;
    if (segment->file_deleted()) return missing_records(in, segment->base());
    in = segment;
    KZ_TRY(const auto found, segment->find_by_timestamp(timestamp, segments_.start_offset(), segment->size()));
    // As in Kafka, search only the first segment whose largest timestamp reaches the target. Continue only if that
    // timestamp is unknown (INT64_MAX).
    if (found || largest != INT64_MAX) return found.value_or(TimestampOffset{});
  }
  if (missing != INT64_MAX) return missing_records(in, missing);
  return TimestampOffset{};
}

Result<TimestampOffset> LogReader::find_max_timestamp(const std::function<LeaderEpoch(Offset)>& epoch_for_offset) {
  return retry_if_segments_changed(0, [&](std::shared_ptr<Segment>& in) -> Result<TimestampOffset> {
    if (segments_.offline()) return fail(Errc::kIo, "log directory is offline");
    if (const Offset missing = first_missing_offset(segments_); missing != INT64_MAX)
      return missing_records(in, missing);
    TimestampOffset best;
    for (const auto& segment : segments_.list()) {
      const TimeEntry t = segment->max_timestamp();
      if (t.timestamp <= best.timestamp) continue;
      best = {t.timestamp, t.offset, -1};
      in = segment;
    }

    if (best.timestamp < 0) return best;
    if (in->file_deleted()) return missing_records(in, best.offset);
    // The time index identifies only the batch: its offset is often that of the batch's last record (KAFKA-16310).
    KZ_TRY(const auto record, in->find_by_timestamp(best.timestamp, in->base(), in->size()));
    if (record) return *record;
    best.leader_epoch = epoch_for_offset(best.offset);
    return best;
  });
}

std::vector<SegmentTime> LogReader::segment_times() const {
  const Offset start = segments_.start_offset();
  std::vector<SegmentTime> out;
  for (const auto& segment : segments_.list())
    out.push_back({std::max(segment->base(), start), segment->modified_ms()});
  return out;
}

std::vector<AbortedEntry> LogReader::aborted_entries(Offset from, Offset upper_bound) const {
  MutexLock lock(segments_.mutex_);
  const SegmentList segments = segments_.from(from);
  lock.unlock();
  return aborted_in(segments, from, upper_bound);
}

std::vector<AbortedTxn> LogReader::aborted_transactions(Offset from, Offset upper_bound) {
  return to_aborted_txns(aborted_entries(from, upper_bound));
}

}  // namespace kz::storage
