#include "core/zk/pipeline/audit.h"

#include <algorithm>
#include <map>

#include "core/base/log.h"
#include "core/text/join.h"
#include "core/text/log_field.h"
#include "core/zk/pipeline/audited.h"
#include "core/zk/protocol/multi.h"

namespace kz::zk {
namespace {

// CreateMode's names in lower case.
const char* create_mode(int32_t flags) {
  static constexpr const char* kNames[] = {
      "persistent", "ephemeral",           "persistent_sequential",         "ephemeral_sequential",
      "container",  "persistent_with_ttl", "persistent_sequential_with_ttl"};
  return flags >= 0 && flags < std::ssize(kNames) ? kNames[flags] : "";
}

std::string acl_text(const AclList& acl) {
  static constexpr std::pair<int32_t, char> kLetters[] = {
      {kPermCreate, 'c'}, {kPermDelete, 'd'}, {kPermRead, 'r'}, {kPermWrite, 'w'}, {kPermAdmin, 'a'}};
  std::string out;
  for (const Acl& one : acl) {
    out += one.id.scheme + ":" + one.id.id + ":";
    for (const auto& [perm, letter] : kLetters) {
      if ((one.perms & perm) != 0) out += letter;
    }
  }
  return out;
}

// Returns the client's user names, for the schemes that have a provider.
std::string users_of(const Ids& ids, const ZooConfig& config) {
  std::string out;
  for (const Id& id : ids) {
    const std::string user = config.auth_schemes.contains(id.scheme) ? Authenticator::client_info(id).user : "";
    if (user.find_first_not_of(" \t") != std::string::npos) append_separated(out, ",", user);
  }
  return out;
}

// Writes regardless of the server's log level.
void log_line(std::string_view line, bool failure) {
  log::write({failure ? log::Level::kError : log::Level::kInfo, "", kAuditLogger, line});
}

}  // namespace

struct Audit::Event {
  std::string session, user, ip;
  std::string_view operation;
  std::string path{}, mode{}, acl{};
  bool failed = false;
};

void Audit::write(const Event& e) const {
  std::string line;
  const auto field = [&](std::string_view name, std::string_view value) {
    if (!value.empty()) line.append(name).append("=").append(escape_log_field(value)) += '\t';
  };
  field("session", e.session);
  field("user", e.user);
  field("ip", e.ip);
  field("operation", e.operation);
  field("znode", e.path);
  field("znode_type", e.mode);
  field("acl", e.acl);
  log_line(line + (e.failed ? "result=failure" : "result=success"), e.failed);
}

void Audit::on_request(SessionId session, int32_t cxid, OpCode op, const Slice& body, const Ids& ids, std::string ip) {
  if (!enabled() || !audited(op)) return;
  requests_.emplace(std::pair(session, cxid), AuditedRequest{op, body, users_of(ids, config_), std::move(ip)});
}

// The caller checks enabled().
void Audit::applied(const Txn& txn, const TxnResult& result, const std::vector<std::string>& ephemerals) {
  const std::string session = fmt::format("0x{:x}", static_cast<uint64_t>(txn.header.client_id));
  for (const std::string& path : ephemerals) {
    write({session, config_.process_user, "", "ephemeralZNodeDeletionOnSessionCloseOrExpire", path});
  }

  // The upgrade of a local session and an expiration have the xid 0, which a client can also give to a write.
  const auto type = static_cast<OpCode>(txn.header.type);
  if (type == OpCode::kCreateSession || type == OpCode::kCloseSession) return;

  // Only the server that received the request has recorded it, so only that server logs the write. No record
  // leaks: a rejected write arrives here as an error transaction, and the pipeline is destroyed when the role ends.
  const std::pair<SessionId, int32_t> key(txn.header.client_id, txn.header.cxid);
  const auto it = requests_.lower_bound(key);
  if (it == requests_.end() || it->first != key) return;
  const AuditedRequest request = std::move(it->second);
  requests_.erase(it);

  Event event{session, request.users, request.ip, "", result.path};
  event.failed = type == OpCode::kError || result.err != KeeperCode::kOk;
  Reader r(request.body);

  // `read` decodes the request as the type of `record` and returns it. A failed transaction has no path, so `read` also
  // takes the event's path from the request in that case.
  const auto read = [&](auto record) {
    if (jute::read(r, record, config_.jute) && event.failed) event.path = record.path;
    return record;
  };

  switch (request.op) {
    case OpCode::kDelete:
      event.operation = "delete";
      read(DeleteRequest{});
      break;
    case OpCode::kSetData:
      event.operation = "setData";
      read(SetDataRequest{});
      break;
    case OpCode::kSetAcl:
      event.operation = "setAcl";
      event.acl = acl_text(read(SetAclRequest{}).acl);
      break;
    case OpCode::kReconfig:
      event.operation = "reconfig";
      break;
    case OpCode::kMulti:
      return write_multi(request, std::move(event), result);
    default:
      // The remaining audited operations are the four kinds of create (see audited).
      event.operation = "create";
      event.mode = create_mode(read(CreateRequest{}).flags);
  }
  write(event);
}

// Logs an applied multi. `event` already has the session, the user and the address. The results do not tell the create
// mode (znode_type), so it is taken from the request. It is omitted for a sequential node and for createTTL.
void Audit::write_multi(const AuditedRequest& request, Event event, const TxnResult& result) const {
  std::map<std::string, const char*> modes;  // by requested path, which differs from the path of a sequential node
  Reader r(request.body);
  if (const auto ops = decode_multi(r, config_.jute)) {
    for (const MultiOp& op : *ops) {
      if (const auto* create = std::get_if<CreateRequest>(&op.request))
        modes[create->path] = create_mode(create->flags);
    }
  }

  // A multi that failed changed nothing, so it gets one line. Otherwise each write in it gets its own line.
  event.failed = event.failed ||
                 std::ranges::any_of(result.multi, [](const TxnResult& one) { return one.type == OpCode::kError; });
  if (event.failed) {
    event.operation = "multiOperation";
    return write(event);
  }

  for (const TxnResult& one : result.multi) {
    event.path = one.path;
    event.mode.clear();
    switch (one.type) {
      case OpCode::kCreate:
      case OpCode::kCreate2:
      case OpCode::kCreateTtl:
      case OpCode::kCreateContainer:
        event.operation = "create";
        if (const auto mode = modes.find(one.path); mode != modes.end()) event.mode = mode->second;
        break;
      case OpCode::kDelete:
      case OpCode::kDeleteContainer:
        event.operation = "delete";
        break;
      case OpCode::kSetData:
        event.operation = "setData";
        break;
      default:
        // A version check changes nothing and gets no line.
        continue;
    }
    write(event);
  }
}

void audit_server(const std::string& user, std::string_view operation, std::string_view result) {
  log_line(fmt::format("user={}\toperation={}\tresult={}", user, operation, result), result == "failure");
}

}  // namespace kz::zk
