#include "cmd/server/zookeeper/peer_driver.h"

namespace kz::server {

void PeerDriver::run_effects() {
  if (std::exchange(running_effects_, true)) return;
  while (!effects_.empty()) {
    for (zab::Effect& effect : std::exchange(effects_, {})) {
      if (std::holds_alternative<zab::StartServing>(effect))
        leading_ = peer_->state() == election::ServerState::kLeading;
      if (std::holds_alternative<zab::LeaveRole>(effect)) leading_ = false;
      if (context_.running()) execute_(effect);
    }
  }
  running_effects_ = false;
  if (context_.running()) timer_.arm(peer_->deadline());
}

void PeerDriver::propose(const zk::Proposal& proposal, zk::Effects&) {
  // The peer may have left its role in the middle of a pipeline step.
  if (!peer_->leader() || !peer_->leader()->serving()) return;
  monitor_.proposed(proposal.txn.header.zxid, std::ssize(proposal.payload.bytes()), context_.reactor.now());
  peer_->propose(proposal.txn.header.zxid, proposal.payload, effects_);
}

void PeerDriver::forward(const zk::ForwardedRequest& request, zk::Effects&) {
  if (!peer_->learner()) return;
  peer_->learner()->forward(request, effects_);
}

bool PeerDriver::sync(SessionId session, int32_t cxid, zk::Effects&) {
  if (peer_->leader()) peer_->leader()->sync(session, cxid, effects_);
  if (peer_->learner()) peer_->learner()->sync(session, cxid, {}, effects_);
  return false;
}

bool PeerDriver::revalidate(SessionId session, int32_t timeout_ms, zk::Effects&) {
  if (leading_) return true;
  if (peer_->learner()) peer_->learner()->revalidate(session, timeout_ms, effects_);
  return false;
}

bool PeerDriver::quorum_synced(const zk::QuorumConfig& config) const {
  return peer_->leader() && peer_->leader()->quorum_synced(config);
}

}  // namespace kz::server
