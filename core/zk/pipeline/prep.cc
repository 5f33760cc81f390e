#include "core/zk/pipeline/prep.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/zk/pipeline/reconfig.h"
#include "core/zk/protocol/path.h"

namespace kz::zk {
namespace {

std::unexpected<KeeperCode> reject(KeeperCode code) { return std::unexpected(code); }

bool is_sequential(CreateMode mode) {
  return mode == CreateMode::kPersistentSequential || mode == CreateMode::kEphemeralSequential ||
         mode == CreateMode::kPersistentSequentialTtl;
}
bool is_ephemeral(CreateMode mode) {
  return mode == CreateMode::kEphemeral || mode == CreateMode::kEphemeralSequential;
}
bool is_ttl(CreateMode mode) {
  return mode == CreateMode::kPersistentTtl || mode == CreateMode::kPersistentSequentialTtl;
}

// Returns the version after a change, or BadVersion. An expected version of -1 matches any. Versions wrap like Java's
// int.
std::expected<int32_t, KeeperCode> next_version(int32_t current, int32_t expected) {
  if (expected != -1 && expected != current) return reject(KeeperCode::kBadVersion);
  return static_cast<int32_t>(static_cast<uint32_t>(current) + 1);
}

// Returns how many bytes the expansion of auth: entries may add. The transaction must still fit a quorum packet, whose
// limit is item_max plus 64 KiB. Sequence numbers can make a multi up to 25% longer.
int64_t acl_bytes_max(const JuteLimits& limits, const Slice& request) {
  return std::max(limits.item_max() - std::ssize(request.bytes()) * 5 / 4, int64_t{32} * 1024);
}

// Returns the parent path, or BadArguments if `path` may not be deleted.
std::expected<std::string_view, KeeperCode> parent_of_deletable(std::string_view path) {
  if (path.find('/') == std::string_view::npos || path.find('\0') != std::string_view::npos || special_path(path)) {
    return reject(KeeperCode::kBadArguments);
  }
  return parent_path(path);
}

}  // namespace

struct Prep::Context {
  const PrepRequest& request;
  Zxid zxid;
  int64_t wall_ms;
  int64_t acl_bytes_max;
  bool error_digest = false;  // the error transaction carries a digest
};

#define KZ_PREP_TRY(decl, expr)                                                             \
  auto KZ_CONCAT(kz_prep_, __LINE__) = (expr);                                              \
  if (!KZ_CONCAT(kz_prep_, __LINE__)) return reject(KZ_CONCAT(kz_prep_, __LINE__).error()); \
  decl = std::move(*KZ_CONCAT(kz_prep_, __LINE__))
#define KZ_REJECT_IF_ERROR(expr)                                                                  \
  do {                                                                                            \
    if (const KeeperCode kz_code_ = (expr); kz_code_ != KeeperCode::kOk) return reject(kz_code_); \
  } while (false)

Proposal Prep::prepare(const PrepRequest& request, int64_t wall_ms) {
  Context c{request, ++last_zxid_, wall_ms, acl_bytes_max(config_.jute, request.body)};
  Reader r(request.body);
  PrepResult outcome = body_of(c, request.type, r);

  Proposal proposal;
  Txn& txn = proposal.txn;
  txn.header = {request.session, request.cxid, c.zxid, wall_ms, static_cast<int32_t>(request.type)};
  if (outcome) {
    txn.body = std::move(*outcome);
    if (config_.digest_enabled) txn.digest = TxnDigest{2, static_cast<int64_t>(delta_.digest())};
  } else {
    // As in Apache, an error transaction has no digest, except for a multi that contains reads.
    if (c.error_digest && config_.digest_enabled) txn.digest = TxnDigest{2, static_cast<int64_t>(delta_.digest())};
    txn.header.type = static_cast<int32_t>(OpCode::kError);
    txn.body = ErrorTxn{static_cast<int32_t>(outcome.error())};
  }

  proposal.payload = encode_txn(txn);
  return proposal;
}

// Decodes a write and returns the body of its transaction, or the error that rejects it. Each `break` means a malformed
// request. sessions_.check() rejects a request whose session has expired or has moved to another server. create(),
// reconfig() and the operations of a multi make that check themselves.
Prep::PrepResult Prep::body_of(Context& c, OpCode type, Reader& r) {
  switch (type) {
    case OpCode::kCreate:
    case OpCode::kCreate2:
    case OpCode::kCreateContainer: {
      CreateRequest q;
      if (!jute::read(r, q, config_.jute)) break;
      // create() takes the request of createTTL for all kinds of create. The TTL -1 means that there is none.
      return create(c, type, {std::move(q.path), std::move(q.data), std::move(q.acl), q.flags, -1});
    }
    case OpCode::kCreateTtl: {
      CreateTtlRequest q;
      if (!jute::read(r, q, config_.jute)) break;
      return create(c, type, std::move(q));
    }
    case OpCode::kDelete: {
      KZ_REJECT_IF_ERROR(sessions_.check(c.request.session, c.request.owner));
      DeleteRequest q;
      if (!jute::read(r, q, config_.jute)) break;
      return remove(c, q);
    }
    case OpCode::kDeleteContainer:
      // The server itself issues this request for an empty container or an expired TTL node (Pipeline::on_tick). It has
      // no session, and its body is the bare path.
      return remove_container(c, r.text(r.remaining()));
    case OpCode::kSetData: {
      KZ_REJECT_IF_ERROR(sessions_.check(c.request.session, c.request.owner));
      SetDataRequest q;
      if (!jute::read(r, q, config_.jute)) break;
      return set_data(c, std::move(q));
    }
    case OpCode::kSetAcl: {
      KZ_REJECT_IF_ERROR(sessions_.check(c.request.session, c.request.owner));
      SetAclRequest q;
      if (!jute::read(r, q, config_.jute)) break;
      return set_acl(c, std::move(q));
    }
    case OpCode::kCheck: {
      // This server rejects a check outside a multi from its own clients, but an older Apache learner forwards it.
      KZ_REJECT_IF_ERROR(sessions_.check(c.request.session, c.request.owner));
      CheckVersionRequest q;
      if (!jute::read(r, q, config_.jute)) break;
      return check(c, q);
    }
    case OpCode::kReconfig:
      return reconfig(c, r);
    case OpCode::kMulti:
      return multi(c, r);
    case OpCode::kCreateSession: {
      // The server that accepted the client has chosen the session id. The body is only the negotiated timeout.
      const int32_t timeout_ms = r.i32();
      if (!r.ok()) break;
      return TxnBody(CreateSessionTxn{timeout_ms});
    }
    case OpCode::kCloseSession:
      return close_session(c);
    default:
      break;
  }
  return reject(KeeperCode::kMarshallingError);
}

Prep::PrepResult Prep::create(Context& c, OpCode type, CreateTtlRequest q) {
  // The flags are a CreateMode, whose values run from 0 to 6. The two TTL modes need a TTL within the limit, and the
  // other modes must have none.
  if (q.flags < 0 || q.flags > 6) return reject(KeeperCode::kBadArguments);
  const auto mode = static_cast<CreateMode>(q.flags);
  if (is_ttl(mode) && !config_.extended_types_enabled) return reject(KeeperCode::kUnimplemented);
  if (is_ttl(mode) ? q.ttl_ms <= 0 || q.ttl_ms > kTtlMaxMs : q.ttl_ms >= 0) return reject(KeeperCode::kBadArguments);
  if (type == OpCode::kCreateTtl && !is_ttl(mode)) return reject(KeeperCode::kBadArguments);
  // An ephemeral node needs a global session, one that all servers know, because its end must delete the node
  // everywhere.
  KZ_REJECT_IF_ERROR(is_ephemeral(mode) ? sessions_.check_global(c.request.session, c.request.owner)
                                        : sessions_.check(c.request.session, c.request.owner));

  const size_t slash = q.path.rfind('/');
  if (slash == std::string::npos || q.path.find('\0') != std::string::npos) return reject(KeeperCode::kBadArguments);
  const std::string parent_name = q.path.substr(0, slash);

  // fix_up() validates the ACL and replaces its auth: entries with the client's identities. delta_.get() returns a node
  // as it will be after all outstanding changes, which are those proposed and not yet applied to the tree.
  std::optional<AclList> acl = auth_.fix_up(q.acl, *c.request.auth, c.acl_bytes_max);
  if (!acl) return reject(KeeperCode::kInvalidAcl);
  std::optional<ChangeRecord> parent = delta_.get(parent_name);
  if (!parent) return reject(KeeperCode::kNoNode);
  if (!auth_.allowed(delta_.acl_of(*parent), kPermCreate, *c.request.auth)) return reject(KeeperCode::kNoAuth);

  // The sequence number is the parent's cversion, which each create of a child increments. The path is validated only
  // now, because that of a sequential node may end in a slash until the number is appended.
  if (is_sequential(mode)) q.path += fmt::format("{:010d}", parent->stat.cversion);
  if (!path_valid(q.path)) return reject(KeeperCode::kBadArguments);
  if (delta_.get(q.path)) return reject(KeeperCode::kNodeExists);
  if (owner_kind(parent->stat.ephemeral_owner, tree_.options()) == OwnerKind::kSession) {
    return reject(KeeperCode::kNoChildrenForEphemerals);
  }
  // The quota must have room for the data and for one more node.
  KZ_REJECT_IF_ERROR(enforce_quota(c, q.path, q.data ? static_cast<int64_t>(q.data->size()) : 0, 1));

  // Record the changes of the parent and the new node in delta_, so that later requests see them before the commit.
  const auto cversion = static_cast<int32_t>(static_cast<uint32_t>(parent->stat.cversion) + 1);
  parent->zxid = c.zxid;
  ++parent->child_count;
  parent->stat.cversion = cversion;
  parent->stat.pzxid = c.zxid;
  delta_.put(parent_name, std::move(*parent));

  // The stat field ephemeralOwner encodes the node type: 0 for a plain node, the session id for an ephemeral one, and
  // reserved values for a container or a TTL. The type depends on the opcode: a plain create with the container flag
  // creates a plain node.
  int64_t owner = 0;
  if (type == OpCode::kCreateContainer) {
    owner = kContainerOwner;
  } else if (type == OpCode::kCreateTtl) {
    owner = ttl_owner(q.ttl_ms);
  } else if (is_ephemeral(mode)) {
    owner = c.request.session;
  }

  ChangeRecord record;
  record.zxid = c.zxid;
  record.stat.czxid = record.stat.mzxid = record.stat.pzxid = c.zxid;
  record.stat.ctime = record.stat.mtime = c.wall_ms;
  record.stat.ephemeral_owner = owner;
  record.acl = std::make_shared<const IndexedAcl>(*acl);
  record.data = q.data;
  delta_.put(q.path, std::move(record));

  if (type == OpCode::kCreateContainer) {
    return TxnBody(CreateContainerTxn{std::move(q.path), std::move(q.data), std::move(*acl), cversion});
  }
  if (type == OpCode::kCreateTtl) {
    return TxnBody(CreateTtlTxn{std::move(q.path), std::move(q.data), std::move(*acl), cversion, q.ttl_ms});
  }
  return TxnBody(CreateTxn{std::move(q.path), std::move(q.data), std::move(*acl), is_ephemeral(mode), cversion});
}

KeeperCode Prep::enforce_quota(const Context& c, std::string_view path, int64_t bytes_diff, int64_t count_diff) {
  const std::string_view root = config_.enforce_quota ? tree_.quota_root(path) : std::string_view();
  if (root.empty()) return KeeperCode::kOk;
  const KeeperCode code = check_quota(tree_, root, bytes_diff, count_diff, c.wall_ms, quota_log_);
  if (code != KeeperCode::kOk) metrics_.add(CounterSet::kQuotaExceededErrorPerNamespace, top_namespace(root));
  return code;
}

void Prep::delete_record(Context& c, std::string_view path, std::string_view parent_name, ChangeRecord parent) {
  parent.zxid = c.zxid;
  --parent.child_count;
  parent.stat.pzxid = c.zxid;
  delta_.put(parent_name, std::move(parent));
  delta_.remove(path, c.zxid);
}

Prep::PrepResult Prep::remove(Context& c, const PathVersion& q) {
  KZ_PREP_TRY(const std::string_view parent_name, parent_of_deletable(q.path));
  std::optional<ChangeRecord> parent = delta_.get(parent_name);
  if (!parent) return reject(KeeperCode::kNoNode);
  if (!auth_.allowed(delta_.acl_of(*parent), kPermDelete, *c.request.auth)) return reject(KeeperCode::kNoAuth);
  const std::optional<ChangeRecord> node = delta_.get(q.path);
  if (!node) return reject(KeeperCode::kNoNode);
  if (const auto version = next_version(node->stat.version, q.version); !version) return reject(version.error());
  if (node->child_count > 0) return reject(KeeperCode::kNotEmpty);
  delete_record(c, q.path, parent_name, std::move(*parent));
  return TxnBody(DeleteTxn{q.path});
}

Prep::PrepResult Prep::remove_container(Context& c, const std::string& path) {
  KZ_PREP_TRY(const std::string_view parent_name, parent_of_deletable(path));
  const std::optional<ChangeRecord> node = delta_.get(path);
  if (!node) return reject(KeeperCode::kNoNode);
  if (node->child_count > 0) return reject(KeeperCode::kNotEmpty);
  if (owner_kind(node->stat.ephemeral_owner, tree_.options()) == OwnerKind::kSession) {
    return reject(KeeperCode::kBadVersion);
  }
  std::optional<ChangeRecord> parent = delta_.get(parent_name);
  if (!parent) return reject(KeeperCode::kNoNode);
  delete_record(c, path, parent_name, std::move(*parent));
  return TxnBody(DeleteTxn{path});
}

Prep::PrepResult Prep::set_data(Context& c, SetDataRequest q) {
  if (!path_valid(q.path)) return reject(KeeperCode::kBadArguments);
  std::optional<ChangeRecord> node = delta_.get(q.path);
  if (!node) return reject(KeeperCode::kNoNode);
  if (!auth_.allowed(delta_.acl_of(*node), kPermWrite, *c.request.auth)) return reject(KeeperCode::kNoAuth);
  const int64_t bytes = q.data ? static_cast<int64_t>(q.data->size()) : 0;
  KZ_REJECT_IF_ERROR(enforce_quota(c, q.path, bytes - delta_.data_size_of(*node), 0));
  KZ_PREP_TRY(const int32_t version, next_version(node->stat.version, q.version));

  node->zxid = c.zxid;
  node->stat.version = version;
  node->stat.mtime = c.wall_ms;
  node->stat.mzxid = c.zxid;
  node->data = q.data;
  delta_.put(q.path, std::move(*node));
  return TxnBody(SetDataTxn{std::move(q.path), std::move(q.data), version});
}

Prep::PrepResult Prep::set_acl(Context& c, SetAclRequest q) {
  if (!path_valid(q.path)) return reject(KeeperCode::kBadArguments);
  std::optional<AclList> acl = auth_.fix_up(q.acl, *c.request.auth, c.acl_bytes_max);
  if (!acl) return reject(KeeperCode::kInvalidAcl);
  std::optional<ChangeRecord> node = delta_.get(q.path);
  if (!node) return reject(KeeperCode::kNoNode);
  if (!auth_.allowed(delta_.acl_of(*node), kPermAdmin, *c.request.auth)) return reject(KeeperCode::kNoAuth);
  KZ_PREP_TRY(const int32_t version, next_version(node->stat.aversion, q.version));

  node->zxid = c.zxid;
  node->stat.aversion = version;
  node->acl = std::make_shared<const IndexedAcl>(*acl);
  delta_.put(q.path, std::move(*node));
  return TxnBody(SetAclTxn{std::move(q.path), std::move(*acl), version});
}

Prep::PrepResult Prep::check(Context& c, const PathVersion& q) {
  if (!path_valid(q.path)) return reject(KeeperCode::kBadArguments);
  const std::optional<ChangeRecord> node = delta_.get(q.path);
  if (!node) return reject(KeeperCode::kNoNode);
  if (!auth_.allowed(delta_.acl_of(*node), kPermRead, *c.request.auth)) return reject(KeeperCode::kNoAuth);
  KZ_PREP_TRY(const int32_t version, next_version(node->stat.version, q.version));
  return TxnBody(CheckVersionTxn{q.path, version});
}

Prep::PrepResult Prep::reconfig(Context& c, Reader& r) {
  ReconfigRequest q;
  if (!jute::read(r, q, config_.jute)) return reject(KeeperCode::kMarshallingError);
  if (!config_.reconfig_enabled) return reject(KeeperCode::kReconfigDisabled);
  KZ_REJECT_IF_ERROR(sessions_.check(c.request.session, c.request.owner));

  const Membership* membership = broadcast_ ? broadcast_->membership() : nullptr;
  if (!membership) return reject(KeeperCode::kUnimplemented);  // as on Apache's standalone server
  std::optional<ChangeRecord> node = delta_.get(kConfigNode);
  if (!node) return reject(KeeperCode::kNoNode);
  if (!auth_.allowed(delta_.acl_of(*node), kPermWrite, *c.request.auth)) return reject(KeeperCode::kNoAuth);
  // Unlike in Apache, this follows the ACL check, because it is expensive.
  KZ_PREP_TRY(const QuorumConfig next,
              reconfigured(q, c.zxid, *membership, {config_.standalone_enabled, config_.multi_address_enabled}));

  // The znode version is always -1; the configuration text has its own version.
  const Slice text = Slice::copy_of(next.text());
  node->zxid = c.zxid;
  node->stat.version = -1;
  node->stat.mtime = c.wall_ms;
  node->stat.mzxid = c.zxid;
  node->data = NullableBytes(text);
  delta_.put(kConfigNode, std::move(*node));
  return TxnBody(SetDataTxn{std::string(kConfigNode), NullableBytes(text), -1});
}

Prep::PrepResult Prep::sub_op(Context& c, MultiOp& op) {
  if (auto* create_request = std::get_if<CreateRequest>(&op.request)) {
    // Inside a multi, the flags determine the opcode. create2 becomes create, because ZooKeeper 3.8 does not apply
    // create2 there.
    op.type = create_request->flags == static_cast<int32_t>(CreateMode::kContainer) ? OpCode::kCreateContainer
                                                                                    : OpCode::kCreate;
    return create(c, op.type,
                  {std::move(create_request->path), std::move(create_request->data), std::move(create_request->acl),
                   create_request->flags, -1});
  }
  if (auto* ttl = std::get_if<CreateTtlRequest>(&op.request)) return create(c, op.type, std::move(*ttl));
  KZ_REJECT_IF_ERROR(sessions_.check(c.request.session, c.request.owner));
  if (auto* set = std::get_if<SetDataRequest>(&op.request)) return set_data(c, std::move(*set));
  const auto* versioned = std::get_if<PathVersion>(&op.request);
  if (!versioned) return reject(KeeperCode::kMarshallingError);
  return op.type == OpCode::kDelete ? remove(c, *versioned) : check(c, *versioned);
}

Prep::PrepResult Prep::multi(Context& c, Reader& r) {
  auto ops = decode_multi(r, config_.jute);
  if (!ops) return reject(KeeperCode::kMarshallingError);
  // Reads, which decode to a PathRequest, belong in a multiRead and not in a multi. decode_multi() rejects a mix of
  // reads and writes, so the first operation decides. `error_digest` makes prepare() attach the tree's checksum to the
  // error transaction, as Apache does in this one case.
  if (!ops->empty() && std::holds_alternative<PathRequest>(ops->front().request)) {
    c.error_digest = true;
    return reject(KeeperCode::kMarshallingError);
  }

  MultiTxn txn;
  txn.txns.reserve(ops->size());
  std::optional<KeeperCode> failure;

  // Each operation sees the changes of the earlier ones. The first failure rolls them all back, and the operations
  // after it get RuntimeInconsistency without being checked. The transaction is a multi in either case.
  delta_.begin(c.zxid);
  for (MultiOp& op : *ops) {
    TxnBody body = ErrorTxn{static_cast<int32_t>(KeeperCode::kRuntimeInconsistency)};
    auto type = static_cast<int32_t>(OpCode::kError);
    if (!failure) {
      PrepResult outcome = sub_op(c, op);
      if (outcome) {
        body = std::move(*outcome);
        type = static_cast<int32_t>(op.type);
      } else {
        failure = outcome.error();
        body = ErrorTxn{static_cast<int32_t>(*failure)};
        delta_.rollback();
      }
    }
    txn.txns.push_back({type, encode_txn_body(body)});
  }

  // This only ends the group that begin() started. Changes that were not rolled back stay outstanding until applied().
  delta_.commit_group();
  return TxnBody(std::move(txn));
}

// Prepares the end of a session that its client has closed or that has expired. The transaction lists the session's
// ephemeral nodes, which are deleted with it. As in Apache, the session and its owner are not checked, because an
// expiration does not come through the owner, and its session is already marked as closing.
Prep::PrepResult Prep::close_session(Context& c) {
  std::vector<std::string> paths = tree_.ephemerals_of(c.request.session);

  // The tree lacks the changes that are proposed but not yet applied. For a node with such a change, its latest
  // proposed state in `delta_` decides. For example, the session's node may have been deleted and created again by
  // another session.
  std::erase_if(paths, [this](const std::string& path) { return delta_.has_changed(path); });
  for (std::string& path : delta_.ephemerals_of(c.request.session)) paths.push_back(std::move(path));
  std::ranges::sort(paths);

  // Record the deletions, so that later requests see them, and reject the session's further requests.
  for (const std::string& path : paths) {
    const std::string_view parent_name = parent_path(path);
    std::optional<ChangeRecord> parent = delta_.get(parent_name);
    if (parent) delete_record(c, path, parent_name, std::move(*parent));
  }
  sessions_.set_closing(c.request.session);

  // Followers reject an oversized packet. Without the list, each server finds the ephemeral nodes itself, as before
  // 3.6.
  int64_t bytes = 0;
  for (const std::string& path : paths) bytes += 4 + std::ssize(path);
  if (bytes > config_.jute.item_max()) paths.clear();

  // With closeSessionTxn.enabled off, the transaction has no body at all, which is the format before 3.6.
  if (!config_.close_session_txn_enabled) return TxnBody(std::monostate{});
  return TxnBody(CloseSessionTxn{std::move(paths)});
}

KeeperCode Prep::eager_acl_check(OpCode op, const Slice& body, const Ids& ids) const {
  Reader r(body);
  std::string path;
  int32_t perm = 0;
  // Create and delete are checked against the ACL of the parent. The result is empty, which skips the check, for a
  // malformed path and for the built-in nodes such as /zookeeper. shown() turns the root's internal name "" into "/".
  const auto parent = [](const std::string& child) {
    const size_t slash = child.rfind('/');
    const bool odd = slash == std::string::npos || child.find('\0') != std::string::npos || special_path(child);
    return odd ? std::string() : std::string(shown(parent_path(child)));
  };
  // fix_up() fails for an invalid ACL, and for one whose auth: entries expand to more than `room_bytes`, from which
  // it subtracts them. The leader checks again with acl_bytes_max().
  int64_t room_bytes = config_.jute.item_max();
  const auto malformed_acl = [&](const AclList& acl) { return !auth_.fix_up(acl, ids, room_bytes).has_value(); };

  // These are the operations that Apache checks (ZooKeeperServer.effectiveACLPath), which omits the other creates.
  if (op == OpCode::kCreate || op == OpCode::kCreate2) {
    CreateRequest q;
    if (!jute::read(r, q, config_.jute)) return KeeperCode::kOk;
    if (path = parent(q.path); path.empty()) return KeeperCode::kOk;
    if (malformed_acl(q.acl)) return KeeperCode::kInvalidAcl;
    perm = kPermCreate;
  } else if (op == OpCode::kDelete) {
    DeleteRequest q;
    if (!jute::read(r, q, config_.jute)) return KeeperCode::kOk;
    path = parent(q.path);
    perm = kPermDelete;
  } else if (op == OpCode::kSetData) {
    SetDataRequest q;
    if (!jute::read(r, q, config_.jute)) return KeeperCode::kOk;
    path = q.path;
    perm = kPermWrite;
  } else if (op == OpCode::kSetAcl) {
    SetAclRequest q;
    if (!jute::read(r, q, config_.jute)) return KeeperCode::kOk;
    if (malformed_acl(q.acl)) return KeeperCode::kInvalidAcl;
    path = q.path;
    perm = kPermAdmin;
  }

  // Leave malformed requests, missing nodes and all other operations to the leader. kOk only means that this server has
  // no objection: the leader checks the write again, and also sees the changes that are not committed yet.
  const Node* node = path.empty() ? nullptr : tree_.find(path);
  if (!node || auth_.allowed(tree_.acl_of(*node), perm, ids)) return KeeperCode::kOk;
  return KeeperCode::kNoAuth;
}

}  // namespace kz::zk
