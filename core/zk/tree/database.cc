#include "core/zk/tree/database.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "core/base/log.h"

namespace kz::zk {

TxnResult Database::apply(const Txn& txn, TreeEvents* events) {
  if (const auto* create = std::get_if<CreateSessionTxn>(&txn.body)) {
    sessions[txn.header.client_id] = create->timeout_ms;
  } else if (txn.header.type == static_cast<int32_t>(OpCode::kCloseSession)) {
    sessions.erase(txn.header.client_id);
  }
  TxnResult result = tree.apply(txn.header, txn.body, events);
  check_digest(txn.digest);
  if (acl_check_pending_) warn_of_missing_acls();
  return result;
}

Status Database::replay(const Slice& payload) {
  KZ_TRY(const Txn txn, decode_txn(payload));
  if (txn.header.zxid > last_zxid()) apply(txn);
  return {};
}

void Database::on_snapshot_loaded(Zxid zxid, const std::optional<SnapshotDigest>& tail) {
  tree.set_last_zxid(zxid);
  tail_ = tail && tail->version == 2 && tail->zxid > 0 ? tail : std::nullopt;
  tree.set_exact(false);
  exact_from_ = INT64_MAX;
  check_digest(std::nullopt);
}

void Database::exact_from(Zxid zxid) {
  exact_from_ = zxid;
  if (last_zxid() >= zxid) tree.set_exact(true);
}

void Database::delete_orphaned_ephemerals() {
  for (const SessionId session : tree.sessions_with_ephemerals()) {
    if (sessions.contains(session)) continue;
    tree.apply({session, 0, last_zxid(), 0, static_cast<int32_t>(OpCode::kCloseSession)}, std::monostate{});
  }
}

void Database::warn_of_missing_acls() {
  constexpr size_t kPathsShown = 10;
  acl_check_pending_ = exact_from_ != INT64_MAX && last_zxid() < exact_from_;
  if (acl_check_pending_) return;
  std::vector<std::string> paths = tree.paths_without_acl();
  const size_t count = paths.size();
  if (count == 0) return;
  paths.resize(std::min(count, kPathsShown));
  log::Logger("org.apache.zookeeper.server.DataTree")
      .warn(
          "Neither the snapshot nor the transaction log has the ACL of {} znodes, so clients get NoAuth for them: "
          "{}{}. Set their ACLs with setAcl, as a superuser or while the servers run with skipACL=yes",
          count, fmt::join(paths, ", "), count > kPathsShown ? ", ..." : "");
}

void Database::check_digest(const std::optional<TxnDigest>& digest) {
  if (!tree.options().digest_enabled) return;
  std::optional<int64_t> expected;
  if (digest && digest->version == 2) expected = digest->tree_digest;
  if (!tree.exact() && tail_ && last_zxid() == tail_->zxid) expected = tail_->digest;
  const bool equal = expected && static_cast<uint64_t>(*expected) == tree.digest();
  if (!tree.exact()) {
    const Zxid end = std::min(tail_ ? tail_->zxid : INT64_MAX, exact_from_);
    if (!equal && last_zxid() < end) return;
    tree.set_exact(true);
  }
  if (!expected || equal) return;
  static const log::Logger kLog("org.apache.zookeeper.server.DataTree");
  if (digest_mismatches++ == 0) {
    kLog.warn("Digests are not matching. Value is Zxid. zxid=0x{:x} expected=0x{:x} actual=0x{:x}",
              static_cast<uint64_t>(last_zxid()), static_cast<uint64_t>(*expected), tree.digest());
  }
}

}  // namespace kz::zk
