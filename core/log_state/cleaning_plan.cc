#include "core/log_state/cleaning_plan.h"

#include <algorithm>

#include "core/base/check.h"

namespace kz::log_state {

namespace {

// Returns the index of the segment that contains `offset`, or 0 if the offset precedes all segments.
size_t segment_of(std::span<const SegmentSummary> segments, Offset offset) {
  const auto after = std::ranges::upper_bound(segments, offset, {}, &SegmentSummary::base);
  return after == segments.begin() ? 0 : static_cast<size_t>(after - segments.begin()) - 1;
}

int64_t bytes_of(std::span<const SegmentSummary> segments) {
  int64_t sum = 0;
  for (const SegmentSummary& s : segments) sum += s.bytes;
  return sum;
}

}  // namespace

CleaningRange cleaning_range(const CleanableLog& log, std::optional<Offset> cleaned_to, int64_t now_ms) {
  KZ_ASSERT(!log.segments.empty());
  const std::span<const SegmentSummary> all = log.segments;
  const size_t active = all.size() - 1;
  CleaningRange out;
  out.first_dirty = cleaned_to.value_or(log.log_start);
  out.checkpoint_invalid = out.first_dirty < log.log_start || out.first_dirty > log.log_end;
  if (out.checkpoint_invalid) out.first_dirty = log.log_start;

  const size_t first_dirty = segment_of(all, out.first_dirty);
  // Only whole segments are cleanable. They must be inactive, below the last stable offset, and older than min_lag_ms.
  size_t end = std::min(active, segment_of(all, log.last_stable));
  if (log.min_lag_ms > 0) {
    const auto young = [&](const SegmentSummary& s) { return s.largest_timestamp > now_ms - log.min_lag_ms; };
    for (size_t i = first_dirty; i < end; ++i)
      if (young(all[i])) end = i;
  }
  end = std::max(end, std::min(first_dirty, active));
  KZ_ASSERT(first_dirty <= end && end <= active);  // the active segment is never cleaned
  out.first_uncleanable = all[end].base;

  // As in Kafka, the segment in which the dirty section begins is counted as both clean and dirty.
  const size_t clean_end = first_dirty + (all[first_dirty].base < out.first_dirty ? 1 : 0);
  out.clean_bytes = bytes_of(all.first(clean_end));
  if (first_dirty < end) out.dirty_bytes = bytes_of(all.subspan(first_dirty, end - first_dirty));

  if (log.max_lag_ms < now_ms)
    for (size_t i = first_dirty; i < active; ++i)
      out.overdue = out.overdue || (all[i].first_timestamp > 0 && all[i].first_timestamp < now_ms - log.max_lag_ms);
  return out;
}

bool needs_cleaning(const CleanableLog& log, const CleaningRange& range) {
  return range.dirty_bytes > 0 && (range.overdue || range.dirty_ratio() > log.min_dirty_ratio);
}

std::vector<size_t> group_segments(std::span<const SegmentSummary> segments, int64_t segment_bytes_max,
                                   int64_t index_bytes_max, Offset end) {
  std::vector<size_t> groups;
  for (size_t i = 0; i < segments.size();) {
    const size_t first = i;
    SegmentSummary sum = segments[i++];
    for (; i < segments.size(); ++i) {
      const SegmentSummary& next = segments[i];
      const Offset next_end = i + 1 < segments.size() ? segments[i + 1].base : end;
      sum.bytes += next.bytes;
      sum.offset_index_bytes += next.offset_index_bytes;
      sum.time_index_bytes += next.time_index_bytes;
      // Indexes store offsets relative to the base offset in 31 bits.
      const bool fits = sum.bytes <= segment_bytes_max && sum.offset_index_bytes <= index_bytes_max &&
                        sum.time_index_bytes <= index_bytes_max &&
                        (next.bytes == 0 || next_end - 1 - sum.base <= INT32_MAX);
      if (!fits) break;
    }
    groups.push_back(i - first);
  }
  return groups;
}

}  // namespace kz::log_state
