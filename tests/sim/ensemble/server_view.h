// Gives the simulator read-only access to the internals of an ensemble member. Single-threaded.
#pragma once
#include "cmd/server/zookeeper/quorum_zookeeper.h"

namespace kz::sim {

class ServerView {
 public:
  explicit ServerView(const server::ZooKeeperServer& server)
      : impl_(dynamic_cast<server::QuorumZooKeeperServer&>(*server.impl_)) {}

  // True if the server accepts reads and writes. False in read-only mode.
  bool serving() const { return impl_.clients_.pipeline() && peer().state() != election::ServerState::kLooking; }
  bool leads() const { return serving() && impl_.driver_.leading(); }
  bool read_only() const { return impl_.clients_.pipeline() && !serving(); }
  // An opaque token that changes each time the server starts serving.
  const void* service() const { return serving() ? impl_.clients_.pipeline() : nullptr; }
  const zk::Database& database() const { return impl_.db_.state(); }
  const zk::SessionTracker& sessions() const { return impl_.clients_.pipeline()->sessions(); }  // requires serving()
  const zab::CommittedLog& committed() const { return impl_.storage_.committed(); }
  const zab::QuorumPeer& peer() const { return impl_.driver_.peer(); }
  zab::Leader* leader() const { return impl_.driver_.peer().leader(); }
  const zab::Learner* learner() const { return impl_.driver_.peer().learner(); }

 private:
  server::QuorumZooKeeperServer& impl_;
};

}  // namespace kz::sim
