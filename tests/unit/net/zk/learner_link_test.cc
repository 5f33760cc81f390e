// Tests LearnerLink over loopback: fragmented packets, snapshots, retries, authentication and closing.
#include "net/zk/learner_link.h"

#include <doctest/doctest.h>

#include "net/socket.h"
#include "tests/unit/net/socket_client.h"
#include "tests/unit/net/unused_port.h"
#include "tests/unit/net/zk/quorum_tls.h"

using namespace kz;
using namespace kz::net;
using net::test::eventually_on;
using net::test::SocketClient;
using zab::PacketType;
using zab::QuorumPacket;

namespace {

Slice packet(PacketType type, Zxid zxid, std::optional<std::string> data = std::nullopt) {
  QuorumPacket p;
  p.type = type;
  p.zxid = zxid;
  if (data) p.data = Slice::copy_of(*data);
  return encode(p);
}

LearnerLinkOptions with_password(const char* password) {
  LearnerLinkOptions options;
  options.sasl.enabled = options.sasl.required = options.sasl.as_learner = true;
  options.sasl.users = {{"peer", "secret"}};
  options.sasl.user = "peer";
  options.sasl.password = password;
  options.sasl.nonce = [] { return std::string("nonce"); };
  return options;
}

struct Side final : LearnerLinkHandler {
  Side(Reactor& r, LearnerLinkOptions options) : link(std::make_unique<LearnerLink>(r, options, *this)) {}
  void on_link_open(ConnId id, const std::string&) override { open.push_back(id); }
  void on_quorum_packet(ConnId id, QuorumPacket p) override {
    packets.push_back(std::string(zab::packet_name(p.type)) + " " + std::to_string(p.zxid) +
                      (p.data ? " " + std::to_string(p.data->size()) : ""));
    if (p.type == PacketType::kSnap) link->expect_snapshot(id);
    if (p.type == PacketType::kTrunc) link->close(id);
  }
  int64_t on_snapshot_bytes(ConnId, Bytes bytes) override {
    const size_t missing = snapshot_size - snapshot.size();
    const size_t used = std::min(missing, bytes.size());
    snapshot += as_text(bytes.first(used));
    return snapshot.size() == snapshot_size ? static_cast<int64_t>(used) : -1;
  }
  void on_link_closed(ConnId id, Error why) override {
    closed.push_back(id);
    last = why;
  }
  void on_leader_unreachable() override { ++unreachable; }

  std::unique_ptr<LearnerLink> link;
  std::vector<ConnId> open, closed;
  std::vector<std::string> packets;
  std::string snapshot;
  size_t snapshot_size = 0;
  Error last;
  int unreachable = 0;
};

struct LearnerLinkFixture {
  explicit LearnerLinkFixture(LearnerLinkOptions options = {}) : LearnerLinkFixture(options, options) {}
  LearnerLinkFixture(LearnerLinkOptions of_leader, LearnerLinkOptions of_learner) {
    of_leader.connect_timeout = of_learner.connect_timeout = net::test::kNever;
    reactor.start_thread();
    on([&] {
      leader = std::make_unique<Side>(reactor, of_leader);
      learner = std::make_unique<Side>(reactor, of_learner);
    });
  }
  ~LearnerLinkFixture() {
    on([&] {
      leader.reset();
      learner.reset();
    });
  }
  template <class F>
  void on(F fn) {
    reactor.run_sync(fn);
  }
  template <class F>
  bool until(F condition) {
    return eventually_on(reactor, condition);
  }
  void listen() {
    on([&] { REQUIRE(leader->link->listen({{"127.0.0.1", port}}, false)); });
  }
  void connect() {
    on([&] { learner->link->connect({{"127.0.0.1", port}}); });
  }

  Reactor reactor{"quorum"};
  uint16_t port = net::test::unused_port();
  std::unique_ptr<Side> leader, learner;
};

}  // namespace

TEST_CASE("packets of all sizes arrive intact and in order in both directions") {
  LearnerLinkFixture f;
  f.listen();
  f.connect();
  REQUIRE(f.until([&] { return f.learner->open.size() == 1 && f.leader->open.size() == 1; }));
  f.on([&] {
    for (int i = 0; i < 200; ++i)
      f.learner->link->send(f.learner->open[0],
                            Chain(packet(PacketType::kPing, i, std::string(static_cast<size_t>(i) * 997, 'p'))));
    f.leader->link->send(f.leader->open[0], Chain(packet(PacketType::kUpToDate, -1)));
  });
  REQUIRE(f.until([&] { return f.leader->packets.size() == 200 && f.learner->packets.size() == 1; }));
  for (int i = 0; i < 200; ++i)
    CHECK(f.leader->packets[static_cast<size_t>(i)] == "PING " + std::to_string(i) + " " + std::to_string(i * 997));
  CHECK(f.learner->packets[0] == "UPTODATE -1");
}

TEST_CASE("a large packet is not copied again after each read") {
  constexpr size_t kSize = 96'000'000;
  LearnerLinkOptions options;
  options.packet_max = kSize;
  LearnerLinkFixture f(options);
  f.listen();
  SocketClient client(f.port);
  client.write(packet(PacketType::kProposal, 1, std::string(kSize, 'p')).text());
  REQUIRE(f.until([&] { return f.leader->packets == std::vector<std::string>{"PROPOSAL 1 96000000"}; }));
  CHECK(f.reactor.cpu_time() < ms(5000));
}

TEST_CASE("a packet may arrive one byte at a time") {
  LearnerLinkFixture f;
  f.listen();
  SocketClient client(f.port);
  const Slice bytes = packet(PacketType::kFollowerInfo, 7, "abc");
  for (size_t i = 0; i < bytes.size(); ++i) {
    client.write(bytes.text().substr(i, 1));
    if (i + 1 == bytes.size()) break;
    f.on([&] { CHECK(f.leader->packets.empty()); });
  }
  CHECK(f.until([&] { return f.leader->packets == std::vector<std::string>{"FOLLOWERINFO 7 3"}; }));
}

TEST_CASE("a snapshot is separated from the surrounding packets wherever reads split it") {
  LearnerLinkFixture f;
  f.learner->snapshot_size = 1'000'003;
  std::string whole;
  for (const Slice& s : {packet(PacketType::kLeaderInfo, 1), packet(PacketType::kSnap, 2)}) whole += s.text();
  std::string snapshot(f.learner->snapshot_size, 's');
  // Snapshot data that looks like a packet.
  snapshot.replace(0, 20, packet(PacketType::kTrunc, 9).text().substr(0, 20));
  whole += snapshot;
  for (const Slice& s : {packet(PacketType::kNewLeader, 3, "config"), packet(PacketType::kUpToDate, 4)})
    whole += s.text();
  f.listen();
  f.connect();
  REQUIRE(f.until([&] { return f.learner->open.size() == 1 && f.leader->open.size() == 1; }));
  f.on([&] { f.leader->link->send(f.leader->open[0], Chain(Slice::copy_of(whole))); });
  REQUIRE(f.until([&] { return f.learner->packets.size() == 4; }));
  CHECK(f.learner->snapshot == snapshot);
  CHECK(f.learner->packets == std::vector<std::string>{"LEADERINFO 1", "SNAP 2", "NEWLEADER 3 6", "UPTODATE 4"});
}

TEST_CASE("garbage and invalid sizes close only that connection") {
  LearnerLinkFixture f;
  f.listen();
  SocketClient good(f.port);
  const std::string attacks[] = {std::string("GET / HTTP/1.1\r\n\r\n"), std::string(64, '\xff'),
                                 std::string("\0\0\0\3\0\0\0\0\0\0\0\0\x7f\xff\xff\xff", 16)};
  for (const std::string& attack : attacks) {
    SocketClient bad(f.port);
    bad.write(attack);
    CHECK(bad.closed_by_peer());
  }
  CHECK(f.until([&] { return f.leader->closed.size() == 3; }));
  good.write(packet(PacketType::kAck, 5).text());
  CHECK(f.until([&] { return f.leader->packets == std::vector<std::string>{"ACK 5"}; }));
}

TEST_CASE("closing a connection from its packet callback stops all further callbacks") {
  LearnerLinkFixture f;
  f.listen();
  SocketClient client(f.port);
  client.write(std::string(packet(PacketType::kTrunc, 1).text()) + std::string(packet(PacketType::kAck, 2).text()));
  CHECK(client.closed_by_peer());
  f.on([&] {
    CHECK(f.leader->packets == std::vector<std::string>{"TRUNC 1"});
    CHECK(f.leader->closed.empty());
  });
}

TEST_CASE("data sent before close() arrives before the peer sees the disconnect") {
  LearnerLinkFixture f;
  f.listen();
  f.connect();
  REQUIRE(f.until([&] { return f.learner->open.size() == 1 && f.leader->open.size() == 1; }));
  f.on([&] {
    f.leader->link->send(f.leader->open[0], Chain(packet(PacketType::kPing, 1, std::string(900'000, 'x'))));
    f.leader->link->close_all();
    CHECK(f.leader->link->bytes_to_send(f.leader->open[0]) == 0);  // the connection is already unregistered
  });
  REQUIRE(f.until([&] { return f.learner->closed.size() == 1; }));
  CHECK(f.learner->packets == std::vector<std::string>{"PING 1 900000"});
  CHECK(f.leader->closed.empty());
}

TEST_CASE("a learner retries until the leader listens or the timeout expires") {
  LearnerLinkOptions options;
  options.retry = ms(5);
  options.give_up = ms(100);
  LearnerLinkFixture f(options);
  f.connect();
  CHECK(f.until([&] { return f.learner->unreachable == 1; }));
  f.on([&] { CHECK(f.learner->open.empty()); });
  LearnerLinkOptions patient = options;
  patient.give_up = net::test::kNever;
  LearnerLinkFixture g(patient);
  g.connect();
  std::this_thread::sleep_for(ms(50));  // let several attempts fail before the leader listens
  g.listen();
  CHECK(g.until([&] { return g.learner->open.size() == 1; }));
  CHECK(g.learner->unreachable == 0);
  // A canceled attempt does not connect.
  LearnerLinkFixture h(patient);
  h.connect();
  h.on([&] { h.learner->link->stop_connecting(); });
  h.listen();
  SocketClient marker(h.port);
  CHECK(h.until([&] { return h.leader->open.size() == 1; }));
  h.on([&] { CHECK(h.learner->open.empty()); });
}

TEST_CASE("binding a quorum port that is in use returns an error with the port") {
  LearnerLinkFixture f;
  f.listen();
  f.on([&] {
    const auto again = f.learner->link->listen({{"127.0.0.1", f.port}}, false);
    REQUIRE_FALSE(again);
    CHECK(again.error().detail == f.port);
  });
}

TEST_CASE("learners must authenticate before they send packets") {
  LearnerLinkFixture f(with_password("secret"));
  f.listen();
  f.connect();
  REQUIRE(f.until([&] { return f.learner->open.size() == 1 && f.leader->open.size() == 1; }));
  f.on([&] {
    f.learner->link->send(f.learner->open[0], Chain(packet(PacketType::kFollowerInfo, 7, "abc")));
    f.leader->link->send(f.leader->open[0], Chain(packet(PacketType::kUpToDate, -1)));
  });
  CHECK(f.until([&] { return f.leader->packets.size() == 1 && f.learner->packets.size() == 1; }));
  // A peer that skips authentication is rejected.
  SocketClient unauthenticated(f.port);
  unauthenticated.write(packet(PacketType::kFollowerInfo, 7, "abc").text());
  CHECK(unauthenticated.closed_by_peer());
  f.on([&] { CHECK(f.leader->open.size() == 1); });
}

TEST_CASE("a learner with a wrong password is rejected") {
  LearnerLinkFixture f(with_password("secret"), with_password("guess"));
  f.listen();
  f.connect();
  CHECK(f.until([&] { return f.learner->unreachable == 1; }));
  f.on([&] {
    CHECK(f.leader->open.empty());
    CHECK(f.learner->open.empty());
  });
}

TEST_CASE("packets and a snapshot arrive intact over TLS") {
  net::test::Authority ca;
  LearnerLinkOptions options = with_password("secret");
  options.tls = net::test::quorum_tls(ca.issue("server", net::test::kHere), ca.trust());
  LearnerLinkFixture f(options);
  f.learner->snapshot_size = 3'000'001;
  f.listen();
  f.connect();
  REQUIRE(f.until([&] { return f.learner->open.size() == 1 && f.leader->open.size() == 1; }));
  f.on([&] {
    Side& leader = *f.leader;
    leader.link->send(leader.open[0], Chain(packet(PacketType::kSnap, 2)));
    leader.link->send(leader.open[0], Chain(Slice::copy_of(std::string(f.learner->snapshot_size, 's'))));
    leader.link->send(leader.open[0], Chain(packet(PacketType::kNewLeader, 3, "config")));
    f.learner->link->send(f.learner->open[0], Chain(packet(PacketType::kRequest, 4, std::string(400'000, 'r'))));
  });
  REQUIRE(f.until([&] { return f.learner->packets.size() == 2 && f.leader->packets.size() == 1; }));
  CHECK(f.learner->snapshot == std::string(f.learner->snapshot_size, 's'));
  CHECK(f.learner->packets == std::vector<std::string>{"SNAP 2", "NEWLEADER 3 6"});
  CHECK(f.leader->packets == std::vector<std::string>{"REQUEST 4 400000"});
}

TEST_CASE("a learner does not retry after a failed TLS handshake with the leader") {
  net::test::Authority ca, other("other authority");
  LearnerLinkOptions learner, leader;
  learner.give_up = net::test::kNever;
  learner.tls = net::test::quorum_tls(ca.issue("learner", net::test::kHere), ca.trust());
  leader.tls = net::test::quorum_tls(other.issue("leader", net::test::kHere), ca.trust());
  LearnerLinkFixture f(leader, learner);
  f.listen();
  f.connect();
  CHECK(f.until([&] { return f.learner->unreachable == 1; }));
  f.on([&] { CHECK(f.learner->open.empty()); });
}
