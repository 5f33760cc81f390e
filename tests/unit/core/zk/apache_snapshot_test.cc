// Tests the replay of a log over the fuzzy snapshots that Apache writes. Unlike kz, Apache walks the tree by path, so
// its snapshots also contain nodes that were created, or deleted and created again, after the ACL table was written.
#include <doctest/doctest.h>

#include <functional>
#include <set>

#include "core/base/log.h"
#include "core/zk/tree/database.h"
#include "tests/unit/core/zk/random_txns.h"

using namespace kz;
using namespace kz::zk;
using namespace kz::zk::test;

namespace {

constexpr TreeOptions kWithTtlNodes{true, true, false};

// Writes a node as it is now, and later each child that it had at that moment and that exists then.
void write_subtree_as_apache(const DataTree& tree, const std::string& path, Buffer& out,
                             const std::function<void()>& meanwhile) {
  meanwhile();
  const Node* node = tree.find(path);
  if (!node) return;
  jute::Encoder e(out);
  e.put(path);
  out.i32(node->has_data() ? node->data_length() : -1);
  out.raw(node->data());
  e.put(int64_t{node->acl});
  e.put(tree.persisted_of(*node));
  std::set<std::string> children;
  tree.children_of(*node).for_each([&](const Node* child) { children.emplace(child->name()); });
  for (const std::string& name : children) write_subtree_as_apache(tree, path + "/" + name, out, meanwhile);
}

// Sends a learner's snapshot from `leader` to `learner`. `meanwhile` runs before each node.
void send_snapshot_as_apache(const Database& leader, Database& learner, const std::function<void()>& meanwhile) {
  const Zxid zxid = leader.last_zxid();
  Buffer out;
  jute::Encoder e(out);
  e.put(static_cast<int32_t>(leader.sessions.size()));
  for (const auto& [id, timeout_ms] : leader.sessions) {
    e.put(id);
    e.put(timeout_ms);
  }
  e.put(static_cast<int32_t>(leader.tree.acls().size()));
  leader.tree.acls().for_each([&](int32_t index, const AclList& acl) {
    e.put(int64_t{index});
    e.put(acl);
  });
  write_subtree_as_apache(leader.tree, "", out, meanwhile);
  jute::write(out, std::string_view("/"));
  SnapshotReader reader(learner.tree, learner.sessions, SnapshotWriter::Form::kLearner);
  REQUIRE(reader.feed(out.bytes()).has_value());
  REQUIRE(reader.complete());
  learner.on_snapshot_loaded(zxid, std::nullopt);
}

void save_and_restart(Database& database) {
  Buffer file;
  const Zxid zxid = database.last_zxid();
  for (SnapshotWriter writer(database.tree, database.sessions); writer.step(file, 4096);) continue;
  SnapshotReader reader(database.tree, database.sessions);
  REQUIRE(reader.feed(file.bytes()).has_value());
  database.on_snapshot_loaded(zxid, reader.digest());
}

// A leader with a log, and a learner that receives a snapshot during which `changes` run.
struct FuzzySync {
  Database leader, learner;
  std::vector<Txn> log;

  void commit(OpCode type, TxnBody body) {
    leader.apply(log.emplace_back(Txn{{1, 1, leader.last_zxid() + 1, 1000, static_cast<int32_t>(type)}, body, {}}));
  }
  void create(const std::string& path, const std::string& user, int32_t parent_cversion) {
    commit(OpCode::kCreate, CreateTxn{path, {}, {{31, {"digest", user + ":x"}}}, false, parent_cversion});
  }
  void sync(std::function<void()> changes) {
    send_snapshot_as_apache(leader, learner, [&] {
      if (changes) std::exchange(changes, nullptr)();
    });
  }
  void replay_to(Zxid zxid) {
    for (const Txn& txn : log) {
      if (txn.header.zxid <= zxid) REQUIRE(learner.replay(encode_txn(txn)).has_value());
    }
  }
};

}  // namespace

TEST_CASE("every kind of transaction is replayed correctly over Apache's fuzzy snapshot" *
          doctest::test_suite("slow")) {
  size_t restored_acls = 0;
  for (uint64_t seed = 1; seed <= 400; ++seed) {
    CAPTURE(seed);
    Rng rng(seed * 991);
    RandomTxns random(seed);
    DataTree scratch(kWithTtlNodes);
    Database leader(kWithTtlNodes), learner(kWithTtlNodes);
    std::vector<Txn> log;
    const auto commit_up_to = [&](uint64_t count) {
      for (uint64_t i = rng.below(count); i > 0; --i) {
        Txn& txn = log.emplace_back(random.apply_next_of_any_kind(scratch));
        leader.apply(txn);
        txn.digest = TxnDigest{2, static_cast<int64_t>(leader.tree.digest())};
      }
    };
    commit_up_to(100);
    send_snapshot_as_apache(leader, learner, [&] { commit_up_to(seed % 2 == 0 ? 8 : 60); });
    const Zxid snapshot_end = leader.last_zxid();
    commit_up_to(10);
    restored_acls += learner.tree.paths_without_acl().size();
    if (seed % 3 == 0) save_and_restart(learner);
    learner.exact_from(snapshot_end);
    for (const Txn& txn : log) REQUIRE(learner.replay(encode_txn(txn)).has_value());
    std::string why;
    REQUIRE_MESSAGE(leader.tree.equals(learner.tree, &why), why);
    CHECK(learner.digest_mismatches == 0);
    CHECK(learner.sessions == leader.sessions);
    CHECK(learner.tree.data_bytes() == leader.tree.data_bytes());
    CHECK(learner.tree.acls().size() == leader.tree.acls().size());
    for (SessionId id = 1; id <= 4; ++id) CHECK(learner.tree.ephemerals_of(id) == leader.tree.ephemerals_of(id));
    CHECK(learner.tree.container_candidates(1 << 30, 1, 1000) == leader.tree.container_candidates(1 << 30, 1, 1000));
  }
  CHECK(restored_acls > 400);
}

// Apache 3.9.4 finds the child by its path, takes it for created, and does not link it to the new parent.
TEST_CASE("a child survives the replay of its parent's deletion and creation") {
  FuzzySync f;
  f.create("/a", "alice", 1);
  f.sync([&] {
    f.commit(OpCode::kDelete, DeleteTxn{"/a"});
    f.create("/a", "bob", 2);
    f.create("/a/child", "carol", 1);
  });
  f.replay_to(4);
  std::string why;
  CHECK_MESSAGE(f.leader.tree.equals(f.learner.tree, &why), why);
}

TEST_CASE("a znode does not get the ACL of an earlier znode with its path, and is reported if it has none") {
  static std::vector<std::string> warnings;
  warnings.clear();
  FuzzySync f;
  f.sync([&] {
    f.create("/a", "alice", 1);
    f.create("/b", "alice", 2);
    f.commit(OpCode::kDelete, DeleteTxn{"/b"});
    f.create("/b", "bob", 3);
  });
  log::set_sink([](const log::Line& line) { warnings.emplace_back(line.message); });
  SUBCASE("the log ends early") {
    f.replay_to(2);
    save_and_restart(f.learner);
    f.learner.warn_of_missing_acls();
    CHECK(f.learner.tree.paths_without_acl() == std::vector<std::string>{"/b"});
    CHECK(f.learner.tree.acl_of(*f.learner.tree.find("/b")).perms_of({"digest", "alice:x"}) == 0);
    CHECK(warnings.size() == 1);
  }
  SUBCASE("a learner serves before the last transactions are committed") {
    f.learner.exact_from(4);
    f.learner.warn_of_missing_acls();
    f.replay_to(4);
    CHECK(warnings.empty());
  }
  SUBCASE("the warning waits for those transactions") {
    f.learner.exact_from(1);
    f.learner.warn_of_missing_acls();
    CHECK(warnings.empty());
    f.replay_to(4);
    CHECK((warnings.size() == 1 && warnings[0].contains("NoAuth for them: /b.")));
  }
  log::set_sink(nullptr);
}
