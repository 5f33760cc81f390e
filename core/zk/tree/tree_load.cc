// DataTree: loading from a snapshot.
#include "core/zk/protocol/path.h"
#include "core/zk/tree/tree.h"

namespace kz::zk {
namespace {

// No client can set this ACL. Later snapshots store it like any other, so the nodes stay recognizable.
AclList missing_acl() { return {{0, {"world", "nobody"}}}; }

}  // namespace

void DataTree::clear() {
  for (Node* n = head_; n;) {
    Node* next = after(*n);
    pool_.destroy(n);
    n = next;
  }
  for (Cursor* c : cursors_) c->next_ = nullptr;
  pool_.release();
  head_ = tail_ = root_ = nullptr;
  count_ = 0;
  data_bytes_ = 0;
  digest_ = 0;
  ephemerals_.clear();
  containers_.clear();
  ttls_.clear();
  acls_.clear();
  quotas_.clear();
  last_parent_ = nullptr;
}

Status DataTree::load_node(std::string_view path, const Bytes* data, int64_t acl, const StatPersisted& stat) {
  Node* node = nullptr;
  if (path.empty()) {
    if (!root_) root_ = add_node(nullptr, "", data);
    node = root_;
  } else {
    if (!names_child(path)) return fail(Errc::kCorrupt, "snapshot: node path");
    // Siblings are usually adjacent, so try the previous node's parent first.
    Node* parent = nullptr;
    const std::string_view parent_name = parent_path(path);
    if (last_parent_ && parent_name == last_parent_path_) {
      parent = last_parent_;
    } else {
      parent = root_ ? find(parent_name) : nullptr;
      last_parent_ = parent;
      last_parent_path_ = parent_name;
    }
    if (!parent) return fail(Errc::kCorrupt, "snapshot: node without its parent");
    if (children_of(*parent).find(base_name(path))) return fail(Errc::kCorrupt, "snapshot: duplicate node");
    node = add_node(parent, base_name(path), data);
  }
  node->czxid = stat.czxid;
  node->ctime = stat.ctime;
  if (persisted_of(*node) != stat) {
    NodeExtra& more = pool_.more(*node);
    more.mzxid = stat.mzxid;
    more.pzxid = stat.pzxid;
    more.mtime = stat.mtime;
    more.version = stat.version;
    more.cversion = stat.cversion;
    more.aversion = stat.aversion;
    more.ephemeral_owner = stat.ephemeral_owner;
  }
  if (acl == AclCache::kOpen) {
    node->acl = AclCache::kOpen;
  } else if (acl > 0 && acl <= INT32_MAX && acls_.knows(static_cast<int32_t>(acl))) {
    node->acl = static_cast<int32_t>(acl);
    acls_.add_use(node->acl);
  } else {
    node->acl = acls_.add(missing_acl());
  }
  track_owner(node, true);
  data_bytes_ += static_cast<int64_t>(path.size()) + node->data_length();
  redigest(node, path);
  return {};
}

Status DataTree::finish_load() {
  last_parent_ = nullptr;
  if (!root_) return fail(Errc::kCorrupt, "snapshot: no root");
  const Bytes none;
  for (const std::string_view path : {std::string_view("/zookeeper"), kQuotaPrefix, kConfigNode}) {
    if (find(path)) continue;
    Node* node = add_node(find(parent_path(path)), base_name(path), &none);
    data_bytes_ += static_cast<int64_t>(path.size());
    if (path == kConfigNode) {
      node->acl = acls_.add({{kPermRead, {"world", "anyone"}}});
      pool_.more(*node).aversion = -1;
    }
    redigest(node, path);
  }
  redigest(root_, "");
  acls_.purge_unused();
  // Quota usage is not replicated, so recompute it.
  std::vector<Node*> todo{find(kQuotaPrefix)};
  while (!todo.empty()) {
    Node* n = todo.back();
    todo.pop_back();
    children_of(*n).for_each([&](Node* child) {
      if (child->name() == kLimitsNode && children_of(*child).empty()) {
        const std::string root = path_of(*n).substr(kQuotaPrefix.size());
        if (!root.empty()) quotas_.add(root);
      }
      todo.push_back(child);
    });
  }
  quotas_.for_each([&](const std::string& root) { recount_quota(root); });
  return {};
}

std::vector<std::string> DataTree::paths_without_acl() const {
  std::vector<std::string> paths;
  const auto missing = acls_.find(missing_acl());
  if (!missing) return paths;
  for (const Node* n = head_; n; n = after(*n)) {
    if (n->acl == *missing) paths.push_back(n == root_ ? "/" : path_of(*n));
  }
  return paths;
}

}  // namespace kz::zk
