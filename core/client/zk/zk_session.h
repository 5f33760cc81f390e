// ZkSession is the protocol state machine of a ZooKeeper client: the handshake, xids, pings, response ordering and
// watches. It does no I/O. Inputs are member function calls, and effects are returned in ZkSession::Output. All paths
// include the chroot.
// Source: ClientCnxn.java, ZKWatchManager.java @ release-3.8.0. Owned by ZkClient. Not thread-safe.
#pragma once
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/bytes/slab.h"
#include "core/client/zk/zk_watches.h"
#include "core/zk/config/jaas.h"
#include "core/zk/protocol/digest_md5.h"
#include "core/zk/protocol/proto.h"

namespace kz::client {

class ZkSession {
 public:
  using WatchFn = ZkWatches::WatchFn;
  using ReplyFn = std::move_only_function<void(zk::KeeperCode, Slice body)>;
  // The watch that a request registers. kRemove marks a removeWatches request, which unregisters watches.
  enum class WatchKind : uint8_t { kNone, kData, kExists, kChild, kPersistent, kRecursive, kRemove };
  struct Request {
    zk::OpCode type = zk::OpCode::kError;
    Slice body;
    ReplyFn done;
    WatchKind watch = WatchKind::kNone;
    std::string path;  // the path to watch
    ZkWatches::Watcher watcher{};
    zk::WatcherType remove_type = zk::WatcherType::kAny;
    bool remove_local = false;   // remove the watches even if no server is reachable
    bool checks_server = false;  // sent while all other requests wait, and never resent
    int losses = 0;              // connections lost while this request was in flight
  };
  static constexpr size_t kLargeBytes = 64 * 1024;  // smaller requests are assumed to fit any jute.maxbuffer
  static constexpr int kLossesMax = 3;
  enum class SessionEvent : uint8_t { kNothing, kCheckServer, kConnected, kExpired, kAuthFailed, kClosed, kBroken };
  // The effects of one step. The owner sends the frames and then runs the calls in order, outside the state machine.
  struct Output {
    std::vector<Slice> frames;
    std::vector<std::move_only_function<void()>> calls;
    SessionEvent happened = SessionEvent::kNothing;
    const char* why = "";        // the reason for kBroken, after which the owner must close the connection
    std::string gssapi_error{};  // why a Kerberos login failed, for the log
  };

  // With `retry_lost`, requests without a response are resent after a reconnect. A server silently closes the
  // connection on an oversized request, so resending it forever would block all other requests. The largest request
  // therefore fails with kMarshallingError after kLossesMax lost connections.
  // With `read_only`, a read-only server that has lost its quorum is accepted.
  explicit ZkSession(bool retry_lost, bool read_only = false) : retry_lost_(retry_lost), may_read_only_(read_only) {}

  // Makes every connection start with a SASL exchange (DIGEST-MD5). `nonce` returns new random text for each exchange.
  void set_login(zk::SaslLogin login, std::function<std::string()> nonce);
  // Makes every connection start with a GSSAPI exchange instead. Its results go to on_gssapi_step(). A failure may be
  // due to one server or to the KDC. So a new session fails only after `hosts` attempts, and one in use after its
  // timeout.
  void set_gssapi(std::function<std::unique_ptr<sasl::GssapiExchange>()> factory, size_t hosts);
  void on_gssapi_step(sasl::GssapiStep step, TimePoint now, Output& out);
  // Makes every connection report kCheckServer after its login. Until accept_server(), the session sends only the
  // requests that check the server, restores no watches, and ignores the server's zxid.
  void require_server_check() { checks_servers_ = true; }
  void accept_server(TimePoint now, Output& out) { established(now, out); }
  // Starts a new session (ID 0) or resumes an existing one. Clears the watches and keeps the auth info.
  void begin(SessionId id, std::string password, int32_t timeout_ms);
  void submit(Request request, TimePoint now, Output& out);
  void add_auth(std::string scheme, std::optional<std::string> auth, std::move_only_function<void(zk::KeeperCode)> done,
                TimePoint now, Output& out);
  // Call when the connection is established. Sends the ConnectRequest.
  void on_transport_up(TimePoint now, Output& out);
  void on_frame(const Slice& frame, TimePoint now, Output& out);
  // Call when the connection is lost. Requests in flight fail with kConnectionLoss or are kept for a retry.
  void on_transport_lost(Output& out);
  // Call when the connection failed because a response exceeded the frame limit. Fails the oldest request in flight,
  // because resending it would only break the next connection.
  void on_response_too_large(Output& out);
  // Fails the requests that have not been sent. Used when no connection can be established.
  void fail_queued(zk::KeeperCode code, Output& out);
  void on_tick(TimePoint now, Output& out);
  TimePoint deadline() const;
  // Ends the session locally. All outstanding requests fail with kSessionExpired.
  void abandon(Output& out);
  // Queues closeSession after the pending requests.
  void request_close(TimePoint now, Output& out);

  bool connected() const { return phase_ == Phase::kConnected; }
  bool logging_in() const { return phase_ == Phase::kSasl; }
  bool checking_server() const { return phase_ == Phase::kChecking; }
  bool used() const { return used_; }
  bool over() const { return phase_ == Phase::kOver; }
  bool resumed() const { return resumed_; }
  bool read_only() const { return connected() && read_only_; }  // the server serves reads only
  SessionId id() const { return id_; }
  const std::string& password() const { return password_; }
  int32_t negotiated_timeout_ms() const { return negotiated_ms_; }
  Zxid last_zxid() const { return last_zxid_; }
  bool idle() const { return pending_.empty() && queued_.empty(); }

  // Returns the size of the request that was failed as oversized since the last call, or 0.
  size_t take_rejected_bytes() { return std::exchange(rejected_bytes_, 0); }

 private:
  enum class Phase : uint8_t { kDown, kHandshake, kSasl, kChecking, kConnected, kOver };
  struct Pending {
    int32_t xid = 0;
    Request request;
  };
  struct Auth {
    std::string scheme;
    std::optional<std::string> auth;
    std::move_only_function<void(zk::KeeperCode)> done;
  };
  void on_connect_response(const Slice& frame, TimePoint now, Output& out);
  void send_sasl(std::string_view token, TimePoint now, Output& out);
  void on_sasl(zk::KeeperCode err, const Slice& body, TimePoint now, Output& out);
  void begin_gssapi(TimePoint now, Output& out);
  void on_gssapi_response(zk::KeeperCode err, const Slice& body, Output& out);
  void logged_in(TimePoint now, Output& out);
  void established(TimePoint now, Output& out);
  bool exchanges_requests() const { return connected() || checking_server(); }
  void on_event(const Slice& body, int64_t zxid, Output& out);
  void on_reply(int32_t xid, zk::KeeperCode err, Slice body, Output& out);
  void transmit(TimePoint now, Output& out);
  void send(Request request, TimePoint now, Output& out);
  void frame(int32_t xid, zk::OpCode type, Bytes body, TimePoint now, Output& out);
  void send_auth(const Auth& auth, TimePoint now, Output& out);
  void rearm_watches(TimePoint now, Output& out);
  void end(zk::KeeperCode code, SessionEvent happened, Output& out);
  // Fails the largest request if the server appears to reject it for its size.
  void fail_oversized_request(std::deque<Request>& kept, Output& out);
  static void notify_watchers(std::vector<ZkWatches::Event>& events, int64_t zxid, Output& out);
  // Completes a request, and registers or removes its watch depending on the result.
  void finish(Request& request, zk::KeeperCode err, Slice body, Output& out);

  const bool retry_lost_;
  const bool may_read_only_;
  bool checks_servers_ = false;
  bool read_only_ = false;
  Phase phase_ = Phase::kDown;
  SessionId id_ = 0;
  std::string password_ = std::string(16, '\0');
  int32_t requested_timeout_ms_ = 0;
  int32_t negotiated_ms_ = 0;
  Zxid last_zxid_ = 0;
  bool resumed_ = false;
  bool used_ = false;  // the owner has had this session, so it may have ephemeral nodes
  int32_t next_xid_ = 1;
  TimePoint last_sent_;
  TimePoint last_received_;
  bool ping_outstanding_ = false;
  size_t rejected_bytes_ = 0;
  std::deque<Request> queued_;
  std::deque<Pending> pending_;
  std::deque<std::move_only_function<void(zk::KeeperCode)>> auth_pending_;  // one per auth frame; may be null
  std::vector<Auth> auths_;
  std::optional<zk::SaslLogin> login_;
  std::function<std::string()> nonce_;
  std::optional<zk::DigestMd5Client> sasl_;  // set during the SASL exchange
  std::function<std::unique_ptr<sasl::GssapiExchange>()> gssapi_factory_;
  std::unique_ptr<sasl::GssapiExchange> gssapi_;  // set during the GSSAPI exchange
  bool gssapi_busy_ = false;                      // a step is in progress
  size_t hosts_ = 1, gssapi_failures_ = 0;
  std::optional<TimePoint> gssapi_since_;  // the first of the consecutive attempts that have not succeeded
  ZkWatches watches_;
};

}  // namespace kz::client
