// ---- Retention, DeleteRecords and truncation ----
// Source: UnifiedLog.truncateTo, deleteOldSegments, maybeIncrementLogStartOffset @ 3.4.0.
#include <algorithm>
#include <ranges>

#include "core/base/error_text.h"
#include "storage/kafka/log.h"
#include "storage/kafka/names.h"
#include "storage/kafka/producer_snapshot.h"

namespace kz::storage {

Status Log::delete_segments(const std::vector<Offset>& bases, const char* reason) {
  for (const Offset base : bases) {
    std::shared_ptr<Segment> segment;
    {
      std::lock_guard lock(mutex_);
      segment = std::move(segments_.extract(base).mapped());
      layout_changed();
    }
    KZ_CHECK(delete_segment(std::move(segment), reason));
  }
  return {};
}

// Renames the files now and removes them after file.delete.delay.ms, so that reads in progress can finish.
Status Log::delete_segment(std::shared_ptr<Segment> segment, const char* reason) {
  int64_t delay_ms = 0;
  {
    std::lock_guard lock(mutex_);
    delay_ms = config_->file_delete_delay_ms;
    directory_dirty_ = true;
  }
  logger().info("Deleting segment at base offset {} ({} bytes) due to {}", segment->base(), segment->size(), reason);
  KZ_CHECK(segment->change_suffix(std::string(kDeletedSuffix)));
  KZ_CHECK(remove_snapshot(fs_, dir(), segment->base()));
  remove_later(std::move(segment), delay_ms);
  return {};
}

void Log::remove_later(std::shared_ptr<Segment> segment, int64_t delay_ms) {
  auto remove = [segment = std::move(segment), logger = logger()] {
    if (auto ok = segment->remove_files(); !ok)
      logger.warn("Cannot remove a deleted segment at base offset {}: {}", segment->base(), ok.error().what);
  };
  if (env().later)
    env().later(delay_ms, std::move(remove));
  else
    remove();
}

Status Log::raise_log_start(Offset offset) {
  std::lock_guard lock(mutex_);
  if (offset > high_watermark_) return fail(Errc::kOutOfRange, "log start above the high watermark", offset);
  if (offset <= log_start_) return {};
  log_start_.store(offset, std::memory_order_release);
  if (recovery_point_ < offset) recovery_point_ = offset;
  if (epochs_.truncate_from_start(offset)) epochs_dirty_ = true;
  producers_.on_log_start(offset);
  publish_stable_offset();
  logger().info("Incremented log start offset to {}", offset);
  return {};
}

Status Log::set_log_start_offset(Offset offset) {
  if (offline()) return fail(Errc::kIo, "log directory is offline");
  return raise_log_start(offset);
}

void Log::delete_old_segments(Now now, std::move_only_function<void(Result<int>)> done) {
  enqueue(change([this, now] { return delete_by_retention(now); }, std::move(done), true));
}

Result<int> Log::delete_by_retention(Now now) {
  if (is_closed_or_offline()) return 0;
  review_set_aside(now);
  const LogConfig config = this->config();
  struct Item {
    Offset base;
    Offset next;  // base offset of the next segment, or the log end offset
    std::shared_ptr<Segment> segment;
    bool active;
  };
  std::vector<Item> items;
  int64_t total = 0;
  const Offset high = high_watermark();
  for (const auto& segment : segment_list()) {
    if (!items.empty()) {
      items.back().next = segment->base();
      items.back().active = false;
    }
    items.push_back({segment->base(), log_end_offset(), segment, true});
    total += segment->size();
  }
  size_t deleted = 0;
  // Deletes the oldest segments while `expired` returns true. Stops at the high watermark or at an empty active
  // segment.
  const auto delete_while = [&](const char* reason, auto&& expired) -> Status {
    std::vector<Offset> bases;
    while (deleted < items.size() && high >= items[deleted].next &&
           !(items[deleted].active && items[deleted].segment->size() == 0) && expired(items[deleted])) {
      // The log must always have a segment, so roll before deleting the active one.
      if (items[deleted].active) KZ_CHECK(roll(log_end_offset(), now.wall_ms));
      bases.push_back(items[deleted].base);
      total -= items[deleted].segment->size();
      ++deleted;
    }
    if (bases.empty()) return {};
    KZ_CHECK(delete_segments(bases, reason));
    return raise_log_start(first_segment_base());
  };
  Status ok = delete_while("log start offset breach", [&](const Item& i) { return !i.active && i.next <= log_start_offset(); });
  if (ok && config.del && config.retention_bytes >= 0) {
    int64_t over = total - config.retention_bytes;
    ok = delete_while("retention size breach", [&](const Item& i) {
      if (over - i.segment->size() < 0) return false;
      over -= i.segment->size();
      return true;
    });
  }
  if (ok && config.del && config.retention_ms >= 0)
    ok = delete_while("retention time breach",
              [&](const Item& i) { return now.wall_ms - i.segment->largest_timestamp() > config.retention_ms; });
  if (!ok) {
    handle_storage_error(ok.error(), "deleting segments");
    return std::unexpected(ok.error());
  }
  return static_cast<int>(deleted);
}

void Log::truncate_to(Offset offset, LeaderEpoch epoch, ChangeDone done) {
  const auto work = [this, offset, epoch]() -> Status {
    KZ_CHECK(check_truncation(offset, epoch));
    // A future replica (no epoch) needs no backup, because the current replica still has the records.
    const bool committed = std::max(offset, log_start_offset()) < high_watermark();
    if (committed && epoch >= 0 && !config().unclean_leader_election) KZ_CHECK(set_aside_from(offset));
    return offset < first_segment_base() ? truncate_fully(offset) : truncate(offset);
  };
  enqueue(change(work, std::move(done), true));
}

Status Log::set_aside_from(Offset offset) {
  const auto segments = segment_list();
  auto first = std::ranges::upper_bound(segments, offset, {}, &Segment::base);
  if (first != segments.begin()) --first;
  KZ_TRY(const std::string path, set_aside_segments(fs_, dir(), {first, segments.end()}, offset, log_end_offset()));
  logger().error(
      "Possible data loss: the leader does not have offsets {} to {}, which were committed (the leader lost part of "
      "its log, or was elected uncleanly). This replica's copy is saved in {}. Read it with `kz dump-log "
      "--print-data-log --files`, produce what you need again, then delete that directory",
      offset, high_watermark() - 1, path);
  std::lock_guard lock(mutex_);
  ++set_aside_.truncations;
  return {};
}

Result<std::string> Log::set_aside_stale_log(const std::string& path, kafka::Uuid stale_id) {
  const std::string target = fmt::format("{}/{}{}", dir(), kSetAsideTopicPrefix, stale_id.to_string());
  KZ_CHECK(fs_.rename(path, target));
  std::lock_guard lock(mutex_);
  ++set_aside_.topics;
  directory_dirty_ = true;
  return target;
}

bool Log::has_set_aside_records() const {
  std::lock_guard lock(mutex_);
  return set_aside_.truncations > 0;
}

// Applies retention to set-aside data, recounts it in case the operator deleted some, and warns about the rest.
void Log::review_set_aside(Now now) {
  {
    std::lock_guard lock(mutex_);
    if (set_aside_.truncations + set_aside_.topics == 0) return;
  }
  const LogConfig config = this->config();
  std::optional<int64_t> expire_before_ms;
  if (config.del && config.retention_ms >= 0) expire_before_ms = now.wall_ms - config.retention_ms;
  const auto left = expire_set_aside(fs_, dir(), expire_before_ms);
  if (!left) return logger().warn("Cannot check the set-aside data in {}: {}", dir(), error_text(left.error()));
  if (left->truncations > 0) {
    logger().warn("Committed records that the leader lost are saved in {}/{}*: recover what you need, then delete them",
                  dir(), kSetAsideOffsetsPrefix);
  }
  std::lock_guard lock(mutex_);
  set_aside_ = *left;
}

void Log::truncate_fully_and_start_at(Offset offset, LeaderEpoch epoch, ChangeDone done) {
  const auto work = [this, offset, epoch]() -> Status {
    KZ_CHECK(check_truncation(offset, epoch));
    return truncate_fully(offset);
  };
  enqueue(change(work, std::move(done), true));
}

Status Log::check_truncation(Offset offset, LeaderEpoch epoch) const {
  if (offset < 0) return fail(Errc::kInvalidArgument, "truncation offset", offset);
  std::lock_guard lock(mutex_);
  if (offline()) return fail(Errc::kIo, "log directory is offline");
  return check_writable(epoch, false) ? fail(Errc::kCancelled, "truncation for an old leader epoch", epoch) : Status{};
}

// If this fails for lack of resources, the next flush syncs the directory, because it is marked dirty.
Status Log::sync_directory_entries() {
  auto ok = fs_.sync_directory(dir());
  return ok || is_resource_exhausted(ok.error()) ? Status{} : ok;
}

// Runs the destructive part of a truncation. A partly truncated log can be neither served nor retried, so any error
// becomes kIo, which takes the directory offline until recovery. On success, call finish_truncation().
Status Log::run_irreversibly(const std::function<Status()>& truncate_files) {
  {
    std::lock_guard lock(mutex_);
    truncating_ = true;
  }
  const Status done = truncate_files();
  return done ? done : fail(Errc::kIo, done.error().what, done.error().detail);
}

// The truncation must be durable before new records are appended. Otherwise a power failure could restore the old
// records, and the epoch checkpoint would attribute them to the new epoch.
// Steps that may run out of file descriptors come first, while the log is intact and the caller can retry. Segments,
// offsets and producer state change atomically at the end, because readers and the cleaner run concurrently.
Status Log::truncate(Offset offset) {
  std::lock_guard no_flush(flush_mutex_);
  if (offset >= log_end_) {
    std::lock_guard lock(mutex_);
    if (epochs_.truncate_from_end(log_end_)) epochs_dirty_ = true;
    return {};
  }
  logger().info("Truncating to offset {}", offset);
  const auto segments = segment_list();
  const std::span later(std::ranges::upper_bound(segments, offset, {}, &Segment::base), segments.end());
  Segment& target = *segments[segments.size() - later.size() - 1];
  const auto truncate_files = [&]() -> Status {
    // Delete from the end, so that a crash cannot leave a gap.
    for (const auto& segment : std::views::reverse(later)) KZ_CHECK(delete_segment(segment, "truncation"));
    if (!later.empty()) KZ_CHECK(sync_directory_entries());
    return target.truncate_to(offset, 0);
  };
  const auto work = [&]() -> Status {
    KZ_CHECK(before_truncation(offset));
    KZ_TRY(auto producers, producers_before(offset));
    KZ_TRY(const Segment::PinnedFiles pinned, target.pin_files());
    KZ_CHECK(run_irreversibly(truncate_files));
    {
      std::lock_guard lock(mutex_);
      segments_.erase(segments_.upper_bound(offset), segments_.end());
      producers.set_expiration(producers_.expiration_ms());
      producers_ = std::move(producers);
      if (epochs_.truncate_from_end(offset)) epochs_dirty_ = true;
      finish_truncation(offset);  // as in Kafka, even if `offset` is in a gap between batches
    }
    return target.sync();
  };
  auto ok = work();
  if (!ok) handle_storage_error(ok.error(), "truncating log");
  return ok;
}

// Deletes all records and restarts the log at `offset`. Orders its steps like truncate().
Status Log::truncate_fully(Offset offset) {
  std::lock_guard no_flush(flush_mutex_);
  logger().info("Truncating the whole log and restarting at offset {}", offset);
  const std::string directory = dir();
  const auto segments = segment_list();
  const auto same = std::ranges::find(segments, offset, &Segment::base);
  std::shared_ptr<Segment> remaining = same == segments.end() ? nullptr : *same;
  const auto truncate_files = [&](const std::vector<Offset>& snapshots) -> Status {
    KZ_CHECK(remaining->truncate_to(offset, 0));
    for (const auto& segment : segments)
      if (segment != remaining) KZ_CHECK(delete_segment(segment, "truncation of the whole log"));
    for (const Offset s : snapshots) KZ_CHECK(remove_snapshot(fs_, directory, s));
    KZ_CHECK(remaining->sync());
    return sync_directory_entries();
  };
  const auto work = [&]() -> Status {
    KZ_CHECK(before_truncation(0));
    KZ_TRY(const auto snapshots, list_snapshots(fs_, directory));
    KZ_TRY(const Segment::PinnedFiles pinned, remaining ? remaining->pin_files() : Segment::PinnedFiles());
    if (!remaining) {
      KZ_TRY(remaining, Segment::create(fs_, directory, offset, 0, preallocation_of(config())));
    }
    KZ_CHECK(run_irreversibly([&] { return truncate_files(snapshots); }));
    std::lock_guard lock(mutex_);
    segments_ = {{offset, remaining}};
    producers_.clear(offset);
    last_snapshot_offset_ = 0;
    if (epochs_.clear()) epochs_dirty_ = true;
    finish_truncation(offset);
    log_start_.store(offset, std::memory_order_release);
    high_watermark_.store(offset, std::memory_order_release);
    recovery_point_ = offset;
    return {};
  };
  auto ok = work();
  if (!ok) handle_storage_error(ok.error(), "truncating log");
  return ok;
}

void Log::finish_truncation(Offset offset) {
  ++truncation_count_;  // a cleaning pass may have begun since before_truncation()
  truncating_ = false;
  layout_changed();
  active_size_ = active()->size();
  log_end_.store(offset, std::memory_order_release);
  log_start_.store(std::min<Offset>(log_start_, offset), std::memory_order_release);
  high_watermark_.store(std::min<Offset>(high_watermark_, offset), std::memory_order_release);
  checkpointed_ = std::max(checkpointed_, recovery_point_);
  recovery_point_ = std::min(recovery_point_, offset);
  // Replay marks every completed transaction as unreplicated, and the high watermark may not advance again to fix that.
  producers_.on_high_watermark(high_watermark_);
  publish_stable_offset();
}

Result<log_state::ProducerStateTable> Log::producers_before(Offset end) {
  std::lock_guard lock(mutex_);
  const Offset start = std::min<Offset>(log_start_, end);
  log_state::ProducerStateTable table(producers_.expiration_ms());
  last_snapshot_offset_ = 0;  // later snapshots are deleted even if the rebuild fails
  KZ_TRY(const Offset used, rebuild_producers(fs_, dir_, segments_, start, end, INT64_MIN, table));
  if (used > start) last_snapshot_offset_ = used;
  return table;
}

}  // namespace kz::storage
