#include "storage/kafka/log_manager.h"

#include <algorithm>
#include <chrono>
#include <set>

#include "core/base/error_text.h"
#include "core/base/saturating_add.h"
#include "storage/kafka/names.h"
#include "storage/kafka/recovery.h"
#include "storage/read_chain.h"

namespace kz::storage {

LogManager::LogManager(FileSystem& fs, LogManagerOptions options)
    : fs_(fs),
      options_(std::move(options)),
      log_("kafka.log.LogManager"),
      producer_expiration_ms_(options_.producer_expiration_ms),
      rng_(options_.seed) {}

LogManager::~LogManager() {
  drain();  // running jobs access the maps and other directories
}

int64_t LogManager::wall_ms() const {
  if (options_.wall_ms) return options_.wall_ms();
  return std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch())
      .count();
}

void LogManager::schedule_after(int64_t delay_ms, std::move_only_function<void()> job) {
delayed_deletions_.add(saturating_add(wall_ms(), delay_ms), std::move(job));
}

void LogManager::remove_due(int64_t wall_ms) { delayed_deletions_.run_due(wall_ms); }

bool LogManager::submit(DiskPool& pool, DiskPool::Job job) {
  std::lock_guard lock(submit_mutex_);
  return !draining_ && pool.submit(std::move(job));
}

void LogManager::make_environment(Directory& directory, int sync_threads) {
  if (options_.background) {
    directory.pool = std::make_unique<DiskPool>("kafka-log-sync", static_cast<size_t>(sync_threads));
    directory.slow_append_pool = std::make_unique<DiskPool>("kafka-log-write", 1);
  }
  auto environment = std::make_shared<LogEnvironment>();
  environment->fs = &fs_;
  if (directory.pool) {
    DiskPool* pool = directory.pool.get();
    DiskPool* append_threads = directory.slow_append_pool.get();
    environment->slow_append_pool = [this, append_threads](DiskPool::Job job) { return submit(*append_threads, std::move(job)); };
    environment->background = [this, pool](DiskPool::Job job) { return submit(*pool, std::move(job)); };
  }
  environment->on_failure = [this, &directory](const std::string& why) { directory_failed(directory, why); };
  environment->is_only_in_sync_replica = [this](const TopicPartition& tp) { return is_only_in_sync_replica && is_only_in_sync_replica(tp); };
  environment->schedule_after = [this](int64_t delay_ms, std::move_only_function<void()> job) {
    schedule_after(delay_ms, std::move(job));
  };
  environment->before_truncation = [this](const std::string& log_dir, const TopicPartition& tp, Offset offset) {
    return before_truncation ? before_truncation(log_dir, tp, offset) : Status{};
  };
  directory.environment = std::move(environment);
}

std::shared_ptr<Log> LogManager::find_log(const TopicPartition& tp) const {
  std::lock_guard lock(mutex_);
  const auto it = logs_.find(tp);
  return it == logs_.end() ? nullptr : it->second.log;
}

std::shared_ptr<PartitionLog> LogManager::find(const TopicPartition& tp) const { return find_log(tp); }

Result<std::shared_ptr<PartitionLog>> LogManager::get_or_create(const TopicPartition& tp, const LogConfig& config,
                                                                kafka::Uuid topic_id, bool is_new) {
  std::lock_guard one_at_a_time(create_mutex_);
  if (auto log = find_log(tp)) {
    if (!topic_id.is_zero() && log->topic_id().is_zero()) KZ_CHECK(log->set_topic_id(topic_id));
    return log;
  }
  // The partition's log may be in an offline directory. Creating an empty log in its place would lose the data.
  Directory* best = nullptr;
  size_t fewest = SIZE_MAX;
  for (auto& d : directories_) {
    if (d->offline) {
      if (!is_new) return fail(Errc::kIo, "cannot create a log while a log directory is offline");
      continue;
    }
    if (const size_t n = d->log_count; n < fewest) {
      fewest = n;
      best = d.get();
    }
  }
  if (best == nullptr) return fail(Errc::kIo, "no log directory is online");
  {
    std::lock_guard lock(mutex_);
    if (const auto preferred = preferred_dirs_.find(tp); preferred != preferred_dirs_.end())
      if (Directory* const wanted = online(preferred->second)) best = wanted;
  }
  KZ_TRY(Entry created, create(*best, partition_directory(tp), tp, config, topic_id));
  std::lock_guard lock(mutex_);
  preferred_dirs_.erase(tp);
  logs_.emplace(tp, created);
  return created.log;
}

// Creates a log and adds it to the directory's log count. The caller inserts it into logs_ or futures_.
Result<LogManager::Entry> LogManager::create(Directory& directory, const std::string& name, const TopicPartition& tp,
                                             const LogConfig& config, kafka::Uuid topic_id) {
  if (name.size() > kNameBytesMax)
    return fail(Errc::kTooLarge, "partition directory name (limit 255 bytes; use a shorter topic name) is", std::ssize(name));
  const std::string path = directory.path + "/" + name;
  auto state = create_log(fs_, path, tp, wall_ms(), producer_expiration_ms_, preallocation_of(config));
  if (!state) {
    failed(directory, state.error(),
           fmt::format("Error while creating log for {} in dir {}: {} ({})", partition_directory(tp), directory.path,
                       error_text(state.error()), state.error().what));
    return std::unexpected(state.error());
  }
  auto log = std::make_shared<Log>(std::move(*state), directory.environment, config);
  if (!topic_id.is_zero()) {
    if (auto ok = log->set_topic_id(topic_id); !ok) {
      failed(directory, ok.error(),
             fmt::format("Error while writing partition metadata for {}: {}", partition_directory(tp),
                         error_text(ok.error())));
      return std::unexpected(ok.error());
    }
  }
  ++directory.log_count;
  log_.info("Created log for partition {} in {}", partition_directory(tp), path);
  return Entry{std::move(log), &directory};
}

LogManager::Entry LogManager::take(Entries& from, const TopicPartition& tp) {
  auto node = from.extract(tp);
  if (node.empty()) return {};
  --node.mapped().directory->log_count;
  return std::move(node.mapped());
}

LogManager::Entry LogManager::remove_from_maps(const TopicPartition& tp) {
  Entry entry;
  Entry future;
  {
    std::lock_guard lock(mutex_);
    entry = take(logs_, tp);
    future = take(futures_, tp);
    preferred_dirs_.erase(tp);
  }
  // Remove the log start offset from the checkpoint. Otherwise, after a crash, a new log with this name would appear to
  // have lost its records.
  if (entry.log && entry.log->log_start_offset() > entry.log->first_segment_base())
    checkpoint(*entry.directory, CheckpointKind::kLogStarts);
  // Delete the future replica first. If only it remained after a crash, the next startup would promote it.
  if (future.log) (void)schedule_deletion(future);
  return entry;
}

Status LogManager::remove(const TopicPartition& tp) {
  std::lock_guard one_at_a_time(create_mutex_);
  const Entry entry = remove_from_maps(tp);
  return entry.log ? schedule_deletion(entry) : fail(Errc::kNotFound, "log");
}

// A crash between the two renames deletes the old log instead of keeping it; its topic was deleted anyway.
Result<std::shared_ptr<PartitionLog>> LogManager::replace_stale(const TopicPartition& tp, kafka::Uuid topic_id) {
  std::lock_guard one_at_a_time(create_mutex_);
  const Entry stale = remove_from_maps(tp);
  if (!stale.log) return fail(Errc::kNotFound, "log");
  KZ_TRY(const std::string renamed, rename_for_deletion(stale));
  checkpoint(*stale.directory);  // the old log's offsets must not be applied to the new one after a crash
  KZ_TRY(Entry created, create(*stale.directory, partition_directory(tp), tp, config_for(tp.topic), topic_id));
  {
    std::lock_guard lock(mutex_);
    logs_.emplace(tp, created);
  }
  (void)fs_.set_modified(renamed, wall_ms());  // its retention starts now
  const auto saved = created.log->set_aside_stale_log(renamed, stale.log->topic_id());
  log_.warn("The log of {} belonged to a deleted topic of the same name (topic id {}, now {}). It was moved to {}",
            partition_directory(tp), stale.log->topic_id().to_string(), topic_id.to_string(), saved.value_or(renamed));
  return created.log;
}

Result<std::string> LogManager::rename_for_deletion(const Entry& entry) {
  std::string name;
  {
    std::lock_guard lock(mutex_);
    name = deleted_directory_name(entry.log->topic_partition(), rng_);
  }
  return entry.log->schedule_deletion(name);
}

Status LogManager::schedule_deletion(const Entry& entry) {
  if (entry.directory->offline) return {};
  const TopicPartition& tp = entry.log->topic_partition();
  KZ_TRY(const std::string to, rename_for_deletion(entry));
  log_.info("Log for partition {} is renamed to {} and is scheduled for deletion", partition_directory(tp), to);
  schedule_after(entry.log->config().file_delete_delay_ms, [this, to] {
    if (auto ok = fs_.remove_tree(to); !ok) log_.warn("Cannot remove {}: {}", to, ok.error().what);
  });
  return {};
}

std::vector<std::shared_ptr<PartitionLog>> LogManager::all() const {
  std::lock_guard lock(mutex_);
  std::vector<std::shared_ptr<PartitionLog>> out;
  out.reserve(logs_.size());
  for (const auto& [tp, entry] : logs_) out.push_back(entry.log);
  return out;
}

std::vector<std::pair<std::shared_ptr<Log>, LogManager::Directory*>> LogManager::logs() const {
  std::lock_guard lock(mutex_);
  std::vector<std::pair<std::shared_ptr<Log>, Directory*>> out;
  out.reserve(logs_.size() + futures_.size());
  for (const Entries* entries : {&logs_, &futures_})
    for (const auto& [tp, entry] : *entries) out.emplace_back(entry.log, entry.directory);
  return out;
}

std::vector<std::shared_ptr<Log>> LogManager::current_logs() const {
  std::lock_guard lock(mutex_);
  std::vector<std::shared_ptr<Log>> out;
  out.reserve(logs_.size());
  for (const auto& [tp, entry] : logs_) out.push_back(entry.log);
  return out;
}

std::vector<std::shared_ptr<Log>> LogManager::logs_of(const Directory& directory) const {
  std::vector<std::shared_ptr<Log>> out;
  for (auto& [log, d] : logs())
    if (d == &directory) out.push_back(std::move(log));
  return out;
}

std::string LogManager::directory_of(const TopicPartition& tp) const {
  std::lock_guard lock(mutex_);
  const auto it = logs_.find(tp);
  return it == logs_.end() ? std::string() : it->second.directory->path;
}

Result<Slice> LogManager::load(const Chain& records) const { return read_chain(records); }

std::vector<LogStore::DirInfo> LogManager::directories() const {
  std::vector<DirInfo> out;
  for (const auto& d : directories_) {
    DirInfo info{d->path, d->offline, -1, -1};
    if (!info.offline)
      if (const auto space = fs_.space(d->path)) {
        info.total_bytes = space->first;
        info.usable_bytes = space->second;
      }
    out.push_back(std::move(info));
  }
  return out;
}

void LogManager::directory_failed(Directory& directory, const std::string& why) {
  if (directory.offline.exchange(true)) return;
  log_.error("Stopping serving logs in dir {}: {}", directory.path, why);
  for (const auto& log : logs_of(directory)) log->set_offline();
  {
    // Cancel the moves to this directory. The current replicas stay where they are.
    std::lock_guard lock(mutex_);
    std::erase_if(futures_, [&](const auto& future) { return future.second.directory == &directory; });
  }
  if (on_directory_failed) on_directory_failed(directory.path, why);
}

void LogManager::failed(Directory& directory, const Error& error, const std::string& why) {
  if (!is_resource_exhausted(error)) return directory_failed(directory, why);
  if (error.code == Errc::kDiskFull) return directory.environment->report_disk_full(why);
  log_.warn("{}; will retry", why);
}

void LogManager::enforce_retention(Now now) {
  remove_due(now.wall_ms);
  for (const auto& [log, directory] : logs()) {
    if (directory->offline) continue;
    // Errors can be ignored here, because the log has already reported them.
    (void)log->delete_old_segments(now);
  }
}

void LogManager::flush_dirty(Now now) {
  remove_due(now.wall_ms);
  for (const auto& [log, directory] : logs())
    if (!directory->offline) (void)log->flush_if_due(now);
}

void LogManager::remove_expired_producers(Now now) {
  for (const auto& [log, directory] : logs()) log->remove_expired_producers(now.wall_ms);
}

void LogManager::set_producer_expiration(int64_t expiration_ms) {
  if (producer_expiration_ms_.exchange(expiration_ms) == expiration_ms) return;
  for (const auto& [log, directory] : logs()) log->set_producer_expiration(expiration_ms);
}

Status LogManager::write_checkpoints(Directory& d, CheckpointKind kind) {
  std::lock_guard one_writer(d.checkpoint_mutex);
  log_state::OffsetCheckpoint recovery_points;
  log_state::OffsetCheckpoint log_starts;
  log_state::OffsetCheckpoint high_watermarks;
  const auto due = [kind](CheckpointKind k) { return kind == CheckpointKind::kAll || kind == k; };
  for (const auto& log : logs_of(d)) {
    const TopicPartition& tp = log->topic_partition();
    if (due(CheckpointKind::kRecoveryPoints)) recovery_points[tp] = log->recovery_point();
    if (due(CheckpointKind::kLogStarts) && log->log_start_offset() > log->first_segment_base())
      log_starts[tp] = log->log_start_offset();
    if (due(CheckpointKind::kHighWatermarks)) high_watermarks[tp] = log->high_watermark();
    // Writing epochs only with the recovery point is enough: recovery rebuilds later epochs from the batches.
    if (due(CheckpointKind::kRecoveryPoints)) KZ_CHECK(log->write_epochs(false));
  }
  bool changed = false;
  const auto put = [&](const char* name, const log_state::OffsetCheckpoint& entries) -> Status {
    std::string text = log_state::offset_checkpoint_text(entries);
    std::string& last = d.checkpoints[name];
    if (text == last) return {};
    KZ_CHECK(write_checkpoint(fs_, d.path, name, entries));
    last = std::move(text);
    changed = true;
    return {};
  };
  if (due(CheckpointKind::kRecoveryPoints)) KZ_CHECK(put(kRecoveryPointCheckpoint, recovery_points));
  if (due(CheckpointKind::kLogStarts)) KZ_CHECK(put(kLogStartCheckpoint, log_starts));
  if (due(CheckpointKind::kHighWatermarks)) KZ_CHECK(put(kHighWatermarkCheckpoint, high_watermarks));
  return changed ? fs_.sync_directory(d.path) : Status{};
}

void LogManager::checkpoint(Directory& d, CheckpointKind kind) {
  if (d.offline) return;
  if (auto ok = write_checkpoints(d, kind); !ok)
    failed(d, ok.error(), fmt::format("Error while writing checkpoints in dir {}: {}", d.path, error_text(ok.error())));
}

void LogManager::write_checkpoints(CheckpointKind kind) {
  for (auto& d : directories_) checkpoint(*d, kind);
  remove_due(wall_ms());
}

std::vector<const DiskPool*> LogManager::pools() const {
  std::vector<const DiskPool*> out;
  for (const auto& d : directories_) {
    if (d->pool) out.insert(out.end(), {d->pool.get(), d->slow_append_pool.get()});
  }
  return out;
}

void LogManager::drain() {
  {
    std::lock_guard lock(submit_mutex_);
    draining_ = true;
  }
  for (auto& d : directories_) {
    if (d->slow_append_pool) d->slow_append_pool->drain();
    if (d->pool) d->pool->drain();
  }
}

// Above this number of unsynced logs, one syncfs() is faster than syncing each log.
constexpr std::ptrdiff_t kSingleSyncsMax = 32;

void LogManager::shutdown() {
  if (std::exchange(stopped_, true)) return;
  drain();
  for (auto& d : directories_) {
    if (d->offline) continue;
    bool clean = true;
    const auto logs = logs_of(*d);
    const bool together =
        std::ranges::count_if(logs, [](const auto& log) { return log->unsynced(); }) > kSingleSyncsMax;
    d->environment->sync_whole_file_system = together;
    for (const auto& log : logs) {
      if (auto ok = log->close(); !ok) clean = false;
    }
    // The recovery points must not be ahead of the durable data.
    const bool synced = !together || fs_.sync_file_system(d->path);
    if (!synced || !write_checkpoints(*d, CheckpointKind::kAll)) clean = false;
    if (!clean || d->offline) {
      log_.warn("Log directory {} was not closed cleanly; it will be recovered at the next startup", d->path);
      continue;
    }
    auto marker = fs_.open(d->path + "/" + kCleanShutdownName, OpenMode::kCreate);
    if (marker) (void)fs_.sync_directory(d->path);
    d->lock.reset();
  }
  log_.info("Shutdown complete.");
}

}  // namespace kz::storage
