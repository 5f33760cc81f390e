#include "storage/kafka/log.h"

#include <algorithm>

#include "core/base/error_text.h"
#include "storage/kafka/names.h"
#include "storage/kafka/partition_metadata.h"
#include "storage/kafka/producer_snapshot.h"

namespace kz::storage {

Log::Log(LogState state, std::shared_ptr<const LogEnvironment> environment, const LogConfig& config)
    : tp_(std::move(state.tp)),
      tp_name_(partition_directory(tp_)),
      fs_(*environment->fs),
      log_dirs_{{std::move(environment),
              log::Logger("kafka.log.UnifiedLog",
                          fmt::format("UnifiedLog partition={}, dir={}", tp_name_, parent_directory(state.dir)))}},
      log_dir_(&log_dirs_.front()),
      log_start_(state.log_start_offset),
      log_end_(state.log_end_offset),
      high_watermark_(state.log_start_offset),
      dir_(std::move(state.dir)),
      topic_id_(state.topic_id),
      segments_(std::move(state.segments)),
      epochs_(std::move(state.epochs)),
      epochs_dirty_(state.epochs_changed),
      producers_(std::move(state.producers)),
      recovery_point_(state.recovery_point),
      checkpointed_(state.checkpointed),
      last_snapshot_offset_(state.last_snapshot_offset),
      directory_dirty_(!state.directory_synced),
      parent_dirty_(state.created),
      set_aside_(state.set_aside) {
  KZ_ASSERT(!segments_.empty());
  KZ_ASSERT(segments_.begin()->first <= log_start_ && log_start_ <= log_end_ && recovery_point_ <= log_end_);
  active_size_ = active()->size();
  set_config(config);
  publish_stable_offset();
}

Log::~Log() = default;

const std::shared_ptr<Segment>& Log::active() const {
  KZ_ASSERT(!segments_.empty());
  return segments_.rbegin()->second;
}

kafka::Uuid Log::topic_id() const {
  std::lock_guard lock(mutex_);
  return topic_id_;
}

// Writes the file first. If that fails, the id stays unset, so that a later call tries again.
Status Log::set_topic_id(kafka::Uuid id) {
  if (topic_id() == id || id.is_zero()) return {};
  KZ_CHECK(write_partition_metadata(fs_, dir(), id));
  std::lock_guard lock(mutex_);
  topic_id_ = id;
  directory_dirty_ = true;
  return {};
}

std::string Log::dir() const {
  std::lock_guard lock(mutex_);
  return dir_;
}

void Log::set_config(const LogConfig& config) {
  std::lock_guard lock(mutex_);
  config_ = std::make_shared<const LogConfig>(config);
  // The jitter keeps many logs from rolling at once. Deriving it from the partition name keeps it stable.
  const int64_t bound = std::min(config.segment_jitter_ms, config.segment_ms);
  roll_jitter_ms_ =
      bound <= 0 ? 0 : static_cast<int64_t>(std::hash<std::string>{}(tp_name_) % static_cast<uint64_t>(bound));
}

LogConfig Log::config() const {
  std::lock_guard lock(mutex_);
  return *config_;
}

Offset Log::recovery_point() const {
  std::lock_guard lock(mutex_);
  return recovery_point_;
}

size_t Log::segment_count() const {
  std::lock_guard lock(mutex_);
  return segments_.size();
}

Offset Log::first_segment_base() const {
  std::lock_guard lock(mutex_);
  return segments_.begin()->first;
}

std::vector<std::shared_ptr<Segment>> Log::segment_list() const {
  std::lock_guard lock(mutex_);
  std::vector<std::shared_ptr<Segment>> out;
  out.reserve(segments_.size());
  for (const auto& [base, segment] : segments_) out.push_back(segment);
  return out;
}

int64_t Log::size_bytes() const {
  std::lock_guard lock(mutex_);
  int64_t total = 0;
  for (const auto& [base, segment] : segments_) total += segment->size();
  return total;
}

Offset Log::last_stable_offset() const {
  // Read the high watermark first: a transaction is published as unstable before the high watermark can pass it.
  const Offset high = high_watermark();
  const Offset unstable = first_unstable_.load(std::memory_order_acquire);
  return unstable < 0 ? high : std::min(high, std::max(unstable, log_start_offset()));
}

void Log::publish_stable_offset() {
  first_unstable_.store(producers_.first_unstable_offset(), std::memory_order_release);
}

void Log::set_high_watermark(Offset offset) {
  std::lock_guard lock(mutex_);
  const Offset to = std::clamp(offset, log_start_.load(), std::max(log_start_.load(), log_end_.load()));
  producers_.on_high_watermark(to);
  publish_stable_offset();
  KZ_ASSERT(log_start_ <= to && to <= log_end_);
  high_watermark_.store(to, std::memory_order_release);
}

LeaderEpoch Log::latest_epoch() const {
  std::lock_guard lock(mutex_);
  const auto latest = epochs_.latest();
  return latest ? latest->epoch : -1;
}

EpochEnd Log::end_offset_for_epoch(LeaderEpoch epoch) const {
  std::lock_guard lock(mutex_);
  return epochs_.end_offset_for(epoch, log_end_);
}

LeaderEpoch Log::epoch_for_offset(Offset offset) const {
  std::lock_guard lock(mutex_);
  return epochs_.epoch_for(offset);
}

std::vector<ProducerEntry> Log::producers() const {
  std::lock_guard lock(mutex_);
  return producers_.entries();
}

void Log::remove_expired_producers(int64_t now_ms) {
  std::lock_guard lock(mutex_);
  producers_.remove_expired(now_ms);
}

void Log::set_producer_expiration(int64_t expiration_ms) {
  std::lock_guard lock(mutex_);
  producers_.set_expiration(expiration_ms);
}

void Log::run_in_background(std::move_only_function<void()> job) {
  if (!env().background) return job();
  // If the queue is full, the disk is far behind. Run the job inline instead of dropping it.
  auto shared = std::make_shared<std::move_only_function<void()>>(std::move(job));
  if (!env().background([shared] { (*shared)(); })) (*shared)();
}

void LogEnvironment::report_disk_full(const std::string& why) const {
  static const log::Logger logger("kafka.log.LogManager");
  if (!full.exchange(true))
    logger.error("{}. Existing records remain readable; appends are rejected until disk space is freed", why);
}

bool Log::stays_online_when_full() const {
  return dir().ends_with(kFutureDirectorySuffix) || (env().is_only_in_sync_replica && env().is_only_in_sync_replica(tp_));
}

void Log::storage_failed(const Error& error, const char* doing) {
  if (error.code != Errc::kCancelled) handle_storage_error(error, doing);
}

AppendResult Log::handle_storage_error(const Error& error, const char* doing) {
  const auto why = fmt::format("Error while {} for {} in dir {}: {} ({}, {})", doing, tp_name_, parent_directory(dir()),
                               error_text(error), error.what, error.detail);
  // The disk is healthy and the log is unchanged, so the caller can retry.
  if (error.code == Errc::kTooManyOpenFiles) return reject(kafka::ErrorCode::kKafkaStorageError, why);
  if (error.code == Errc::kDiskFull && stays_online_when_full()) {
    env().report_disk_full(why);
    return reject(kafka::ErrorCode::kKafkaStorageError, why);
  }
  offline_.store(true, std::memory_order_release);
  logger().error("{}", why);
  if (env().on_failure) env().on_failure(why);
  return std::unexpected(AppendFailure{kafka::ErrorCode::kKafkaStorageError, why, {}});
}

Status Log::write_epochs(bool sync) {
  std::lock_guard one_writer(epochs_file_mutex_);  // concurrent writers would share the temporary file
  std::string text;
  std::string path;
  {
    std::lock_guard lock(mutex_);
    if (!epochs_dirty_ || renamed_for_deletion_) return {};
    epochs_dirty_ = false;
    directory_dirty_ = true;
    text = epochs_.to_text();
    path = dir_ + "/" + kEpochCheckpointName;
  }
  if (auto ok = env().sync_whole_file_system ? fs_.replace_file(path, text) : fs_.write_atomically(path, text, sync); !ok) {
    std::lock_guard lock(mutex_);
    epochs_dirty_ = true;
    return ok;
  }
  return {};
}

Status Log::flush_if_due(Now now) {
  {
    std::lock_guard lock(mutex_);
    if (config_->flush_ms == INT64_MAX || log_end_ <= recovery_point_ || offline()) return {};
    if (last_flush_ms_ == 0) last_flush_ms_ = now.wall_ms;
    if (now.wall_ms - last_flush_ms_ < config_->flush_ms) return {};
    last_flush_ms_ = now.wall_ms;
  }
  return flush();
}

Status Log::flush() { return flush_to(log_end_offset(), false); }

// The recovery point advances last, after the batches, indexes, epochs and directory entries below it are durable.
Status Log::flush_to(Offset offset, bool with_active) {
  std::lock_guard one_at_a_time(flush_mutex_);
  std::vector<std::shared_ptr<Segment>> segments;
  bool names = false;
  bool parent = false;
  std::string directory;
  {
    std::lock_guard lock(mutex_);
    if (offline()) return fail(Errc::kIo, "log directory is offline");
    if (renamed_for_deletion_) return {};  // the log is about to be deleted
    offset = std::min(offset, log_end_.load());
    if (offset <= recovery_point_ && !with_active) return {};
    for (auto it = segments_.begin(); it != segments_.end(); ++it) {
      const auto next = std::next(it);
      if (next != segments_.end() && next->first <= recovery_point_) continue;
      if (it->first < offset || (with_active && next == segments_.end())) segments.push_back(it->second);
    }
    directory = dir_;
    names = directory_dirty_ || epochs_dirty_;
    parent = parent_dirty_;
    directory_dirty_ = false;  // a roll during the syncs sets it again
  }
  Status ok;
  const bool together = env().sync_whole_file_system;
  for (const auto& segment : segments) {
    ok = together ? segment->write_buffered() : segment->sync();
    // Retention or the cleaner may have deleted the segment during this flush.
    if (!ok && ok.error().code == Errc::kNotFound && !has_segment(*segment)) ok = {};
    if (!ok) break;
  }
  if (ok) ok = write_epochs(false);
  if (ok && names && !together) ok = fs_.sync_directory(directory);
  if (ok && parent && !together) ok = fs_.sync_directory(parent_directory(directory));
  if (!ok) {
    {
      std::lock_guard lock(mutex_);
      directory_dirty_ = true;
    }
    handle_storage_error(ok.error(), "flushing log");
    return ok;
  }
  std::lock_guard lock(mutex_);
  if (parent) parent_dirty_ = false;
  recovery_point_ = std::max(recovery_point_, std::min(offset, log_end_.load()));
  return {};
}

// The job looks up the directory when it runs and blocks renames meanwhile, because the old path might belong to a
// recreated topic by then. It skips the snapshot if the log was truncated, because the next startup would apply it to
// different records.
void Log::snapshot_producers_async(Offset offset) {
  std::string bytes;
  uint64_t truncation_count = 0;
  {
    std::lock_guard lock(mutex_);
    if (offset <= last_snapshot_offset_) return;
    last_snapshot_offset_ = offset;
    bytes = producers_.encode_snapshot();
    truncation_count = truncation_count_;
  }
  run_in_background([self = shared_from_this(), offset, truncation_count, bytes = std::move(bytes)] {
    std::lock_guard no_rename(self->flush_mutex_);
    std::string directory;
    {
      std::lock_guard lock(self->mutex_);
      if (self->renamed_for_deletion_ || self->truncation_count_ != truncation_count) return;
      directory = self->dir_;
    }
    if (auto ok = write_snapshot(self->fs_, directory, offset, bytes, true); !ok && !self->offline())
      self->logger().warn("Cannot write the producer snapshot at offset {}: {}", offset, error_text(ok.error()));
  });
}

bool Log::is_closed_or_offline() const {
  std::lock_guard lock(mutex_);
  return offline() || closed_;
}

bool Log::unsynced() const {
  std::lock_guard lock(mutex_);
  const bool names = directory_dirty_ || parent_dirty_ || epochs_dirty_;
  return names || log_end_ > recovery_point_ || log_end_ > last_snapshot_offset_;
}

Status Log::close() {
  std::lock_guard no_job(job_mutex_);
  if (is_closed_or_offline()) return {};
  KZ_CHECK(active()->seal());
  // The snapshot lets the next startup skip the producer replay. An empty snapshot is not worth a sync.
  const bool snapshot = log_end_ > last_snapshot_offset_;
  {
    std::lock_guard lock(mutex_);
    closed_ = true;
    directory_dirty_ = directory_dirty_ || snapshot;
  }
  if (snapshot) {
    const bool sync = !producers_.empty() && !env().sync_whole_file_system;
    KZ_CHECK(write_snapshot(fs_, dir_, log_end_, producers_.encode_snapshot(), sync));
    last_snapshot_offset_ = log_end_;
  }
  return flush_to(log_end_offset(), true);
}

void Log::set_offline() { offline_.store(true, std::memory_order_release); }

Result<std::string> Log::rename_for_deletion(const std::string& name) {
  std::string to;
  const auto rename = [&]() -> Status {
    std::lock_guard no_job(job_mutex_);
    std::lock_guard no_flush(flush_mutex_);
    std::lock_guard no_epochs(epochs_file_mutex_);
    KZ_CHECK(before_truncation(0));
    std::lock_guard lock(mutex_);
    to = parent_directory(dir_) + "/" + name;
    KZ_CHECK(fs_.rename(dir_, to));
    dir_ = to;
    closed_ = true;
    renamed_for_deletion_ = true;
    for (const auto& [base, segment] : segments_) segment->on_renamed(to);
    return {};
  };
  if (auto ok = rename(); !ok) {
    handle_storage_error(ok.error(), "renaming the log for deletion");
    return std::unexpected(ok.error());
  }
  return to;
}

}  // namespace kz::storage
