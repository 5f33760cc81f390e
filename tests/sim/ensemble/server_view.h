// Gives the simulator read-only access to the internals of an ensemble member. Single-threaded.
#pragma once
#include "cmd/server/zookeeper/quorum_zookeeper_impl.h"

namespace kz::sim {

class ServerView {
 public:
  explicit ServerView(const server::QuorumZooKeeperServer& server) : impl_(*server.impl_) {}

  // True if the server accepts reads and writes. False in read-only mode.
  bool serving() const { return impl_.pipeline_ && impl_.peer_->state() != election::ServerState::kLooking; }
  bool leads() const { return serving() && impl_.leading_; }
  bool read_only() const { return impl_.pipeline_ && !serving(); }
  // An opaque token that changes each time the server starts serving.
  const void* service() const { return serving() ? impl_.pipeline_.get() : nullptr; }
  const zk::Database& database() const { return impl_.pipeline_ ? impl_.pipeline_->database() : *impl_.database_; }
  const zk::SessionTracker& sessions() const { return impl_.pipeline_->sessions(); }  // requires serving()
  const zab::CommittedLog& committed() const { return impl_.committed_; }
  const zab::QuorumPeer& peer() const { return *impl_.peer_; }
  zab::Leader* leader() const { return impl_.peer_->leader(); }
  const zab::Learner* learner() const { return impl_.peer_->learner(); }

 private:
  const server::QuorumZooKeeperServer::Impl& impl_;
};

}  // namespace kz::sim
