// KafkaApis: takes requests from connections, and has each handled as the table of api/table.h says.
// Source: KafkaApis.scala, ApiVersionManager.scala @ 3.4.0.
#pragma once
#include <atomic>
#include <memory>
#include <string>

#include "core/base/log.h"
#include "core/broker/api/services.h"
#include "core/broker/client_session.h"
#include "core/broker/metrics/request_times.h"
#include "core/kafka/header.h"
#include "core/ports/net.h"

namespace kz::broker {

struct ServedApi;
class RequestContext;

// Thread-safe: requests of different connections are handled at once on their reactors.
class KafkaApis final : public RequestService {
 public:
  explicit KafkaApis(Services services);

  std::shared_ptr<ClientSession> on_open(ConnectionInfo connection) override;
  // A frame of the session's connection, on its reactor.
  void handle(std::shared_ptr<BrokerSession> session, IncomingRequest request);
  void log_failed_login(const BrokerSession& session, const std::string& why) const;
  // The principal and the client id, safe to be logged.
  static std::string describe_client(const BrokerSession& session);
  Broker& broker() const { return services_.broker; }

 private:
  void classify(RequestContext& context, Reader body) const;
  RequestTimer timer_of(const ServedApi& api, const RequestContext& context, Reader body) const;
  // The gate in front of the handlers: every request passes here, and only here. Null: it was refused, and answered.
  const ServedApi* admit(const BrokerSession& session, const Result<kafka::RequestHeader>& header, Reply& reply,
                         TimePoint now);
  // Logs an error, at most once a minute: such a follower retries every second.
  void report_newer_follower(const BrokerSession& session, const kafka::RequestHeader& header, TimePoint now);

  const Services services_;
  log::Logger log_;
  std::atomic<TimePoint> next_follower_report_{TimePoint{}};
};

}  // namespace kz::broker
