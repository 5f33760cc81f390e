// The audit log (audit.enable): one line for each change that a client of this server asked for, and for each ephemeral
// node that a session's end took along. Fields are separated by tabs; those that do not apply are missing.
//   line := [session=0x..] user=..[,..] [ip=..] operation=.. [znode=..] [znode_type=..] [acl=..] result=..
// Source: AuditHelper, AuditEvent, ZKAuditProvider, DataTree.deleteNodes @ 3.8.0. A createTTL is not in it, as there.
// Guarded by the pipeline's driver; not thread-safe.
#pragma once
#include <boost/container_hash/hash.hpp>
#include <boost/unordered/unordered_flat_map.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/zk/pipeline/auth.h"
#include "core/zk/config/config.h"
#include "core/zk/tree/tree.h"

namespace kz::zk {

inline constexpr const char* kAuditLogger = "org.apache.zookeeper.audit.Slf4jAuditLogger";

class Audit {
 public:
  explicit Audit(const ZooConfig& config) : config_(config) {}
  bool enabled() const { return config_.audit_enabled; }

  // A client's write is on its way; its connection may be gone when it is applied.
  void asked(SessionId session, int32_t cxid, OpCode op, const Slice& body, const Ids& ids, std::string ip);
  // A transaction was applied, of whomever. ephemerals: what a closeSession deleted.
  void applied(const Txn& txn, const TxnResult& result, const std::vector<std::string>& ephemerals);

 private:
  struct Asked {
    OpCode op;
    Slice body;
    std::string users;
    std::string ip;
  };
  struct Event;
  void write(const Event& event) const;
  void write_multi(const Asked& asked, Event event, const TxnResult& result) const;

  const ZooConfig& config_;
  boost::unordered_flat_map<std::pair<SessionId, int32_t>, Asked> asked_;
};

// "serverStart" with success or failure, "serverStop" with invoked. user: who runs the server.
void audit_server(const std::string& user, std::string_view operation, std::string_view result);

}  // namespace kz::zk
