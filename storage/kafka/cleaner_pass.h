// CleaningPass compacts one log once. It first maps every key in the dirty section to its latest offset. Then, from the
// start of the log, it rewrites each group of segments as one new segment.
// Source: Cleaner in LogCleaner.scala @ 3.4.0.
#pragma once
#include <array>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "core/log_state/batch_cleaner.h"
#include "core/log_state/cleaning_plan.h"
#include "storage/kafka/log.h"

namespace kz::storage {

struct CleaningLimits {
  int64_t map_bytes = 134217728;  // memory for the offset map
  double map_load = 0.9;          // maximum load factor of the offset map
  size_t io_bytes = 262144;       // size of the read buffer and of the write buffer
};

// A cleaned segment and the segments that it replaces (see Log::replace_segments).
struct CleanedSegment {
  std::vector<std::shared_ptr<Segment>> old;
  std::shared_ptr<Segment> cleaned;
  uint64_t truncation_count = 0;
};

// Not thread-safe.
class CleaningPass {
 public:
  // Called with the number of bytes read or written; sleeps to enforce the rate limit. Returning false aborts the pass
  // with kCancelled.
  using Throttle = std::function<bool(int64_t bytes)>;

  CleaningPass(FileSystem& fs, std::shared_ptr<Log> log, const log_state::CleaningRange& range,
               const CleaningLimits& limits, std::array<uint64_t, 2> secret, int64_t now_ms, Throttle throttle);

  // Call this first. kCorrupt, kChecksum and kMalformed mean that a batch is corrupt (detail: its offset or position)
  // and the log cannot be cleaned. Other errors, such as kIo, come from the disk.
  Status build_offset_map();
  // Returns the next cleaned segment, synced but not yet part of the log, or nullopt when the pass is complete.
  Result<std::optional<CleanedSegment>> next();

  Log& log() { return *log_; }
  // The file that was read last, to which an error about a batch refers.
  std::string source_path() const { return last_read_ ? last_read_->file().current_path() : log_->dir(); }
  // Returns the offset up to which the log is clean after all new segments are in place. If the offset map filled up,
  // this is below the end of the range, and the next pass continues from here.
  Offset end() const { return end_; }
  // Returns false if the pass is canceled, or the log was truncated since it began.
  bool still_valid() const { return !log_->local().is_cleaning_canceled() && !log_->segments().truncated_since(view_); }
  struct Totals {
    int64_t bytes_read = 0;     // total size of the source segments
    int64_t bytes_written = 0;  // total size of the cleaned segments
    int64_t records_read = 0;
    int64_t records_written = 0;
  };
  Totals totals() const;

 private:
  // Calls `each` (Bytes -> Result<bool>) for every batch of an inactive segment from `position` on, until it returns
  // false.
  template <class Each>
  Status for_each_batch(Segment& segment, int64_t position, Each each);
  void yield_cpu();
  Status throttle(int64_t bytes);
  Status clean_into(Segment& cleaned, std::span<const std::shared_ptr<Segment>> sources);
  Status write(Segment& cleaned, Buffer& out);

  FileSystem& fs_;
  const std::shared_ptr<Log> log_;
  const log_state::CleaningRange range_;
  const CleaningLimits limits_;
  const int64_t now_ms_;
  const Throttle throttle_;
  const LogConfig config_;
  const LogSegments::View view_;
  log_state::OffsetMap map_;
  Offset end_;
  std::optional<log_state::BatchCleaner> batches_;
  std::vector<size_t> groups_;    // number of segments in each group; set by build_offset_map()
  Segment* last_read_ = nullptr;  // one of view_
  size_t next_group_ = 0;
  size_t next_segment_ = 0;
  int64_t unthrottled_bytes_ = 0;
  int64_t unsynced_bytes_ = 0;
  std::chrono::steady_clock::time_point next_yield_;  // yield_cpu() does nothing before this time
  Totals totals_;
};

}  // namespace kz::storage
