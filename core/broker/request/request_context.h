// RequestContext: a request that is being handled: its header, its connection, its quota state and its response.
#pragma once
#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "core/broker/memory_budget.h"
#include "core/broker/metrics/request_times.h"
#include "core/broker/quota/client_quotas.h"
#include "core/broker/quota/request_cost.h"
#include "core/broker/request/client_session.h"
#include "core/kafka/header.h"
#include "core/ports/net.h"

namespace kz::broker {

// Whether only brokers and their controller send this request.
bool is_inter_broker_api(const kafka::RequestHeader& header);

// A handler moves the context into an operation to respond later, from any thread. The final owner calls exactly one of
// respond(), no_response() and close(). Destroying a context without a response (at shutdown, or with a canceled
// operation) closes the connection, so that the client does not wait forever.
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
  Now now() const { return request_.now; }  // when the request was read
  // The thread that read the request, which also runs its timers.
  Executor& reactor() const { return *request_.reactor; }
  size_t request_bytes() const { return request_bytes_; }  // the context does not keep the frame itself
  // Returns the address, listener, principal and client id, for log messages. Call it on the reactor.
  std::string describe_client() const;

  // ---- memory accounting; call on the reactor ----

  // Reserves additional memory for the lifetime of the context. Returns false, and changes nothing, if the budget is
  // exhausted.
  [[nodiscard]] bool reserve(size_t bytes);
  // Like reserve(), but may exceed the budget. For memory that an earlier reservation or another budget bounds.
  void charge(size_t bytes);
  size_t reserved_bytes() const { return reserved_bytes_; }
  // Before a long wait: charges the connection for `bytes` instead of the request's frame. See Reply::park.
  void park(size_t bytes) {
    if (request_.reply) request_.reply->park(bytes);
  }
  // Like park(), for a request that is canceled when its connection closes. The reserved memory is charged to the
  // connection instead of the shared budget, because closing the connection frees it.
  void park_evictable(size_t bytes) {
    park(bytes + reserved_bytes_);
    reservations_.clear();
  }
  // Calls park() with twice the reserved memory, to cover the decoded request and results of about the same size.
  void park() { park(2 * reserved_bytes_); }

  // Encodes the response in the request's version and sends it.
  template <class Response>
  void respond(const Response& response) {
    const int32_t wait_ms = throttle_time_for_response();
    if (!response_filter_ && wait_ms == 0) return encode_and_send(response);
    Response filtered = response;
    if (response_filter_) (*std::exchange(response_filter_, nullptr))(&filtered, *this);
    if constexpr (requires { filtered.throttle_time_ms; }) filtered.throttle_time_ms = wait_ms;
    encode_and_send(filtered);
  }
  // Adds the error codes of a response that is not sent to the request metrics.
  template <class Response>
  void count_errors(const Response& response) {
    timer_.count_errors(response);
  }
  // Installs a filter that adds or removes entries before the response is sent. Call it before the handler runs. The
  // filter is invoked as change(response) or change(response, context) on the responding thread.
  template <class Response, class F>
  void set_response_filter(F change) {
    response_filter_ =
        std::make_unique<ResponseFilter>([change = std::move(change)](void* response, RequestContext& self) mutable {
          if constexpr (std::is_invocable_v<F&, Response&, RequestContext&>) {
            change(*static_cast<Response*>(response), self);
          } else {
            change(*static_cast<Response*>(response));
          }
        });
  }
  // Sends an encoded frame, including the response header.
  void send(Chain frame) {
    if (auto reply = std::move(request_.reply)) {
      reply->send(std::move(frame));
      timer_.completed();
    }
  }
  // Lets the connection's next request start while this one waits. Call it on the reactor, before responding.
  void allow_pipelining() {
    if (request_.reply) request_.reply->allow_pipelining();
  }
  // For acks=0: sends nothing and resumes reading from the connection.
  void no_response() {
    if (response_filter_) return close();  // the only way to signal an error to such a client
    throttle_time_for_response();
    if (auto reply = std::move(request_.reply)) {
      reply->send_no_response();
      timer_.completed();
    }
  }
  void close() {
    if (auto reply = std::move(request_.reply)) reply->close();
  }
  bool responded() const { return request_.reply == nullptr; }

  // ---- quotas ----

  ClientQuotas& quotas() const { return session_->quotas(); }
  QuotaClient quota_client() const {
    return {session_->user(), header_.client_id ? std::string_view(*header_.client_id) : std::string_view()};
  }
  // Throttles the client: the response carries throttle_time_ms and the connection is muted for that time. If called
  // more than once, the longest time applies.
  void throttle(QuotaKind kind, int32_t wait_ms) {
    const TimePoint until = request_.reactor->now().mono + ms(wait_ms);
    if (wait_ms <= 0 || until <= throttled_until_) return;
    throttled_until_ = until;
    throttle_kind_ = kind;
  }
  // Records usage against a client quota and throttles the client if it is exceeded.
  void record_quota_usage(QuotaKind kind, double amount) {
    if (!quotas().any(kind)) return;
    throttle(kind, quotas().use(kind, quota_client(), amount, request_.reactor->now().mono));
  }
  // Records the creation or deletion of partitions against controller_mutation_rate. Returns false if the quota is
  // exceeded and `strict` is set, in which case the mutation must be rejected.
  bool check_mutation_quota(int32_t partitions, bool strict);
  // Starts charging the handler's time to the request_percentage quota. Returns null if no such quota applies.
  std::shared_ptr<RequestCost> start_request_quota();
  // Excludes this request from the request_percentage quota.
  void exempt_from_request_quota() {
    if (const auto cost = std::exchange(cost_, nullptr)) cost->forget();
  }
  // Sets the timer that records the request's latency metrics. Call it before the handler runs.
  void set_timer(RequestTimer timer) { timer_ = std::move(timer); }
  // Parks the request and moves it out of the handler, which responds later. Call it on the reactor.
  RequestContext respond_later() {
    park();
    return std::move(*this);
  }

 private:
  // Returns how much the shared budget must give for `bytes` more.
  size_t budget_share(size_t bytes) const;
  template <class Response>
  void encode_and_send(const Response& response) {
    timer_.count_errors(response);
    send(kafka::encode_response(header_.correlation_id, header_.api_version, response));
  }
  // Mutes the connection if the client is throttled, and returns the throttle time in milliseconds.
  int32_t throttle_time_for_response() {
    const bool has_quota = cost_ != nullptr || throttled_until_ != TimePoint{};
    return has_quota ? apply_throttle() : 0;
  }
  int32_t apply_throttle();

  using ResponseFilter = std::move_only_function<void(void* response, RequestContext& self)>;

  std::shared_ptr<BrokerSession> session_;
  std::unique_ptr<ResponseFilter> response_filter_;
  kafka::RequestHeader header_;
  IncomingRequest request_;
  size_t request_bytes_;
  size_t reserved_bytes_ = 0;
  std::vector<MemoryBudget::Reservation> reservations_;
  std::shared_ptr<RequestCost> cost_;  // null if no request quota applies
  TimePoint throttled_until_;
  QuotaKind throttle_kind_ = QuotaKind::kProduce;
  RequestTimer timer_;
};

}  // namespace kz::broker
