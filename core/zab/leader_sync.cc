// Leader: synchronizes a learner (catch_up.h) and then includes it in the broadcast.
// Source: LearnerHandler.syncFollower, Leader.startForwarding @ 3.8.0. Apache starts initLimit after its blocking
// snapshot writes. Here initLimit restarts whenever the learner receives more data.
#include "core/zab/leader.h"

#include <algorithm>

#include "core/base/check.h"

namespace kz::zab {

void Leader::synchronize(LinkId link, Learner& learner, TimePoint now, Effects& out) {
  KZ_ASSERT(learner.acked_epoch && (phase_ == Phase::kSync || phase_ == Phase::kServing));
  // The learner may have to truncate proposals that it acknowledged on an earlier link, so it must ack them again.
  for (Outstanding& o : proposals_) o.acks.erase(learner.info.sid);
  if (const auto plan = catch_up_.begin(link, learner.last_zxid, last_committed_, out))
    send_sync_plan(link, learner, *plan, now, out);
}

void Leader::on_log_found(LinkId link, std::optional<Zxid> common, TimePoint now, Effects& out) {
  const auto it = learners_.find(link);
  const auto plan = catch_up_.on_search_result(link, common, durable_);
  if (it == learners_.end() || phase_ == Phase::kOver || !plan) return;
  it->second.progress = now;
  send_sync_plan(link, it->second, *plan, now, out);
}

void Leader::on_log_unreadable(LinkId link, Effects& out) {
  catch_up_.disable_log_sync();
  drop(link, "cannot read the transaction log; the learner will get a snapshot when it reconnects", out);
}

void Leader::on_progress(LinkId link, TimePoint now) {
  const auto it = learners_.find(link);
  if (it == learners_.end() || it->second.acked_leader) return;
  it->second.progress = now;
  if (phase_ == Phase::kSync && !it->second.observer) started_ = now;
}

void Leader::send_sync_plan(LinkId link, Learner& learner, const SyncPlan& plan, TimePoint now, Effects& out) {
  KZ_ASSERT_MSG(!learner.forwarding, "a learner is synchronized once per link");
  const bool snapshot = plan.kind == SyncPlan::Kind::kSnap;
  const auto in_progress = std::ranges::count_if(learners_, [&](const auto& other) {
    const Learner& l = other.second;
    return l.forwarding && !l.acked_leader && (l.sync == SyncPlan::Kind::kSnap) == snapshot;
  });
  if (learner.observer && !options_.sync_limits.admit(plan.kind, in_progress)) {
    return drop(link, snapshot ? "too many concurrent snapshot syncs" : "too many concurrent diff syncs", out);
  }
  learner.sync = plan.kind;
  catch_up_.send(link, plan, out);
  learner.forwarding = true;
  // A follower also needs the outstanding proposals. An observer receives them when they are committed.
  if (!learner.observer) {
    for (const Outstanding& o : proposals_) {
      send(link, PacketType::kProposal, o.txn.zxid, o.txn.payload, out);
      learner.unacked.emplace_back(o.txn.zxid, now);
    }
  }
  // The learner treats this configuration as committed. That is correct for one proposed in an earlier epoch, which the
  // NEWLEADER acks commit. It is wrong for one proposed by this leader, although Apache sends that too.
  const zk::QuorumConfig& config = serving() ? config_ : last_seen_;
  send(link, PacketType::kNewLeader, make_zxid(epoch_, 0), Slice::copy_of(config.text()), out);
}

}  // namespace kz::zab
