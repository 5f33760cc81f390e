#include "core/zab/catch_up.h"

#include "core/base/planted_bugs.h"

namespace kz::zab {

std::optional<SyncPlan> CatchUp::begin(LinkId link, Zxid learner_last, Zxid last_processed, Effects& out) {
  SyncPlan plan = plan_sync(committed_, last_processed, learner_last, options_.force_snapshot);

  // If the learner is behind the in-memory log, try the log on disk before falling back to a snapshot.
  const bool older = !committed_.empty() && learner_last < committed_.min();
  const bool may_use_disk = options_.log_sync && log_trusted_ && !options_.force_snapshot && learner_last > 0;
  if (plan.kind != SyncPlan::Kind::kSnap || !older || !may_use_disk) return plan;

  searching_[link] = learner_last;
  out.emplace_back(FindInLog{link, learner_last, committed_.min()});
  return std::nullopt;
}

std::optional<SyncPlan> CatchUp::on_search_result(LinkId link, std::optional<Zxid> common, Zxid durable) {
  const auto it = searching_.find(link);
  if (it == searching_.end()) return std::nullopt;
  const Zxid learner_last = it->second;
  searching_.erase(it);
  SyncPlan plan;  // SNAP, unless a cheaper kind applies

  // The committed log may have changed during the search, so it is examined again. The log on disk connects to it only
  // if the oldest in-memory transaction is durable. `common` is empty if the search found no usable starting point.
  const bool reaches = !committed_.empty() && committed_.min() <= durable && learner_last < committed_.min();
  if (!common || !reaches || !log_trusted_) return plan;

  // If the learner has nothing after the common zxid, DIFF is enough. Otherwise it must first truncate to that zxid. A
  // zxid with counter 0 only marks the start of an epoch, and is no transaction that could be truncated.
  if (*common == learner_last || counter_of(learner_last) == 0) {
    plan.kind = SyncPlan::Kind::kDiff;
    plan.zxid = committed_.max();
  } else if (epoch_of(*common) == epoch_of(learner_last)) {
    plan.kind = SyncPlan::Kind::kTrunc;
    plan.zxid = *common;
  } else {
    // SNAP, because Apache's LearnerHandler warns that a learner crashes on a TRUNC across an epoch boundary.
    return plan;
  }

  // The learner gets the missing transactions from the log on disk, and then the whole in-memory log.
  plan.log_after = *common;
  plan.log_before = committed_.min();
  plan.txns.assign(committed_.txns().begin(), committed_.txns().end());
  return plan;
}

void CatchUp::send(LinkId link, const SyncPlan& plan, Effects& out) const {
  if (plan.kind == SyncPlan::Kind::kSnap) {
    out.emplace_back(SendSnapshot{link});
    return;
  }

  const auto packet = [&](PacketType type, Zxid zxid, zk::NullableBytes data) {
    out.emplace_back(SendPacket{link, QuorumPacket{type, zxid, std::move(data), std::nullopt}});
  };
  PacketType first = plan.kind == SyncPlan::Kind::kDiff ? PacketType::kDiff : PacketType::kTrunc;
  if (planted_bugs.skip_trunc) first = PacketType::kDiff;
  packet(first, plan.zxid, std::nullopt);

  if (plan.log_before > 0) out.emplace_back(SendLog{link, plan.log_after, plan.log_before});
  for (const LoggedTxn& txn : plan.txns) {
    packet(PacketType::kProposal, txn.zxid, txn.payload);
    packet(PacketType::kCommit, txn.zxid, std::nullopt);
  }
}

}  // namespace kz::zab
