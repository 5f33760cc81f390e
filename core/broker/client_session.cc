#include "core/broker/client_session.h"

#include <arpa/inet.h>
#include <fmt/format.h>

#include <algorithm>

#include "core/broker/kafka_apis.h"
#include "core/broker/service.h"
#include "core/kafka/message/produce.h"

namespace kz::broker {

namespace {
// InetAddress.getHostAddress.
std::string java_address(const std::string& address) {
  in6_addr parts{};
  if (::inet_pton(AF_INET6, address.c_str(), &parts) != 1) return address;
  std::string out;
  for (size_t i = 0; i < 16; i += 2) {
    out += fmt::format("{}{:x}", i == 0 ? "" : ":", parts.s6_addr[i] << 8 | parts.s6_addr[i + 1]);
  }
  return out;
}
}  // namespace

BrokerSession::BrokerSession(KafkaApis& apis, ConnectionInfo connection)
    : apis_(apis),
      quotas_(apis.broker().quotas()),
      connection_(std::move(connection)),
      host_(java_address(connection_.client_address)) {
  Security& security = apis_.broker().security();
  const auto listener = security.listener(connection_.listener);
  if (!listener) return;
  if (listener->sasl) {
    authenticator_ = std::make_unique<Authenticator>(listener, security.credentials(), security.random);
    traffic_class_ = TrafficClass::kUnauthenticated;
  } else if (listener->mapper && connection_.certificate_name) {
    const auto name = listener->mapper->map(*connection_.certificate_name);
    rejected_ = !name;
    if (name) principal_ = "User:" + *name;
  }
}

BrokerSession::~BrokerSession() = default;

bool BrokerSession::stranger() const { return authenticator_ && !authenticator_->complete(); }

RequestResources& BrokerSession::resources() const { return apis_.broker().resources(); }

void BrokerSession::note_client_id(const std::optional<std::string>& id) {
  constexpr size_t kKeptMax = 100;
  if (id && first_client_id_.empty()) first_client_id_ = id->substr(0, kKeptMax);
}

size_t BrokerSession::retained_bytes() const {
  return refused_batches_.bytes() + (authenticator_ ? authenticator_->retained_bytes() : 0);
}

std::string BrokerSession::describe() const { return KafkaApis::describe_client(*this); }

size_t BrokerSession::frame_max(size_t configured) const {
  if (!stranger()) return configured;
  return std::min(configured, static_cast<size_t>(authenticator_->settings().login_bytes_max));
}

bool BrokerSession::let_in(IncomingRequest& request) {
  if (rejected_) {
    apis_.log_failed_login(*this, "no rule of ssl.principal.mapping.rules fits " + *connection_.certificate_name);
    request.reply->close();
    return false;
  }
  if (!authenticator_) return true;
  const bool known = authenticator_->complete();
  Authenticator::Verdict verdict = authenticator_->take(request.frame, request.now);
  using Kind = Authenticator::Verdict::Kind;
  if (verdict.kind == Kind::kRequest) return true;
  if (verdict.kind == Kind::kRespond) {
    if (authenticator_->complete() && !known && principal_ == kAnonymous) {
      principal_ = "User:" + authenticator_->identity().user;
      by_token_ = authenticator_->identity().by_token;
    }
    if (authenticator_->complete() && traffic_class_ == TrafficClass::kUnauthenticated)
      traffic_class_ = TrafficClass::kClient;
    request.reply->send(std::move(verdict.response));
    return false;
  }
  apis_.log_failed_login(*this, verdict.why);
  // Whoever guesses passwords has to wait for each answer.
  request.reactor->after(ms(authenticator_->settings().failure_delay_ms),
                         [reply = std::move(request.reply), response = std::move(verdict.response)]() mutable {
                           response.empty() ? reply->close() : reply->send_last(std::move(response));
                         });
  return false;
}

void BrokerSession::on_request(IncomingRequest request) { apis_.handle(shared_from_this(), std::move(request)); }

// Appends of one connection keep their order by themselves; whatever else is asked must see what came before it.
bool BrokerSession::may_overlap(Bytes frame) const {
  Reader reader{frame};
  return frame.size() >= 2 && reader.i16() == kafka::ProduceRequest::kApiKey;
}

}  // namespace kz::broker
