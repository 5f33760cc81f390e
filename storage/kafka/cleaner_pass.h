// CleaningPass: one cleaning of one log. It notes the last offset of every key in the dirty part, then writes a new
// segment for each group of old ones, from the beginning of the log on. Source: Cleaner in LogCleaner.scala @ 3.4.0.
#pragma once
#include <array>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "core/log/batch_cleaner.h"
#include "core/log/cleaning_plan.h"
#include "storage/kafka/log.h"

namespace kz::storage {

struct CleaningLimits {
  int64_t map_bytes = 134217728;  // for the keys
  double map_load = 0.9;          // how full they may make it
  size_t io_bytes = 262144;       // read or written at once; one such buffer each
};

// A cleaned segment and what it replaces (Log::replace_segments).
struct CleanedSegment {
  std::vector<std::shared_ptr<Segment>> old;
  std::shared_ptr<Segment> cleaned;
  uint64_t cuts = 0;
};

// One thread at a time.
class CleaningPass {
 public:
  // Called for bytes that were read or written; waits when there were too many. False: stop, with kCancelled.
  using Pace = std::function<bool(int64_t bytes)>;

  CleaningPass(FileSystem& fs, std::shared_ptr<Log> log, const log_state::CleaningRange& range,
               const CleaningLimits& limits, std::array<uint64_t, 2> secret, int64_t now_ms, Pace pace);

  // First. kCorrupt, kChecksum, kMalformed: a batch is damaged (detail: its offset or position); the log cannot be
  // cleaned. kIo and others: the disk.
  Status note_keys();
  // Then until it gives nothing: the next new segment, synced and not yet in the log.
  Result<std::optional<CleanedSegment>> next();

  Log& log() { return *log_; }
  // The log is clean up to here when all its new segments are in place. Less than the range when there were more keys
  // than memory: the next pass goes on.
  Offset end() const { return end_; }
  // No record was cut off since the pass began.
  bool still_true() const { return !log_->cut_since(view_); }
  struct Totals {
    int64_t bytes_read = 0;     // of the segments that were rewritten
    int64_t bytes_written = 0;  // and what is left of them
    int64_t records_read = 0;
    int64_t records_written = 0;
  };
  Totals totals() const;

 private:
  // Every batch of a segment from `position` on, while `each` (Bytes -> Result<bool>) says so.
  template <class Each>
  Status for_each_batch(Segment& segment, int64_t position, Each each);
  void make_way();
  Status pace(int64_t bytes);
  Status clean_into(Segment& cleaned, std::span<const std::shared_ptr<Segment>> sources);
  Status write(Segment& cleaned, Buffer& out);

  FileSystem& fs_;
  const std::shared_ptr<Log> log_;
  const log_state::CleaningRange range_;
  const CleaningLimits limits_;
  const int64_t now_ms_;
  const Pace pace_;
  const LogConfig config_;
  const Log::View view_;
  log_state::OffsetMap map_;
  Offset end_;
  std::optional<log_state::BatchCleaner> batches_;
  std::vector<size_t> groups_;  // sizes; known after note_keys()
  size_t next_group_ = 0;
  size_t next_segment_ = 0;
  int64_t unpaced_bytes_ = 0;
  int64_t unsynced_bytes_ = 0;
  std::chrono::steady_clock::time_point own_until_;  // the processor is not offered before
  Totals totals_;
};

}  // namespace kz::storage
