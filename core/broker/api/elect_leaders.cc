// Handles ElectLeaders (preferred and unclean elections). Source: KafkaApis.handleElectLeaders @ 3.4.0; KIP-460.
#include "core/kafka/message/elect_leaders.h"

#include "core/broker/admin/admin_manager.h"
#include "core/broker/api/handlers.h"

namespace kz::broker {

using kafka::ElectLeadersRequest;
using kafka::ElectLeadersResponse;
using kafka::ErrorCode;

namespace {

// Returns Kafka's error message for a failed election (KafkaController.processReplicaLeaderElection).
std::optional<std::string> election_text(ErrorCode code, const TopicPartition& tp) {
  switch (code) {
    case ErrorCode::kNone:
    case ErrorCode::kRequestTimedOut:
      return std::nullopt;
    case ErrorCode::kElectionNotNeeded:
      return "Leader election not needed for topic partition.";
    case ErrorCode::kUnknownTopicOrPartition:
      return "The partition does not exist.";
    case ErrorCode::kInvalidTopicException:
      return "The topic is being deleted";
    case ErrorCode::kPreferredLeaderNotAvailable:
    case ErrorCode::kEligibleLeadersNotAvailable:
      return "Failed to elect leader for partition " + tp.topic + "-" + std::to_string(tp.partition) +
             " under strategy " +
             (code == ErrorCode::kPreferredLeaderNotAvailable ? "PreferredReplicaPartitionLeaderElectionStrategy"
                                                              : "OfflinePartitionLeaderElectionStrategy(true)");
    default:
      return std::string(kafka::error_message(code));
  }
}

// For a request that names no partitions, these are all in the metadata. They carry the error if no election runs.
std::vector<TopicPartition> requested_partitions(const ElectLeadersRequest& request, const MetadataImage& image) {
  std::vector<TopicPartition> out;
  if (request.topic_partitions) {
    for (const auto& topic : *request.topic_partitions) {
      for (const int32_t p : topic.partitions) out.push_back({topic.topic, p});
    }
    return out;
  }
  for (const auto& [name, topic] : image.topics()) {
    for (const auto& [p, info] : topic->partitions) out.push_back({name, p});
  }
  return out;
}

void add_election_result(ElectLeadersResponse& response, const TopicPartition& tp, ErrorCode code,
                         std::optional<std::string> message) {
  auto& topics = response.replica_election_results;
  if (topics.empty() || topics.back().topic != tp.topic) topics.push_back({tp.topic, {}});
  topics.back().partition_result.push_back({tp.partition, code, std::move(message)});
}

}  // namespace

void handle(const Services& services, RequestContext& context, ElectLeadersRequest&& request) {
  constexpr int8_t kUnclean = 1;
  const bool all = !request.topic_partitions;
  std::vector<TopicPartition> partitions = requested_partitions(request, *services.broker.image());
  // Only the controller elects. The error has a message if this broker has failed to register in ZooKeeper.
  if (const ApiError not_controller = services.admin->check_controller(); !not_controller.ok()) {
    ElectLeadersResponse response;
    // Version 0 has no top-level error, and only partition results can carry a message.
    if (context.version() > 0 && (all || not_controller.message.empty())) {
      response.error_code = not_controller.code;
    } else {
      for (const TopicPartition& tp : partitions)
        add_election_result(response, tp, not_controller.code, not_controller.text());
    }
    context.respond(response);
    return;
  }

  auto later = std::make_shared<RequestContext>(context.respond_later());
  services.admin->elect_leaders(request.election_type == kUnclean, std::move(partitions), all, request.timeout_ms,
                                [later](const std::map<TopicPartition, ErrorCode>& results) {
                                  ElectLeadersResponse response;
                                  for (const auto& [tp, code] : results)
                                    add_election_result(response, tp, code, election_text(code, tp));
                                  later->respond(response);
                                });
}

}  // namespace kz::broker
