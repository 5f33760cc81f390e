// QuorumCnx manages the connections on the election port. Each pair of servers keeps one connection, which the server
// with the larger ID opens. Only the newest message for a peer is queued, and the last message sent is repeated on a
// new connection. An unreachable or disconnected peer is reported immediately, so that the election need not wait for
// it.
// Source: QuorumCnxManager @ 3.8.0.
#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/zk/config/quorum_config.h"
#include "core/zk_election/notification.h"
#include "net/reactor.h"
#include "net/zk/quorum_handshake.h"
#include "net/zk/quorum_tls.h"

namespace kz::net {

// Called on the reactor's thread. The handler must outlive the QuorumCnx.
class QuorumCnxHandler {
 public:
  virtual ~QuorumCnxHandler() = default;
  virtual void on_notification(ServerId from, election::Notification notification) = 0;
  virtual void on_peer_reachable(ServerId peer) = 0;
  virtual void on_peer_unreachable(ServerId peer) = 0;
  // Called when none of this server's election addresses could be bound in bind_attempts attempts. There are no more
  // retries. `why.detail` is the port.
  virtual void on_election_port_lost(Error why) = 0;
};

struct QuorumCnxOptions {
  ServerId self = 0;
  bool listen_on_all_ips = false;
  bool multi_address = false;
  Duration connect_timeout = ms(5000);     // also limits how long sent data may stay unacknowledged
  Duration handshake_timeout = ms(10000);  // for the initial message and authentication
  bool keep_alive = false;
  int32_t bind_attempts = 3;  // attempts to bind the election port, one second apart; 0 = unlimited
  std::shared_ptr<const QuorumTls> tls = std::make_shared<QuorumTls>();
  QuorumSasl sasl;  // runs after the TLS handshake
  // For peers with several addresses: the delay before the next address is tried in parallel. It also replaces
  // connect_timeout as the limit for unacknowledged data. 0 disables both.
  Duration stagger{};
};

// Use it only on the reactor's thread.
class QuorumCnx {
 public:
  QuorumCnx(Reactor& reactor, QuorumCnxOptions options, const zk::QuorumConfig& config, QuorumCnxHandler& handler);
  ~QuorumCnx();
  // Binds this server's election addresses. Returns the result of the first attempt, with the port in Error::detail,
  // and retries in the background after a failure.
  Status listen();
  void send(ServerId to, const election::Notification& notification);
  // Updates the peers and the listen addresses from the current and the last proposed configuration. The connection to
  // a server that is in neither is closed. That server may reconnect as a non-member to find the leader.
  void set_config(const zk::QuorumConfig& config, const zk::QuorumConfig& next);
  // Connects to all members that have no connection.
  void connect_all();
  std::vector<ServerId> known_servers() const;  // members and connected non-members
  struct Impl;

 private:
  std::shared_ptr<Impl> impl_;
};

}  // namespace kz::net
