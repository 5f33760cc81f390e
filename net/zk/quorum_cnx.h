// QuorumCnx: the election port. One connection per pair of servers is kept, the one that the larger id opened; each
// peer's queue holds the newest message alone, and the last one sent goes again when a connection comes up.
// A peer that refuses, cannot be routed to or hangs up is reported at once: the election need not wait for it.
// Source: QuorumCnxManager @ 3.8.0.
#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/election/notification.h"
#include "core/zk/config/quorum_config.h"
#include "net/zk/quorum_handshake.h"
#include "net/zk/quorum_tls.h"
#include "net/reactor.h"

namespace kz::net {

// Called on the reactor. The handler outlives the QuorumCnx.
class QuorumCnxHandler {
 public:
  virtual ~QuorumCnxHandler() = default;
  virtual void on_notification(ServerId from, election::Notification notification) = 0;
  virtual void on_peer_reachable(ServerId peer) = 0;
  virtual void on_peer_unreachable(ServerId peer) = 0;
  // None of the own election addresses could be bound, bind_attempts times; it is not tried again. why: the port is its
  // detail.
  virtual void on_election_port_lost(Error why) = 0;
};

struct QuorumCnxOptions {
  ServerId self = 0;
  bool listen_on_all_ips = false;
  bool multi_address = false;
  Duration connect_timeout = ms(5000);     // also of a connection without acknowledgements
  Duration handshake_timeout = ms(10000);  // greeting and authentication of a new connection
  bool keep_alive = false;
  int32_t bind_attempts = 3;  // of the own port, a second apart; 0: without end
  std::shared_ptr<const QuorumTls> tls = std::make_shared<QuorumTls>();
  QuorumSasl sasl;  // inside TLS
  // Several addresses: after how long another is tried too, and a connection without acknowledgements is lost already;
  // 0: never.
  Duration stagger{};
};

// All calls on the reactor's thread.
class QuorumCnx {
 public:
  QuorumCnx(Reactor& reactor, QuorumCnxOptions options, const zk::QuorumConfig& config, QuorumCnxHandler& handler);
  ~QuorumCnx();
  // Binds the own election addresses. An error, its detail the port, is that of the first attempt: others follow.
  Status listen();
  void send(ServerId to, const election::Notification& notification);
  // The members in force and those proposed last: whom to connect to and where to listen from now on. The connection of
  // a server that is in neither ends; it may come back as a stranger, and ask who leads.
  void set_config(const zk::QuorumConfig& config, const zk::QuorumConfig& next);
  // Opens the connections that are missing.
  void connect_all();
  std::vector<ServerId> known_servers() const;  // members, and strangers while they are connected
  struct Impl;

 private:
  std::shared_ptr<Impl> impl_;
};

}  // namespace kz::net
