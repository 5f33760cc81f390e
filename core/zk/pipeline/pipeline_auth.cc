// Pipeline: auth packets, SASL exchanges, and the eager ACL check that rejects writes before they are proposed.
// Source: ZooKeeperServer.processPacket, processSasl, authWriteRequest @ 3.8.0.
#include "core/zk/config/sasl_config.h"
#include "core/zk/pipeline/connection.h"
#include "core/zk/pipeline/pipeline.h"
#include "core/zk/protocol/path.h"

namespace kz::zk {

namespace {

// A forwarded write carries the client's auth ids, and the leader limits their size (core/zab/packet.cc). These lower
// limits keep one client from breaking the connection to the leader.
constexpr size_t kIdsMax = 512;
constexpr size_t kIdsBytesMax = 60 * 1024;

bool ids_fit(const Ids& ids) {
  size_t bytes = 0;
  for (const Id& id : ids) bytes += id.scheme.size() + id.id.size();
  return ids.size() <= kIdsMax && bytes <= kIdsBytesMax;
}

}  // namespace

void Pipeline::authenticate(Connection& c, const RequestHeader& header, Reader& r, Now now, Effects& out) {
  sessions_.touch(c.session, c.timeout_ms, now);
  AuthPacket packet;
  if (!jute::read(r, packet, config_.jute)) {
    log_.warn("Closing a connection from /{}: a malformed auth packet", c.stats.ip);
    return drop(c, out);
  }
  KeeperCode code = auth_.authenticate(packet.scheme, packet.auth, c.auth);
  if (packet.scheme == "ensemble" && !config_.ensemble_auth_names.empty()) {
    const bool named = packet.auth && !packet.auth->bytes().empty();
    metrics_.add(code != KeeperCode::kOk ? Counter::kEnsembleAuthFail
                 : named                 ? Counter::kEnsembleAuthSuccess
                                         : Counter::kEnsembleAuthSkip);
  }
  if (code == KeeperCode::kOk && !ids_fit(c.auth)) {
    log_.warn("Client /{} exceeds the limit of {} auth ids or {} bytes of auth ids", c.stats.ip, kIdsMax, kIdsBytesMax);
    code = KeeperCode::kAuthFailed;
  }
  if (code != KeeperCode::kOk) ++stats_.auth_failed;
  if (code == KeeperCode::kBadArguments) {
    log_.warn("Unexpected ensemble name from client /{}; closing the connection (ensembleAuthName)", c.stats.ip);
    return drop(c, out);
  }
  reply_header(c, {header.xid, 0, static_cast<int32_t>(code)}, out);
  if (code != KeeperCode::kOk) {
    log_.warn("Authentication failed for scheme: {}", packet.scheme);
    drop(c, out);
  }
}

void Pipeline::on_secured(ConnId conn, const std::string& subject) {
  Connection* c = find(conn);
  if (!c) return;
  c->stats.secure = true;
  if (subject.empty()) return;
  auth_.add_certificate(subject, c->auth);
  log_.info("Authenticated Id '{}' for Scheme 'x509'", subject);
}

void Pipeline::sasl_request(Connection& c, const RequestHeader& header, Reader& r, Now now, Effects& out) {
  constexpr size_t kNonceBytes = 24;
  sessions_.touch(c.session, c.timeout_ms, now);
  SaslToken request;
  if (!jute::read(r, request, config_.jute) || !request.token) {
    log_.warn("Closing a connection from /{}: a malformed SASL packet", c.stats.ip);
    return drop(c, out);
  }
  if (gssapi_) {
    if (!c.gssapi) c.gssapi = gssapi_(c.id);
    // Later requests must run with the identity that this step may establish.
    c.gssapi_xid = header.xid;
    pause(c, out);
    return c.gssapi->step(request.token->text());
  }
  // A server without a JAAS login responds with a null token.
  if (!config_.sasl_users || !entropy_) return respond_to_sasl(c, header.xid, SaslStep::next({}), {}, out);
  if (!c.digest_md5) {
    c.digest_md5 =
        std::make_unique<DigestMd5Server>(kClientSaslService, *config_.sasl_users, sasl_nonce(entropy_(kNonceBytes)));
  }
  const SaslStep step = c.digest_md5->step(request.token->text());
  respond_to_sasl(c, header.xid, step, c.digest_md5->user(), out);
}

void Pipeline::on_gssapi_step(ConnId conn, sasl::GssapiStep step, Now now, Effects& out) {
  Connection* c = find(conn);
  if (!c || !c->gssapi_xid) return;
  std::expected<std::string, std::string> user;
  if (step.kind == SaslStep::Kind::kDone) user = kerberos_acl_id(config_, step.peer);
  if (!user) step = {SaslStep::failed(std::move(user.error()))};
  respond_to_sasl(*c, *std::exchange(c->gssapi_xid, std::nullopt), step, user.value_or(""), out);
  process_early(conn, now, out);
  if (c = find(conn); c) resume_if_room(*c, out);
}

void Pipeline::respond_to_sasl(Connection& c, int32_t xid, const SaslStep& step, const std::string& user,
                               Effects& out) {
  KeeperCode code = KeeperCode::kOk;
  if (step.kind == SaslStep::Kind::kFailed) {
    log_.warn("Client /{}:{} failed to SASL authenticate: {}", c.stats.ip, c.stats.port, step.why);
    if (!config_.sasl_failed_clients_allowed) code = KeeperCode::kAuthFailed;
    if (auth_.sasl_required()) code = KeeperCode::kSessionClosedRequireSaslAuth;
  } else if (step.kind == SaslStep::Kind::kDone) {
    auth_.add_sasl_user(user, c.auth);
    log_.debug("Session 0x{:x}: adding SASL authorization for authorizationID: {}", static_cast<uint64_t>(c.session),
               user);
  }
  // Java's client waits for a null token at the end of GSSAPI. An empty one would block it forever.
  SaslToken response;
  if (!step.token.empty()) response.token = Slice::copy_of(step.token);
  send(c, jute::encode_frame(ReplyHeader{xid, 0, static_cast<int32_t>(code)}, response), out);
  if (code != KeeperCode::kOk) drop(c, out);
}

KeeperCode Pipeline::eager_acl_check(const Connection& c, OpCode op, const Slice& body) const {
  Reader r(body);
  std::string path;
  int32_t perm = 0;
  const auto parent = [](const std::string& child) {
    const size_t slash = child.rfind('/');
    const bool odd = slash == std::string::npos || child.find('\0') != std::string::npos || special_path(child);
    return odd ? std::string() : std::string(shown(parent_path(child)));
  };
  int64_t room_bytes = config_.jute.item_max();
  const auto malformed_acl = [&](const AclList& acl) { return !auth_.fix_up(acl, c.auth, room_bytes).has_value(); };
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
  // Leave malformed requests and missing nodes to the leader.
  const Node* node = path.empty() ? nullptr : database_->tree.find(path);
  if (!node || auth_.allowed(database_->tree.acl_of(*node), perm, c.auth)) return KeeperCode::kOk;
  return KeeperCode::kNoAuth;
}

}  // namespace kz::zk
