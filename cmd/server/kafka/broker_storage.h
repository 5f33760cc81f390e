// BrokerStorage: a broker's log directories and what happens to them in the course of time: locks, identity, loading,
// retention, flushing, checkpoints. Source: LogManager.scala, ReplicaManager.scala (checkpoints) @ 3.4.0.
#pragma once
#include <expected>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/base/executor.h"
#include "core/config/dynamic_config.h"
#include "core/ports/log.h"
#include "storage/disk_pool.h"
#include "storage/fs.h"

namespace kz::server {

class BrokerStorage {
 public:
  // Creates and locks the directories. seed: for the names of deleted ones. on_fatal: the last directory has failed.
  // Errors are one line for the user.
  static std::expected<std::unique_ptr<BrokerStorage>, std::string> open(
      storage::FileSystem& fs, const broker::KafkaConfig& config, uint64_t seed,
      std::function<void(const std::string&)> on_fatal);
  ~BrokerStorage();

  LogStore& logs();
  std::string session_file() const;
  // FileLock::identity() of the directory that holds the session file.
  std::string lock_identity() const;
  // Before write_identity(): whether a directory has no meta.properties, like a new or an unmounted disk.
  bool has_new_directory() const;
  // After load(): whether every directory was shut down cleanly, and which logs the checkpoints list but are gone.
  bool was_clean() const;
  const std::set<TopicPartition>& vanished_logs() const;
  // The disk threads that appends depend on. After load(), until stop().
  std::vector<const storage::DiskPool*> pools() const;

  // What meta.properties says against ZooKeeper and the configuration; the stored broker id, -1 when there is none.
  std::expected<BrokerId, std::string> check_identity(const std::string& cluster_id, BrokerId configured);
  std::expected<void, std::string> write_identity(const std::string& cluster_id, BrokerId id);
  // Opens every log, after the topics' and the brokers' dynamic configurations are known.
  std::expected<void, std::string> load(const broker::BrokerConfigs& configs, unsigned cores);
  // What logs and the log cleaner follow while they run: producer.id.expiration.ms, log.cleaner.*. Executor thread,
  // once housekeeping has started.
  void follow(const broker::KafkaConfig& config);
  // Timers run on the executor, the work on a disk thread. Executor thread.
  void start_housekeeping(Executor& executor);
  // Executor thread; before stop().
  void stop_housekeeping();
  // clean: flushes, writes checkpoints and .kafka_cleanshutdown; else only lets go.
  void stop(bool clean);

 private:
  class Impl;
  explicit BrokerStorage(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace kz::server
