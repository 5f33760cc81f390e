#include "storage/kafka/log_flusher.h"

#include <algorithm>
#include <chrono>
#include <tuple>

#include "core/base/check.h"
#include "storage/file_error.h"
#include "storage/kafka/names.h"
#include "storage/kafka/partition_metadata.h"

namespace kz::storage {

LogFlusher::LogFlusher(const LogState& state, LogSegments& segments, const log_state::EpochCache& epochs,
                       const log_state::ProducerStateTable& producers, RetainOwner retain_owner)
    : segments_(segments),
      epochs_(epochs),
      producers_(producers),
      retain_owner_(std::move(retain_owner)),
      topic_id_(state.topic_id),
      epochs_dirty_(state.epochs_changed),
      recovery_point_(state.recovery_point),
      roll_markers_(state.roll_markers),
      last_snapshot_offset_(state.last_snapshot_offset),
      manifest_(state.manifest),
      synced_base_(state.manifest.empty() ? -1 : state.manifest.rbegin()->first),
      directory_dirty_(!state.directory_synced),
      parent_dirty_(state.created),
      topic_id_dirty_(!state.directory_synced && !state.topic_id.is_zero()) {
  KZ_ASSERT(recovery_point_ <= state.log_end_offset);
  KZ_ASSERT(last_snapshot_offset_ == 0 || last_snapshot_offset_ <= state.log_end_offset);
  KZ_ASSERT(std::ranges::is_sorted(roll_markers_, {}, &RollMarker::base));
  KZ_ASSERT(roll_markers_.empty() || directory_dirty_);  // otherwise flush_to() could skip their segments
}

kafka::Uuid LogFlusher::topic_id() const {
  MutexLock lock(segments_.mutex_);
  return topic_id_;
}

// Writes the file first. If that fails, the id stays unset, so that a later call tries again.
Status LogFlusher::set_topic_id(kafka::Uuid id) {
  if (topic_id() == id || id.is_zero()) return {};
  KZ_RETURN_IF_ERROR(write_partition_metadata(segments_.fs(), segments_.dir(), id));
  MutexLock lock(segments_.mutex_);
  topic_id_ = id;
  directory_dirty_ = topic_id_dirty_ = true;
  return {};
}

bool LogFlusher::topic_id_unsynced() const {
  MutexLock lock(segments_.mutex_);
  return topic_id_dirty_;
}

Status LogFlusher::write_epochs(DirectorySync directory_sync) {
  MutexLock one_writer(epochs_file_mutex_);  // concurrent writers would share the temporary file
  std::string text;
  std::string path;
  {
    MutexLock lock(segments_.mutex_);
    if (!epochs_dirty_ || segments_.renamed_for_deletion()) return {};
    epochs_dirty_ = false;
    directory_dirty_ = true;
    text = epochs_.to_text();
    path = segments_.dir_locked() + "/" + kEpochCheckpointName;
  }

  const bool sync_dir = directory_sync == DirectorySync::kImmediate;
  if (auto ok = segments_.env().sync_whole_file_system ? segments_.fs().replace_file(path, text)
                                                       : segments_.fs().write_atomically(path, text, sync_dir);
      !ok) {
    MutexLock lock(segments_.mutex_);
    epochs_dirty_ = true;
    return ok;
  }
  return {};
}

Status LogFlusher::update_manifest() {
  MutexLock one_writer(epochs_file_mutex_);
  MutexLock lock(segments_.mutex_);
  if (segments_.offline() || segments_.files_may_vanish()) return {};  // also after a truncation has failed
  const std::vector<LogGap> gaps = segments_.gaps_;
  const std::string directory = segments_.dir_locked();
  SegmentManifest stored = manifest_;
  SegmentManifest wanted = manifest_of(segments_.map(), gaps, stored);
  wanted.erase(wanted.upper_bound(synced_base_), wanted.end());
  wanted.erase(wanted.lower_bound(unlisted_.first), wanted.lower_bound(unlisted_.second));
  lock.unlock();

  KZ_RETURN_IF_ERROR(store_manifest(segments_.fs(), directory, stored, std::move(wanted), gaps));
  lock.lock();
  manifest_ = std::move(stored);
  return {};
}

Result<LogFlusher::Unlisted> LogFlusher::unlist_segments(Offset from, Offset to) {
  Unlisted unlisted(this);
  {
    MutexLock lock(segments_.mutex_);
    unlisted_ = {from, to};
  }
  KZ_RETURN_IF_ERROR(update_manifest());
  return unlisted;
}

// The manifest may omit segments, so a failure does no harm. The next flush tries again, and reports its error.
void LogFlusher::Relist::operator()(LogFlusher* flusher) const {
  MutexLock lock(flusher->segments_.mutex_);
  flusher->unlisted_ = {0, 0};
  lock.unlock();
  std::ignore = flusher->update_manifest();
}

Status LogFlusher::flush_if_due(Now now, int64_t flush_ms) {
  {
    MutexLock lock(segments_.mutex_);
    if (flush_ms == INT64_MAX || segments_.end_offset() <= recovery_point_ || segments_.offline()) return {};
    if (last_flush_ms_ == 0) last_flush_ms_ = now.wall_ms;
    if (now.wall_ms - last_flush_ms_ < flush_ms) return {};
    last_flush_ms_ = now.wall_ms;
  }
  return flush_to(segments_.end_offset(), FlushScope::kBelowOffset);
}

void LogFlusher::write_active_indexes() {
  if (!flush_mutex_.try_lock()) return;
  MutexLock no_rename(flush_mutex_, std::adopt_lock);
  std::shared_ptr<Segment> active;
  {
    MutexLock lock(segments_.mutex_);
    if (segments_.offline() || segments_.renamed_for_deletion()) return;
    active = segments_.active();
  }

  Status written = active->offset_index().file().write_through();
  if (written) written = active->time_index().file().write_through();
  if (!written) segments_.report_error(written.error(), "writing an index");
}

void LogFlusher::check_active_segment() {
  if (!flush_mutex_.try_lock()) return;
  MutexLock no_rename(flush_mutex_, std::adopt_lock);
  const Offset end = segments_.end_offset();
  if (std::exchange(checked_end_, end) == end) return;
  MutexLock lock(segments_.mutex_);
  const std::shared_ptr<Segment> active = segments_.active();
  lock.unlock();

  const auto found = segments_.fs().stat(active->file().path());
  if (found || found.error().code != Errc::kNotFound) return;
  // A job that deletes the segment unlists it first.
  lock.lock();
  const bool unlisted = unlisted_.first <= active->base() && active->base() < unlisted_.second;
  if (unlisted || segments_.active() != active || segments_.offline() || segments_.renamed_for_deletion()) return;
  lock.unlock();
  segments_.report_error(found.error(), "checking that the active segment still exists");
}

void LogFlusher::flush_async(Offset offset) {
  segments_.env().run_in_background(
      [this, owner = retain_owner_(), offset] { (void)flush_to(offset, FlushScope::kBelowOffset); });
}

// The recovery point advances last, after the batches, indexes, epochs and directory entries below it are durable.
// Segments with a roll marker are flushed whatever `offset` is, because sealing a segment changes its files. A roll
// marker is an empty file that records the size of a segment from its roll until it has been synced (roll_marker.h).
Status LogFlusher::flush_to(Offset offset, FlushScope flush_scope) {
  MutexLock one_at_a_time(flush_mutex_);
  SegmentList segments;
  bool names = false;
  bool parent = false;
  bool metadata = false;
  Offset active_base = 0;
  std::string directory;

  // Decide under the state mutex what needs a sync. The syncs run without it, so appends and reads continue.
  {
    MutexLock lock(segments_.mutex_);
    if (segments_.offline()) return fail(Errc::kIo, "log directory is offline");
    if (segments_.renamed_for_deletion()) return {};  // the log is about to be deleted
    offset = std::min(offset, segments_.end_offset());
    const bool with_active = flush_scope == FlushScope::kWithActiveSegment;
    const bool already_durable = offset <= recovery_point_ && !with_active && !directory_dirty_;
    if (already_durable) return {};

    // Choose the segments: an inactive one if it ends above the recovery point or was rolled since the last flush, and
    // the active one if it starts below `offset`.
    active_base = segments_.active()->base();
    const Offset first_marked = roll_markers_.empty() ? INT64_MAX : roll_markers_.front().base;
    for (auto it = segments_.map().begin(); it != segments_.map().end(); ++it) {
      const auto next = std::next(it);
      const bool needed = next == segments_.map().end() ? with_active || it->first < offset
                                                        : next->first > recovery_point_ || it->first >= first_marked;
      if (needed) segments.push_back(it->second);
    }

    directory = segments_.dir_locked();
    names = directory_dirty_ || epochs_dirty_;
    parent = parent_dirty_;
    metadata = topic_id_dirty_;
    directory_dirty_ = false;  // a roll during the syncs sets it again
  }

  // Sync the segments. If the whole file system will be synced afterwards (`together`), writing them is enough.
  // LogDirectory::close() chooses that way at a shutdown with many unsynced logs.
  Status ok;
  const auto started = std::chrono::steady_clock::now();
  const bool together = segments_.env().sync_whole_file_system;
  for (const auto& segment : segments) {
    ok = together ? segment->write_buffered() : segment->sync();
    // Retention or the cleaner may have deleted the segment during this flush.
    if (!ok && ok.error().code == Errc::kNotFound && !segments_.contains(*segment)) ok = {};
    // If another program has deleted the file, nothing of it is left to sync.
    if (!ok && ok.error().code == Errc::kNotFound && segments_.report_unreadable(*segment, segment->base(), ok.error()))
      ok = {};
    if (!ok) break;
  }

  // Sync the metadata files, and then the directory entries. Only after that are the roll markers unnecessary.
  if (ok) ok = write_epochs(DirectorySync::kDeferred);  // the directory is synced below
  if (ok && metadata && !together) {
    ok = sync_partition_metadata(segments_.fs(), directory);
    if (!ok && ok.error().code == Errc::kNotFound)
      ok = {};  // it was deleted; the controller repeats the id after a restart
  }
  if (ok && names && !together) ok = segments_.fs().sync_directory(directory);
  if (ok && parent && !together) ok = segments_.fs().sync_directory(parent_directory(directory));
  if (ok && !together) ok = remove_roll_markers(0, active_base);

  // At a shutdown, a log that has never had a record gets no manifest. Most partitions of a large cluster are idle.
  if (ok && (flush_scope == FlushScope::kWithActiveSegment ? offset > 0 : names)) {
    MutexLock lock(segments_.mutex_);
    synced_base_ = active_base;
    lock.unlock();
    ok = update_manifest();
  }

  if (!ok) {
    {
      MutexLock lock(segments_.mutex_);
      directory_dirty_ = true;
    }
    segments_.report_error(ok.error(), "flushing log");
    return ok;
  }

  if (segments_.env().on_flush) segments_.env().on_flush(std::chrono::steady_clock::now() - started);
  MutexLock lock(segments_.mutex_);
  if (parent) parent_dirty_ = false;
  if (metadata) topic_id_dirty_ = false;
  recovery_point_ = std::max(recovery_point_, std::min(offset, segments_.end_offset()));
  return {};
}

Status LogFlusher::remove_roll_markers(Offset from, Offset to) {
  const auto in_range = [&](const RollMarker& marker) { return from <= marker.base && marker.base < to; };
  MutexLock lock(segments_.mutex_);
  if (roll_markers_.empty()) return {};
  const std::vector<RollMarker> markers = roll_markers_;
  const std::string directory = segments_.dir_locked();
  lock.unlock();
  for (const RollMarker& marker : markers)
    if (in_range(marker)) KZ_RETURN_IF_ERROR(marker.remove(segments_.fs(), directory));
  lock.lock();
  std::erase_if(roll_markers_, in_range);
  return {};
}

// Encodes the producer state, which must be that at `offset`, and writes it to a snapshot file in the background. It is
// called after a roll and after a move between log directories. The job looks up the directory when it runs and blocks
// renames meanwhile, because the old path might belong to a recreated topic by then. It skips the snapshot if the log
// was truncated, because the next startup would apply it to different records.
void LogFlusher::snapshot_producers_async(Offset offset) {
  std::string bytes;
  uint64_t truncation_count = 0;
  {
    MutexLock lock(segments_.mutex_);
    if (offset <= last_snapshot_offset_) return;
    last_snapshot_offset_ = offset;
    bytes = producers_.encode_snapshot();
    truncation_count = segments_.truncation_count();
  }

  // `owner` keeps the log, and with it this object, alive until the job has run.
  segments_.env().run_in_background(
      [this, owner = retain_owner_(), offset, truncation_count, bytes = std::move(bytes)] {
        MutexLock no_rename(flush_mutex_);

        std::string directory;
        {
          MutexLock lock(segments_.mutex_);
          if (segments_.renamed_for_deletion() || segments_.truncation_count() != truncation_count) return;
          directory = segments_.dir_locked();
        }

        const Status written = write_snapshot(segments_.fs(), directory, offset, bytes, SnapshotSync::kSync);
        if (written || segments_.offline()) return;
        segments_.logger().warn(
            "{}", explain(fmt::format("Cannot write the producer snapshot at offset {}", offset), written.error()));
        // A clean shutdown must write one, because the next startup takes a log without snapshots to have no producers.
        MutexLock lock(segments_.mutex_);
        last_snapshot_offset_ = 0;
      });
}

bool LogFlusher::unsynced() const {
  MutexLock lock(segments_.mutex_);
  const bool names = directory_dirty_ || parent_dirty_ || epochs_dirty_;
  return names || segments_.end_offset() > recovery_point_ || segments_.end_offset() > last_snapshot_offset_;
}

Status LogFlusher::close() {
  MutexLock lock(segments_.mutex_);
  // The snapshot lets the next startup skip the producer replay. An empty snapshot is not worth a sync.
  if (segments_.end_offset() > last_snapshot_offset_) {
    directory_dirty_ = true;
    const bool sync = !producers_.empty() && !segments_.env().sync_whole_file_system;
    const std::string bytes = producers_.encode_snapshot();
    lock.unlock();
    KZ_RETURN_IF_ERROR(write_snapshot(segments_.fs(), segments_.dir(), segments_.end_offset(), bytes,
                                      sync ? SnapshotSync::kSync : SnapshotSync::kSkip));
    lock.lock();
    last_snapshot_offset_ = segments_.end_offset();
  }
  lock.unlock();
  return flush_to(segments_.end_offset(), FlushScope::kWithActiveSegment);
}

void LogFlusher::exchange(LogFlusher& future) {
  std::swap(recovery_point_, future.recovery_point_);
  manifest_.swap(future.manifest_);
  synced_base_ = future.synced_base_;
  roll_markers_.swap(future.roll_markers_);
  last_snapshot_offset_ = future.last_snapshot_offset_;
  epochs_dirty_ = true;
  directory_dirty_ = true;
  parent_dirty_ = false;
}

}  // namespace kz::storage
