// BrokerSession: the broker's state for one client connection: its address, its principal and its delayed operations.
// Source of the principal: DefaultKafkaPrincipalBuilder.java @ 3.4.0.
// Created when the connection opens. Thread rule: the connection's reactor, except for connection(), which is
// immutable.
#pragma once
#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/log.h"
#include "core/broker/coordinator_runtime/client_budget.h"
#include "core/broker/metrics/client_software.h"
#include "core/broker/quota/client_quotas.h"
#include "core/broker/replica/delayed_operation.h"
#include "core/broker/request/rejected_batches.h"
#include "core/broker/request/request_resources.h"
#include "core/broker/security/security.h"
#include "core/ports/net.h"

namespace kz::broker {

class BrokerSession;

inline constexpr const char* kAnonymous = "User:ANONYMOUS";  // the principal on a listener without authentication

// Truncates text that a client controls and replaces its control characters, so that it cannot flood or forge the log.
std::string sanitize_for_log(std::string text);

// The parts of the broker that all sessions use.
struct SessionHost {
  Security& security;
  ClientQuotas& quotas;
  RequestResources& resources;
  log::Logger log;
  // Handles a request that is not part of a SASL exchange. Called on the connection's reactor.
  std::function<void(std::shared_ptr<BrokerSession> session, IncomingRequest request)> dispatch;
};

class BrokerSession final : public ClientSession, public std::enable_shared_from_this<BrokerSession> {
 public:
  // `host` outlives the session.
  BrokerSession(const SessionHost& host, ConnectionInfo connection);
  ~BrokerSession() override;

  const ConnectionInfo& connection() const { return connection_; }
  // The client's address and port, for log messages.
  std::string peer() const;
  // The client's address in Java's notation, which ACLs and group members use: "0:0:0:0:0:0:0:1", not "::1".
  const std::string& host() const { return address_; }
  // The principal that requests are authorized as. It is fixed before the first request is dispatched, and any thread
  // may read it after that.
  const std::string& principal() const { return principal_; }
  // The principal without its type, as used by quotas.
  std::string_view user() const { return std::string_view(principal_).substr(principal_.find(':') + 1); }
  // Whom the state that this connection creates is charged to. Call it after authentication.
  const ClientName& client_name();
  ClientQuotas& quotas() const { return host_.quotas; }
  RequestResources& resources() const { return host_.resources; }
  // Whether the client authenticated with a delegation token. Such a client may not request further tokens.
  bool by_token() const { return by_token_; }
  // Whether the listener requires SASL and the client has not completed it. If so, principal() is not yet valid.
  bool awaiting_authentication() const;

  // Switches the connection to the inter-broker memory budgets. Call it when the peer has been authorized as a broker.
  void mark_inter_broker() { traffic_class_ = TrafficClass::kInterBroker; }
  // Records the connection's first client id, for log messages.
  void note_client_id(const std::optional<std::string>& id);
  // Whether the connection is closed, so that responses are no longer needed. May be called from any thread.
  bool closed() const { return closed_.load(std::memory_order_relaxed); }

  // Registers a delayed operation, which is canceled if the connection closes.
  void add_pending(std::weak_ptr<DelayedOperation> operation) {
    std::erase_if(pending_, [](const auto& ended) { return ended.expired(); });
    pending_.push_back(std::move(operation));
  }
  // Unregisters a completed operation, so that an idle connection retains no memory for it.
  void drop_pending(const DelayedOperation* operation) {
    std::erase_if(pending_, [&](const auto& p) { return p.lock().get() == operation; });
  }

  // Records a Metadata request and returns the time of the previous one, if any.
  std::optional<TimePoint> record_metadata_request(TimePoint now) { return std::exchange(last_metadata_request_, now); }
  RejectedBatches& rejected_batches() { return rejected_batches_; }
  // Keeps the connection's entry in the metrics until it is closed.
  void set_software(std::shared_ptr<const ClientSoftware> software) { software_ = std::move(software); }

  void on_request(IncomingRequest request) override;
  bool may_overlap(Bytes frame) const override;
  size_t frame_max(size_t configured) const override;
  TrafficClass traffic_class() const override { return traffic_class_; }
  size_t retained_bytes() const override;
  std::string describe() const override;
  void on_hung_up() override {
    for (const auto& waiting : std::vector(pending_)) {
      if (const auto operation = waiting.lock()) operation->force_complete();
    }
  }
  void on_closed() override {
    closed_.store(true, std::memory_order_relaxed);
    gssapi_.reset();
    gssapi_reply_.reset();
    software_.reset();
    for (const auto& waiting : std::exchange(pending_, {})) {
      if (const auto operation = waiting.lock()) operation->cancel();
    }
  }

 private:
  // Runs the SASL exchange. Returns true if the frame is a request to dispatch. Otherwise the frame has been responded
  // to, or the connection is being closed.
  bool authenticate(IncomingRequest& request);
  // Executes a verdict other than kRequest.
  void execute(Authenticator::Verdict verdict, std::shared_ptr<Reply> reply, Executor& reactor);
  void log_failed_authentication(const std::string& reason) const;

  const SessionHost& host_;
  const ConnectionInfo connection_;
  const std::string address_;
  std::string principal_ = kAnonymous;
  std::string first_client_id_;
  ClientName client_name_;
  TrafficClass traffic_class_ = TrafficClass::kClient;
  std::atomic<bool> closed_{false};
  bool by_token_ = false;
  bool rejected_ = false;                         // no principal mapping rule matches the certificate
  std::unique_ptr<Authenticator> authenticator_;  // null if the listener does not use SASL
  std::unique_ptr<sasl::GssapiExchange> gssapi_;  // during a GSSAPI exchange
  std::shared_ptr<Reply> gssapi_reply_;           // of the request whose step is in progress
  std::vector<std::weak_ptr<DelayedOperation>> pending_;
  std::optional<TimePoint> last_metadata_request_;
  RejectedBatches rejected_batches_;
  std::shared_ptr<const ClientSoftware> software_;
};

}  // namespace kz::broker
