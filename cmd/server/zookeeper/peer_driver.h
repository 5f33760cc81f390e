// PeerDriver passes input, time and the pipeline's writes to the QuorumPeer state machine. It hands out the resulting
// effects in order and one at a time, even if executing one of them produces more input.
// Owned by the server; all calls on its reactor.
#pragma once
#include "cmd/server/zookeeper/deadline_timer.h"
#include "cmd/server/zookeeper/quorum_monitor.h"
#include "cmd/server/zookeeper/server_context.h"
#include "core/zk/pipeline/reconfig.h"

namespace kz::server {

class PeerDriver final : public zk::Broadcast, private zk::Membership {
 public:
  PeerDriver(ServerContext& context, QuorumMonitor& monitor, std::function<void(zab::Effect&)> execute)
      : context_(context), monitor_(monitor), execute_(std::move(execute)) {}

  // Call it before the first step.
  void set_peer(std::unique_ptr<zab::QuorumPeer> created) { peer_ = std::move(created); }
  bool has_peer() const { return peer_ != nullptr; }
  zab::QuorumPeer& peer() const { return *peer_; }
  void close() { timer_.cancel(); }

  // Invokes input(peer, args..., now, effects) and runs the effects.
  template <class Input, class... Args>
  void step(Input input, const Args&... args) {
    if (!context_.running()) return;
    std::invoke(input, *peer_, args..., context_.reactor.now().mono, effects_);
    run_effects();
  }
  // For a direct call to the peer. What it adds here is executed by the current or the next run_effects().
  zab::Effects& effects() { return effects_; }
  void run_effects();
  // True from a leader's StartServing to its LeaveRole effect. The peer itself may be ahead of its effects.
  bool leading() const { return leading_; }

  // ---- Broadcast ----
  bool assigns_zxids() const override { return leading_; }
  void propose(const zk::Proposal& proposal, zk::Effects& out) override;
  void forward(const zk::ForwardedRequest& request, zk::Effects& out) override;
  bool sync(SessionId session, int32_t cxid, zk::Effects& out) override;
  bool revalidate(SessionId session, int32_t timeout_ms, zk::Effects& out) override;
  const zk::Membership* membership() const override { return leading_ && peer_->leader() ? this : nullptr; }

 private:
  // ---- Membership ----
  const zk::QuorumConfig& config() const override { return peer_->config(); }
  const zk::QuorumConfig& last_seen() const override { return peer_->last_seen(); }
  bool quorum_synced(const zk::QuorumConfig& config) const override;

  ServerContext& context_;
  QuorumMonitor& monitor_;
  std::function<void(zab::Effect&)> execute_;
  std::unique_ptr<zab::QuorumPeer> peer_;
  zab::Effects effects_;
  bool running_effects_ = false;
  bool leading_ = false;
  DeadlineTimer timer_{context_.reactor, [this] { step(&zab::QuorumPeer::on_tick); }};
};

}  // namespace kz::server
