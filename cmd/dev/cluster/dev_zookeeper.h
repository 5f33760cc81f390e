// DevZooKeeper is one run of a ZooKeeper server of `kz dev`, with its reactor. DevCluster owns it.
#pragma once
#include "cmd/dev/cluster/options.h"
#include "cmd/dev/faults/zookeeper_faults.h"

namespace kz::dev {

// All functions wait for the reactor, so the host must not be paused. After start(), they are thread-safe.
class DevZooKeeper {
 public:
  // The references outlive the server.
  DevZooKeeper(const DevOptions& options, Host& host, RuleSet& rules) : options_(options), host_(host), rules_(rules) {}
  ~DevZooKeeper();

  // `ensemble` is empty for a standalone server. Does not wait for an election.
  Fallible<void> start(ServerId id, uint16_t port, uint16_t metrics_port, const zk::QuorumConfig& ensemble);

  // "standalone", "leader", "follower" or "looking".
  std::string role();
  bool has_session(SessionId session);
  // Returns 0 unless the znode exists and is ephemeral.
  SessionId owner_of(const std::string& path);
  // If this server leads, it proposes the end of the session, as it would after the timeout.
  void expire(SessionId session);

 private:
  // Does nothing unless the server is serving.
  void with_pipeline(const std::function<void(zk::Pipeline&)>& read);

  const DevOptions& options_;
  Host& host_;
  RuleSet& rules_;
  std::optional<ZooKeeperFaults> faults_;
  net::Reactor reactor_{"zookeeper"};
  std::unique_ptr<server::ZooKeeperServer> server_;
};

}  // namespace kz::dev
