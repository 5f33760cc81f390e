#include "storage/kafka/cleaner.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "core/base/error_text.h"
#include "storage/bounds.h"
#include "storage/kafka/checkpoints.h"
#include "storage/kafka/names.h"

namespace kz::storage {

using std::chrono::steady_clock;

namespace {

CleanerOptions within_bounds(CleanerOptions options) {
  constexpr int64_t kMapBytesMax = int64_t{2} << 30;  // per thread, as in Kafka
  constexpr int64_t kIoBytesMax = int64_t{256} << 20;
  options.threads = clamp_config(kDiskThreadsMax, "log.cleaner.threads", options.threads);
  options.dedupe_buffer_bytes = clamp_config(kMapBytesMax * std::max(options.threads, 1),
                                             "log.cleaner.dedupe.buffer.size", options.dedupe_buffer_bytes);
  options.io_buffer_bytes = clamp_config(kIoBytesMax, "log.cleaner.io.buffer.size", options.io_buffer_bytes);
  return options;
}

// Ends the log's cleaning pass, and queues the retention check that has waited for it.
void resume_retention(Log& log) {
  if (const std::optional<Now> due = log.local().end_cleaning()) log.delete_old_segments(*due);
}

}  // namespace

struct LogCleaner::Job {
  Worker& worker;
  std::shared_ptr<Log> log;
  std::string directory;
  log_state::CleaningRange range;
  CleaningPass pass;
  steady_clock::time_point begun = steady_clock::now();
};

LogCleaner::LogCleaner(FileSystem& fs, LogManager& logs, const CleanerOptions& options, uint64_t seed, bool background)
    : fs_(fs),
      logs_(logs),
      background_(background),
      configured_(options),
      options_(within_bounds(options)),
      rng_(seed),
      rate_max_(options.io_bytes_per_second_max) {}

LogCleaner::~LogCleaner() { stop(); }

void LogCleaner::stop() {
  std::vector<std::unique_ptr<Worker>> stopped;
  {
    MutexLock lock(workers_mutex_);
    stopping_ = true;
    stopped.swap(workers_);
  }
}  // joins the worker threads; a running pass aborts at its next throttle() call

void LogCleaner::set_options(const CleanerOptions& options) {
  rate_max_ = options.io_bytes_per_second_max;
  MutexLock lock(mutex_);
  if (std::exchange(configured_, options) != options) options_ = within_bounds(options);
}

void LogCleaner::wake_workers() {
  std::vector<std::unique_ptr<Worker>> stopped;
  std::vector<Worker*> idle;
  {
    MutexLock workers(workers_mutex_);
    MutexLock lock(mutex_);
    if (stopping_) return;

    // Each stalled worker gets a replacement, and the other workers avoid the log directory that it is waiting for.
    auto wanted = static_cast<size_t>(std::max(options_.threads, 0));
    stalled_.clear();
    for (const auto& worker : workers_) {
      const Directory* const directory = worker->directory;
      const bool is_stalled =
          worker->busy && directory && steady_clock::now() - worker->progress_at.load() >= options_.io_wait_max;
      if (!is_stalled) continue;
      stalled_.insert(directory);
      ++wanted;
    }

    // Adjust the number of workers. Only idle ones are stopped; their threads are joined after the locks are released.
    for (size_t i = workers_.size(); i > wanted; --i) {
      if (workers_[i - 1]->busy) continue;
      stopped.push_back(std::move(workers_[i - 1]));
      workers_.erase(workers_.begin() + static_cast<ptrdiff_t>(i) - 1);
    }
    while (workers_.size() < wanted) {
      workers_.push_back(std::make_unique<Worker>());
      if (background_)
        workers_.back()->pool = std::make_unique<DiskPool>("kafka-log-clean", 1, 64, DiskPool::Priority::kLow);
    }

    for (const auto& worker : workers_)
      if (!worker->busy.exchange(true)) idle.push_back(worker.get());
  }

  // A concurrent stop() would destroy these workers, so the broker stops calling wake_workers() before it calls stop().
  for (Worker* worker : idle) run(*worker, [this, worker] { look_for_work(*worker); });
}

// A worker runs one step at a time, so its queue is never full.
void LogCleaner::run(Worker& worker, std::move_only_function<void()> step) {
  if (!background_) {
    worker.progress_at = steady_clock::now();
    return step();
  }
  MutexLock lock(workers_mutex_);
  if (stopping_) return;  // the worker may already be destroyed
  worker.progress_at = steady_clock::now();
  [[maybe_unused]] const bool taken = worker.pool->submit(std::move(step));
}

void LogCleaner::look_for_work(Worker& worker) {
  const auto job = stopping_ ? nullptr : choose_dirtiest_log(worker);
  if (!job) {
    worker.busy = false;
    return;
  }
  worker.job = job;
  log_.info("Beginning cleaning of log {}: offsets {} to {}, {:.0f}% dirty",
            partition_directory(job->log->topic_partition()), job->range.first_dirty, job->range.first_uncleanable,
            100 * job->range.dirty_ratio());
  if (auto ok = job->pass.build_offset_map(); !ok) return finish(job, ok);
  resume(job);
}

LogCleaner::Directory& LogCleaner::directory_at(const std::string& path) {
  MutexLock lock(mutex_);
  return directories_[path];
}

std::optional<log_state::CleaningRange> LogCleaner::dirty_range(Directory& directory, const std::shared_ptr<Log>& log,
                                                                int64_t now_ms) {
  std::optional<Offset> cleaned_to;
  const auto checkpoint = directory.checkpoints.find(log->topic_partition());
  if (checkpoint != directory.checkpoints.end() && checkpoint->second.log.lock() == log)
    cleaned_to = checkpoint->second.cleaned_to;
  const auto summary = log->local().cleanable(cleaned_to.value_or(0));
  if (!summary) return std::nullopt;
  const auto range = log_state::cleaning_range(*summary, cleaned_to, now_ms);
  // Drop an invalid checkpoint now, because it would look valid again after the log has grown past it.
  if (range.checkpoint_invalid) directory.checkpoints.erase(log->topic_partition());
  return log_state::needs_cleaning(*summary, range) ? std::optional(range) : std::nullopt;
}

std::shared_ptr<LogCleaner::Job> LogCleaner::choose_dirtiest_log(Worker& worker) {
  const int64_t now_ms = logs_.wall_ms();
  std::vector<std::pair<double, std::shared_ptr<Log>>> dirty;  // with their dirty ratios
  for (auto& log : logs_.current_logs()) {
    if (!log->local().config()->compact) continue;
    Directory& directory = directory_at(parent_directory(log->dir()));
    {
      MutexLock lock(mutex_);
      const bool unavailable =
          stalled_.contains(&directory) || in_progress_.contains(log->topic_partition()) || uncleanable_.contains(log);
      if (unavailable) continue;
    }

    // Examining a log may wait for its disk, so wake_workers() must be able to see where this worker is.
    worker.progress_at = steady_clock::now();
    worker.directory = &directory;
    MutexLock lock(directory.mutex);
    if (const auto range = dirty_range(directory, log, now_ms))
      dirty.emplace_back(range->dirty_ratio(), std::move(log));
  }

  // The log with the highest dirty ratio comes first. If another worker has taken it meanwhile, try the next.
  std::ranges::stable_sort(dirty, std::greater(), [](const auto& candidate) { return candidate.first; });
  for (const auto& [ratio, log] : dirty) {
    if (!log->local().begin_cleaning()) continue;
    if (auto job = begin_job(worker, log, now_ms)) return job;
    resume_retention(*log);
  }
  return nullptr;
}

// Reads the checkpoint and the segments under one lock, so that a truncation between them invalidates the pass. Returns
// null if the log has changed, or a worker is still cleaning a deleted log with the same name.
std::shared_ptr<LogCleaner::Job> LogCleaner::begin_job(Worker& worker, const std::shared_ptr<Log>& log,
                                                       int64_t now_ms) {
  // The copy of a move would keep a record and miss the tombstone or the abort marker that compaction removes. A move
  // that starts after this check cancels the pass.
  if (logs_.future_of(log->topic_partition()).log) return nullptr;

  const std::string path = parent_directory(log->dir());
  Directory& directory = directory_at(path);
  worker.directory = &directory;
  MutexLock checkpoints(directory.mutex);
  const auto range = dirty_range(directory, log, now_ms);
  if (!range) return nullptr;

  MutexLock lock(mutex_);
  const int threads = std::max(options_.threads, 1);
  constexpr int64_t kIoBytesMin = 4096;
  const CleaningLimits limits{options_.dedupe_buffer_bytes / threads, options_.io_buffer_load_factor,
                              static_cast<size_t>(std::max(options_.io_buffer_bytes / threads / 2, kIoBytesMin))};
  const std::array secret{rng_(), rng_()};
  lock.unlock();

  const auto on_io = [this, &worker](int64_t bytes) { return throttle(worker, bytes); };
  std::shared_ptr<Job> job(
      new Job{worker, log, path, *range, CleaningPass(fs_, log, *range, limits, secret, now_ms, on_io)});
  if (parent_directory(log->dir()) != path) return nullptr;  // a move has completed

  lock.lock();
  return in_progress_.insert(log->topic_partition()).second ? job : nullptr;
}

void LogCleaner::resume(const std::shared_ptr<Job>& job) {
  auto next = job->pass.next();
  if (!next) return finish(job, std::unexpected(next.error()));
  if (!*next) return finish(job, {});

  // The swap is a job in the log's queue. When it has run, the pass continues on this worker's thread.
  CleanedSegment& segment = **next;
  job->log->replace_segments(std::move(segment.old), std::move(segment.cleaned), segment.truncation_count,
                             [weak = weak_from_this(), waiting = std::weak_ptr(job)](Status swapped) {
                               const auto self = weak.lock();
                               const auto held = waiting.lock();
                               if (!self || !held) return;
                               self->run(held->worker, [cleaner = self.get(), held, swapped] {
                                 swapped ? cleaner->resume(held) : cleaner->finish(held, swapped);
                               });
                             });
}

void LogCleaner::finish(const std::shared_ptr<Job>& job, Status result) {
  job->worker.job.reset();

  // A truncation lowers the checkpoint under the same mutex. Either it has already invalidated this pass, or it will
  // lower the checkpoint that is written here.
  {
    Directory& directory = directory_at(job->directory);
    MutexLock checkpoints(directory.mutex);
    if (!job->pass.still_valid()) result = fail(Errc::kCancelled);
    if (result) {
      directory.checkpoints[job->log->topic_partition()] = {job->pass.end(), job->log};
      result = write(job->directory, directory);
    }
    MutexLock lock(mutex_);
    in_progress_.erase(job->log->topic_partition());
  }
  resume_retention(*job->log);

  if (!result) {
    failed(*job, result.error());
    job->worker.busy = false;  // retry at the next wake_workers()
    return;
  }

  exhaustion_logged_ = false;
  report(*job);
  run(job->worker, [this, &worker = job->worker] { look_for_work(worker); });
}

void LogCleaner::report(const Job& job) const {
  const auto totals = job.pass.totals();
  const double seconds = std::chrono::duration<double>(steady_clock::now() - job.begun).count();
  constexpr double kMegabyte = 1 << 20;
  const double read = static_cast<double>(totals.bytes_read) / kMegabyte;
  log_.info("Cleaned log {} up to offset {}: retained {:.1f} of {:.1f} MB and {} of {} records, {:.1f} s, {:.0f} MB/s",
            partition_directory(job.log->topic_partition()), job.pass.end(),
            static_cast<double>(totals.bytes_written) / kMegabyte, read, totals.records_written, totals.records_read,
            seconds, read / std::max(seconds, 1e-6));
}

// finish() calls this when a pass has ended with an error. kCancelled means that the cleaner is stopping or that the
// log has changed under the pass, which needs no report.
void LogCleaner::failed(const Job& job, const Error& error) {
  const std::shared_ptr<Log>& log = job.log;
  if (error.code == Errc::kCancelled || stopping_ || log->local().is_closed_or_offline()) return;

  // A lack of resources is retried, and a disk error takes the log directory offline. Any other error, such as a
  // corrupt batch, would only happen again, so the cleaner gives up this log.
  const std::string name = partition_directory(log->topic_partition());
  switch (error.code) {
    case Errc::kDiskFull:
    case Errc::kTooManyOpenFiles:
      if (!exhaustion_logged_.exchange(true))
        log_.warn("Failed to clean log {}: {}. Will retry", name, error_text(error));
      return;
    case Errc::kIo:
    case Errc::kNotFound:
    case Errc::kPermission:
      log->storage_failed(error, "cleaning log");
      return;
    default:
      break;
  }

  const std::string why =
      fmt::format("{}: {} ({}, {})", job.pass.source_path(), error_text(error), error.what, error.detail);
  log_.warn("Marking log {} in {} as uncleanable until the broker restarts: {}", name, parent_directory(log->dir()),
            why);
  MutexLock lock(mutex_);
  std::erase_if(uncleanable_, [](const auto& entry) { return entry.first.expired(); });
  uncleanable_[log] = why;
}

// Each call reserves a time slot that starts where the previous one ends, and sleeps until its slot starts. A rate
// change discards the backlog, which could be hours long. Returns false if the worker's pass must end.
bool LogCleaner::throttle(Worker& worker, int64_t bytes) {
  worker.progress_at = steady_clock::now();
  constexpr double kNoLimit = 1e15;
  const auto rate_now = [this] { return std::max(1.0, rate_max_.load()); };
  const auto may_continue = [this, &worker] { return !stopping_ && worker.job->pass.still_valid(); };
  const double rate = rate_now();
  if (rate < kNoLimit) {
    steady_clock::time_point begin;
    {
      MutexLock lock(throttle_mutex_);
      if (std::exchange(throttled_rate_, rate) != rate) throttled_until_ = {};
      begin = std::max(steady_clock::now(), throttled_until_);
      const std::chrono::duration<double> cost(static_cast<double>(bytes) / rate);
      throttled_until_ = begin + std::chrono::duration_cast<steady_clock::duration>(cost);
    }

    constexpr std::chrono::milliseconds kSleepMax(100);  // bounds how long stop() waits
    for (auto now = steady_clock::now(); now < begin && may_continue() && rate_now() == rate;
         now = steady_clock::now()) {
      worker.progress_at = now;
      std::this_thread::sleep_for(std::min<steady_clock::duration>(begin - now, kSleepMax));
    }
  }
  return may_continue();
}

// The broker calls this once at startup, right after LogManager::load(). Besides reading the checkpoints, it installs
// the two callbacks through which the logs and the LogManager reach the cleaner.
void LogCleaner::load() {
  for (const auto& directory : logs_.directories()) {
    if (directory.offline) continue;
    const auto stored = read_checkpoint(fs_, directory.path, kCleanerCheckpoint);
    Directory& state = directory_at(directory.path);
    MutexLock lock(state.mutex);

    // A missing or corrupt file yields no entries, so this is a read error. All logs then count as fully dirty. The
    // file may still hold offsets that a later startup can read.
    state.unwritten = !stored;

    // An entry is dropped if its log is gone, is now in another log directory, or ends below the offset. It then
    // describes other records than those in the log.
    for (const auto& [tp, offset] : stored.value_or(log_state::OffsetCheckpoint())) {
      auto log = logs_.find_log(tp);
      if (log && parent_directory(log->dir()) == directory.path && offset <= log->log_end_offset()) {
        state.checkpoints[tp] = {offset, log};
      } else {
        state.unwritten = true;
      }
    }

    // The file is corrected now, because such an offset would look valid again once the log has grown past it.
    if (const Status written = write_if_ahead(directory.path, state); !written) {
      log_.warn("Cannot remove the outdated offsets from {}/{}: {}. Delete this file before the next start",
                directory.path, kCleanerCheckpoint, error_text(written.error()));
    }
  }

  // A log calls this from its job, before it is truncated to `offset`. The offset is 0 if the log is emptied, deleted
  // or moved. `log_dir` is the partition's own directory. An error cancels the operation. Both callbacks hold a weak
  // pointer, because the LogManager outlives the cleaner.
  logs_.before_truncation = [weak = weak_from_this()](const std::string& log_dir, const TopicPartition& tp,
                                                      Offset offset) {
    const auto self = weak.lock();
    return self ? self->lower_checkpoint(log_dir, tp, offset) : Status{};
  };

  // The LogManager calls this in its periodic check for stalled work, to report the logs that failed() has given up.
  logs_.cleaning_error = [weak = weak_from_this()](const std::shared_ptr<Log>& log) -> std::optional<std::string> {
    const auto self = weak.lock();
    if (!self) return std::nullopt;
    MutexLock lock(self->mutex_);
    const auto found = self->uncleanable_.find(log);
    return found == self->uncleanable_.end() ? std::nullopt : std::optional(found->second);
  };
}

Status LogCleaner::lower_checkpoint(const std::string& log_dir, const TopicPartition& tp, Offset offset) {
  const std::string path = parent_directory(log_dir);
  Directory& directory = directory_at(path);
  MutexLock lock(directory.mutex);
  const auto checkpoint = directory.checkpoints.find(tp);
  if (checkpoint != directory.checkpoints.end() && checkpoint->second.cleaned_to > offset) {
    directory.unwritten = true;
    if (offset > 0)
      checkpoint->second.cleaned_to = offset;
    else
      directory.checkpoints.erase(checkpoint);
  }
  return write_if_ahead(path, directory);
}

// Durably replaces the checkpoint file of a log directory if it may have higher offsets than `directory`.
Status LogCleaner::write_if_ahead(const std::string& path, Directory& directory) {
  if (!directory.unwritten) return {};

  // Operators delete logs to free space, so this must work on a full disk. Removing the checkpoint file is safe: it
  // makes all logs fully dirty.
  Status written = write(path, directory);
  if (!written && written.error().code == Errc::kDiskFull) written = fs_.remove(path + "/" + kCleanerCheckpoint);
  if (!written && written.error().code != Errc::kNotFound) return written;
  KZ_RETURN_IF_ERROR(fs_.sync_directory(path));
  directory.unwritten = false;
  return {};
}

Status LogCleaner::write(const std::string& path, Directory& directory) {
  log_state::OffsetCheckpoint entries;
  std::erase_if(directory.checkpoints, [](const auto& checkpoint) { return checkpoint.second.log.expired(); });
  for (const auto& [tp, checkpoint] : directory.checkpoints) entries[tp] = checkpoint.cleaned_to;
  return write_checkpoint(fs_, path, kCleanerCheckpoint, entries);
}

}  // namespace kz::storage
