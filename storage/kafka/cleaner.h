// LogCleaner compacts the logs of a broker. Each worker picks the dirtiest eligible log, cleans it (cleaner_pass.h),
// and repeats. Source: LogCleaner.scala, LogCleanerManager.scala @ 3.4.0.
//
// Each log's first dirty offset is stored in cleaner-offset-checkpoint after all cleaned segments are in place. The
// checkpoint is lowered before a log is truncated or deleted. It may be too low but never too high: otherwise a
// tombstone could be removed while the record that it deletes remains.
//
// A worker that waits for a hung disk does not count against log.cleaner.threads. Another one takes its place, and
// leaves that log directory alone.
#pragma once
#include <atomic>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/mutex.h"
#include "core/base/rng.h"
#include "storage/disk_pool.h"
#include "storage/kafka/cleaner_pass.h"
#include "storage/kafka/log_manager.h"

namespace kz::storage {

// The log.cleaner.* settings.
struct CleanerOptions {
  int threads = 1;
  int64_t dedupe_buffer_bytes = 134217728;  // total for all threads, as is io_buffer_bytes
  int64_t io_buffer_bytes = 524288;
  double io_buffer_load_factor = 0.9;
  double io_bytes_per_second_max = 1.7976931348623157E308;  // reads plus writes, total for all threads
  Duration io_wait_max = ms(3000);                          // a worker without progress for this long counts as stalled
  friend bool operator==(const CleanerOptions&, const CleanerOptions&) = default;
};

// Must be owned by a shared_ptr. The LogManager must outlive it. Thread-safe, except for load() and wake_workers().
class LogCleaner : public std::enable_shared_from_this<LogCleaner> {
 public:
  // `seed` keys the offset map's hash and must be unpredictable to producers. If `background` is false, all work runs
  // in the caller's thread.
  LogCleaner(FileSystem& fs, LogManager& logs, const CleanerOptions& options, uint64_t seed, bool background = true);
  ~LogCleaner();
  // Reads the checkpoints. Call it after the logs are loaded and before they are modified.
  void load();
  // Makes every idle worker look for a log to clean, and does not wait for a disk.
  // Call it every log.cleaner.backoff.ms, always from one thread.
  void wake_workers();
  // The I/O rate limit applies immediately. Other options apply from the next wake_workers() or cleaning pass.
  void set_options(const CleanerOptions& options);
  // Aborts the passes in progress and prevents new ones.
  void stop() KZ_EXCLUDES(workers_mutex_);

 private:
  struct Checkpoint {
    Offset cleaned_to = 0;
    std::weak_ptr<Log> log;  // a recreated log with the same name must not inherit the checkpoint
  };
  using Checkpoints = std::map<TopicPartition, Checkpoint>;
  struct Directory {
    Mutex mutex;  // held while the file is written; log jobs lock it, so never wait for a log job while holding it
    Checkpoints checkpoints KZ_GUARDED_BY(mutex);
    bool unwritten KZ_GUARDED_BY(mutex) = false;  // the file may be ahead of `checkpoints`
  };
  struct Job;
  struct Worker {
    std::shared_ptr<Job> job;        // the pass in progress; a reference in the log's queue would form a cycle
    std::unique_ptr<DiskPool> pool;  // one thread; null if background_ is false
    std::atomic<bool> busy{false};
    std::atomic<const Directory*> directory{nullptr};  // the one that it accessed last
    std::atomic<std::chrono::steady_clock::time_point> progress_at{};
  };

  void run(Worker& worker, std::move_only_function<void()> step) KZ_EXCLUDES(workers_mutex_);
  void look_for_work(Worker& worker);
  std::shared_ptr<Job> choose_dirtiest_log(Worker& worker) KZ_EXCLUDES(mutex_);
  Directory& directory_at(const std::string& path) KZ_EXCLUDES(mutex_);
  // Returns nullopt if the log needs no cleaning.
  static std::optional<log_state::CleaningRange> dirty_range(Directory& directory, const std::shared_ptr<Log>& log,
                                                             int64_t now_ms) KZ_REQUIRES(directory.mutex)
      KZ_EXCLUDES(mutex_);
  std::shared_ptr<Job> begin_job(Worker& worker, const std::shared_ptr<Log>& log, int64_t now_ms) KZ_EXCLUDES(mutex_);
  void resume(const std::shared_ptr<Job>& job);
  void finish(const std::shared_ptr<Job>& job, Status result) KZ_EXCLUDES(mutex_);
  void report(const Job& job) const;
  void failed(const Job& job, const Error& error) KZ_EXCLUDES(mutex_);
  bool throttle(Worker& worker, int64_t bytes);
  Status lower_checkpoint(const std::string& log_dir, const TopicPartition& tp, Offset offset);
  Status write_if_ahead(const std::string& path, Directory& directory) KZ_REQUIRES(directory.mutex) KZ_EXCLUDES(mutex_);
  Status write(const std::string& path, Directory& directory) KZ_REQUIRES(directory.mutex) KZ_EXCLUDES(mutex_);

  FileSystem& fs_;
  LogManager& logs_;
  const bool background_;
  log::Logger log_{"kafka.log.LogCleaner"};

  std::atomic<bool> stopping_{false};
  Mutex workers_mutex_;
  std::vector<std::unique_ptr<Worker>> workers_ KZ_GUARDED_BY(workers_mutex_);

  Mutex mutex_ KZ_ACQUIRED_AFTER(workers_mutex_);  // also after Directory::mutex; never held during I/O
  CleanerOptions configured_ KZ_GUARDED_BY(mutex_);
  CleanerOptions options_ KZ_GUARDED_BY(mutex_);  // configured_, clamped to the limits
  Rng rng_ KZ_GUARDED_BY(mutex_);
  std::map<std::string, Directory> directories_ KZ_GUARDED_BY(mutex_);  // by path; entries are never removed
  std::set<const Directory*> stalled_ KZ_GUARDED_BY(mutex_);  // where a worker was stalled at the last wake_workers()
  std::set<TopicPartition> in_progress_ KZ_GUARDED_BY(mutex_);
  std::map<std::weak_ptr<Log>, std::string, std::owner_less<>> uncleanable_ KZ_GUARDED_BY(mutex_);  // with the error

  std::atomic<bool> exhaustion_logged_{false};
  std::atomic<double> rate_max_;
  Mutex throttle_mutex_;
  std::chrono::steady_clock::time_point throttled_until_ KZ_GUARDED_BY(throttle_mutex_);
  double throttled_rate_ KZ_GUARDED_BY(throttle_mutex_) = 0;  // the rate with which throttled_until_ was computed
};

}  // namespace kz::storage
