// Leader: client sync requests.
// Apache's leader responds at once if no proposal is outstanding. A paused or partitioned leader may have been replaced
// by then, so a read after the sync can be stale. This leader first confirms its leadership: a quorum must respond to a
// ping, or acknowledge a proposal, that was sent after the sync arrived. Learners echo the zxid of a ping (Learner.ping
// @ 3.8.0), which identifies the round.
// As in Apache, the response follows the commits of earlier proposals and precedes those of later ones, because
// learners match responses to requests by order.
#include <algorithm>

#include "core/base/check.h"
#include "core/zab/leader.h"

namespace kz::zab {

void Leader::begin_sync(WaitingSync sync, Effects& out) {
  // A ping round already in flight was sent before this sync and cannot confirm it.
  const bool idle = syncs_.empty();
  sync.after_zxid = last_proposed_;
  sync.round = round_ + 1;
  KZ_ASSERT(idle || syncs_.back().round <= sync.round);
  syncs_.push_back(sync);
  if (idle) ping_followers(out);
}

void Leader::ping_followers(Effects& out) {
  ++round_;
  for (const auto& [link, l] : learners_) {
    if (l.acked_leader && !l.observer) send(link, PacketType::kPing, round_, std::nullopt, out);
  }
  complete_syncs(out);  // the leader may be a quorum by itself
}

void Leader::on_ping_response(Learner& learner, int64_t round, Effects& out) {
  if (round <= round_) learner.last_ping_round = std::max(learner.last_ping_round, round);
  complete_syncs(out);
}

void Leader::complete_syncs(Effects& out) {
  while (!syncs_.empty()) {
    const WaitingSync& first = syncs_.front();
    if (first.round > round_) return ping_followers(out);
    const auto responders = followers_where([&](const Learner& l) { return l.last_ping_round >= first.round; });
    const bool committed = proposals_.empty() || proposals_.front().txn.zxid > first.after_zxid;
    if (!committed || !has_quorum_or_oracle(responders, true)) return;
    complete_first_sync(out);
  }
}

void Leader::complete_syncs_before(Zxid proposal, Effects& out) {
  while (!syncs_.empty() && syncs_.front().after_zxid < proposal) complete_first_sync(out);
}

void Leader::complete_first_sync(Effects& out) {
  const WaitingSync first = syncs_.front();
  syncs_.pop_front();
  if (first.link == 0) {
    out.emplace_back(Synced{first.session, first.cxid});
  } else {
    send(first.link, PacketType::kSync, 0, std::nullopt, out);
  }
}

}  // namespace kz::zab
