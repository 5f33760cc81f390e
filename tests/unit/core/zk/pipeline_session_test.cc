// Tests sessions in the request pipeline: expiration, reconnection, recovery and limits.
#include "core/zk/pipeline/pipeline.h"

#include <doctest/doctest.h>

#include "tests/unit/core/zk/harness.h"

using namespace kz;
using namespace kz::zk;
using namespace kz::zk::test;

TEST_CASE("an idle session expires and one transaction deletes its ephemeral nodes") {
  Server s;
  const ConnId a = s.client(4000);
  const ConnId b = s.client(40000);
  CHECK(s.negotiated[a] == 4000);
  s.call(a, OpCode::kCreate, create("/e1", "", 1));
  s.call(a, OpCode::kCreate, create("/e2", "", 1));
  s.call(b, OpCode::kExists, PathRequest{"/e1", true});
  const size_t before = s.log.size();
  s.advance(3000);
  s.request(a, kXidPing, OpCode::kPing);
  s.reply(a);
  s.advance(3999);  // pinged 3999 ms ago
  CHECK_FALSE(s.inbox[a].closed);
  CHECK(s.log.size() == before);
  s.advance(2001);  // past the end of the bucket
  CHECK(s.inbox[a].closed);
  REQUIRE(s.log.size() == before + 1);
  const auto txn = decode_txn(s.log.back());
  CHECK(std::get<CloseSessionTxn>(txn->body).paths == std::vector<std::string>{"/e1", "/e2"});
  CHECK(s.event(b) == WatcherEvent{2, 3, "/e1"});
  CHECK(s.code(b, OpCode::kExists, PathRequest{"/e2", false}) == KeeperCode::kNoNode);
  CHECK(s.pipeline->database().sessions.size() == 1);
  CHECK(s.pipeline->database().digest_mismatches == 0);
}

TEST_CASE("closeSession accounts for uncommitted creates and deletes of ephemeral nodes") {
  Server s;
  const ConnId c = s.client();
  s.call(c, OpCode::kCreate, create("/old", "", 1));
  s.auto_durable = false;
  s.request(c, 1, OpCode::kCreate, create("/young", "", 1));
  s.request(c, 2, OpCode::kDelete, PathVersion{"/old", -1});
  s.request(c, 3, OpCode::kCloseSession);
  s.request(c, 4, OpCode::kExists, PathRequest{"/", false});  // sent after the close, so it gets no response
  const auto txn = decode_txn(s.log.back());
  CHECK(std::get<CloseSessionTxn>(txn->body).paths == std::vector<std::string>{"/young"});
  s.sync();
  CHECK(err(s.reply(c)) == KeeperCode::kOk);
  CHECK(err(s.reply(c)) == KeeperCode::kOk);
  CHECK(s.reply(c)->header.xid == 3);
  CHECK(s.inbox[c].frames.empty());
  CHECK(s.inbox[c].closed);
  CHECK(s.pipeline->database().tree.ephemeral_count() == 0);
  CHECK(s.pipeline->database().digest_mismatches == 0);
}

TEST_CASE("closeSession keeps a node that another session has just created in place of its own") {
  for (const int32_t flags : {0, 1}) {  // persistent and ephemeral
    CAPTURE(flags);
    Server s;
    const ConnId old_owner = s.client();
    const ConnId new_owner = s.client();
    s.call(old_owner, OpCode::kCreate, create("/lock", "", 1));
    s.auto_durable = false;
    s.request(new_owner, 1, OpCode::kDelete, PathVersion{"/lock", -1});
    s.request(new_owner, 2, OpCode::kCreate, create("/lock", "", flags));
    s.request(old_owner, 1, OpCode::kCloseSession);
    s.sync();
    CHECK(err(s.reply(new_owner)) == KeeperCode::kOk);
    CHECK(err(s.reply(new_owner)) == KeeperCode::kOk);
    CHECK(s.code(new_owner, OpCode::kExists, PathRequest{"/lock", false}) == KeeperCode::kOk);
    CHECK(s.pipeline->database().digest_mismatches == 0);
  }
}

TEST_CASE("a read that was sent before closeSession succeeds") {
  Server s;
  const ConnId c = s.client();
  s.auto_durable = false;
  s.request(c, 1, OpCode::kCreate, create("/a"));
  s.request(c, 2, OpCode::kExists, PathRequest{"/a", false});
  s.request(c, 3, OpCode::kCloseSession);
  s.sync();
  for (int i = 0; i < 3; ++i) CHECK(err(s.reply(c)) == KeeperCode::kOk);
}

TEST_CASE("a read from a session that moved to another server closes the connection") {
  Server s;
  const ConnId c = s.client();
  s.pipeline->sessions().set_owner(s.session[c], SessionTracker::kHere + 1);
  s.request(c, 1, OpCode::kExists, PathRequest{"/", false});
  CHECK(s.inbox[c].frames.empty());
  CHECK(s.inbox[c].closed);
}

TEST_CASE("a silent connection is closed although its session lives on another server") {
  Server s;
  const ConnId abandoned = s.client(10000);
  const ConnId active = s.client(10000);
  for (int second = 1; second <= 30; ++second) {
    s.pipeline->sessions().touch(s.session[abandoned], 10000, s.now);
    s.request(active, kXidPing, OpCode::kPing);
    s.advance(1000);
    CHECK(s.inbox[abandoned].closed == (second >= 14));  // the timeout and two ticks
  }
  CHECK(s.pipeline->sessions().known(s.session[abandoned]));

  // The silence during a stall of the server does not count.
  s.now.mono = s.now.mono + ms(60000);
  s.advance(1);
  s.request(active, kXidPing, OpCode::kPing);
  s.advance(5000);
  CHECK_FALSE(s.inbox[active].closed);
}

TEST_CASE("a session moves to a new connection with its password, and the old one is closed") {
  Server s;
  const ConnId a = s.client(4000);
  ConnectRequest q;
  q.session_id = s.session[a];
  q.timeout_ms = 8000;
  q.read_only = false;
  const SessionPassword password = session_password(q.session_id);
  q.password = Slice::copy_of(Bytes(password));
  const ConnId b = s.open();
  s.frame(b, encode_connect_request(q).text().substr(4));
  CHECK(s.inbox[a].closed);
  const auto response = decode_connect_response(Slice::copy_of(s.next(b)));
  CHECK(response->session_id == q.session_id);
  CHECK(response->timeout_ms == 8000);
  CHECK(s.code(b, OpCode::kExists, PathRequest{"/", false}) == KeeperCode::kOk);
  // A wrong password closes only the new connection.
  q.password = Slice::copy_of(std::string(16, 'x'));
  const ConnId c = s.open();
  s.frame(c, encode_connect_request(q).text().substr(4));
  const auto rejected = decode_connect_response(Slice::copy_of(s.next(c)));
  CHECK(rejected->session_id == 0);
  CHECK(rejected->timeout_ms == 0);
  CHECK(s.inbox[c].closed);
  CHECK_FALSE(s.inbox[b].closed);
}

TEST_CASE("a read after a reconnection waits for the writes of its session, and for no others") {
  Server s;
  const ConnId writer = s.client();
  const ConnId other = s.client();
  s.auto_durable = false;
  s.request(writer, 1, OpCode::kCreate, create("/a"));
  s.request(writer, 2, OpCode::kCreate, create("/b"));
  CHECK(s.code(s.resume(other), OpCode::kExists, PathRequest{"/a", false}) == KeeperCode::kNoNode);

  const ConnId c = s.resume(s.resume(writer));
  s.request(c, 1, OpCode::kExists, PathRequest{"/b", false});
  s.request(c, 2, OpCode::kCreate, create("/b"));
  s.run([&](Effects& out) { s.pipeline->on_durable(s.durable + 1, s.now, out); });
  CHECK(s.inbox[c].frames.empty());
  s.sync();
  CHECK(err(s.reply(c)) == KeeperCode::kOk);
  CHECK(err(s.reply(c)) == KeeperCode::kNodeExists);
  CHECK(s.pipeline->connections().outstanding() == 0);
}

TEST_CASE("a read after a reconnection waits for a write that was still throttled") {
  Server s("request_throttle_max_requests=2\nrequest_stale_connection_check=false\n");
  const ConnId other = s.client();
  const ConnId writer = s.client();
  s.auto_durable = false;
  s.request(other, 1, OpCode::kCreate, create("/a"));
  s.request(other, 2, OpCode::kCreate, create("/b"));
  s.request(writer, 1, OpCode::kCreate, create("/mine"));
  s.run([&](Effects& out) { s.pipeline->on_closed(writer, s.now, out); });

  const ConnId c = s.resume(writer);
  s.request(c, 1, OpCode::kExists, PathRequest{"/mine", false});
  s.sync();
  CHECK(err(s.reply(c)) == KeeperCode::kOk);
}

TEST_CASE("recovered sessions get their full timeout and orphaned ephemeral nodes are deleted") {
  auto database = std::make_unique<Database>();
  database->apply({{7, 0, 1, 1, -10}, CreateSessionTxn{6000}, {}});
  database->apply({{7, 0, 2, 1, 1}, CreateTxn{"/kept", bytes(""), open_acl(), true, 1}, {}});
  database->apply({{8, 0, 3, 1, 1}, CreateTxn{"/lost", bytes(""), open_acl(), true, 2}, {}});
  Server s("", std::move(database));
  CHECK(s.pipeline->database().tree.find("/lost") == nullptr);
  CHECK(s.pipeline->database().tree.find("/kept") != nullptr);
  CHECK(s.pipeline->last_proposed() == 3);
  s.advance(5000);
  CHECK(s.pipeline->sessions().known(7));
  s.advance(3001);
  CHECK_FALSE(s.pipeline->sessions().known(7));
  CHECK(s.pipeline->database().tree.find("/kept") == nullptr);
}

TEST_CASE("session timeouts are clamped and a client with a newer zxid is disconnected") {
  Server s("minSessionTimeout=5000\nmaxSessionTimeout=9000\n");
  CHECK(s.negotiated[s.client(1)] == 5000);
  CHECK(s.negotiated[s.client(100000)] == 9000);
  ConnectRequest q;
  q.last_zxid_seen = 1 << 20;
  q.password = bytes("");
  const ConnId c = s.open();
  s.frame(c, encode_connect_request(q).text().substr(4));
  CHECK(s.inbox[c].frames.empty());
  CHECK(s.inbox[c].closed);
}

TEST_CASE("frames sent before the session is ready wait for it") {
  Server s;
  s.auto_durable = false;
  const ConnId c = s.open();
  ConnectRequest q;
  q.timeout_ms = 5000;
  q.password = bytes("");
  s.frame(c, encode_connect_request(q).text().substr(4));
  s.request(c, 1, OpCode::kExists, PathRequest{"/", false});
  s.request(c, 2, OpCode::kCreate, create("/early"));
  CHECK(s.inbox[c].frames.empty());
  s.sync();
  CHECK(decode_connect_response(Slice::copy_of(s.next(c)))->timeout_ms == 5000);
  CHECK(s.reply(c)->header.xid == 1);
  CHECK(s.reply(c)->header.xid == 2);
}

TEST_CASE("connections are limited per address and in total and must send a connect request in time") {
  Server s("maxClientCnxns=2\nmaxCnxns=3\n");
  const ConnId a = s.open("10.0.0.1");
  const ConnId b = s.open("10.0.0.1");
  CHECK(s.inbox[s.open("10.0.0.1")].closed);
  const ConnId other = s.open("10.0.0.2");
  CHECK_FALSE(s.inbox[other].closed);
  CHECK(s.inbox[s.open("10.0.0.3")].closed);
  s.run([&](Effects& out) { s.pipeline->on_closed(a, s.now, out); });
  CHECK_FALSE(s.inbox[s.open("10.0.0.1")].closed);
  CHECK(s.pipeline->deadline() == s.now.mono + ms(10000));
  s.advance(10000);
  CHECK(s.inbox[b].closed);
  CHECK(s.inbox[other].closed);
  CHECK(s.pipeline->connections().size() == 0);
}

TEST_CASE("above globalOutstandingLimit reading pauses until responses are sent") {
  Server s("globalOutstandingLimit=3\n");
  const ConnId c = s.client();
  s.auto_durable = false;
  for (int32_t i = 1; i <= 3; ++i) s.request(c, i, OpCode::kCreate, create("/n" + std::to_string(i)));
  CHECK_FALSE(s.inbox[c].paused);
  s.request(c, 4, OpCode::kCreate, create("/n4"));
  CHECK(s.inbox[c].paused);
  s.sync();
  CHECK_FALSE(s.inbox[c].paused);
  for (int32_t i = 1; i <= 4; ++i) CHECK(s.reply(c)->header.xid == i);
}
