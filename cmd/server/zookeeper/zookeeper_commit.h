// GroupCommit appends and syncs transactions in batches, and reports the highest durable zxid. A batch holds the
// transactions of one reactor iteration, or of flushDelay. The sync thread writes it, because any sync can stall. A log
// error is fatal, but a lack of file descriptors is retried. Owned by the server; all calls run on its reactor.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "core/base/lifetime.h"
#include "core/base/log.h"
#include "core/zk/config/config.h"
#include "core/zk/monitoring/metrics.h"
#include "core/zk/pipeline/flush_policy.h"
#include "net/reactor.h"
#include "storage/disk_pool.h"
#include "storage/zk/data_dir.h"

namespace kz::server {

class GroupCommit {
 public:
  GroupCommit(net::Reactor& reactor, storage::zk::DataDir& data_dir, const zk::ZooConfig& config, zk::Metrics& metrics,
              std::function<void(Zxid)> on_durable, std::function<void(const std::string&)> on_failed);
  ~GroupCommit();

  void append(storage::zk::LogRecord record);
  // The next appended record starts a new file.
  void roll() { roll_at_ = pending_.size(); }
  // Writes and syncs all appended records on the calling thread, and closes the log. No callbacks run afterward.
  void stop();
  int64_t slow_syncs() const { return slow_syncs_; }  // syncs slower than fsync.warningthresholdms

 private:
  struct WriteResult {
    Status status;
    Duration took{};
  };
  using Batch = std::vector<storage::zk::LogRecord>;
  static constexpr size_t kNoRoll = SIZE_MAX;

  void schedule();
  void flush();
  size_t take_batch();  // fills writing_; returns the index at which a new file starts, or kNoRoll
  WriteResult write(const Batch& batch, size_t roll_at);
  void write_on_thread(size_t roll_at, Zxid last);
  void finished(const WriteResult& outcome, size_t roll_at, Zxid last);
  void count(const WriteResult& outcome);

  net::Reactor& reactor_;
  storage::zk::DataDir& data_dir_;
  zk::Metrics& metrics_;
  std::function<void(Zxid)> on_durable_;
  std::function<void(const std::string&)> on_failed_;
  zk::FlushPolicy policy_;
  Duration warning_threshold_;
  Batch pending_;
  Batch writing_;
  size_t written_ = 0;  // records of writing_ already appended; used by the writing thread
  std::vector<TimePoint> pending_since_, writing_since_;  // when each record was queued
  TimePoint flush_started_, last_flush_;
  TimerId flush_timer_ = 0, retry_timer_ = 0;
  size_t roll_at_ = kNoRoll;  // index in pending_
  bool scheduled_ = false;
  bool in_flight_ = false;
  bool stopped_ = false;
  int64_t slow_syncs_ = 0;
  Lifetime lifetime_;
  log::Logger logger_{"FileTxnLog"};
  storage::DiskPool sync_thread_;  // declared last, so that it is destroyed first
};

}  // namespace kz::server
