// Tests reconfiguration in the ZAB state machines: joint quorums, activation, designated leaders and role changes.
#include <doctest/doctest.h>

#include "core/bytes/reader.h"
#include "core/bytes/writer.h"
#include "core/text/host_port.h"
#include "core/zab/leader.h"
#include "core/zab/quorum_peer.h"
#include "core/zk/protocol/txn.h"

using namespace kz;
using namespace kz::zab;

namespace {

const TimePoint kNow{1'000'000'000};
constexpr Zxid kFirst = 0x500000001;

zk::QuorumConfig members(const std::vector<ServerId>& voters, const std::vector<ServerId>& observers = {},
                         int64_t version = 0) {
  zk::QuorumConfig config;
  config.version = version;
  const auto add = [&](ServerId id, bool observer) {
    zk::QuorumServer& s = config.servers[id];
    s.id = id;
    s.observer = observer;
    s.addresses.push_back({{"h", static_cast<uint16_t>(id)}, {"h", static_cast<uint16_t>(100 + id)}});
  };
  for (const ServerId id : voters) add(id, false);
  for (const ServerId id : observers) add(id, true);
  return config;
}

Slice change_to(const zk::QuorumConfig& config) {
  zk::Txn txn;
  txn.header = {1, 1, config.version, 0, static_cast<int32_t>(zk::OpCode::kReconfig)};
  txn.body = zk::SetDataTxn{"/zookeeper/config", zk::NullableBytes(Slice::copy_of(config.text())), -1};
  return encode_txn(txn);
}

QuorumPacket packet(PacketType type, Zxid zxid, zk::NullableBytes data = std::nullopt) {
  return {type, zxid, std::move(data), std::nullopt};
}

Slice designates(ServerId id, const Slice& suffix = {}) {
  Buffer b;
  b.i64(id);
  b.raw(suffix.bytes());
  return b.to_slice();
}

template <class T>
std::vector<T> all(const Effects& effects) {
  std::vector<T> out;
  for (const Effect& e : effects) {
    if (const T* found = std::get_if<T>(&e)) out.push_back(*found);
  }
  return out;
}

std::vector<QuorumPacket> sent(const Effects& effects, PacketType type, LinkId link) {
  std::vector<QuorumPacket> out;
  for (const SendPacket& s : all<SendPacket>(effects)) {
    if (s.packet.type == type && s.link == link) out.push_back(s.packet);
  }
  return out;
}

// Server 3 leads epoch 5 of {1, 2, 3}. Link ids equal server ids.
struct Leading {
  Leading() {
    LeaderOptions o;
    o.self = 3;
    o.reconfig_enabled = true;
    leader = std::make_unique<Leader>(o, members({1, 2, 3}), 4, 4, 0x400000001, committed);
    leader->start(kNow, out);
    join(1);
    leader->on_epoch_written(5, -1, kNow, out);
    leader->on_packet(1, packet(PacketType::kAckEpoch, 0x400000001, encode_i32(4)), kNow, out);
    leader->on_epoch_written(-1, 5, kNow, out);
    leader->on_packet(1, packet(PacketType::kAck, make_zxid(5, 0)), kNow, out);
    REQUIRE(leader->serving());
  }
  void join(ServerId id, bool observer = false) {
    const auto link = static_cast<LinkId>(id);
    leader->on_link_open(link, kNow);
    leader->on_packet(link,
                      packet(observer ? PacketType::kObserverInfo : PacketType::kFollowerInfo, make_zxid(4, 0),
                             encode(LearnerInfo{id, kProtocolVersion, 0})),
                      kNow, out);
    if (!leader->serving()) return;
    leader->on_packet(link, packet(PacketType::kAckEpoch, 0x400000001, encode_i32(4)), kNow, out);
    leader->on_packet(link, packet(PacketType::kAck, make_zxid(5, 0)), kNow, out);
  }
  void propose(Zxid zxid, const Slice& payload) { leader->propose(zxid, payload, out); }
  void ack(ServerId id, Zxid zxid) {
    if (id == 3) return leader->on_durable(zxid, kNow, out);
    leader->on_packet(static_cast<LinkId>(id), packet(PacketType::kAck, zxid), kNow, out);
  }
  Zxid committed_to() const {
    const auto c = all<Committed>(out);
    return c.empty() ? 0 : c.back().zxid;
  }

  CommittedLog committed;
  std::unique_ptr<Leader> leader;
  Effects out;
};

}  // namespace

TEST_CASE("an unversioned configuration gets the NEWLEADER zxid as its version") {
  Leading l;
  const auto seen = all<SeenConfig>(l.out);
  REQUIRE(seen.size() == 1);
  CHECK(seen[0].config.version == make_zxid(5, 0));
  const auto new_leader = sent(l.out, PacketType::kNewLeader, 1);
  REQUIRE(new_leader.size() == 1);
  CHECK(new_leader[0].data->text() == members({1, 2, 3}, {}, make_zxid(5, 0)).text());
  const auto in_force = all<CommitConfig>(l.out);
  REQUIRE(in_force.size() == 1);
  CHECK(in_force[0].config.version == make_zxid(5, 0));
  CHECK(in_force[0].designated == 3);
}

TEST_CASE("a reconfiguration and later proposals need quorums of both the old and new members") {
  Leading l;
  for (const ServerId id : {2, 4, 5}) l.join(id);
  l.join(6, true);
  const auto next = members({3, 4, 5}, {6}, kFirst + 1);
  CHECK(l.leader->quorum_synced(next));
  CHECK_FALSE(l.leader->quorum_synced(members({7, 8, 3})));
  l.out.clear();
  l.propose(kFirst, Slice::copy_of("before"));
  l.propose(kFirst + 1, change_to(next));
  l.propose(kFirst + 2, Slice::copy_of("behind"));
  REQUIRE(all<SeenConfig>(l.out).size() == 1);
  l.ack(3, kFirst + 2);
  CHECK(l.committed_to() == 0);
  // 3 and 4 are a quorum of only the new members.
  l.ack(4, kFirst + 2);
  CHECK(l.committed_to() == 0);
  l.ack(1, kFirst);
  CHECK(l.committed_to() == kFirst);
  l.ack(1, kFirst + 1);
  // The new configuration is active, so its quorum commits the later proposal.
  CHECK(l.committed_to() == kFirst + 2);
  const auto activate = sent(l.out, PacketType::kCommitAndActivate, 1);
  REQUIRE(activate.size() == 1);
  CHECK(activate[0].zxid == kFirst + 1);
  CHECK(Reader(activate[0].data->bytes()).i64() == 3);
  const auto inform = sent(l.out, PacketType::kInformAndActivate, 6);
  REQUIRE(inform.size() == 1);
  CHECK(inform[0].data->text() == designates(3, change_to(next)).text());
  CHECK(sent(l.out, PacketType::kCommit, 1).size() == 2);
  const auto in_force = all<CommitConfig>(l.out);
  REQUIRE(in_force.size() == 1);
  CHECK(in_force[0].config.text() == next.text());
  // From now on 1 and 2 do not count.
  l.propose(kFirst + 3, Slice::copy_of("after"));
  for (const ServerId id : {1, 2, 3}) l.ack(id, kFirst + 3);
  CHECK(l.committed_to() == kFirst + 2);
  l.ack(5, kFirst + 3);
  CHECK(l.committed_to() == kFirst + 3);
}

TEST_CASE("a quorum of only the old members cannot commit a reconfiguration") {
  Leading l;
  for (const ServerId id : {2, 4, 5}) l.join(id);
  l.propose(kFirst, change_to(members({3, 4, 5}, {}, kFirst)));
  for (const ServerId id : {1, 2, 3}) l.ack(id, kFirst);
  CHECK(l.committed_to() == 0);
  l.ack(5, kFirst);
  CHECK(l.committed_to() == kFirst);
}

TEST_CASE("a removed leader designates the most up-to-date follower and steps down after its followers disconnect") {
  Leading l;
  for (const ServerId id : {2, 4}) l.join(id);
  l.out.clear();
  l.propose(kFirst, change_to(members({1, 2, 4}, {}, kFirst)));
  l.propose(kFirst + 1, Slice::copy_of("behind"));
  l.ack(4, kFirst + 1);
  l.ack(1, kFirst);
  // Old: 1 and 3 of three. New: 1 and 4 of three.
  l.ack(3, kFirst);
  CHECK(l.committed_to() == kFirst);
  const auto in_force = all<CommitConfig>(l.out);
  REQUIRE(in_force.size() == 1);
  CHECK(in_force[0].designated == 4);
  CHECK(Reader(sent(l.out, PacketType::kCommitAndActivate, 2)[0].data->bytes()).i64() == 4);
  for (const ServerId id : {1, 2, 3}) l.ack(id, kFirst + 1);
  CHECK(l.committed_to() == kFirst);
  CHECK(all<BecomeLooking>(l.out).empty());
  l.leader->on_link_closed(4, kNow, l.out);
  CHECK(all<BecomeLooking>(l.out).empty());
  l.leader->on_link_closed(1, kNow, l.out);
  CHECK(all<BecomeLooking>(l.out).size() == 1);
}

TEST_CASE("a leader hands over if its quorum address changes but not if its client port changes") {
  for (const bool moves : {false, true}) {
    Leading l;
    auto next = members({1, 2, 3}, {}, kFirst);
    if (moves) next.servers[3].addresses[0].quorum.port = 77;
    next.servers[3].client = HostPort{"h", 5};
    l.out.clear();
    l.propose(kFirst, change_to(next));
    l.ack(1, kFirst);
    l.ack(3, kFirst);
    REQUIRE(all<CommitConfig>(l.out).size() == 1);
    CHECK(all<CommitConfig>(l.out)[0].designated == (moves ? 1 : 3));
  }
}

namespace {

// A peer (server 1) that follows server 3.
struct Following {
  // With `proposed`, the peer joins while an Apache ZooKeeper leader is waiting for ACKs of that configuration.
  explicit Following(const zk::QuorumConfig& config, bool observer = false,
                     const std::optional<zk::QuorumConfig>& proposed = std::nullopt) {
    PeerOptions o;
    o.self = 1;
    o.observer = observer;
    o.reconfig_enabled = true;
    peer = std::make_unique<QuorumPeer>(o, config, QuorumPeer::Durable{4, 4, 0x400000001}, committed);
    peer->start(kNow, out);
    election::Notification n;
    n.vote = {3, 0x400000001, 1, 4};
    n.state = election::ServerState::kLeading;
    peer->on_notification(3, n, kNow, out);
    n.state = election::ServerState::kFollowing;
    peer->on_notification(2, n, kNow, out);
    peer->on_link_open(9, kNow, out);
    from_leader(packet(PacketType::kLeaderInfo, make_zxid(5, 0), encode_i32(kProtocolVersion)));
    peer->on_epoch_written(5, -1, kNow, out);
    from_leader(packet(PacketType::kDiff, 0x400000001));
    if (proposed) from_leader(packet(PacketType::kProposal, proposed->version, change_to(*proposed)));
    from_leader(packet(PacketType::kNewLeader, make_zxid(5, 0),
                       Slice::copy_of((proposed ? *proposed : members({1, 2, 3}, {}, make_zxid(5, 0))).text())));
    if (proposed) peer->on_durable(proposed->version, kNow, out);
    peer->on_epoch_written(-1, 5, kNow, out);
    from_leader(packet(PacketType::kUpToDate, -1));
    REQUIRE(all<StartServing>(out).size() == 1);
  }
  void from_leader(const QuorumPacket& p) { peer->on_packet(9, p, kNow, out); }
  void change(const zk::QuorumConfig& next, ServerId designated) {
    from_leader(packet(PacketType::kProposal, next.version, change_to(next)));
    peer->on_durable(next.version, kNow, out);
    from_leader(packet(PacketType::kCommitAndActivate, next.version, designates(designated)));
  }

  CommittedLog committed;
  std::unique_ptr<QuorumPeer> peer;
  Effects out;
};

size_t place(const Effects& effects, auto predicate) {
  for (size_t i = 0; i < effects.size(); ++i) {
    if (predicate(effects[i])) return i;
  }
  return effects.size();
}

}  // namespace

TEST_CASE("NEWLEADER's configuration is saved before the ACK and activated by UPTODATE") {
  Following f(members({1, 2, 3}));
  const size_t seen = place(f.out, [](const Effect& e) { return std::holds_alternative<SeenConfig>(e); });
  const size_t acked = place(f.out, [](const Effect& e) {
    const auto* s = std::get_if<SendPacket>(&e);
    return s && s->packet.type == PacketType::kAck;
  });
  const size_t in_force = place(f.out, [](const Effect& e) { return std::holds_alternative<CommitConfig>(e); });
  const size_t serving = place(f.out, [](const Effect& e) { return std::holds_alternative<StartServing>(e); });
  CHECK(seen < acked);
  CHECK(acked < in_force);
  CHECK(in_force < serving);
  CHECK(f.peer->config().version == make_zxid(5, 0));
}

TEST_CASE("a learner that joins during a reconfiguration does not treat it as committed") {
  const auto next = members({1, 2, 3, 4}, {}, kFirst);
  Leading l;
  l.propose(kFirst, change_to(next));
  l.out.clear();
  l.join(2);
  REQUIRE(sent(l.out, PacketType::kProposal, 2).size() == 1);
  REQUIRE(sent(l.out, PacketType::kNewLeader, 2).size() == 1);
  CHECK(sent(l.out, PacketType::kNewLeader, 2)[0].data->text() == members({1, 2, 3}, {}, make_zxid(5, 0)).text());

  Following f(members({1, 2, 3}), false, next);
  CHECK(f.peer->config().version == 0);
  CHECK(f.peer->last_seen().version == kFirst);
  f.from_leader(packet(PacketType::kCommitAndActivate, kFirst, designates(3)));
  CHECK(f.peer->config().version == kFirst);
}

TEST_CASE("an observer that is a voter in the proposed configuration connects as a follower") {
  CommittedLog committed;
  PeerOptions o;
  o.self = 1;
  o.observer = true;
  o.reconfig_enabled = true;
  QuorumPeer peer(o, members({2, 3}, {1}, 0x400000000), QuorumPeer::Durable{4, 4, 0x400000001}, committed,
                  members({1, 2}, {}, 0x400000001));
  Effects out;
  peer.start(kNow, out);
  election::Notification n;
  n.vote = {3, 0x400000001, 1, 4};
  n.state = election::ServerState::kLeading;
  peer.on_notification(3, n, kNow, out);
  n.state = election::ServerState::kFollowing;
  peer.on_notification(2, n, kNow, out);
  REQUIRE(peer.state() == election::ServerState::kFollowing);
  peer.on_link_open(9, kNow, out);
  CHECK(sent(out, PacketType::kFollowerInfo, 9).size() == 1);
}

TEST_CASE("a follower saves a proposed configuration before logging it and keeps its role if unaffected") {
  Following f(members({1, 2, 3}));
  f.out.clear();
  f.change(members({1, 2, 3, 4}, {}, kFirst), 3);
  CHECK(std::holds_alternative<SeenConfig>(f.out.at(0)));
  CHECK(std::holds_alternative<AppendTxn>(f.out.at(1)));
  CHECK(all<CommitConfig>(f.out).size() == 1);
  CHECK(all<DeliverTxn>(f.out).size() == 1);
  CHECK(all<LeaveRole>(f.out).empty());
  CHECK(f.peer->election().config().version == kFirst);
}

TEST_CASE("a follower follows or becomes the designated leader without an election") {
  for (const ServerId designated : {2, 1}) {
    Following f(members({1, 2, 3}));
    f.out.clear();
    f.change(members({1, 2}, {3}, kFirst), designated);
    REQUIRE(all<DeliverTxn>(f.out).size() == 1);  // delivered before the role ends
    REQUIRE(all<LeaveRole>(f.out).size() == 1);
    f.out.clear();
    f.peer->on_role_left(kNow, f.out);
    CHECK(all<SendVote>(f.out).empty());
    if (designated == 1) {
      CHECK(f.peer->state() == election::ServerState::kLeading);
      CHECK(all<OpenQuorumPort>(f.out).size() == 1);
    } else {
      CHECK(f.peer->state() == election::ServerState::kFollowing);
      REQUIRE(all<ConnectToLeader>(f.out).size() == 1);
      CHECK(all<ConnectToLeader>(f.out)[0].leader == 2);
    }
  }
}

TEST_CASE("a follower demoted to observer keeps the same leader") {
  Following f(members({1, 2, 3}));
  f.out.clear();
  f.change(members({2, 3}, {1}, kFirst), 3);
  REQUIRE(all<LeaveRole>(f.out).size() == 1);
  f.out.clear();
  f.peer->on_role_left(kNow, f.out);
  CHECK(f.peer->state() == election::ServerState::kObserving);
  REQUIRE(all<ConnectToLeader>(f.out).size() == 1);
  f.out.clear();
  f.peer->on_link_open(10, kNow, f.out);
  CHECK(sent(f.out, PacketType::kObserverInfo, 10).size() == 1);
}

TEST_CASE("a looking server adopts a newer configuration from a notification and restarts the election") {
  CommittedLog committed;
  PeerOptions o;
  o.self = 4;
  o.reconfig_enabled = true;
  QuorumPeer peer(o, members({3, 4}), QuorumPeer::Durable{0, 0, 0}, committed);
  Effects out;
  peer.start(kNow, out);
  out.clear();
  election::Notification n;
  n.vote = {3, 0x500000001, 1, 5};
  n.state = election::ServerState::kLeading;
  n.config = members({1, 2, 3}, {}, make_zxid(5, 0)).text();
  peer.on_notification(3, n, kNow, out);
  REQUIRE(all<CommitConfig>(out).size() == 1);
  CHECK(all<CommitConfig>(out)[0].config.text() == n.config);
  std::set<ServerId> asked;
  for (const SendVote& v : all<SendVote>(out)) asked.insert(v.to);
  CHECK(asked == std::set<ServerId>{1, 2, 3});
  // The same notification has no further effect.
  out.clear();
  peer.on_notification(3, n, kNow, out);
  CHECK(all<CommitConfig>(out).empty());
}

TEST_CASE("without reconfigEnabled configurations in notifications are ignored") {
  CommittedLog committed;
  PeerOptions o;
  o.self = 4;
  QuorumPeer peer(o, members({3, 4}), QuorumPeer::Durable{0, 0, 0}, committed);
  Effects out;
  peer.start(kNow, out);
  election::Notification n;
  n.vote = {3, 0x500000001, 1, 5};
  n.state = election::ServerState::kLeading;
  n.config = members({1, 2, 3}, {}, make_zxid(5, 0)).text();
  peer.on_notification(3, n, kNow, out);
  CHECK(all<CommitConfig>(out).empty());
  CHECK(peer.config().version == 0);
}

TEST_CASE("a server that restarts with a proposed configuration needs both quorums to be elected") {
  for (const bool knows : {false, true}) {
    CommittedLog committed;
    PeerOptions o;
    o.self = 3;
    o.reconfig_enabled = true;
    o.election.finalize_wait = ms(10);
    const auto proposed = members({3, 4, 5}, {}, 0x400000001);
    QuorumPeer peer(o, members({1, 2, 3}, {}, 0x400000000), QuorumPeer::Durable{4, 4, 0x400000001}, committed,
                    knows ? std::optional(proposed) : std::nullopt);
    Effects out;
    peer.start(kNow, out);
    const auto vote = [&](ServerId from) {
      election::Notification n;
      n.vote = {3, 0x400000001, 1, 4};
      peer.on_notification(from, n, kNow, out);
      peer.on_tick(kNow + ms(50), out);
    };
    vote(1);
    CHECK((peer.state() == election::ServerState::kLeading) == !knows);
    if (!knows) continue;
    vote(5);
    CHECK(peer.state() == election::ServerState::kLeading);
  }
}

TEST_CASE("a stale proposed configuration that reappears after a power failure is ignored") {
  CommittedLog committed;
  PeerOptions o;
  o.self = 3;
  o.reconfig_enabled = true;
  const auto in_force = members({1, 2, 3}, {}, 0x500000002);
  const auto stale = members({1, 2}, {3}, 0x300000002);
  const QuorumPeer peer(o, in_force, QuorumPeer::Durable{5, 5, 0x500000002}, committed, stale);
  CHECK(peer.last_seen().version == in_force.version);
}

TEST_CASE("a proposed configuration that was saved but not logged is forgotten") {
  CommittedLog committed;
  PeerOptions o;
  o.self = 3;
  o.reconfig_enabled = true;
  const auto in_force = members({1, 2, 3}, {}, 0x400000000);
  QuorumPeer peer(o, in_force, QuorumPeer::Durable{4, 4, 0x400000001}, committed, members({1, 2}, {}, 0x400000002));
  Effects out;
  peer.start(kNow, out);
  CHECK(peer.last_seen().version == in_force.version);
  REQUIRE(all<SeenConfig>(out).size() == 1);  // removes the file
  CHECK(all<SeenConfig>(out)[0].config.version == in_force.version);
}

TEST_CASE("a proposed configuration that was truncated is forgotten even if NEWLEADER never comes") {
  CommittedLog committed;
  PeerOptions o;
  o.self = 1;
  o.reconfig_enabled = true;
  const auto in_force = members({1, 2, 3}, {}, 0x400000000);
  QuorumPeer peer(o, in_force, QuorumPeer::Durable{4, 4, 0x400000002}, committed, members({1, 2}, {}, 0x400000002));
  Effects out;
  peer.start(kNow, out);
  election::Notification n;
  n.vote = {3, 0x400000001, 1, 5};
  n.state = election::ServerState::kLeading;
  peer.on_notification(3, n, kNow, out);
  n.state = election::ServerState::kFollowing;
  peer.on_notification(2, n, kNow, out);
  REQUIRE(peer.state() == election::ServerState::kFollowing);

  peer.on_link_open(9, kNow, out);
  peer.on_packet(9, packet(PacketType::kLeaderInfo, make_zxid(5, 0), encode_i32(kProtocolVersion)), kNow, out);
  peer.on_epoch_written(5, -1, kNow, out);
  peer.on_packet(9, packet(PacketType::kTrunc, 0x400000001), kNow, out);
  peer.on_truncated(true, 0x400000001, kNow, out);
  REQUIRE(peer.last_seen().version == 0x400000002);
  peer.on_link_closed(9, kNow, out);
  CHECK(peer.last_seen().version == in_force.version);
}

TEST_CASE("NEWLEADER overrides a proposed configuration that is not in the leader's history") {
  for (const bool later_writes : {false, true}) {
    LearnerOptions o;
    o.proposed_config_version = 0x400000002;
    Learner l(o, 9, 5, 4, 0x400000000, 0x400000001);
    Effects out;
    l.on_packet(packet(PacketType::kLeaderInfo, make_zxid(5, 0), encode_i32(kProtocolVersion)), kNow, out);
    l.on_packet(packet(PacketType::kDiff, 0x400000001), kNow, out);
    if (later_writes) l.on_packet(packet(PacketType::kProposal, kFirst, Slice::copy_of("write")), kNow, out);
    const Slice in_force = Slice::copy_of(members({1, 2, 3}, {}, 0x400000000).text());
    l.on_packet(packet(PacketType::kNewLeader, make_zxid(5, 0), in_force), kNow, out);
    CHECK(all<SeenConfig>(out).size() == 1);
  }
}
