// KafkaConnection is one client connection of a SocketServer. It processes requests one at a time, unless the session
// allows pipelining. Responses are sent in request order.
// Use it only on the thread of its worker's reactor.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/ports/net.h"
#include "net/connection.h"
#include "net/kafka/retained_memory.h"
#include "net/kafka/socket_server.h"

namespace kz::net {

struct KafkaWorker;

class KafkaConnection final : public Connection {
 public:
  KafkaConnection(Reactor& reactor, SecuredSocket socket, ConnectionOptions options, ConnectionInfo info,
                  std::shared_ptr<SocketServer::Impl> server, KafkaWorker& worker);
  ~KafkaConnection() override { close(); }  // close while server_ still keeps the memory pool alive
  // Whether the server has closed all connections. Thread-safe.
  bool server_closed() const;
  // Joins the memory budget of its traffic class and starts reading.
  void open();

  bool executing() const { return first_waiting_ != next_request_; }
  bool throttled() const { return throttled_until_ > reactor().now().mono; }
  const ConnectionInfo& info() const { return info_; }
  ClientSession& session() const { return *session_; }
  // Address, listener and identity of the client, for log messages.
  std::string describe() const;

  // The outcome of one request. Without a body, nothing is sent.
  struct Response {
    uint32_t request;
    std::optional<Chain> body;
    bool close = false;
    Duration throttle_time{};              // how long to mute the connection after the response
    std::optional<TimePoint> queued_at{};  // set by mark_queued()
  };
  // Call it for a response that cannot be sent at once. Thread-safe.
  void mark_queued(Response& response) const;
  void complete(Response response);
  // Lets the next request start. Has an effect only if `request` is the most recently started one.
  void allow_pipelining(uint32_t request) {
    if (request + 1 != next_request_) return;
    next_may_start_ = true;
    start_next_request();
  }
  // See Reply::park.
  void park(uint32_t request, size_t bytes);
  void drop() {
    fail_with({Errc::kCancelled, "closed by the broker"});
    account_.reset();
  }

 private:
  // The memory of a request whose response has not been queued yet.
  struct InFlight {
    size_t frame_bytes;  // charged to the memory pool
    int16_t api_key;
    size_t parked_bytes = 0;  // charged to the account
  };

  void on_frame(Slice frame) override;
  void on_buffers_changed() override;
  void join_budget();
  void update_account();
  void evict();
  void yield_if_slow(TimePoint event_start);
  size_t frame_max() const override { return session_->frame_max(frame_max_); }
  void on_starved() override;
  void on_hung_up() override { session_->on_hung_up(); }
  void on_closed(Error why, std::string first_bytes) override;
  void execute(Slice frame);
  void end_after_send();
  void send(Response response);
  void mute_for(Duration time);
  void start_next_request();
  bool waits_for_audit_log() const;
  void retry_after_audit_log();

  const size_t frame_max_;
  const ConnectionInfo info_;
  const std::shared_ptr<SocketServer::Impl> server_;
  KafkaWorker& worker_;
  const std::shared_ptr<ClientSession> session_;
  uint32_t first_waiting_ = 0;  // the oldest request that has no response yet
  uint32_t next_request_ = 0;
  bool next_may_start_ = false;
  std::vector<Response> out_of_order_;  // responses that wait for an earlier response
  std::optional<Slice> held_;           // a request that waits for all earlier requests, and for the audit log
  TimePoint throttled_until_;
  std::vector<InFlight> in_flight_;    // from first_waiting_ on
  std::optional<SentResponse> timed_;  // the response whose sending is being timed
  TimePoint timed_since_;
  int16_t timed_api_key_ = -1;  // of the last timed response
  bool in_request_ = false;     // true inside ClientSession::on_request
  bool audited_ = false;        // the last request caused a line in the authorizer log
  TrafficClass traffic_class_ = TrafficClass::kClient;
  std::optional<RetainedMemory::Account> account_;  // empty when closed
};

}  // namespace kz::net
