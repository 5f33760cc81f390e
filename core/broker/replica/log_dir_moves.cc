#include "core/broker/replica/log_dir_moves.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/base/corruption.h"
#include "core/base/error_text.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

constexpr Duration kPause = ms(100);  // before rechecking the quota or retrying the final step

ErrorCode start_move(ReplicaManager& replicas, const std::vector<LogStore::DirInfo>& dirs, const TopicPartition& tp,
                     const std::string& directory) {
  const auto dir = std::ranges::find(dirs, directory, &LogStore::DirInfo::path);
  if (dir == dirs.end()) return ErrorCode::kLogDirNotFound;
  if (dir->offline) return ErrorCode::kKafkaStorageError;
  const auto replica = replicas.find_or_error(tp.topic, tp.partition);
  if (!replica && replica.error() == ErrorCode::kKafkaStorageError) return replica.error();

  const Status started = replicas.store().move_to(tp, directory);
  if (!started && started.error().code == Errc::kOutOfRange) return ErrorCode::kInvalidTopicException;
  // This API keeps the error code that it used before NOT_LEADER_OR_FOLLOWER existed.
  if (!replica) {
    return replica.error() == ErrorCode::kNotLeaderOrFollower ? ErrorCode::kReplicaNotAvailable : replica.error();
  }
  if (started) return ErrorCode::kNone;
  return started.error().code == Errc::kNotFound ? ErrorCode::kReplicaNotAvailable : ErrorCode::kKafkaStorageError;
}

}  // namespace

LogDirMoves::LogDirMoves(LogDirMovesConfig config, ReplicaManager& replicas, Executor& executor, Run run)
    : config_(config),
      replicas_(replicas),
      executor_(executor),
      run_(std::move(run)),
      log_("kafka.server.ReplicaAlterLogDirsThread",
           "ReplicaAlterLogDirsManager on broker " + std::to_string(replicas.self())) {}

LogDirMoves::~LogDirMoves() {
  lifetime_.end();
  executor_.cancel(pause_);
  for (const auto& [tp, move] : moves_) executor_.cancel(move.delay_timer);
}

void LogDirMoves::alter(Destinations destinations, Done done) {
  executor_.post(lifetime_.guard([this, destinations = std::move(destinations), done = std::move(done)]() mutable {
    run_([this, alive = lifetime_.token(), &replicas = replicas_, &executor = executor_,
          destinations = std::move(destinations), done = std::move(done)]() mutable {
      const std::vector<LogStore::DirInfo> dirs = replicas.store().directories();
      std::vector<ErrorCode> codes;
      std::vector<TopicPartition> moving;
      for (const auto& [tp, directory] : destinations) {
        codes.push_back(start_move(replicas, dirs, tp, directory));
        if (codes.back() == ErrorCode::kNone) moving.push_back(tp);
      }
      executor.post([this, alive, moving = std::move(moving)]() mutable {
        if (!alive.expired()) resume_moves(std::move(moving));
      });
      done(std::move(codes));
    });
  }));
}

void LogDirMoves::resume_moves(std::vector<TopicPartition> partitions) {
  executor_.post(lifetime_.guard([this, partitions = std::move(partitions)] {
    for (const TopicPartition& tp : partitions) {
      if (replicas_.store().future_of(tp).log) moves_.try_emplace(tp);
    }
    next();
  }));
}

void LogDirMoves::next() {
  for (auto it = moves_.begin(); it != moves_.end() && busy_ < config_.threads && pause_ == 0;) {
    const auto move = it++;
    if (move->second.busy || move->second.delay_timer != 0) continue;
    if (replicas_.alter_log_dirs_quota().exceeded(executor_.now().mono)) {
      pause_ = executor_.after(kPause, [this] {
        pause_ = 0;
        next();
      });
    } else if (!begin_round(move->first, move->second)) {
      moves_.erase(move);
    }
  }
}

// Returns false if the replica is no longer being moved.
bool LogDirMoves::begin_round(const TopicPartition& tp, Move& move) {
  const std::shared_ptr<Partition> partition = replicas_.find(tp.topic, tp.partition);
  const std::shared_ptr<PartitionLog> copy = replicas_.store().future_of(tp).log;
  if (!partition || !copy || partition->log().offline()) return false;
  move.busy = true;
  ++busy_;
  // Copy at most one second's quota, because the bytes are charged only after the round.
  const int64_t bytes = std::clamp<int64_t>(replicas_.alter_log_dirs_quota().rate(), 1, config_.round_bytes);
  run_([this, tp, partition, copy, bytes, &store = replicas_.store(), now = executor_.now(), &executor = executor_,
        alive = lifetime_.token()] {
    copy_round(partition, copy, store, bytes, now, [this, tp, &executor, alive](const CopyRound& round) {
      executor.post([this, tp, round, alive] {
        if (!alive.expired()) on_round_done(tp, round);
      });
    });
  });
  return true;
}

void LogDirMoves::on_round_done(const TopicPartition& tp, const CopyRound& round) {
  Move& move = moves_.at(tp);
  KZ_ASSERT(move.busy && busy_ > 0);
  move.busy = false;
  --busy_;
  if (round.bytes > 0) replicas_.alter_log_dirs_quota().record(round.bytes, executor_.now().mono);
  if (round.next == CopyRound::Next::kCaughtUp) return finish(tp, move);
  if (round.next == CopyRound::Next::kFailed) handle_failure(tp, move, round.reason);
  if (round.next == CopyRound::Next::kCorrupt) handle_corruption(tp, move, round.reason);
  next();
}

void LogDirMoves::finish(const TopicPartition& tp, Move& move) {
  move.busy = true;
  ++busy_;
  run_([this, tp, bytes = move.last_bytes_max, &store = replicas_.store(), &executor = executor_,
        alive = lifetime_.token()] {
    store.complete_move(tp, bytes, [this, tp, &executor, alive](const Result<bool>& moved) {
      executor.post([this, tp, moved, alive] {
        if (!alive.expired()) on_move_finished(tp, moved);
      });
    });
  });
}

// The move stays in moves_. The next round removes it, unless another move of the replica has started.
void LogDirMoves::on_move_finished(const TopicPartition& tp, const Result<bool>& moved) {
  Move& move = moves_.at(tp);
  KZ_ASSERT(move.busy && busy_ > 0);
  move.busy = false;
  --busy_;

  if (moved && *moved) {
    move = {};
  } else if (moved) {
    // The future log lags too far for the final step. Allow the next attempt a larger lag.
    move.last_bytes_max = std::min(2 * move.last_bytes_max, INT64_MAX / 4);
    delay(tp, move, kPause);
  } else if (is_corruption(moved.error())) {
    handle_corruption(tp, move, moved.error().what);
  } else if (moved.error().code != Errc::kNotFound && moved.error().code != Errc::kCancelled) {
    handle_failure(tp, move, error_text(moved.error()));
  }
  next();
}

void LogDirMoves::handle_failure(const TopicPartition& tp, Move& move, const std::string& reason) {
  const LogStore::FutureLog future = replicas_.store().future_of(tp);
  if (!future.log || future.log->offline()) return;
  if (reason != move.logged_failure) {
    log_.warn("Failed to move {} to {}: {}; retrying. `kz status` lists the segments that cannot be read", tp.text(),
              future.directory, reason);
    move.logged_failure = reason;
  }
  delay(tp, move, config_.backoff);
}

// No retry repairs the log, and a move that never ends would keep its disk space and keep compaction paused.
void LogDirMoves::handle_corruption(const TopicPartition& tp, Move& move, const std::string& reason) {
  const LogStore::FutureLog future = replicas_.store().future_of(tp);
  if (++move.corrupt_attempts < kCorruptAttemptsMax || !future.log) return handle_failure(tp, move, reason);
  log_.error(
      "Canceling the move of {} to {}: {}. The replica stays in {}. Examine its segments with `kz dump-log`, repair it "
      "or replicate it again, and then request the move again",
      tp.text(), future.directory, reason, replicas_.store().directory_of(tp));
  move = {};
  // A move to the current directory deletes the future log. If that fails, the move resumes after the delay.
  run_([tp, &store = replicas_.store()] { (void)store.move_to(tp, store.directory_of(tp)); });
  delay(tp, move, config_.backoff);
}

void LogDirMoves::delay(const TopicPartition& tp, Move& move, Duration time) {
  move.delay_timer = executor_.after(time, [this, tp] {
    moves_.at(tp).delay_timer = 0;
    next();
  });
}

}  // namespace kz::broker
