// Tests the leader step by step, with learners connecting and disconnecting during proposals.
#include "core/zab/leader.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "core/zab/quorum_peer.h"

using namespace kz;
using namespace kz::zab;

namespace {

const TimePoint kNow{1'000'000'000};

zk::QuorumConfig voters(ServerId n) {
  zk::QuorumConfig config;
  for (ServerId id = 1; id <= n; ++id) config.servers[id].id = id;
  return config;
}

size_t committed(const Effects& effects, Zxid zxid) {
  return static_cast<size_t>(std::ranges::count_if(effects, [&](const Effect& e) {
    const auto* c = std::get_if<Committed>(&e);
    return c && c->zxid == zxid;
  }));
}

bool sent(const Effects& effects, LinkId link, PacketType type, Zxid zxid) {
  return std::ranges::any_of(effects, [&](const Effect& e) {
    const auto* s = std::get_if<SendPacket>(&e);
    return s && s->link == link && s->packet.type == type && s->packet.zxid == zxid;
  });
}

// Server 1 of five leads epoch 1; every server starts empty.
struct Five {
  Five() : leader({.self = 1}, voters(5), 0, 0, 0, history) {
    leader.start(kNow, out);
    join(2, 2, 0);
    join(3, 3, 0);
    leader.on_epoch_written(1, -1, kNow, out);
    ack_epoch(2, 0);
    ack_epoch(3, 0);
    leader.on_epoch_written(-1, 1, kNow, out);
    ack(2, make_zxid(1, 0));
    ack(3, make_zxid(1, 0));
    REQUIRE(leader.serving());
  }
  void packet(LinkId link, PacketType type, Zxid zxid, zk::NullableBytes data = std::nullopt) {
    leader.on_packet(link, {type, zxid, std::move(data), std::nullopt}, kNow, out);
  }
  void join(LinkId link, ServerId sid, int64_t accepted) {
    leader.on_link_open(link, kNow);
    packet(link, PacketType::kFollowerInfo, make_zxid(accepted, 0), encode(LearnerInfo{sid, kProtocolVersion, 0}));
  }
  void ack_epoch(LinkId link, Zxid last) { packet(link, PacketType::kAckEpoch, last, encode_i32(0)); }
  void ack(LinkId link, Zxid zxid) { packet(link, PacketType::kAck, zxid); }

  CommittedLog history{500};
  Leader leader;
  Effects out;
};

}  // namespace

TEST_CASE("an ACK sent before a TRUNC does not count until the learner sends it again") {
  Five f;
  const Zxid z = make_zxid(1, 1);
  f.leader.propose(z, Slice::copy_of("txn"), f.out);
  f.leader.on_durable(z, kNow, f.out);
  f.ack(2, z);
  REQUIRE(committed(f.out, z) == 0);  // two of five
  // Server 2 reconnects. Its log has the uncommitted proposal, so it is truncated first.
  f.leader.on_link_closed(2, kNow, f.out);
  f.join(12, 2, 1);
  f.out.clear();
  f.ack_epoch(12, z);
  REQUIRE(sent(f.out, 12, PacketType::kTrunc, make_zxid(1, 0)));
  REQUIRE(sent(f.out, 12, PacketType::kProposal, z));
  // Only the leader and server 3 are known to have the proposal, which is not a quorum.
  f.ack(3, z);
  CHECK(committed(f.out, z) == 0);
  f.ack(12, make_zxid(1, 0));
  CHECK(committed(f.out, z) == 0);
  f.ack(12, z);
  CHECK(committed(f.out, z) == 1);
}

TEST_CASE("a syncing follower gets COMMITs only after UPTODATE") {
  Five f;
  const Zxid first = make_zxid(1, 1);
  const Zxid second = make_zxid(1, 2);
  f.leader.propose(first, Slice::copy_of("txn"), f.out);
  f.join(4, 4, 1);
  f.ack_epoch(4, 0);
  REQUIRE(sent(f.out, 4, PacketType::kProposal, first));
  REQUIRE(sent(f.out, 4, PacketType::kNewLeader, make_zxid(1, 0)));
  f.leader.propose(second, Slice::copy_of("txn"), f.out);
  f.leader.on_durable(second, kNow, f.out);
  for (const LinkId link : {2, 3}) {
    f.ack(link, first);
    f.ack(link, second);
  }
  REQUIRE(committed(f.out, second) == 1);
  CHECK(sent(f.out, 2, PacketType::kCommit, second));
  CHECK_FALSE(sent(f.out, 4, PacketType::kCommit, first));
  f.out.clear();
  f.ack(4, make_zxid(1, 0));
  std::vector<std::pair<PacketType, Zxid>> packets;
  for (const Effect& e : f.out) {
    if (const auto* s = std::get_if<SendPacket>(&e); s && s->link == 4)
      packets.emplace_back(s->packet.type, s->packet.zxid);
  }
  CHECK(packets == std::vector<std::pair<PacketType, Zxid>>{
                       {PacketType::kUpToDate, -1}, {PacketType::kCommit, first}, {PacketType::kCommit, second}});
}

TEST_CASE("a proposal ACK that precedes the NEWLEADER ACK is counted when that arrives") {
  Five f;
  f.join(4, 4, 1);
  f.ack_epoch(4, 0);
  f.leader.propose(make_zxid(1, 1), Slice::copy_of("txn"), f.out);
  f.leader.on_durable(make_zxid(1, 1), kNow, f.out);
  f.ack(2, make_zxid(1, 1));
  // Server 4 acknowledges the proposal first. It completes the quorum only after acknowledging NEWLEADER.
  f.ack(4, make_zxid(1, 1));
  REQUIRE(committed(f.out, make_zxid(1, 1)) == 0);
  f.out.clear();
  f.ack(4, make_zxid(1, 0));
  CHECK(committed(f.out, make_zxid(1, 1)) == 1);
  CHECK(sent(f.out, 4, PacketType::kUpToDate, -1));
}

namespace {

template <class T>
size_t count(const Effects& effects) {
  return static_cast<size_t>(std::ranges::count_if(effects, [](const Effect& e) { return std::get_if<T>(&e); }));
}

// Server 1 of two, with an oracle.
struct Pair {
  Pair() : leader(options(), voters(2), 0, 0, 0, history) {
    leader.start(kNow, out);
    leader.on_epoch_written(1, -1, kNow, out);
    leader.on_epoch_written(-1, 1, kNow, out);
  }
  LeaderOptions options() {
    LeaderOptions o;
    o.self = 1;
    o.oracle = [this] { return gone; };
    return o;
  }
  void packet(PacketType type, Zxid zxid, zk::NullableBytes data = std::nullopt) {
    leader.on_packet(2, {type, zxid, std::move(data), std::nullopt}, now, out);
  }
  void follow() {
    leader.on_link_open(2, now);
    packet(PacketType::kFollowerInfo, 0, encode(LearnerInfo{2, kProtocolVersion, 0}));
    packet(PacketType::kAckEpoch, 0, encode_i32(0));
  }
  void propose(int64_t n) {
    leader.propose(make_zxid(1, n), Slice::copy_of("txn"), out);
    leader.on_durable(make_zxid(1, n), now, out);
  }
  void tick() {
    now = leader.deadline();
    leader.on_tick(now, out);
  }

  bool gone = true;
  TimePoint now = kNow;
  CommittedLog history{500};
  Leader leader;
  Effects out;
};

}  // namespace

TEST_CASE("one of two servers commits without a quorum while the oracle reports the other as down") {
  Pair p;
  REQUIRE(p.leader.serving());
  p.propose(1);
  CHECK(committed(p.out, make_zxid(1, 1)) == 1);
  // The other server is back, so its ACK is required again.
  p.follow();
  p.gone = false;
  p.tick();
  CHECK(count<BecomeLooking>(p.out) == 0);  // it is still syncing
  p.packet(PacketType::kAck, make_zxid(1, 0));
  p.propose(2);
  CHECK(committed(p.out, make_zxid(1, 2)) == 0);
  p.packet(PacketType::kAck, make_zxid(1, 2));
  CHECK(committed(p.out, make_zxid(1, 2)) == 1);
  // It disconnects during a proposal.
  p.propose(3);
  p.leader.on_link_closed(2, p.now, p.out);
  p.gone = true;
  p.tick();
  CHECK(committed(p.out, make_zxid(1, 3)) == 1);
  CHECK(count<BecomeLooking>(p.out) == 0);
  p.gone = false;
  p.tick();
  CHECK(count<BecomeLooking>(p.out) == 1);
}

TEST_CASE("the limit on concurrent syncs rejects observers but never voters") {
  LeaderOptions options;
  options.self = 1;
  options.sync_limits = {1, 2};
  zk::QuorumConfig config = voters(3);
  for (ServerId id = 4; id <= 9; ++id) {
    config.servers[id].id = id;
    config.servers[id].observer = true;
  }
  CommittedLog history{500};
  history.add(make_zxid(1, 5), Slice::copy_of("txn"));
  Leader leader(options, config, 1, 1, make_zxid(1, 5), history);
  Effects out;
  leader.start(kNow, out);
  const auto join = [&](ServerId sid, Zxid last) {
    out.clear();
    const LinkId link = static_cast<LinkId>(sid);
    leader.on_link_open(link, kNow);
    const auto info = sid > 3 ? PacketType::kObserverInfo : PacketType::kFollowerInfo;
    leader.on_packet(link, {info, make_zxid(1, 0), encode(LearnerInfo{sid, kProtocolVersion, 0}), std::nullopt}, kNow,
                     out);
    leader.on_epoch_written(2, -1, kNow, out);  // only the first call has an effect
    leader.on_packet(link, {PacketType::kAckEpoch, last, encode_i32(1), std::nullopt}, kNow, out);
    return count<CloseLink>(out) == 0;
  };
  const auto ack = [&](ServerId sid) {
    leader.on_packet(static_cast<LinkId>(sid), {PacketType::kAck, make_zxid(2, 0), std::nullopt, std::nullopt}, kNow,
                     out);
  };
  CHECK(join(2, make_zxid(1, 5)));
  leader.on_epoch_written(-1, 2, kNow, out);
  ack(2);
  REQUIRE(leader.serving());
  CHECK(join(4, 0));  // a snapshot
  CHECK_FALSE(join(5, 0));
  CHECK(join(3, 0));  // a voter
  CHECK(join(6, make_zxid(1, 5)));
  CHECK(join(7, make_zxid(1, 5)));
  CHECK_FALSE(join(8, make_zxid(1, 5)));
  ack(6);
  CHECK(join(8, make_zxid(1, 5)));
  ack(4);
  CHECK_FALSE(join(5, 0));  // the voter's snapshot is still in progress
  ack(3);
  CHECK(join(5, 0));
}

TEST_CASE("a leader steps down once a majority of voters start a new election") {
  CommittedLog history{500};
  Leader leader({.self = 1}, voters(5), 0, 0, 0, history);
  Effects out;
  leader.start(kNow, out);
  const auto looks = [&](ServerId voter, bool again = true) {
    leader.on_voter_looking(voter, again, kNow, out);
    return count<BecomeLooking>(out) > 0;
  };
  CHECK_FALSE(looks(2));
  CHECK_FALSE(looks(3));
  CHECK_FALSE(looks(3));
  CHECK_FALSE(looks(4, false));  // from the round that elected this leader
  // Server 2 connects after all, and then an old notification from it arrives.
  leader.on_link_open(2, kNow);
  const auto info = encode(LearnerInfo{2, kProtocolVersion, 0});
  leader.on_packet(2, {PacketType::kFollowerInfo, 0, info, std::nullopt}, kNow, out);
  CHECK_FALSE(looks(2));
  CHECK_FALSE(looks(4));
  CHECK_FALSE(looks(9));  // not a voter
  CHECK(looks(5));
}

TEST_CASE("a leader past its epoch wait limit steps down when a voter is looking") {
  for (const bool set : {false, true}) {
    LeaderOptions options;
    options.self = 1;
    if (set) options.epoch_wait_max = ms(100);
    CommittedLog history{500};
    Leader leader(options, voters(3), 0, 0, 0, history);
    Effects out;
    leader.start(kNow, out);
    leader.on_voter_looking(2, false, kNow + ms(100), out);
    leader.on_voter_looking(9, false, kNow + ms(101), out);
    CHECK(count<BecomeLooking>(out) == 0);
    leader.on_voter_looking(2, false, kNow + ms(101), out);
    CHECK(count<BecomeLooking>(out) == (set ? 1 : 0));
  }
}

namespace {

int64_t pinged(const Effects& effects, LinkId link) {
  for (const Effect& e : effects) {
    const auto* s = std::get_if<SendPacket>(&e);
    if (s && s->link == link && s->packet.type == PacketType::kPing) return s->packet.zxid;
  }
  return 0;
}

size_t synced(const Effects& effects) {
  return static_cast<size_t>(
      std::ranges::count_if(effects, [](const Effect& e) { return std::holds_alternative<Synced>(e); }));
}

}  // namespace

TEST_CASE("a sync completes after a quorum responds to a later ping") {
  Five f;
  f.out.clear();
  f.leader.sync(77, 1, f.out);
  const int64_t round = pinged(f.out, 2);
  REQUIRE(round > 0);
  CHECK(pinged(f.out, 3) == round);
  f.packet(2, PacketType::kPing, round - 1);  // a response to an earlier ping
  f.packet(3, PacketType::kPing, round - 1);
  f.packet(2, PacketType::kPing, round);
  CHECK(synced(f.out) == 0);  // two of five
  // A second sync needs a new ping round, which starts when the first sync completes.
  f.leader.sync(77, 2, f.out);
  f.out.clear();
  f.packet(3, PacketType::kPing, round);
  CHECK(synced(f.out) == 1);
  CHECK(pinged(f.out, 2) == round + 1);
  // A sync also waits for earlier proposals to commit.
  f.packet(2, PacketType::kPing, round + 1);
  f.leader.propose(make_zxid(1, 1), Slice::copy_of("txn"), f.out);
  f.leader.sync_learner_request(2, f.out);
  f.out.clear();
  f.packet(3, PacketType::kPing, round + 1);
  CHECK(synced(f.out) == 1);
  f.packet(2, PacketType::kPing, round + 2);
  f.packet(3, PacketType::kPing, round + 2);
  CHECK_FALSE(sent(f.out, 2, PacketType::kSync, 0));
  f.leader.on_durable(make_zxid(1, 1), kNow, f.out);
  f.ack(2, make_zxid(1, 1));
  f.ack(3, make_zxid(1, 1));
  CHECK(sent(f.out, 2, PacketType::kSync, 0));
}

TEST_CASE("ACKs of a later proposal also complete a sync before that proposal's COMMIT") {
  Five f;
  f.leader.sync_learner_request(2, f.out);
  const Zxid z = make_zxid(1, 1);
  f.leader.propose(z, Slice::copy_of("txn"), f.out);
  f.leader.on_durable(z, kNow, f.out);
  f.ack(2, z);
  f.out.clear();
  f.ack(3, z);
  std::vector<PacketType> to_requester;
  for (const Effect& e : f.out) {
    if (const auto* s = std::get_if<SendPacket>(&e); s && s->link == 2) to_requester.push_back(s->packet.type);
  }
  CHECK(to_requester == std::vector<PacketType>{PacketType::kSync, PacketType::kCommit});
}

TEST_CASE("a leader that lost its quorum does not complete a sync") {
  Five f;
  f.out.clear();
  f.leader.sync(77, 1, f.out);
  f.leader.on_link_closed(2, kNow, f.out);
  f.leader.on_link_closed(3, kNow, f.out);
  f.leader.on_tick(kNow + ms(1500), f.out);
  CHECK(synced(f.out) == 0);
  CHECK(std::ranges::any_of(f.out, [](const Effect& e) { return std::holds_alternative<BecomeLooking>(e); }));
}
