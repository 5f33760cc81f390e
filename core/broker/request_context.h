// One request on its way through a handler: its header, where it came from, and the one answer it gets.
#pragma once
#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "core/broker/client_session.h"
#include "core/broker/memory_budget.h"
#include "core/broker/metrics/request_times.h"
#include "core/broker/quota/client_quotas.h"
#include "core/broker/quota/request_cost.h"
#include "core/kafka/header.h"
#include "core/ports/net.h"

namespace kz::broker {

// Whether only brokers and their controller send this request.
bool is_inter_broker_api(int16_t api_key);

// Movable; moved into an operation that answers later (from any thread). Whoever holds it last answers exactly once:
// respond, no_response or close. Destroyed unanswered (shutdown, a dropped operation), it closes the connection, so
// that no client waits for an answer that cannot come.
class RequestContext {
 public:
  RequestContext(std::shared_ptr<BrokerSession> session, kafka::RequestHeader header, IncomingRequest request)
      : session_(std::move(session)),
        header_(std::move(header)),
        request_(std::move(request)),
        request_bytes_(std::exchange(request_.frame, {}).size()) {}
  RequestContext(RequestContext&& o) noexcept = default;
  RequestContext& operator=(RequestContext&&) = delete;
  ~RequestContext() { close(); }

  const kafka::RequestHeader& header() const { return header_; }
  int16_t version() const { return header_.api_version; }
  int32_t correlation_id() const { return header_.correlation_id; }
  // Empty when null, as Kafka treats it.
  std::string client_id() const { return header_.client_id.value_or(""); }
  BrokerSession& session() const { return *session_; }
  const ConnectionInfo& connection() const { return session_->connection(); }
  Now now() const { return request_.now; }                 // when the request was read
  Executor& reactor() const { return *request_.reactor; }  // the thread that read it; timers of this request go there
  size_t request_bytes() const { return request_bytes_; }  // the context does not keep the frame itself
  // Address, listener, principal and client id, for log messages. On the reactor.
  std::string describe_client() const;

  // ---- memory; on the reactor ----

  // Reserves more memory for as long as the context lives. False: the budget is exhausted; the connection has been
  // closed and the reason logged.
  [[nodiscard]] bool reserve(size_t bytes);
  size_t reserved_bytes() const { return reserved_bytes_; }
  // The request may now wait for long, holding `bytes` instead of its frame: Reply::park.
  void park(size_t bytes) {
    if (request_.reply) request_.reply->park(bytes);
  }
  // The same for a request that ends with its connection. Its reservations are released, because the connection's
  // budget now covers them and can be enforced by closing the connection.
  void park_evictable(size_t bytes) {
    park(bytes + reserved_bytes_);
    reservations_.clear();
  }
  // The same for a request that holds its decoded entries and about as much for their results.
  void park() { park(2 * reserved_bytes_); }

  // Encodes with the request's version and sends.
  template <class Response>
  void respond(const Response& response) {
    const int32_t wait_ms = wait_of_client();
    if (!amendment_ && wait_ms == 0) {
      return send(kafka::encode_response(header_.correlation_id, header_.api_version, response));
    }
    Response amended = response;
    if (amendment_) (*std::exchange(amendment_, nullptr))(&amended, *this);
    if constexpr (requires { amended.throttle_time_ms; }) amended.throttle_time_ms = wait_ms;
    send(kafka::encode_response(header_.correlation_id, header_.api_version, amended));
  }
  // Before the handler: what else the answer has to say, or must not. change(response) or change(response, context),
  // on the thread that answers.
  template <class Response, class F>
  void set_response_filter(F change) {
    amendment_ =
        std::make_unique<Amendment>([change = std::move(change)](void* response, RequestContext& self) mutable {
          if constexpr (std::is_invocable_v<F&, Response&, RequestContext&>) {
            change(*static_cast<Response*>(response), self);
          } else {
            change(*static_cast<Response*>(response));
          }
        });
  }
  // A whole frame with response header.
  void send(Chain frame) {
    if (auto reply = std::move(request_.reply)) {
      reply->send(std::move(frame));
      timer_.completed();
    }
  }
  // Before the answer, on the reactor: the connection's next request may overlap this one's wait.
  void allow_pipelining() {
    if (request_.reply) request_.reply->allow_pipelining();
  }
  // acks=0: nothing is sent, the connection's next request is read.
  void no_response() {
    if (amendment_) return close();  // all that such a client can notice
    wait_of_client();
    if (auto reply = std::move(request_.reply)) {
      reply->send_no_response();
      timer_.completed();
    }
  }
  void close() {
    if (auto reply = std::move(request_.reply)) reply->close();
  }
  bool answered() const { return request_.reply == nullptr; }

  // ---- quotas ----

  ClientQuotas& quotas() const { return session_->quotas(); }
  QuotaClient quota_client() const {
    return {session_->user(), header_.client_id ? std::string_view(*header_.client_id) : std::string_view()};
  }
  // The client has used more than it may: the answer says so, and then its connection rests. The longest wait counts.
  void slow_down(QuotaKind kind, int32_t wait_ms) {
    const TimePoint until = request_.reactor->now().mono + ms(wait_ms);
    if (wait_ms <= 0 || until <= rest_until_) return;
    rest_until_ = until;
    rest_for_ = kind;
  }
  // Counts towards a quota of the client, which has to wait if that is exceeded.
  void count(QuotaKind kind, double amount) {
    if (!quotas().any(kind)) return;
    slow_down(kind, quotas().use(kind, quota_client(), amount, request_.reactor->now().mono));
  }
  // Partitions are about to be created or deleted for the client. False: it has overdrawn its quota, and must not; only
  // if strict.
  bool check_mutation_quota(int32_t partitions, bool strict);
  // Counts towards request_percentage from now on: the handler begins. Null: there is no such quota.
  std::shared_ptr<RequestCost> measure();
  // The time of this request is nobody's.
  void exempt_from_request_quota() {
    if (const auto time = std::exchange(time_, nullptr)) time->forget();
  }
  // Before the handler: tells how long the answer took.
  void set_timer(RequestTimer timer) { timer_ = std::move(timer); }
  // Moves the request out of the handler, to be answered later, and parks it. On the reactor.
  RequestContext respond_later() {
    park();
    return std::move(*this);
  }

 private:
  // Milliseconds; its connection is told to rest for as long.
  int32_t wait_of_client() {
    const bool concerned = time_ != nullptr || rest_until_ != TimePoint{};
    return concerned ? settle_quotas() : 0;
  }
  int32_t settle_quotas();

  using Amendment = std::move_only_function<void(void* response, RequestContext& self)>;

  std::shared_ptr<BrokerSession> session_;
  std::unique_ptr<Amendment> amendment_;
  kafka::RequestHeader header_;
  IncomingRequest request_;
  size_t request_bytes_;
  size_t reserved_bytes_ = 0;
  size_t unbudgeted_bytes_ = 0;  // the part of reserved_bytes_ that is too small to be taken from the budget
  std::vector<MemoryBudget::Reservation> reservations_;
  std::shared_ptr<RequestCost> time_;  // null: nobody wants to know it
  TimePoint rest_until_;
  QuotaKind rest_for_ = QuotaKind::kProduce;
  RequestTimer timer_;
};

}  // namespace kz::broker
