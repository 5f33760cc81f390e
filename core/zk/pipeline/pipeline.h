// Pipeline processes client requests, like Apache's chain of request processors. It prepares a write (prep.h), passes
// it to the Broadcast, applies it when committed, fires watches and responds. It uses no sockets, files, clocks or
// threads; all output goes through Effects.
// Ordering on each connection: responses are sent in request order, except that pings get an immediate response. A read
// waits only for earlier writes on the same connection. A watch event is sent before the response to the write that
// triggered it.
// Source: ZooKeeperServer, PrepRequestProcessor, FinalRequestProcessor, CommitProcessor, NIOServerCnxn @ 3.8.0.
// Not thread-safe; the driver makes all calls on one reactor.
#pragma once
#include <array>
#include <boost/unordered/unordered_flat_map.hpp>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/check.h"
#include "core/base/log.h"
#include "core/base/random_bytes.h"
#include "core/base/time.h"
#include "core/sasl/gssapi.h"
#include "core/zk/config/config.h"
#include "core/zk/monitoring/four_letter.h"
#include "core/zk/monitoring/stats.h"
#include "core/zk/pipeline/audit.h"
#include "core/zk/pipeline/auth.h"
#include "core/zk/pipeline/broadcast.h"
#include "core/zk/pipeline/connection_throttle.h"
#include "core/zk/pipeline/effects.h"
#include "core/zk/pipeline/prep.h"
#include "core/zk/pipeline/session.h"
#include "core/zk/pipeline/watch.h"
#include "core/zk/tree/database.h"

namespace kz::zk {

class Pipeline : private TreeEvents {
 public:
  // `config`, `broadcast` and `metrics` must outlive the pipeline. If `metrics` is null, the pipeline creates its own.
  // Call start() before passing any input.
  Pipeline(const ZooConfig& config, ServerId server_id, std::unique_ptr<Database> database, Broadcast& broadcast,
           Now now, Metrics* metrics = nullptr);
  ~Pipeline() override;

  // Starts serving. Recovered sessions get their full timeout, and ephemeral nodes without a session are deleted.
  void start(Now now, Effects& out);

  // ---- connections ----
  // Registers an accepted connection, or emits Close if it exceeds maxClientCnxns or maxCnxns. `ip` has no port and no
  // brackets.
  void on_open(ConnId conn, std::string ip, uint16_t port, Now now, Effects& out);
  // Call right after on_open() for a TLS connection. `subject` is from the client certificate, or empty if there is
  // none.
  void on_secured(ConnId conn, const std::string& subject);
  // Handles a frame without its length prefix. The first is the connect request. The slice may be kept until the
  // response.
  void on_frame(ConnId conn, Slice frame, Now now, Effects& out);
  // Responds to a four-letter word sent instead of a first frame, and closes the connection.
  void on_four_letter(ConnId conn, std::string_view word, const ServerEnvironment& environment, Now now, Effects& out);
  // Reports the result of a step of the connection's GssapiExchange.
  void on_gssapi_step(ConnId conn, sasl::GssapiStep step, Now now, Effects& out);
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
  // Releases the database when the role ends. Only the destructor may be called afterward.
  std::unique_ptr<Database> take_database() { return std::move(database_); }
  Database& database() { return *database_; }
  const Database& database() const { return *database_; }
  SessionTracker& sessions() { return sessions_; }
  const Watches& watches() const { return watches_; }
  Zxid last_proposed() const { return prep_.last_zxid(); }
  // Makes `zxid` + 1 the next zxid. Call it before the first request.
  void propose_after(Zxid zxid) {
    KZ_ASSERT(pending_.empty());
    prep_.set_last_zxid(zxid);
  }
  size_t connection_count() const { return connections_.size(); }
  bool has_connection(ConnId conn) const { return connections_.contains(conn); }
  int64_t outstanding() const { return in_process_; }
  ServerInfo info(const ServerEnvironment& environment, InfoNeeds needs, Now now) const;
  void reset_server_stats();      // srst
  void reset_connection_stats();  // crst
  const ZooConfig& config() const { return config_; }
  // Sets the text of srvr's Mode line: "standalone", "leader", ...
  void set_mode(std::string mode) { mode_ = std::move(mode); }
  // Enters read-only mode, for a server without a quorum. Only clients that allow it may connect, sessions are local,
  // and writes fail with NotReadOnly. Call it before the first connection.
  void set_read_only();
  // Sets the source of SASL nonces; without one, SASL is disabled. Call it before the first connection.
  void set_entropy(RandomBytes entropy) { entropy_ = std::move(entropy); }
  // Makes SASL use Kerberos. The pipeline owns the exchanges. Call it before the first connection.
  using GssapiFactory = std::function<std::unique_ptr<sasl::GssapiExchange>(ConnId)>;
  void set_gssapi(GssapiFactory factory) { gssapi_ = std::move(factory); }
  // Closes all connections at shutdown. No responses are sent afterward.
  void close_all(Effects& out);

 private:
  // An outstanding request: an uncommitted write, or a read that waits for one.
  struct Entry {
    RequestHeader header;
    bool write = false;
    Slice frame;  // kept only for reads, and for a multi that may contain create2
    TimePoint received;
    KeeperCode error = KeeperCode::kOk;  // if not kOk, the error to respond with
    int32_t large_bytes = 0;             // counted against largeRequestMaxBytes
    int64_t frame_bytes = 0;
  };
  // The state of a closed connection that its throttled requests still need.
  struct Orphan {
    SessionId session = 0;
    int32_t timeout_ms = 0;
    Ids auth;
    std::string ip;
  };
  // A request that may have to wait in the throttle queue.
  struct ThrottledRequest {
    ConnId conn = 0;
    RequestHeader header;
    Slice frame;
    TimePoint received;
    int32_t large_bytes = 0;
    std::shared_ptr<const Orphan> orphan{};
  };
  struct Connection;
  // An outstanding proposal and the connection that awaits its response (0: none on this server).
  struct Pending {
    Txn txn;
    ConnId conn = 0;
  };

  using Connections = boost::unordered_flat_map<ConnId, std::unique_ptr<Connection>>;

  // TreeEvents: watches fire while a transaction is applied.
  void on_created(std::string_view path) override;
  void on_deleted(std::string_view path) override;
  void on_data_changed(std::string_view path) override;
  void fire(const WatchEvent& event);
  void notify(Connection& c, const Slice& event);

  Connection* find(ConnId conn) const;
  // sessions (pipeline_session.cc)
  void connect(Connection& c, const Slice& frame, Now now, Effects& out);
  void resume_session(Connection& c, const ConnectRequest& request, Now now, Effects& out);
  void finish_session(Connection& c, bool valid, Now now, Effects& out);
  void close_local(Connection& c, const RequestHeader& header, TimePoint received, Now now, Effects& out);
  bool needs_global_session(OpCode op, const Slice& body) const;
  void upgrade_session(Connection& c, Now now, Effects& out);
  void expire_sessions(Now now, Effects& out);
  void dump_sessions(ServerInfo& info) const;
  void drop(Connection& c, Effects& out);  // emits Close and removes the connection
  void forget(Connection& c);
  // requests (pipeline.cc)
  void request(Connection& c, const Slice& frame, Now now, Effects& out);
  void process_early(ConnId conn, Now now, Effects& out);
  void process(Connection& c, const ThrottledRequest& held, bool throttled, Now now, Effects& out);
  // authentication (pipeline_auth.cc)
  void authenticate(Connection& c, const RequestHeader& header, Reader& r, Now now, Effects& out);
  void sasl_request(Connection& c, const RequestHeader& header, Reader& r, Now now, Effects& out);
  // `user` is the authenticated user if the step is the last one.
  void respond_to_sasl(Connection& c, int32_t xid, const SaslStep& step, const std::string& user, Effects& out);
  KeeperCode eager_acl_check(const Connection& c, OpCode op, const Slice& body) const;
  void enqueue(Connection& c, Entry entry, Effects& out);
  void finished(const Entry& entry);
  bool too_many_outstanding() const;
  // throttling (pipeline_throttle.cc)
  void pause(Connection& c, Effects& out);
  void resume_if_room(Connection& c, Effects& out);
  void account_request(Connection& c, OpCode op, Reader& r, Effects& out);
  size_t estimate_response_bytes(Connection& c, OpCode op, Reader& r, Effects& out);
  size_t estimate_node_bytes(const Connection& c, OpCode op, std::string_view path) const;
  bool drop_if_responses_too_large(Connection& c, Effects& out);
  // Closes connections until the watches fit their memory budget. Returns true if `c` was among them.
  bool drop_if_too_many_watches(const Connection& c, Effects& out);
  bool must_throttle() const;
  void release_throttled(Now now, Effects& out);
  void orphan_throttled(const Connection& c);
  void process_orphan(const ThrottledRequest& held, Now now, Effects& out);
  bool admit_large(int64_t frame_bytes) const;
  // Proposes or forwards a write. `conn` is 0 if the connection is already closed.
  void write(ConnId conn, SessionId session, const Ids& ids, const RequestHeader& header, const Slice& body, Now now,
             Effects& out);
  void propose(const PrepRequest& request, ConnId conn, Now now, Effects& out);
  void apply(Pending& pending, Now now, Effects& out);
  // pops the completed request and runs the reads that waited for it
  void complete_request(Connection& c, Now now, Effects& out);
  // replies (replies.cc)
  void reply_to_write(Connection& c, const Entry& entry, const Txn& txn, const TxnResult& result, Now now,
                      Effects& out);
  void reply_to_read(Connection& c, const Entry& entry, Now now, Effects& out);
  // Sends a response whose body is in scratch_.
  void reply(Connection& c, const RequestHeader& header, KeeperCode err, TimePoint received, Now now, Effects& out,
             Percentile latency = Percentile::kReadLatency);
  void reply_header(Connection& c, const ReplyHeader& header, Effects& out);
  void send(Connection& c, Slice bytes, Effects& out);
  KeeperCode read(Connection& c, OpCode op, Reader& r, Effects& out);  // writes the response body to scratch_
  KeeperCode read_node(Connection& c, OpCode op, const PathRequest& request, Buffer& body);
  void count_read(std::string_view path, size_t bytes);
  void count_write(int32_t type, const TxnBody& body);
  void count_watches();  // records the watches fired since the last call
  KeeperCode read_acl(const Connection& c, const std::string& path);
  KeeperCode read_many(Connection& c, Reader& r);
  KeeperCode read_ephemerals(const Connection& c, Reader& r);
  KeeperCode who_am_i(const Connection& c);
  void set_watches(Connection& c, const SetWatches2& request, Effects& out);

  const ZooConfig& config_;
  ServerId server_id_;
  std::unique_ptr<Database> database_;
  Broadcast& broadcast_;
  Authenticator auth_;
  SessionTracker sessions_;
  Prep prep_;
  Watches watches_;
  Audit audit_;
  Connections connections_;
  boost::unordered_flat_map<SessionId, ConnId> conn_of_session_;
  boost::unordered_flat_map<SessionId, int32_t> touched_;  // learners only
  std::deque<std::pair<TimePoint, ConnId>> sessionless_;   // connections by their deadline for the connect request
  boost::unordered_flat_map<std::string, int32_t> per_ip_;
  std::deque<Pending> pending_;
  Effects* events_out_ = nullptr;  // receives watch events while a transaction is applied
  Zxid applying_ = -1;             // the zxid of that transaction
  ServerStats stats_;
  std::deque<std::pair<Zxid, uint64_t>> digest_log_;  // for the `hash` command
  ConnectionThrottle connection_throttle_;
  std::deque<ThrottledRequest> throttled_;
  TimePoint next_throttle_check_;  // when to check the throttle queue again
  int64_t large_bytes_ = 0;        // the total size of the outstanding large requests
  bool ensemble_;                  // false on a standalone server
  std::unique_ptr<Metrics> own_metrics_;
  Metrics& metrics_;
  std::array<int64_t, 5> fired_{};  // the number of fired watches, by EventType
  int64_t in_process_ = 0, in_process_bytes_ = 0;
  std::string mode_ = "standalone";
  bool read_only_ = false;
  RandomBytes entropy_;
  GssapiFactory gssapi_;
  TimePoint started_;
  TimePoint next_container_check_;
  Buffer scratch_;
  log::Logger log_;
};

}  // namespace kz::zk
