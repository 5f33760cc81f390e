#include "core/zk/pipeline/final_request_processor.h"

#include <algorithm>
#include <array>

#include "core/zk/monitoring/monitor.h"
#include "core/zk/protocol/multi.h"
#include "core/zk/protocol/path.h"

namespace kz::zk {
namespace {

constexpr size_t kResponseBytesMax = 8 * kExpectedBytesMax;  // other sessions may enlarge a node after the estimate
constexpr size_t kResponseOverheadBytes = 100;               // a header and a Stat

// A create2 inside a multi is logged as create (see Prep::sub_op), but its result must include the stat.
void restore_create2_results(const Slice& request, std::vector<MultiResult>& results) {
  Reader r(request);
  const auto ops = decode_multi(r, kAnySize);
  if (!ops || ops->size() != results.size()) return;
  for (size_t i = 0; i < results.size(); ++i) {
    if ((*ops)[i].type == OpCode::kCreate2 && results[i].type == OpCode::kCreate) results[i].type = OpCode::kCreate2;
  }
}

// Returns the abbreviation that the four-letter word `cons` shows for a connection's last operation.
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

// Returns true if the node exists and the client may not read it. No watch may tell that client of the node's changes.
bool is_read_protected(const DataTree& tree, const Node* node, const Authenticator& auth, const ServerCnxn& c) {
  return node != nullptr && !auth.allowed(tree.acl_of(*node), kPermRead, c.auth);
}

// Sends the watch events of one transaction.
class WatchNotifier final : public TreeEvents {
 public:
  WatchNotifier(const DataTree& tree, const Authenticator& auth, ServerCnxns& cnxns, Zxid zxid, Effects& out)
      : tree_(tree), auth_(auth), cnxns_(cnxns), zxid_(zxid), out_(out) {}

  void on_created(std::string_view path) override { cnxns_.watches().created(path, sink_); }
  void on_deleted(std::string_view path) override { cnxns_.watches().deleted(path, sink_); }
  void on_data_changed(std::string_view path) override { cnxns_.watches().data_changed(path, sink_); }

  void count_fired(Metrics& metrics) const {
    const auto count = [&](EventType type, Basic metric) {
      if (const int64_t n = fired_[static_cast<size_t>(type)]; n > 0) metrics.add(metric, n);
    };
    count(EventType::kNodeCreated, Basic::kNodeCreatedWatchCount);
    count(EventType::kNodeDeleted, Basic::kNodeDeletedWatchCount);
    count(EventType::kNodeDataChanged, Basic::kNodeChangedWatchCount);
    count(EventType::kNodeChildrenChanged, Basic::kNodeChildrenWatchCount);
  }

 private:
  void fire(const WatchEvent& event) {
    fired_[static_cast<size_t>(event.type)] += std::ssize(event.conns);
    const Node* node = tree_.find(event.path);
    const Slice frame = encode_watch_event(event.type, event.path, zxid_);
    for (const ConnId conn : event.conns) {
      ServerCnxn* c = cnxns_.find(conn);
      if (!c) continue;
      // Notify only clients with read permission. A recursive watch would otherwise leak the path (CVE-2024-23944).
      if (!is_read_protected(tree_, node, auth_, *c)) cnxns_.send_event(*c, frame, out_);
    }
  }

  const DataTree& tree_;
  const Authenticator& auth_;
  ServerCnxns& cnxns_;
  Zxid zxid_;
  Effects& out_;
  WatchSink sink_ = [this](const WatchEvent& event) { fire(event); };
  std::array<int64_t, 5> fired_{};  // by EventType
};

}  // namespace

TxnResult FinalRequestProcessor::apply(const Txn& txn, Effects& out) {
  const TxnHeader& header = txn.header;
  const uint64_t mismatches = database_.digest_mismatches;
  WatchNotifier notifier(database_.tree, auth_, cnxns_, header.zxid, out);
  TxnResult result = database_.apply(txn, cnxns_.watches().empty() ? nullptr : &notifier);
  metrics_.add(Counter::kDigestMismatchesCount, static_cast<int64_t>(database_.digest_mismatches - mismatches));
  notifier.count_fired(metrics_);
  count_write(header.type, txn.body);
  if (header.zxid % 128 == 0 && config_.digest_enabled) {  // DataTree.DIGEST_LOG_INTERVAL and _LIMIT
    digest_log_.emplace_back(header.zxid, database_.tree.digest());
    if (digest_log_.size() > 1024) digest_log_.pop_front();
  }
  return result;
}

void FinalRequestProcessor::reply(ServerCnxn& c, const RequestHeader& header, KeeperCode err, TimePoint received,
                                  Now now, Effects& out, Percentile latency) {
  const Zxid zxid = database_.last_zxid();

  // frame := length:i32 xid:i32 zxid:i64 error:i32 body
  const size_t size = 16 + scratch_.size();
  Slice bytes = Slice::allocate(4 + size);
  Writer w(bytes.mutable_bytes());
  w.i32(static_cast<int32_t>(size));
  w.i32(header.xid);
  w.i64(zxid);
  w.i32(static_cast<int32_t>(err));
  w.raw(scratch_.bytes());

  // The rest, up to the send, only updates the statistics of the server and of the connection. `latency` selects the
  // metric, which differs for reads and writes. A response counts as stale if it took longer than the session timeout,
  // and is sent nevertheless. As in Apache, closeSession is never stale, and pings do not count as response bytes.
  const int64_t latency_ms = (now.mono.ns - received.ns) / 1'000'000;
  cnxns_.stats().latency.add(latency_ms);
  cnxns_.stats().responses.add(static_cast<int64_t>(size));
  metrics_.add(latency, latency_ms);
  const bool stale = config_.request_stale_latency_check && latency_ms > c.timeout_ms &&
                     static_cast<OpCode>(header.type) != OpCode::kCloseSession;
  if (stale) metrics_.add(Counter::kStaleReplies);
  if (header.xid != kXidPing) metrics_.add(Counter::kResponseBytes, static_cast<int64_t>(size));

  c.stats.latency.add(latency_ms);
  c.stats.last_latency_ms = latency_ms;
  c.stats.last_response_ms = now.mono.ns / 1'000'000;
  c.stats.last_op = stat_name(static_cast<OpCode>(header.type));
  c.stats.last_zxid = zxid;
  // Negative xids are reserved for special requests such as pings, and are not part of the client's numbering.
  if (header.xid >= 0) c.stats.last_cxid = header.xid;

  cnxns_.send(c, std::move(bytes), out);
}

void FinalRequestProcessor::reply_without_body(ServerCnxn& c, const RequestHeader& header, KeeperCode err,
                                               TimePoint received, Now now, Effects& out) {
  scratch_.clear();
  reply(c, header, err, received, now, out);
}

// Responds to the write `entry`, after its transaction `txn` has been committed and apply() has returned `result`. The
// response has no body for delete, for closeSession, and for a rejected write, which has an error transaction.
void FinalRequestProcessor::reply_to_write(ServerCnxn& c, const QueuedRequest& entry, const Txn& txn,
                                           const TxnResult& result, Now now, Effects& out) {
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
        // A reconfig is logged as a setData of /zookeeper/config. The response has the text of the new configuration.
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
          // A multi response has only two kinds of create result: create (the path) and create2 (the path and stat).
          if (type == OpCode::kCreateTtl || type == OpCode::kCreateContainer) type = OpCode::kCreate2;
          results.push_back({type, one.err, one.path, one.stat, {}, {}});
        }
        // The pipeline keeps the request's frame only if the multi may contain a create2.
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

// The pipeline calls this when the connection's earlier requests have been answered. Besides reads, it gets a completed
// sync, the closeSession of a local session (one that only this server knows), and requests that the pipeline has
// already rejected by setting `entry.error`.
void FinalRequestProcessor::reply_to_read(ServerCnxn& c, const QueuedRequest& entry, Now now, Effects& out) {
  if (entry.error == KeeperCode::kNoAuth || entry.error == KeeperCode::kInvalidAcl) {
    // This server has rejected a write without proposing it (enableEagerACLCheck). Apache responds with zxid 0 in this
    // case.
    return cnxns_.reply_header(c, {entry.header.xid, 0, static_cast<int32_t>(entry.error)}, out);
  }
  if (entry.error != KeeperCode::kOk) return reply_without_body(c, entry.header, entry.error, entry.received, now, out);

  if (static_cast<OpCode>(entry.header.type) == OpCode::kCloseSession) {  // of a local session
    reply_without_body(c, entry.header, KeeperCode::kOk, entry.received, now, out);
    sessions_.remove(c.session);
    return cnxns_.drop(c, out);
  }

  // A read adds a response and possibly watches, so both memory limits are checked first. True means that `c` is gone.
  if (drop_if_responses_too_large(c, out) || cnxns_.drop_if_too_many_watches(c, out)) return;
  Reader r(entry.frame);
  r.skip(kRequestHeaderBytes);
  scratch_.clear();

  // The session must be live and belong to this server (kHere).
  KeeperCode session = sessions_.check(c.session, SessionTracker::kHere);
  // This read has waited behind a write. A closeSession that the client sent after it does not affect it.
  if (session == KeeperCode::kSessionExpired && c.state == ServerCnxn::State::kClosing) session = KeeperCode::kOk;
  // The session has moved to another server, so this connection must not respond (ZOOKEEPER-710).
  if (session == KeeperCode::kSessionMoved) return cnxns_.drop(c, out);
  const auto op = static_cast<OpCode>(entry.header.type);
  const KeeperCode err = session == KeeperCode::kOk ? read(c, op, r, out) : session;
  // An error response has no body, except that a multiRead of writes gets an empty result list (see read_many).
  if (err != KeeperCode::kOk && op != OpCode::kMultiRead) scratch_.clear();

  // `round` counts bytes since the connection last had no outstanding request. drop_if_responses_too_large() reads it.
  c.round.responded += scratch_.size();
  reply(c, entry.header, err, entry.received, now, out);
}

// Decodes and executes one read. `r` is positioned after the request header. Each `break` means a malformed request.
KeeperCode FinalRequestProcessor::read(ServerCnxn& c, OpCode op, Reader& r, Effects& out) {
  jute::Encoder e(scratch_);
  const JuteLimits& limits = config_.jute;
  DataTree& tree = database_.tree;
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
      // The pipeline has already waited for the sync to complete. The response only echoes the path.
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
      // setWatches is the older form of setWatches2, without the two lists of persistent watches.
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
      // The mode is 0 for a persistent watch, and 1 for one that also covers all descendants.
      if (!jute::read(r, q, limits) || q.mode < 0 || q.mode > 1) break;
      cnxns_.watches().add_persistent(q.path, c.id, static_cast<AddWatchMode>(q.mode));
      // Apache responds with an ErrorResponse record whose code is 0.
      e.put(int32_t{0});
      return KeeperCode::kOk;
    }
    case OpCode::kCheckWatches:
    case OpCode::kRemoveWatches: {
      PathType q;
      // The type selects the watches: child (1), data (2), any (3), persistent (4) or persistent recursive (5).
      if (!jute::read(r, q, limits) || q.type < 1 || q.type > static_cast<int32_t>(WatcherType::kPersistentRecursive))
        break;
      const auto type = static_cast<WatcherType>(q.type);
      const bool found = op == OpCode::kCheckWatches ? cnxns_.watches().contains(q.path, type, c.id)
                                                     : cnxns_.watches().remove(q.path, type, c.id);
      // A change removes a one-time watch even if its event is withheld, so a missing watch would reveal the change.
      return found || is_read_protected(tree, tree.find(q.path), auth_, c) ? KeeperCode::kOk : KeeperCode::kNoWatcher;
    }
    case OpCode::kWhoAmI:
      return who_am_i(c);
    default:
      break;
  }
  return KeeperCode::kMarshallingError;
}

KeeperCode FinalRequestProcessor::read_ephemerals(const ServerCnxn& c, Reader& r) {
  std::optional<std::string> prefix;
  jute::Decoder(r, config_.jute).get(prefix);
  if (!r.ok()) return KeeperCode::kMarshallingError;
  std::vector<std::string> paths = database_.tree.ephemerals_of(c.session);
  const bool all = !prefix || prefix->find_first_not_of(" \t\r\n") == std::string::npos || *prefix == "/";
  if (!all) std::erase_if(paths, [&](const std::string& path) { return !path.starts_with(*prefix); });
  jute::Encoder(scratch_).put(paths);
  return KeeperCode::kOk;
}

KeeperCode FinalRequestProcessor::who_am_i(const ServerCnxn& c) {
  WhoAmIResponse response;
  Ids ids = c.auth;
  std::sort(ids.begin(), ids.end());  // Apache's order is unspecified; sort for stable output
  for (const Id& id : ids) response.client_info.push_back(Authenticator::client_info(id));
  jute::Encoder(scratch_).put(response);
  return KeeperCode::kOk;
}

// Executes exists, getData, getChildren or getChildren2, sets the one-time (kStandard) watch if the client asks for
// one, and appends the response to `body`. count_read() only feeds the metric of bytes read per top-level node.
KeeperCode FinalRequestProcessor::read_node(ServerCnxn& c, OpCode op, const PathRequest& q, Buffer& body) {
  DataTree& tree = database_.tree;
  jute::Encoder e(body);

  if (op == OpCode::kExists) {
    // As in Apache, only exists rejects a NUL. The other reads report NoNode for such a path.
    if (q.path.find('\0') != std::string::npos) return KeeperCode::kBadArguments;
    const Node* found = tree.find(q.path);
    // exists requires read permission since 3.8.4 (ZOOKEEPER-2590). A denied request sets no watch.
    if (found && !auth_.allowed(tree.acl_of(*found), kPermRead, c.auth)) return KeeperCode::kNoAuth;
    // Unlike the other reads, exists also sets its watch on a missing node, so that the client learns of its creation.
    if (q.watch) cnxns_.watches().data.add(q.path, c.id, WatchMode::kStandard);
    if (!found) return KeeperCode::kNoNode;
    e.put(tree.stat_of(*found));
    count_read(q.path, 0);
    return KeeperCode::kOk;
  }

  const Node* node = tree.find(q.path);
  if (!node) return KeeperCode::kNoNode;
  if (!auth_.allowed(tree.acl_of(*node), kPermRead, c.auth)) return KeeperCode::kNoAuth;
  if (q.watch)
    (op == OpCode::kGetData ? cnxns_.watches().data : cnxns_.watches().child).add(q.path, c.id, WatchMode::kStandard);

  if (op == OpCode::kGetData) {
    // The length -1 stands for null data, which differs from empty data.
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
  // The metric counts the names without their 4-byte length prefixes.
  count_read(q.path, body.size() - before - 4 * children.size());
  if (op == OpCode::kGetChildren2) e.put(tree.stat_of(*node));
  return KeeperCode::kOk;
}

KeeperCode FinalRequestProcessor::read_acl(const ServerCnxn& c, const std::string& path) {
  DataTree& tree = database_.tree;
  const Node* node = tree.find(path);
  if (!node) return KeeperCode::kNoNode;
  const IndexedAcl& stored = tree.acl_of(*node);
  if (!auth_.allowed(stored, kPermRead | kPermAdmin, c.auth)) return KeeperCode::kNoAuth;
  AclList acl = stored.entries();

  // A client without the admin permission must not see password hashes, so "user:hash" becomes "user:x".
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

// Executes a multiRead, a list of getData and getChildren operations that succeed or fail independently. Each result is
// a MultiHeader{type, done, error}, followed by the response body or the error code. MultiHeader{-1, true, -1} ends the
// list.
KeeperCode FinalRequestProcessor::read_many(ServerCnxn& c, Reader& r) {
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

    // Only reads decode to a PathRequest. Anything else is a write, which a multiRead must not contain. decode_multi()
    // rejects a mix of reads and writes, so no result precedes the end marker here. Apache also sends the empty list
    // with this error.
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

// Restores the watches of a client that has reconnected. `relative_zxid` is the last zxid that the client has seen. If
// a node has changed since then, the client gets the event now instead of a one-time watch.
void FinalRequestProcessor::set_watches(ServerCnxn& c, const SetWatches2& q, Effects& out) {
  DataTree& tree = database_.tree;
  const auto fire = [&](EventType type, const std::string& path) {
    // The zxid is -1 for an event that the client missed while it was disconnected.
    cnxns_.send_event(c, encode_watch_event(type, path, -1), out);
  };
  // A node that the client may not read counts as unchanged. Its watch is set, because the client may authenticate
  // later.
  const auto visible = [&](const Node* node) { return !is_read_protected(tree, node, auth_, c); };

  // The client has seen these nodes exist. mzxid is the zxid of the last change of a node's data.
  for (const std::string& path : q.data) {
    const Node* node = tree.find(path);
    if (!node) {
      fire(EventType::kNodeDeleted, path);
    } else if (tree.persisted_of(*node).mzxid > q.relative_zxid && visible(node)) {
      fire(EventType::kNodeDataChanged, path);
    } else {
      cnxns_.watches().data.add(path, c.id, WatchMode::kStandard);
    }
  }

  // The client has found these nodes missing, and waits for their creation.
  for (const std::string& path : q.exist) {
    if (const Node* node = tree.find(path); node && visible(node)) {
      fire(EventType::kNodeCreated, path);
    } else {
      cnxns_.watches().data.add(path, c.id, WatchMode::kStandard);
    }
  }

  // pzxid is the zxid of the last creation or deletion of a child.
  for (const std::string& path : q.child) {
    const Node* node = tree.find(path);
    if (!node) {
      fire(EventType::kNodeDeleted, path);
    } else if (tree.persisted_of(*node).pzxid > q.relative_zxid && visible(node)) {
      fire(EventType::kNodeChildrenChanged, path);
    } else {
      cnxns_.watches().child.add(path, c.id, WatchMode::kStandard);
    }
  }

  // Persistent watches are only set again, and missed changes are not reported.
  for (const std::string& path : q.persistent) cnxns_.watches().add_persistent(path, c.id, AddWatchMode::kPersistent);
  for (const std::string& path : q.persistent_recursive)
    cnxns_.watches().add_persistent(path, c.id, AddWatchMode::kPersistentRecursive);
}

void FinalRequestProcessor::expect_response(ServerCnxn& c, OpCode op, Reader& r, Effects& out) {
  const size_t body_bytes = r.remaining();
  c.round.expected += kResponseOverheadBytes + body_bytes + estimate_response_bytes(c, op, r, out);
  if (c.round.expected > kExpectedBytesMax) cnxns_.pause(c, out);
}

// Estimates the size of the response body for expect_response(), from the current tree and the connection's outstanding
// writes. Those writes are not in the tree yet and may enlarge the response. `c.round.written` is the size of the
// connection's writes since it was last idle, and `written_max` that of the largest. The result is 0 for a malformed
// request, and for responses so small that the caller's own allowance covers them.
// The waiting reads run in one step, so the estimate must also bound their time. A read that visits more nodes than it
// returns is therefore charged for those nodes.
size_t FinalRequestProcessor::estimate_response_bytes(ServerCnxn& c, OpCode op, Reader& r, Effects& out) {
  switch (op) {
    case OpCode::kGetData:
    case OpCode::kGetChildren:
    case OpCode::kGetChildren2: {
      PathRequest q;
      return jute::read(r, q, config_.jute) ? estimate_node_bytes(c, op, q.path) : 0;
    }
    case OpCode::kMultiRead: {
      const auto ops = decode_multi(r, config_.jute);
      if (!ops) return 0;
      size_t bytes = 0;
      for (const MultiOp& one : *ops) {
        const auto* q = std::get_if<PathRequest>(&one.request);
        // Above kExpectedBytesMax the caller pauses the connection anyway, so the exact sum is not needed.
        if (!q || bytes > kExpectedBytesMax) break;
        bytes += kResponseOverheadBytes + estimate_node_bytes(c, one.type, q->path);
      }
      return bytes;
    }
    case OpCode::kGetAcl:
    case OpCode::kGetEphemerals:
    case OpCode::kWhoAmI:
      // These requests are rare and have no side effects, so run them to measure the response.
      scratch_.clear();
      read(c, op, r, out);
      return scratch_.size() + c.round.written +
             (op == OpCode::kGetEphemerals ? kResponseOverheadBytes * database_.tree.ephemeral_count() : 0);
    case OpCode::kGetAllChildrenNumber:
      return kResponseOverheadBytes * database_.tree.node_count() + c.round.written;
    default:
      return 0;
  }
}

size_t FinalRequestProcessor::estimate_node_bytes(const ServerCnxn& c, OpCode op, std::string_view path) const {
  const DataTree& tree = database_.tree;
  const Node* node = tree.find(path);
  if (op == OpCode::kGetData) return std::max(node ? node->data().size() : 0, c.round.written_max);
  size_t bytes = c.round.written;
  if (node) tree.children_of(*node).for_each([&](const Node* child) { bytes += 4 + child->name().size(); });
  return bytes;
}

bool FinalRequestProcessor::drop_if_responses_too_large(ServerCnxn& c, Effects& out) {
  if (c.round.responded <= kResponseBytesMax) return false;
  log_.warn("Closing a connection from /{}: the responses to its queued reads exceed {} bytes; pipeline fewer requests",
            c.stats.ip, kResponseBytesMax);
  cnxns_.drop(c, out);
  return true;
}

void FinalRequestProcessor::count_read(std::string_view path, size_t bytes) {
  constexpr size_t kStatBytes = 68;  // DataTree.STAT_OVERHEAD_BYTES
  const std::string_view space = top_namespace(path);
  if (!space.empty()) {
    metrics_.add(BasicSet::kReadPerNamespace, space, static_cast<int64_t>(path.size() + bytes + kStatBytes));
  }
}

// Adds an applied transaction to the metric of bytes written per namespace. The namespace is the first component of the
// path, so the root has none. `type` is the transaction's opcode.
void FinalRequestProcessor::count_write(int32_t type, const TxnBody& body) {
  const auto add = [&](std::string_view path, size_t bytes) {
    const std::string_view space = top_namespace(path);
    if (!space.empty()) metrics_.add(BasicSet::kWritePerNamespace, space, static_cast<int64_t>(path.size() + bytes));
  };
  const auto size_of = [](const NullableBytes& data) { return data ? data->bytes().size() : 0; };
  std::visit(
      [&](const auto& txn) {
        using T = std::decay_t<decltype(txn)>;
        // The transactions with a path and data are setData, reconfig and the creates.
        if constexpr (requires {
                        txn.data;
                        txn.path;
                      }) {
          add(txn.path, size_of(txn.data));
        } else if constexpr (std::is_same_v<T, DeleteTxn>) {
          add(txn.path, 0);
        } else if constexpr (std::is_same_v<T, CloseSessionTxn>) {
          // These are the ephemeral nodes that are deleted with the session.
          for (const std::string& path : txn.paths) add(path, 0);
        } else if constexpr (std::is_same_v<T, MultiTxn>) {
          // This check is only defensive: no other opcode has a MultiTxn body.
          if (static_cast<OpCode>(type) != OpCode::kMulti) return;
          // A multi with an error in it has changed nothing. Otherwise its operations, which are stored in serialized
          // form, are decoded and counted one by one.
          const bool failed = std::any_of(txn.txns.begin(), txn.txns.end(), [](const SubTxn& one) {
            return static_cast<OpCode>(one.type) == OpCode::kError;
          });
          for (const SubTxn& one : txn.txns) {
            if (failed || !one.data) continue;
            Reader r(*one.data);
            if (const auto sub = decode_txn_body(one.type, r)) count_write(one.type, *sub);
          }
        }
      },
      body);
}

}  // namespace kz::zk
