// Handles AddPartitionsToTxn. Source: KafkaApis.handleAddPartitionToTxnRequest @ 3.4.0.
#include "core/kafka/message/add_partitions_to_txn.h"

#include <algorithm>

#include "core/broker/api/handlers.h"
#include "core/broker/txn/coordinator.h"
#include "core/kafka/internal_topics.h"

namespace kz::broker {

using kafka::ErrorCode;

void handle(const Services& services, RequestContext& context, kafka::AddPartitionsToTxnRequest&& request) {
  const MetadataImagePtr image = services.broker.image();
  kafka::AddPartitionsToTxnResponse response;
  std::vector<TopicPartition> partitions;
  bool all_exist = true;
  for (const auto& topic : request.topics) {
    auto& out = response.results.emplace_back();
    out.name = topic.name;
    for (const int32_t number : topic.partitions) {
      // Internal topics cannot be added here. Offsets join a transaction through AddOffsetsToTxn.
      const PartitionInfo* known = image->partition(topic.name, number);
      const bool exists = known != nullptr && !known->replicas.empty();
      ErrorCode code = ErrorCode::kOperationNotAttempted;
      if (kafka::is_internal_topic(topic.name)) {
        code = ErrorCode::kTopicAuthorizationFailed;
      } else if (!exists) {
        code = ErrorCode::kUnknownTopicOrPartition;
      }
      all_exist = all_exist && code == ErrorCode::kOperationNotAttempted;
      out.results.push_back({number, code});
      partitions.push_back({topic.name, number});
    }
  }
  if (!all_exist) {
    context.respond(response);
    return;
  }
  const Caller from = caller_of(context);
  const bool supports_fenced = context.version() >= 2;
  auto later = std::make_shared<RequestContext>(context.respond_later());
  services.transactions->add(request.transactional_id, {request.producer_id, request.producer_epoch},
                             std::move(partitions), from,
                             [later, supports_fenced, response = std::move(response)](ErrorCode code) mutable {
                               for (auto& topic : response.results) {
                                 for (auto& p : topic.results)
                                   p.error_code = fenced_error_for_client(code, supports_fenced);
                               }
                               later->respond(response);
                             });
}

}  // namespace kz::broker
