// DataTree: applying transactions. The log may be replayed over a fuzzy snapshot, so this code must tolerate creating a
// node that exists and deleting one that does not.
#include <algorithm>
#include <utility>

#include "core/base/saturating_add.h"
#include "core/zk/protocol/path.h"
#include "core/zk/tree/tree.h"

namespace kz::zk {
namespace {

// Returns true for the transaction types that may be inside a multi. Only Apache 3.9 logs create2 there.
bool multi_type(int32_t type) {
  switch (static_cast<OpCode>(type)) {
    case OpCode::kCreate:
    case OpCode::kCreate2:
    case OpCode::kCreateTtl:
    case OpCode::kCreateContainer:
    case OpCode::kDelete:
    case OpCode::kDeleteContainer:
    case OpCode::kSetData:
    case OpCode::kError:
    case OpCode::kCheck:
      return true;
    default:
      return false;
  }
}

}  // namespace

TxnResult DataTree::apply(const TxnHeader& header, const TxnBody& body, TreeEvents* events) {
  TxnResult result = apply_one(header, header.type, body, events);
  last_zxid_ = std::max(last_zxid_, header.zxid);
  return result;
}

TxnResult DataTree::apply_one(const TxnHeader& header, int32_t type, const TxnBody& body, TreeEvents* events) {
  TxnResult result;
  result.client_id = header.client_id;
  result.cxid = header.cxid;
  result.zxid = header.zxid;
  result.type = static_cast<OpCode>(type);
  if (const auto* t = std::get_if<CreateTxn>(&body)) {
    result.err = create(header, t->path, t->data, t->acl, t->ephemeral ? header.client_id : 0, t->parent_cversion,
                        events, result);
  } else if (const auto* container = std::get_if<CreateContainerTxn>(&body)) {
    result.err = create(header, container->path, container->data, container->acl, kContainerOwner,
                        container->parent_cversion, events, result);
  } else if (const auto* ttl = std::get_if<CreateTtlTxn>(&body)) {
    result.err =
        create(header, ttl->path, ttl->data, ttl->acl, ttl_owner(ttl->ttl_ms), ttl->parent_cversion, events, result);
  } else if (const auto* d = std::get_if<DeleteTxn>(&body)) {
    result.path = d->path;
    result.err = remove(d->path, header.zxid, events);
  } else if (const auto* s = std::get_if<SetDataTxn>(&body)) {
    result.path = s->path;
    Node* node = find(s->path);
    if (!node) {
      result.err = KeeperCode::kNoNode;
      return result;
    }
    const int64_t before = node->data_length();
    const Bytes data = s->data ? s->data->bytes() : Bytes{};
    pool_.set_data(*node, s->data ? &data : nullptr);
    NodeExtra& more = pool_.more(*node);
    more.mtime = header.time_ms;
    more.mzxid = header.zxid;
    more.version = s->version;
    const int64_t diff = static_cast<int64_t>(data.size()) - before;
    data_bytes_ += diff;
    redigest(node, s->path);
    result.stat = stat_of(*node);
    quota_changed(s->path, diff, 0);
    if (events) events->on_data_changed(s->path);
  } else if (const auto* a = std::get_if<SetAclTxn>(&body)) {
    result.path = a->path;
    Node* node = find(a->path);
    if (!node) {
      result.err = KeeperCode::kNoNode;
      return result;
    }
    set_acl(*node, a->acl);
    pool_.more(*node).aversion = a->version;
    redigest(node, a->path);
    result.stat = stat_of(*node);
  } else if (const auto* c = std::get_if<CheckVersionTxn>(&body)) {
    result.path = c->path;
  } else if (const auto* e = std::get_if<ErrorTxn>(&body)) {
    result.err = static_cast<KeeperCode>(e->err);
  } else if (const auto* multi = std::get_if<MultiTxn>(&body)) {
    apply_multi(header, *multi, events, result);
  } else if (result.type == OpCode::kCloseSession) {
    kill_session(header, body, events);
  }
  return result;
}

// If any operation is an error, nothing is applied. Earlier operations report Ok, and later ones RuntimeInconsistency.
void DataTree::apply_multi(const TxnHeader& header, const MultiTxn& multi, TreeEvents* events, TxnResult& result) {
  constexpr auto kErrorType = static_cast<int32_t>(OpCode::kError);
  const bool failed =
      std::any_of(multi.txns.begin(), multi.txns.end(), [](const SubTxn& t) { return t.type == kErrorType; });
  bool after_failure = false;
  result.multi.reserve(multi.txns.size());
  for (const SubTxn& sub : multi.txns) {
    after_failure = after_failure || sub.type == kErrorType;
    TxnResult one;
    if (failed && sub.type != kErrorType) {
      one.type = OpCode::kError;
      one.err = after_failure ? KeeperCode::kRuntimeInconsistency : KeeperCode::kOk;
    } else {
      const Slice bytes = sub.data.value_or(Slice());
      Reader r(bytes);
      const auto body = multi_type(sub.type) ? decode_txn_body(sub.type, r) : fail(Errc::kUnsupportedVersion);
      if (!body) {
        // Apache also stops midway here. The digest check detects any divergence.
        result.err = KeeperCode::kMarshallingError;
        return;
      }
      one = apply_one(header, sub.type, *body, events);
    }
    if (one.err != KeeperCode::kOk && result.err == KeeperCode::kOk) result.err = one.err;
    result.multi.push_back(std::move(one));
  }
}

KeeperCode DataTree::create(const TxnHeader& header, std::string_view path, const NullableBytes& data,
                            const AclList& acl, int64_t owner, int32_t parent_cversion, TreeEvents* events,
                            TxnResult& result) {
  result.path = path;
  if (!names_child(path)) return KeeperCode::kNoNode;
  const std::string_view parent_name = parent_path(path);
  const std::string_view name = base_name(path);
  Node* parent = find(parent_name);
  if (!parent) return KeeperCode::kNoNode;
  Node* const existing = children_of(*parent).find(name);
  // During replay the parent's cversion and pzxid may already include this create, so they only move forward. If the
  // node exists, Apache updates them only for a plain create.
  if (!existing || result.type == OpCode::kCreate) {
    NodeExtra& parent_extra = pool_.more(*parent);
    if (parent_cversion == -1) parent_cversion = parent_extra.cversion + 1;
    if (parent_cversion > parent_extra.cversion) {
      parent_extra.cversion = parent_cversion;
      parent_extra.pzxid = header.zxid;
      redigest(parent, parent_name);
    }
  }
  if (existing) {
    // The snapshot may have the node without its ACL (ZOOKEEPER-4846). Apache 3.9.4 sets the ACL of any node with this
    // path, but one that another transaction created may belong to another user.
    if (existing->czxid == header.zxid) set_acl(*existing, acl);
    return KeeperCode::kNodeExists;
  }

  const Bytes bytes = data ? data->bytes() : Bytes{};
  Node* node = add_node(parent, name, data ? &bytes : nullptr);
  node->czxid = header.zxid;
  node->ctime = header.time_ms;
  if (owner != 0) pool_.more(*node).ephemeral_owner = owner;
  node->acl = acls_.add(acl);
  track_owner(node, true);
  data_bytes_ += static_cast<int64_t>(path.size() + bytes.size());
  redigest(node, path);
  result.stat = stat_of(*node);

  if (parent_name.starts_with(kQuotaPrefix)) {
    const std::string_view root = parent_name.substr(kQuotaPrefix.size());
    if (name == kLimitsNode && !root.empty()) quotas_.add(root);
    if (name == kStatsNode) recount_quota(root);
  }
  quota_changed(path, static_cast<int64_t>(bytes.size()), 1);
  if (events) events->on_created(path);
  return KeeperCode::kOk;
}

KeeperCode DataTree::remove(std::string_view path, Zxid zxid, TreeEvents* events) {
  if (!names_child(path)) return KeeperCode::kNoNode;
  const std::string_view parent_name = parent_path(path);
  Node* parent = find(parent_name);
  if (!parent) return KeeperCode::kNoNode;
  // Update pzxid even if the child is missing: a fuzzy snapshot may contain the parent's state from before the
  // deletion.
  if (NodeExtra& parent_extra = pool_.more(*parent); zxid > parent_extra.pzxid) {
    parent_extra.pzxid = zxid;
    redigest(parent, parent_name);
  }
  const std::string_view name = base_name(path);
  Node* node = children_of(*parent).find(name);
  if (!node) return KeeperCode::kNoNode;
  // A fuzzy snapshot may contain children that were added after this node was deleted and created again. Remove them;
  // replaying their own transactions restores them.
  while (!children_of(*node).empty()) {
    Node* leaf = node;
    while (!children_of(*leaf).empty()) children_of(*leaf).for_each([&](Node* child) { leaf = child; });
    remove(path_of(*leaf), zxid, nullptr);
  }
  if (events) events->on_deleted(path);
  const int64_t size = node->data_length();
  acls_.remove_use(node->acl);
  track_owner(node, false);
  data_bytes_ -= static_cast<int64_t>(path.size()) + size;
  if (parent_name.starts_with(kQuotaPrefix) && name == kLimitsNode) {
    quotas_.remove(parent_name.substr(kQuotaPrefix.size()));
  }
  unlink_and_free(node);
  quota_changed(path, -size, -1);
  return KeeperCode::kOk;
}

void DataTree::set_acl(Node& node, const AclList& acl) { acls_.remove_use(std::exchange(node.acl, acls_.add(acl))); }

void DataTree::kill_session(const TxnHeader& header, const TxnBody& body, TreeEvents* events) {
  if (const auto* close = std::get_if<CloseSessionTxn>(&body)) {
    for (const std::string& path : close->paths) remove(path, header.zxid, events);
  }
  for (const std::string& path : ephemerals_of(header.client_id)) remove(path, header.zxid, events);
}

void DataTree::quota_changed(std::string_view path, int64_t bytes_diff, int64_t count_diff) {
  const std::string_view root = quota_root(path);
  if (root.empty()) return;
  Node* node = find(std::string(kQuotaPrefix) + std::string(root) + "/" + std::string(kStatsNode));
  if (!node) return;
  QuotaStats stats = QuotaStats::parse(as_text(node->data()));
  // A client can write any number into this node.
  stats.count = saturating_add(stats.count, count_diff);
  stats.bytes = saturating_add(stats.bytes, bytes_diff);
  set_data_unversioned(*node, stats.text());
}

void DataTree::recount_quota(std::string_view root) {
  Node* stats_node = find(std::string(kQuotaPrefix) + std::string(root) + "/" + std::string(kStatsNode));
  if (!stats_node) return;
  QuotaStats stats{0, 0, -1, -1};
  std::vector<const Node*> todo;
  if (const Node* node = find(root)) todo.push_back(node);
  while (!todo.empty()) {
    const Node* n = todo.back();
    todo.pop_back();
    ++stats.count;
    stats.bytes += n->data_length();
    children_of(*n).for_each([&](const Node* child) { todo.push_back(child); });
  }
  set_data_unversioned(*stats_node, stats.text());
}

}  // namespace kz::zk
