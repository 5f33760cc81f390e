// A fixture of three servers with election ports on loopback, which tests start individually.
#pragma once
#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "net/zk/quorum_cnx.h"
#include "tests/unit/net/socket_client.h"
#include "tests/unit/net/unused_port.h"

namespace kz::net::test {

inline election::Notification vote(ServerId leader, int64_t round) {
  election::Notification n;
  n.vote = {leader, 5, round, 1};
  return n;
}

// One server's election port and the events that it has reported.
struct ElectionPeer final : QuorumCnxHandler {
  void on_notification(ServerId from, election::Notification n) override {
    heard.emplace_back(from, n.vote.election_epoch);
  }
  void on_peer_reachable(ServerId peer) override { states.push_back("+" + std::to_string(peer)); }
  void on_peer_unreachable(ServerId peer) override { states.push_back("-" + std::to_string(peer)); }
  void on_election_port_lost(Error why) override { lost = why; }
  bool has(const std::string& state) const { return std::ranges::find(states, state) != states.end(); }

  std::vector<std::pair<ServerId, int64_t>> heard;
  std::vector<std::string> states;
  Error lost;
  std::unique_ptr<QuorumCnx> cnx;
};

struct QuorumCnxFixture {
  QuorumCnxFixture() {
    reactor.start_thread();
    for (ServerId id = 1; id <= 3; ++id) {
      zk::QuorumServer& s = config.servers[id];
      s.id = id;
      s.addresses.push_back({{"127.0.0.1", unused_port()}, {"127.0.0.1", unused_port()}});
    }
  }
  ~QuorumCnxFixture() {
    on([&] { peers.clear(); });
  }
  template <class F>
  void on(F fn) {
    reactor.run_sync(fn);
  }
  template <class F>
  bool until(F condition) {
    return eventually_on(reactor, condition);
  }
  uint16_t port(ServerId id) const { return config.servers.at(id).addresses[0].election.port; }
  ElectionPeer& start(ServerId id, const QuorumSasl& sasl = {},
                      std::shared_ptr<const QuorumTls> tls = std::make_shared<QuorumTls>()) {
    on([&] {
      ElectionPeer& p = peers[id];
      QuorumCnxOptions options;
      options.self = id;
      options.connect_timeout = options.handshake_timeout = kNever;
      options.sasl = sasl;
      options.tls = std::move(tls);
      p.cnx = std::make_unique<QuorumCnx>(reactor, options, config, p);
      REQUIRE(p.cnx->listen());
    });
    return peers[id];
  }
  void stop(ServerId id) {
    on([&] { peers[id].cnx.reset(); });
  }
  void send(ServerId from, ServerId to, int64_t round) {
    on([&] { peers[from].cnx->send(to, vote(from, round)); });
  }
  bool hears(ServerId at, ServerId from, int64_t round) {
    return until([&] {
      const auto& heard = peers[at].heard;
      return std::ranges::find(heard, std::pair{from, round}) != heard.end();
    });
  }

  Reactor reactor{"election"};
  zk::QuorumConfig config;
  std::map<ServerId, ElectionPeer> peers;
};

inline std::string initial_message(ServerId sid, const std::string& address = "127.0.0.1:1") {
  return std::string(encode(election::InitialMessage{sid, {address}}, false).text());
}
inline QuorumSasl password(const char* own) {
  QuorumSasl sasl;
  sasl.enabled = sasl.required = sasl.as_learner = true;
  sasl.users = {{"peer", "secret"}};
  sasl.user = "peer";
  sasl.password = own;
  sasl.nonce = [] { return std::string("nonce"); };
  return sasl;
}
inline std::string message(int64_t round) { return framed(encode(vote(9, round)).text()); }

}  // namespace kz::net::test
