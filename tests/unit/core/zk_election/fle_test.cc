// Tests FastLeaderElection, both step by step and in a small seeded network.
#include "core/zk_election/fle.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <deque>
#include <memory>

#include "core/base/planted_bugs.h"
#include "core/base/rng.h"

using namespace kz;
using namespace kz::election;

namespace {

zk::QuorumConfig ensemble(int voters, int observers = 0) {
  zk::QuorumConfig c;
  for (int i = 1; i <= voters + observers; ++i) {
    zk::QuorumServer s;
    s.id = i;
    s.addresses.push_back(
        {{"127.0.0.1", static_cast<uint16_t>(2000 + i)}, {"127.0.0.1", static_cast<uint16_t>(3000 + i)}});
    s.observer = i > voters;
    c.servers[i] = s;
  }
  return c;
}

// A network of servers with random delivery order. As in QuorumCnxManager, only the newest message between two servers
// stays in flight.
class Net {
 public:
  Net(int voters, int observers, uint64_t seed) : rng_(seed) {
    const auto config = ensemble(voters, observers);
    for (const auto& [id, server] : config.servers) {
      ElectionOptions o;
      o.self = id;
      o.observer = server.observer;
      nodes_.emplace(id, Node{std::make_unique<FastLeaderElection>(o, config), false, std::nullopt});
    }
  }

  // Opens the server's election port without starting an election. Connections are refused until then.
  void listen(ServerId id) { nodes_.at(id).up = true; }
  void start(ServerId id, Zxid zxid, int64_t epoch) {
    Node& n = nodes_.at(id);
    n.up = true;
    n.elected.reset();
    // A new connection resends the last message.
    for (const auto& [pair, notification] : last_sent_) {
      if (pair.second == id && nodes_.at(pair.first).up) in_flight_[pair] = notification;
    }
    ElectionEffects out;
    n.fle->start_election(zxid, epoch, now_, out);
    apply(id, out);
  }
  void crash(ServerId id) {
    nodes_.at(id).up = false;
    std::erase_if(in_flight_, [id](const auto& m) { return m.first.first == id || m.first.second == id; });
    for (auto& [other, n] : nodes_) {
      if (!n.up || other == id) continue;
      ElectionEffects out;
      n.fle->on_unreachable(id, now_, out);
      apply(other, out);
    }
  }
  // Runs until every live server has elected a leader. Returns false on timeout.
  bool settle(Duration limit = ms(20000)) {
    const TimePoint end = now_ + limit;
    while (now_ < end) {
      if (all_settled()) return true;
      if (!in_flight_.empty() && rng_.chance(0.9)) {
        auto it = in_flight_.begin();
        std::advance(it, static_cast<std::ptrdiff_t>(rng_.below(in_flight_.size())));
        auto [pair, n] = *it;
        in_flight_.erase(it);
        deliver(pair.first, pair.second, n);
      } else {
        now_ = now_ + ms(rng_.between(1, 30));
        for (auto& [id, n] : nodes_) {
          if (!n.up || now_ < n.fle->deadline()) continue;
          ElectionEffects out;
          n.fle->on_tick(now_, out);
          apply(id, out);
        }
      }
    }
    return false;
  }
  ServerId leader_of(ServerId id) const { return nodes_.at(id).elected ? nodes_.at(id).elected->vote.leader : -1; }
  ServerState state_of(ServerId id) const { return nodes_.at(id).elected->state; }
  FastLeaderElection& fle(ServerId id) { return *nodes_.at(id).fle; }
  TimePoint now() const { return now_; }

 private:
  struct Node {
    std::unique_ptr<FastLeaderElection> fle;
    bool up = false;
    std::optional<Elected> elected;
  };
  bool all_settled() const {
    for (const auto& [id, n] : nodes_) {
      if (n.up && !n.elected) return false;
    }
    return true;
  }
  void deliver(ServerId from, ServerId to, const Notification& n) {
    if (!nodes_.at(to).up) return;
    auto copy = decode_notification(encode(n).bytes());
    REQUIRE(copy);
    ElectionEffects out;
    nodes_.at(to).fle->on_notification(from, *copy, now_, out);
    apply(to, out);
  }
  void apply(ServerId id, const ElectionEffects& effects) {
    for (const auto& e : effects) {
      if (const auto* s = std::get_if<SendNotification>(&e)) {
        last_sent_[{id, s->to}] = s->notification;
        if (nodes_.at(s->to).up) {
          in_flight_[{id, s->to}] = s->notification;
        } else {
          ElectionEffects more;
          nodes_.at(id).fle->on_unreachable(s->to, now_, more);
          apply(id, more);
        }
      } else if (const auto* elected = std::get_if<Elected>(&e)) {
        nodes_.at(id).elected = *elected;
      }
    }
  }

  Rng rng_;
  TimePoint now_;
  std::map<ServerId, Node> nodes_;
  std::map<std::pair<ServerId, ServerId>, Notification> in_flight_;
  std::map<std::pair<ServerId, ServerId>, Notification> last_sent_;
};

}  // namespace

TEST_CASE("votes are ordered by epoch, then zxid, then server id") {
  CHECK(supersedes({1, 5, 0, 3}, {2, 9, 0, 2}));
  CHECK(supersedes({1, 9, 0, 2}, {2, 5, 0, 2}));
  CHECK(supersedes({2, 5, 0, 2}, {1, 5, 0, 2}));
  CHECK_FALSE(supersedes({1, 5, 0, 2}, {1, 5, 0, 2}));
}

TEST_CASE("servers 1 and 2 elect 2 and a late server 3 follows it") {
  Net net(3, 0, 1);
  net.start(1, 0, 0);
  net.start(2, 0, 0);
  REQUIRE(net.settle());
  CHECK(net.leader_of(1) == 2);
  CHECK(net.state_of(2) == ServerState::kLeading);
  net.start(3, 0, 0);
  REQUIRE(net.settle());
  CHECK(net.leader_of(3) == 2);
  CHECK(net.state_of(3) == ServerState::kFollowing);
}

TEST_CASE("one server of three cannot elect a leader") {
  Net net(3, 0, 1);
  net.start(3, 0, 0);
  CHECK_FALSE(net.settle(ms(5000)));
}

TEST_CASE("the highest zxid wins over the highest id, the highest epoch over both") {
  Net net(3, 0, 2);
  net.start(1, 0x100000009, 1);
  net.start(2, 0x100000003, 1);
  net.start(3, 0x100000003, 1);
  REQUIRE(net.settle());
  CHECK(net.leader_of(3) == 1);
  Net other(3, 0, 3);
  other.start(1, 0x200000001, 2);
  other.start(2, 0x1ffffffff, 1);
  other.start(3, 0x1ffffffff, 1);
  REQUIRE(other.settle());
  CHECK(other.leader_of(2) == 1);
}

TEST_CASE("survivors that see the leader fail elect a new one without the finalize wait") {
  Net net(3, 0, 4);
  for (ServerId id = 1; id <= 3; ++id) net.start(id, 0x100000001, 1);
  REQUIRE(net.settle());
  REQUIRE(net.leader_of(1) == 3);
  net.crash(3);
  const TimePoint at = net.now();
  net.start(1, 0x100000005, 1);
  net.start(2, 0x100000005, 1);
  REQUIRE(net.settle());
  CHECK(net.leader_of(1) == 2);
  CHECK(net.now() - at < ms(150));
}

TEST_CASE("a looking server replies immediately to a worse vote") {
  ElectionOptions o;
  o.self = 3;
  FastLeaderElection fle(o, ensemble(3));
  ElectionEffects out;
  fle.start_election(0x100000001, 1, TimePoint{}, out);
  out.clear();
  Notification late;
  late.vote = {1, 0x100000001, fle.round(), 1};
  fle.on_notification(1, late, TimePoint{}, out);
  REQUIRE(out.size() == 1);
  CHECK(std::get<SendNotification>(out[0]).to == 1);
  CHECK(std::get<SendNotification>(out[0]).notification.vote.leader == 3);
  // An equal vote gets no reply, which prevents an endless exchange.
  out.clear();
  late.vote.leader = 3;
  fle.on_notification(1, late, TimePoint{}, out);
  for (const auto& e : out) CHECK(std::get_if<SendNotification>(&e) == nullptr);
}

TEST_CASE("a vote for a member of a proposed configuration carries that configuration") {
  // Server 4 of {1, 2, 4} has the longest log. Server 2 does not know that configuration.
  zk::QuorumConfig in_force = ensemble(3);
  in_force.version = 0x100000001;
  zk::QuorumConfig proposed = ensemble(4);
  proposed.servers.erase(3);
  proposed.version = 0x100000005;
  ElectionOptions o;
  o.self = 4;
  FastLeaderElection knows(o, in_force);
  knows.set_config(in_force, proposed);
  ElectionEffects out;
  knows.start_election(0x100000009, 1, TimePoint{}, out);
  CHECK(knows.current_vote().leader != 4);
  const auto vote = std::get<SendNotification>(out.at(0)).notification;
  CHECK(vote.vote.leader == 4);

  o.self = 2;
  for (const Zxid last : {0x100000003, 0x10000000a}) {
    FastLeaderElection fle(o, in_force);
    out.clear();
    fle.start_election(last, 1, TimePoint{}, out);
    out.clear();
    fle.on_notification(4, *decode_notification(encode(vote).bytes()), TimePoint{}, out);
    // Server 2 adopts the vote and the configuration, unless its own longer log supersedes the proposal.
    const bool follows = last < 0x100000009;
    CHECK(fle.candidate_config().has_value() == follows);
    REQUIRE_FALSE(out.empty());
    CHECK((std::get<SendNotification>(out[0]).notification.vote.leader == 4) == follows);
  }
}

TEST_CASE("a configuration older than the one in the local data is ignored") {
  for (const int64_t known : {0x0L, 0x100000001L, 0x300000001L}) {
    ElectionOptions o;
    o.self = 2;
    o.reconfig_enabled = true;
    o.known_config_version = known;
    FastLeaderElection fle(o, ensemble(2));  // a rejoining server's configuration has no version
    ElectionEffects out;
    fle.start_election(0x300000009, 3, TimePoint{}, out);
    out.clear();
    Notification n;
    n.vote = {3, 0x100000001, 1, 1};
    auto old = ensemble(3);
    old.version = 0x100000001;
    n.config = old.text();
    fle.on_notification(3, n, TimePoint{}, out);
    const bool taken = std::ranges::any_of(out, [](const auto& e) { return std::holds_alternative<NewerConfig>(e); });
    CHECK(taken == (known <= old.version));
  }
}

TEST_CASE("two servers that reject each other's votes do not reply endlessly") {
  // Both are voters in both configurations, but server 2 votes for a server that server 1 does not know.
  ElectionOptions o;
  o.self = 1;
  FastLeaderElection one(o, ensemble(2));
  o.self = 2;
  FastLeaderElection two(o, ensemble(3));
  ElectionEffects out;
  one.start_election(0x100000001, 1, TimePoint{}, out);
  two.start_election(0x100000001, 1, TimePoint{}, out);
  Notification from_one, from_two;
  from_one.vote = {1, 0x100000001, 1, 1};
  from_two.vote = {3, 0x100000001, 1, 1};
  size_t replies = 0;
  for (int i = 0; i < 100; ++i) {
    out.clear();
    two.on_notification(1, from_one, TimePoint{} + ms(i), out);
    replies += out.size();
  }
  CHECK(replies > 0);
  CHECK(replies < 10);
}

TEST_CASE("observers follow the leader and do not count toward the quorum") {
  Net net(3, 2, 5);
  for (ServerId id : {4, 5}) net.start(id, INT64_MIN, INT64_MIN);
  net.start(1, 0, 0);
  CHECK_FALSE(net.settle(ms(3000)));
  net.start(2, 0, 0);
  REQUIRE(net.settle(ms(120000)));
  CHECK(net.leader_of(4) == 2);
  CHECK(net.state_of(5) == ServerState::kObserving);
}

TEST_CASE("servers with an empty untrusted database (zxid -1) cannot elect a leader") {
  Net net(3, 0, 6);
  net.start(1, -1, 0);
  net.start(2, -1, 0);
  CHECK_FALSE(net.settle(ms(5000)));
}

TEST_CASE("one of two servers leads if the oracle reports the other as down") {
  bool gone = false;
  ElectionOptions o;
  o.self = 1;
  o.oracle = [&] { return gone; };
  const auto elected = [](const ElectionEffects& out) {
    const auto it = std::ranges::find_if(out, [](const auto& e) { return std::holds_alternative<Elected>(e); });
    return it == out.end() ? ServerId{0} : std::get<Elected>(*it).vote.leader;
  };
  FastLeaderElection fle(o, ensemble(2));
  ElectionEffects out;
  fle.start_election(0x100000001, 1, TimePoint{}, out);
  fle.on_unreachable(2, TimePoint{}, out);
  fle.on_tick(fle.deadline(), out);
  CHECK(elected(out) == 0);
  gone = true;
  fle.on_tick(fle.deadline(), out);
  CHECK(elected(out) == 1);
  // The oracle does not apply to an empty untrusted database or to an ensemble of three.
  FastLeaderElection empty(o, ensemble(2)), three(o, ensemble(3));
  for (auto* other : {&empty, &three}) {
    out.clear();
    other->start_election(other == &empty ? -1 : 5, 1, TimePoint{}, out);
    other->on_unreachable(2, TimePoint{}, out);
    other->on_tick(other->deadline(), out);
    CHECK(elected(out) == 0);
  }
  // A returning server follows that leader regardless of its own oracle.
  for (const bool word : {false, true}) {
    gone = word;
    o.self = 2;
    FastLeaderElection back(o, ensemble(2));
    out.clear();
    back.start_election(0x100000001, 1, TimePoint{}, out);
    Notification n;
    n.state = ServerState::kLeading;
    n.vote = {1, 0x100000001, 7, 2};
    back.on_notification(1, n, TimePoint{}, out);
    CHECK(elected(out) == 1);
    CHECK(back.state() == ServerState::kFollowing);
  }
}

TEST_CASE("one of two voters follows the other, which may lead with a server that is being removed") {
  for (const int voters : {2, 3}) {
    ElectionOptions o;
    o.self = 1;
    FastLeaderElection fle(o, ensemble(voters));
    ElectionEffects out;
    fle.start_election(0x100000001, 1, TimePoint{}, out);
    Notification n;
    n.state = ServerState::kLeading;
    n.vote = {2, 0x100000001, 7, 2};
    fle.on_notification(2, n, TimePoint{}, out);
    CHECK(fle.state() == (voters == 2 ? ServerState::kFollowing : ServerState::kLooking));
  }
}

TEST_CASE("random elections agree on the server with the best vote") {
  for (uint64_t seed = 1; seed <= 400; ++seed) {
    Rng rng(seed);
    const int voters = static_cast<int>(rng.between(3, 7));
    Net net(voters, 0, seed);
    Vote best;
    for (ServerId id = 1; id <= voters; ++id) net.listen(id);
    for (ServerId id = 1; id <= voters; ++id) {
      const Vote v{id, rng.between(0, 3), 0, rng.between(0, 2)};
      if (supersedes(v, best)) best = v;
      net.start(id, v.zxid, v.peer_epoch);
    }
    CAPTURE(seed);
    REQUIRE(net.settle(ms(30000)));
    for (ServerId id = 1; id <= voters; ++id) CHECK(net.leader_of(id) == net.leader_of(1));
    CHECK(net.leader_of(1) == best.leader);
  }
}

#if KZ_PLANTED_BUGS
TEST_CASE("planted bug: ordering votes by id before zxid is detected within 20 seeds") {
  const ScopedPlantedBugs planted({.order_votes_by_id = true});
  bool found = false;
  for (uint64_t seed = 1; seed <= 20 && !found; ++seed) {
    Rng rng(seed);
    Net net(3, 0, seed);
    Vote best;
    for (ServerId id = 1; id <= 3; ++id) net.listen(id);
    for (ServerId id = 1; id <= 3; ++id) {
      const Vote v{id, rng.between(0, 3), 0, 1};
      if (supersedes(v, best)) best = v;
      net.start(id, v.zxid, v.peer_epoch);
    }
    REQUIRE(net.settle());
    found = net.leader_of(1) != best.leader;
  }
  CHECK(found);
}
#endif

TEST_CASE("the round does not overflow after a peer announces the highest one") {
  FastLeaderElection fle({.self = 1}, ensemble(3));
  ElectionEffects out;
  fle.start_election(0, 0, {}, out);
  fle.on_notification(2, {.vote = {2, 0, INT64_MAX, 0}}, {}, out);
  fle.start_election(0, 0, {}, out);
  CHECK(fle.round() == INT64_MAX);
}
