// The most recent committed transactions in memory, and the choice between DIFF, TRUNC and SNAP based on them.
// Source: ZKDatabase.addCommittedProposal, LearnerHandler.syncFollower and queueCommittedProposals @ 3.8.0.
#pragma once
#include <deque>
#include <vector>

#include "core/zab/packet.h"

namespace kz::zab {

struct LoggedTxn {
  Zxid zxid = 0;
  Slice payload;  // header, body, digest
};

// Followers keep this log too, because one of them becomes the next leader. Owned by the server; not thread-safe.
class CommittedLog {
 public:
  explicit CommittedLog(size_t count_max = 500) : count_max_(count_max) {}
  void add(Zxid zxid, Slice payload);
  void clear() { txns_.clear(); }
  bool empty() const { return txns_.empty(); }
  Zxid min() const { return txns_.front().zxid; }
  Zxid max() const { return txns_.back().zxid; }
  const std::deque<LoggedTxn>& txns() const { return txns_; }

 private:
  size_t count_max_;
  std::deque<LoggedTxn> txns_;
};

// The packets that a learner receives before NEWLEADER.
struct SyncPlan {
  enum class Kind { kDiff, kTrunc, kSnap } kind = Kind::kSnap;
  Zxid zxid = 0;  // DIFF: the leader's last zxid; TRUNC: the last zxid to keep; SNAP: unused
  // Unless log_before is 0, the transactions between these zxids (both exclusive) are read from the log on disk.
  Zxid log_after = 0;
  Zxid log_before = 0;
  std::vector<LoggedTxn> txns;  // each is sent as PROPOSAL and COMMIT
};

// Limits on concurrent synchronizations. Followers count toward the limits but are never throttled. An observer over
// the limit is disconnected and retries later.
// Source: LearnerSyncThrottler @ 3.8.0.
struct SyncLimits {
  int32_t snapshots_max = 10;
  int32_t diffs_max = 100;
  bool admit(SyncPlan::Kind kind, int64_t in_progress) const {
    return in_progress < (kind == SyncPlan::Kind::kSnap ? snapshots_max : diffs_max);
  }
};

// `peer_last` is the learner's last logged zxid, `last_processed` the leader's last applied zxid.
SyncPlan plan_sync(const CommittedLog& log, Zxid last_processed, Zxid peer_last, bool force_snapshot);

}  // namespace kz::zab
