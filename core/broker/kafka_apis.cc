#include "core/broker/kafka_apis.h"

#include <algorithm>
#include <utility>

#include "core/base/error_text.h"
#include "core/broker/api/table.h"
#include "core/broker/peer_versions.h"
#include "core/broker/request_context.h"
#include "core/broker/security/access.h"
#include "core/broker/service.h"
#include "core/kafka/message/api_versions.h"
#include "core/kafka/message/fetch.h"

namespace kz::broker {

namespace {
std::string peer_of(const BrokerSession& session) {
  return session.connection().client_address + ":" + std::to_string(session.connection().client_port);
}
// Names that a stranger has made up fill no log and begin no line of their own in it.
std::string for_the_log(std::string text) {
  constexpr size_t kShownMax = 500;
  if (text.size() > kShownMax) text.replace(kShownMax, std::string::npos, "...");
  std::ranges::replace_if(text, [](char c) { return static_cast<unsigned char>(c) < ' ' || c == '\x7f'; }, '?');
  return text;
}
// Apache's replica fetchers call themselves broker-ID-fetcher-N.
bool from_apache_follower(const kafka::RequestHeader& header) {
  return header.client_id && header.client_id->starts_with("broker-") && header.client_id->contains("-fetcher-");
}

// A fetch begins with the broker that sends it, or -1.
bool is_follower_fetch(int16_t api_key, Reader body) {
  return api_key == kafka::FetchRequest::kApiKey && body.i32() >= 0;
}
}  // namespace

KafkaApis::KafkaApis(Services services)
    : services_(std::move(services)),
      log_("kafka.server.KafkaApis", "KafkaApi-" + std::to_string(services_.broker.id())) {}

std::shared_ptr<ClientSession> KafkaApis::on_open(ConnectionInfo connection) {
  return std::make_shared<BrokerSession>(*this, std::move(connection));
}

const ServedApi* KafkaApis::admit(const BrokerSession& session, const Result<kafka::RequestHeader>& header,
                                  Reply& reply, TimePoint now) {
  const ServedApi* const api = header ? find_served_api(header->api_key) : nullptr;
  if (api == nullptr) {
    log_.warn("Closing socket for {} because of error: {} api_key={}", peer_of(session),
              header ? "request for an api that this broker does not serve" : header.error().what,
              header ? header->api_key : -1);
    reply.close();
    return nullptr;
  }
  const int16_t version = header->api_version;
  if (version >= api->min_version && version <= api->max_version) return api;
  // KIP-511: a client that does not know the broker's age may ask with a version of the future, and must be able to
  // read the answer.
  if (header->api_key == kafka::ApiVersionsRequest::kApiKey) {
    kafka::ApiVersionsResponse response;
    response.error_code = kafka::ErrorCode::kUnsupportedVersion;
    response.api_keys.push_back({api->api_key, api->min_version, api->max_version});
    reply.send(kafka::encode_response(header->correlation_id, 0, response));
    return nullptr;
  }
  if (from_apache_follower(*header)) {
    report_newer_follower(session, *header, now);
  } else {
    log_.warn("Closing socket for {} because of error: unsupported version api_key={} version={} client_id={}",
              peer_of(session), header->api_key, version, header->client_id.value_or(""));
  }
  reply.close();
  return nullptr;
}

void KafkaApis::report_newer_follower(const BrokerSession& session, const kafka::RequestHeader& header, TimePoint now) {
  TimePoint due = next_follower_report_;
  if (now < due || !next_follower_report_.compare_exchange_strong(due, now + ms(60'000))) return;
  log_.error(
      "The follower {} at {} sends version {} of api_key={}, which kz does not serve: it is Apache Kafka 3.5 or later. "
      "{}",
      for_the_log(*header.client_id), peer_of(session), header.api_version, header.api_key, kNewerFollowerAdvice);
}

void KafkaApis::log_failed_login(const BrokerSession& session, const std::string& why) const {
  log_.warn("Failed authentication with /{} (listener {}): {}", peer_of(session), session.connection().listener,
            for_the_log(why));
}

std::string KafkaApis::describe_client(const BrokerSession& session) {
  const bool known = session.traffic_class() != TrafficClass::kUnauthenticated;
  std::string out = known ? "principal " + session.principal() : "not authenticated";
  if (!session.first_client_id().empty()) out += ", client id " + session.first_client_id();
  return for_the_log(std::move(out));
}

// Brokers often share a listener with clients, so they are recognized by their first inter-broker request.
void KafkaApis::classify(RequestContext& context, Reader body) const {
  BrokerSession& session = context.session();
  session.note_client_id(context.header().client_id);
  if (session.traffic_class() != TrafficClass::kClient) return;
  const int16_t api_key = context.header().api_key;
  if (!is_inter_broker_api(api_key) && !is_follower_fetch(api_key, body)) return;
  const KafkaConfig& config = services_.broker.config();
  const std::string& listener = session.connection().listener;
  if (listener != config.inter_broker_listener && listener != config.control_listener) return;
  if (Access(services_.broker, context).cluster(kafka::AclOperation::kClusterAction, Access::Audit::kFilter)) {
    session.mark_inter_broker();
  }
}

RequestTimer KafkaApis::timer_of(const ServedApi& api, const RequestContext& context, Reader body) const {
  RequestTimes* const times = services_.broker.request_times();
  if (times == nullptr) return {};
  auto kind = static_cast<size_t>(api.api_key);
  if (is_follower_fetch(api.api_key, body)) kind = RequestTimes::kFollowerFetch;
  return {*times, kind, context.version(), context.now().mono, context.reactor()};
}

void KafkaApis::handle(std::shared_ptr<BrokerSession> session, IncomingRequest request) {
  if (!session->let_in(request)) return;
  const Slice frame = request.frame;  // outlives the reader, which hands out parts of it
  Reader reader(frame);
  auto header = kafka::decode_request_header(reader);
  const ServedApi* const api = admit(*session, header, *request.reply, request.reactor->now().mono);
  if (api == nullptr) return;
  RequestContext context(std::move(session), std::move(*header), std::move(request));
  classify(context, reader);
  RequestTimer timer = timer_of(*api, context, reader);
  const RunningHandler running(timer);
  context.set_timer(std::move(timer));
  const std::shared_ptr<RequestCost> time = context.measure();
  const Status done = api->handle(services_, context, reader);
  if (time) time->on_handler_end();
  if (!done) {
    log_.warn("Closing socket for {} because of error: {} ({}) api_key={} version={} ({})", peer_of(context.session()),
              done.error().what, error_text(done.error()), api->api_key, context.version(),
              context.session().describe());
    context.close();
  }
}

}  // namespace kz::broker
