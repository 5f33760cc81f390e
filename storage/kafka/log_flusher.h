// LogFlusher tracks which parts of a log are durable, and syncs the rest. It also writes the log's metadata files: the
// leader epoch checkpoint, the producer snapshots, the manifest and partition.metadata.
#pragma once
#include "storage/kafka/log_job_queue.h"
#include "storage/kafka/log_segments.h"

namespace kz::storage {

// The segments that a flush up to an offset syncs.
enum class FlushScope : uint8_t {
  kBelowOffset,        // those with records below the offset
  kWithActiveSegment,  // also the active segment, even if it has no such record
};

// Whether a file's directory is synced as part of the write, or by the next flush.
enum class DirectorySync : uint8_t { kDeferred, kImmediate };

// A member of LocalLog. Thread-safe. All records below the recovery point are durable, with their indexes and epochs.
class LogFlusher {
 public:
  // The mutex of `segments` guards `epochs` and `producers`.
  LogFlusher(const LogState& state, LogSegments& segments, const log_state::EpochCache& epochs,
             const log_state::ProducerStateTable& producers, RetainOwner retain_owner);

  kafka::Uuid topic_id() const KZ_EXCLUDES(&LogSegments::mutex_);
  Status set_topic_id(kafka::Uuid id);                               // writes partition.metadata
  bool topic_id_unsynced() const KZ_EXCLUDES(&LogSegments::mutex_);  // a power failure could lose that file
  // Writes leader-epoch-checkpoint if the epoch cache has changed.
  Status write_epochs(DirectorySync directory_sync) KZ_EXCLUDES(epochs_file_mutex_, &LogSegments::mutex_);
  // Makes the records below `offset` durable.
  Status flush_to(Offset offset, FlushScope flush_scope) KZ_EXCLUDES(flush_mutex_, &LogSegments::mutex_);
  // Flushes the log if it has unflushed records and `flush_ms` have elapsed.
  Status flush_if_due(Now now, int64_t flush_ms);
  // Writes the buffered index entries of the active segment, for the tools that read its files. Syncs nothing, and does
  // nothing during a flush.
  void write_active_indexes() KZ_EXCLUDES(flush_mutex_, &LogSegments::mutex_);
  // Takes the directory offline if the log has grown since the last call, and its active segment has been deleted. The
  // open file would accept appends that no restart finds. Does nothing during a flush.
  void check_active_segment() KZ_EXCLUDES(flush_mutex_, &LogSegments::mutex_);
  void flush_async(Offset offset) KZ_EXCLUDES(flush_mutex_, &LogSegments::mutex_);
  void snapshot_producers_async(Offset offset) KZ_EXCLUDES(flush_mutex_, &LogSegments::mutex_);
  Status close() KZ_EXCLUDES(flush_mutex_, &LogSegments::mutex_);  // writes a snapshot and flushes everything
  bool unsynced() const;                                           // whether close() would have to sync
  // Removes the markers of the segments in [from, to).
  Status remove_roll_markers(Offset from, Offset to) KZ_REQUIRES(flush_mutex_) KZ_EXCLUDES(&LogSegments::mutex_);

  // Makes the manifest list the current segments, as far as their names are durable.
  Status update_manifest() KZ_EXCLUDES(epochs_file_mutex_, &LogSegments::mutex_);
  struct Relist {
    void operator()(LogFlusher* flusher) const;
  };
  using Unlisted = std::unique_ptr<LogFlusher, Relist>;
  // Keeps the segments in [from, to) out of the manifest until the result is destroyed, which locks the state mutex. A
  // job calls this before it deletes, replaces or truncates them.
  Result<Unlisted> unlist_segments(Offset from, Offset to) KZ_EXCLUDES(epochs_file_mutex_, &LogSegments::mutex_);

  Offset recovery_point() const KZ_REQUIRES(&LogSegments::mutex_) { return recovery_point_; }
  // After a truncation.
  void reset_recovery_point(Offset offset) KZ_REQUIRES(&LogSegments::mutex_) { recovery_point_ = offset; }
  void set_synced_base(Offset base) KZ_REQUIRES(&LogSegments::mutex_) { synced_base_ = base; }
  void set_last_snapshot_offset(Offset offset) KZ_REQUIRES(&LogSegments::mutex_) { last_snapshot_offset_ = offset; }
  void add_roll_marker(RollMarker marker) KZ_REQUIRES(&LogSegments::mutex_) { roll_markers_.push_back(marker); }
  void mark_epochs_dirty() KZ_REQUIRES(&LogSegments::mutex_) { epochs_dirty_ = true; }
  void mark_directory_dirty() KZ_REQUIRES(&LogSegments::mutex_) { directory_dirty_ = true; }
  void exchange(LogFlusher& future) KZ_REQUIRES(&LogSegments::mutex_);  // accompanies LogSegments::exchange()

 private:
  friend class LocalLog;  // excludes flushes during a truncation or rename
  friend class Log;       // names the flush mutex in its annotations

  // See "Locks" in log.h.
  Mutex flush_mutex_ KZ_ACQUIRED_AFTER(&LogJobQueue::job_mutex_);
  Mutex epochs_file_mutex_ KZ_ACQUIRED_AFTER(flush_mutex_) KZ_ACQUIRED_BEFORE(&LogSegments::mutex_);

  LogSegments& segments_;
  const log_state::EpochCache& epochs_ KZ_GUARDED_BY(segments_.mutex_);
  const log_state::ProducerStateTable& producers_ KZ_GUARDED_BY(segments_.mutex_);
  const RetainOwner retain_owner_;
  kafka::Uuid topic_id_ KZ_GUARDED_BY(segments_.mutex_);
  bool epochs_dirty_ KZ_GUARDED_BY(segments_.mutex_) = false;
  Offset recovery_point_ KZ_GUARDED_BY(segments_.mutex_);
  std::vector<RollMarker> roll_markers_ KZ_GUARDED_BY(segments_.mutex_);  // oldest first; may outlast the segments
  Offset last_snapshot_offset_ KZ_GUARDED_BY(segments_.mutex_);
  SegmentManifest manifest_ KZ_GUARDED_BY(segments_.mutex_);  // as it is stored
  Offset synced_base_ KZ_GUARDED_BY(segments_.mutex_);        // the segments up to this one have durable names
  std::pair<Offset, Offset> unlisted_ KZ_GUARDED_BY(segments_.mutex_){0, 0};
  Offset checked_end_ KZ_GUARDED_BY(flush_mutex_) = 0;  // see check_active_segment()
  int64_t last_flush_ms_ KZ_GUARDED_BY(segments_.mutex_) = 0;
  bool directory_dirty_ KZ_GUARDED_BY(segments_.mutex_);         // the partition directory needs a sync
  bool parent_dirty_ KZ_GUARDED_BY(segments_.mutex_) = false;    // the parent directory needs a sync
  bool topic_id_dirty_ KZ_GUARDED_BY(segments_.mutex_) = false;  // partition.metadata needs a sync
};

}  // namespace kz::storage
