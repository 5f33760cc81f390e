// Tests pipeline behavior that the recorded session does not cover: pipelined writes, durability and per-connection
// order.
#include "core/zk/pipeline/pipeline.h"

#include <doctest/doctest.h>

#include "core/base/rng.h"
#include "tests/unit/core/zk/harness.h"

using namespace kz;
using namespace kz::zk;
using namespace kz::zk::test;

TEST_CASE("a write causes no response or event and is not visible until it is durable") {
  Server s;
  const ConnId a = s.client();
  const ConnId b = s.client();
  s.call(b, OpCode::kGetChildren, PathRequest{"/", true});
  s.auto_durable = false;
  s.request(a, 1, OpCode::kCreate, create("/x"));
  CHECK(s.inbox[a].frames.empty());
  CHECK(s.inbox[b].frames.empty());
  CHECK(s.code(b, OpCode::kExists, PathRequest{"/x", false}) == KeeperCode::kNoNode);
  s.sync();
  CHECK(s.event(b) == WatcherEvent{4, 3, "/"});
  CHECK(err(s.reply(a)) == KeeperCode::kOk);
  CHECK(s.code(b, OpCode::kExists, PathRequest{"/x", false}) == KeeperCode::kOk);
}

TEST_CASE("pipelined writes see the ones before them") {
  Server s;
  const ConnId c = s.client();
  s.auto_durable = false;
  s.request(c, 1, OpCode::kCreate, create("/a"));
  s.request(c, 2, OpCode::kCreate, create("/a"));            // exists by then
  s.request(c, 3, OpCode::kCreate, create("/a/s-", "", 2));  // counter 0
  s.request(c, 4, OpCode::kCreate, create("/a/s-", "", 2));  // counter 1
  s.request(c, 5, OpCode::kDelete, PathVersion{"/a", -1});   // not empty by then
  s.request(c, 6, OpCode::kSetData, SetDataRequest{"/a", bytes("1"), 0});
  s.request(c, 7, OpCode::kSetData, SetDataRequest{"/a", bytes("2"), 1});
  s.request(c, 8, OpCode::kSetData, SetDataRequest{"/a", bytes("3"), 1});  // version is 2 by then
  s.request(c, 9, OpCode::kDelete, PathVersion{"/a/s-0000000000", -1});
  s.request(c, 10, OpCode::kDelete, PathVersion{"/a/s-0000000001", -1});
  s.request(c, 11, OpCode::kDelete, PathVersion{"/a", 2});
  s.request(c, 12, OpCode::kCreate, create("/a/late"));
  CHECK(s.inbox[c].frames.empty());
  CHECK(s.log.size() == 13);
  s.sync();
  const KeeperCode expected[] = {KeeperCode::kOk, KeeperCode::kNodeExists, KeeperCode::kOk,
                                 KeeperCode::kOk, KeeperCode::kNotEmpty,   KeeperCode::kOk,
                                 KeeperCode::kOk, KeeperCode::kBadVersion, KeeperCode::kOk,
                                 KeeperCode::kOk, KeeperCode::kOk,         KeeperCode::kNoNode};
  for (int32_t i = 0; i < 12; ++i) {
    const auto reply = s.reply(c);
    CAPTURE(i);
    CHECK(err(reply) == expected[i]);
    CHECK(reply->header.xid == i + 1);
    CHECK(reply->header.zxid == i + 2);  // 1 was createSession
  }
  CHECK(s.pipeline->database().digest_mismatches == 0);
}

TEST_CASE("a failed multi rolls back its own changes but not earlier uncommitted writes") {
  Server s;
  const ConnId c = s.client();
  s.auto_durable = false;
  s.request(c, 1, OpCode::kCreate, create("/p", "0"));
  s.request(c, 2, OpCode::kSetData, SetDataRequest{"/p", bytes("1"), 0});
  std::vector<MultiOp> ops(4);
  ops[0] = {OpCode::kSetData, SetDataRequest{"/p", bytes("m"), 1}};
  ops[1] = {OpCode::kCreate, create("/p/s-", "", 2)};
  ops[2] = {OpCode::kCreate, create("/new")};
  ops[3] = {OpCode::kDelete, PathVersion{"/none", -1}};
  const Slice multi = encode_multi(ops);
  Buffer frame;
  jute::write(frame, RequestHeader{3, 14});
  frame.raw(multi.bytes());
  s.frame(c, as_text(frame.bytes()));
  s.request(c, 4, OpCode::kSetData, SetDataRequest{"/p", bytes("2"), 1});  // the multi's set did not happen
  s.request(c, 5, OpCode::kCreate, create("/p/s-", "", 2));                // nor its counter
  s.request(c, 6, OpCode::kCreate, create("/new"));
  s.sync();
  CHECK(err(s.reply(c)) == KeeperCode::kOk);
  CHECK(err(s.reply(c)) == KeeperCode::kOk);
  const auto failed = s.reply(c);
  CHECK(err(failed) == KeeperCode::kOk);
  const Slice body = Slice::copy_of(failed->body);
  Reader r(body);
  const auto results = decode_multi_response(r);
  REQUIRE(results.has_value());
  REQUIRE(results->size() == 4);
  CHECK((*results)[0].err == KeeperCode::kOk);
  CHECK((*results)[3].err == KeeperCode::kNoNode);
  CHECK(err(s.reply(c)) == KeeperCode::kOk);
  const auto sequential = s.reply(c);
  CHECK(Server::decode<CreateResponse>(*sequential).path == "/p/s-0000000000");
  CHECK(err(s.reply(c)) == KeeperCode::kOk);
  CHECK(s.pipeline->database().digest_mismatches == 0);
}

TEST_CASE("a read waits only for writes from its own connection") {
  Server s;
  const ConnId a = s.client();
  const ConnId b = s.client();
  s.auto_durable = false;
  s.request(a, 1, OpCode::kCreate, create("/x", "1"));
  s.request(a, 2, OpCode::kGetData, PathRequest{"/x", false});
  s.request(a, 3, OpCode::kSetData, SetDataRequest{"/x", bytes("2"), -1});
  s.request(a, 4, OpCode::kGetData, PathRequest{"/x", false});
  s.request(a, kXidPing, OpCode::kPing);
  CHECK(s.reply(a)->header.xid == kXidPing);  // pings do not wait
  CHECK(s.inbox[a].frames.empty());
  CHECK(s.code(b, OpCode::kExists, PathRequest{"/", false}) == KeeperCode::kOk);
  // Both writes become durable together; the first read still sees the first write's data.
  s.sync();
  CHECK(s.reply(a)->header.xid == 1);
  CHECK(as_text(Server::decode<GetDataResponse>(*s.reply(a)).data->bytes()) == "1");
  CHECK(s.reply(a)->header.xid == 3);
  CHECK(as_text(Server::decode<GetDataResponse>(*s.reply(a)).data->bytes()) == "2");
}

TEST_CASE("closing a connection drops its pending reads but not its writes") {
  Server s;
  const ConnId a = s.client();
  const ConnId b = s.client();
  s.auto_durable = false;
  s.request(a, 1, OpCode::kCreate, create("/x"));
  s.request(a, 2, OpCode::kGetData, PathRequest{"/x", true});
  CHECK(s.pipeline->connections().outstanding() == 2);
  s.run([&](Effects& out) { s.pipeline->on_closed(a, s.now, out); });
  CHECK(s.pipeline->connections().outstanding() == 0);
  s.sync();
  CHECK(s.inbox[a].frames.empty());
  CHECK(s.code(b, OpCode::kExists, PathRequest{"/x", false}) == KeeperCode::kOk);
  CHECK(s.pipeline->connections().watches().empty());
}

TEST_CASE("a malformed frame affects only its own connection") {
  Server s;
  const ConnId healthy = s.client();
  const ConnId early = s.open();
  s.frame(early, "short");
  CHECK(s.inbox[early].closed);
  const ConnId late = s.client();
  s.frame(late, "abc");
  CHECK(s.inbox[late].closed);
  // A malformed body gets MarshallingError, and the connection stays open.
  const ConnId odd = s.client();
  for (const OpCode op : {OpCode::kCreate, OpCode::kDelete, OpCode::kSetData, OpCode::kSetAcl, OpCode::kMulti,
                          OpCode::kGetData, OpCode::kGetAcl, OpCode::kGetChildren, OpCode::kSetWatches,
                          OpCode::kAddWatch, OpCode::kCheckWatches, OpCode::kMultiRead, OpCode::kCreateTtl}) {
    CAPTURE(static_cast<int>(op));
    CHECK(s.code(odd, op, int32_t{0x7fffffff}) == KeeperCode::kMarshallingError);
  }
  CHECK(s.code(odd, OpCode::kExists, PathRequest{"/", false}) == KeeperCode::kOk);
  // Clients cannot use internal operations.
  s.request(odd, 99, OpCode::kDeleteContainer, std::string("/zookeeper"));
  CHECK(err(s.reply(odd)) == KeeperCode::kUnimplemented);
  CHECK(s.inbox[odd].closed);
  CHECK(s.code(healthy, OpCode::kExists, PathRequest{"/", false}) == KeeperCode::kOk);
}

TEST_CASE("containers and expired TTL nodes are deleted by transactions") {
  Server s("extendedTypesEnabled=true\nznode.container.checkIntervalMs=1000\n");
  const ConnId c = s.client(40000);
  s.call(c, OpCode::kCreateContainer, create("/c", "", 4));
  s.call(c, OpCode::kCreate, create("/c/x"));
  s.call(c, OpCode::kCreateTtl, CreateTtlRequest{"/t", bytes(""), open_acl(), 5, 1500});
  s.advance(1000);
  CHECK(s.pipeline->database().tree.find("/t") != nullptr);
  s.call(c, OpCode::kDelete, PathVersion{"/c/x", -1});
  CHECK(s.pipeline->database().tree.find("/c") != nullptr);
  s.advance(1000);
  CHECK(s.pipeline->database().tree.find("/c") == nullptr);
  CHECK(s.pipeline->database().tree.find("/t") == nullptr);
  CHECK(decode_txn(s.log.back())->header.type == static_cast<int32_t>(OpCode::kDeleteContainer));
  CHECK(s.pipeline->database().digest_mismatches == 0);
}

TEST_CASE("hard quotas reject writes and soft quotas do not") {
  Server s("enforceQuota=true\n");
  const ConnId c = s.client();
  s.call(c, OpCode::kCreate, create("/q"));
  s.call(c, OpCode::kCreate, create("/zookeeper/quota/q"));
  s.call(c, OpCode::kCreate,
         create("/zookeeper/quota/q/zookeeper_limits", "count=1,bytes=5=;byteHardLimit=10;countHardLimit=2"));
  s.call(c, OpCode::kCreate, create("/zookeeper/quota/q/zookeeper_stats", "count=0,bytes=0"));
  CHECK(s.code(c, OpCode::kCreate, create("/q/1", "123456")) == KeeperCode::kOk);  // over the soft limits
  CHECK(s.code(c, OpCode::kCreate, create("/q/2")) == KeeperCode::kQuotaExceeded);
  CHECK(s.code(c, OpCode::kSetData, SetDataRequest{"/q/1", bytes("12345678901"), -1}) == KeeperCode::kQuotaExceeded);
  CHECK(s.code(c, OpCode::kSetData, SetDataRequest{"/q/1", bytes("1234567890"), -1}) == KeeperCode::kOk);
  const MetricLines lines = s.metrics.lines();
  const MetricLines::value_type rejected{"q_quota_exceeded_error_per_namespace", int64_t{2}};
  CHECK(std::ranges::count(lines, rejected) == 1);
}

TEST_CASE("a recursive watch does not fire for nodes that the client cannot read") {
  Server s;
  const ConnId owner = s.client();
  const ConnId other = s.client();
  s.call(owner, OpCode::kAuth, AuthPacket{0, "digest", bytes("owner:secret")});
  for (const ConnId conn : {owner, other}) s.call(conn, OpCode::kAddWatch, AddWatchRequest{"/", 1});
  const AclList own{{kPermAll, {"auth", ""}}};
  s.request(owner, 1, OpCode::kCreate, create("/secret", "", 0, own));
  s.request(owner, 2, OpCode::kSetData, SetDataRequest{"/secret", bytes("x"), -1});
  s.request(owner, 3, OpCode::kDelete, PathVersion{"/secret", -1});
  for (const int type : {1, 3, 2}) {
    CHECK(s.event(owner)->type == type);
    CHECK(err(s.reply(owner)) == KeeperCode::kOk);
  }
  CHECK(s.next(other).empty());
}

TEST_CASE("a notification has the zxid of its transaction, and a missed one has none") {
  Server s;
  const ConnId watcher = s.client();
  const ConnId writer = s.client();
  s.call(writer, OpCode::kCreate, create("/a"));
  s.call(watcher, OpCode::kAddWatch, AddWatchRequest{"/a", 0});
  s.call(watcher, OpCode::kGetData, PathRequest{"/a", true});
  for (int i = 0; i < 3; ++i) {
    const Zxid zxid = s.call(writer, OpCode::kSetData, SetDataRequest{"/a", bytes("x"), -1}).header.zxid;
    const ReplyHeader event = s.reply(watcher).value().header;
    CHECK((event.xid == kXidNotification && event.zxid == zxid));
  }
  CHECK(s.code(watcher, OpCode::kRemoveWatches, PathType{"/a", 5}) == KeeperCode::kNoWatcher);
  CHECK(s.code(watcher, OpCode::kRemoveWatches, PathType{"/a", 6}) == KeeperCode::kMarshallingError);
  CHECK(s.code(watcher, OpCode::kRemoveWatches, PathType{"/a", 4}) == KeeperCode::kOk);
  const ReplyHeader missed = s.call(watcher, OpCode::kSetWatches, SetWatches{0, {"/a"}, {}, {}}).header;
  CHECK((missed.xid == kXidNotification && missed.zxid == -1));
}

TEST_CASE("create2 inside a multi returns the stat, and is applied in either logged form") {
  Server s;
  const ConnId c = s.client();
  const Slice ops = encode_multi({{OpCode::kCreate, create("/one")}, {OpCode::kCreate2, create("/two", "abc")}});
  s.frame(c, std::string(jute::encode(RequestHeader{7, static_cast<int32_t>(OpCode::kMulti)}).text()) +
                 std::string(ops.text()));
  const Slice body = Slice::copy_of(s.reply(c).value().body);
  Reader r(body);
  const auto results = decode_multi_response(r).value();
  CHECK(results.at(0).type == OpCode::kCreate);
  CHECK(results.at(1).type == OpCode::kCreate2);
  CHECK(results.at(1).stat.data_length == 3);
  // kz logs create, which 3.8 can apply. A leader that runs Apache 3.9 logs create2.
  Txn txn = decode_txn(s.log.back()).value();
  SubTxn& second = std::get<MultiTxn>(txn.body).txns.at(1);
  CHECK(second.type == static_cast<int32_t>(OpCode::kCreate));
  second.type = static_cast<int32_t>(OpCode::kCreate2);
  Database follower;
  follower.apply(txn);
  CHECK(follower.tree.equals(s.pipeline->database().tree));
}

TEST_CASE("check outside a multi is unimplemented") {
  Server s;
  const ConnId c = s.client();
  CHECK(s.code(c, OpCode::kCheck, PathVersion{"/", -1}) == KeeperCode::kUnimplemented);
  CHECK(s.inbox[c].closed);
}

TEST_CASE("exists requires READ permission and sets no watch without it") {
  Server s;
  const ConnId owner = s.client();
  const ConnId other = s.client();
  s.call(owner, OpCode::kAuth, AuthPacket{0, "digest", bytes("owner:secret")});
  s.call(owner, OpCode::kCreate, create("/secret", "", 0, {{kPermAll, {"auth", ""}}}));
  CHECK(s.code(owner, OpCode::kExists, PathRequest{"/secret", true}) == KeeperCode::kOk);
  CHECK(s.code(other, OpCode::kExists, PathRequest{"/secret", true}) == KeeperCode::kNoAuth);
  CHECK(s.code(other, OpCode::kExists, PathRequest{"/nope", true}) == KeeperCode::kNoNode);
  CHECK(s.pipeline->connections().watches().data.watch_count() == 2);
}

TEST_CASE("a raised jute.maxbuffer applies to create, multi, getData and log replay") {
  Server s("jute.maxbuffer=8388608\n");
  const ConnId c = s.client();
  const std::string large(3'000'000, 'x');
  CHECK(s.code(c, OpCode::kCreate, create("/one", large)) == KeeperCode::kOk);
  const Slice ops =
      encode_multi({{OpCode::kCreate, create("/two", large)}, {OpCode::kCreate, create("/three", large)}});
  s.frame(c, std::string(jute::encode(RequestHeader{77, static_cast<int32_t>(OpCode::kMulti)}).text()) +
                 std::string(ops.text()));
  CHECK(err(s.reply(c)) == KeeperCode::kOk);
  for (const char* path : {"/one", "/two", "/three"}) {
    const Reply got = s.call(c, OpCode::kGetData, PathRequest{path, false});
    CHECK(Server::decode<GetDataResponse>(got).data->size() == large.size());
  }
  Database again(s.tree_options());
  for (const Slice& payload : s.log) REQUIRE(again.replay(payload).has_value());
  CHECK(again.tree.find("/three")->data().size() == large.size());
}

TEST_CASE("with digests disabled transactions carry no digest") {
  Server s("digest.enabled=false\n");
  const ConnId c = s.client();
  s.call(c, OpCode::kCreate, create("/x"));
  for (const Slice& payload : s.log) CHECK_FALSE(decode_txn(payload)->digest.has_value());
  CHECK(s.pipeline->database().tree.digest() == 0);
}

TEST_CASE("with closeSessionTxn disabled the transaction has a digest but no path list") {
  Server s("closeSessionTxn.enabled=false\n");
  const ConnId c = s.client();
  s.call(c, OpCode::kCreate, create("/e", "", 1));
  s.request(c, 9, OpCode::kCloseSession);
  const auto txn = decode_txn(s.log.back());
  REQUIRE(txn.has_value());
  CHECK(std::holds_alternative<std::monostate>(txn->body));
  CHECK(txn->digest.has_value());
  CHECK(encode_txn(*txn).text() == s.log.back().text());
  CHECK(s.pipeline->database().tree.find("/e") == nullptr);
}

TEST_CASE("the log of a busy server replays to the same tree") {
  Server s;
  std::vector<ConnId> clients;
  for (int i = 0; i < 5; ++i) clients.push_back(s.client());
  Rng rng(5);
  s.auto_durable = false;
  for (int i = 0; i < 2000; ++i) {
    const ConnId c = clients[rng.below(clients.size())];
    const std::string path = "/" + std::string(1, static_cast<char>('a' + rng.below(5))) +
                             (rng.chance(0.5) ? "/" + std::string(1, static_cast<char>('a' + rng.below(5))) : "");
    switch (rng.below(5)) {
      case 0:
      case 1:
        s.request(c, i, OpCode::kCreate, create(path, "d", static_cast<int32_t>(rng.below(4))));
        break;
      case 2:
        s.request(c, i, OpCode::kDelete, PathVersion{path, -1});
        break;
      case 3:
        s.request(c, i, OpCode::kSetData, SetDataRequest{path, bytes(std::to_string(i)), -1});
        break;
      default: {
        Buffer frame;
        jute::write(frame, RequestHeader{i, 14});
        const Slice multi = encode_multi(
            {{OpCode::kCreate, create(path, "m", static_cast<int32_t>(rng.below(4)))},
             {OpCode::kSetData, SetDataRequest{path, bytes("n"), -1}},
             {OpCode::kDelete, PathVersion{"/" + std::string(1, static_cast<char>('a' + rng.below(5))), -1}}});
        frame.raw(multi.bytes());
        s.frame(c, as_text(frame.bytes()));
      }
    }
    if (rng.chance(0.05)) s.sync();
  }
  s.request(clients[0], 9999, OpCode::kCloseSession);
  s.sync();
  CHECK(s.pipeline->database().digest_mismatches == 0);
  Database again;
  for (const Slice& payload : s.log) REQUIRE(again.replay(payload).has_value());
  CHECK(again.digest_mismatches == 0);
  std::string why;
  CHECK_MESSAGE(again.tree.equals(s.pipeline->database().tree, &why), why);
  CHECK(again.sessions == s.pipeline->database().sessions);
  CHECK(again.tree.node_count() > 10);
}

TEST_CASE("a small request cannot cause a huge response or transaction") {
  Server s;
  const ConnId c = s.client();
  const auto repeat = [&](OpCode type, size_t times, const MultiOp& op) {
    s.frame(c, std::string(jute::encode(RequestHeader{77, static_cast<int32_t>(type)}).text()) +
                   std::string(encode_multi(std::vector(times, op)).text()));
    return err(s.reply(c));
  };
  s.call(c, OpCode::kCreate, create("/large", std::string(1'000'000, 'x')));
  const MultiOp get{OpCode::kGetData, PathRequest{"/large", false}};
  CHECK(repeat(OpCode::kMultiRead, 4, get) == KeeperCode::kOk);
  CHECK(repeat(OpCode::kMultiRead, 100, get) == KeeperCode::kMarshallingError);

  s.call(c, OpCode::kAuth, AuthPacket{0, "digest", bytes(std::string(50'000, 'u') + ":secret")});
  AclList own{{kPermAll, {"auth", ""}}};
  const MultiOp make{OpCode::kCreate, create("/large/", "", 2, own)};
  repeat(OpCode::kMulti, 100, make);
  CHECK(s.code(c, OpCode::kExists, PathRequest{"/large/0000000000", false}) == KeeperCode::kNoNode);
  repeat(OpCode::kMulti, 10, make);
  CHECK(s.code(c, OpCode::kExists, PathRequest{"/large/0000000000", false}) == KeeperCode::kOk);
  for (int i = 0; i < 100; ++i) own.push_back({kPermAll, {"auth", std::to_string(i)}});
  CHECK(s.code(c, OpCode::kCreate, create("/own", "", 0, own)) == KeeperCode::kInvalidAcl);
}

TEST_CASE("closeSession fits in a quorum packet even with very long ephemeral paths") {
  Server s;
  const ConnId c = s.client();
  const std::string path = "/" + std::string(900'000, 'x');
  for (const char last : {'a', 'b', 'c'})
    CHECK(s.code(c, OpCode::kCreate, create(path + last, "", 1)) == KeeperCode::kOk);
  s.request(c, 99, OpCode::kCloseSession);
  CHECK(std::ssize(s.log.back().bytes()) < s.config.jute.item_max());
  CHECK(s.code(s.client(), OpCode::kExists, PathRequest{path + 'c', false}) == KeeperCode::kNoNode);
}

TEST_CASE("a connection is paused while its pending reads would visit many nodes for small responses") {
  Server s;
  const ConnId c = s.client();
  for (int i = 0; i < 3000; ++i) s.call(c, OpCode::kCreate, create("/n" + std::to_string(i), "", 1));
  s.auto_durable = false;
  for (const OpCode op : {OpCode::kGetAllChildrenNumber, OpCode::kGetEphemerals}) {
    s.request(c, 0, OpCode::kCreate, create("/pending"));
    for (int32_t xid = 1; xid < 500 && !s.inbox[c].paused; ++xid) s.request(c, xid, op, PathOnly{"/pending"});
    CHECK(s.inbox[c].paused);
    s.sync();
    CHECK_FALSE(s.inbox[c].paused);
  }
}

TEST_CASE("a session stays alive while its client is active but its requests are not read or are throttled") {
  Server s("request_throttle_max_requests=1\n");
  const ConnId unread = s.client(4000), throttled = s.client(4000), silent = s.client(4000);
  s.auto_durable = false;
  s.request(throttled, 1, OpCode::kCreate, create("/slow"));
  for (int second = 0; second < 20; ++second) {
    s.run([&](Effects& out) { s.pipeline->on_alive(unread, s.now, out); });
    s.request(throttled, kXidPing, OpCode::kPing);
    s.advance(1000);
  }
  s.sync();
  CHECK_FALSE(s.inbox[unread].closed);
  CHECK_FALSE(s.inbox[throttled].closed);
  CHECK(s.inbox[silent].closed);
}

TEST_CASE("a connection is paused while its pending reads would return megabytes") {
  for (const char* settings : {"", "request_throttle_max_requests=1\n"}) {
    Server s(settings);
    const ConnId c = s.client();
    const std::string large(1'000'000, 'x');
    s.call(c, OpCode::kCreate, create("/large", large));
    s.call(c, OpCode::kCreate, create("/large/" + large, "", 1));
    s.auto_durable = false;
    const auto reads_accepted_after = [&](const CreateRequest& write, OpCode op, const Slice& body) {
      s.request(c, 0, OpCode::kCreate, write);
      int32_t reads = 0;
      while (reads < 200 && !s.inbox[c].paused) {
        s.frame(c, std::string(jute::encode(RequestHeader{++reads, static_cast<int32_t>(op)}).text()) +
                       std::string(body.text()));
      }
      s.sync();
      for (int32_t xid = 0; xid <= reads; ++xid) CHECK(s.reply(c).value().header.xid == xid);
      CHECK_FALSE(s.inbox[c].paused);
      return reads;
    };
    const PathRequest get{"/large", false};
    CHECK(reads_accepted_after(create("/a"), OpCode::kGetData, jute::encode(get)) == 5);
    CHECK(reads_accepted_after(create("/b"), OpCode::kGetChildren, jute::encode(get)) == 5);
    CHECK(reads_accepted_after(create("/c"), OpCode::kGetEphemerals, jute::encode(PathOnly{"/"})) == 5);
    CHECK(reads_accepted_after(create("/d"), OpCode::kMultiRead,
                               encode_multi(std::vector(3, MultiOp{OpCode::kGetData, get}))) == 2);
    CHECK(reads_accepted_after(create("/e", large), OpCode::kGetData, jute::encode(PathRequest{"/e", false})) == 5);
    CHECK(reads_accepted_after(create("/f"), OpCode::kGetData, jute::encode(PathRequest{"/f", false})) == 200);
  }
}

TEST_CASE("a connection is closed if another session makes its pending reads huge") {
  Server s;
  const ConnId c = s.client(), other = s.client();
  s.auto_durable = false;
  s.request(other, 1, OpCode::kCreate, create("/large", std::string(1'000'000, 'x')));
  s.request(c, 1, OpCode::kCreate, create("/before"));
  for (int32_t xid = 2; xid < 100; ++xid) s.request(c, xid, OpCode::kGetData, PathRequest{"/large", false});
  s.request(c, 100, OpCode::kCreate, create("/after"));
  s.sync();
  CHECK(s.inbox[c].closed);
  CHECK(s.inbox[c].frames.size() < 40);
  CHECK(s.pipeline->connections().outstanding() == 0);
}
