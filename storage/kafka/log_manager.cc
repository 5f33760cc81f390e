// Implements LogManager. The sections are: log creation and removal, checkpoints and shutdown; startup; moving logs
// between log directories.
#include "storage/kafka/log_manager.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "core/base/blocking.h"
#include "core/base/check.h"
#include "core/base/error_text.h"
#include "core/base/saturating_add.h"
#include "core/log_state/log_divergence.h"
#include "core/text/join.h"
#include "storage/bounds.h"
#include "storage/kafka/clean_shutdown.h"
#include "storage/kafka/log_move.h"
#include "storage/kafka/meta_properties.h"
#include "storage/kafka/names.h"
#include "storage/kafka/recovery.h"
#include "storage/kafka/stalled_work.h"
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

void LogManager::schedule_after(Directory& directory, int64_t delay_ms, std::move_only_function<void()> job) {
  directory.delayed_deletions.add(saturating_add(wall_ms(), delay_ms), std::move(job));
}

void LogManager::remove_due(int64_t wall_ms) {
  for (auto& d : directories_) d->delayed_deletions.run_due(wall_ms);
}

bool LogManager::submit(DiskPool& pool, DiskPool::Job job) {
  MutexLock lock(submit_mutex_);
  return !draining_ && pool.submit(std::move(job));
}

void LogManager::make_environment(Directory& directory, int sync_threads) {
  auto environment = std::make_shared<LogEnvironment>();
  environment->fs = &fs_;
  environment->producer_budget = producer_budget_;
  environment->defer_write = options_.defer_write;
  environment->on_flush = options_.on_flush;
  if (options_.background) {
    const auto start = [this](std::unique_ptr<DiskPool>& pool, const char* name, int threads) {
      pool = std::make_unique<DiskPool>(name, static_cast<size_t>(threads));
      return [this, &pool](DiskPool::Job job) { return submit(*pool, std::move(job)); };
    };
    // Nobody waits for a read after the shutdown has begun, so queued ones are skipped.
    const auto until_shutdown = [this](auto submit_job) {
      return [this, submit_job](DiskPool::Job job) {
        return submit_job([this, job = std::move(job)]() mutable {
          if (!draining_) job();
        });
      };
    };
    environment->background = start(directory.pool, "kafka-log-sync", sync_threads);
    environment->write_pool = start(directory.write_pool, "kafka-log-write", 1);
    environment->read_pool = until_shutdown(start(directory.read_pool, "kafka-log-read", sync_threads));
    environment->search_pool = until_shutdown(start(directory.search_pool, "kafka-log-find", 1));
    directory.change_pool = std::make_unique<DiskPool>("kafka-log-dir", 1, SIZE_MAX);  // one job per partition at most
    directory.maintenance_pool = std::make_unique<DiskPool>("kafka-log-maint", 1);
  }
  environment->on_failure = [this, &directory](const std::string& why) { directory_failed(directory, why); };
  environment->is_only_in_sync_replica = [this](const TopicPartition& tp) {
    return is_only_in_sync_replica && is_only_in_sync_replica(tp);
  };
  environment->schedule_after = [this, &directory](int64_t delay_ms, std::move_only_function<void()> job) {
    schedule_after(directory, delay_ms, std::move(job));
  };
  environment->before_truncation = [this](const std::string& log_dir, const TopicPartition& tp, Offset offset) {
    return before_truncation ? before_truncation(log_dir, tp, offset) : Status{};
  };
  environment->checkpoint_log_starts = [this, &directory] {
    return write_checkpoints(directory, CheckpointKind::kLogStarts);
  };
  directory.environment = std::move(environment);
}

std::shared_ptr<Log> LogManager::find_log(const TopicPartition& tp) const { return current_entry(tp).log; }

std::shared_ptr<PartitionLog> LogManager::find(const TopicPartition& tp) const { return find_log(tp); }

LogManager::Entry LogManager::current_entry(const TopicPartition& tp) const {
  MutexLock lock(mutex_);
  const auto it = logs_.find(tp);
  return it == logs_.end() ? Entry{} : it->second;
}

LogManager::Entry LogManager::future_entry(const TopicPartition& tp) const {
  MutexLock lock(mutex_);
  const auto it = futures_.find(tp);
  return it == futures_.end() ? Entry{} : it->second;
}

// Only the first caller waits for a hung disk. If no other directory is online, giving up would help no partition.
bool LogManager::await_change(Directory& directory, const std::function<bool()>& finished) {
  if (std::ranges::none_of(directories_, [&](const auto& d) { return d.get() != &directory && !d->offline; })) {
    change_finished_.wait(mutex_, finished);
    return true;
  }
  if (directory.overdue ? finished() : change_finished_.wait_for(mutex_, options_.change_wait_max, finished))
    return true;
  directory.overdue = true;
  return false;
}

Status LogManager::change_log(Directory& preferred, const TopicPartition& tp, std::move_only_function<Status()> change,
                              bool may_queue) {
  MutexLock lock(mutex_);
  const auto busy_directory = [&]() KZ_REQUIRES(mutex_) {
    return changing_.contains(tp) ? changing_.find(tp)->second : nullptr;
  };
  // An unfinished change may be about to create this log, and it must not get a second one in another directory.
  while (!may_queue && changing_.contains(tp)) {
    Directory* const busy = busy_directory();
    if (!await_change(*busy, [&]() KZ_REQUIRES(mutex_) { return busy_directory() != busy; }))
      return fail(Errc::kWouldBlock, "an earlier change of this log has not finished, so this one");
  }
  Directory& directory = changing_.contains(tp) ? *busy_directory() : preferred;
  changing_.emplace(tp, &directory);
  ++directory.changes;
  lock.unlock();

  const auto result = std::make_shared<std::optional<Status>>();  // guarded by mutex_
  const auto job = [this, &directory, tp, result, work = std::make_shared<decltype(change)>(std::move(change))] {
    const Status changed = (*work)();
    MutexLock finishing(mutex_);
    *result = changed;
    changing_.erase(changing_.find(tp));
    const bool resumed = --directory.changes == 0 && std::exchange(directory.overdue, false);
    finishing.unlock();
    change_finished_.notify_all();
    if (resumed && on_directory_resumed) on_directory_resumed();
  };
  if (!directory.change_pool || !directory.change_pool->has_threads() || !submit(*directory.change_pool, job)) {
    const BlockingScope no_disk_thread(Blocking::kAllowed);
    job();
  }
  lock.lock();
  if (!await_change(directory, [&] { return result->has_value(); }))
    return fail(Errc::kTimeout, "waiting for the disk of the log directory");
  return **result;
}

// Chooses the directory with the fewest logs among those whose disk responds.
Result<LogManager::Directory*> LogManager::choose_directory(const TopicPartition& tp, bool is_new) const {
  MutexLock lock(mutex_);
  if (const auto existing = logs_.find(tp); existing != logs_.end()) return existing->second.directory;
  // The partition's log may be in an offline directory. Creating an empty log in its place would lose the data.
  if (!is_new && !all_online()) return fail(Errc::kIo, "cannot create a log while a log directory is offline");
  if (const auto preferred = preferred_dirs_.find(tp); preferred != preferred_dirs_.end())
    if (Directory* const wanted = online(preferred->second)) return wanted;
  const auto& best = *std::ranges::min_element(directories_, {}, [this](const auto& d) KZ_REQUIRES(mutex_) {
    const bool slow = d->overdue || longest_disk_wait(*d) > options_.change_wait_max;
    return std::tuple(d->offline.load(), slow, d->log_count.load());
  });
  if (best->offline) return fail(Errc::kIo, "no log directory is online");
  return best.get();
}

Result<std::shared_ptr<PartitionLog>> LogManager::get_or_create(const TopicPartition& tp, const LogConfig& config,
                                                                kafka::Uuid topic_id, bool is_new) {
  const auto lacks_id = [topic_id](const Log& log) { return !topic_id.is_zero() && log.topic_id().is_zero(); };
  std::shared_ptr<Log> found;
  {
    MutexLock lock(mutex_);
    if (const auto it = logs_.find(tp); it != logs_.end() && !changing_.contains(tp)) found = it->second.log;
  }
  if (found && !lacks_id(*found)) return found;
  KZ_TRY(Directory* const directory, choose_directory(tp, is_new));
  KZ_RETURN_IF_ERROR(change_log(*directory, tp, [this, directory, tp, config, topic_id, lacks_id]() -> Status {
    if (const auto log = find_log(tp)) return lacks_id(*log) ? log->set_topic_id(topic_id) : Status{};
    if (directory->offline) return fail(Errc::kIo, "the log directory is offline");
    KZ_TRY(Entry created, create(*directory, partition_directory(tp), tp, config, topic_id));
    MutexLock lock(mutex_);
    preferred_dirs_.erase(tp);
    logs_.emplace(tp, std::move(created));
    return {};
  }));
  if (auto log = find(tp)) return log;
  return fail(Errc::kCancelled, "the log was removed");
}

// Creates a log and adds it to the directory's log count. The caller inserts it into logs_ or futures_.
Result<LogManager::Entry> LogManager::create(Directory& directory, const std::string& name, const TopicPartition& tp,
                                             const LogConfig& config, kafka::Uuid topic_id) {
  if (name.size() > kNameBytesMax)
    return fail(Errc::kTooLarge, "partition directory name (limit 255 bytes; use a shorter topic name) is",
                std::ssize(name));
  const std::string path = directory.path + "/" + name;
  // After a crash, the checkpointed offsets of an earlier log with this name would be applied to the new one.
  if (directory.stale_checkpoints.exchange(false)) {
    if (auto ok = write_checkpoints(directory, CheckpointKind::kAll); !ok) {
      directory.stale_checkpoints = true;
      failed(directory, ok.error(),
             fmt::format("Error while writing checkpoints in dir {}: {}", directory.path, error_text(ok.error())));
      return std::unexpected(ok.error());
    }
  }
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
  node.mapped().directory->stale_checkpoints = true;
  return std::move(node.mapped());
}

LogManager::Entry LogManager::remove_from_maps(const TopicPartition& tp) {
  Entry entry;
  Entry future;
  {
    MutexLock lock(mutex_);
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

// Deletes the future replica on the thread of its own directory, whose disk may be the one that hangs.
Status LogManager::cancel_move(const TopicPartition& tp, const Directory* unless_to) {
  Directory* const directory = future_entry(tp).directory;
  if (directory == nullptr || directory == unless_to) return {};
  return change_log(*directory, tp, [this, tp] { return remove_future(tp); });
}

Status LogManager::remove_future(const TopicPartition& tp) {
  MutexLock lock(mutex_);
  const Entry future = take(futures_, tp);
  lock.unlock();
  if (!future.log) return {};
  log_.info("Canceled the move of partition {} to {}", partition_directory(tp), future.directory->path);
  (void)schedule_deletion(future);  // errors are handled as failures of its directory
  return {};
}

// The controller does not repeat a removal, so it is queued behind changes that have timed out. One of them may be
// about to create the log.
Status LogManager::remove(const TopicPartition& tp) {
  (void)cancel_move(tp, nullptr);  // can only time out, and the removal includes the future replica
  MutexLock lock(mutex_);
  Entry found;
  if (const auto pending = changing_.find(tp); pending != changing_.end()) found.directory = pending->second;
  if (const auto existing = logs_.find(tp); existing != logs_.end()) found = existing->second;
  lock.unlock();
  if (found.directory == nullptr) return fail(Errc::kNotFound, "log");
  const auto change = [this, tp]() -> Status {
    const Entry entry = remove_from_maps(tp);
    return entry.log ? schedule_deletion(entry) : fail(Errc::kNotFound, "log");
  };
  const Status removed = change_log(*found.directory, tp, change, true);
  // An error would halt the topic's deletion until this broker restarts. If the broker stops before the disk responds,
  // the topic id shows that the log is stale.
  const bool queued = !removed && removed.error().code == Errc::kTimeout;
  return queued && !(found.log && found.log->topic_id().is_zero()) ? Status{} : removed;
}

Result<std::shared_ptr<PartitionLog>> LogManager::replace_stale(const TopicPartition& tp, kafka::Uuid topic_id) {
  KZ_RETURN_IF_ERROR(cancel_move(tp, nullptr));
  Directory* const directory = current_entry(tp).directory;
  if (directory == nullptr) return fail(Errc::kNotFound, "log");
  KZ_RETURN_IF_ERROR(change_log(*directory, tp, [this, tp, topic_id] { return replace_stale_log(tp, topic_id); }));
  if (auto log = find(tp)) return log;
  return fail(Errc::kCancelled, "the log was removed");
}

// A crash between the two renames deletes the old log instead of keeping it; its topic was deleted anyway.
Status LogManager::replace_stale_log(const TopicPartition& tp, kafka::Uuid topic_id) {
  // An earlier call may have timed out and finished since.
  if (const auto log = find_log(tp); log && log->topic_id() == topic_id) return {};
  const Entry stale = remove_from_maps(tp);
  if (!stale.log) return fail(Errc::kNotFound, "log");
  KZ_TRY(const std::string renamed, rename_for_deletion(stale));
  checkpoint(*stale.directory);  // the old log's offsets must not be applied to the new one after a crash
  KZ_TRY(Entry created, create(*stale.directory, partition_directory(tp), tp, config_for(tp.topic), topic_id));
  {
    MutexLock lock(mutex_);
    logs_.emplace(tp, created);
  }
  (void)fs_.set_modified(renamed, wall_ms());  // its retention starts now
  const auto saved = created.log->set_aside_stale_log(renamed, stale.log->topic_id());
  log_.warn("The log of {} belonged to a deleted topic of the same name (topic id {}, now {}). It was moved to {}",
            partition_directory(tp), stale.log->topic_id().to_string(), topic_id.to_string(), saved.value_or(renamed));
  return {};
}

Result<std::string> LogManager::rename_for_deletion(const Entry& entry) {
  std::string name;
  {
    MutexLock lock(mutex_);
    name = deleted_directory_name(entry.log->topic_partition(), rng_);
  }
  return entry.log->rename_for_deletion(name);
}

Status LogManager::schedule_deletion(const Entry& entry) {
  if (entry.directory->offline) return {};
  const TopicPartition& tp = entry.log->topic_partition();
  KZ_TRY(const std::string to, rename_for_deletion(entry));
  // If a power failure undid the rename, a new topic with this name could inherit the records.
  if (const Status synced = entry.log->log_end_offset() > 0 ? fs_.sync_directory(entry.directory->path) : Status{};
      !synced) {
    failed(*entry.directory, synced.error(),
           fmt::format("Error while deleting {} in dir {}: {}", partition_directory(tp), entry.directory->path,
                       error_text(synced.error())));
    if (entry.directory->offline) return synced;
  }
  log_.info("Log for partition {} is renamed to {} and is scheduled for deletion", partition_directory(tp), to);
  schedule_after(*entry.directory, entry.log->config().file_delete_delay_ms, [this, to] {
    if (auto ok = fs_.remove_tree(to); !ok) log_.warn("Cannot remove {}: {}", to, ok.error().what);
  });
  return {};
}

std::vector<std::shared_ptr<PartitionLog>> LogManager::all() const {
  MutexLock lock(mutex_);
  std::vector<std::shared_ptr<PartitionLog>> out;
  out.reserve(logs_.size());
  for (const auto& [tp, entry] : logs_) out.push_back(entry.log);
  return out;
}

std::vector<std::pair<std::shared_ptr<Log>, LogManager::Directory*>> LogManager::logs() const {
  MutexLock lock(mutex_);
  std::vector<std::pair<std::shared_ptr<Log>, Directory*>> out;
  out.reserve(logs_.size() + futures_.size());
  for (const Entries* entries : {&logs_, &futures_})
    for (const auto& [tp, entry] : *entries) out.emplace_back(entry.log, entry.directory);
  return out;
}

std::vector<std::shared_ptr<Log>> LogManager::current_logs() const {
  MutexLock lock(mutex_);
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
  MutexLock lock(mutex_);
  const auto it = logs_.find(tp);
  return it == logs_.end() ? std::string() : it->second.directory->path;
}

Result<Slice> LogManager::load(const Chain& records) const { return read_chain(records); }

std::vector<LogStore::DirInfo> LogManager::directories() const {
  std::vector<DirInfo> out;
  for (const auto& d : directories_) {
    DirInfo& info = out.emplace_back(DirInfo{d->path, d->offline, -1, -1});
    if (info.offline) continue;
    if (auto disk = stalled_disk(*d)) info.stalled.push_back(std::move(*disk));
    for (const auto& log : logs_of(*d)) find_lost_records(*log, info.stalled);
    MutexLock lock(mutex_);
    std::tie(info.total_bytes, info.usable_bytes) = d->space;
    info.stalled.insert(info.stalled.end(), d->stalled_logs.begin(), d->stalled_logs.end());
  }
  return out;
}

// Searches by time are left out, because they can take long without waiting for the disk.
Duration LogManager::longest_disk_wait(const Directory& d) {
  Duration longest{};
  for (const auto* pool : {&d.pool, &d.write_pool, &d.read_pool, &d.change_pool, &d.maintenance_pool}) {
    if (*pool) longest = std::max(longest, (*pool)->longest_running());
  }
  return longest;
}

std::optional<StalledWork> LogManager::stalled_disk(const Directory& d) const {
  constexpr Duration kDiskWaitMax = ms(30'000);  // syncing a whole segment can take many seconds
  const Duration waited = longest_disk_wait(d);
  MutexLock lock(mutex_);
  return d.overdue || waited > kDiskWaitMax ? std::optional(disk_stall(d.path, waited)) : std::nullopt;
}

void LogManager::watch_disks() {
  for (auto& d : directories_) {
    const std::optional<StalledWork> stalled = stalled_disk(*d);
    if (std::exchange(d->stall_logged, stalled.has_value()) == stalled.has_value()) continue;
    if (stalled)
      log_.error("Stalled background work: {}; {}", stalled->problem, stalled->advice);
    else
      log_.info("Log directory {} is no longer stalled", d->path);
  }
}

void LogManager::check_stalled_logs(Directory& d) {
  const int64_t now_ms = wall_ms();  // not the retention time, which lags behind the records after a clock jump
  std::vector<StalledWork> stalled;
  for (const auto& log : logs_of(d)) {
    if (find_log(log->topic_partition()) != log) continue;  // a future replica
    find_timestamp_stalls(*log, now_ms, stalled);
    if (const auto error = cleaning_error ? cleaning_error(log) : std::nullopt)
      stalled.push_back(uncleanable_stall(log->topic_partition(), *error));
  }
  const auto key = [](const StalledWork& work) { return std::tie(work.tp, work.kind); };
  std::ranges::stable_sort(stalled, {}, key);
  MutexLock lock(mutex_);
  const std::vector<StalledWork> before = std::exchange(d.stalled_logs, stalled);
  lock.unlock();
  for (const StalledWork& work : stalled) {
    if (!std::ranges::binary_search(before, key(work), {}, key))
      log_.warn("Stalled background work: {}; {}", work.problem, work.advice);
  }
  for (const StalledWork& work : before) {
    if (!std::ranges::binary_search(stalled, key(work), {}, key))
      log_.info("The {} of {} is no longer stalled", stalled_work_name(work.kind), partition_directory(work.tp));
  }
}

void LogManager::directory_failed(Directory& directory, const std::string& why) {
  if (directory.offline.exchange(true)) return;
  log_.error("Stopping serving logs in dir {}: {}", directory.path, why);
  for (const auto& log : logs_of(directory)) log->set_offline();
  {
    // Cancel the moves to this directory. The current replicas stay where they are.
    MutexLock lock(mutex_);
    std::erase_if(futures_, [&](const auto& future) { return future.second.directory == &directory; });
  }
  if (on_directory_failed) on_directory_failed(directory.path, why);
}

void LogManager::failed(Directory& directory, const Error& error, const std::string& why) {
  if (!is_resource_exhausted(error)) return directory_failed(directory, why);
  if (error.code == Errc::kDiskFull) return directory.environment->report_disk_full(why);
  log_.warn("{}; will retry", why);
}

// Errors of a log can be ignored here, because the log has already reported them.
void LogManager::maintain(Directory& d, Maintenance task, Now now) {
  if (d.offline) return;
  switch (task) {
    case Maintenance::kRetention:
      d.delayed_deletions.run_due(now.wall_ms);
      for (const auto& log : logs_of(d)) log->delete_old_segments(now);
      return;
    case Maintenance::kFlush:
      for (const auto& log : logs_of(d)) (void)log->flush_if_due(now);
      return;
    case Maintenance::kRecoveryPoints:
      return checkpoint(d, CheckpointKind::kRecoveryPoints);
    case Maintenance::kLogStarts:
      return checkpoint(d, CheckpointKind::kLogStarts);
    case Maintenance::kHighWatermarks:
      return checkpoint(d, CheckpointKind::kHighWatermarks);
    case Maintenance::kProducerExpiry:
      for (const auto& log : logs_of(d)) log->remove_expired_producers(now.wall_ms);
      return;
    case Maintenance::kDelayedDeletions:
      return d.delayed_deletions.run_due(now.wall_ms);
    case Maintenance::kSetAside:
      for (const auto& log : logs_of(d)) log->refresh_set_aside();
      return;
    case Maintenance::kDiskSpace: {
      const auto space = fs_.space(d.path);
      MutexLock lock(mutex_);
      d.space = space.value_or(std::pair<int64_t, int64_t>(-1, -1));
      return;
    }
    case Maintenance::kStallCheck:
      return check_stalled_logs(d);
  }
}

void LogManager::schedule(Maintenance task, Now now) {
  const unsigned bit = 1u << std::to_underlying(task);
  for (auto& d : directories_) {
    if ((d->queued_maintenance.fetch_or(bit) & bit) != 0) continue;
    auto job = [this, &directory = *d, task, now, bit] {
      directory.queued_maintenance &= ~bit;
      if (!draining_) maintain(directory, task, now);
    };
    if (d->maintenance_pool)
      submit(*d->maintenance_pool, job);  // fails only during the shutdown
    else
      job();
  }
}

void LogManager::enforce_retention(Now now) {
  for (auto& d : directories_) maintain(*d, Maintenance::kRetention, now);
}

void LogManager::flush_dirty(Now now) {
  for (auto& d : directories_) maintain(*d, Maintenance::kFlush, now);
}

void LogManager::set_producer_expiration(int64_t expiration_ms) {
  if (producer_expiration_ms_.exchange(expiration_ms) == expiration_ms) return;
  for (const auto& [log, directory] : logs()) log->set_producer_expiration(expiration_ms);
}

Status LogManager::write_checkpoints(Directory& d, CheckpointKind kind) {
  MutexLock one_writer(d.checkpoint_mutex);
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
    if (due(CheckpointKind::kRecoveryPoints)) KZ_RETURN_IF_ERROR(log->write_epochs(false));
  }
  bool changed = false;
  const auto put = [&](const char* name, const log_state::OffsetCheckpoint& entries)
                       KZ_REQUIRES(d.checkpoint_mutex) -> Status {
    std::string text = log_state::offset_checkpoint_text(entries);
    std::string& last = d.checkpoints[name];
    if (text == last) return {};
    KZ_RETURN_IF_ERROR(write_checkpoint(fs_, d.path, name, entries));
    last = std::move(text);
    changed = true;
    return {};
  };
  if (due(CheckpointKind::kRecoveryPoints)) KZ_RETURN_IF_ERROR(put(kRecoveryPointCheckpoint, recovery_points));
  if (due(CheckpointKind::kLogStarts)) KZ_RETURN_IF_ERROR(put(kLogStartCheckpoint, log_starts));
  if (due(CheckpointKind::kHighWatermarks)) KZ_RETURN_IF_ERROR(put(kHighWatermarkCheckpoint, high_watermarks));
  return changed ? fs_.sync_directory(d.path) : Status{};
}

void LogManager::checkpoint(Directory& d, CheckpointKind kind) {
  if (d.offline) return;
  if (auto ok = write_checkpoints(d, kind); !ok)
    failed(d, ok.error(), fmt::format("Error while writing checkpoints in dir {}: {}", d.path, error_text(ok.error())));
}

void LogManager::write_checkpoints() {
  for (auto& d : directories_) checkpoint(*d);
  remove_due(wall_ms());
}

std::vector<const DiskPool*> LogManager::pools() const {
  std::vector<const DiskPool*> out;
  for (const auto& d : directories_) {
    if (d->pool)
      out.insert(out.end(),
                 {d->pool.get(), d->write_pool.get(), d->read_pool.get(), d->search_pool.get(), d->change_pool.get()});
  }
  return out;
}

void LogManager::drain() {
  {
    MutexLock lock(submit_mutex_);
    draining_ = true;
  }
  for (auto& d : directories_) {
    if (!d->pool) continue;
    for (const auto* pool :
         {&d->change_pool, &d->maintenance_pool, &d->search_pool, &d->read_pool, &d->write_pool, &d->pool})
      (*pool)->drain();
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
    CompleteLogs complete;
    for (const auto& log : logs) {
      const EpochEnd end{log->complete_epoch(), log->log_end_offset()};
      if (end.epoch != kMayHaveLostRecords) complete[partition_directory(log->topic_partition())] = end;
    }
    (void)write_clean_shutdown(fs_, d->path, complete);  // without it, the next startup assumes less
    d->lock.reset();
  }
  log_.info("Shutdown complete.");
}

// ---- Startup ----
// Source: createAndValidateLogDirs and loadLogs in LogManager.scala @ 3.4.0.

namespace {

constexpr int64_t kLoadProgressMs = 5000;

// Recovery is I/O-heavy, so an explicit thread count is respected. After a clean shutdown only a few small files are
// read per log, so more threads may be used.
size_t loading_threads(const LogThreads& threads, bool clean) {
  const auto configured =
      static_cast<size_t>(clamp_config(kDiskThreadsMax, "num.recovery.threads.per.data.dir", threads.recovery));
  return configured > 0 && !clean ? configured : std::max<size_t>(configured, std::clamp(threads.cores, 1u, 8u));
}

}  // namespace

std::expected<void, std::string> LogManager::open() {
  std::set<std::string> seen;
  size_t usable = 0;
  std::string reasons;
  for (const auto& path : options_.dirs) {
    if (!seen.insert(path).second) return std::unexpected(fmt::format("Duplicate log directory found: {}", path));
    auto directory = std::make_unique<Directory>();
    directory->path = path;
    if (!options_.owner_file.empty() && !fs_.exists(path + "/" + options_.owner_file)) {
      log_.error(
          "Log directory {} is offline, because it lacks the file {}. Mount its disk and start the broker again, or "
          "run `kz deploy status`",
          path, options_.owner_file);
      append_separated(reasons, ", ", fmt::format("{} lacks {}", path, options_.owner_file));
      directory->offline = true;
      directories_.push_back(std::move(directory));
      continue;
    }
    Status ok;
    if (!fs_.exists(path)) {
      log_.info("Log directory {} not found, creating it.", path);
      ok = fs_.create_directories_durably(path);
    }
    if (ok) {
      auto lock = fs_.lock(path + "/" + kLockName);
      if (lock)
        directory->lock = std::move(*lock);
      else if (lock.error().code == Errc::kLocked)
        return std::unexpected(
            fmt::format("Failed to acquire lock on file .lock in {}. A Kafka instance in another "
                        "process or thread is using this directory. Stop it, or give this broker different log.dirs",
                        path));
      else
        ok = std::unexpected(lock.error());
    }
    std::string failed_path = path;
    if (ok) {
      // If meta.properties is unreadable, the owner of these logs cannot be verified.
      failed_path += std::string("/") + kMetaPropertiesName;
      if (const auto meta = fs_.read_file(failed_path); !meta && meta.error().code != Errc::kNotFound)
        ok = std::unexpected(meta.error());
    }
    if (!ok) {
      log_.error("Failed to create or validate data directory {}: {} ({})", failed_path, error_text(ok.error()),
                 ok.error().what);
      append_separated(reasons, ", ", fmt::format("{}: {}", failed_path, error_text(ok.error())));
      directory->offline = true;
    } else {
      ++usable;
    }
    directories_.push_back(std::move(directory));
  }
  if (usable == 0) {
    const std::string list = join(options_.dirs, ", ");
    return std::unexpected(
        fmt::format("Shutdown broker because none of the specified log dirs from {} can be created or validated ({}). "
                    "{}",
                    list, reasons,
                    options_.owner_file.empty() ? "Set log.dirs to directories that the broker's user can write to"
                                                : "Mount the disks, or run `kz deploy status`"));
  }
  return {};
}

std::string LogManager::lock_identity() const {
  const auto& lock = directories_.front()->lock;
  return lock ? lock->identity() : std::string();
}

LogConfig LogManager::config_for(const std::string& topic) const {
  return config_of ? config_of(topic) : options_.defaults;
}

std::expected<void, std::string> LogManager::load(const LogThreads& threads, size_t queued_bytes_max) {
  for (auto& d : directories_) {
    make_environment(*d, threads.sync);
    d->environment->queued_bytes_max = queued_bytes_max;
  }
  was_clean_ = true;
  promote_orphaned_futures();
  for (auto& d : directories_) {
    if (d->offline) continue;
    if (auto ok = load_directory(*d, threads); !ok) return ok;
    was_clean_ = was_clean_ && d->clean;
    maintain(*d, Maintenance::kDiskSpace, {});
  }
  if (std::all_of(directories_.begin(), directories_.end(), [](const auto& d) { return d->offline.load(); }))
    return std::unexpected(std::string("Shutdown broker because all log dirs have failed"));
  KZ_RETURN_IF_ERROR(resolve_duplicates());
  delete_needless_futures();
  return {};
}

void LogManager::load_failed(Directory& d, const Error& error, std::string_view doing) {
  directory_failed(d, fmt::format("Error while {} in dir {}: {} ({}, {})", doing, d.path, error_text(error), error.what,
                                  error.detail));
}

Result<std::vector<LogManager::FoundLog>> LogManager::find_logs(Directory& d, std::vector<std::string> names) {
  std::vector<FoundLog> out;
  std::sort(names.begin(), names.end());
  for (const auto& name : names) {
    const auto info = fs_.stat(d.path + "/" + name);
    if (!info && info.error().code != Errc::kNotFound) return std::unexpected(info.error());
    if (!info || !info->directory || name == kMetadataStoreName) continue;
    if (name.ends_with(kDeleteDirectorySuffix)) {
      schedule_after(d, config_for({}).file_delete_delay_ms, [this, path = d.path + "/" + name] {
        if (auto ok = fs_.remove_tree(path); !ok) log_.warn("Cannot remove {}: {}", path, ok.error().what);
      });
      continue;
    }
    const auto future = parse_future_directory(name);
    const auto tp = future ? future : parse_partition_directory(name);
    if (!tp) {
      log_.warn("Skipping directory {}/{}, which is not in the form of topic-partition", d.path, name);
      continue;
    }
    out.push_back({name, *tp, future.has_value()});
  }
  return out;
}

std::expected<void, std::string> LogManager::load_directory(Directory& d, const LogThreads& threads) {
  const auto failed = [&](const Error& e, const char* doing) -> std::expected<void, std::string> {
    load_failed(d, e, doing);
    return {};
  };
  const CompleteLogs complete = read_clean_shutdown(fs_, d.path);
  // Remove the marker durably before anything else changes, so that a crash from here on triggers recovery.
  const Status unmarked = fs_.remove(d.path + "/" + kCleanShutdownName);
  if (!unmarked && unmarked.error().code != Errc::kNotFound)
    return failed(unmarked.error(), "removing the clean shutdown marker");
  d.clean = unmarked.has_value();
  // Sync even if there was no marker, to make the directory changes of a killed process durable.
  if (auto ok = fs_.sync_directory(d.path); !ok && (d.clean || !is_resource_exhausted(ok.error())))
    return failed(ok.error(), "removing the clean shutdown marker");
  auto names = fs_.list(d.path);
  if (!names) return failed(names.error(), "listing");
  const auto recovery_points = read_checkpoint(fs_, d.path, kRecoveryPointCheckpoint);
  if (!recovery_points) return failed(recovery_points.error(), "reading checkpoints");
  const auto log_starts = read_checkpoint(fs_, d.path, kLogStartCheckpoint);
  if (!log_starts) return failed(log_starts.error(), "reading checkpoints");
  const auto high_watermarks = read_checkpoint(fs_, d.path, kHighWatermarkCheckpoint);
  if (!high_watermarks) return failed(high_watermarks.error(), "reading checkpoints");

  const auto found = find_logs(d, std::move(*names));
  if (!found) return failed(found.error(), "listing");
  d.stale_checkpoints = !recovery_points->empty() || !log_starts->empty() || !high_watermarks->empty();
  const std::vector<FoundLog>& jobs = *found;
  if (jobs.empty()) {
    log_.info("Loading logs from log dir {}: none found", d.path);
    return {};
  }
  log_.info("Loading {} logs from log dir {} after {} shutdown", jobs.size(), d.path, d.clean ? "clean" : "unclean");

  Mutex result_mutex;
  std::optional<Error> first_error;
  size_t loaded = 0;
  int64_t reported_ms = wall_ms();
  const auto run = [&](const FoundLog& job) {
    auto log = load_one(d, job.name, job.tp, *recovery_points, *log_starts, *high_watermarks);
    MutexLock lock(result_mutex);
    if (!log) {
      if (!first_error) first_error = log.error();
      return;
    }
    if (const auto end = complete.find(job.name);
        end != complete.end() && end->second.end_offset == (*log)->log_end_offset())
      (*log)->set_complete_epoch(end->second.epoch);
    const int64_t now_ms = wall_ms();  // the wall clock may step backward
    if (++loaded == jobs.size() || std::abs(now_ms - reported_ms) >= kLoadProgressMs) {
      reported_ms = now_ms;
      log_.info("Loaded {} of {} logs in {}", loaded, jobs.size(), d.path);
    }
    MutexLock map_lock(mutex_);
    ++d.log_count;
    const Entry entry{*log, &d};
    if (!(job.is_future ? futures_ : logs_).emplace(job.tp, entry).second)
      duplicates_.push_back({entry, job.is_future});
  };
  const size_t loaders = std::min(loading_threads(threads, d.clean), jobs.size());
  if (loaders <= 1 || !options_.background) {
    for (const auto& job : jobs) run(job);
  } else {
    DiskPool pool("kz-recovery", loaders, jobs.size());
    for (const auto& job : jobs)
      if (!pool.submit([&run, &job] { run(job); })) run(job);
    pool.drain();
  }
  if (first_error) return failed(*first_error, "loading logs");
  return {};
}

Result<std::shared_ptr<Log>> LogManager::load_one(Directory& d, const std::string& name, const TopicPartition& tp,
                                                  const log_state::OffsetCheckpoint& recovery_points,
                                                  const log_state::OffsetCheckpoint& log_starts,
                                                  const log_state::OffsetCheckpoint& high_watermarks) {
  const auto value = [&](const log_state::OffsetCheckpoint& map) -> Offset {
    const auto it = map.find(tp);
    return it == map.end() ? 0 : it->second;
  };
  LoadOptions options;
  options.clean_shutdown = d.clean;
  options.log_start_checkpoint = value(log_starts);
  options.recovery_point = value(recovery_points);
  options.config = config_for(tp.topic);
  options.now_ms = wall_ms();
  options.producer_expiration_ms = producer_expiration_ms_;
  options.producer_budget = producer_budget_;
  KZ_TRY(LogState state, load_log(fs_, d.path + "/" + name, tp, options));
  auto log = std::make_shared<Log>(std::move(state), d.environment, options.config);
  log->set_high_watermark(value(high_watermarks));
  return log;
}

// ---- Moving logs between log directories (KIP-113) ----
// Source: LogManager.scala, ReplicaManager.alterReplicaLogDirs @ 3.4.0. A move has three states on disk:
// 1. T-P/ in the source directory and T-P.<id>-future/ in the destination.
// 2. T-P/ in both, with the same records. The source contains the file `moving`.
// 3. T-P.<id>-delete/ in the source and T-P/ in the destination.
// Apache Kafka can start from states 1 and 3, and in state 2 requires the operator to delete one directory. load()
// resolves state 2 automatically.

namespace {

// Returns whether `log` contains every record of `other`, another log of the same partition.
bool covers(const Log& log, const Log& other) {
  const kafka::Uuid id = log.topic_id();
  const kafka::Uuid other_id = other.topic_id();
  if (!id.is_zero() && !other_id.is_zero() && id != other_id) return false;
  return log_state::find_divergence(log, other) == other.log_end_offset();
}

}  // namespace

LogManager::Directory* LogManager::online(const std::string& path) const {
  const auto it = std::ranges::find(directories_, path, [](const auto& d) { return d->path; });
  return it == directories_.end() || (*it)->offline ? nullptr : it->get();
}

bool LogManager::all_online() const {
  return std::ranges::none_of(directories_, [](const auto& d) { return d->offline.load(); });
}

LogStore::FutureLog LogManager::future_of(const TopicPartition& tp) const {
  MutexLock lock(mutex_);
  const auto it = futures_.find(tp);
  return it == futures_.end() ? FutureLog{} : FutureLog{it->second.log, it->second.directory->path};
}

Status LogManager::move_to(const TopicPartition& tp, const std::string& directory) {
  Directory* const to = online(directory);
  if (to == nullptr) return fail(Errc::kIo, "the log directory is offline");
  MutexLock lock(mutex_);
  const std::string name = future_directory_name(tp, rng_);
  if (name.size() > kNameBytesMax) return fail(Errc::kOutOfRange, "the topic's name is too long to move its logs");
  const bool exists = logs_.contains(tp) || changing_.contains(tp);
  if (!exists) preferred_dirs_[tp] = directory;
  lock.unlock();
  KZ_RETURN_IF_ERROR(cancel_move(tp, to));
  if (!exists) return fail(Errc::kNotFound, "log");
  const Status started = change_log(*to, tp, [this, tp, to, name] { return create_future(tp, *to, name); });
  // The caller reports a failure and copies nothing, so the future replica must not appear later.
  if (!started && started.error().code == Errc::kTimeout)
    (void)change_log(*to, tp, [this, tp] { return remove_future(tp); }, true);
  return started;
}

Status LogManager::create_future(const TopicPartition& tp, Directory& to, const std::string& name) {
  const Entry current = current_entry(tp);
  if (!current.log) return fail(Errc::kNotFound, "log");
  if (const Directory* const moving_to = future_entry(tp).directory)
    return moving_to == &to ? Status{} : fail(Errc::kIo, "another request has started a move of this log");
  if (current.directory == &to) return {};
  // An offline directory may also contain a future replica of this partition.
  if (!all_online()) return fail(Errc::kIo, "cannot move a log while a log directory is offline");
  if (const std::string path = to.path + "/" + partition_directory(tp); fs_.exists(path)) {
    log_.error("Cannot move partition {}: {} already exists. Remove it if it is not needed", partition_directory(tp),
               path);
    return fail(Errc::kIo, "the destination directory already exists");
  }
  KZ_TRY(Entry future, create(to, name, tp, current.log->config(), current.log->topic_id()));
  MutexLock lock(mutex_);
  futures_.emplace(tp, std::move(future));
  return {};
}

void LogManager::complete_move(const TopicPartition& tp, int64_t rest_max_bytes,
                               std::move_only_function<void(Result<bool>)> done) {
  const Entry current = current_entry(tp);
  const Entry future = future_entry(tp);
  if (!current.log || !future.log) return done(fail(Errc::kNotFound, "current or future replica"));
  // The copy's disk may have been absent while the topic was deleted and created again.
  if (const kafka::Uuid id = future.log->topic_id(), wanted = current.log->topic_id();
      !id.is_zero() && !wanted.is_zero() && id != wanted) {
    log_.warn("The future replica in {} belongs to a deleted topic (topic id {})", future.log->dir(), id.to_string());
    (void)cancel_move(tp, nullptr);  // after a timeout, the next attempt repeats it
    return done(fail(Errc::kCancelled, "the future replica belongs to another topic"));
  }
  // A power failure during the move may have lost the copy's partition.metadata.
  if (auto ok = future.log->set_topic_id(current.log->topic_id()); !ok) return done(std::unexpected(ok.error()));
  // Do the slow flush now, before the final step blocks appends.
  if (auto ok = future.log->flush(); !ok) return done(std::unexpected(ok.error()));
  const std::string old = current.log->dir();
  // The marker only breaks the tie between two identical logs, so failing to create it (full disk) is harmless.
  if (fs_.open(old + "/" + kMovingName, OpenMode::kCreate)) (void)fs_.sync_directory(old);
  checkpoint(*future.directory);
  auto promote = [this, tp, current, future] { return promote_future(tp, current, future); };
  auto finish = [this, tp, current, future, done = std::move(done)](Result<bool> replaced) mutable {
    if (replaced && *replaced) {
      log_.info("The current replica is successfully replaced with the future replica for {}", partition_directory(tp));
      (void)schedule_deletion({future.log, current.directory});  // future.log now holds the old files
      checkpoint(*current.directory);
      checkpoint(*future.directory);
    }
    done(replaced);
  };
  current.log->submit(std::make_unique<LogMove>(fs_, *current.log, future.log, rest_max_bytes, Now{{}, wall_ms()},
                                                std::move(promote), std::move(finish)));
}

// Renames the future directory to its final name. The maps are updated first, so that a concurrent call sees the move
// as complete and a failure of the destination directory takes this log offline.
Result<std::string> LogManager::promote_future(const TopicPartition& tp, const Entry& current, const Entry& future) {
  {
    MutexLock lock(mutex_);
    // The destination may already be closed and marked as cleanly shut down.
    if (draining_) return fail(Errc::kCancelled, "the broker is shutting down");
    const auto log = logs_.find(tp);
    const auto copy = futures_.find(tp);
    if (log == logs_.end() || log->second.log != current.log || copy == futures_.end() ||
        copy->second.log != future.log)
      return fail(Errc::kCancelled, "the move was canceled");
    futures_.erase(copy);
    log->second.directory = future.directory;
    --current.directory->log_count;
    current.directory->stale_checkpoints = true;
  }
  const std::string from = future.log->dir();
  const std::string to = future.directory->path + "/" + partition_directory(tp);
  Status ok = fs_.rename(from, to);
  if (ok) {
    ok = fs_.sync_directory(future.directory->path);  // must be durable before the source is renamed
    if (ok) return to;
    if (auto back = fs_.rename(to, from); !back) ok = back;  // restore the path that the future log uses
  }
  {
    MutexLock lock(mutex_);
    if (const auto log = logs_.find(tp); log != logs_.end() && log->second.log == current.log) {
      log->second.directory = current.directory;
      ++current.directory->log_count;
      if (!futures_.emplace(tp, future).second) --future.directory->log_count;
    }
  }
  failed(*future.directory, ok.error(),
         fmt::format("Error while renaming {} to {}: {}", from, to, error_text(ok.error())));
  return std::unexpected(ok.error());
}

// Promotes each future replica that has no current replica. This happens if the source disk was replaced during a move;
// the partial copy is then all that this broker has.
void LogManager::promote_orphaned_futures() {
  if (!all_online()) return;
  std::map<TopicPartition, std::pair<Directory*, std::string>> futures;
  std::set<TopicPartition> existing;
  for (const auto& d : directories_) {
    const auto names = fs_.list(d->path);
    if (!names) return load_failed(*d, names.error(), "listing");
    for (const auto& name : *names) {
      if (const auto future = parse_future_directory(name)) futures.try_emplace(*future, d.get(), name);
      if (const auto tp = parse_partition_directory(name)) existing.insert(*tp);
    }
  }
  for (const auto& [tp, location] : futures) {
    if (existing.contains(tp)) continue;
    const std::string from = location.first->path + "/" + location.second;
    const std::string to = location.first->path + "/" + partition_directory(tp);
    if (auto ok = fs_.rename(from, to); !ok) {
      load_failed(*location.first, ok.error(), "renaming " + location.second);
      continue;
    }
    log_.warn("Partition {} was being moved and its current replica is missing: promoted the future replica in {}",
              partition_directory(tp), to);
  }
}

// Resolves partitions with two logs, which result from a crash in the last step of a move.
std::expected<void, std::string> LogManager::resolve_duplicates() {
  MutexLock lock(mutex_);  // no other thread uses the maps yet, so it may be held during I/O
  for (auto& [entry, is_future] : std::exchange(duplicates_, {})) {
    const std::string name = partition_directory(entry.log->topic_partition());
    // directory_failed() does not see duplicates, and may have removed the other future replica from the map.
    if (entry.directory->offline) entry.log->set_offline();
    if (is_future && entry.directory->offline) continue;
    const auto [found, is_only] = (is_future ? futures_ : logs_).try_emplace(entry.log->topic_partition(), entry);
    if (is_only) continue;
    Entry& kept = found->second;
    const bool kept_has_all = covers(*kept.log, *entry.log);
    const bool other_has_all = covers(*entry.log, *kept.log);
    if (!is_future && !kept_has_all && !other_has_all)
      return std::unexpected(
          fmt::format("Duplicate log directories for {} are found in both {} and {}, and each has records that the "
                      "other lacks. It is likely because log directory failure happened while broker was replacing "
                      "current replica with future replica. Recover broker from this failure by manually deleting one "
                      "of the two directories for this partition. It is recommended to delete the partition in the log "
                      "directory that is known to have failed recently.",
                      name, kept.log->dir(), entry.log->dir()));
    // Of two equal logs, keep the one whose directory is online, or else the destination of the move.
    const bool prefers_other =
        !entry.directory->offline && (kept.directory->offline || fs_.exists(kept.log->dir() + "/" + kMovingName));
    if (!kept_has_all || (other_has_all && prefers_other)) std::swap(kept, entry);
    log_.warn("Partition {} was being moved when the broker stopped: keeping {} and deleting the redundant copy {}",
              name, kept.log->dir(), entry.log->dir());
    --entry.directory->log_count;
    lock.unlock();
    (void)schedule_deletion(entry);
    lock.lock();
  }
  return {};
}

// Deletes each future replica whose current replica is already in the destination directory. The deletions come last,
// because one that fails removes entries from futures_.
void LogManager::delete_needless_futures() {
  std::vector<Entry> needless;
  MutexLock lock(mutex_);
  for (const auto& [tp, future] : futures_) {
    const auto current = logs_.find(tp);
    if (current != logs_.end() && current->second.directory == future.directory) needless.push_back(future);
  }
  for (const Entry& future : needless) futures_.erase(future.log->topic_partition());
  lock.unlock();
  for (const Entry& future : needless) {
    --future.directory->log_count;
    (void)schedule_deletion(future);
  }
}

}  // namespace kz::storage
