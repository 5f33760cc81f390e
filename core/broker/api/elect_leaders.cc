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

}  // namespace

void handle(const Services& services, RequestContext& context, ElectLeadersRequest&& request) {
  constexpr int8_t kUnclean = 1;
  const bool all = !request.topic_partitions;
  // Only the controller elects. The error has a message if this broker has failed to register in ZooKeeper.
  if (const ApiError not_controller = services.admin->check_controller(); !not_controller.ok()) {
    ElectLeadersResponse response;
    if (all || not_controller.message.empty()) {
      // Version 0 lacks this field, so its response is empty and shows no error.
      response.error_code = not_controller.code;
    } else {  // only partition results can carry a message
      for (const auto& topic : *request.topic_partitions) {
        auto& results = response.replica_election_results.emplace_back(topic.topic).partition_result;
        for (const int32_t p : topic.partitions) results.push_back({p, not_controller.code, not_controller.message});
      }
    }
    context.respond(response);
    return;
  }

  std::vector<TopicPartition> partitions;
  if (request.topic_partitions) {
    for (const auto& topic : *request.topic_partitions) {
      for (const int32_t p : topic.partitions) partitions.push_back({topic.topic, p});
    }
  }

  auto later = std::make_shared<RequestContext>(context.respond_later());
  services.admin->elect_leaders(
      request.election_type == kUnclean, std::move(partitions), all, request.timeout_ms,
      [later](const std::map<TopicPartition, ErrorCode>& results) {
        ElectLeadersResponse response;
        for (const auto& [tp, code] : results) {
          auto& topics = response.replica_election_results;
          if (topics.empty() || topics.back().topic != tp.topic) topics.push_back({tp.topic, {}});
          topics.back().partition_result.push_back({tp.partition, code, election_text(code, tp)});
        }
        later->respond(response);
      });
}

}  // namespace kz::broker
