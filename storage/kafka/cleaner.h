// LogCleaner: keeps the compacted logs of a broker short. Each worker takes the dirtiest log that is worth it, cleans
// it (cleaner_pass.h), and looks for the next one. Source: LogCleaner.scala, LogCleanerManager.scala @ 3.4.0.
// How far a log is clean is in cleaner-offset-checkpoint of its directory, written when all new segments are in place.
// Before records are cut off or a log is deleted, its entry follows: it may be too low at any time, never too high, or
// a tombstone would go while what it deletes stays.
#pragma once
#include <atomic>
#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "core/base/rng.h"
#include "storage/disk_pool.h"
#include "storage/kafka/cleaner_pass.h"
#include "storage/kafka/log_manager.h"

namespace kz::storage {

// log.cleaner.*
struct CleanerOptions {
  int threads = 1;
  int64_t dedupe_buffer_bytes = 134217728;  // of all threads, as the next one
  int64_t io_buffer_bytes = 524288;
  double io_buffer_load_factor = 0.9;
  double io_bytes_per_second_max = 1.7976931348623157E308;  // read and written, by all threads
  friend bool operator==(const CleanerOptions&, const CleanerOptions&) = default;
};

// Owned by a shared_ptr; the manager outlives it. Thread-safe but for load() and turn().
class LogCleaner : public std::enable_shared_from_this<LogCleaner> {
 public:
  // seed: nobody who writes records may guess it. background false: everything runs in the caller's thread.
  LogCleaner(FileSystem& fs, LogManager& logs, const CleanerOptions& options, uint64_t seed, bool background = true);
  ~LogCleaner();
  // Reads the checkpoints: when the logs are loaded and nobody changes them yet.
  void load();
  // Has every idle worker look for work; from one thread, each log.cleaner.backoff.ms.
  void turn();
  // From the next turn and the next cleaning on; the rate at once.
  void set_options(const CleanerOptions& options);
  // What is under way ends soon, unfinished, and nothing begins any more.
  void stop();

 private:
  struct Mark {
    Offset cleaned_to = 0;
    std::weak_ptr<Log> log;  // another one of the same name has nothing to do with it
  };
  using Marks = std::map<TopicPartition, Mark>;
  struct Job;
  struct Worker {
    std::shared_ptr<Job> job;        // while its log changes: what waits in a log's queue does not keep the log
    std::unique_ptr<DiskPool> pool;  // of one thread; none without background
    std::atomic<bool> busy{false};
  };

  void run(Worker& worker, std::move_only_function<void()> step);
  void look_for_work(Worker& worker);
  std::shared_ptr<Job> choose(Worker& worker);
  void go_on(const std::shared_ptr<Job>& job);
  void finish(const std::shared_ptr<Job>& job, Status result);
  void report(const Job& job) const;
  void failed(const std::shared_ptr<Log>& log, const Error& error);
  bool pace(int64_t bytes);
  Status lower(const std::string& log_dir, const TopicPartition& tp, Offset offset);
  Status write(const std::string& directory);  // under mutex_

  FileSystem& fs_;
  LogManager& logs_;
  const bool background_;
  log::Logger log_{"kafka.log.LogCleaner"};

  std::atomic<bool> stopping_{false};
  std::mutex workers_mutex_;
  std::vector<std::unique_ptr<Worker>> workers_;

  std::mutex mutex_;  // what follows; a log's job may wait for it, so it waits for none
  CleanerOptions configured_;
  CleanerOptions options_;  // the same within bounds
  Rng rng_;
  std::map<std::string, Marks> marks_;  // by directory
  std::set<std::string> unwritten_;     // directories whose checkpoint may say more than their marks
  std::set<TopicPartition> in_progress_;
  std::set<std::weak_ptr<Log>, std::owner_less<>> uncleanable_;

  std::atomic<bool> told_of_shortage_{false};
  std::atomic<double> rate_max_;
  std::mutex pace_mutex_;
  std::chrono::steady_clock::time_point paid_until_;
  double paid_rate_ = 0;  // by which that was reckoned
};

}  // namespace kz::storage
