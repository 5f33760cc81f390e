// Decides whether a log needs cleaning, which offset range to clean, and which segments to merge.
// Source: LogCleanerManager.scala, LogToClean and Cleaner.groupSegmentsBySize in LogCleaner.scala @ 3.4.0; KIP-58,
// KIP-354.
#pragma once
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "core/base/ids.h"

namespace kz::log_state {

struct SegmentSummary {
  Offset base = 0;
  int64_t bytes = 0;
  int64_t offset_index_bytes = 0;
  int64_t time_index_bytes = 0;
  int64_t largest_timestamp = -1;  // needed only with min_lag_ms
  int64_t first_timestamp = -1;    // of the first batch; needed only with max_lag_ms
};

// The properties of a compacted log that the cleaner's decisions depend on.
struct CleanableLog {
  std::vector<SegmentSummary> segments;  // oldest first and never empty; the last one is active
  Offset log_start = 0;
  Offset log_end = 0;
  Offset last_stable = 0;
  int64_t min_lag_ms = 0;
  int64_t max_lag_ms = INT64_MAX;
  double min_dirty_ratio = 0.5;
};

// The dirty section [first_dirty, first_uncleanable), whose records may supersede older ones with the same key.
struct CleaningRange {
  Offset first_dirty = 0;
  Offset first_uncleanable = 0;  // always the base offset of a segment
  int64_t clean_bytes = 0;
  int64_t dirty_bytes = 0;
  bool overdue = false;             // max.compaction.lag.ms has passed
  bool checkpoint_invalid = false;  // the checkpoint is out of range, so the whole log is dirty

  double dirty_ratio() const {
    const int64_t all = clean_bytes + dirty_bytes;
    return all == 0 ? 0 : static_cast<double>(dirty_bytes) / static_cast<double>(all);
  }
};

// `cleaned_to` is the log's entry in cleaner-offset-checkpoint, if it has one.
CleaningRange cleaning_range(const CleanableLog& log, std::optional<Offset> cleaned_to, int64_t now_ms);
bool needs_cleaning(const CleanableLog& log, const CleaningRange& range);

// Groups consecutive segments so that each group fits the size limits, and returns the number of segments in each
// group. `end` is an upper bound for the end offset of the last segment.
std::vector<size_t> group_segments(std::span<const SegmentSummary> segments, int64_t segment_bytes_max,
                                   int64_t index_bytes_max, Offset end);

}  // namespace kz::log_state
