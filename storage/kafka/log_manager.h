// LogManager owns the log directories of a broker and the logs in them. Source: LogManager.scala @ 3.4.0.
// At startup, open() locks the directories and load() opens the logs. If the broker exits without shutdown(), the next
// startup runs recovery.
#pragma once
#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "core/base/cond_var.h"
#include "core/base/failure.h"
#include "core/base/mutex.h"
#include "core/base/rng.h"
#include "core/ports/log.h"
#include "storage/kafka/kept_set_aside.h"
#include "storage/kafka/log_dir_loader.h"

namespace kz::storage {

// Thread-safe after load().
class LogManager final : public LogStore {
 public:
  LogManager(FileSystem& fs, LogManagerOptions options);
  ~LogManager() override;

  // Creates missing log directories and locks all of them. An unusable directory is marked offline. Returns an error
  // message if a directory is locked by another process or listed twice, or if none is usable.
  Fallible<void> open();
  // Loads all logs, in parallel within each directory. Calls config_of for each topic. Fails without
  // changing a file if a partition has two directories.
  // `queued_bytes_max` limits the clients' batches that wait for the disk of each directory.
  Fallible<void> load(const LogThreads& threads = {}, size_t queued_bytes_max = SIZE_MAX);
  // Closes the logs, writes the checkpoints and the clean shutdown marker, and releases the directory locks.
  void shutdown();
  // Waits for the jobs on the disk threads and stops accepting new ones. Later jobs run in the caller's thread, and
  // moves between log directories no longer complete.
  void drain();
  // Returns the thread pools of all directories. They live as long as this object.
  std::vector<const DiskPool*> pools() const;

  std::shared_ptr<PartitionLog> find(const TopicPartition& tp) const override;
  std::shared_ptr<Log> find_log(const TopicPartition& tp) const KZ_EXCLUDES(mutex_);
  Result<std::shared_ptr<PartitionLog>> get_or_create(const TopicPartition& tp, const LogConfig& config,
                                                      kafka::Uuid topic_id, bool is_new) override;
  Status remove(const TopicPartition& tp) override;
  // Lets the set-aside data of a topic that is being deleted go, which remove() otherwise keeps. Performs no I/O.
  void topic_deleted(const std::string& topic) KZ_EXCLUDES(mutex_);
  std::vector<std::shared_ptr<PartitionLog>> all() const override;
  std::string directory_of(const TopicPartition& tp) const override;
  void reload_configs(const std::optional<std::string>& topic) override;
  FutureLog future_of(const TopicPartition& tp) const override;
  Status move_to(const TopicPartition& tp, const std::string& directory) override;
  void complete_move(const TopicPartition& tp, int64_t rest_max_bytes,
                     std::move_only_function<void(Result<bool>)> done) override;
  Result<Slice> load(const Chain& records) const override;
  std::vector<DirInfo> directories() const override;
  // These three do the work of schedule() for all directories on the calling thread, so that tests can wait for it.
  void enforce_retention(Now now);
  void flush_dirty(Now now);  // log.flush.interval.ms
  void write_checkpoints();   // recovery points, log start offsets, high watermarks
  // Runs the task on the maintenance thread of each directory, except where it is still queued. Does not wait.
  void schedule(Maintenance task, Now now);
  // Logs when a disk stalls or resumes. Does not wait. Call it periodically, always from one thread.
  void watch_disks();
  void set_producer_expiration(int64_t expiration_ms);
  // Limits the memory for the producer state of all logs; see ProducerBudget. Call it before load().
  void limit_producers(size_t bytes) { producer_budget_ = std::make_shared<log_state::ProducerBudget>(bytes); }
  // Removes files that were renamed for deletion and whose delay has elapsed. The periodic tasks also call this.
  void remove_due(int64_t wall_ms);
  // Returns true if every online directory had the clean shutdown marker.
  bool was_clean() const { return was_clean_; }
  // The logs that load() did not find in a directory whose checkpoints list records for them. The checkpoints keep
  // listing them until forget_vanished_logs().
  std::set<TopicPartition> vanished_logs() const;
  void forget_vanished_logs();
  // FileLock::identity() of the first log directory; empty if it is not locked.
  std::string lock_identity() const { return directories_.front()->lock_identity(); }
  std::vector<std::shared_ptr<Log>> current_logs() const KZ_EXCLUDES(mutex_);
  int64_t wall_ms() const { return options_.wall_ms(); }
  // Called before any log is truncated; see LogEnvironment. The cleaner sets it before the logs are used.
  std::function<Status(const std::string& log_dir, const TopicPartition&, Offset)> before_truncation;
  // Returns the error with which the cleaner has given up a log, if any. The cleaner sets it before the logs are used.
  std::function<std::optional<std::string>(const std::shared_ptr<Log>&)> cleaning_error;
  // RetentionGuard sets both before load().
  std::function<void(const std::string& log_dir)> save_retention_history;
  std::function<std::optional<StalledWork>(const TopicPartition&)> outdated_retention;  // of the partition's topic

 private:
  struct Entry {
    std::shared_ptr<Log> log;
    LogDirectory* directory = nullptr;
    bool topic_deleted = false;
  };
  using Entries = std::map<TopicPartition, Entry>;

  // Runs `change` on the thread of `directory`, while no other change of `tp` runs, and waits as LogStore describes.
  // The change may outlive the call. If `may_queue`, it follows unfinished changes of `tp` on their thread instead.
  Status change_log(LogDirectory& directory, const TopicPartition& tp, std::move_only_function<Status()> change,
                    bool may_queue = false) KZ_EXCLUDES(mutex_);
  bool await_change(LogDirectory& directory, const std::function<bool()>& finished) KZ_REQUIRES(mutex_);
  Result<LogDirectory*> choose_directory(const TopicPartition& tp, bool is_new,
                                         const std::set<const LogDirectory*>& tried) const KZ_EXCLUDES(mutex_);
  void request_failed_creations(const LogDirectory& directory, TimePoint now) KZ_EXCLUDES(mutex_);
  // The log is null if it is not found.
  Entry current_entry(const TopicPartition& tp) const KZ_EXCLUDES(mutex_);
  Entry future_entry(const TopicPartition& tp) const KZ_EXCLUDES(mutex_);
  Status cancel_move(const TopicPartition& tp, const LogDirectory* unless_to) KZ_EXCLUDES(mutex_);
  Status remove_future(const TopicPartition& tp) KZ_EXCLUDES(mutex_);  // only in change_log()
  Status create_future(const TopicPartition& tp, LogDirectory& to, const std::string& name);
  void maintain(LogDirectory& directory, Maintenance task, Now now) KZ_EXCLUDES(mutex_);
  void check_stalled_logs(LogDirectory& directory) KZ_EXCLUDES(mutex_);
  LogConfig config_for(const std::string& topic) const;
  void reload_config(Log& log) KZ_EXCLUDES(mutex_, config_mutex_);
  std::vector<std::shared_ptr<Log>> logs_in(const std::string& path) const KZ_EXCLUDES(mutex_);
  void directory_failed(const std::string& path, const std::string& why) KZ_EXCLUDES(mutex_);
  Entry take(Entries& from, const TopicPartition& tp) KZ_REQUIRES(mutex_);  // log is null if not found
  Result<Entry> create(LogDirectory& directory, const std::string& name, const TopicPartition& tp,
                       const LogConfig& config, kafka::Uuid topic_id) KZ_EXCLUDES(mutex_);
  LogDirectory* online(const std::string& path) const;
  bool all_online() const;
  // Only in change_log(). The log is null if it is not found.
  Entry remove_from_maps(const TopicPartition& tp) KZ_EXCLUDES(mutex_);
  std::string name_for_deletion(const TopicPartition& tp) KZ_EXCLUDES(mutex_);
  // Renames a log that is no longer in the maps, and removes its files after file.delete.delay.ms.
  Status schedule_deletion(const Entry& entry) KZ_EXCLUDES(mutex_);
  Result<std::string> promote_future(const TopicPartition& tp, const Entry& now, const Entry& future);
  void delete_needless_futures(std::vector<Entry> extra) KZ_EXCLUDES(mutex_);

  FileSystem& fs_;
  const LogManagerOptions options_;
  log::Logger log_;
  std::vector<std::unique_ptr<LogDirectory>> directories_;  // fixed after open()
  KeptSetAside kept_set_aside_{fs_};
  std::atomic<int64_t> producer_expiration_ms_;
  std::shared_ptr<log_state::ProducerBudget> producer_budget_;
  std::string last_failure_ KZ_GUARDED_BY(mutex_);  // why a directory was taken offline
  bool was_clean_ = false;
  bool stopped_ = false;

  // Held from reading a configuration until a log has it, so that an older one cannot overwrite a newer one.
  Mutex config_mutex_;
  mutable Mutex mutex_;  // never held during log I/O
  Entries logs_ KZ_GUARDED_BY(mutex_);
  Entries futures_ KZ_GUARDED_BY(mutex_);  // future replicas of logs being moved
  // For logs not created yet.
  std::unordered_map<TopicPartition, std::string, TopicPartitionHash> preferred_dirs_ KZ_GUARDED_BY(mutex_);
  bool creation_failed_ KZ_GUARDED_BY(mutex_) = false;  // for lack of resources; see request_failed_creations()
  TimePoint next_creation_request_ KZ_GUARDED_BY(mutex_){};
  Rng rng_ KZ_GUARDED_BY(mutex_);
  // The calls of change_log() whose change has not finished. Those of one partition have the same directory.
  std::multimap<TopicPartition, LogDirectory*> changing_ KZ_GUARDED_BY(mutex_);
  CondVar change_finished_;
};

}  // namespace kz::storage
