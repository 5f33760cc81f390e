#include "core/zab/committed_log.h"

#include <algorithm>

namespace kz::zab {

void CommittedLog::add(Zxid zxid, Slice payload) {
  // Copy the payload, so that a small transaction does not keep a large receive buffer alive.
  txns_.push_back({zxid, payload.detach()});
  if (txns_.size() > count_max_) txns_.pop_front();
}

// Chooses how a learner catches up, using only the transactions in memory. DIFF sends the transactions that the learner
// lacks. TRUNC first makes it discard those after a given zxid. SNAP replaces its database with a snapshot. The caller,
// CatchUp::begin(), may still avoid a snapshot by reading the log on disk.
SyncPlan plan_sync(const CommittedLog& log, Zxid last_processed, Zxid peer_last, bool force_snapshot) {
  SyncPlan plan;  // SNAP, unless a cheaper kind applies
  // A zxid has the epoch in its high 32 bits and a counter in its low 32 bits.
  const bool peer_at_epoch_start = counter_of(peer_last) == 0;
  const Zxid min = log.empty() ? last_processed : log.min();
  const Zxid max = log.empty() ? last_processed : log.max();
  if (force_snapshot) return plan;

  // The learner has exactly the leader's history, so the DIFF is empty.
  if (peer_last == last_processed) {
    plan.kind = SyncPlan::Kind::kDiff;
    plan.zxid = peer_last;
    return plan;
  }

  // The learner has logged proposals beyond the leader's last commit, and must discard them. A zxid with counter 0 only
  // marks the start of an epoch, and is no transaction that could be truncated.
  if (peer_last > max && !peer_at_epoch_start) {
    plan.kind = SyncPlan::Kind::kTrunc;
    plan.zxid = max;
    return plan;
  }

  // The in-memory log does not cover the learner's zxid.
  if (peer_last < min || peer_last > max || log.empty()) return plan;

  // Send the transactions that follow the learner's zxid.
  const auto& txns = log.txns();
  auto next =
      std::lower_bound(txns.begin(), txns.end(), peer_last, [](const LoggedTxn& t, Zxid z) { return t.zxid < z; });
  plan.kind = SyncPlan::Kind::kDiff;
  plan.zxid = max;
  if (next != txns.end() && next->zxid == peer_last) {
    ++next;
  } else if (!peer_at_epoch_start) {
    // The learner has a transaction that was never committed, so it must truncate to the last common zxid. It gets a
    // snapshot instead if the leader's next transaction is of another epoch than the learner's last. That is
    // the rule of Apache's LearnerHandler, which warns that a learner crashes on a TRUNC across an epoch boundary.
    if (next == txns.end() || next == txns.begin() || epoch_of(next->zxid) != epoch_of(peer_last)) {
      plan.kind = SyncPlan::Kind::kSnap;
      return plan;
    }
    plan.kind = SyncPlan::Kind::kTrunc;
    plan.zxid = std::prev(next)->zxid;
  }
  plan.txns.assign(next, txns.end());
  return plan;
}

}  // namespace kz::zab
