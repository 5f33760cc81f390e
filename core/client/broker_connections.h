// BrokerConnections: one connection to each broker that its owner names, with versions negotiated, a login where one is
// asked for, several requests in flight, deadlines and a back-off between attempts. It knows nothing of metadata: the
// owner says where a broker is, and says so again when it moves. The clients stand on it (KafkaClient), and so does
// whatever a broker asks of other brokers.
// Follows NetworkClient.java, ClusterConnectionStates.java @ 3.4.0; KIP-35, KIP-144, KIP-511.
// Owner: one executor; every call and callback on its thread, and no callback inside a call. Not thread-safe.
#pragma once
#include <cstdint>
#include <deque>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/executor.h"
#include "core/base/log.h"
#include "core/base/rng.h"
#include "core/bytes/reader.h"
#include "core/client/host_port.h"
#include "core/client/node_traffic.h"
#include "core/kafka/codec.h"
#include "core/kafka/header.h"
#include "core/ports/net.h"

namespace kz::client {

struct VersionRange {
  int16_t min = 0;
  int16_t max = -1;
};

// How one request is to be treated. Versions are cut to what the broker has.
struct SendOptions {
  int16_t min_version = 0;
  int16_t max_version = INT16_MAX;
  int32_t timeout_ms = 0;       // 0 = request_timeout_ms; counts from the call, connecting included
  bool expect_response = true;  // false: acks=0; done is called with an empty frame once the request is handed over
  bool login = false;           // a request of the login itself: goes before the connection is ready
};

class BrokerConnections;
// A broker that does not accept us, or we not it: what Java throws.
struct Rejection {
  std::string exception;  // full class name
  std::string message;
};
// What a connection goes through once its versions are known and before its first request: SASL. Asks by send() with
// SendOptions::login and calls done once: with how long the login holds in ms, 0 for ever, after which it is renewed;
// a refusal closes the connection. TLS comes before all of this and is the Connector's.
using LoginDone = std::move_only_function<void(std::expected<int64_t, Rejection>)>;
using Login = std::function<void(BrokerConnections&, BrokerId, LoginDone done)>;

struct ConnectionsConfig {
  std::string client_id;
  std::string log_prefix;                   // "Producer clientId=console-producer": stands in brackets before each line
  int32_t request_timeout_ms = 30000;       // of a request without one of its own, and of the steps until ready
  int32_t reconnect_backoff_ms = 50;        // doubles with each failure...
  int32_t reconnect_backoff_max_ms = 1000;  // ...up to this, a fifth more or less
  size_t frame_max = size_t{512} * 1024 * 1024;
  Login login;  // none: ready as soon as the versions are known
};

// A connection that ended or could not be made, but not by the owner's wish.
struct ConnectionLoss {
  BrokerId node = -1;
  HostPort address;
  Error why;
  enum class Stage : uint8_t { kConnecting, kSetUp /* connected, not ready */, kReady } stage = Stage::kConnecting;
  int attempts = 1;                  // in a row that did not get as far as ready
  std::optional<Rejection> rejection{};  // trying again will not help
  std::string first_bytes;           // of a peer that does not speak Kafka's protocol
};

class BrokerConnections final : private ConnectionHandler {
 public:
  // Errors. Never sent: kUnreachable (no connection was to be had, or not in time), kUnsupportedVersion (detail = api
  // key), kNotFound (the node has no address). Sent, and perhaps acted upon: kDisconnected, kTimeout, kMalformed. The
  // frame is the body's, header read; version is the one used.
  using RawDone = std::move_only_function<void(Result<Slice> body, int16_t version)>;
  template <class Resp>
  using Done = std::move_only_function<void(Result<Resp>, int16_t version)>;
  // Makes the whole request frame for the version chosen.
  using EncodeFn = std::move_only_function<Result<Chain>(int16_t version, int32_t correlation_id)>;

  BrokerConnections(ConnectionsConfig config, Connector& connector, Executor& executor, Rng& rng);
  ~BrokerConnections() override;
  BrokerConnections(const BrokerConnections&) = delete;
  BrokerConnections& operator=(const BrokerConnections&) = delete;

  // Where the broker is. Another address than before ends the connection to the old one, and the next attempt does not
  // wait. Connects when there is something to send.
  void set_address(BrokerId node, const HostPort& address);
  // Ends its connection; what it was asked fails as by a lost connection.
  void forget(BrokerId node);
  bool knows(BrokerId node) const { return nodes_.contains(node); }

  // Sends in the order of the calls. A node without a connection gets one; the request waits for it.
  void send_raw(BrokerId node, int16_t api_key, VersionRange ours, EncodeFn encode, SendOptions options, RawDone done);
  // The highest common version of Req.
  template <class Req, class Resp>
  void send(BrokerId node, Req request, SendOptions options, Done<Resp> done) {
    send_made<Req, Resp>(
        node, [request = std::move(request)](int16_t) mutable { return std::move(request); }, options, std::move(done));
  }
  // The same, the request made once the version is known.
  template <class Req, class Resp, class Make>
  void send_made(BrokerId node, Make make, SendOptions options, Done<Resp> done) {
    EncodeFn encode = [this, make = std::move(make)](int16_t version, int32_t id) mutable -> Result<Chain> {
      Req request = make(version);
      KZ_CHECK(kafka::check(request, version));
      return kafka::encode_linked_request(version, id, std::optional<std::string_view>(config_.client_id), request);
    };
    send_raw(node, Req::kApiKey, {Req::kMinVersion, Req::kMaxVersion}, std::move(encode), options,
             [done = std::move(done)](Result<Slice> body, int16_t version) mutable {
               if (!body) return done(std::unexpected(body.error()), version);
               if (body->empty()) return done(Resp{}, version);
               Reader reader(*body);
               done(kafka::decode_body<Resp>(reader, version), version);
             });
  }

  // Begins to connect, respecting the back-off, unless a connection exists. The ready listener hears of success.
  void connect(BrokerId node);
  // Ends the connection; its requests fail.
  void disconnect(BrokerId node);
  bool ready(BrokerId node) const;
  bool any_ready() const;
  bool any_open() const;  // connected at all, ready or not
  // Requests without an answer yet, those that wait for the connection included.
  size_t in_flight(BrokerId node) const;
  // The range that a ready node advertised for an api; nullopt when it is not ready or lacks the api.
  std::optional<VersionRange> versions(BrokerId node, int16_t api_key) const;
  // As NetworkClient.leastLoadedNode: the ready one with the fewest requests, then one that is connecting, then the one
  // tried longest ago; nullopt when all are backing off.
  std::optional<BrokerId> least_loaded(std::span<const BrokerId> among);
  // Of every node that was asked something and not forgotten.
  std::map<BrokerId, NodeTraffic> traffic() const;
  // The correlation id of the request that is being encoded, or else of the next one.
  int32_t next_correlation_id() const { return next_correlation_; }

  void set_ready_listener(std::function<void(BrokerId)> listener) { ready_ = std::move(listener); }
  // Called before the requests of the lost connection fail.
  void set_loss_listener(std::function<void(const ConnectionLoss&)> listener) { lost_ = std::move(listener); }

  // Closes all connections; nothing is called any more.
  void close();

  const ConnectionsConfig& config() const { return config_; }

 private:
  struct Request {
    int16_t api_key = 0;
    int16_t version = 0;
    int32_t correlation_id = 0;
    VersionRange ours;
    SendOptions options;
    EncodeFn encode;
    RawDone done;
    TimePoint deadline;
    TimePoint sent;
  };
  enum class State : uint8_t { kDown, kConnecting, kNegotiating, kLoggingIn, kReady };
  struct Node {
    BrokerId id = 0;
    HostPort address;
    State state = State::kDown;
    ConnId conn = 0;
    int failures = 0;
    TimePoint not_before;
    TimePoint last_attempt;
    std::vector<std::pair<int16_t, VersionRange>> versions;  // by api key, sorted
    int16_t api_versions_version = 3;
    int32_t negotiation_id = 0;
    TimePoint negotiated_since;
    TimePoint set_up_deadline;
    std::deque<Request> queued;
    std::deque<Request> in_flight;
    TimerId connect_timer = 0;
    TimerId login_timer = 0;  // when the login is to be renewed
    TimerId deadline_timer = 0;
    TimePoint deadline_at;
    NodeTraffic traffic;
    size_t load() const { return in_flight.size() + queued.size(); }
  };

  void on_connected(ConnId conn) override;
  void on_frame(ConnId conn, Slice frame) override;
  void on_closed(ConnId conn, Error why, std::string first_bytes) override;

  Node* find(BrokerId id) const;
  Node* by_conn(ConnId conn) const;
  void ensure_connection(Node& n);
  void open(Node& n);
  void negotiate(Node& n);
  void on_versions(Node& n, const Slice& frame);
  void log_in(Node& n);
  void logged_in(Node& n, std::expected<int64_t, Rejection> outcome, bool renewed);
  void become_ready(Node& n);
  void send_queued(Node& n);
  void transmit(Node& n, Request request);
  // Closes a connection that is of no use.
  void drop(Node& n, Error why, std::string first_bytes = {}, std::optional<Rejection> rejection = {});
  // One that ended without the owner's wish.
  void lose(Node& n, Error why, std::string first_bytes, std::optional<Rejection> rejection = {});
  void take_down(Node& n, Error why);  // what all ends have in common
  void fail_requests(Node& n, Error why);
  void arm_deadline(Node& n);
  void check_deadlines(Node& n);
  void fail_later(RawDone done, Error why, int16_t version = 0);
  TimePoint now() const { return executor_.now().mono; }

  ConnectionsConfig config_;
  Connector& connector_;
  Executor& executor_;
  Rng& rng_;
  log::Logger log_;
  std::map<BrokerId, std::unique_ptr<Node>> nodes_;
  std::map<ConnId, Node*> by_conn_;
  int32_t next_correlation_ = 0;
  bool closed_ = false;
  std::function<void(BrokerId)> ready_;
  std::function<void(const ConnectionLoss&)> lost_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace kz::client
