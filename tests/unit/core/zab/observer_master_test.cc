// Tests the observer master and its follower step by step.
#include "core/zab/observer_master.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "core/bytes/reader.h"
#include "core/bytes/writer.h"

using namespace kz;
using namespace kz::zab;

namespace {

constexpr LinkId kLeader = 9;
constexpr LinkId kObserver = 20;
const TimePoint kNow{1'000'000'000};
constexpr int64_t kEpoch = 3;

QuorumPacket packet(PacketType type, Zxid zxid, zk::NullableBytes data = std::nullopt) {
  return {type, zxid, std::move(data), std::nullopt};
}

struct Fixture {
  Fixture() {
    config.servers[1].id = 1;
    follower = std::make_unique<Learner>(LearnerOptions{1}, kLeader, kEpoch - 1, kEpoch - 1, 0, make_zxid(2, 5));
    Effects ignored;
    follower->start(kNow, ignored);
    follower->on_packet(packet(PacketType::kLeaderInfo, make_zxid(kEpoch, 0), encode_i32(kProtocolVersion)), kNow,
                        ignored);
    follower->on_epoch_written(kEpoch, -1, kNow, ignored);
    follower->on_packet(packet(PacketType::kDiff, make_zxid(2, 5)), kNow, ignored);
    follower->on_packet(packet(PacketType::kNewLeader, make_zxid(kEpoch, 0)), kNow, ignored);
    follower->on_epoch_written(-1, kEpoch, kNow, ignored);
    follower->on_packet(packet(PacketType::kUpToDate, -1), kNow, ignored);
    REQUIRE(follower->serving());
    for (int64_t n = 1; n <= 5; ++n) committed.add(make_zxid(2, n), Slice::copy_of("t" + std::to_string(n)));
    master = std::make_unique<ObserverMaster>(ObserverMasterOptions{}, *follower, committed, config, kNow);
    master->on_link_open(kObserver, kNow);
  }
  // A sent packet, reduced to its link, type and zxid.
  struct Sent {
    LinkId link;
    PacketType type;
    Zxid zxid;
    bool operator==(const Sent&) const = default;
  };
  static std::vector<Sent> sent(const Effects& effects) {
    std::vector<Sent> out;
    for (const Effect& e : effects) {
      if (const auto* s = std::get_if<SendPacket>(&e)) out.push_back({s->link, s->packet.type, s->packet.zxid});
    }
    return out;
  }
  Effects step(const QuorumPacket& p, LinkId link = kObserver) {
    Effects out;
    master->on_packet(link, p, kNow, out);
    return out;
  }
  void serve(Zxid last = make_zxid(2, 3)) {
    step(packet(PacketType::kObserverInfo, 0, encode(LearnerInfo{4, kProtocolVersion, 0})));
    step(packet(PacketType::kAckEpoch, last, encode_i32(2)));
    step(packet(PacketType::kAck, make_zxid(kEpoch, 0)));
  }

  zk::QuorumConfig config;
  CommittedLog committed;
  std::unique_ptr<Learner> follower;
  std::unique_ptr<ObserverMaster> master;
};

template <class T>
const T* find(const Effects& effects) {
  for (const Effect& e : effects) {
    if (const T* found = std::get_if<T>(&e)) return found;
  }
  return nullptr;
}

Slice request(SessionId session, int32_t cxid, zk::OpCode op) {
  Buffer b;
  b.i64(session);
  b.i32(cxid);
  b.i32(static_cast<int32_t>(op));
  return b.to_slice();
}

}  // namespace

TEST_CASE("an observer syncs from the committed log and then receives every commit") {
  Fixture f;
  using Sent = Fixture::Sent;
  CHECK(f.sent(f.step(packet(PacketType::kObserverInfo, 0, encode(LearnerInfo{4, kProtocolVersion, 0})))) ==
        std::vector<Sent>{{kObserver, PacketType::kLeaderInfo, make_zxid(kEpoch, 0)}});
  CHECK(f.sent(f.step(packet(PacketType::kAckEpoch, make_zxid(2, 3), encode_i32(2)))) ==
        std::vector<Sent>{{kObserver, PacketType::kDiff, make_zxid(2, 5)},
                          {kObserver, PacketType::kProposal, make_zxid(2, 4)},
                          {kObserver, PacketType::kCommit, make_zxid(2, 4)},
                          {kObserver, PacketType::kProposal, make_zxid(2, 5)},
                          {kObserver, PacketType::kCommit, make_zxid(2, 5)},
                          {kObserver, PacketType::kNewLeader, make_zxid(kEpoch, 0)}});
  CHECK(f.master->synced() == 0);
  // Commits are forwarded from now on, so none is lost between DIFF and UPTODATE.
  Effects out;
  f.master->on_committed({make_zxid(kEpoch, 1), Slice::copy_of("a")}, std::nullopt, out);
  CHECK(f.sent(out) == std::vector<Sent>{{kObserver, PacketType::kInform, make_zxid(kEpoch, 1)}});
  CHECK(f.sent(f.step(packet(PacketType::kAck, make_zxid(kEpoch, 0)))) ==
        std::vector<Sent>{{kObserver, PacketType::kUpToDate, -1}});
  CHECK(f.master->synced() == 1);
  CHECK(f.step(packet(PacketType::kAck, make_zxid(kEpoch, 0))).empty());  // the ACK of UPTODATE
  // For a reconfiguration, the designated leader's id precedes the transaction.
  out.clear();
  f.master->on_committed({make_zxid(kEpoch, 2), Slice::copy_of("config")}, ServerId{7}, out);
  const auto* inform = find<SendPacket>(out);
  REQUIRE(inform);
  CHECK(inform->packet.type == PacketType::kInformAndActivate);
  CHECK(Reader(inform->packet.data->bytes()).i64() == 7);
  CHECK(inform->packet.data->sub(8).text() == "config");
}

TEST_CASE("an observer gets SNAP if it is too far behind and TRUNC if it is ahead") {
  for (const auto& [last, snapshot] : {std::pair{make_zxid(1, 1), true}, std::pair{make_zxid(2, 9), false}}) {
    Fixture f;
    f.step(packet(PacketType::kObserverInfo, 0, encode(LearnerInfo{4, kProtocolVersion, 0})));
    Effects out = f.step(packet(PacketType::kAckEpoch, last, encode_i32(2)));
    if (snapshot) f.master->on_log_found(kObserver, std::nullopt, kNow, out);
    CHECK((find<SendSnapshot>(out) != nullptr) == snapshot);
    if (!snapshot) CHECK(f.sent(out).front() == Fixture::Sent{kObserver, PacketType::kTrunc, make_zxid(2, 5)});
    CHECK(f.sent(out).back().type == PacketType::kNewLeader);
  }
}

TEST_CASE("an observer older than the in-memory log gets no commits until the disk search completes") {
  Fixture f;
  f.step(packet(PacketType::kObserverInfo, 0, encode(LearnerInfo{4, kProtocolVersion, 0})));
  Effects out = f.step(packet(PacketType::kAckEpoch, make_zxid(1, 7), encode_i32(1)));
  REQUIRE(find<FindInLog>(out));
  CHECK(find<FindInLog>(out)->until == make_zxid(2, 1));
  CHECK(f.sent(out).empty());
  out.clear();
  f.committed.add(make_zxid(kEpoch, 1), Slice::copy_of("a"));
  f.master->on_committed({make_zxid(kEpoch, 1), Slice::copy_of("a")}, std::nullopt, out);
  CHECK(out.empty());
  SUBCASE("zxid found: DIFF") {
    f.master->on_log_found(kObserver, make_zxid(1, 7), kNow, out);
    REQUIRE(find<SendLog>(out));
    CHECK(find<SendLog>(out)->after == make_zxid(1, 7));
    CHECK(find<SendLog>(out)->before == make_zxid(2, 1));
    using Sent = Fixture::Sent;
    CHECK(f.sent(out).front() == Sent{kObserver, PacketType::kDiff, make_zxid(kEpoch, 1)});
    CHECK(std::ranges::count(f.sent(out), Sent{kObserver, PacketType::kCommit, make_zxid(kEpoch, 1)}) == 1);
    CHECK(f.sent(out).back().type == PacketType::kNewLeader);
    out.clear();
    f.master->on_committed({make_zxid(kEpoch, 2), Slice::copy_of("b")}, std::nullopt, out);
    CHECK(f.sent(out) == std::vector<Sent>{{kObserver, PacketType::kInform, make_zxid(kEpoch, 2)}});
  }
  SUBCASE("zxid not found: SNAP") {
    f.master->on_log_found(kObserver, std::nullopt, kNow, out);
    CHECK(find<SendSnapshot>(out));
  }
  SUBCASE("the oldest in-memory transaction is not on disk yet: SNAP") {
    f.follower->on_packet(packet(PacketType::kProposal, make_zxid(kEpoch, 1), Slice::copy_of("a")), kNow, out);
    out.clear();
    f.master->on_log_found(kObserver, make_zxid(1, 7), kNow, out);
    CHECK(find<SendSnapshot>(out));
  }
  SUBCASE("the log is unreadable: the observer reconnects and gets SNAP") {
    f.master->on_log_unreadable(kObserver, out);
    CHECK(find<CloseLink>(out));
    f.master->on_link_open(21, kNow);
    f.step(packet(PacketType::kObserverInfo, 0, encode(LearnerInfo{4, kProtocolVersion, 0})), 21);
    CHECK(find<SendSnapshot>(f.step(packet(PacketType::kAckEpoch, make_zxid(1, 7), encode_i32(1)), 21)));
  }
}

TEST_CASE("requests are forwarded to the leader and responses are routed back to their origin") {
  Fixture f;
  f.serve();
  using Sent = Fixture::Sent;
  CHECK(f.sent(f.step(packet(PacketType::kRequest, -1, request(5, 1, zk::OpCode::kCreate)))) ==
        std::vector<Sent>{{kLeader, PacketType::kRequest, -1}});
  // Syncs from the follower and the observer complete in request order.
  Effects out;
  f.follower->sync(77, 1, {}, out);
  CHECK(f.sent(f.step(packet(PacketType::kRequest, -1, request(5, 2, zk::OpCode::kSync)))).size() == 1);
  out.clear();
  f.follower->on_packet(packet(PacketType::kSync, 0), kNow, out);
  REQUIRE(find<Synced>(out));
  CHECK(find<Synced>(out)->session == 77);
  out.clear();
  f.follower->on_packet(packet(PacketType::kSync, 0), kNow, out);
  CHECK(f.sent(out) == std::vector<Sent>{{kObserver, PacketType::kSync, 0}});
  // Session revalidations from both.
  Buffer revalidation;
  revalidation.i64(5);
  revalidation.i32(4000);
  CHECK(f.sent(f.step(packet(PacketType::kRevalidate, -1, revalidation.to_slice()))) ==
        std::vector<Sent>{{kLeader, PacketType::kRevalidate, -1}});
  const auto respond = [&](SessionId session, bool valid) {
    Buffer b;
    b.i64(session);
    b.boolean(valid);
    Effects effects;
    f.follower->on_packet(packet(PacketType::kRevalidate, -1, b.to_slice()), kNow, effects);
    return effects;
  };
  const Effects own = respond(77, true);
  REQUIRE(find<Revalidated>(own));
  CHECK(find<Revalidated>(own)->session == 77);
  const Effects theirs = respond(5, true);
  CHECK(f.sent(theirs) == std::vector<Sent>{{kObserver, PacketType::kRevalidate, -1}});
  REQUIRE(find<TouchSession>(theirs));
  CHECK(find<TouchSession>(theirs)->timeout_ms == 4000);
  CHECK(find<Revalidated>(respond(5, true)));  // only one response goes to the observer
  // The observer's session touches are merged with the follower's.
  const Effects touched = f.step(packet(PacketType::kPing, 0, revalidation.to_slice()));
  REQUIRE(find<TouchSession>(touched));
  CHECK(find<TouchSession>(touched)->session == 5);
}

TEST_CASE("a connection is closed for a non-observer, an unexpected packet or a timeout") {
  const auto closed = [](const Effects& out) { return find<CloseLink>(out) != nullptr; };
  {
    Fixture f;
    CHECK(closed(f.step(packet(PacketType::kFollowerInfo, 0, encode(LearnerInfo{4, kProtocolVersion, 0})))));
  }
  {
    Fixture f;
    CHECK(closed(f.step(packet(PacketType::kObserverInfo, 0, encode(LearnerInfo{4, kProtocolVersion, 1})))));
  }
  {
    Fixture f;
    f.step(packet(PacketType::kObserverInfo, 0, encode(LearnerInfo{4, kProtocolVersion, 0})));
    CHECK(closed(f.step(packet(PacketType::kAck, make_zxid(kEpoch, 0)))));
  }
  {
    Fixture f;
    f.serve();
    CHECK(closed(f.step(packet(PacketType::kRequest, -1, Slice::copy_of("short")))));
  }
  Fixture f;
  f.serve();
  // A second connection from the same server replaces the first.
  f.master->on_link_open(21, kNow);
  const Effects again = f.step(packet(PacketType::kObserverInfo, 0, encode(LearnerInfo{4, kProtocolVersion, 0})), 21);
  REQUIRE(find<CloseLink>(again));
  CHECK(find<CloseLink>(again)->link == kObserver);
  Effects out;
  f.master->on_tick(kNow + ms(20'001), out);  // initLimit
  CHECK(closed(out));
}

TEST_CASE("observers over the limit on concurrent syncs are rejected until a sync completes") {
  Fixture f;
  f.master = std::make_unique<ObserverMaster>(ObserverMasterOptions{.sync_limits = {1, 1}, .log_sync = false},
                                              *f.follower, f.committed, f.config, kNow);
  const auto join = [&](LinkId link, Zxid last) {
    f.master->on_link_open(link, kNow);
    f.step(packet(PacketType::kObserverInfo, 0, encode(LearnerInfo{ServerId(link), kProtocolVersion, 0})), link);
    return !find<CloseLink>(f.step(packet(PacketType::kAckEpoch, last, encode_i32(2)), link));
  };
  CHECK(join(21, make_zxid(2, 3)));
  CHECK_FALSE(join(22, make_zxid(2, 3)));
  CHECK(join(23, make_zxid(1, 1)));  // snapshots have a separate limit
  CHECK_FALSE(join(24, make_zxid(1, 1)));
  f.step(packet(PacketType::kAck, make_zxid(kEpoch, 0)), 21);
  CHECK(join(22, make_zxid(2, 3)));
}
