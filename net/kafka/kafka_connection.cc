#include "net/kafka/kafka_connection.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "core/base/check.h"
#include "core/bytes/reader.h"
#include "net/audit_backlog.h"
#include "net/kafka/socket_server_impl.h"

namespace kz::net {
namespace {

// Limits on the pipelined requests of one connection, such as produce requests that wait for replication. They cover a
// round trip between brokers and use no more memory than a few large batches.
constexpr uint32_t kOverlapMax = 10;
constexpr size_t kOverlapBytesMax = 16 << 20;
// One read can hold thousands of pipelined requests. After this time the reactor serves its other connections first.
constexpr Duration kRequestTimeSlice = ms(10);
// Timing each response of a busy connection would add measurably to the CPU time of its requests.
constexpr Duration kResponseSampleInterval = ms(10);

// Completes one request: inline on the connection's reactor, and by posting from any other thread.
class ReplyOnce final : public Reply {
 public:
  ReplyOnce(std::shared_ptr<KafkaConnection> connection, uint32_t request)
      : connection_(std::move(connection)), request_(request) {}
  // Close the connection if the request was dropped, because the client would otherwise wait forever.
  ~ReplyOnce() override {
    if (!completed_.exchange(true)) complete(std::nullopt, true);
  }
  void allow_pipelining() override { connection_->allow_pipelining(request_); }
  void park(size_t bytes) override {
    KZ_ASSERT(connection_->reactor().on_thread());
    connection_->park(request_, bytes);
  }
  void throttle(Duration time) override { throttle_time_ = time; }
  void send(Chain body) override {
    claim();
    complete(std::move(body));
  }
  void send_last(Chain body) override {
    claim();
    complete(std::move(body), true);
  }
  void send_no_response() override {
    claim();
    complete(std::nullopt);
  }
  void close() override {
    claim();
    complete(std::nullopt, true);
  }

 private:
  void claim() { KZ_ASSERT_MSG(!completed_.exchange(true), "a request was completed twice"); }
  void complete(std::optional<Chain> body, bool close = false) {
    if (connection_->server_closed()) return;  // a pending request may outlive the reactor
    KafkaConnection::Response response{request_, std::move(body), close, throttle_time_};
    Reactor& reactor = connection_->reactor();
    if (reactor.on_thread()) {
      connection_->complete(std::move(response));
    } else {
      connection_->mark_queued(response);
      reactor.post(
          [c = std::move(connection_), response = std::move(response)]() mutable { c->complete(std::move(response)); });
    }
  }
  std::shared_ptr<KafkaConnection> connection_;
  const uint32_t request_;
  Duration throttle_time_{};
  std::atomic<bool> completed_{false};
};

}  // namespace

KafkaConnection::KafkaConnection(Reactor& reactor, SecuredSocket socket, ConnectionOptions options, ConnectionInfo info,
                                 std::shared_ptr<SocketServer::Impl> server, KafkaWorker& worker)
    : Connection(reactor, socket.fd, info.id, options, std::move(socket.tls)),
      frame_max_(options.frame_max),
      info_(std::move(info)),
      server_(std::move(server)),
      worker_(worker),
      session_(server_->service.on_open(info_)) {}

void KafkaConnection::open() {
  join_budget();
  start();
}

std::string KafkaConnection::describe() const {
  const std::string identity = session_->describe();
  return fmt::format("/{}:{} (listener {}{}{})", info_.client_address, info_.client_port, info_.listener,
                     identity.empty() ? "" : ", ", identity);
}

void KafkaConnection::join_budget() {
  traffic_class_ = session_->traffic_class();
  SocketServer::Impl::Budget& budget = server_->budget(traffic_class_);
  // Unauthenticated connections never wait for memory. Their frames count as retained memory, and the largest holders
  // are evicted.
  set_memory_pool(traffic_class_ == TrafficClass::kUnauthenticated ? nullptr : &budget.frames);
  account_.emplace(budget.retained, id(), RetainedMemory::Victim{&reactor(), weak_from_this()});
}

void KafkaConnection::mark_queued(Response& response) const {
  if (server_->on_response_sent && !response.queued_at) response.queued_at = reactor().clock();
}

void KafkaConnection::on_buffers_changed() {
  if (timed_ && bytes_to_send() == 0) {
    timed_->sending = reactor().clock() - timed_since_;
    server_->on_response_sent(*std::exchange(timed_, std::nullopt));
  }
  update_account();
}

void KafkaConnection::update_account() {
  if (!account_) return;
  size_t bytes = buffered_bytes() + session_->retained_bytes() + (held_ ? held_->size() : 0);
  for (const InFlight& request : in_flight_) bytes += request.parked_bytes;
  for (const Response& response : out_of_order_) bytes += response.body ? response.body->size() : 0;
  if (bytes == account_->bytes()) return;
  for (RetainedMemory::Victim& victim : account_->set(bytes, reactor().now().mono)) {
    auto evict_it = [weak = std::move(victim.connection)] {
      if (const auto connection = weak.lock()) static_cast<KafkaConnection&>(*connection).evict();
    };
    // Evict immediately if possible, because this reactor may process many more requests before it runs posted tasks.
    if (victim.reactor == &reactor()) {
      evict_it();
    } else {
      victim.reactor->post(std::move(evict_it));
    }
  }
}

void KafkaConnection::evict() {
  if (!account_) return;
  const char* const budget = traffic_class_ == TrafficClass::kUnauthenticated ? "unauthenticated connections"
                             : traffic_class_ == TrafficClass::kClient        ? "clients"
                                                                              : "inter-broker traffic";
  server_->logger.warn(
      "Closing the connection from {}: the memory budget for {} ({} bytes) is exhausted, and this connection holds {} "
      "bytes in unread responses and pending requests. Fix or block the client, or give the broker more memory",
      describe(), budget, server_->budget(traffic_class_).retained.limit(), account_->bytes());
  held_.reset();
  drop();
}

void KafkaConnection::park(uint32_t request, size_t bytes) {
  if (closed()) return;
  InFlight& parked = in_flight_.at(request - first_waiting_);
  release_frames(std::exchange(parked.frame_bytes, 0));
  parked.parked_bytes = bytes;
  if (!in_request_) update_account();
}

void KafkaConnection::on_starved() {
  if (server_->memory_warning.is_due(reactor().now().mono)) {
    server_->logger.warn(
        "Not reading from {} until memory for requests is free. If this continues, check the disks, or raise "
        "queued.max.request.bytes",
        describe());
  }
  server_->close_stalled();
}

void KafkaConnection::on_closed(Error why, std::string) {
  if (why.code == Errc::kTooLarge) {
    server_->logger.warn(
        "Unexpected error from /{} (listener {}, connection {}); closing connection: Invalid receive (size = {})",
        info_.client_address, info_.listener, info_.id, why.detail);
  }
  account_.reset();
  server_->unregister(worker_, *this);
}

bool KafkaConnection::server_closed() const { return server_->connections_closed; }

// Responses are sent in request order.
void KafkaConnection::complete(Response response) {
  if (closed()) return;
  if (response.request != first_waiting_) {
    mark_queued(response);
    out_of_order_.push_back(std::move(response));
    return update_account();
  }
  send(std::move(response));
  while (!out_of_order_.empty()) {
    const auto next = std::ranges::find(out_of_order_, first_waiting_, &Response::request);
    if (next == out_of_order_.end()) break;
    Response due = std::move(*next);
    out_of_order_.erase(next);
    send(std::move(due));
  }
  // A Kerberos login completes after its request has returned.
  if (!in_request_ && !closed() && traffic_class_ == TrafficClass::kUnauthenticated &&
      session_->traffic_class() != traffic_class_)
    join_budget();
  if (account_ && account_->bytes() > 0) update_account();
  start_next_request();
}

void KafkaConnection::send(Response response) {
  ++first_waiting_;
  release_frames(in_flight_.front().frame_bytes);
  const int16_t api_key = in_flight_.front().api_key;
  if (server_->on_response_sent && response.body && !timed_ &&
      (api_key != timed_api_key_ || reactor().now().mono - timed_since_ >= kResponseSampleInterval)) {
    timed_api_key_ = api_key;
    timed_since_ = reactor().clock();
    const Duration queued = timed_since_ - response.queued_at.value_or(timed_since_);
    timed_ = {api_key, session_->traffic_class(), queued, {}};
  }
  in_flight_.erase(in_flight_.begin());
  const bool last = in_flight_.empty() && !has_backlog();  // pipelined requests tend to complete together
  if (response.body) last ? send_frame(std::move(*response.body)) : send_frame_soon(std::move(*response.body));
  if (response.throttle_time > Duration{}) mute_for(response.throttle_time);
  if (!response.close) return;
  if (response.body || bytes_to_send() > 0) return end_after_send();
  drop();
}

// Delivers the last response to the client, but removes the connection from the server right away.
void KafkaConnection::end_after_send() {
  held_.reset();
  close_after_send();
  reactor().post([self = std::static_pointer_cast<KafkaConnection>(shared_from_this())] {
    self->server_->unregister(self->worker_, *self);
  });
}

// Mutes the connection in case the client ignores throttle_time_ms (KIP-219). A disconnect is still detected.
void KafkaConnection::mute_for(Duration time) {
  const TimePoint until = reactor().now().mono + time;
  if (closed() || until <= throttled_until_) return;
  throttled_until_ = until;
  pause(kExecuting);
  reactor().at(until, [weak = weak_from_this()] {
    if (const auto self = std::static_pointer_cast<KafkaConnection>(weak.lock())) self->start_next_request();
  });
}

// Starts the next request if that is allowed now.
void KafkaConnection::start_next_request() {
  if (closed() || throttled()) return;
  if (held_) {
    if (executing()) return;
    // Run it in a later event, because the caller may be processing the frames of another connection.
    reactor().post([self = std::static_pointer_cast<KafkaConnection>(shared_from_this())] {
      if (self->closed() || self->throttled() || self->executing() || !self->held_) return;
      if (self->waits_for_audit_log()) return self->retry_after_audit_log();
      self->charge(self->held_->size());
      self->execute(*std::exchange(self->held_, std::nullopt));
      self->resume(kOrdering);
    });
    return;
  }
  const bool below_limits = next_request_ - first_waiting_ < kOverlapMax && frame_bytes() < kOverlapBytesMax;
  if (!executing() || (next_may_start_ && below_limits)) resume(kExecuting);
}

// Logins and replication wait only for lines of their own.
bool KafkaConnection::waits_for_audit_log() const {
  return (audited_ || traffic_class_ == TrafficClass::kClient) && AuditBacklog::delays_client(audited_);
}

void KafkaConnection::retry_after_audit_log() {
  if (server_->audit_warning.is_due(reactor().now().mono)) {
    server_->logger.warn("Not reading from {} until the audit lines are written to the authorizer log", describe());
  }
  reactor().after(AuditBacklog::kRetryInterval, [weak = weak_from_this()] {
    if (const auto self = std::static_pointer_cast<KafkaConnection>(weak.lock())) self->start_next_request();
  });
}

void KafkaConnection::on_frame(Slice frame) {
  if (waits_for_audit_log() || (executing() && !session_->may_overlap(frame.bytes()))) {
    release_frames(frame.size());  // it may wait a long time, so do not block the pool
    held_ = std::move(frame);
    pause(kOrdering);
    return start_next_request();
  }
  execute(std::move(frame));
}

void KafkaConnection::execute(Slice frame) {
  pause(kExecuting);
  next_may_start_ = false;
  const uint32_t number = next_request_++;
  in_flight_.push_back({frame.size(), Reader(frame.bytes()).i16()});
  auto self = std::static_pointer_cast<KafkaConnection>(shared_from_this());
  IncomingRequest request;
  request.frame = std::move(frame);
  request.now = reactor().now();
  request.reactor = &reactor();
  request.reply = std::make_shared<ReplyOnce>(std::move(self), number);
  const TimePoint event_start = request.now.mono;
  const uint64_t audit_lines = AuditBacklog::lines_of_thread();
  in_request_ = true;
  session_->on_request(std::move(request));
  in_request_ = false;
  audited_ = AuditBacklog::lines_of_thread() != audit_lines;
  if (closed()) return;
  if (session_->traffic_class() != traffic_class_) join_budget();
  yield_if_slow(event_start);
  // A response that was just queued is usually sent by the flush that follows, which updates the account.
  if (executing()) update_account();
}

void KafkaConnection::yield_if_slow(TimePoint event_start) {
  if (reactor().clock() - event_start < kRequestTimeSlice) return;
  pause(kYield);
  reactor().after({}, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->resume(kYield);
  });
}

}  // namespace kz::net
