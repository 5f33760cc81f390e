// BrokerSession: what the broker knows of one client connection: whence it came, who it is, what it waits for.
// Source of who it is: DefaultKafkaPrincipalBuilder.java @ 3.4.0.
// Made when the connection opens. Thread rule: the connection's reactor, but for connection(), which never changes.
#pragma once
#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/broker/rejected_batches.h"
#include "core/broker/replica/delayed_operation.h"
#include "core/ports/net.h"

namespace kz::broker {

class Authenticator;
class ClientQuotas;
class KafkaApis;
class RequestResources;

inline constexpr const char* kAnonymous = "User:ANONYMOUS";  // whom a listener without authentication knows

class BrokerSession final : public ClientSession, public std::enable_shared_from_this<BrokerSession> {
 public:
  // apis outlives the session.
  BrokerSession(KafkaApis& apis, ConnectionInfo connection);
  ~BrokerSession() override;

  const ConnectionInfo& connection() const { return connection_; }
  // The client's address as Java writes it, and so access control lists and groups: "0:0:0:0:0:0:0:1", not "::1".
  const std::string& host() const { return host_; }
  // As whom the client's requests are authorised. Any thread once requests come, for it does not change any more.
  const std::string& principal() const { return principal_; }
  // The same without its type: whose quotas they are.
  std::string_view user() const { return std::string_view(principal_).substr(principal_.find(':') + 1); }
  ClientQuotas& quotas() const { return quotas_; }
  RequestResources& resources() const;
  // It has logged in with a delegation token, which gives no others.
  bool by_token() const { return by_token_; }
  // It has to log in, and has not: principal() is not yet who it is.
  bool stranger() const;
  // The client's frame on its way to the handlers. False: it was part of a login, or is refused, and is answered.
  bool let_in(IncomingRequest& request);

  // The peer has proven to be a broker: from now on the connection uses the inter-broker budgets.
  void mark_inter_broker() { traffic_class_ = TrafficClass::kInterBroker; }
  // The first client id that the connection has used, for log messages.
  void note_client_id(const std::optional<std::string>& id);
  const std::string& first_client_id() const { return first_client_id_; }
  // Any thread: nobody waits for a response any more.
  bool closed() const { return closed_.load(std::memory_order_relaxed); }

  // An operation that a request has left behind, dropped when the connection closes.
  void add_pending(std::weak_ptr<DelayedOperation> operation) {
    std::erase_if(pending_, [](const auto& ended) { return ended.expired(); });
    pending_.push_back(std::move(operation));
  }
  // It has ended: nothing of it stays with an idle connection.
  void drop_pending(const DelayedOperation* operation) {
    std::erase_if(pending_, [&](const auto& p) { return p.lock().get() == operation; });
  }

  // When the client asked for metadata before this time; nothing: never.
  std::optional<TimePoint> asked_metadata(TimePoint now) { return std::exchange(asked_metadata_, now); }
  RejectedBatches& refused_batches() { return refused_batches_; }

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
    for (const auto& waiting : std::exchange(pending_, {})) {
      if (const auto operation = waiting.lock()) operation->cancel();
    }
  }

 private:
  KafkaApis& apis_;
  ClientQuotas& quotas_;
  const ConnectionInfo connection_;
  const std::string host_;
  std::string principal_ = kAnonymous;
  std::string first_client_id_;
  TrafficClass traffic_class_ = TrafficClass::kClient;
  std::atomic<bool> closed_{false};
  bool by_token_ = false;
  bool rejected_ = false;                         // no rule knows its certificate
  std::unique_ptr<Authenticator> authenticator_;  // null: nobody has to log in
  std::vector<std::weak_ptr<DelayedOperation>> pending_;
  std::optional<TimePoint> asked_metadata_;
  RejectedBatches refused_batches_;
};

}  // namespace kz::broker
