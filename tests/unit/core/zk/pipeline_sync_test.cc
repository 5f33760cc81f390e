// Tests a learner's sync among pipelined writes. The leader responds in request order, so the sync must be forwarded in
// sequence. Otherwise later writes overtake it and never get a response.
#include <doctest/doctest.h>

#include <fmt/format.h>

#include "tests/unit/core/zk/harness.h"

using namespace kz;
using namespace kz::zk;
using namespace kz::zk::test;

namespace {

// A fake leader that processes writes and syncs from one queue, in order.
struct LeaderInOrder final : Broadcast {
  struct Item {
    std::optional<ForwardedRequest> write;  // nullopt for a sync
    SessionId session = 0;
    int32_t cxid = 0;
  };
  std::deque<Item> queue;
  bool assigns_zxids() const override { return false; }
  void propose(const Proposal&, Effects&) override { FAIL("a learner proposes"); }
  void forward(const ForwardedRequest& request, Effects&) override {
    queue.push_back({request, request.session, request.cxid});
  }
  bool sync(SessionId session, int32_t cxid, Effects&) override {
    queue.push_back({std::nullopt, session, cxid});
    return false;
  }
  bool revalidate(SessionId, int32_t, Effects&) override { return false; }
};

struct LearnerFixture {
  LearnerFixture() { s.replace_pipeline(3, std::make_unique<Database>(), leader); }

  void commit(TxnHeader header, TxnBody body) {
    s.run([&](Effects& out) { s.pipeline->on_committed_txn({header, std::move(body), {}}, s.now, out); });
  }
  // Processes everything that was sent to the leader, in order.
  void settle() {
    while (!leader.queue.empty()) {
      const LeaderInOrder::Item item = std::move(leader.queue.front());
      leader.queue.pop_front();
      if (!item.write) {
        s.run([&](Effects& out) { s.pipeline->on_synced(item.session, item.cxid, s.now, out); });
        continue;
      }
      ++zxid;
      if (item.write->type == OpCode::kCreateSession) {
        commit({item.session, item.cxid, zxid, 1, -10}, CreateSessionTxn{5000});
      } else {
        commit({item.session, item.cxid, zxid, 1, 1},
               CreateTxn{fmt::format("/n{}", item.cxid), bytes(""), open_acl(), false, ++children});
      }
    }
  }
  // Resumes `session`, or creates a new one if it is 0.
  ConnId connect(SessionId session = 0) {
    const ConnId c = s.open();
    ConnectRequest q;
    q.timeout_ms = 5000;
    q.session_id = session;
    const SessionPassword password = session_password(session);
    q.password = Slice::copy_of(Bytes(password));
    q.read_only = false;
    s.frame(c, encode_connect_request(q).text().substr(4));
    return c;
  }

  Server s;  // used only to collect effects
  LeaderInOrder leader;
  Zxid zxid = 0;
  int32_t children = 0;
};

}  // namespace

TEST_CASE("a sync among pipelined writes is forwarded and completed in order") {
  LearnerFixture f;
  const ConnId c = f.connect();
  f.settle();
  REQUIRE_FALSE(f.s.next(c).empty());
  for (int32_t i = 1; i <= 9; ++i) {
    if (i % 3 == 2) {
      f.s.request(c, i, OpCode::kSync, PathOnly{"/"});
    } else {
      f.s.request(c, i, OpCode::kCreate, create(fmt::format("/n{}", i)));
    }
  }
  REQUIRE(f.leader.queue.size() == 9);
  for (int32_t i = 1; i <= 9; ++i) CHECK(f.leader.queue[static_cast<size_t>(i - 1)].cxid == i);
  f.settle();
  for (int32_t i = 1; i <= 9; ++i) {
    const auto reply = f.s.reply(c);
    CAPTURE(i);
    REQUIRE(reply.has_value());
    CHECK(reply->header.xid == i);
    CHECK(reply->header.err == 0);
  }
  CHECK(f.s.pipeline->connections().outstanding() == 0);
}

TEST_CASE("a read after a sync sees earlier commits and a read before it does not wait") {
  LearnerFixture f;
  const ConnId c = f.connect();
  f.settle();
  f.s.next(c);
  f.s.request(c, 1, OpCode::kExists, PathRequest{"/other", false});
  CHECK(f.s.reply(c)->header.err == static_cast<int32_t>(KeeperCode::kNoNode));
  f.s.request(c, 2, OpCode::kSync, PathOnly{"/"});
  f.s.request(c, 3, OpCode::kExists, PathRequest{"/other", false});
  CHECK(f.s.inbox[c].frames.empty());
  f.commit({99, 1, ++f.zxid, 1, 1}, CreateTxn{"/other", bytes(""), open_acl(), false, 1});
  f.settle();
  CHECK(f.s.reply(c)->header.xid == 2);
  CHECK(f.s.reply(c)->header.err == 0);
}

TEST_CASE("a late sync of an earlier connection does not complete a write with the same xid") {
  Server s;
  const ConnId c = s.client();
  s.auto_durable = false;
  s.request(c, 1, OpCode::kCreate, create("/a"));
  s.run([&](Effects& out) { s.pipeline->on_synced(s.session[c], 1, s.now, out); });
  CHECK(s.inbox[c].frames.empty());
  s.sync();
  CHECK(err(s.reply(c)) == KeeperCode::kOk);
}

TEST_CASE("a late write of an earlier connection does not complete a sync with the same xid") {
  LearnerFixture f;
  const ConnId c = f.connect();
  f.settle();
  f.s.next(c);
  f.s.request(c, 1, OpCode::kSync, PathOnly{"/"});
  f.commit({f.leader.queue.front().session, 1, ++f.zxid, 1, 1}, CreateTxn{"/a", bytes(""), open_acl(), false, 1});
  CHECK(f.s.inbox[c].frames.empty());
  f.settle();
  CHECK(err(f.s.reply(c)) == KeeperCode::kOk);
}

TEST_CASE("a resumed session on a learner waits for its earlier writes, and does not take their results") {
  LearnerFixture f;
  const SessionId session = 7;
  const auto resume = [&] {
    const ConnId c = f.connect(session);
    f.s.run([&](Effects& out) { f.s.pipeline->on_revalidated(session, true, f.s.now, out); });
    REQUIRE_FALSE(f.s.next(c).empty());
    return c;
  };
  SUBCASE("sent through this server, behind the barrier of the earlier connection") {
    f.s.request(resume(), 1, OpCode::kCreate, create("/n1"));
  }
  SUBCASE("sent through another server") {
    Effects unused;
    f.leader.forward({session, 1, OpCode::kCreate, {}, {}, 0}, unused);
  }

  const ConnId c = resume();
  f.s.request(c, kXidPing, OpCode::kPing);
  CHECK(f.s.reply(c).value().header.xid == kXidPing);

  f.s.request(c, 0, OpCode::kExists, PathRequest{"/n1", false});
  f.s.request(c, 1, OpCode::kCreate, create("/n1"));
  REQUIRE(f.leader.queue.back().write.has_value());
  f.leader.queue.pop_back();  // the leader has yet to reject this one
  CHECK(f.s.inbox[c].frames.empty());

  f.settle();
  CHECK(err(f.s.reply(c)) == KeeperCode::kOk);
  CHECK(f.s.inbox[c].frames.empty());
  f.commit({session, 1, ++f.zxid, 1, -1}, ErrorTxn{static_cast<int32_t>(KeeperCode::kNodeExists)});
  CHECK(err(f.s.reply(c)) == KeeperCode::kNodeExists);
  CHECK(f.s.pipeline->connections().outstanding() == 0);
}

TEST_CASE("a write behind a sync is answered although another server's write had its xid") {
  LearnerFixture f;
  const ConnId c = f.connect();
  f.settle();
  f.s.next(c);
  f.s.request(c, 1, OpCode::kSync, PathOnly{"/"});
  f.s.request(c, 2, OpCode::kCreate, create("/n2"));
  f.commit({f.leader.queue.front().session, 2, ++f.zxid, 1, 1},
           CreateTxn{"/a", bytes(""), open_acl(), false, ++f.children});
  f.settle();
  CHECK(f.s.inbox[c].frames.size() == 2);
}

TEST_CASE("a connection is paused until its session is confirmed, and loses no request") {
  LearnerFixture f;
  const ConnId c = f.connect();
  CHECK(f.s.inbox[c].paused);
  for (int32_t i = 1; i <= 100; ++i) f.s.request(c, i, OpCode::kExists, PathRequest{"/", false});
  f.settle();
  CHECK_FALSE(f.s.inbox[c].paused);
  REQUIRE(f.s.inbox[c].frames.size() == 101);
  f.s.next(c);
  for (int32_t i = 1; i <= 100; ++i) CHECK(f.s.reply(c)->header.xid == i);
}
