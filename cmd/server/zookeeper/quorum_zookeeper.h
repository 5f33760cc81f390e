// QuorumZooKeeperServer is one server of an ensemble. It combines the data directory, the election and quorum ports,
// the QuorumPeer state machine and, while it serves clients, a Pipeline. All protocol logic runs on one reactor. The
// log is synced as in the standalone server.
// Source: QuorumPeerMain, QuorumPeer, LeaderZooKeeperServer, FollowerZooKeeperServer @ 3.8.0.
#pragma once
#include "cmd/server/zookeeper/zookeeper.h"

namespace kz::sim {
class ServerView;
}

namespace kz::server {

class QuorumZooKeeperServer {
 public:
  // Recovers, opens the ports and starts leader election. Clients are rejected until there is a leader.
  // `options.server_id` is the myid. The thread and lifetime rules of ZooKeeperServer::start apply.
  static std::expected<std::unique_ptr<QuorumZooKeeperServer>, StartFailure> start(storage::FileSystem& fs,
                                                                                   net::Reactor& reactor,
                                                                                   ZooKeeperOptions options);
  ~QuorumZooKeeperServer();
  QuorumZooKeeperServer(const QuorumZooKeeperServer&) = delete;
  QuorumZooKeeperServer& operator=(const QuorumZooKeeperServer&) = delete;
  void stop();
  uint16_t port() const;
  zk::ServerInfo info(zk::InfoNeeds needs, std::string_view word);  // see ZooKeeperServer::info

 private:
  class Impl;
  friend class sim::ServerView;  // the simulator compares the state of the servers
  explicit QuorumZooKeeperServer(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

// Reads the server id from <dataDir>/myid. The error is one line for the operator.
std::expected<ServerId, std::string> read_myid(storage::FileSystem& fs, const std::string& data_dir);

}  // namespace kz::server
