// LogManager: the log directories of a broker and the logs in them. Source: LogManager.scala @ 3.4.0.
// Order at a start: open() locks the directories, load() opens the logs, then the broker serves; at a stop: shutdown().
// Without shutdown() the next start is an unclean one.
#pragma once
#include <condition_variable>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "core/base/rng.h"
#include "core/ports/log.h"
#include "storage/disk_pool.h"
#include "storage/kafka/checkpoints.h"
#include "storage/kafka/log.h"

namespace kz::storage {

struct LogManagerOptions {
  std::vector<std::string> dirs;  // log.dirs
  LogConfig defaults;             // where config_of is not set
  int64_t producer_expiration_ms = 86'400'000;
  // The clock for creation times and delayed removal; the system's when empty.
  std::function<int64_t()> wall_ms;
  uint64_t seed = 0;       // for the names of deleted directories
  bool background = true;  // false: everything runs in the caller's thread (simulator)
};

// Of each directory. Apart from the options: ZooKeeper, which may say how many, is asked after open().
struct LogThreads {
  int recovery = 0;  // 0: by the cores
  int sync = 1;
  unsigned cores = 1;
};

enum class CheckpointKind : uint8_t { kAll, kRecoveryPoints, kLogStarts, kHighWatermarks };

// Thread-safe after load().
class LogManager final : public LogStore {
 public:
  LogManager(FileSystem& fs, LogManagerOptions options);
  ~LogManager() override;

  // Creates missing directories and locks all. Error: one line for people. A directory that cannot be used is offline;
  // an error only when it is locked by another process, named twice, or none is left.
  std::expected<void, std::string> open();
  // Loads every log, in parallel per directory. config_of is asked for each topic.
  std::expected<void, std::string> load(const LogThreads& threads = {});
  // Clean stop: logs closed, checkpoints and the clean-shutdown marker written, locks released.
  void shutdown();
  // Waits for what logs are doing on disk threads, and these take no more: what comes later runs in its caller's
  // thread, and no log changes its directory.
  void drain();
  // The disk threads of all directories; they live as long as this object.
  std::vector<const DiskPool*> pools() const;

  std::shared_ptr<PartitionLog> find(const TopicPartition& tp) const override;
  std::shared_ptr<Log> find_log(const TopicPartition& tp) const;
  Result<std::shared_ptr<PartitionLog>> get_or_create(const TopicPartition& tp, const LogConfig& config,
                                                      kafka::Uuid topic_id, bool is_new) override;
  Status remove(const TopicPartition& tp) override;
  Result<std::shared_ptr<PartitionLog>> replace_stale(const TopicPartition& tp, kafka::Uuid topic_id) override;
  std::vector<std::shared_ptr<PartitionLog>> all() const override;
  std::string directory_of(const TopicPartition& tp) const override;
  FutureLog future_of(const TopicPartition& tp) const override;
  Status move_to(const TopicPartition& tp, const std::string& directory) override;
  void complete_move(const TopicPartition& tp, int64_t rest_max_bytes,
                std::move_only_function<void(Result<bool>)> done) override;
  Result<Slice> load(const Chain& records) const override;
  std::vector<DirInfo> directories() const override;
  void enforce_retention(Now now) override;
  void flush_dirty(Now now) override;
  void write_checkpoints() override { write_checkpoints(CheckpointKind::kAll); }
  void write_checkpoints(CheckpointKind kind);
  void remove_expired_producers(Now now);
  void set_producer_expiration(int64_t expiration_ms);
  // Files that were renamed for deletion and whose delay is over; the housekeeping calls do it too.
  void remove_due(int64_t wall_ms);
  // How the directory was left: true only when every directory had the clean-shutdown marker.
  bool was_clean() const { return was_clean_; }
  // Partitions that the checkpoint files listed at load() but that had no directory.
  const std::set<TopicPartition>& vanished() const { return vanished_; }
  // FileLock::identity() of the first log directory; empty if it is not locked.
  std::string lock_identity() const;
  std::vector<std::shared_ptr<Log>> current_logs() const;
  int64_t wall_ms() const;
  // LogEnvironment::before_cut of all directories; set before the logs are used, by the cleaner, which is made on them.
  std::function<Status(const std::string& log_dir, const TopicPartition&, Offset)> before_cut;

 private:
  struct Directory {
    std::string path;
    std::unique_ptr<FileLock> lock;
    std::shared_ptr<LogEnvironment> environment;
    std::unique_ptr<DiskPool> pool;       // syncs, snapshots, removals
    std::unique_ptr<DiskPool> slow_lane;  // appends while the disk is slow
    std::atomic<bool> offline{false};
    std::atomic<size_t> log_count{0};
    bool clean = false;
    std::mutex checkpoint_mutex;                     // one writer of its checkpoints at a time
    std::map<std::string, std::string> checkpoints;  // last text written, by name
  };
  struct Entry {
    std::shared_ptr<Log> log;
    Directory* directory = nullptr;
  };
  using Entries = std::unordered_map<TopicPartition, Entry, TopicPartitionHash>;
  struct Due {
    int64_t wall_ms;
    std::move_only_function<void()> job;
  };

  void later(int64_t delay_ms, std::move_only_function<void()> job);
  struct FoundLog {
    std::string name;  // of the directory
    TopicPartition tp;
    bool is_future = false;
  };
  // The logs among the entries of a directory. What was being deleted before the start is deleted later.
  Result<std::vector<FoundLog>> logs_among(const Directory& directory, std::vector<std::string> names);
  std::expected<void, std::string> load_directory(Directory& directory, const LogThreads& threads);
  Result<std::shared_ptr<Log>> load_one(Directory& directory, const std::string& name, const TopicPartition& tp,
                                        const log_state::OffsetCheckpoint& recovery_points,
                                        const log_state::OffsetCheckpoint& log_starts,
                                        const log_state::OffsetCheckpoint& high_watermarks);
  LogConfig config_for(const std::string& topic) const;
  std::vector<std::pair<std::shared_ptr<Log>, Directory*>> logs() const;
  std::vector<std::shared_ptr<Log>> logs_of(const Directory& directory) const;
  void directory_failed(Directory& directory, const std::string& why);
  void load_failed(Directory& directory, const Error& error, std::string_view doing);
  // The same, but for errors that are not the disk's.
  void failed(Directory& directory, const Error& error, const std::string& why);
  Status write_checkpoints(Directory& directory, CheckpointKind kind);
  bool submit(DiskPool& pool, DiskPool::Job job);
  void make_environment(Directory& directory, int sync_threads);
  Entry take(Entries& from, const TopicPartition& tp);  // under mutex_; log null: it is not there
  Result<Entry> create(Directory& directory, const std::string& name, const TopicPartition& tp, const LogConfig& config,
                       kafka::Uuid topic_id);
  Directory* online(const std::string& path) const;
  bool all_online() const;
  Entry unlist(const TopicPartition& tp);  // under create_mutex_; log null: it is not there
  Result<std::string> rename_for_deletion(const Entry& entry);
  // Renames a log that is not in the maps any more, and has it removed after file.delete.delay.ms.
  Status retire(const Entry& entry);
  Result<std::string> settle(const TopicPartition& tp, const Entry& now, const Entry& future);
  void promote_futures();
  std::expected<void, std::string> settle_doubles();
  void checkpoint(Directory& directory, CheckpointKind kind = CheckpointKind::kAll);

  FileSystem& fs_;
  const LogManagerOptions options_;
  log::Logger log_;
  std::vector<std::unique_ptr<Directory>> directories_;  // fixed after open()
  std::atomic<int64_t> producer_expiration_ms_;
  struct Double {
    Entry entry;
    bool is_future;
  };
  std::vector<Double> doubles_;  // second logs of a partition that load() found; guarded by mutex_
  std::set<TopicPartition> vanished_;
  bool was_clean_ = false;
  bool stopped_ = false;
  std::mutex submit_mutex_;
  std::atomic<bool> draining_{false};  // set under submit_mutex_

  mutable std::mutex mutex_;  // what follows; never held while a log works
  Entries logs_;
  Entries futures_;                                                             // of logs that move
  std::unordered_map<TopicPartition, std::string, TopicPartitionHash> wishes_;  // where logs are to be created
  Rng rng_;
  std::mutex due_mutex_;
  std::deque<Due> due_;
  std::mutex create_mutex_;  // one creation or removal at a time; taken before mutex_
};

}  // namespace kz::storage
