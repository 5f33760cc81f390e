#include "cmd/server/zookeeper/learner_sync_sender.h"

#include <chrono>

#include "cmd/server/zookeeper/time_slice.h"
#include "core/base/error_text.h"
#include "core/zab/packet.h"
#include "storage/zk/txn_log_reader.h"

namespace kz::server {
namespace {

constexpr Duration kSlicePause = std::chrono::microseconds(300);  // after each time slice while clients are served
constexpr Duration kQueueFullPause = ms(1);                       // while the send queue is full
constexpr size_t kSendStepBytes = 32 * 1024;                      // between clock checks
constexpr size_t kReadBytes = 256 * 1024;                         // log bytes per disk job
constexpr size_t kQueueMax = 8 << 20;                             // unsent bytes per learner

}  // namespace

// Used only by the disk thread while a job runs.
struct LearnerSyncSender::LogReading {
  Zxid last;
  Zxid before;
  std::optional<storage::zk::TxnLogReader> reader;
};

struct LearnerSyncSender::Piece {
  Status status;
  Slice bytes;
  bool last = false;
};

struct LearnerSyncSender::Stream {
  net::LearnerLink& port;
  ConnId link;
  uint64_t generation;
  std::unique_ptr<zk::SnapshotWriter> snapshot;
  std::shared_ptr<LogReading> log;
  Chain deferred_packets;
  size_t queued = 0;  // unsent bytes at the last check
};

LearnerSyncSender::LearnerSyncSender(net::Reactor& reactor, storage::FileSystem& fs, std::string log_dir,
                                     LearnerSyncEvents events)
    : reactor_(reactor), fs_(fs), log_dir_(std::move(log_dir)), events_(std::move(events)) {}

LearnerSyncSender::~LearnerSyncSender() { lifetime_.end(); }

storage::DiskPool& LearnerSyncSender::disk() {
  if (!disk_thread_) disk_thread_ = std::make_unique<storage::DiskPool>("kz-zk-read", 1);
  return *disk_thread_;
}

void LearnerSyncSender::begin_snapshot(net::LearnerLink& port, ConnId link,
                                       std::unique_ptr<zk::SnapshotWriter> writer) {
  auto& stream = streams_[link];
  stream = std::make_unique<Stream>(Stream{port, link, ++generation_, std::move(writer), nullptr, {}, 0});
  schedule_slice(*stream, Duration{0});
}

void LearnerSyncSender::begin_log(net::LearnerLink& port, ConnId link, Zxid after, Zxid before) {
  auto& stream = streams_[link];
  auto log = std::make_shared<LogReading>(LogReading{after, before, std::nullopt});
  stream = std::make_unique<Stream>(Stream{port, link, ++generation_, nullptr, std::move(log), {}, 0});
  logger_.info("Sending the log from 0x{:x} to 0x{:x} to a learner", static_cast<uint64_t>(after),
               static_cast<uint64_t>(before));
  schedule_slice(*stream, Duration{0});
}

Chain* LearnerSyncSender::deferred_packets(ConnId link) {
  const auto it = streams_.find(link);
  return it == streams_.end() ? nullptr : &it->second->deferred_packets;
}

void LearnerSyncSender::search(const storage::zk::LogSearch& search, std::function<void(std::optional<Zxid>)> done) {
  const bool taken =
      disk().run([this, search] { return storage::zk::find_in_log(fs_, log_dir_, search); }, reactor_,
                 lifetime_.guard([this, search, done = std::move(done)](const Result<std::optional<Zxid>>& found) {
                   if (!found)
                     logger_.warn("Cannot find 0x{:x} in the transaction logs in {}: {}",
                                  static_cast<uint64_t>(search.peer_last), log_dir_, error_text(found.error()));
                   done(found ? *found : std::nullopt);
                 }));
  KZ_ASSERT(taken);
}

void LearnerSyncSender::drop(ConnId link) { streams_.erase(link); }

void LearnerSyncSender::clear() { streams_.clear(); }

void LearnerSyncSender::schedule_slice(Stream& stream, Duration delay) {
  auto next = lifetime_.guard([this, link = stream.link, generation = stream.generation] {
    const auto it = streams_.find(link);
    if (it != streams_.end() && it->second->generation == generation) run_time_slice(link);
  });
  if (delay.count() == 0) {
    reactor_.post(std::move(next));
  } else {
    reactor_.after(delay, std::move(next));
  }
}

// Returns true if the send queue has room. Also reports progress if the queue has shrunk.
bool LearnerSyncSender::has_queue_room(Stream& stream) {
  const size_t queued = stream.port.bytes_to_send(stream.link);
  if (queued < stream.queued || queued == 0) events_.on_progress(stream.link);
  stream.queued = queued;
  return queued < kQueueMax;
}

void LearnerSyncSender::run_time_slice(ConnId link) {
  Stream& stream = *streams_.at(link);
  if (!has_queue_room(stream)) return schedule_slice(stream, kQueueFullPause);
  if (stream.snapshot) return send_snapshot_slice(stream);
  read_more(stream);
}

void LearnerSyncSender::send_snapshot_slice(Stream& stream) {
  Buffer buffer;
  bool more = true;
  const int64_t until = steady_ns() + kTimeSlice.count();
  while (more && steady_ns() < until) more = stream.snapshot->step(buffer, kSendStepBytes);
  if (!more) {
    buffer.i32(static_cast<int32_t>(std::string_view(zab::kSnapshotSignature).size()));
    buffer.raw(std::string_view(zab::kSnapshotSignature));
    return finish(stream, Chain(buffer.to_slice()));
  }
  stream.port.send(stream.link, Chain(buffer.to_slice()));
  stream.queued = stream.port.bytes_to_send(stream.link);
  schedule_slice(stream, events_.serving() ? kSlicePause : Duration{0});
}

void LearnerSyncSender::read_more(Stream& stream) {
  auto job = [this, log = stream.log]() -> Piece {
    Buffer out;
    bool last = false;
    const auto read = [&]() -> Status {
      if (!log->reader) {
        KZ_TRY(log->reader, storage::zk::TxnLogReader::open(fs_, log_dir_, log->last + 1));
      }

      while (out.size() < kReadBytes) {
        KZ_TRY(auto txn, log->reader->next());
        // All transactions up to `before` were durable when the stream started, so the log must not end here.
        if (!txn) return fail(Errc::kTruncated, "transaction log", log->before);
        if (txn->zxid >= log->before) {
          last = true;
          return {};
        }
        if (txn->zxid <= log->last) continue;
        log->last = txn->zxid;
        zab::encode_to(out, {zab::PacketType::kProposal, txn->zxid, std::move(txn->payload), std::nullopt});
        zab::encode_to(out, {zab::PacketType::kCommit, txn->zxid, std::nullopt, std::nullopt});
      }
      return {};
    };

    Status status = read();
    return {std::move(status), out.to_slice(), last};
  };

  auto done = lifetime_.guard([this, link = stream.link, generation = stream.generation](const Piece& piece) {
    const auto it = streams_.find(link);
    if (it == streams_.end() || it->second->generation != generation) return;
    Stream& s = *it->second;
    if (!piece.status) {
      logger_.error("Cannot read the transaction logs in {}: {} ({})", log_dir_, piece.status.error().what,
                    error_text(piece.status.error()));
      streams_.erase(it);
      return events_.on_unreadable(link);
    }

    Chain chain(piece.bytes);
    if (piece.last) return finish(s, std::move(chain));
    s.port.send(link, std::move(chain));
    s.queued = s.port.bytes_to_send(link);
    run_time_slice(link);
  });

  KZ_ASSERT(disk().run(std::move(job), reactor_, std::move(done)));
}

void LearnerSyncSender::finish(Stream& stream, Chain last) {
  last.append(std::move(stream.deferred_packets));
  net::LearnerLink& port = stream.port;
  const ConnId link = stream.link;
  streams_.erase(link);
  port.send(link, std::move(last));
  events_.on_progress(link);
}

}  // namespace kz::server
