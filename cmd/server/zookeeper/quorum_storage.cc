#include "cmd/server/zookeeper/quorum_storage.h"

#include <algorithm>

#include "cmd/server/zookeeper/zookeeper_options.h"
#include "core/base/error_text.h"
#include "storage/zk/epoch_files.h"
#include "storage/zk/file_names.h"
#include "storage/zk/log_markers.h"
#include "storage/zk/log_search.h"
#include "storage/zk/txn_log_reader.h"

namespace kz::server {

std::expected<zab::QuorumPeer::Durable, StartFailure> QuorumStorage::recover() {
  KZ_TRY(const auto recovery, db_.recover());
  // No leader can be elected without a server that is a quorum by itself.
  if (recovery.loss && context_.config.quorum.is_quorum({context_.options.server_id}))
    return std::unexpected(*recovery.loss);
  if (const Status filled = fill_committed_log(recovery); !filled) {
    return failure(fmt::format("the logs in {} cannot be read", db_.data_dir().log_dir()), filled.error());
  }
  db_.open_log(recovery, [this](Zxid zxid) { on_logged(zxid); });
  log_base_ = std::max<Zxid>(recovery.snapshot_zxid, 0);

  const int64_t epoch = recovery.last_zxid < 0 ? 0 : zab::epoch_of(recovery.last_zxid);
  KZ_TRY(int64_t current, read_or_create_epoch(storage::zk::kCurrentEpoch, epoch));
  KZ_TRY(const int64_t accepted, read_or_create_epoch(storage::zk::kAcceptedEpoch, epoch));

  // The server stopped after logging transactions of a new epoch but before writing currentEpoch. Having one of them
  // implies that it has the epoch's complete history.
  if (epoch > current && epoch <= accepted) {
    if (const auto wrote =
            storage::zk::write_epoch(context_.fs, db_.data_dir().snapshot_dir(), storage::zk::kCurrentEpoch, epoch);
        !wrote) {
      return failure("currentEpoch cannot be written", wrote.error());
    }
    current = epoch;
  }

  if (epoch > current) {
    return failure(
        fmt::format("The current epoch, {:x}, is older than the last zxid, {}", current, recovery.last_zxid));
  }
  if (accepted < current) {
    return failure(fmt::format("The accepted epoch, {:x} is less than the current epoch, {:x}", accepted, current));
  }
  if (accepted > UINT32_MAX) return failure(fmt::format("The accepted epoch, {:x}, does not fit in a zxid", accepted));

  context_.logger.info("Snapshot loaded, {} transactions replayed, last zxid 0x{:x}, {} znodes, epochs {}/{}",
                       recovery.txns, static_cast<uint64_t>(recovery.last_zxid), db_.state().tree.node_count(),
                       accepted, current);

  Zxid last_zxid = recovery.last_zxid;
  if (recovery.loss) {
    // This server could win an election and make the ensemble lose data (ZOOKEEPER-4882).
    context_.logger.error(
        "{}: this server will not vote until a leader sends it a snapshot. If the other servers cannot elect one, {}",
        recovery.loss->message, recovery.loss->remedy);
    last_zxid = -1;
  }

  appended_ = durable_ = last_zxid;
  return zab::QuorumPeer::Durable{accepted, current, last_zxid};
}

std::expected<int64_t, StartFailure> QuorumStorage::read_or_create_epoch(const char* name, int64_t fallback) {
  const std::string& dir = db_.data_dir().snapshot_dir();
  const auto found = storage::zk::read_epoch(context_.fs, dir, name);
  if (!found) return failure(fmt::format("{}/{} cannot be read", dir, name), found.error());
  if (*found) return **found;
  if (const auto written = storage::zk::write_epoch(context_.fs, dir, name, fallback); !written) {
    return failure(fmt::format("{}/{} cannot be written", dir, name), written.error());
  }
  return fallback;
}

// Loads the latest transactions into the committed log, so that this server can send DIFFs from memory as a leader.
Status QuorumStorage::fill_committed_log(const storage::zk::DataDir::Recovery& recovery) {
  committed_.clear();
  if (recovery.txns == 0) return {};
  KZ_TRY(auto reader,
         storage::zk::TxnLogReader::open(context_.fs, db_.data_dir().log_dir(), recovery.snapshot_zxid + 1));
  int64_t skip = recovery.txns - context_.config.commit_log_count;
  while (true) {
    KZ_TRY(auto txn, reader.next());
    if (!txn) return {};
    if (--skip < 0) committed_.add(txn->zxid, std::move(txn->payload));
  }
}

void QuorumStorage::close() {
  lifetime_.end();
  disk_thread_.reset();
}

// Runs `job` on the disk thread, then done(result) on the reactor. The job has exclusive use of the files: the role
// waits for it and cannot end earlier. A job that runs out of file descriptors is retried.
template <class Job, class Done>
void QuorumStorage::on_disk(Job job, Done done) {
  KZ_ASSERT(!disk_busy_ && !db_.served());
  disk_busy_ = true;
  if (!disk_thread_) disk_thread_ = std::make_unique<storage::DiskPool>("kz-zk-disk", 1);
  auto finished = lifetime_.guard([=, this](std::invoke_result_t<Job> result) {
    if constexpr (std::is_same_v<decltype(result), Status>) {
      if (!result && result.error().code == Errc::kTooManyOpenFiles) {
        context_.reactor.after(ms(100), lifetime_.guard([this, job, done] {
          disk_busy_ = false;
          on_disk(job, done);
        }));
        return;
      }
    }
    disk_busy_ = false;
    done(std::move(result));
    check_durable();
  });
  KZ_ASSERT(disk_thread_->run(std::move(job), context_.reactor, std::move(finished)));
}

void QuorumStorage::make_durable(std::function<void()> done) {
  KZ_ASSERT(!on_all_durable_ && !db_.served());
  on_all_durable_ = std::move(done);
  check_durable();
}

void QuorumStorage::check_durable() {
  if (!on_all_durable_ || disk_busy_) return;
  if (unsaved_snapshot_) return save_snapshot();
  if (durable_ >= appended_) std::exchange(on_all_durable_, nullptr)();
}

void QuorumStorage::execute(zab::WriteAcceptedEpoch& e) {
  KZ_ASSERT(e.epoch > driver_.peer().durable().accepted_epoch);
  write_epoch(storage::zk::kAcceptedEpoch, e.epoch, -1);
}

void QuorumStorage::execute(zab::WriteCurrentEpoch& e) {
  KZ_ASSERT(e.epoch <= driver_.peer().durable().accepted_epoch);
  KZ_ASSERT_MSG(!unsaved_snapshot_, "the history of an epoch is on disk before the epoch is");
  write_epoch(storage::zk::kCurrentEpoch, -1, e.epoch);
}

void QuorumStorage::write_epoch(const char* name, int64_t accepted, int64_t current) {
  on_disk(
      [this, name, epoch = std::max(accepted, current)] {
        return storage::zk::write_epoch(context_.fs, db_.data_dir().snapshot_dir(), name, epoch);
      },
      [this, name, accepted, current](const Status& written) {
        if (!written)
          return context_.fatal(fmt::format("cannot write {} in {}: {}", name, db_.data_dir().snapshot_dir(),
                                            error_text(written.error())));
        driver_.step(&zab::QuorumPeer::on_epoch_written, accepted, current);
      });
}

void QuorumStorage::execute(zab::AppendTxn& e) {
  KZ_ASSERT_MSG(!unsaved_snapshot_, "the log continues a snapshot that is on disk");
  appended_ = e.zxid;
  if (keeps_log()) return db_.append(e.zxid, std::move(e.payload));
  log_is_behind_ = true;
  context_.reactor.post(lifetime_.guard([this, zxid = e.zxid] { on_logged(zxid); }));
}

void QuorumStorage::on_logged(Zxid zxid) {
  durable_ = zxid;
  monitor_.durable(zxid, context_.reactor.now());
  driver_.step(&zab::QuorumPeer::on_durable, zxid);
  check_durable();
}

void QuorumStorage::execute(zab::ApplyTxn& e) {
  KZ_ASSERT(!db_.served() && !disk_busy_);
  if (const auto applied = db_.state().replay(e.txn.payload); !applied)
    context_.fatal(fmt::format("transaction 0x{:x} cannot be read", static_cast<uint64_t>(e.txn.zxid)));
}

void QuorumStorage::execute(zab::TruncateLog& e) {
  context_.logger.warn("Truncating log to get in sync with the leader 0x{:x}", static_cast<uint64_t>(e.zxid));
  db_.snapshots().cancel();
  on_disk([this, zxid = e.zxid, behind = log_is_behind_] { return behind ? Truncation{} : truncate(zxid); },
          [this, zxid = e.zxid](Truncation done) {
            if (!done.failure.empty()) return context_.fatal(done.failure);
            if (!done.database) {
              context_.logger.warn("Cannot truncate exactly to zxid 0x{:x}; requesting a snapshot instead",
                                   static_cast<uint64_t>(zxid));
              return driver_.step(&zab::QuorumPeer::on_truncated, false, db_.state().last_zxid());
            }
            db_.replace(std::move(done.database));
            log_base_ = done.base;
            appended_ = durable_ = db_.state().last_zxid();
            unsaved_snapshot_ = true;  // transactions up to NEWLEADER are applied without being logged
            driver_.step(&zab::QuorumPeer::on_truncated, true, db_.state().last_zxid());
          });
}

// Truncates only if the remaining data ends exactly at `zxid`. This server may have acknowledged the earlier
// transactions, so it must not lose them. An exact truncation is impossible before the first snapshot, or at a zxid
// that only a later snapshot covers.
QuorumStorage::Truncation QuorumStorage::truncate(Zxid zxid) {
  Truncation out;
  const std::string& dir = db_.data_dir().snapshot_dir();
  const auto snapshots = storage::zk::list_by_zxid(context_.fs, dir, storage::zk::kSnapshotPrefix);
  if (!snapshots) {
    out.failure = fmt::format("{} cannot be listed: {}", dir, error_text(snapshots.error()));
    return out;
  }

  if (snapshots->empty() || snapshots->front().zxid > zxid) return out;
  const bool at_snapshot = std::ranges::any_of(*snapshots, [zxid](const auto& s) { return s.zxid == zxid; });
  const auto logged = storage::zk::last_logged(context_.fs, db_.data_dir().log_dir(), zxid);
  if (!at_snapshot && zab::counter_of(zxid) != 0 && (!logged || *logged != zxid)) return out;

  if (const Status truncated = remove_after(zxid); !truncated) {
    out.failure =
        fmt::format("the log in {} cannot be truncated: {}", db_.data_dir().log_dir(), error_text(truncated.error()));
    return out;
  }

  auto database = std::make_unique<zk::Database>(tree_options(context_.config));
  const auto recovery = db_.data_dir().recover(*database);
  if (!recovery || recovery->last_zxid > zxid) {
    out.failure =
        recovery ? fmt::format("the log in {} was not truncated", db_.data_dir().log_dir()) : recovery.error().message;
    return out;
  }

  if (recovery->loss) {
    out.failure = recovery->loss->message + "; start the server again, so that it gets a snapshot from the leader";
    return out;
  }

  out.database = std::move(database);
  out.base = recovery->snapshot_zxid;
  return out;
}

Status QuorumStorage::remove_after(Zxid zxid) {
  KZ_RETURN_IF_ERROR(db_.data_dir().log().close());
  KZ_RETURN_IF_ERROR(
      storage::zk::unmark_logs_after(context_.fs, db_.data_dir().snapshot_dir(), db_.data_dir().log_dir(), zxid));
  const auto truncated = storage::zk::truncate_logs(context_.fs, db_.data_dir().log_dir(), zxid);
  if (!truncated && truncated.error().code != Errc::kNotFound) return truncated;
  return storage::zk::set_aside_snapshots(context_.fs, db_.data_dir().snapshot_dir(), zxid);
}

void QuorumStorage::install_snapshot(std::unique_ptr<zk::Database> database) {
  KZ_ASSERT(!disk_busy_);
  db_.replace(std::move(database));
  unsaved_snapshot_ = true;
}

void QuorumStorage::restore(StagedRestore& staged, Zxid zxid) {
  db_.restore(staged, zxid);
  log_base_ = zxid;
}

Status QuorumStorage::write_snapshot() {
  KZ_RETURN_IF_ERROR(storage::zk::write_snapshot(context_.fs, db_.data_dir().snapshot_dir(), db_.state().tree,
                                                 db_.state().sessions, db_.data_dir().options().compression));
  return {};
}

void QuorumStorage::snapshot_failed(const Error& why) {
  context_.fatal(fmt::format("cannot write a snapshot in {}: {}", db_.data_dir().snapshot_dir(), error_text(why)));
}

// Writes on the disk thread. The database is not used meanwhile: the learner waits and no clients are served.
void QuorumStorage::save_snapshot() {
  on_disk(
      [this]() -> Status {
        // Logged transactions after the snapshot's zxid have diverged from the leader.
        KZ_RETURN_IF_ERROR(remove_after(db_.state().last_zxid()));
        KZ_RETURN_IF_ERROR(write_snapshot());
        // The snapshot replaces any log that was missing.
        return storage::zk::unmark_absent_logs(context_.fs, db_.data_dir().snapshot_dir(), db_.data_dir().log_dir());
      },
      [this](const Status& status) {
        if (!status) return snapshot_failed(status.error());
        unsaved_snapshot_ = log_is_behind_ = false;
        log_base_ = appended_ = durable_ = db_.state().last_zxid();
        driver_.step(&zab::QuorumPeer::on_snapshot_saved);
      });
}

// When an observer without a log becomes a voter, its log restarts after a new snapshot. The snapshot is written
// synchronously, because the next transaction or vote depends on it. The blocked clients are about to be disconnected.
void QuorumStorage::catch_up_log() {
  if (!log_is_behind_ || !keeps_log()) return;
  if (const Status written = write_snapshot(); !written) return snapshot_failed(written.error());
  log_is_behind_ = false;
  log_base_ = db_.state().last_zxid();
}

}  // namespace kz::server
