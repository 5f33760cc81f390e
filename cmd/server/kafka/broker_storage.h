// BrokerStorage: owns a broker's log directories. It locks them, checks meta.properties, loads the logs, and schedules
// retention, flushing, checkpoints and cleaning.
// Source: LogManager.scala, ReplicaManager.scala (checkpoints) @ 3.4.0.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/base/executor.h"
#include "core/base/failure.h"
#include "core/broker/metrics/event_timer.h"
#include "core/broker/partition_election/disk_evidence.h"
#include "core/config/dynamic_config.h"
#include "core/config/retention_history.h"
#include "core/ports/log.h"
#include "storage/disk_pool.h"
#include "storage/fs.h"

namespace kz::server {

class BrokerStorage {
 public:
  // Creates and locks the directories. `seed` is used for the names of deleted partition directories. `on_fatal` is
  // called when the last log directory fails. `embedded_zookeeper` selects the version of meta.properties. Errors are
  // one line for the user.
  static Fallible<std::unique_ptr<BrokerStorage>> open(storage::FileSystem& fs, const config::KafkaConfig& config,
                                                       bool embedded_zookeeper, uint64_t seed,
                                                       std::function<void(const std::string&)> on_fatal);
  ~BrokerStorage();

  LogStore& logs();
  const broker::EventTimer& flushes() const;  // the syncs of all logs
  // Limits the memory for the producer state of all logs. Call it before load().
  void limit_producers(size_t bytes);
  std::string session_file() const;
  // FileLock::identity() of the directory that holds the session file.
  std::string lock_identity() const;
  // The disk threads that appends depend on. Valid between load() and stop().
  std::vector<const storage::DiskPool*> pools() const;

  // Checks meta.properties against ZooKeeper's cluster id and the configured broker id. Returns the stored broker id,
  // or -1 if there is none.
  Fallible<BrokerId> check_identity(const std::string& cluster_id, BrokerId configured);
  // Gives each log directory an id if it has none. Call it after load(), and before write_identity().
  broker::DiskEvidence disk_evidence();
  // Call it when the broker has registered, and ZooKeeper therefore knows which logs are lost.
  Fallible<void> write_identity(const std::string& cluster_id, BrokerId id);
  // Call it before a configuration of a topic or of this broker is applied; see RetentionHistory. Performs no I/O.
  void observe_config(const std::string& entity, config::RetentionHistory::Version version,
                      const config::ConfigMap& values);
  // Call it when the controller begins to delete a topic. Performs no I/O.
  void topic_deleted(const std::string& topic);
  // Opens every log. Call it after the dynamic topic and broker configurations are loaded.
  // `request_bytes_max` is the size of the memory pool for requests that are being processed; 0 means no limit.
  Fallible<void> load(const config::BrokerConfigs& configs, unsigned cores, size_t request_bytes_max);
  // Applies producer.id.expiration.ms and log.cleaner.*. After start_housekeeping(), call it only on the executor.
  void reconfigure(const config::KafkaConfig& config);
  // Starts the periodic tasks. Their timers run on the executor and the work on the threads of each log directory.
  // Call it on the executor.
  void start_housekeeping(Executor& executor);
  // Call it on the executor, before stop().
  void stop_housekeeping();
  // If `clean`, flushes the logs and writes the checkpoints and .kafka_cleanshutdown. Otherwise only waits for disk
  // jobs.
  void stop(bool clean);

 private:
  class Impl;
  explicit BrokerStorage(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace kz::server
