// Moves replicas between the log directories of this broker (KIP-113). Each replica is copied in rounds, subject to the
// quota. Up to num.replica.alter.log.dirs.threads replicas are copied at a time, in name order. When the future log has
// nearly caught up, it replaces the current log. A move is retried after an error, but is canceled if it keeps finding
// corrupt data.
// Source: ReplicaAlterLogDirsThread.scala, LocalLeaderEndPoint.scala, ReplicaManager.alterReplicaLogDirs @ 3.4.0.
// Thread rule: construct and destroy it on its executor. All other calls may come from any thread.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/executor.h"
#include "core/base/lifetime.h"
#include "core/base/log.h"
#include "core/broker/replica/log_copy.h"
#include "core/broker/replica/replica_manager.h"

namespace kz::broker {

struct LogDirMovesConfig {
  int32_t threads = 1;            // num.replica.alter.log.dirs.threads: replicas copied at a time
  int64_t round_bytes = 1048576;  // replica.fetch.max.bytes
  Duration backoff = ms(1000);    // replica.fetch.backoff.ms: after an error
};

class LogDirMoves {
 public:
  // Runs a job that blocks on disk I/O on a separate thread. Called on the executor. Jobs that are still queued when
  // this object is destroyed must run while `replicas` is alive.
  using Run = std::function<void(std::move_only_function<void()> job)>;
  LogDirMoves(LogDirMovesConfig config, ReplicaManager& replicas, Executor& executor, Run run);
  ~LogDirMoves();
  LogDirMoves(const LogDirMoves&) = delete;
  LogDirMoves& operator=(const LogDirMoves&) = delete;

  // AlterReplicaLogDirs: the target directory of each replica. `done` gets one error code per entry, in order, on any
  // thread.
  using Destinations = std::vector<std::pair<TopicPartition, std::string>>;
  using Done = std::move_only_function<void(std::vector<kafka::ErrorCode>)>;
  void alter(Destinations destinations, Done done);
  // Continues any unfinished moves of these partitions. Call it when the broker starts hosting them.
  void resume_moves(std::vector<TopicPartition> partitions);

 private:
  // How far the future log may lag when the final step starts; appends are blocked during that step. The limit doubles
  // with each attempt, so the move completes even if the log grows faster than the new disk syncs.
  static constexpr int64_t kLastBytes = 1 << 20;
  // A read that races with a truncation can look corrupt, and a copy that differs from its log may only be outdated.
  static constexpr int kCorruptAttemptsMax = 3;
  struct Move {
    bool busy = false;        // a round is in progress
    TimerId delay_timer = 0;  // delays the next round
    int64_t last_bytes_max = kLastBytes;
    int corrupt_attempts = 0;
    std::string logged_failure;  // a failure that repeats is logged once
  };
  void next();
  bool begin_round(const TopicPartition& tp, Move& move);
  void on_round_done(const TopicPartition& tp, const CopyRound& round);
  void finish(const TopicPartition& tp, Move& move);
  void on_move_finished(const TopicPartition& tp, const Result<bool>& moved);
  void handle_failure(const TopicPartition& tp, Move& move, const std::string& reason);
  void handle_corruption(const TopicPartition& tp, Move& move, const std::string& reason);
  void delay(const TopicPartition& tp, Move& move, Duration time);

  const LogDirMovesConfig config_;
  ReplicaManager& replicas_;
  Executor& executor_;
  const Run run_;
  log::Logger log_;
  std::map<TopicPartition, Move> moves_;
  int32_t busy_ = 0;
  TimerId pause_ = 0;  // pauses all moves while the quota is exceeded
  Lifetime lifetime_;
};

}  // namespace kz::broker
