// Pipeline processes client requests, like Apache's chain of request processors. It prepares a write (prep.h), passes
// it to the Broadcast, applies it when committed, fires watches and responds. It uses no sockets, files, clocks or
// threads; all output goes through Effects.
// Ordering: responses are sent in request order, except that pings get an immediate response. A read waits for the
// earlier writes of its session, also those from earlier connections. A watch event is sent before the response to the
// write that triggered it.
// Source: ZooKeeperServer, PrepRequestProcessor, FinalRequestProcessor, CommitProcessor, NIOServerCnxn @ 3.8.0.
// Not thread-safe; the driver makes all calls on one reactor.
#pragma once
#include <boost/unordered/unordered_flat_map.hpp>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/check.h"
#include "core/zk/monitoring/four_letter.h"
#include "core/zk/pipeline/audit.h"
#include "core/zk/pipeline/authentication_helper.h"
#include "core/zk/pipeline/broadcast.h"
#include "core/zk/pipeline/connection_throttle.h"
#include "core/zk/pipeline/final_request_processor.h"
#include "core/zk/pipeline/prep.h"
#include "core/zk/pipeline/request_throttler.h"

namespace kz::zk {

class Pipeline {
 public:
  // The references must outlive the pipeline. Call start() before passing any input.
  Pipeline(const ZooConfig& config, ServerId server_id, Database& database, Broadcast& broadcast, Metrics& metrics,
           Now now);

  // Starts serving. Recovered sessions get their full timeout, and ephemeral nodes without a session are deleted.
  void start(Now now, Effects& out);

  // ---- connections ----
  // Registers an accepted connection, or emits Close if it exceeds maxClientCnxns or maxCnxns. `ip` has no port and no
  // brackets.
  void on_open(ConnId conn, std::string ip, uint16_t port, Now now, Effects& out) {
    cnxns_.open(conn, std::move(ip), port, now, out);
  }
  // Handles a frame without its length prefix. The first is the connect request. The slice may be kept until the
  // response.
  void on_frame(ConnId conn, Slice frame, Now now, Effects& out);
  // Responds to a four-letter word sent instead of a first frame, and closes the connection.
  void on_four_letter(ConnId conn, std::string_view word, const ServerEnvironment& environment, Now now, Effects& out);
  // Reports the result of a step of the connection's GssapiExchange.
  void on_gssapi_step(ConnId conn, sasl::GssapiStep step, Now now, Effects& out);
  // Reports that the client is active although its frames are not being read. This counts as a ping.
  void on_alive(ConnId conn, Now now, Effects& out);
  // Reports that a connection was closed. Its session remains valid until it expires.
  void on_closed(ConnId conn, Now now, Effects& out);

  // ---- time ----
  void on_tick(Now now, Effects& out);  // expires sessions, idle connections and containers
  TimePoint deadline() const;           // when on_tick() is next due

  // ---- commits ----
  // Standalone: all transactions up to `zxid` are durable.
  void on_durable(Zxid zxid, Now now, Effects& out) { on_committed(zxid, now, out); }
  // Leader: all proposals up to `zxid` are committed.
  void on_committed(Zxid zxid, Now now, Effects& out);
  // Learner: applies the next committed transaction.
  void on_committed_txn(const Txn& txn, Now now, Effects& out);
  // Leader: proposes a request forwarded by a learner. The learner responds to its client after the commit.
  void on_forwarded(const ForwardedRequest& request, Now now, Effects& out);
  // Learner: the leader's responses to sync and revalidation requests.
  void on_synced(SessionId session, int32_t cxid, Now now, Effects& out);
  void on_revalidated(SessionId session, bool valid, Now now, Effects& out);

  // Observer master: records a session that is active on an observer.
  void touch_for_observer(SessionId session, int32_t timeout_ms) { touched_[session] = timeout_ms; }
  // Learner: returns the sessions touched since the last call, with their timeouts in ms.
  std::vector<std::pair<SessionId, int32_t>> take_touched();

  // ---- state for the driver ----
  Database& database() { return database_; }
  SessionTracker& sessions() { return sessions_; }
  ServerCnxns& connections() { return cnxns_; }
  AuthenticationHelper& authentication() { return authentication_; }
  Zxid last_proposed() const { return prep_.last_zxid(); }
  // Makes `zxid` + 1 the next zxid. Call it before the first request.
  void propose_after(Zxid zxid) {
    KZ_ASSERT(pending_.empty());
    prep_.set_last_zxid(zxid);
  }
  ServerInfo info(const ServerEnvironment& environment, InfoNeeds needs, Now now) const;
  void reset_server_stats();  // srst
  // Sets the text of srvr's Mode line: "standalone", "leader", ...
  void set_mode(std::string mode) { mode_ = std::move(mode); }
  // Enters read-only mode, for a server without a quorum. Only clients that allow it may connect, sessions are local,
  // and writes fail with NotReadOnly. Call it before the first connection.
  void set_read_only();

 private:
  // An outstanding proposal and the connection that awaits its response (0: none on this server).
  struct Pending {
    Txn txn;
    ConnId conn = 0;
    ConnId resumed = 0;  // a later connection of the session, whose barrier this transaction removes
  };

  // ---- requests ----
  void request(ServerCnxn& c, const Slice& frame, Now now, Effects& out);
  void process_early(ConnId conn, Now now, Effects& out);
  void process(ServerCnxn& c, const ThrottledRequest& held, Now now, Effects& out);
  void release_throttled(Now now, Effects& out);
  void process_orphan(const ThrottledRequest& held, Now now, Effects& out);
  // Proposes or forwards a write. `conn` is 0 if no connection awaits the response.
  void write(ConnId conn, SessionId session, const Ids& ids, const RequestHeader& header, const Slice& body, Now now,
             Effects& out);
  void propose(const PrepRequest& request, ConnId conn, Now now, Effects& out);
  void apply(Pending& pending, Now now, Effects& out);
  // Dequeues the completed request and runs the reads that waited for it.
  void complete_request(ServerCnxn& c, Now now, Effects& out);

  // ---- sessions ----
  // What the connect response tells the client about its session.
  enum class SessionValidity : uint8_t { kExpired, kValid };
  bool touch_session(const ServerCnxn& c, Now now);  // returns false if the session has expired
  void connect(ServerCnxn& c, const Slice& frame, Now now, Effects& out);
  void resume_session(ServerCnxn& c, const ConnectRequest& request, Now now, Effects& out);
  void await_earlier_writes(ServerCnxn& c, Effects& out);
  void finish_session(ServerCnxn& c, SessionValidity validity, Now now, Effects& out);
  bool needs_global_session(OpCode op, const Slice& body) const;
  void upgrade_session(SessionId session, const Ids& ids, int32_t timeout_ms, Now now, Effects& out);
  void expire_sessions(Now now, Effects& out);

  const ZooConfig& config_;
  ServerId server_id_;
  Database& database_;
  Broadcast& broadcast_;
  Metrics& metrics_;
  Authenticator auth_{config_};
  SessionTracker sessions_;
  ServerCnxns cnxns_{config_, metrics_};
  ConnectionThrottle connection_throttle_;
  AuthenticationHelper authentication_{config_, auth_, cnxns_, metrics_};
  RequestThrottler throttler_{config_, cnxns_, metrics_};
  Prep prep_{config_, database_.tree, sessions_, auth_, metrics_, &broadcast_};
  FinalRequestProcessor final_{config_, database_, sessions_, auth_, cnxns_, metrics_};
  Audit audit_{config_};
  std::deque<Pending> pending_;
  boost::unordered_flat_map<SessionId, int32_t> touched_;  // learners only
  bool ensemble_ = config_.wants_quorum();
  std::string mode_ = "standalone";
  bool read_only_ = false;
  TimePoint started_;
  TimePoint next_container_check_;
  log::Logger log_{kServerLogger};
};

}  // namespace kz::zk
