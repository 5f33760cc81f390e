#include "core/zk/pipeline/pipeline.h"

#include <algorithm>

#include "core/text/escape.h"
#include "core/zk/monitoring/monitor.h"
#include "core/zk/protocol/multi.h"

namespace kz::zk {
namespace {

constexpr RequestHeader kCreateSessionHeader{0, static_cast<int32_t>(OpCode::kCreateSession)};

// As in Request.isValid. createSession and deleteContainer are internal, so they are invalid from a client. So is
// check outside a multi (since 3.9.3).
enum class OpKind : uint8_t { kRead, kWrite, kInvalid };

OpKind kind_of(OpCode op) {
  switch (op) {
    case OpCode::kCreate:
    case OpCode::kCreate2:
    case OpCode::kCreateTtl:
    case OpCode::kCreateContainer:
    case OpCode::kDelete:
    case OpCode::kSetData:
    case OpCode::kSetAcl:
    case OpCode::kReconfig:
    case OpCode::kMulti:
    case OpCode::kCloseSession:
      return OpKind::kWrite;
    case OpCode::kExists:
    case OpCode::kGetData:
    case OpCode::kGetAcl:
    case OpCode::kGetChildren:
    case OpCode::kGetChildren2:
    case OpCode::kGetAllChildrenNumber:
    case OpCode::kGetEphemerals:
    case OpCode::kMultiRead:
    case OpCode::kSetWatches:
    case OpCode::kSetWatches2:
    case OpCode::kCheckWatches:
    case OpCode::kRemoveWatches:
    case OpCode::kAddWatch:
    case OpCode::kWhoAmI:
    case OpCode::kSync:
      return OpKind::kRead;
    default:
      return OpKind::kInvalid;
  }
}

SessionTracker::Role role_of(const ZooConfig& config, const Broadcast& broadcast) {
  if (!broadcast.assigns_zxids()) return SessionTracker::Role::kLearner;
  return config.wants_quorum() ? SessionTracker::Role::kLeader : SessionTracker::Role::kStandalone;
}

bool creates_ephemeral(int32_t flags) {
  const auto mode = static_cast<CreateMode>(flags);
  return mode == CreateMode::kEphemeral || mode == CreateMode::kEphemeralSequential;
}

}  // namespace

Pipeline::Pipeline(const ZooConfig& config, ServerId server_id, Database& database, Broadcast& broadcast,
                   Metrics& metrics, Now now)
    : config_(config),
      server_id_(server_id),
      database_(database),
      broadcast_(broadcast),
      metrics_(metrics),
      // Apache's standalone server generates session ids with server id 1, regardless of myid.
      sessions_(config.wants_quorum() ? server_id : 1, config.tick_time_ms, now, role_of(config, broadcast),
                config.local_sessions_enabled),
      connection_throttle_(config, static_cast<uint64_t>(now.wall_ms), now.mono),
      started_(now.mono),
      next_container_check_(now.mono + ms(config.container_check_interval_ms)) {}

void Pipeline::start(Now now, Effects&) {
  for (const auto& [session, timeout_ms] : database_.sessions) sessions_.track(session, timeout_ms, now);
  database_.delete_orphaned_ephemerals();
  database_.warn_of_missing_acls();
}

void Pipeline::set_read_only() {
  read_only_ = true;
  mode_ = "read-only";
}

// ---- requests ----

void Pipeline::on_closed(ConnId conn, Now, Effects&) {
  ServerCnxn* c = cnxns_.find(conn);
  if (!c) return;
  metrics_.add(Counter::kConnectionDropCount);
  throttler_.on_closed(*c);
  cnxns_.forget(*c);
}

void Pipeline::on_frame(ConnId conn, Slice frame, Now now, Effects& out) {
  ServerCnxn* c = cnxns_.find(conn);
  if (!c) return;
  ++cnxns_.stats().packets_received;
  metrics_.add(Counter::kBytesReceivedCount, 4 + static_cast<int64_t>(frame.size()));
  ++c->stats.received;
  c->touched = now.mono;

  if (c->state == ServerCnxn::State::kClosing) return;  // ignore requests after closeSession

  if (c->authenticating()) return c->early.push_back(std::move(frame));

  if (c->state == ServerCnxn::State::kNew) {
    connect(*c, frame, now, out);
  } else {
    if (c->idle()) c->round = {};
    request(*c, frame, now, out);
  }
  release_throttled(now, out);
}

void Pipeline::on_alive(ConnId conn, Now now, Effects&) {
  ServerCnxn* c = cnxns_.find(conn);
  if (c && c->state == ServerCnxn::State::kOpen && touch_session(*c, now)) c->touched = now.mono;
}

void Pipeline::on_gssapi_step(ConnId conn, sasl::GssapiStep step, Now now, Effects& out) {
  ServerCnxn* c = cnxns_.find(conn);
  if (!c || !c->gssapi_xid) return;
  authentication_.on_gssapi_step(*c, std::move(step), out);
  process_early(conn, now, out);
}

// Processes the requests that arrived although the connection was paused, and resumes it. Any of them may close it.
void Pipeline::process_early(ConnId conn, Now now, Effects& out) {
  for (ServerCnxn* c = cnxns_.find(conn); c && c->state == ServerCnxn::State::kOpen; c = cnxns_.find(conn)) {
    if (c->early.empty() || c->authenticating()) return cnxns_.resume_if_room(*c, out);
    const Slice frame = std::move(c->early.front());
    c->early.erase(c->early.begin());
    request(*c, frame, now, out);
  }
}

// Admits one request of an established session. Authentication packets are answered here. Any other request goes to
// process(), either at once or, if the throttler holds it, later from release_throttled(). drop() closes the connection
// and destroys `c`.
void Pipeline::request(ServerCnxn& c, const Slice& frame, Now now, Effects& out) {
  Reader r(frame);
  RequestHeader header;
  if (!jute::read(r, header)) {
    log_.warn("Closing a connection from /{}: incomplete request header", c.stats.ip);
    return cnxns_.drop(c, out);
  }

  const auto op = static_cast<OpCode>(header.type);
  const bool throttled = throttler_.must_throttle();
  if (op == OpCode::kAuth || op == OpCode::kSasl || throttled) touch_session(c, now);
  if (op == OpCode::kAuth) return authentication_.on_auth_packet(c, header, r, out);
  if (op == OpCode::kSasl) return authentication_.on_sasl_packet(c, header, r, out);

  // Authentication packets were handled above. Every other request needs one of the schemes in enforce.auth.schemes.
  if (!auth_.enforced_schemes_met(c.auth)) {
    cnxns_.reply_header(c, {header.xid, 0, static_cast<int32_t>(KeeperCode::kSessionClosedRequireSaslAuth)}, out);
    return cnxns_.drop(c, out);
  }

  // Every request takes this form, whether or not it has to wait. admit_size() replaces the 0 in `large_bytes`,
  // and fails if the large requests in progress would together exceed largeRequestMaxBytes.
  ThrottledRequest held{c.id, header, frame, now.mono, 0};
  if (!throttler_.admit_size(held)) {
    log_.warn("Closing a connection from /{}: too many large requests", c.stats.ip);
    metrics_.add(Counter::kLargeRequestsRejected);
    return cnxns_.drop(c, out);
  }

  // `round` counts bytes since the connection was last idle. The sizes of its writes go into the estimate below,
  // because a waiting read may return what they wrote.
  const OpKind kind = kind_of(op);
  if (kind == OpKind::kWrite) {
    c.round.written += r.remaining();
    c.round.written_max = std::max(c.round.written_max, r.remaining());
  }

  // A request has to wait if the server is throttling, or if it is a read behind a write of its connection. The size of
  // its response is reserved now, so that a client cannot queue an unlimited amount of output.
  if (throttled || (kind == OpKind::kRead && !c.queue.empty())) final_.expect_response(c, op, r, out);
  if (throttled) return throttler_.hold(c, std::move(held));
  process(c, held, now, out);
}

// Executes a request that the throttler has let through. `c.queue` holds the connection's unanswered requests in order.
// An entry with `write` set waits for a commit or a sync, and blocks the entries behind it.
// assigns_zxids() is true on a leader or standalone server, and false on a learner (a follower or observer). A local
// session (localSessionsEnabled) is known only to this server. A global one is created by a transaction.
void Pipeline::process(ServerCnxn& c, const ThrottledRequest& held, Now now, Effects& out) {
  const RequestHeader& header = held.header;
  const auto op = static_cast<OpCode>(header.type);
  // The session has expired. The connection is closed when the closeSession transaction is applied.
  if (!touch_session(c, now)) return;

  if (broadcast_.assigns_zxids()) metrics_.add(Counter::kPrepProcessorRequestQueued);
  const bool local = sessions_.is_local(c.session);

  if (op == OpCode::kPing) {
    return final_.reply_without_body(c, {kXidPing, header.type}, KeeperCode::kOk, held.received, now, out);
  }

  QueuedRequest entry{.header = header,
                      .frame = held.frame,
                      .received = held.received,
                      .large_bytes = held.large_bytes,
                      .frame_bytes = std::ssize(held.frame.bytes())};
  // Responds without a transaction, after the connection's earlier requests.
  const auto in_order = [&] {
    if (!c.queue.empty()) return cnxns_.enqueue(c, std::move(entry), out);
    final_.reply_to_read(c, entry, now, out);
  };
  // A request that has waited in the throttler for longer than throttled_op_wait_time fails without being executed.
  if (held.late && kind_of(op) != OpKind::kInvalid) {
    entry.error = KeeperCode::kThrottledOp;
    return in_order();
  }

  switch (kind_of(op)) {
    case OpKind::kInvalid:
      log_.warn("Received packet at server of unknown type {} from /{}", header.type, c.stats.ip);
      cnxns_.reply_header(c, {header.xid, -1, static_cast<int32_t>(KeeperCode::kUnimplemented)}, out);
      return cnxns_.drop(c, out);
    case OpKind::kWrite: {
      if (op == OpCode::kCloseSession) {
        c.state = ServerCnxn::State::kClosing;
        // Closing a local session needs no transaction. It only waits for the earlier requests.
        if (local) return in_order();
      }

      if (read_only_) {
        return final_.reply_without_body(c, header, KeeperCode::kNotReadOnly, held.received, now, out);
      }

      const Slice body = held.frame.sub(kRequestHeaderBytes);
      // With enableEagerACLCheck, a server of an ensemble rejects a forbidden write itself, which saves a proposal.
      if (config_.eager_acl_check && config_.wants_quorum()) {
        entry.error = prep_.eager_acl_check(op, body, c.auth);
        if (entry.error != KeeperCode::kOk) return in_order();
      }

      // An ephemeral node needs a global session. If upgrading is disabled, the write is still sent, as in Apache.
      // The leader rejects it, and apply() responds with the error that is set here. A multi keeps the leader's error
      // in its results.
      if (local && needs_global_session(op, body)) {
        if (config_.local_sessions_upgrading_enabled) {
          upgrade_session(c.session, c.auth, c.timeout_ms, now, out);
        } else {
          entry.error = KeeperCode::kEphemeralOnLocalSession;
        }
      }

      // The response to a write is built from its transaction, so the queue need not keep the frame. The exception is a
      // create2 inside a multi: it is logged as create, and only the request shows that its result needs a stat.
      entry.write = true;
      if (op != OpCode::kMulti || !may_contain_create2(body.bytes())) entry.frame = {};
      cnxns_.enqueue(c, std::move(entry), out);
      audit_.on_request(c.session, header.xid, op, body, c.auth, c.stats.ip);
      return write(c.id, c.session, c.auth, header, body, now, out);
    }
    case OpKind::kRead: {
      if (read_only_ && op == OpCode::kSync) {
        return final_.reply_without_body(c, header, KeeperCode::kNotReadOnly, held.received, now, out);
      }

      // A sync is queued like a write, so that its response keeps its position among the writes. on_synced() responds
      // to it. broadcast_.sync() returns true if there is nothing to wait for, as on a standalone server.
      entry.write = op == OpCode::kSync && !broadcast_.sync(c.session, header.xid, out);
      if (entry.write) return cnxns_.enqueue(c, std::move(entry), out);
      // The read runs immediately unless the connection has outstanding requests.
      return in_order();
    }
  }
}

void Pipeline::release_throttled(Now now, Effects& out) {
  while (const auto held = throttler_.release(now, out)) {
    if (ServerCnxn* c = cnxns_.find(held->conn)) {
      process(*c, *held, now, out);
      if (cnxns_.find(held->conn)) cnxns_.resume_if_room(*c, out);
    } else {
      process_orphan(*held, now, out);
    }
  }
}

// Runs a throttled write whose client has closed the connection (see RequestThrottler::on_closed). No response is sent.
void Pipeline::process_orphan(const ThrottledRequest& held, Now now, Effects& out) {
  const Orphan& from = *held.orphan;
  const auto op = static_cast<OpCode>(held.header.type);
  const Slice body = held.frame.sub(kRequestHeaderBytes);
  if (kind_of(op) != OpKind::kWrite || read_only_ || !sessions_.touch(from.session, from.timeout_ms, now)) return;
  if (sessions_.is_local(from.session)) {
    if (op == OpCode::kCloseSession) return sessions_.remove(from.session);
    if (needs_global_session(op, body)) {
      if (!config_.local_sessions_upgrading_enabled) return;  // the leader would reject the write
      upgrade_session(from.session, from.auth, from.timeout_ms, now, out);
    }
  }
  audit_.on_request(from.session, held.header.xid, op, body, from.auth, from.ip);
  write(0, from.session, from.auth, held.header, body, now, out);

  // If the client has reconnected, the requests of its new connection are still in the throttler, behind this one.
  if (ServerCnxn* c = cnxns_.of_session(from.session)) await_earlier_writes(*c, out);
}

void Pipeline::write(ConnId conn, SessionId session, const Ids& ids, const RequestHeader& header, const Slice& body,
                     Now now, Effects& out) {
  const auto op = static_cast<OpCode>(header.type);
  if (broadcast_.assigns_zxids()) {
    return propose({session, header.xid, op, body, &ids, SessionTracker::kHere}, conn, now, out);
  }
  broadcast_.forward({session, header.xid, op, body, ids, 0}, out);
}

void Pipeline::propose(const PrepRequest& request, ConnId conn, Now now, Effects& out) {
  KZ_ASSERT_MSG(pending_.empty() || pending_.back().txn.header.zxid == prep_.last_zxid(),
                "every prepared transaction is queued in zxid order");
  const size_t outstanding = prep_.delta().size();
  Proposal proposal = prep_.prepare(request, now.wall_ms);
  metrics_.add(Counter::kOutstandingChangesQueued,
               static_cast<int64_t>(prep_.delta().size()) - static_cast<int64_t>(outstanding));
  broadcast_.propose(proposal, out);
  pending_.push_back({std::move(proposal.txn), conn});
}

void Pipeline::on_forwarded(const ForwardedRequest& request, Now now, Effects& out) {
  if (request.type == OpCode::kCreateSession) {
    Reader r(request.body);
    sessions_.track(request.session, r.i32(), now);
    sessions_.set_owner(request.session, request.owner);
  }
  metrics_.add(Counter::kPrepProcessorRequestQueued);
  propose({request.session, request.cxid, request.type, request.body, &request.auth, request.owner}, 0, now, out);
}

// ---- commits ----

void Pipeline::on_committed(Zxid zxid, Now now, Effects& out) {
  int64_t applied = 0;
  while (!pending_.empty() && pending_.front().txn.header.zxid <= zxid) {
    ++applied;
    Pending pending = std::move(pending_.front());
    pending_.pop_front();
    apply(pending, now, out);
    if (ServerCnxn* c = pending.resumed == 0 ? nullptr : cnxns_.find(pending.resumed)) complete_request(*c, now, out);
  }
  if (ensemble_ && applied > 0) {
    metrics_.add(Basic::kCommitCommitProcReqQueued, applied);
    metrics_.add(Basic::kWriteCommitProcIssued, applied);
  }
  release_throttled(now, out);
}

void Pipeline::on_committed_txn(const Txn& txn, Now now, Effects& out) {
  // The transaction does not name a connection. It belongs to the connection of its session if that connection waits
  // for the session, or if the first request in its queue is a write with the same xid.
  const auto type = static_cast<OpCode>(txn.header.type);
  const ServerCnxn* c = cnxns_.of_session(txn.header.client_id);
  const auto own_write = [&] {
    if (c->queue.empty() || !c->queue.front().write || c->queue.front().header.xid != txn.header.cxid) return false;
    const auto requested = static_cast<OpCode>(c->queue.front().header.type);
    if (requested == OpCode::kSync) return false;  // the transaction is from an earlier connection
    // A session expiration is not a client request, even if its cxid matches.
    const bool closes = requested == OpCode::kCloseSession;
    return type == OpCode::kError || closes == (type == OpCode::kCloseSession);
  };

  // Nobody waits for the createSession that upgrades a local session.
  const bool awaited = c && (type == OpCode::kCreateSession ? c->state == ServerCnxn::State::kConnecting : own_write());
  Pending pending{txn, awaited ? c->id : 0};
  apply(pending, now, out);
  release_throttled(now, out);
}

// Applies one committed transaction to the tree, and responds if a client of this server waits for it. While it serves
// clients, every server does this for every transaction, in zxid order: a leader or standalone server from
// on_committed(), and a learner from on_committed_txn(). `header.client_id` is the id of the session.
void Pipeline::apply(Pending& pending, Now now, Effects& out) {
  const TxnHeader& header = pending.txn.header;
  // The audit log names the ephemeral nodes that are deleted with a session, so they are listed before they are gone.
  std::vector<std::string> ephemerals;
  if (audit_.enabled() && static_cast<OpCode>(header.type) == OpCode::kCloseSession) {
    ephemerals = database_.tree.ephemerals_of(header.client_id);
  }

  TxnResult result = final_.apply(pending.txn, out);
  if (audit_.enabled()) audit_.applied(pending.txn, result, ephemerals);
  if (ensemble_) metrics_.add(Counter::kRequestCommitQueued);

  // Prep validates writes against the tree plus its delta, the changes that are proposed and not yet applied. The
  // changes of this transaction are now in the tree, so they leave the delta.
  const size_t outstanding = prep_.delta().size();
  prep_.applied(header.zxid);
  metrics_.add(Counter::kOutstandingChangesRemoved,
               static_cast<int64_t>(outstanding) - static_cast<int64_t>(prep_.delta().size()));
  if (now.wall_ms >= header.time_ms) metrics_.add(Percentile::kPropagationLatency, now.wall_ms - header.time_ms);

  const auto type = static_cast<OpCode>(header.type);
  ServerCnxn* c = pending.conn == 0 ? nullptr : cnxns_.find(pending.conn);

  // The client of a new session waits for the connect response. It has no request in its queue.
  if (type == OpCode::kCreateSession) {
    // Track sessions created on other servers, because their clients may reconnect here.
    if (const auto* created = std::get_if<CreateSessionTxn>(&pending.txn.body); created && !broadcast_.assigns_zxids())
      sessions_.track(header.client_id, created->timeout_ms, now);
    if (c) {
      const int64_t latency_ms = (now.mono - c->touched).count() / 1'000'000;
      cnxns_.stats().latency.add(latency_ms);
      c->stats.latency.add(latency_ms);
      metrics_.add(Percentile::kUpdateLatency, latency_ms);
      finish_session(*c, SessionValidity::kValid, now, out);
    }
    return;
  }

  if (type == OpCode::kCloseSession) {
    sessions_.remove(header.client_id);
    // If no client waits for this transaction, the session has expired, and its connection is closed.
    if (ServerCnxn* expired = cnxns_.of_session(header.client_id); expired && !c) return cnxns_.drop(*expired, out);
  }

  if (!c) return;
  // Writes commit in the order of their arrival, so this one is the first in the connection's queue.
  KZ_ASSERT(!c->queue.empty() && c->queue.front().write);
  const QueuedRequest& entry = c->queue.front();
  // process() sets `entry.error` for an ephemeral create on a local session. It replaces the leader's error code.
  if (type == OpCode::kError && entry.error != KeeperCode::kOk) result.err = entry.error;

  if (ensemble_) {
    metrics_.add(Basic::kRequestsInSessionQueue, static_cast<int64_t>(c->queue.size()));
    metrics_.add(Percentile::kWriteCommitprocTimeMs, (now.mono.ns - entry.received.ns) / 1'000'000);
  }

  // If the client has resumed its session on another server, this connection is closed without a response.
  const KeeperCode err = type == OpCode::kError ? result.err : KeeperCode::kOk;
  const bool moved = err == KeeperCode::kSessionMoved ||
                     std::any_of(result.multi.begin(), result.multi.end(),
                                 [](const TxnResult& one) { return one.err == KeeperCode::kSessionMoved; });
  if (moved) return cnxns_.drop(*c, out);

  final_.reply_to_write(*c, entry, pending.txn, result, now, out);
  if (static_cast<OpCode>(entry.header.type) == OpCode::kCloseSession) return cnxns_.drop(*c, out);
  complete_request(*c, now, out);
}

void Pipeline::complete_request(ServerCnxn& c, Now now, Effects& out) {
  const ConnId conn = c.id;
  cnxns_.dequeue(c);
  int64_t reads = 0;
  for (; !c.queue.empty() && !c.queue.front().write; ++reads) {
    const QueuedRequest entry = cnxns_.dequeue(c);
    if (ensemble_) metrics_.add(Percentile::kReadCommitprocTimeMs, (now.mono.ns - entry.received.ns) / 1'000'000);
    final_.reply_to_read(c, entry, now, out);
    if (!cnxns_.find(conn)) return;
  }

  if (ensemble_) {
    metrics_.add(Basic::kReadsAfterWriteInSessionQueue, reads);
    metrics_.add(Basic::kReadsIssuedFromSessionQueue, reads);
  }
  cnxns_.resume_if_room(c, out);
}

void Pipeline::on_synced(SessionId session, int32_t cxid, Now now, Effects& out) {
  ServerCnxn* c = cnxns_.of_session(session);
  if (!c || c->queue.empty()) return;
  // The sync may be one of an earlier connection of the session, and the client may have used its xid again since.
  const RequestHeader& first = c->queue.front().header;
  if (first.xid != cxid || static_cast<OpCode>(first.type) != OpCode::kSync) return;
  // A leader sends no sync for its barrier, so this is a client's. on_committed() removes that barrier.
  if (c->queue.front().barrier && broadcast_.assigns_zxids()) return;

  const ConnId conn = c->id;
  const QueuedRequest entry = std::move(c->queue.front());
  if (!entry.barrier) final_.reply_to_read(*c, entry, now, out);
  if (!cnxns_.find(conn)) return;
  complete_request(*c, now, out);
  release_throttled(now, out);
}

// ---- sessions ----

bool Pipeline::touch_session(const ServerCnxn& c, Now now) {
  if (!sessions_.touch(c.session, c.timeout_ms, now)) return false;
  // A learner reports its active sessions to the leader (take_touched), because only the leader expires global
  // sessions.
  if (!broadcast_.assigns_zxids() && !sessions_.is_local(c.session)) touched_[c.session] = c.timeout_ms;
  return true;
}

// Handles the first frame of a connection. A session id of 0 asks for a new session, and any other id resumes one.
// Where this function closes the connection without a response, the client can try another server.
void Pipeline::connect(ServerCnxn& c, const Slice& frame, Now now, Effects& out) {
  const auto request = decode_connect_request(frame);
  if (!request) {
    log_.warn("Closing a connection from /{}: invalid connect request", c.stats.ip);
    return cnxns_.drop(c, out);
  }

  // A new session is either local, which means that only this server knows it and that it needs no transaction, or
  // global. The connection throttle limits the rate of connect requests, and can charge each kind differently.
  const bool local =
      read_only_ || (config_.local_sessions_enabled && sessions_.role() != SessionTracker::Role::kStandalone);
  using Kind = ConnectionThrottle::Session;
  // As in Apache, the charge depends on localSessionsEnabled, even where `local` differs from that setting.
  const Kind kind = request->session_id != 0         ? Kind::kRenewed
                    : config_.local_sessions_enabled ? Kind::kLocal
                                                     : Kind::kGlobal;
  if (!connection_throttle_.admit(kind, now.mono)) {
    log_.debug("Refusing session request of /{}: connection throttle", c.stats.ip);
    metrics_.add(Counter::kConnectionRejected);
    return cnxns_.drop(c, out);
  }
  metrics_.add(Basic::kConnectionTokenDeficit, connection_throttle_.deficit());
  metrics_.add(Counter::kConnectionRequestCount);

  // The request's readOnly field says whether the client accepts a read-only server. Old clients do not send it, and
  // their response must not have it either.
  c.old_client = !request->read_only.has_value();
  if (read_only_ && !request->read_only.value_or(false)) {
    log_.info("Refusing session request for not-read-only client /{}:{}", c.stats.ip, c.stats.port);
    return cnxns_.drop(c, out);
  }

  // A client must never see an older state than it has seen on another server.
  if (request->last_zxid_seen > database_.last_zxid()) {
    log_.info(
        "Refusing session request for client /{}:{} as it has seen zxid 0x{:x} our last zxid is 0x{:x} client must try "
        "another server",
        c.stats.ip, c.stats.port, static_cast<uint64_t>(request->last_zxid_seen),
        static_cast<uint64_t>(database_.last_zxid()));
    return cnxns_.drop(c, out);
  }

  c.timeout_ms = std::clamp(request->timeout_ms, config_.min_session_timeout_ms, config_.max_session_timeout_ms);
  c.state = ServerCnxn::State::kConnecting;
  // Java's Netty client sends all its waiting requests without awaiting the response. They stay in the socket.
  cnxns_.pause(c, out);
  if (request->session_id != 0) return resume_session(c, *request, now, out);

  c.session = local ? sessions_.create_local(c.timeout_ms, now) : sessions_.create(c.timeout_ms, now);
  // The owner is the server through which the session may send requests, and kHere stands for this one.
  sessions_.set_owner(c.session, SessionTracker::kHere);
  cnxns_.bind_session(c, out);
  // A global session is valid only when its createSession transaction is committed; apply() then responds.
  if (local) return finish_session(c, SessionValidity::kValid, now, out);
  write(c.id, c.session, c.auth, kCreateSessionHeader, jute::encode(c.timeout_ms), now, out);
}

// Attaches a reconnecting client to its existing session. finish_session() sends the connect response.
void Pipeline::resume_session(ServerCnxn& c, const ConnectRequest& request, Now now, Effects& out) {
  // Without a quorum, the server cannot know whether a global session is still valid, so it sends no response.
  // Unlike Apache, it treats an unknown session the same way, instead of reporting it as expired.
  if (read_only_ && !sessions_.is_local(request.session_id)) {
    log_.info("Refusing global session reconnection in RO mode /{}:{}", c.stats.ip, c.stats.port);
    return cnxns_.drop(c, out);
  }

  // Passwords are not stored. Every server derives the same one from the session id.
  const SessionPassword expected = session_password(request.session_id);
  const Bytes given = request.password ? request.password->bytes() : Bytes{};
  c.session = request.session_id;
  if (!std::equal(given.begin(), given.end(), expected.begin(), expected.end())) {
    log_.warn("Incorrect password from /{}:{} for session 0x{:x}", c.stats.ip, c.stats.port,
              static_cast<uint64_t>(c.session));
    return finish_session(c, SessionValidity::kExpired, now, out);
  }

  // This closes the session's previous connection to this server, so it must follow the password check.
  cnxns_.bind_session(c, out);
  metrics_.add(Counter::kConnectionRevalidateCount);

  // A learner must ask the leader whether a global session is still valid, and continues in on_revalidated().
  const bool decided_here =
      read_only_ || sessions_.is_local(c.session) || broadcast_.revalidate(c.session, c.timeout_ms, out);
  if (!read_only_) await_earlier_writes(c, out);
  if (decided_here) {
    // touch() fails if the session is unknown or closing. Once this server (kHere) owns the session, a leader rejects
    // the writes that still arrive through the previous server with SessionMoved.
    const bool valid = sessions_.touch(c.session, c.timeout_ms, now);
    if (valid) sessions_.set_owner(c.session, SessionTracker::kHere);
    finish_session(c, valid ? SessionValidity::kValid : SessionValidity::kExpired, now, out);
  }
}

// Queues a barrier that stays until this server has applied the writes of the session's earlier connections. A client
// reads to learn whether such a write took place, so the read must not overtake it. The barrier also keeps a learner
// from taking its result for that of a new write with the same xid: kazoo restarts its xids on each connection.
// The connect response and pings do not wait, so slow commits cannot cost the client its session.
void Pipeline::await_earlier_writes(ServerCnxn& c, Effects& out) {
  // This xid is negative and specific to the connection, so that no earlier sync of the session removes the barrier.
  const auto xid = static_cast<int32_t>(static_cast<uint32_t>(c.id) | 0x8000'0000);

  if (broadcast_.assigns_zxids()) {
    const auto last = std::find_if(pending_.rbegin(), pending_.rend(),
                                   [&](const Pending& one) { return one.txn.header.client_id == c.session; });
    if (last == pending_.rend()) return;
    last->resumed = c.id;
  } else {
    // A learner needs a sync, because it does not know what other servers have forwarded. The sync follows the
    // revalidation, after which the leader rejects their writes with SessionMoved. As in Apache, it cannot tell an
    // observer master from its observers, so a late write through one of those can still follow the sync.
    if (broadcast_.sync(c.session, xid, out)) return;
  }
  cnxns_.enqueue(c, {.header = {xid, static_cast<int32_t>(OpCode::kSync)}, .write = true, .barrier = true}, out);
}

void Pipeline::on_revalidated(SessionId session, bool valid, Now now, Effects& out) {
  ServerCnxn* c = cnxns_.of_session(session);
  if (!c || c->state != ServerCnxn::State::kConnecting) return;
  if (valid) sessions_.track(session, c->timeout_ms, now);
  finish_session(*c, valid ? SessionValidity::kValid : SessionValidity::kExpired, now, out);
}

void Pipeline::finish_session(ServerCnxn& c, SessionValidity validity, Now now, Effects& out) {
  const bool valid = validity == SessionValidity::kValid;
  ConnectResponse response;
  const SessionPassword password = valid ? session_password(c.session) : SessionPassword{};
  response.password = Slice::copy_of(Bytes(password));
  if (valid) {
    response.timeout_ms = c.timeout_ms;
    response.session_id = c.session;
  }
  if (!c.old_client) response.read_only = read_only_;
  cnxns_.send(c, encode_connect_response(response), out);

  if (!valid) {
    log_.info("Invalid session 0x{:x} for client /{}:{}, probably expired", static_cast<uint64_t>(c.session),
              c.stats.ip, c.stats.port);
    return cnxns_.drop(c, out);
  }

  c.state = ServerCnxn::State::kOpen;
  c.stats.session = c.session;
  c.stats.timeout_ms = c.timeout_ms;
  c.stats.last_op = "SESS";
  c.stats.last_response_ms = now.mono.ns / 1'000'000;
  process_early(c.id, now, out);
}

// Only a global session can own ephemeral nodes.
bool Pipeline::needs_global_session(OpCode op, const Slice& body) const {
  Reader r(body);
  if (op == OpCode::kCreate || op == OpCode::kCreate2) {
    CreateRequest request;
    return jute::read(r, request, config_.jute) && creates_ephemeral(request.flags);
  }
  if (op != OpCode::kMulti) return false;
  const auto ops = decode_multi(r, config_.jute);
  return ops && std::any_of(ops->begin(), ops->end(), [](const MultiOp& one) {
           const auto* request = std::get_if<CreateRequest>(&one.request);
           return request && creates_ephemeral(request->flags);
         });
}

void Pipeline::upgrade_session(SessionId session, const Ids& ids, int32_t timeout_ms, Now now, Effects& out) {
  log_.info("Upgrading session 0x{:x}", static_cast<uint64_t>(session));
  sessions_.upgrade(session);
  write(0, session, ids, kCreateSessionHeader, jute::encode(timeout_ms), now, out);
}

std::vector<std::pair<SessionId, int32_t>> Pipeline::take_touched() {
  std::vector<std::pair<SessionId, int32_t>> out(touched_.begin(), touched_.end());
  touched_.clear();
  return out;
}

void Pipeline::expire_sessions(Now now, Effects& out) {
  for (const SessionId session : sessions_.expire(now)) {
    log_.info("Expiring session 0x{:x}, timeout of {}ms exceeded", static_cast<uint64_t>(session),
              sessions_.timeout_ms(session));
    metrics_.add(Counter::kStaleSessionsExpired);
    if (!sessions_.is_local(session)) {
      propose({session, 0, OpCode::kCloseSession, {}, nullptr, 0}, 0, now, out);
      continue;
    }
    sessions_.remove(session);
    if (ServerCnxn* c = cnxns_.of_session(session)) cnxns_.drop(*c, out);
  }
}

void Pipeline::on_tick(Now now, Effects& out) {
  cnxns_.expire_silent(now, out);
  release_throttled(now, out);
  expire_sessions(now, out);
  if (!broadcast_.assigns_zxids()) return;

  if (now.mono >= next_container_check_) {
    next_container_check_ = now.mono + ms(config_.container_check_interval_ms);
    const int64_t limit =
        int64_t{config_.container_max_per_minute} * std::max(config_.container_check_interval_ms, 1) / 60000;
    for (const std::string& path : database_.tree.container_candidates(
             now.wall_ms, config_.container_max_never_used_ms, static_cast<size_t>(std::max<int64_t>(limit, 1)))) {
      propose({0, 0, OpCode::kDeleteContainer, Slice::copy_of(path), nullptr, 0}, 0, now, out);
    }
  }
}

TimePoint Pipeline::deadline() const {
  const TimePoint at = std::min({cnxns_.deadline(), throttler_.deadline(), sessions_.deadline()});
  return broadcast_.assigns_zxids() ? std::min(at, next_container_check_) : at;
}

// ---- monitoring ----

// Collects the state that the monitoring commands report. `needs` selects the parts that are expensive to collect. The
// result points to `environment`, which must outlive it.
ServerInfo Pipeline::info(const ServerEnvironment& environment, InfoNeeds needs, Now now) const {
  const DataTree& tree = database_.tree;
  ServerInfo info;
  info.metrics = &metrics_;
  info.config = &config_;
  info.environment = &environment;
  info.mode = mode_;
  info.drop_probability = connection_throttle_.drop_probability();
  info.read_only = read_only_;
  info.server_id = server_id_;
  info.root_is_public = auth_.allowed(tree.acl_of(*tree.find("/")), kPermRead, {});

  info.last_zxid = tree.last_zxid();
  info.node_count = static_cast<int64_t>(tree.node_count()) + 1;  // Apache counts the root twice, as "" and "/"
  info.ephemerals_count = static_cast<int64_t>(tree.ephemeral_count());
  info.data_bytes = tree.data_bytes();
  info.local_sessions = static_cast<int64_t>(sessions_.local_count());
  info.global_sessions = static_cast<int64_t>(sessions_.size()) - info.local_sessions;
  info.uptime_ms = (now.mono - started_).count() / 1'000'000;
  info.now_wall_ms = now.wall_ms;
  info.now_mono_ms = now.mono.ns / 1'000'000;
  // The digest log has the checksum of the tree at some recent zxids, so that an operator can compare servers.
  info.digest_log.assign(final_.digest_log().begin(), final_.digest_log().end());

  // The `dump` command lists the sessions and their ephemeral nodes.
  if (needs.dump) {
    sessions_.dump(info);
    for (const SessionId session : tree.sessions_with_ephemerals()) {
      for (std::string& path : tree.ephemerals_of(session)) info.ephemerals[session].insert(std::move(path));
    }
  }
  if (needs.quotas) info.quota_gauges = quota_gauges(tree);
  cnxns_.describe(needs, info);
  return info;
}

void Pipeline::reset_server_stats() {
  cnxns_.stats() = {.auth_failed = cnxns_.stats().auth_failed};
  // Prometheus counters must never decrease.
  if (provider_of(config_) != Provider::kPrometheus) metrics_.reset();
}

void Pipeline::on_four_letter(ConnId conn, std::string_view word, const ServerEnvironment& environment, Now now,
                              Effects& out) {
  ServerCnxn* c = cnxns_.find(conn);
  if (!c) return;
  // four_letter_word() returns an empty string for an unknown word.
  if (four_letter_word(word).empty()) {
    log_.warn("Closing a connection from /{}:{}: '{}' is neither a four-letter word nor a valid frame length",
              c->stats.ip, c->stats.port, word);
    return cnxns_.drop(*c, out);
  }

  ++cnxns_.stats().packets_received;
  ++c->stats.received;
  metrics_.add(Counter::kBytesReceivedCount, 4);
  c->stats.interest_ops = 0;  // the connection is no longer read

  // As in Apache, a TLS client sees only TLS connections, and a plaintext client only plaintext connections.
  ServerInfo visible = info(environment, four_letter_needs(word, config_), now);
  std::erase_if(visible.connections, [&](const ConnectionStats& other) { return other.secure != c->stats.secure; });
  // Escape control characters: watched paths are not validated, and operators read this output on a terminal.
  const std::string text = escape_controls(four_letter_response(word, visible));

  // four_letter_response() only builds the text, which is a rejection if 4lw.commands.whitelist does not allow the
  // word. srst resets the statistics of the server, and crst those of the connections.
  if (four_letter_enabled(word, config_)) {
    if (word == "srst") reset_server_stats();
    if (word == "crst") cnxns_.reset_connection_stats();
  }

  ++cnxns_.stats().packets_sent;
  out.emplace_back(Send{conn, Slice::copy_of(text)});
  cnxns_.drop(*c, out);
}

}  // namespace kz::zk
