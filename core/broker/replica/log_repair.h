// LogRepair decides what a follower fetches before it rejoins the ISR, to find what leader epochs cannot reveal.
// 1. It fetches the records that are missing from each gap in its log.
// 2. It compares its last batch with the leader's. If they differ, as after ZooKeeper went back in time and an epoch
//    was used twice, a binary search finds the first batch that differs.
// Each step is an ordinary replica fetch, so the leader may be Apache's. What the leader cannot confirm or refute is
// kept. Performs no I/O.
#pragma once
#include <optional>
#include <vector>

#include "core/ports/log.h"

namespace kz::broker {

class LogRepair {
 public:
  // `epoch` is the leader's. The log must not be appended to or truncated during the repair.
  LogRepair(const PartitionLog& log, LeaderEpoch epoch);

  bool done() const { return !filling_gap() && matches_below_ >= differs_from_; }
  bool filling_gap() const { return !gaps_.empty(); }
  // The parameters of the next fetch. The offset is below the log end offset, so the leader does not take the follower
  // for more up to date than an ordinary fetch would show it to be.
  Offset fetch_offset() const;
  LeaderEpoch last_fetched_epoch() const { return last_fetched_epoch_; }

  // The outcomes of a fetch.
  void on_gap_filled(Offset next_offset);         // the result of PartitionLog::fill_gap()
  void on_batches(Bytes own, Bytes from_leader);  // both start with the batch at fetch_offset(), if there is one
  void skip();                                    // the leader has no record at fetch_offset()

  // The offset of the first batch that is known to differ from the leader's.
  std::optional<Offset> divergence() const { return diverged_ ? std::optional(differs_from_) : std::nullopt; }

 private:
  LeaderEpoch epoch_;
  LeaderEpoch last_fetched_epoch_;
  std::vector<LogGap> gaps_;  // what remains to be fetched
  Offset matches_below_;
  Offset differs_from_;  // the end of the search, unless `diverged_`
  bool diverged_ = false;
};

}  // namespace kz::broker
