// Database: what a server recovers and keeps: the tree and the sessions with their timeouts. Replaying a log goes
// through apply(); so does every committed transaction. Source: ZKDatabase, FileTxnSnapLog.processTransaction @ 3.8.0.
// Owned by the pipeline (or by a tool); not thread-safe.
#pragma once
#include "core/zk/tree/snapshot_codec.h"
#include "core/zk/tree/tree.h"
#include "core/zk/protocol/txn.h"

namespace kz::zk {

struct Database {
  explicit Database(TreeOptions options = {}) : tree(options) {}
  DataTree tree;
  SessionTimeouts sessions;

  // Applies to tree and sessions.
  TxnResult apply(const Txn& txn, TreeEvents* events = nullptr);
  // One payload from the log; transactions at or below last_zxid() are skipped. A digest that differs from the one in
  // the transaction only counts (digest_mismatches): ZooKeeper's rule too.
  Status replay(const Slice& payload);
  Zxid last_zxid() const { return tree.last_zxid(); }
  // A snapshot named by `zxid` was read into tree and sessions. It may hold parts of later transactions (fuzzy); tail:
  // the digest that the replay must reach where the last of them ends. Without one the first digest that agrees shows
  // that the tree is exact.
  void loaded(Zxid zxid, const std::optional<SnapshotDigest>& tail);
  // Wherever its snapshot came from: where it stands at `zxid` or behind the tree is exact, or wrong.
  void exact_from(Zxid zxid);

  uint64_t digest_mismatches = 0;

 private:
  void check_digest(const std::optional<TxnDigest>& digest);
  std::optional<SnapshotDigest> tail_;
  Zxid exact_from_ = INT64_MAX;
};

}  // namespace kz::zk
