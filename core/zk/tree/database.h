// Database holds a server's replicated state: the data tree and the sessions with their timeouts. Both replayed and
// newly committed transactions go through apply(). Source: ZKDatabase, FileTxnSnapLog.processTransaction @ 3.8.0.
// Owned by the server (or by a tool); not thread-safe.
#pragma once
#include "core/zk/protocol/txn.h"
#include "core/zk/tree/snapshot_codec.h"
#include "core/zk/tree/tree.h"

namespace kz::zk {

struct Database {
  explicit Database(TreeOptions options = {}) : tree(options) {}
  DataTree tree;
  SessionTimeouts sessions;

  // Applies a transaction to the tree and the sessions.
  TxnResult apply(const Txn& txn, TreeEvents* events = nullptr);
  // Decodes and applies a logged transaction, unless its zxid is at or below last_zxid(). As in Apache, a digest
  // mismatch is counted but is not an error.
  Status replay(const Slice& payload);
  Zxid last_zxid() const { return tree.last_zxid(); }
  // Call after reading the snapshot named `zxid`. The snapshot is fuzzy: it may contain parts of later transactions.
  // `tail` holds the zxid and digest at which replay makes the tree exact. Without it, the tree is considered exact at
  // the first matching digest.
  void on_snapshot_loaded(Zxid zxid, const std::optional<SnapshotDigest>& tail);
  // Declares that the tree must be exact from `zxid` on, so that any later digest mismatch is reported.
  void exact_from(Zxid zxid);
  // Deletes the ephemeral nodes that have no session. A snapshot taken during a closeSession can contain them.
  void delete_orphaned_ephemerals();
  // Logs a warning if znodes have no ACL (see DataTree::load_node). After exact_from(), it does so at that zxid,
  // because the transactions up to there may restore them.
  void warn_of_missing_acls();

  uint64_t digest_mismatches = 0;

 private:
  void check_digest(const std::optional<TxnDigest>& digest);
  std::optional<SnapshotDigest> tail_;
  Zxid exact_from_ = INT64_MAX;
  bool acl_check_pending_ = false;
};

}  // namespace kz::zk
