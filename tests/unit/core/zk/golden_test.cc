// Replays a session recorded against Apache ZooKeeper 3.8.0 by tests/golden/zk/record.py. The same requests at the same
// times must produce identical replies, watch events, disconnects and logged transactions, including digests.
// Two changes of 3.9 are applied to the recording: notifications have a zxid, and create2 in a multi differs from
// create.
#include <doctest/doctest.h>

#include <fstream>
#include <sstream>

#include "tests/unit/core/zk/harness.h"

using namespace kz;
using namespace kz::zk;
using namespace kz::zk::test;

namespace {

struct Line {
  char kind;
  int conn;
  std::string bytes;
};

struct Trace {
  std::vector<Line> lines;
  std::vector<Slice> log;
  Zxid snapshot_zxid = 0;
  std::string snapshot;
};

Trace load(const std::string& name) {
  std::ifstream in(std::string(KZ_SOURCE_DIR) + "/tests/golden/zk/" + name);
  REQUIRE(in.good());
  Trace trace;
  for (std::string text; std::getline(in, text);) {
    std::istringstream fields(text);
    Line line{};
    std::string data;
    fields >> line.kind;
    if (line.kind == 'S') {
      std::string file;
      fields >> file >> data;
      trace.snapshot_zxid = std::stoll(file.substr(file.find('.') + 1), nullptr, 16);
      trace.snapshot = unhex(data);
      continue;
    }
    if (line.kind != 'L') fields >> line.conn;
    fields >> data;
    line.bytes = unhex(data);
    if (line.kind == 'L') {
      trace.log.push_back(Slice::copy_of(line.bytes));
    } else {
      trace.lines.push_back(std::move(line));
    }
  }
  REQUIRE(trace.lines.size() > 100);
  REQUIRE(trace.log.size() > 50);
  return trace;
}

// 3.8 executes create2 inside a multi as create.
std::string create2_as_create(std::string request) {
  if (request.size() < 8 || request.substr(4, 4) != unhex("0000000e")) return request;
  const size_t at = request.find(unhex("0000000f00ffffffff"));
  if (at != std::string::npos) request[at + 3] = 1;
  return request;
}

std::string with_notification_zxid(std::string frame, Zxid zxid) {
  if (frame.starts_with(unhex("ffffffffffffffffffffffff"))) frame.replace(4, 8, jute::encode(zxid).text());
  return frame;
}

constexpr const char* kConfig = "extendedTypesEnabled=true\n";

}  // namespace

TEST_CASE("a recorded run of Apache 3.8.0 gives the same replies, events and log, byte for byte") {
  const Trace trace = load("apache-3.8.0.trace");
  std::vector<Txn> expected;
  for (const Slice& payload : trace.log) {
    auto txn = decode_txn(payload);
    REQUIRE(txn.has_value());
    CHECK(encode_txn(*txn).text() == payload.text());
    expected.push_back(std::move(*txn));
  }
  Server server(kConfig + std::string("DigestAuthenticationProvider.superDigest=") +
                "super:" + Authenticator::digest_id("super:secret").substr(6) + "\n");
  // Session ids come from the clock: start at the recorded one.
  server.now.wall_ms = (expected.front().header.client_id & 0xffffffffffffff) >> 16;
  server.replace_pipeline(0, std::make_unique<Database>(server.tree_options()), server.broadcast);
  size_t logged = 0;
  Zxid event_zxid = -1;  // of the last request's transaction, if it has one
  for (size_t i = 0; i < trace.lines.size(); ++i) {
    const Line& line = trace.lines[i];
    CAPTURE(i + 1);
    CAPTURE(line.conn);
    CAPTURE(hex(line.bytes));
    const auto conn = static_cast<ConnId>(line.conn);
    if (line.kind == '>') {
      while (server.last_conn < conn) server.open();
      if (logged < expected.size()) server.now.wall_ms = expected[logged].header.time_ms;
      server.frame(conn, create2_as_create(line.bytes));
      event_zxid = logged < server.log.size() ? server.appended : -1;
      for (; logged < server.log.size(); ++logged) {
        REQUIRE(logged < expected.size());
        const auto mine = decode_txn(server.log[logged]);
        REQUIRE(mine.has_value());
        REQUIRE(print_txn(*mine) == print_txn(expected[logged]));
        REQUIRE(hex(server.log[logged].text()) == hex(trace.log[logged].text()));
      }
    } else if (line.kind == '<') {
      REQUIRE(hex(server.next(conn)) == hex(with_notification_zxid(line.bytes, event_zxid)));
    } else {
      CHECK(server.inbox[conn].frames.empty());
      CHECK(server.inbox[conn].closed);
    }
  }
  CHECK(logged == expected.size());
  CHECK(server.pipeline->database().digest_mismatches == 0);
}

TEST_CASE("the recorded log replays with Java's digest after every transaction") {
  const Trace trace = load("apache-3.8.0.trace");
  Database database({true, true, false});
  for (const Slice& payload : trace.log) REQUIRE(database.replay(payload).has_value());
  CHECK(database.digest_mismatches == 0);
  CHECK(database.tree.digest() == database.tree.recompute_digest());
  // Replaying a second time changes nothing: everything is at or below the last zxid.
  const uint64_t digest = database.tree.digest();
  for (const Slice& payload : trace.log) REQUIRE(database.replay(payload).has_value());
  CHECK(database.tree.digest() == digest);
}

TEST_CASE("Apache's snapshot of the recorded log loads as the same tree and kz writes one of similar size") {
  const Trace trace = load("apache-3.8.0.trace");
  Database replayed({true, true, false});
  for (const Slice& payload : trace.log) REQUIRE(replayed.replay(payload).has_value());
  Database read({true, true, false});
  SnapshotReader reader(read.tree, read.sessions);
  REQUIRE(reader.feed(as_bytes(trace.snapshot)).has_value());
  REQUIRE(reader.finish().has_value());
  read.on_snapshot_loaded(trace.snapshot_zxid, reader.digest());
  CHECK(read.digest_mismatches == 0);
  REQUIRE(reader.digest().has_value());
  CHECK(reader.digest()->zxid == trace.snapshot_zxid);
  std::string why;
  CHECK_MESSAGE(replayed.tree.equals(read.tree, &why), why);
  CHECK(replayed.sessions == read.sessions);
  CHECK(read.last_zxid() == replayed.last_zxid());
  CHECK_FALSE(reader.last_zxid().has_value());
  // Apache ZooKeeper caches the open ACL if a client sent it, while kz stores it as -1. The rest has the same size,
  // apart from the last zxid of 3.9.
  constexpr size_t kLastZxidBytes = 8 + 13;
  Buffer mine;
  SnapshotWriter writer(read.tree, read.sessions);
  while (writer.step(mine, 1 << 16)) {
  }
  CHECK(mine.size() - kLastZxidBytes <= trace.snapshot.size());
  CHECK(mine.size() + 200 > trace.snapshot.size());
}
