// Handles FindCoordinator, which returns the leader of the partition that a group id or transactional id maps to.
// Source: KafkaApis.getCoordinator @ 3.9.1; KIP-699 (multiple keys, v4).
#include "core/kafka/message/find_coordinator.h"

#include "core/broker/admin/topic_admin.h"
#include "core/broker/api/handlers.h"
#include "core/kafka/internal_topics.h"

namespace kz::broker {

using kafka::CoordinatorType;
using kafka::ErrorCode;
using kafka::FindCoordinatorRequest;
using kafka::FindCoordinatorResponse;
using Coordinator = FindCoordinatorResponse::Coordinator;

namespace {

std::string_view topic_of(CoordinatorType type) {
  return type == CoordinatorType::kGroup ? kafka::kOffsetsTopic : kafka::kTransactionsTopic;
}

Coordinator find(const MetadataImage& image, const std::string& listener, std::string key, CoordinatorType type) {
  Coordinator out;
  out.node_id = -1;
  out.port = -1;
  out.error_code = ErrorCode::kCoordinatorNotAvailable;
  const PartitionInfo* partition = image.coordinator_partition(topic_of(type), key);
  const BrokerInfo* leader = partition ? image.broker(partition->leader) : nullptr;
  if (const Endpoint* endpoint = leader ? leader->endpoint(listener) : nullptr) {
    out.node_id = leader->id;
    out.host = endpoint->host;
    out.port = endpoint->port;
    out.error_code = ErrorCode::kNone;
  }
  out.key = std::move(key);
  return out;
}

std::string message_of(ErrorCode code) {
  // In Kafka, Errors.NONE.message() returns "NONE".
  return code == ErrorCode::kNone ? "NONE" : std::string(kafka::error_message(code));
}

void fill_coordinator(FindCoordinatorResponse& response, std::vector<Coordinator> all, int16_t version) {
  if (version >= 4) {
    response.coordinators = std::move(all);
    return;
  }
  Coordinator& one = all.at(0);
  response.error_code = one.error_code;
  response.error_message = message_of(one.error_code);
  response.node_id = one.node_id;
  response.host = std::move(one.host);
  response.port = one.port;
}

}  // namespace

void handle(const Services& services, RequestContext& context, FindCoordinatorRequest&& request) {
  const int16_t version = context.version();
  const auto type = version >= 1 ? static_cast<CoordinatorType>(request.key_type) : CoordinatorType::kGroup;
  std::vector<std::string> keys = std::move(request.coordinator_keys);
  // Before version 4 the request has a single key.
  if (version < 4) keys = {std::move(request.key)};

  FindCoordinatorResponse response;
  // `with_message` follows Kafka, which sends a per-key message for an unknown key type, but not for a share key.
  const auto fail_all = [&](ErrorCode code, bool with_message) {
    std::vector<Coordinator> all;
    for (std::string& key : keys) {
      Coordinator& one = all.emplace_back();
      one.key = std::move(key);
      one.node_id = one.port = -1;
      one.error_code = code;
      if (with_message) one.error_message = std::string(kafka::error_message(code));
    }
    fill_coordinator(response, std::move(all), version);
    context.respond(response);
  };

  // There is no share coordinator in ZooKeeper mode.
  if (type == CoordinatorType::kShare) {
    return fail_all(version >= 6 ? ErrorCode::kCoordinatorNotAvailable : ErrorCode::kInvalidRequest, false);
  }
  if (type != CoordinatorType::kGroup && type != CoordinatorType::kTransaction) {
    return fail_all(ErrorCode::kInvalidRequest, true);
  }

  const MetadataImagePtr image = services.broker.image();
  if (!keys.empty() && !image->topic(topic_of(type))) {
    // The internal topic is created on first use. This request gets COORDINATOR_NOT_AVAILABLE, and the client retries
    // until the topic exists.
    services.topics->auto_create({std::string(topic_of(type))}, [](const std::vector<ErrorCode>&) {});
  }

  std::vector<Coordinator> all;
  for (std::string& key : keys) all.push_back(find(*image, context.connection().listener, std::move(key), type));
  fill_coordinator(response, std::move(all), version);
  context.respond(response);
}

}  // namespace kz::broker
