// LogSegments is the directory of one partition, its segments, and the range of offsets that readers can see.
// Source: LogSegments.scala @ 3.4.0.
#pragma once
#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "core/base/failure.h"
#include "storage/kafka/log_environment.h"
#include "storage/kafka/read_position_hints.h"
#include "storage/kafka/recovery.h"

namespace kz::storage {

// Returns an error that takes the directory offline even if it is a lack of resources, because it cannot be undone.
inline Error as_fatal(const Error& error) { return {Errc::kIo, error.what, error.detail}; }

// A segment of a log that cannot be read.
struct UnreadableSegment {
  std::shared_ptr<Segment> segment;
  Offset offset = 0;  // of the read that failed
  Failure failure;
};

// There is always a segment; the last one is the active segment.
// A member of LocalLog. Thread-safe: mutex_ is the state mutex of the whole log, which "Locks" in log.h explains.
class LogSegments {
 public:
  LogSegments(LogState& state,
              std::shared_ptr<const LogEnvironment> environment);  // moves the segments and gaps out of `state`

  const TopicPartition& topic_partition() const { return tp_; }
  const std::string& name() const { return tp_name_; }  // "topic-0"
  FileSystem& fs() const { return fs_; }
  const CurrentLogDir& log_dir() const { return log_dir_; }
  const LogEnvironment& env() const { return log_dir_.env(); }
  const log::Logger& logger() const { return log_dir_.logger(); }
  Offset start_offset() const { return log_start_.load(std::memory_order_acquire); }
  Offset end_offset() const { return log_end_.load(std::memory_order_acquire); }
  uint64_t layout_version() const { return layout_version_; }  // changes when segments are removed or truncated
  bool offline() const { return offline_.load(std::memory_order_acquire); }
  void set_offline() { offline_.store(true, std::memory_order_release); }
  // Takes the log directory offline, unless the operation can be retried. Returns the message for the client.
  std::string report_error(const Error& error, const char* doing) KZ_EXCLUDES(mutex_);
  // Logs once that `segment` is corrupt, deleted or on a failing disk, and lists it in unreadable(). Ignores other
  // errors, and segments that are leaving the log. Returns Segment::file_deleted(), which it sets. A failing disk takes
  // the log directory offline instead if another in-sync replica can serve the records.
  bool report_unreadable(Segment& segment, Offset offset, const Error& error) KZ_EXCLUDES(mutex_);
  void report_readable(Segment& segment) KZ_EXCLUDES(mutex_);
  std::vector<UnreadableSegment> unreadable() const KZ_EXCLUDES(mutex_);
  // See PartitionLog.
  std::vector<LogGap> gaps() const KZ_EXCLUDES(mutex_);
  bool has_missing_segments() const KZ_EXCLUDES(mutex_);

  std::string dir() const KZ_EXCLUDES(mutex_);
  Status sync_directory_entries() KZ_EXCLUDES(mutex_);
  Offset first_base() const KZ_EXCLUDES(mutex_);
  size_t count() const KZ_EXCLUDES(mutex_);
  int64_t size_bytes() const KZ_EXCLUDES(mutex_);
  // A snapshot of the segment list, oldest first, with a counter that changes on every truncation.
  struct View {
    SegmentList segments;
    uint64_t truncation_count = 0;
  };
  View view() const KZ_EXCLUDES(mutex_);
  SegmentList list() const KZ_EXCLUDES(mutex_) { return view().segments; }
  bool truncated_since(const View& view) const;  // also true during a truncation
  // Returns whether the segment is still part of the log. If not, its files may be deleted at any time.
  bool contains(const Segment& segment) const KZ_EXCLUDES(mutex_);

  const std::string& dir_locked() const KZ_REQUIRES(mutex_) { return dir_; }
  const SegmentMap& map() const KZ_REQUIRES(mutex_) { return segments_; }
  SegmentList from(Offset offset) const KZ_REQUIRES(mutex_);  // the segment that contains `offset`, and all later ones
  const std::shared_ptr<Segment>& active() const KZ_REQUIRES(mutex_) { return segments_.rbegin()->second; }
  int64_t active_size() const KZ_REQUIRES(mutex_) { return active_size_; }  // in bytes, below the end offset
  ReadPositionHints& hints() KZ_REQUIRES(mutex_) { return hints_; }
  uint64_t truncation_count() const KZ_REQUIRES(mutex_) { return truncation_count_; }
  bool renamed_for_deletion() const KZ_REQUIRES(mutex_) { return renamed_for_deletion_; }
  bool files_may_vanish() const KZ_REQUIRES(mutex_) { return truncating_ || renamed_for_deletion_; }

  // Makes the offsets [first, end) visible, which were written at `position` of the active segment, `segment`.
  void on_appended(const Segment& segment, int64_t position, Offset first, Offset end) KZ_REQUIRES(mutex_);
  void add_active(std::shared_ptr<Segment> empty) KZ_REQUIRES(mutex_);
  void raise_end_to_active() KZ_EXCLUDES(mutex_);  // after a roll across an offset gap, if no append follows
  void set_start_offset(Offset offset) KZ_REQUIRES(mutex_) { log_start_.store(offset, std::memory_order_release); }
  std::shared_ptr<Segment> remove(Offset base) KZ_EXCLUDES(mutex_);
  void replace(const SegmentList& old, const std::shared_ptr<Segment>& cleaned) KZ_REQUIRES(mutex_);
  void invalidate_views() KZ_EXCLUDES(mutex_);
  void begin_truncation() KZ_EXCLUDES(mutex_);
  // Ends the log at `offset`, with the segments `remaining`.
  void finish_truncation(Offset offset, SegmentMap remaining) KZ_REQUIRES(mutex_);
  // Renames the directory within the log directory, and returns the new path, or the old one if the disk is too full.
  Result<std::string> rename_for_deletion(const std::string& new_name) KZ_EXCLUDES(mutex_);
  // Takes the segments of `future`, whose directory is now `path`, and leaves it the old ones to delete.
  void exchange(LogSegments& future, const std::string& path) KZ_REQUIRES(mutex_, future.mutex_);

 private:
  // The parts of the log that share the state mutex.
  friend class LocalLog;
  friend class LogFlusher;
  friend class LogReader;
  friend class SetAsideRecords;
  friend struct LogLocksForTests;  // tests each part without its owner

  // Whether the partition gains if this replica goes offline. The only in-sync replica has no successor, and nobody
  // waits for a replica outside the ISR or for a future replica.
  bool failover_helps() const KZ_EXCLUDES(mutex_);
  bool contains_locked(const Segment& segment) const KZ_REQUIRES(mutex_);
  void layout_changed() KZ_REQUIRES(mutex_);

  const TopicPartition tp_;
  const std::string tp_name_;
  FileSystem& fs_;
  CurrentLogDir log_dir_;
  std::atomic<Offset> log_start_;
  std::atomic<Offset> log_end_;
  std::atomic<bool> offline_{false};
  std::atomic<uint64_t> layout_version_{0};
  mutable Mutex mutex_;
  std::string dir_ KZ_GUARDED_BY(mutex_);
  SegmentMap segments_ KZ_GUARDED_BY(mutex_);
  uint64_t truncation_count_ KZ_GUARDED_BY(mutex_) = 0;
  int64_t active_size_ KZ_GUARDED_BY(mutex_) = 0;
  bool truncating_ KZ_GUARDED_BY(mutex_) = false;  // the files are being truncated; segments_ and the offsets are stale
  bool renamed_for_deletion_ KZ_GUARDED_BY(mutex_) = false;  // or about to be renamed
  std::vector<UnreadableSegment> unreadable_ KZ_GUARDED_BY(mutex_);
  std::vector<LogGap> gaps_ KZ_GUARDED_BY(mutex_);  // may lie below the log start offset
  ReadPositionHints hints_ KZ_GUARDED_BY(mutex_);
};

}  // namespace kz::storage
