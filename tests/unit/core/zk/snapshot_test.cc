// Tests snapshot streams: round trips, chunked input, corruption and fuzzy snapshots. Replaying the log from a fuzzy
// snapshot's zxid must reproduce the tree exactly.
#include "core/zk/tree/snapshot_codec.h"

#include <doctest/doctest.h>

#include "core/base/rng.h"
#include "core/zk/tree/database.h"
#include "tests/unit/core/zk/harness.h"
#include "tests/unit/core/zk/random_txns.h"

using namespace kz;
using namespace kz::zk;
using namespace kz::zk::test;

namespace {

constexpr TreeOptions kOptions{true, true, false};

std::string write(DataTree& tree, const SessionTimeouts& sessions,
                  SnapshotWriter::Form form = SnapshotWriter::Form::kFile) {
  SnapshotWriter writer(tree, sessions, form);
  Buffer out;
  while (writer.step(out, 64)) {
  }
  return std::string(as_text(out.bytes()));
}

void grow(DataTree& tree, uint64_t seed, int n) {
  RandomTxns random(seed);
  for (int i = 0; i < n; ++i) random.apply_next(tree);
}

}  // namespace

TEST_CASE("the snapshot of an empty tree matches Apache ZooKeeper's bytes") {
  DataTree tree;
  const std::string stream = write(tree, {});
  // "ZKSN" 2 -1, no sessions, one ACL (of /zookeeper/config) with index 1.
  CHECK(hex(stream.substr(0, 40)) ==
        "5a4b534e00000002ffffffffffffffff000000000000000100000000000000010000000100000001");
  CHECK(hex(stream.substr(stream.size() - 5)) == "000000012f");
  CHECK(tree.digest() == 0x51c6d660);
}

TEST_CASE("a snapshot round-trips with any chunk size") {
  DataTree tree(kOptions);
  grow(tree, 7, 300);
  const SessionTimeouts sessions{{1, 4000}, {-5, 40000}};
  const std::string stream = write(tree, sessions);
  for (const size_t piece : {size_t{1}, size_t{7}, size_t{100}, stream.size()}) {
    CAPTURE(piece);
    DataTree read(kOptions);
    SessionTimeouts read_sessions;
    SnapshotReader reader(read, read_sessions);
    for (size_t at = 0; at < stream.size(); at += piece) {
      REQUIRE(reader.feed(as_bytes(std::string_view(stream).substr(at, piece))).has_value());
    }
    REQUIRE(reader.finish().has_value());
    std::string why;
    CHECK_MESSAGE(tree.equals(read, &why), why);
    CHECK(read.digest() == tree.digest());
    CHECK(read.digest() == read.recompute_digest());
    CHECK(read_sessions == sessions);
    CHECK(read.ephemerals_of(1) == tree.ephemerals_of(1));
    CHECK(read.container_candidates(INT64_MAX / 2, 1, 1000) == tree.container_candidates(INT64_MAX / 2, 1, 1000));
    REQUIRE(reader.digest().has_value());
    CHECK(reader.digest()->zxid == tree.last_zxid());
    CHECK(static_cast<uint64_t>(reader.digest()->digest) == tree.digest());
  }
}

TEST_CASE("the learner format has no header or checksums and preserves trailing bytes") {
  DataTree tree(kOptions);
  grow(tree, 3, 100);
  const std::string stream = write(tree, {{9, 1000}}, SnapshotWriter::Form::kLearner) + "BenWasHere";
  DataTree read(kOptions);
  SessionTimeouts sessions;
  SnapshotReader reader(read, sessions, SnapshotWriter::Form::kLearner);
  REQUIRE(reader.feed(as_bytes(stream)).has_value());
  CHECK(reader.complete());
  CHECK(as_text(reader.surplus()) == "BenWasHere");
  CHECK(tree.equals(read));
}

TEST_CASE("a ZooKeeper 3.5 snapshot ends after the first checksum") {
  DataTree tree({false, true, false, false});  // without the digest and the last zxid, kz writes the same format
  grow(tree, 4, 50);
  const std::string stream = write(tree, {});
  DataTree read(kOptions);
  SessionTimeouts sessions;
  SnapshotReader reader(read, sessions);
  REQUIRE(reader.feed(as_bytes(stream)).has_value());
  CHECK(reader.complete());
  CHECK_FALSE(reader.digest().has_value());
}

TEST_CASE("the digest and the last zxid are each optional") {
  for (const bool digest : {false, true}) {
    for (const bool last : {false, true}) {
      DataTree tree({digest, true, false, last});
      grow(tree, 5, 20);
      DataTree read(kOptions);
      SessionTimeouts sessions;
      SnapshotReader reader(read, sessions);
      for (const char c : write(tree, {})) REQUIRE(reader.feed(as_bytes(std::string_view(&c, 1))).has_value());
      CHECK(reader.complete());
      CHECK(reader.digest().has_value() == digest);
      CHECK(reader.last_zxid().value_or(-1) == (last ? tree.last_zxid() : -1));
    }
  }
}

TEST_CASE("every truncation and every corrupt byte is detected") {
  DataTree tree(kOptions);
  grow(tree, 11, 12);
  const std::string stream = write(tree, {{1, 2}});
  // Files of 3.6 to 3.8 and of 3.5 are legal prefixes.
  const size_t second_seal = stream.size() - 13 - 8, first_seal = second_seal - 13 - 20;
  for (size_t size = 0; size < stream.size(); ++size) {
    DataTree read(kOptions);
    SessionTimeouts sessions;
    SnapshotReader reader(read, sessions);
    const Status fed = reader.feed(as_bytes(std::string_view(stream).substr(0, size)));
    CAPTURE(size);
    CHECK((fed.has_value() && reader.finish().has_value()) == (size == first_seal || size == second_seal));
  }
  for (size_t at = 0; at < stream.size(); ++at) {
    std::string corrupted = stream;
    corrupted[at] = static_cast<char>(corrupted[at] ^ 0x11);
    DataTree read(kOptions);
    SessionTimeouts sessions;
    SnapshotReader reader(read, sessions);
    const Status fed = reader.feed(as_bytes(corrupted));
    const bool accepted = fed.has_value() && reader.finish().has_value();
    CAPTURE(at);
    // The header's version and dbid are not validated, but the checksums cover them.
    CHECK_FALSE(accepted);
  }
}

TEST_CASE("a fuzzy snapshot plus the log reproduces the tree for any interleaving") {
  for (uint64_t seed = 1; seed <= 60; ++seed) {
    CAPTURE(seed);
    Rng rng(seed * 977);
    RandomTxns random(seed);
    Database live(kOptions);
    std::vector<Txn> log;
    const auto step = [&] {
      Txn txn = random.next(live.tree);
      live.apply(txn);
      txn.digest = TxnDigest{2, static_cast<int64_t>(live.tree.digest())};
      log.push_back(std::move(txn));
    };
    for (uint64_t i = rng.below(120); i > 0; --i) step();
    // Write the snapshot a few bytes at a time, with random transactions in between.
    SnapshotWriter writer(live.tree, live.sessions);
    Buffer out;
    while (writer.step(out, 1 + rng.below(300))) {
      for (uint64_t i = rng.below(12); i > 0; --i) step();
    }
    for (uint64_t i = rng.below(30); i > 0; --i) step();

    Database recovered(kOptions);
    SnapshotReader reader(recovered.tree, recovered.sessions);
    REQUIRE(reader.feed(out.bytes()).has_value());
    REQUIRE(reader.finish().has_value());
    recovered.on_snapshot_loaded(writer.zxid(), reader.digest());
    for (const Txn& txn : log) REQUIRE(recovered.replay(encode_txn(txn)).has_value());
    std::string why;
    CHECK_MESSAGE(live.tree.equals(recovered.tree, &why), why);
    CHECK(recovered.tree.digest() == recovered.tree.recompute_digest());
    CHECK(recovered.digest_mismatches == 0);
    CHECK(recovered.tree.ephemeral_count() == live.tree.ephemeral_count());
    CHECK(recovered.tree.acls().size() == live.tree.acls().size());
  }
}

TEST_CASE("a snapshot that excludes changes is the tree at its zxid for any interleaving") {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    CAPTURE(seed);
    Rng rng(seed * 971);
    RandomTxns random(seed);
    Database live(kOptions), frozen(kOptions);
    for (uint64_t i = rng.below(200); i > 0; --i) {
      const Txn txn = random.next(live.tree);
      live.apply(txn);
      frozen.apply(txn);
    }
    SnapshotWriter writer(live.tree, live.sessions, SnapshotWriter::Form::kFile, SnapshotWriter::Changes::kExcluded);
    Buffer out;
    do {
      for (uint64_t i = rng.below(30); i > 0; --i) live.apply(random.next(live.tree));
      live.tree.set_config("server.1=a:1:2", 7, 8);
    } while (writer.step(out, 1 + rng.below(300)));

    Database read(kOptions);
    SnapshotReader reader(read.tree, read.sessions);
    REQUIRE(reader.feed(out.bytes()).has_value());
    REQUIRE(reader.finish().has_value());
    std::string why;
    CHECK_MESSAGE(frozen.tree.equals(read.tree, &why), why);
    CHECK(read.sessions == frozen.sessions);
    CHECK(reader.last_zxid() == frozen.last_zxid());
    CHECK(reader.digest().value().zxid == frozen.last_zxid());
    CHECK(static_cast<uint64_t>(reader.digest().value().digest) == frozen.tree.digest());
  }
}

TEST_CASE("a fuzzy snapshot that a learner saved raises no digest mismatch, and a wrong tree does") {
  int healed = 0;
  for (uint64_t seed = 1; seed <= 60; ++seed) {
    CAPTURE(seed);
    Rng rng(seed * 983);
    RandomTxns random(seed);
    Database leader(kOptions);
    std::vector<Txn> log;
    const auto step = [&] {
      Txn txn = random.next(leader.tree);
      leader.apply(txn);
      txn.digest = TxnDigest{2, static_cast<int64_t>(leader.tree.digest())};
      log.push_back(std::move(txn));
    };
    for (int i = 0; i < 60; ++i) step();
    // Stream the snapshot to the learner while the leader applies transactions.
    SnapshotWriter sent(leader.tree, leader.sessions, SnapshotWriter::Form::kLearner);
    Buffer stream;
    while (sent.step(stream, 1 + rng.below(300))) {
      for (uint64_t i = rng.below(4); i > 0; --i) step();
    }
    const Zxid snapshot_end = leader.last_zxid();
    for (int i = 0; i < 20; ++i) step();

    // The learner saves the snapshot before it knows the zxid at which it becomes exact, and then restarts.
    Database learner(kOptions);
    SnapshotReader received(learner.tree, learner.sessions, SnapshotWriter::Form::kLearner);
    REQUIRE(received.feed(stream.bytes()).has_value());
    learner.on_snapshot_loaded(sent.zxid(), std::nullopt);
    CHECK_FALSE(learner.tree.exact());
    SnapshotWriter saved(learner.tree, learner.sessions);
    Buffer file;
    while (saved.step(file, 4096)) continue;
    Database started(kOptions);
    SnapshotReader reader(started.tree, started.sessions);
    REQUIRE(reader.feed(file.bytes()).has_value());
    REQUIRE(reader.finish().has_value());
    started.on_snapshot_loaded(saved.zxid(), reader.digest());
    for (const Txn& txn : log) {
      REQUIRE(started.replay(encode_txn(txn)).has_value());
      if (txn.header.zxid >= snapshot_end) CHECK(started.tree.exact());
    }
    CHECK(started.digest_mismatches == 0);
    CHECK(started.tree.digest() == leader.tree.digest());
    healed += static_cast<int>(snapshot_end > sent.zxid());

    // A diverged tree is reported only after the zxid at which the snapshot becomes exact.
    Txn stray = log.back();
    stray.header.zxid = snapshot_end;
    stray.body = SetDataTxn{"/", NullableBytes(Slice::copy_of("stray")), 99};
    stray.header.type = static_cast<int32_t>(OpCode::kSetData);
    stray.digest.reset();
    learner.apply(stray);
    CHECK(learner.digest_mismatches == 0);
    learner.exact_from(snapshot_end);
    Txn next = stray;
    next.header.zxid = snapshot_end + 1;
    next.digest = TxnDigest{2, 12345};
    learner.apply(next);
    CHECK(learner.digest_mismatches == 1);
  }
  CHECK(healed > 30);
}

TEST_CASE("orphaned or duplicate nodes and invalid lengths are reported as errors") {
  const auto read = [](auto fill) {
    Buffer out;
    jute::write(out, FileHeader{kSnapshotMagic, 2, -1});
    out.i32(0);
    out.i32(0);
    fill(out);
    DataTree tree;
    SessionTimeouts sessions;
    SnapshotReader reader(tree, sessions);
    const Status fed = reader.feed(out.bytes());
    return fed ? reader.finish() : fed;
  };
  const auto node = [](Buffer& out, std::string_view path) {
    jute::write(out, path);
    out.i32(0);
    out.i64(-1);
    jute::write(out, StatPersisted{});
  };
  const auto code = [](const Status& status) { return status ? Errc::kInternal : status.error().code; };
  CHECK(code(read([&](Buffer& out) { node(out, "/a/b"); })) == Errc::kCorrupt);
  CHECK(code(read([&](Buffer& out) {
          node(out, "");
          node(out, "/a/b");
        })) == Errc::kCorrupt);
  CHECK(code(read([&](Buffer& out) {
          node(out, "");
          node(out, "/a");
          node(out, "/a");
        })) == Errc::kCorrupt);
  CHECK(code(read([&](Buffer& out) { out.i32(0x7fffffff); })) == Errc::kTruncated);
  CHECK(code(read([&](Buffer& out) { out.i32(-7); })) == Errc::kCorrupt);
  CHECK(code(read([&](Buffer& out) { jute::write(out, std::string_view("/")); })) == Errc::kCorrupt);  // no root
}
