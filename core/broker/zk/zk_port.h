// The broker's interface to a ZooKeeper session. ZkClientPort implements it in production, and an in-process tree
// implements it in tests. Source: kafka/zookeeper/ZooKeeperClient.scala @ 3.4.0.
// Thread rule: all calls and callbacks run on the session's executor. A callback never runs before its call returns.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/failure.h"
#include "core/base/ids.h"

namespace kz::broker {

// The ZooKeeper result codes that the broker handles (KeeperException.Code).
enum class ZkCode : int32_t {
  kOk = 0,
  kRuntimeInconsistency = -2,  // the other ops of a failed multi
  kConnectionLoss = -4,        // retried by the implementation, so seen only while closing
  kMarshalling = -5,
  kNoNode = -101,
  kNoAuth = -102,
  kBadVersion = -103,
  kNodeExists = -110,
  kNotEmpty = -111,
  kSessionExpired = -112,
  kInvalidAcl = -114,
  kAuthFailed = -115,
  kSessionClosedRequireSaslAuth = -124,
};
std::string_view zk_code_name(ZkCode code);  // "NONODE"

struct ZkStat {
  Zxid czxid = 0;
  Zxid mzxid = 0;
  int64_t ctime = 0;  // ms since the epoch
  int64_t mtime = 0;
  int32_t version = 0;
  int32_t cversion = 0;
  SessionId ephemeral_owner = 0;
  int32_t num_children = 0;
  Zxid pzxid = 0;
};

enum class ZkMode : int32_t { kPersistent = 0, kEphemeral = 1, kPersistentSequential = 2, kEphemeralSequential = 3 };

// One operation of a multi.
struct ZkOp {
  enum class Kind : uint8_t { kCreate, kDelete, kSetData, kCheck };
  Kind kind = Kind::kCheck;
  std::string path;
  std::string data;
  ZkMode mode = ZkMode::kPersistent;
  int32_t version = -1;
  static ZkOp create(std::string path, std::string data, ZkMode mode = ZkMode::kPersistent) {
    return {Kind::kCreate, std::move(path), std::move(data), mode, -1};
  }
  static ZkOp remove(std::string path, int32_t version = -1) {
    return {Kind::kDelete, std::move(path), {}, ZkMode::kPersistent, version};
  }
  static ZkOp set(std::string path, std::string data, int32_t version = -1) {
    return {Kind::kSetData, std::move(path), std::move(data), ZkMode::kPersistent, version};
  }
  static ZkOp check(std::string path, int32_t version) {
    return {Kind::kCheck, std::move(path), {}, ZkMode::kPersistent, version};
  }
};

struct ZkOpResult {
  ZkCode code = ZkCode::kOk;
  std::string path;  // set by create
  ZkStat stat;       // set by setData
};

// The result of one request. Fields that do not apply to the request stay empty.
struct ZkResult {
  ZkCode code = ZkCode::kOk;
  std::string path;                   // create: the created path; otherwise the requested path
  std::string data;                   // get
  std::vector<std::string> children;  // children
  ZkStat stat;                        // get, set, exists, children
  std::vector<ZkOpResult> results;    // multi; code is the first failure
  bool ok() const { return code == ZkCode::kOk; }
};

enum class ZkWatch : uint8_t { kCreated, kDeleted, kDataChanged, kChildrenChanged };

class ZkPort {
 public:
  using Done = std::move_only_function<void(ZkResult)>;
  virtual ~ZkPort() = default;
  // Paths are relative to the chroot, and version -1 matches any version. After a connection loss, requests are retried
  // until the session reconnects or expires (kSessionExpired). A write may therefore have succeeded even if its result
  // is kNodeExists or kBadVersion.
  virtual void create(std::string path, std::string data, ZkMode mode, Done done) = 0;
  virtual void remove(std::string path, int32_t version, Done done) = 0;
  virtual void get(std::string path, bool watch, Done done) = 0;
  virtual void set(std::string path, std::string data, int32_t version, Done done) = 0;
  virtual void exists(std::string path, bool watch, Done done) = 0;
  virtual void children(std::string path, bool watch, Done done) = 0;
  virtual void multi(std::vector<ZkOp> ops, Done done) = 0;
  virtual SessionId session_id() const = 0;
  // Every listener receives all watch and session events. After on_session_expired(), the port opens a new session and
  // then calls on_session_ready(). The caller owns the listener, which must outlive the port or be removed.
  class Listener {
   public:
    virtual ~Listener() = default;
    virtual void on_watch(ZkWatch what, const std::string& path) = 0;
    virtual void on_session_expired() {}
    virtual void on_session_ready() {}
    // A server does not continue the data that this broker has seen. The session has ended, and the port opens no new
    // one until it finds a server that does.
    virtual void on_wrong_zookeeper(const Failure& /*why*/) {}
    // The connection was lost or established. While it is lost, the session may expire unnoticed.
    virtual void on_connection_changed(bool /*connected*/) {}
  };
  virtual void add_listener(Listener* listener) = 0;
  virtual void remove_listener(Listener* listener) = 0;
};

}  // namespace kz::broker
