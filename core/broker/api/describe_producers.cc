// Handles DescribeProducers, which returns the producer state of partitions.
// Source: KafkaApis.handleDescribeProducersRequest, ReplicaManager.activeProducerState @ 3.4.0; KIP-664.
#include "core/kafka/message/describe_producers.h"

#include <utility>

#include "core/broker/api/handlers.h"
#include "core/broker/api/response_size_limit.h"
#include "core/broker/topic_name.h"

namespace kz::broker {

using kafka::ErrorCode;

void handle(const Services& services, RequestContext& context, kafka::DescribeProducersRequest&& request) {
  kafka::DescribeProducersResponse response;
  ResponseSizeLimit size_limit(context);
  for (auto& topic : request.topics) {
    auto& out = response.topics.emplace_back();
    const auto problem = topic_name_problem(topic.name);
    for (const int32_t number : topic.partition_indexes) {
      auto& p = out.partitions.emplace_back();
      p.partition_index = number;
      if (problem) {
        p.error_code = ErrorCode::kInvalidTopicException;
        p.error_message = *problem;
        continue;
      }

      const auto partition = services.broker.replicas().find_or_error(topic.name, number);
      if (!partition) {
        p.error_code = partition.error();
        // As in Kafka, only the error for an unknown topic has a message.
        if (!services.broker.image()->topic(topic.name))
          p.error_message = std::string(kafka::error_message(p.error_code));
        continue;
      }

      for (const ProducerEntry& entry : (*partition)->log().producers()) {
        p.active_producers.push_back({entry.producer_id, entry.producer_epoch, entry.last_sequence,
                                      entry.last_timestamp, entry.coordinator_epoch, entry.current_txn_start_offset});
      }
      // If the response grows too large, or repeats partitions too often, allow() closes the connection.
      if (!size_limit.allow(topic.name + "-" + std::to_string(number), p)) return;
    }
    out.name = std::move(topic.name);
  }
  context.respond(response);
}

}  // namespace kz::broker
