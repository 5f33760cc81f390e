// ServerCnxns holds the client connections and what ends with them: their watches and their outstanding requests. It
// enforces the limits on all three. A session has at most one connection, and a connection's queue starts with a write.
// Source: ServerCnxnFactory, NIOServerCnxn, CommitProcessor.pendingRequests @ 3.8.0.
// Owned by the pipeline; not thread-safe.
#pragma once
#include <boost/unordered/unordered_flat_map.hpp>
#include <deque>
#include <memory>
#include <set>

#include "core/base/log.h"
#include "core/base/time.h"
#include "core/sasl/gssapi.h"
#include "core/zk/monitoring/server_info.h"
#include "core/zk/pipeline/auth.h"
#include "core/zk/pipeline/effects.h"
#include "core/zk/pipeline/watch.h"

namespace kz::zk {

inline constexpr const char* kServerLogger = "org.apache.zookeeper.server.ZooKeeperServer";
inline constexpr size_t kRequestHeaderBytes = 8;
// A connection is paused while the estimated responses to its waiting requests exceed this size.
inline constexpr size_t kExpectedBytesMax = 4 << 20;

// An outstanding request: an uncommitted write, or a read that waits for one.
struct QueuedRequest {
  RequestHeader header;
  bool write = false;
  bool barrier = false;  // stands for the writes of the session's earlier connections, and gets no response
  Slice frame;           // kept only for reads, and for a multi that may contain create2
  TimePoint received;
  KeeperCode error = KeeperCode::kOk;  // if not kOk, the error to respond with
  int32_t large_bytes = 0;             // counted against largeRequestMaxBytes
  int64_t frame_bytes = 0;
};

// The state of one client connection.
struct ServerCnxn {
  ConnId id = 0;
  enum class State : uint8_t { kNew, kConnecting, kOpen, kClosing } state = State::kNew;
  bool old_client = false;  // the connect request had no readOnly field, so the response omits it too
  bool paused = false;
  SessionId session = 0;
  int32_t timeout_ms = 0;
  Ids auth;
  // One of these is set when a SASL exchange starts.
  std::unique_ptr<DigestMd5Server> digest_md5;
  std::unique_ptr<sasl::GssapiExchange> gssapi;
  std::optional<int32_t> gssapi_xid;  // of the request whose step is in progress
  // True while it waits for its session or for a GSSAPI step. It is paused for that time.
  bool authenticating() const { return state == State::kConnecting || gssapi_xid.has_value(); }
  std::deque<QueuedRequest> queue;
  size_t held = 0;  // the number of its requests in the RequestThrottler
  bool idle() const { return queue.empty() && held == 0; }
  // Byte counts since the connection was last idle.
  struct Round {
    size_t written = 0, written_max = 0;  // by all writes, and by the largest one
    size_t expected = 0;                  // estimated size of the responses to waiting requests
    size_t responded = 0;                 // actual size of the read responses
  } round;
  TimePoint touched;         // when the last frame arrived
  TimePoint check_at;        // when expire_silent() next looks at it
  bool overdue = false;      // at the last check, it had been silent for its session timeout
  std::vector<Slice> early;  // frames that the driver had already read when authenticating() paused it
  ConnectionStats stats;
};

class ServerCnxns {
 public:
  ServerCnxns(const ZooConfig& config, Metrics& metrics) : config_(config), metrics_(metrics) {}

  // Adds a connection, or emits Close if it exceeds maxClientCnxns or maxCnxns.
  void open(ConnId conn, std::string ip, uint16_t port, Now now, Effects& out);
  // These return null if there is no such connection.
  ServerCnxn* find(ConnId conn) const;
  ServerCnxn* of_session(SessionId session) const;
  // Makes `c` the connection of its session, and closes the previous one.
  void bind_session(const ServerCnxn& c, Effects& out);
  // Both destroy `c`. drop() also emits Close.
  void forget(ServerCnxn& c);
  void drop(ServerCnxn& c, Effects& out);
  void close_all(Effects& out);
  // Closes the connections that sent no connect request in time, or nothing for longer than their session timeout. It
  // is next due at deadline().
  void expire_silent(Now now, Effects& out);
  TimePoint deadline() const { return checks_.empty() ? TimePoint::max() : checks_.begin()->first; }

  void send(ServerCnxn& c, Slice bytes, Effects& out);
  void send_event(ServerCnxn& c, const Slice& event, Effects& out);
  void reply_header(ServerCnxn& c, const ReplyHeader& header, Effects& out);

  // Appends to the connection's queue, and pauses the connection if the server has too many outstanding requests.
  void enqueue(ServerCnxn& c, QueuedRequest entry, Effects& out);
  QueuedRequest dequeue(ServerCnxn& c);
  void pause(ServerCnxn& c, Effects& out);
  void resume_if_room(ServerCnxn& c, Effects& out);
  int64_t outstanding() const { return in_process_; }   // the requests in all queues
  int64_t large_bytes() const { return large_bytes_; }  // the total size of the large ones

  Watches& watches() { return watches_; }
  // Closes connections until the watches fit their memory budget. Returns true if `c` was among them.
  bool drop_if_too_many_watches(const ServerCnxn& c, Effects& out);

  size_t size() const { return connections_.size(); }
  ServerStats& stats() { return stats_; }
  void reset_connection_stats();
  // Fills in the statistics, the connections and the watches.
  void describe(InfoNeeds needs, ServerInfo& info) const;

 private:
  bool too_many_outstanding() const;
  void schedule_check(ServerCnxn& c, TimePoint at);

  const ZooConfig& config_;
  Metrics& metrics_;
  boost::unordered_flat_map<ConnId, std::unique_ptr<ServerCnxn>> connections_;
  boost::unordered_flat_map<SessionId, ConnId> conn_of_session_;
  std::set<std::pair<TimePoint, ConnId>> checks_;  // all connections, by check_at
  boost::unordered_flat_map<std::string, int32_t> per_ip_;
  Watches watches_;
  ServerStats stats_;
  int64_t in_process_ = 0, in_process_bytes_ = 0, large_bytes_ = 0;
  log::Logger log_{kServerLogger};
};

}  // namespace kz::zk
