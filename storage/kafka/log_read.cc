// Log: reading and searching. Source: LocalLog.read, UnifiedLog.fetchOffsetByTimestamp @ 3.4.0. Unlike Kafka's, an
// answer ends at a batch boundary: no byte is sent that the client would throw away.
#include <algorithm>

#include "core/base/corruption.h"
#include "core/base/file_descriptors.h"
#include "storage/kafka/log.h"

namespace kz::storage {

std::optional<int64_t> Log::spot(Offset offset, Offset segment) const {
  for (const Spot& s : spots_)
    if (s.offset == offset && s.segment == segment) return s.position;
  return std::nullopt;
}

void Log::note_spot(Spot spot) {
  for (const Spot& s : spots_)
    if (s.offset == spot.offset && s.segment == spot.segment) return;
  spots_[next_spot_++ % spots_.size()] = spot;
}

void Log::layout_changed() {
  spots_.fill({});
  ++layout_;
}

// Readers hold segments but no descriptors, and nobody waits for them. A file that went or was cut under one says
// nothing about the disk: it looks again. kCancelled: the log is in the middle of a cut, or deleted.
template <class Look>
auto Log::retry_if_segments_changed(Look look) {
  uint64_t layout = layout_;
  std::shared_ptr<Segment> segment;  // the last one that was looked into
  auto out = look(segment);
  while (!out && (out.error().code == Errc::kNotFound || is_corruption(out.error()))) {
    {
      std::lock_guard lock(mutex_);
      if (cutting_ || moved_) out = fail(Errc::kCancelled, "reading a log that is being cut or deleted");
      if (layout == layout_) break;
      layout = layout_;
    }
    out = look(segment);
  }
  if (!out && is_corruption(out.error()) && segment) tell_damage(*segment, out.error(), layout);
  return out;
}

// Once: readers come again at once. Not what looked so because the log was cut since `layout`.
void Log::tell_damage(Segment& segment, const Error& error, uint64_t layout) {
  {
    std::lock_guard lock(mutex_);
    if (cutting_ || moved_ || layout != layout_ || std::ranges::count(damage_told_, segment.base()) > 0) return;
    damage_told_.push_back(segment.base());
  }
  const std::string file = segment.file().path_now();
  logger().error(
      "{} is damaged: {} at {}. `kz dump-log --files {}` shows what is whole. Where another replica is in sync, stop "
      "this broker and remove {}: it is fetched anew. Else `kz delete-records` takes readers past the damage",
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

std::vector<AbortedTxn> without_ends(const std::vector<AbortedEntry>& entries) {
  std::vector<AbortedTxn> out;
  out.reserve(entries.size());
  for (const auto& e : entries) out.push_back({e.producer_id, e.first_offset});
  return out;
}

// An answer keeps its files open until it is sent. Of the last descriptors it gets one, for its first records: the
// other partitions have their turn in the next fetches.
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
  const auto look = [&](auto& in) { return read_from(from, max_bytes, upper_bound, at_least_one, in, &segments); };
  KZ_TRY(LogReadInfo out, retry_if_segments_changed(look));
  if (out.records.empty()) return out;
  const Offset end = out.end_offset >= 0 ? std::min(out.end_offset, upper_bound) : upper_bound;
  out.aborted = without_ends(aborted_in(segments, from, end));
  return out;
}

Result<LogReadInfo> Log::read_from(Offset from, int64_t max_bytes, Offset upper_bound, bool at_least_one,
                                   std::shared_ptr<Segment>& segment, Segments* from_there_on) {
  LogReadInfo out;
  const uint64_t layout = layout_;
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
      if (from_there_on != nullptr) {
        *from_there_on = {segment};
        for (auto later = it; later != segments_.end(); ++later) from_there_on->push_back(later->second);
      }
      // Bytes behind active_size_ are being written and not below the log end yet.
      size = last ? active_size_ : segment->size();
      if (upper >= next_base || upper == log_end_)
        limit = size;
      else
        limit = spot(upper, segment->base());
      start = spot(seek, segment->base());
    }
    if (!limit) {
      KZ_TRY(const auto bound, segment->find(upper, size));
      limit = bound ? bound->position : size;
    }
    int64_t first_size = -1;
    if (!start) {
      int64_t whole_to = *limit;
      KZ_TRY(const auto first, segment->find(seek, *limit, &whole_to));
      // As with Kafka, readers go on with the next segment.
      if (whole_to < *limit) tell_damage(*segment, {Errc::kTruncated, "batch that is not whole", whole_to}, layout);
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
      segment->file().close();  // the number of its next descriptor tells whether they are scarce still
      return out;
    }
    out.records = std::move(records);
    out.end_offset = end.offset >= 0 ? end.offset : std::min(next_base, upper);
    if (end.offset >= 0 && end.offset < next_base) {
      std::lock_guard lock(mutex_);
      if (layout == layout_) note_spot({end.offset, segment->base(), end.position});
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
    // As Kafka, only the first segment that is late enough counts; one whose time is not known may not be that one.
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
  return without_ends(aborted_entries(from, upper_bound));
}

}  // namespace kz::storage
