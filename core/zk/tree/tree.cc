#include "core/zk/tree/tree.h"

#include <algorithm>
#include <utility>

#include "core/base/saturating_add.h"
#include "core/bytes/checksum.h"
#include "core/zk/protocol/path.h"

namespace kz::zk {
namespace {

constexpr uint64_t kExtendedMask = 0xff00000000000000;
constexpr uint64_t kReservedMask = 0x00ffff0000000000;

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

// No client can set this ACL. Later snapshots store it like any other, so the nodes stay recognizable.
AclList missing_acl() { return {{0, {"world", "nobody"}}}; }

}  // namespace

OwnerKind owner_kind(int64_t owner, const TreeOptions& options) {
  if (owner == 0) return OwnerKind::kPlain;
  if (options.extended_types) {
    if (options.emulate_353_ttl && owner < 0 && owner != kContainerOwner) return OwnerKind::kTtl;
    const auto bits = static_cast<uint64_t>(owner);
    if ((bits & kExtendedMask) == kExtendedMask && (bits & kReservedMask) == 0) return OwnerKind::kTtl;
  }
  return owner == kContainerOwner ? OwnerKind::kContainer : OwnerKind::kSession;
}

int64_t ttl_owner(int64_t ttl_ms) { return static_cast<int64_t>(kExtendedMask | static_cast<uint64_t>(ttl_ms)); }

int64_t ttl_of(int64_t owner, const TreeOptions& options) {
  return owner_kind(owner, options) == OwnerKind::kTtl ? owner & kTtlMaxMs : 0;
}

uint32_t node_digest(std::string_view path, const Bytes* data, const StatPersisted& stat) {
  if (path.starts_with("/zookeeper/")) return 0;
  if (path == "/") path = "";
  std::byte block[60];
  Writer w(block);
  w.i64(stat.czxid);
  w.i64(stat.mzxid);
  w.i64(stat.pzxid);
  w.i64(stat.ctime);
  w.i64(stat.mtime);
  w.i32(stat.version);
  w.i32(stat.cversion);
  w.i32(stat.aversion);
  w.i64(stat.ephemeral_owner);
  uint32_t crc = crc32(as_bytes(path));
  if (data && !data->empty()) crc = crc32(*data, crc);
  return crc32(block, crc);
}

// A CRC is linear: the difference between those of two messages of one length does not depend on their common bytes.
uint32_t digest_change(std::string_view path, const StatPersisted& from, const StatPersisted& to) {
  return node_digest(path, nullptr, from) ^ node_digest(path, nullptr, to);
}

DataTree::DataTree(TreeOptions options) : options_(options) {
  const Bytes none;
  root_ = add_node(nullptr, "", &none);
  const Status status = finish_load();
  KZ_ASSERT(status.has_value());
}

DataTree::~DataTree() {
  KZ_ASSERT_MSG(cursors_.empty(), "a snapshot outlives its tree");
  clear();
}

Node* DataTree::find(std::string_view path) const {
  if (path.empty() || path == "/") return root_;
  if (path[0] != '/') return nullptr;
  Node* node = root_;
  for (size_t at = 1; node;) {
    const size_t end = std::min(path.find('/', at), path.size());
    if (end == at) return nullptr;
    node = children_of(*node).find(path.substr(at, end - at));
    if (end == path.size()) return node;
    at = end + 1;
  }
  return nullptr;
}

std::string DataTree::path_of(const Node& node) const {
  size_t size = 0;
  for (const Node* n = &node; n->parent != 0; n = parent_of(*n)) size += 1 + n->name().size();
  std::string path(size, '/');
  for (const Node* n = &node; n->parent != 0; n = parent_of(*n)) {
    size -= n->name().size();
    path.replace(size, n->name().size(), n->name());
    --size;
  }
  return path;
}

StatPersisted DataTree::persisted_of(const Node& node) const {
  const NodeExtra* more = pool_.extra_of(node);
  if (!more) return {node.czxid, node.czxid, node.ctime, node.ctime, 0, 0, 0, 0, node.czxid};
  return {node.czxid,     more->mzxid,           node.ctime, more->mtime, more->version, more->cversion,
          more->aversion, more->ephemeral_owner, more->pzxid};
}

Stat DataTree::stat_of(const Node& node) const {
  const StatPersisted stored = persisted_of(node);
  Stat s;
  s.czxid = stored.czxid;
  s.mzxid = stored.mzxid;
  s.ctime = stored.ctime;
  s.mtime = stored.mtime;
  s.version = stored.version;
  s.aversion = stored.aversion;
  s.pzxid = stored.pzxid;
  s.ephemeral_owner = owner_kind(stored.ephemeral_owner, options_) == OwnerKind::kSession ? stored.ephemeral_owner : 0;
  s.data_length = node.data_length();
  s.num_children = static_cast<int32_t>(children_of(node).size());
  // The stored cversion counts creates, but clients see creates plus deletes. The arithmetic wraps like Java's int.
  s.cversion = static_cast<int32_t>(static_cast<uint32_t>(stored.cversion) * 2 - static_cast<uint32_t>(s.num_children));
  return s;
}

size_t DataTree::ephemeral_count() const {
  size_t n = 0;
  for (const auto& [session, nodes] : ephemerals_) n += nodes.size();
  return n;
}

std::vector<std::string> DataTree::ephemerals_of(SessionId session) const {
  std::vector<std::string> paths;
  const auto it = ephemerals_.find(session);
  if (it == ephemerals_.end()) return paths;
  paths.reserve(it->second.size());
  for (const Node* node : it->second) paths.push_back(path_of(*node));
  std::sort(paths.begin(), paths.end());
  return paths;
}

std::vector<SessionId> DataTree::sessions_with_ephemerals() const {
  std::vector<SessionId> ids;
  for (const auto& [session, nodes] : ephemerals_) ids.push_back(session);
  std::sort(ids.begin(), ids.end());
  return ids;
}

int64_t DataTree::descendants(const Node& node) const {
  if (&node == root_) return static_cast<int64_t>(count_) - 1;
  int64_t total = 0;
  std::vector<const Node*> todo{&node};
  while (!todo.empty()) {
    const Node* n = todo.back();
    todo.pop_back();
    children_of(*n).for_each([&](const Node* child) {
      ++total;
      if (child->more != 0) todo.push_back(child);
    });
  }
  return total;
}

std::vector<std::string> DataTree::container_candidates(int64_t wall_ms, int64_t max_never_used_ms,
                                                        size_t limit) const {
  // A transaction can carry any mtime, so subtracting it could overflow.
  std::vector<std::string> paths;
  for (const Node* node : containers_) {
    const StatPersisted stat = persisted_of(*node);
    const bool used = stat.cversion > 0 && children_of(*node).empty();
    const bool never_used = stat.cversion == 0 && max_never_used_ms > 0 && stat.mtime < wall_ms - max_never_used_ms;
    if (used || never_used) paths.push_back(path_of(*node));
  }
  for (const Node* node : ttls_) {
    const StatPersisted stat = persisted_of(*node);
    const int64_t ttl = ttl_of(stat.ephemeral_owner, options_);
    if (ttl != 0 && children_of(*node).empty() && stat.mtime < wall_ms - ttl) paths.push_back(path_of(*node));
  }
  std::sort(paths.begin(), paths.end());
  if (paths.size() > limit) paths.resize(limit);
  return paths;
}

Node* DataTree::add_node(Node* parent, std::string_view name, const Bytes* data) {
  Node* node = pool_.make(name, data);
  const NodeRef ref = pool_.ref_of(node);
  node->parent = pool_.ref_of(parent);
  node->prev = pool_.ref_of(tail_);
  if (tail_) {
    tail_->next = ref;
  } else {
    head_ = node;
  }
  tail_ = node;
  if (parent) pool_.more(*parent).children.insert(pool_, ref);
  ++count_;
  for (Cursor* c : cursors_) {
    if (c->on_early_) c->mark_visited(*node);
  }
  return node;
}

void DataTree::before_change(const Node& node) {
  for (Cursor* c : cursors_) {
    if (c->on_early_) c->visit_early(node);
  }
}

void DataTree::unlink_and_free(Node* node) {
  KZ_ASSERT(children_of(*node).empty());
  Node* const before = pool_.at(node->prev);
  Node* const successor = after(*node);
  for (Cursor* c : cursors_) {
    if (c->next_ == node) c->next_ = node == c->last_ ? nullptr : successor;
    if (c->last_ == node) c->last_ = before;
  }
  if (before) {
    before->next = node->next;
  } else {
    head_ = successor;
  }
  if (successor) {
    successor->prev = node->prev;
  } else {
    tail_ = before;
  }
  if (Node* parent = parent_of(*node)) pool_.more(*parent).children.erase(pool_.ref_of(node));
  digest_ -= node->digest;
  --count_;
  pool_.destroy(node);
}

void DataTree::track_owner(Node* node, bool add) {
  const auto change = [&](NodeSet& set) { add ? void(set.insert(node)) : void(set.erase(node)); };
  const SessionId owner = persisted_of(*node).ephemeral_owner;
  switch (owner_kind(owner, options_)) {
    case OwnerKind::kPlain:
      return;
    case OwnerKind::kContainer:
      return change(containers_);
    case OwnerKind::kTtl:
      return change(ttls_);
    case OwnerKind::kSession: {
      if (add) {
        ephemerals_[owner].insert(node);
        return;
      }
      const auto it = ephemerals_.find(owner);
      if (it == ephemerals_.end()) return;
      it->second.erase(node);
      if (it->second.empty()) ephemerals_.erase(it);
    }
  }
}

void DataTree::redigest(Node* node, std::string_view path) {
  if (!options_.digest_enabled) return;
  const Bytes data = node->data();
  const uint32_t fresh = node_digest(path, node->has_data() ? &data : nullptr, persisted_of(*node));
  digest_ += uint64_t{fresh} - uint64_t{node->digest};
  node->digest = fresh;
}

void DataTree::redigest_stat(Node* node, std::string_view path, const StatPersisted& before) {
  if (!options_.digest_enabled) return;
  const uint32_t fresh = node->digest ^ digest_change(path, before, persisted_of(*node));
  digest_ += uint64_t{fresh} - uint64_t{node->digest};
  node->digest = fresh;
}

void DataTree::set_data_unversioned(Node& node, std::string_view text) {
  before_change(node);
  const Bytes data = as_bytes(text);
  data_bytes_ += static_cast<int64_t>(data.size()) - node.data_length();
  pool_.set_data(node, &data);
}

void DataTree::set_config(std::string_view text, int64_t version, int64_t wall_ms) {
  Node* node = find(kConfigNode);
  if (!node) return;
  set_data_unversioned(*node, text);
  NodeExtra& more = pool_.more(*node);
  more.version = -1;
  more.mzxid = version;
  more.mtime = wall_ms;
}

uint64_t DataTree::recompute_digest() const {
  if (!options_.digest_enabled) return 0;
  uint64_t sum = 0;
  for (const Node* n = head_; n; n = after(*n)) {
    const Bytes data = n->data();
    sum += node_digest(path_of(*n), n->has_data() ? &data : nullptr, persisted_of(*n));
  }
  return sum;
}

bool DataTree::equals(const DataTree& other, std::string* difference) const {
  const auto differs = [&](std::string what) {
    if (difference) *difference = std::move(what);
    return false;
  };
  if (count_ != other.count_) {
    return differs("node counts " + std::to_string(count_) + " and " + std::to_string(other.count_));
  }
  for (const Node* n = head_; n; n = after(*n)) {
    const std::string path = path_of(*n);
    const Node* o = other.find(path);
    if (!o) return differs(path + " is missing");
    const StatPersisted mine = persisted_of(*n), others = other.persisted_of(*o);
    if (mine != others) return differs(path + ": " + jute::print(mine) + " and " + jute::print(others));
    if (n->has_data() != o->has_data() || as_text(n->data()) != as_text(o->data())) return differs(path + ": data");
    if (acl_of(*n).entries() != other.acl_of(*o).entries()) return differs(path + ": ACL");
  }
  if (digest_ != other.digest_) return differs("digests");
  return true;
}

DataTree::Cursor::Cursor(DataTree& tree, Visit on_early)
    : tree_(tree), next_(tree.head_), last_(tree.tail_), on_early_(std::move(on_early)) {
  tree_.cursors_.push_back(this);
}

DataTree::Cursor::~Cursor() { std::erase(tree_.cursors_, this); }

Node* DataTree::Cursor::next() {
  while (Node* node = next_) {
    next_ = node == last_ ? nullptr : tree_.after(*node);
    if (!on_early_ || mark_visited(*node)) return node;
  }
  return nullptr;
}

bool DataTree::Cursor::mark_visited(const Node& node) {
  const size_t ref = tree_.pool_.ref_of(&node);
  if (ref >= visited_.size()) visited_.resize(2 * ref);
  if (visited_[ref]) return false;
  visited_[ref] = true;
  return true;
}

void DataTree::Cursor::visit_early(const Node& node) {
  std::vector<const Node*> unvisited;
  for (const Node* n = &node; n && mark_visited(*n); n = tree_.parent_of(*n)) unvisited.push_back(n);
  for (; !unvisited.empty(); unvisited.pop_back()) on_early_(*unvisited.back());
}

// ---- transactions ----
// The log may be replayed over a fuzzy snapshot, so this code must tolerate creating a node that exists and deleting
// one that does not.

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
    before_change(*node);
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
  before_change(*parent);
  Node* const existing = children_of(*parent).find(name);
  // During replay the parent's cversion and pzxid may already include this create, so they only move forward. If the
  // node exists, Apache updates them only for a plain create.
  if (!existing || result.type == OpCode::kCreate) {
    NodeExtra& parent_extra = pool_.more(*parent);
    if (parent_cversion == -1) parent_cversion = static_cast<int32_t>(static_cast<uint32_t>(parent_extra.cversion) + 1);
    if (parent_cversion > parent_extra.cversion) {
      const StatPersisted before = persisted_of(*parent);
      parent_extra.cversion = parent_cversion;
      parent_extra.pzxid = header.zxid;
      redigest_stat(parent, parent_name, before);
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
  before_change(*parent);
  // Update pzxid even if the child is missing: a fuzzy snapshot may contain the parent's state from before the
  // deletion.
  if (NodeExtra& parent_extra = pool_.more(*parent); zxid > parent_extra.pzxid) {
    const StatPersisted before = persisted_of(*parent);
    parent_extra.pzxid = zxid;
    redigest_stat(parent, parent_name, before);
  }
  const std::string_view name = base_name(path);
  Node* node = children_of(*parent).find(name);
  if (!node) return KeeperCode::kNoNode;
  before_change(*node);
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

void DataTree::set_acl(Node& node, const AclList& acl) {
  before_change(node);
  acls_.remove_use(std::exchange(node.acl, acls_.add(acl)));
}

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

// ---- loading a snapshot ----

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
