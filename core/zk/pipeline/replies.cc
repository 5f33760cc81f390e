// Pipeline: executes reads and builds the responses to reads and applied writes.
#include <algorithm>

#include "core/zk/pipeline/connection.h"
#include "core/zk/pipeline/pipeline.h"
#include "core/zk/protocol/multi.h"
#include "core/zk/protocol/path.h"

namespace kz::zk {
namespace {

// A create2 inside a multi is logged as create (see Prep::sub_op), but its result must include the stat.
void restore_create2_results(const Slice& request, std::vector<MultiResult>& results) {
  Reader r(request);
  const auto ops = decode_multi(r, kAnySize);
  if (!ops || ops->size() != results.size()) return;
  for (size_t i = 0; i < results.size(); ++i) {
    if ((*ops)[i].type == OpCode::kCreate2 && results[i].type == OpCode::kCreate) results[i].type = OpCode::kCreate2;
  }
}

}  // namespace

const char* stat_name(OpCode op) {
  switch (op) {
    case OpCode::kPing:
      return "PING";
    case OpCode::kCreateSession:
      return "SESS";
    case OpCode::kMulti:
      return "MULT";
    case OpCode::kMultiRead:
      return "MLTR";
    case OpCode::kCreate:
    case OpCode::kCreate2:
    case OpCode::kCreateTtl:
    case OpCode::kCreateContainer:
      return "CREA";
    case OpCode::kDelete:
    case OpCode::kDeleteContainer:
      return "DELE";
    case OpCode::kSetData:
      return "SETD";
    case OpCode::kReconfig:
      return "RECO";
    case OpCode::kSetAcl:
      return "SETA";
    case OpCode::kCloseSession:
      return "CLOS";
    case OpCode::kSync:
      return "SYNC";
    case OpCode::kCheck:
      return "CHEC";
    case OpCode::kExists:
      return "EXIS";
    case OpCode::kGetData:
      return "GETD";
    case OpCode::kSetWatches:
      return "SETW";
    case OpCode::kSetWatches2:
      return "STW2";
    case OpCode::kAddWatch:
      return "ADDW";
    case OpCode::kGetAcl:
      return "GETA";
    case OpCode::kGetChildren:
    case OpCode::kGetChildren2:
      return "GETC";
    case OpCode::kGetAllChildrenNumber:
      return "GETACN";
    case OpCode::kCheckWatches:
      return "CHKW";
    case OpCode::kRemoveWatches:
      return "REMW";
    case OpCode::kWhoAmI:
      return "HOMI";
    case OpCode::kGetEphemerals:
      return "GETE";
    default:
      return "NA";
  }
}

void Pipeline::send(Connection& c, Slice bytes, Effects& out) {
  ++stats_.packets_sent;
  ++c.stats.sent;
  out.emplace_back(Send{c.id, std::move(bytes)});
}

void Pipeline::reply_header(Connection& c, const ReplyHeader& header, Effects& out) {
  send(c, jute::encode_frame(header), out);
}

void Pipeline::reply(Connection& c, const RequestHeader& header, KeeperCode err, TimePoint received, Now now,
                     Effects& out, Percentile latency) {
  const Zxid zxid = database_->last_zxid();
  const size_t size = 16 + scratch_.size();
  Slice bytes = Slice::allocate(4 + size);
  Writer w(bytes.mutable_bytes());
  w.i32(static_cast<int32_t>(size));
  w.i32(header.xid);
  w.i64(zxid);
  w.i32(static_cast<int32_t>(err));
  w.raw(scratch_.bytes());
  const int64_t latency_ms = (now.mono.ns - received.ns) / 1'000'000;
  stats_.latency.add(latency_ms);
  stats_.responses.add(static_cast<int64_t>(size));
  metrics_.add(latency, latency_ms);
  if (header.xid != kXidPing) metrics_.add(Counter::kResponseBytes, static_cast<int64_t>(size));
  c.stats.latency.add(latency_ms);
  c.stats.last_latency_ms = latency_ms;
  c.stats.last_response_ms = now.mono.ns / 1'000'000;
  c.stats.last_op = stat_name(static_cast<OpCode>(header.type));
  c.stats.last_zxid = zxid;
  if (header.xid >= 0) c.stats.last_cxid = header.xid;
  send(c, std::move(bytes), out);
}

void Pipeline::reply_to_write(Connection& c, const Entry& entry, const Txn& txn, const TxnResult& result, Now now,
                              Effects& out) {
  scratch_.clear();
  jute::Encoder e(scratch_);
  KeeperCode err = result.err;
  if (txn.header.type != static_cast<int32_t>(OpCode::kError)) {
    switch (static_cast<OpCode>(entry.header.type)) {
      case OpCode::kCreate:
        e.put(result.path);
        break;
      case OpCode::kCreate2:
      case OpCode::kCreateTtl:
      case OpCode::kCreateContainer:
        e.put(result.path);
        e.put(result.stat);
        break;
      case OpCode::kSetData:
      case OpCode::kSetAcl:
        e.put(result.stat);
        break;
      case OpCode::kReconfig: {
        const auto* set = std::get_if<SetDataTxn>(&txn.body);
        e.put(set ? set->data : NullableBytes());
        e.put(result.stat);
        break;
      }
      case OpCode::kMulti: {
        // A multi reports its errors only in the body.
        err = KeeperCode::kOk;
        std::vector<MultiResult> results;
        results.reserve(result.multi.size());
        for (const TxnResult& one : result.multi) {
          OpCode type = one.type;
          if (type == OpCode::kCreateTtl || type == OpCode::kCreateContainer) type = OpCode::kCreate2;
          results.push_back({type, one.err, one.path, one.stat, {}, {}});
        }
        if (!entry.frame.empty()) restore_create2_results(entry.frame.sub(kRequestHeaderBytes), results);
        write_multi_response(scratch_, results);
        break;
      }
      default:
        break;
    }
  }
  reply(c, entry.header, err, entry.received, now, out, Percentile::kUpdateLatency);
}

void Pipeline::reply_to_read(Connection& c, const Entry& entry, Now now, Effects& out) {
  if (entry.error == KeeperCode::kNoAuth || entry.error == KeeperCode::kInvalidAcl) {
    // The eager ACL check failed. Apache responds with zxid 0 in this case.
    return reply_header(c, {entry.header.xid, 0, static_cast<int32_t>(entry.error)}, out);
  }
  if (entry.error != KeeperCode::kOk) {
    scratch_.clear();
    return reply(c, entry.header, entry.error, entry.received, now, out);
  }
  if (static_cast<OpCode>(entry.header.type) == OpCode::kCloseSession) {
    return close_local(c, entry.header, entry.received, now, out);
  }
  if (drop_if_responses_too_large(c, out) || drop_if_too_many_watches(c, out)) return;
  Reader r(entry.frame);
  r.skip(8);
  scratch_.clear();
  const KeeperCode session = sessions_.check(c.session, SessionTracker::kHere);
  // The session has moved to another server, so this connection must not respond (ZOOKEEPER-710).
  if (session == KeeperCode::kSessionMoved) return drop(c, out);
  const auto op = static_cast<OpCode>(entry.header.type);
  const KeeperCode err = session == KeeperCode::kOk ? read(c, op, r, out) : session;
  // A multiRead that fails midway returns the earlier results.
  if (err != KeeperCode::kOk && op != OpCode::kMultiRead) scratch_.clear();
  c.round.responded += scratch_.size();
  reply(c, entry.header, err, entry.received, now, out);
}

KeeperCode Pipeline::read(Connection& c, OpCode op, Reader& r, Effects& out) {
  jute::Encoder e(scratch_);
  const JuteLimits& limits = config_.jute;
  DataTree& tree = database_->tree;
  switch (op) {
    case OpCode::kExists:
    case OpCode::kGetData:
    case OpCode::kGetChildren:
    case OpCode::kGetChildren2: {
      PathRequest q;
      if (!jute::read(r, q, limits)) break;
      return read_node(c, op, q, scratch_);
    }
    case OpCode::kGetAcl: {
      PathOnly q;
      if (!jute::read(r, q, limits)) break;
      return read_acl(c, q.path);
    }
    case OpCode::kSync: {
      PathOnly q;
      if (!jute::read(r, q, limits)) break;
      e.put(q.path);
      return KeeperCode::kOk;
    }
    case OpCode::kGetAllChildrenNumber: {
      PathOnly q;
      if (!jute::read(r, q, limits)) break;
      const Node* node = tree.find(q.path);
      if (!node) return KeeperCode::kNoNode;
      if (!auth_.allowed(tree.acl_of(*node), kPermRead, c.auth)) return KeeperCode::kNoAuth;
      e.put(static_cast<int32_t>(tree.descendants(*node)));
      return KeeperCode::kOk;
    }
    case OpCode::kGetEphemerals:
      return read_ephemerals(c, r);
    case OpCode::kMultiRead:
      return read_many(c, r);
    case OpCode::kSetWatches: {
      SetWatches q;
      if (!jute::read(r, q, limits)) break;
      set_watches(c, {q.relative_zxid, std::move(q.data), std::move(q.exist), std::move(q.child), {}, {}}, out);
      return KeeperCode::kOk;
    }
    case OpCode::kSetWatches2: {
      SetWatches2 q;
      if (!jute::read(r, q, limits)) break;
      set_watches(c, q, out);
      return KeeperCode::kOk;
    }
    case OpCode::kAddWatch: {
      AddWatchRequest q;
      if (!jute::read(r, q, limits) || q.mode < 0 || q.mode > 1) break;
      watches_.add_persistent(q.path, c.id, q.mode == static_cast<int32_t>(AddWatchMode::kPersistentRecursive));
      e.put(int32_t{0});
      return KeeperCode::kOk;
    }
    case OpCode::kCheckWatches:
    case OpCode::kRemoveWatches: {
      PathType q;
      if (!jute::read(r, q, limits) || q.type < 1 || q.type > static_cast<int32_t>(WatcherType::kPersistentRecursive))
        break;
      const auto type = static_cast<WatcherType>(q.type);
      const bool found =
          op == OpCode::kCheckWatches ? watches_.contains(q.path, type, c.id) : watches_.remove(q.path, type, c.id);
      return found ? KeeperCode::kOk : KeeperCode::kNoWatcher;
    }
    case OpCode::kWhoAmI:
      return who_am_i(c);
    default:
      break;
  }
  return KeeperCode::kMarshallingError;
}

KeeperCode Pipeline::read_ephemerals(const Connection& c, Reader& r) {
  std::optional<std::string> prefix;
  jute::Decoder(r, config_.jute).get(prefix);
  if (!r.ok()) return KeeperCode::kMarshallingError;
  std::vector<std::string> paths = database_->tree.ephemerals_of(c.session);
  const bool all = !prefix || prefix->find_first_not_of(" \t\r\n") == std::string::npos || *prefix == "/";
  if (!all) std::erase_if(paths, [&](const std::string& path) { return !path.starts_with(*prefix); });
  jute::Encoder(scratch_).put(paths);
  return KeeperCode::kOk;
}

KeeperCode Pipeline::who_am_i(const Connection& c) {
  WhoAmIResponse response;
  Ids ids = c.auth;
  std::sort(ids.begin(), ids.end());  // Apache's order is unspecified; sort for stable output
  for (const Id& id : ids) response.client_info.push_back(Authenticator::client_info(id));
  jute::Encoder(scratch_).put(response);
  return KeeperCode::kOk;
}

KeeperCode Pipeline::read_node(Connection& c, OpCode op, const PathRequest& q, Buffer& body) {
  DataTree& tree = database_->tree;
  jute::Encoder e(body);
  if (op == OpCode::kExists) {
    if (q.path.find('\0') != std::string::npos) return KeeperCode::kBadArguments;
    const Node* found = tree.find(q.path);
    // exists requires read permission since 3.8.4 (ZOOKEEPER-2590). A denied request sets no watch.
    if (found && !auth_.allowed(tree.acl_of(*found), kPermRead, c.auth)) return KeeperCode::kNoAuth;
    if (q.watch) watches_.data.add(q.path, c.id, WatchMode::kStandard);
    if (!found) return KeeperCode::kNoNode;
    e.put(tree.stat_of(*found));
    count_read(q.path, 0);
    return KeeperCode::kOk;
  }
  const Node* node = tree.find(q.path);
  if (!node) return KeeperCode::kNoNode;
  if (!auth_.allowed(tree.acl_of(*node), kPermRead, c.auth)) return KeeperCode::kNoAuth;
  if (q.watch) (op == OpCode::kGetData ? watches_.data : watches_.child).add(q.path, c.id, WatchMode::kStandard);
  if (op == OpCode::kGetData) {
    body.i32(node->has_data() ? node->data_length() : -1);
    body.raw(node->data());
    e.put(tree.stat_of(*node));
    count_read(q.path, node->data().size());
    return KeeperCode::kOk;
  }
  const Children children = tree.children_of(*node);
  body.i32(static_cast<int32_t>(children.size()));
  const size_t before = body.size();
  children.for_each([&](const Node* child) { e.put(child->name()); });
  count_read(q.path, body.size() - before - 4 * children.size());
  if (op == OpCode::kGetChildren2) e.put(tree.stat_of(*node));
  return KeeperCode::kOk;
}

KeeperCode Pipeline::read_acl(const Connection& c, const std::string& path) {
  DataTree& tree = database_->tree;
  const Node* node = tree.find(path);
  if (!node) return KeeperCode::kNoNode;
  const IndexedAcl& stored = tree.acl_of(*node);
  if (!auth_.allowed(stored, kPermRead | kPermAdmin, c.auth)) return KeeperCode::kNoAuth;
  AclList acl = stored.entries();
  if (!auth_.allowed(stored, kPermAdmin, c.auth)) {
    for (Acl& entry : acl) {
      const size_t colon = entry.id.scheme == "digest" ? entry.id.id.find(':') : std::string::npos;
      if (colon != std::string::npos) entry.id.id = entry.id.id.substr(0, colon) + ":x";
    }
  }
  jute::Encoder e(scratch_);
  e.put(acl);
  e.put(tree.stat_of(*node));
  return KeeperCode::kOk;
}

KeeperCode Pipeline::read_many(Connection& c, Reader& r) {
  const auto ops = decode_multi(r, config_.jute);
  if (!ops) return KeeperCode::kMarshallingError;
  // Limit the response, because each 20-byte op can request another copy of the largest node. The Java client rejects
  // responses above its jute.maxbuffer anyway.
  const auto bytes_max = 4 * static_cast<size_t>(config_.jute.max_buffer);
  for (const MultiOp& op : *ops) {
    if (scratch_.size() > bytes_max) {
      log_.warn("The multiRead response to /{} exceeds {} bytes: read fewer nodes per request, or raise jute.maxbuffer",
                c.stats.ip, bytes_max);
      scratch_.clear();
      return KeeperCode::kMarshallingError;
    }
    const auto* q = std::get_if<PathRequest>(&op.request);
    if (!q) {
      jute::write(scratch_, MultiHeader{-1, true, -1});
      return KeeperCode::kMarshallingError;
    }
    Buffer body;
    // The watch flag is ignored, as in Apache.
    const KeeperCode err = read_node(c, op.type, {q->path, false}, body);
    const bool ok = err == KeeperCode::kOk;
    const OpCode type = ok ? op.type : OpCode::kError;
    jute::write(scratch_, MultiHeader{static_cast<int32_t>(type), false, static_cast<int32_t>(err)});
    if (ok) {
      scratch_.raw(body.bytes());
    } else {
      scratch_.i32(static_cast<int32_t>(err));
    }
  }
  jute::write(scratch_, MultiHeader{-1, true, -1});
  return KeeperCode::kOk;
}

void Pipeline::set_watches(Connection& c, const SetWatches2& q, Effects& out) {
  DataTree& tree = database_->tree;
  events_out_ = &out;
  const auto fire = [&](EventType type, const std::string& path) { notify(c, encode_watch_event(type, path, -1)); };
  for (const std::string& path : q.data) {
    const Node* node = tree.find(path);
    if (!node) {
      fire(EventType::kNodeDeleted, path);
    } else if (tree.persisted_of(*node).mzxid > q.relative_zxid) {
      fire(EventType::kNodeDataChanged, path);
    } else {
      watches_.data.add(path, c.id, WatchMode::kStandard);
    }
  }
  for (const std::string& path : q.exist) {
    if (tree.find(path)) {
      fire(EventType::kNodeCreated, path);
    } else {
      watches_.data.add(path, c.id, WatchMode::kStandard);
    }
  }
  for (const std::string& path : q.child) {
    const Node* node = tree.find(path);
    if (!node) {
      fire(EventType::kNodeDeleted, path);
    } else if (tree.persisted_of(*node).pzxid > q.relative_zxid) {
      fire(EventType::kNodeChildrenChanged, path);
    } else {
      watches_.child.add(path, c.id, WatchMode::kStandard);
    }
  }
  for (const std::string& path : q.persistent) watches_.add_persistent(path, c.id, false);
  for (const std::string& path : q.persistent_recursive) watches_.add_persistent(path, c.id, true);
  events_out_ = nullptr;
}

}  // namespace kz::zk
