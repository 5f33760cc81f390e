#include "cmd/server/zookeeper/zookeeper_snapshot.h"

#include <algorithm>
#include <chrono>

#include "cmd/server/zookeeper/time_slice.h"
#include "core/base/error_text.h"
#include "storage/zk/file_names.h"
#include "storage/zk/purge.h"

namespace kz::server {
namespace {

constexpr size_t kSnapshotStepBytes = 16 * 1024;  // between clock checks
constexpr size_t kPieceBytes = 256 * 1024;        // per disk job
constexpr int kPiecesInFlightMax = 4;
constexpr int64_t kSmallBytes = 4 << 20;  // takes a few milliseconds to write

}  // namespace

// A snapshot in progress. Only the disk thread uses `file`.
struct Snapshots::Running {
  explicit Running(zk::Database& database)
      : writer(database.tree, database.sessions, zk::SnapshotWriter::Form::kFile,
               zk::SnapshotWriter::Changes::kExcluded),
        zxid(writer.zxid()) {}
  zk::SnapshotWriter writer;
  Zxid zxid;
  std::string path;
  int64_t started_ns = steady_ns();
  Buffer piece;
  int pieces_in_flight = 0;
  bool slice_scheduled = false;
  bool begun = false;  // the first piece has been submitted
  bool complete = false;
  Status status;  // the first failure
  Done done;
  std::shared_ptr<std::unique_ptr<storage::zk::SnapshotFile>> file =
      std::make_shared<std::unique_ptr<storage::zk::SnapshotFile>>();
};

Snapshots::Snapshots(net::Reactor& reactor, storage::zk::DataDir& data_dir, const zk::ZooConfig& config, Rng& rng,
                     zk::Metrics& metrics)
    : reactor_(reactor),
      data_dir_(data_dir),
      rng_(rng),
      metrics_(metrics),
      snap_count_(std::max<int64_t>(config.snap_count, 2)),
      snap_bytes_(std::clamp<int64_t>(config.snap_size_limit_kb, 0, INT64_MAX / 1024) * 1024),
      purge_keep_(std::max(config.autopurge_snap_retain_count, storage::zk::kSnapshotsKeptMin)),
      purge_interval_h_(config.autopurge_purge_interval_h) {
  reset_counters();
}

Snapshots::~Snapshots() { lifetime_.end(); }

void Snapshots::reset_counters() {
  txns_ = bytes_ = 0;
  txns_due_ = snap_count_ / 2 + rng_.between(0, snap_count_ / 2 - 1);
  bytes_due_ = snap_bytes_ > 1 ? snap_bytes_ / 2 + rng_.between(0, snap_bytes_ / 2 - 1) : INT64_MAX;
}

void Snapshots::recovered(const storage::zk::DataDir::Recovery& recovery, zk::Database& database) {
  logged(recovery.txns, recovery.txn_bytes);
  // A new snapshot would hide a gap in the log from the next recovery.
  if (recovery.txns == 0 || recovery.loss) return;
  if (snapshot_bytes(database.tree) > kSmallBytes) return begin(database);
  const auto written = storage::zk::write_snapshot(data_dir_.fs(), data_dir_.snapshot_dir(), database.tree,
                                                   database.sessions, data_dir_.options().compression);
  if (!written) return failed(database.last_zxid(), written.error());
  logger_.info("Snapshotting: 0x{:x} to {}", database.last_zxid(), *written);
  reset_counters();
}

void Snapshots::failed(Zxid zxid, const Error& why) {
  logger_.error(
      "Cannot write snapshot 0x{:x} in {}: {}. The log is kept, so nothing is lost; will retry at the next snapshot",
      zxid, data_dir_.snapshot_dir(), error_text(why));
}

void Snapshots::logged(int64_t txns, int64_t bytes) {
  txns_ += txns;
  bytes_ += bytes;
}

bool Snapshots::due() const { return txns_ > txns_due_ || bytes_ > bytes_due_; }

void Snapshots::start(zk::Database& database) {
  if (!disk_thread_) disk_thread_ = std::make_unique<storage::DiskPool>("kz-zk-snap", 1);
  running_ = std::make_unique<Running>(database);
  running_->path =
      data_dir_.snapshot_dir() + "/" + storage::zk::snapshot_name(running_->zxid, data_dir_.options().compression);
  logger_.info("Snapshotting: 0x{:x} to {}", running_->zxid, running_->path);
}

void Snapshots::take(zk::Database& database, Done done) {
  cancel();
  start(database);
  running_->done = std::move(done);
  run_time_slice();
}

void Snapshots::begin(zk::Database& database) {
  reset_counters();
  if (running_) {
    logger_.warn("Too busy to snap, skipping");
    return;
  }
  start(database);
  running_->slice_scheduled = true;
  reactor_.post(lifetime_.guard([this, generation = generation_] {
    if (running_ && generation == generation_) run_time_slice();
  }));
}

void Snapshots::run_time_slice() {
  Running& r = *running_;
  r.slice_scheduled = false;
  if (!r.status || r.complete) return;

  const int64_t until = steady_ns() + kTimeSlice.count();
  while (!r.complete && r.piece.size() < kPieceBytes && steady_ns() < until)
    r.complete = !r.writer.step(r.piece, kSnapshotStepBytes);

  if (r.complete || r.piece.size() >= kPieceBytes) {
    ++r.pieces_in_flight;
    auto job = [this, file = r.file, zxid = r.zxid, bytes = std::move(r.piece), first = !std::exchange(r.begun, true),
                last = r.complete]() -> Status {
      if (first) {
        KZ_TRY(*file, storage::zk::SnapshotFile::create(data_dir_.fs(), data_dir_.snapshot_dir(), zxid,
                                                        data_dir_.options().compression));
      }
      // Pieces that were queued behind a failed one must not complete the snapshot.
      if (!*file) return fail(Errc::kCancelled, "snapshot");
      KZ_RETURN_IF_ERROR((*file)->append(bytes.bytes()));
      return last ? (*file)->finish() : Status{};
    };

    auto done = lifetime_.guard([this, last = r.complete, generation = generation_](const Status& status) {
      if (running_ && generation == generation_) written(status, last);
    });
    r.piece = {};
    KZ_ASSERT(disk_thread_->run(std::move(job), reactor_, std::move(done)));
  }

  if (r.complete || r.pieces_in_flight >= kPiecesInFlightMax) return;
  // Pause after each time slice, so that the reactor can serve clients.
  r.slice_scheduled = true;
  reactor_.after(ms(1), lifetime_.guard([this, generation = generation_] {
    if (running_ && generation == generation_) run_time_slice();
  }));
}

void Snapshots::written(const Status& status, bool last) {
  Running& r = *running_;
  --r.pieces_in_flight;
  if (!status && r.status) {
    r.status = status;
    failed(r.zxid, status.error());
  }
  if (!r.status || last) {
    if (r.pieces_in_flight > 0) return;
    if (r.status) {
      logger_.info("Snapshot 0x{:x} written", r.zxid);
      metrics_.add(zk::Basic::kSnapshotTime, (steady_ns() - r.started_ns) / 1'000'000);
    }
    return end(r.status);
  }
  if (!r.slice_scheduled) run_time_slice();
}

void Snapshots::end(const Status& status) {
  ++generation_;
  if (!running_) return;
  const Done done = std::move(running_->done);
  const Result<std::string> path = status ? Result<std::string>(running_->path) : std::unexpected(status.error());
  running_.reset();
  if (done) done(path);
}

void Snapshots::cancel() { end(fail(Errc::kCancelled, "snapshot")); }

void Snapshots::start_purging() {
  if (purge_interval_h_ <= 0) {
    purge_logger_.info("Purge task is not scheduled.");
    return;
  }
  if (!disk_thread_) disk_thread_ = std::make_unique<storage::DiskPool>("kz-zk-snap", 1);
  purge();
}

void Snapshots::purge() {
  const bool taken = disk_thread_->submit([this] {
    purge_logger_.info("Purge task started.");
    const auto report = [this](const std::string& path, const storage::FileInfo&, const Status& removed) {
      removed ? purge_logger_.info("Removing file: {}", path)
              : purge_logger_.error("Failed to remove {}: {}", path, error_text(removed.error()));
    };
    const auto done =
        storage::zk::purge(data_dir_.fs(), data_dir_.log_dir(), data_dir_.snapshot_dir(), purge_keep_, report);
    if (!done) purge_logger_.error("Error occurred while purging: {}", error_text(done.error()));
    purge_logger_.info("Purge task completed.");
  });
  if (!taken) purge_logger_.warn("Too busy to purge, skipping");
  purge_timer_ = reactor_.after(ms(int64_t{3'600'000} * purge_interval_h_), lifetime_.guard([this] { purge(); }));
}

void Snapshots::stop() {
  reactor_.cancel(purge_timer_);
  cancel();
  disk_thread_.reset();
}

}  // namespace kz::server
