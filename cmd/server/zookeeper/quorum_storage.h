// QuorumStorage executes ZAB's effects on the database, the log and the epoch files, and reports their completion to
// the peer. It tracks what is not yet durable, because a server may vote only with a zxid that survives a crash.
// Source: QuorumPeer.loadDataBase, ZKDatabase.truncateLog @ 3.8.0. Owned by the server; all calls on its reactor.
#pragma once
#include "cmd/server/zookeeper/peer_driver.h"
#include "cmd/server/zookeeper/zk_database.h"

namespace kz::server {

class QuorumStorage {
 public:
  QuorumStorage(ServerContext& context, ZkDatabase& db, PeerDriver& driver, QuorumMonitor& monitor)
      : context_(context), db_(db), driver_(driver), monitor_(monitor) {}

  // Recovers the database and the epochs. On success, epoch of last_zxid <= current_epoch <= accepted_epoch.
  std::expected<zab::QuorumPeer::Durable, StartFailure> recover();
  void close();  // waits for the disk thread

  void execute(zab::WriteAcceptedEpoch& e);
  void execute(zab::WriteCurrentEpoch& e);
  void execute(zab::AppendTxn& e);
  void execute(zab::ApplyTxn& e);
  void execute(zab::TruncateLog& e);
  void execute(zab::SaveSnapshot&) { save_snapshot(); }
  // Replaces the database with the leader's, which is not on disk until SaveSnapshot or make_durable().
  void install_snapshot(std::unique_ptr<zk::Database> database);
  void restore(StagedRestore& staged, Zxid zxid);  // see ZkDatabase::restore
  // Call it whenever this server may have turned from an observer into a follower.
  void catch_up_log();
  // Calls `done` when the log and any snapshot from the leader are durable, and the disk thread is idle.
  void make_durable(std::function<void()> done);

  zab::CommittedLog& committed() { return committed_; }
  Zxid log_base() const { return log_base_; }  // the log on disk has no gap after this zxid

 private:
  // The result of a TRUNC: the reloaded database, or null if an exact truncation was impossible and nothing changed.
  struct Truncation {
    std::unique_ptr<zk::Database> database;
    Zxid base = 0;
    std::string failure;  // not empty after a disk error
  };

  std::expected<int64_t, StartFailure> read_or_create_epoch(const char* name, int64_t fallback);
  Status fill_committed_log(const storage::zk::DataDir::Recovery& recovery);
  Truncation truncate(Zxid zxid);  // on the disk thread
  Status remove_after(Zxid zxid);  // removes log entries and snapshots after `zxid`
  template <class Job, class Done>
  void on_disk(Job job, Done done);
  Status write_snapshot();
  void snapshot_failed(const Error& why);
  void save_snapshot();
  void write_epoch(const char* name, int64_t accepted, int64_t current);
  void on_logged(Zxid zxid);
  void check_durable();
  // An observer with syncEnabled=false does not log the transactions that follow its synchronization.
  bool keeps_log() const { return context_.config.sync_enabled || !driver_.peer().observer(); }

  ServerContext& context_;
  ZkDatabase& db_;
  PeerDriver& driver_;
  QuorumMonitor& monitor_;
  zab::CommittedLog committed_{static_cast<size_t>(std::max<int64_t>(context_.config.commit_log_count, 1))};
  Zxid appended_ = 0, durable_ = 0, log_base_ = 0;
  bool unsaved_snapshot_ = false;  // the database came from a leader and is not on disk
  bool log_is_behind_ = false;     // transactions were applied and not logged (syncEnabled)
  bool disk_busy_ = false;         // a job is running or waits for its retry
  std::function<void()> on_all_durable_;
  Lifetime lifetime_;
  std::unique_ptr<storage::DiskPool> disk_thread_;  // declared last, so that it is destroyed first
};

}  // namespace kz::server
