// Audit writes the audit log (audit.enable). It logs one line for each write by a client of this server, and for each
// ephemeral node deleted when a session ends. Fields are separated by tabs and omitted if they do not apply.
//   line := [session=0x..] user=..[,..] [ip=..] operation=.. [znode=..] [znode_type=..] [acl=..] result=..
// Values are escaped, because a client chooses its digest user name, its ACLs and the path of a failed request.
// Source: AuditHelper, AuditEvent, ZKAuditProvider, DataTree.deleteNodes @ 3.8.0.
// Owned by the pipeline; not thread-safe.
#pragma once
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/zk/config/config.h"
#include "core/zk/pipeline/auth.h"
#include "core/zk/tree/tree.h"

namespace kz::zk {

inline constexpr const char* kAuditLogger = "org.apache.zookeeper.audit.Slf4jAuditLogger";

class Audit {
 public:
  explicit Audit(const ZooConfig& config) : config_(config) {}
  bool enabled() const { return config_.audit_enabled; }

  // Records a client's write request, because the connection may be closed before the write is applied.
  void on_request(SessionId session, int32_t cxid, OpCode op, const Slice& body, const Ids& ids, std::string ip);
  // If enabled(), call it for every applied transaction. `ephemerals` are the nodes that a closeSession deleted.
  void applied(const Txn& txn, const TxnResult& result, const std::vector<std::string>& ephemerals);

 private:
  struct AuditedRequest {
    OpCode op;
    Slice body;
    std::string users;
    std::string ip;
  };
  struct Event;
  void write(const Event& event) const;
  void write_multi(const AuditedRequest& request, Event event, const TxnResult& result) const;

  const ZooConfig& config_;
  // By session and xid. A client may reuse an xid; such requests stay in the order of their arrival.
  std::multimap<std::pair<SessionId, int32_t>, AuditedRequest> requests_;
};

// Logs "serverStart" with result success or failure, or "serverStop" with result invoked. `user` is the OS user.
void audit_server(const std::string& user, std::string_view operation, std::string_view result);

}  // namespace kz::zk
