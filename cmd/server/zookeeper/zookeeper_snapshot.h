// Snapshots takes the snapshots of a running server and purges old files. A snapshot is due after a randomized number
// of transactions or bytes, so that the servers of an ensemble do not all take one at once. The reactor serializes the
// tree in short time slices, and a disk thread compresses and writes it. Each snapshot is the state at one zxid.
// Source: SyncRequestProcessor.shouldSnapshot, DatadirCleanupManager @ 3.8.0.
// Owned by the server; all calls on its reactor.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/base/lifetime.h"
#include "core/base/log.h"
#include "core/base/rng.h"
#include "core/zk/config/config.h"
#include "core/zk/monitoring/metrics.h"
#include "core/zk/tree/database.h"
#include "net/reactor.h"
#include "storage/disk_pool.h"
#include "storage/zk/data_dir.h"

namespace kz::server {

class Snapshots {
 public:
  Snapshots(net::Reactor& reactor, storage::zk::DataDir& data_dir, const zk::ZooConfig& config, Rng& rng,
            zk::Metrics& metrics);
  ~Snapshots();

  // Call after recovery. If transactions were replayed, takes a snapshot, because operators expect one from each start
  // for backups. A small snapshot is complete on return.
  void recovered(const storage::zk::DataDir::Recovery& recovery, zk::Database& database);
  void logged(int64_t txns, int64_t bytes);
  // Returns true if a snapshot is due. The caller then rolls the log and calls begin().
  bool due() const;
  // Resets the counters and starts a snapshot, unless the previous one is still being written.
  void begin(zk::Database& database);
  // Takes a snapshot for a backup, in place of any that is in progress. `done` gets the path of the durable file.
  using Done = std::function<void(const Result<std::string>& path)>;
  void take(zk::Database& database, Done done);
  // Abandons an unfinished snapshot. Call it before the database is replaced.
  void cancel();
  // Purges now and then at every autopurge.purgeInterval.
  void start_purging();
  // Abandons an unfinished snapshot and waits for the disk thread.
  void stop();

 private:
  struct Running;
  void reset_counters();
  void start(zk::Database& database);
  void run_time_slice();
  void end(const Status& status);  // releases running_ and calls its Done
  void written(const Status& status, bool last);
  void failed(Zxid zxid, const Error& why);
  void purge();

  net::Reactor& reactor_;
  storage::zk::DataDir& data_dir_;
  Rng& rng_;
  zk::Metrics& metrics_;
  int64_t snap_count_;
  int64_t snap_bytes_;
  int purge_keep_;
  int32_t purge_interval_h_;
  int64_t txns_ = 0, bytes_ = 0;
  int64_t txns_due_ = 0, bytes_due_ = 0;
  std::unique_ptr<Running> running_;
  uint64_t generation_ = 0;  // identifies running_, so that completions of a canceled snapshot are ignored
  TimerId purge_timer_ = 0;
  Lifetime lifetime_;
  log::Logger logger_{"ZooKeeperServer"};
  log::Logger purge_logger_{"DatadirCleanupManager"};
  std::unique_ptr<storage::DiskPool> disk_thread_;  // created for the first snapshot or purge
};

}  // namespace kz::server
