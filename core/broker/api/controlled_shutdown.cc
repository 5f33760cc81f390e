// Handles ControlledShutdown, with which a stopping broker requests that the controller move its leadership away.
// Source: KafkaApis.handleControlledShutdownRequest @ 3.4.0; KIP-380.
#include "core/kafka/message/controlled_shutdown.h"

#include "core/broker/api/handlers.h"
#include "core/broker/controller/controller.h"

namespace kz::broker {

void handle(const Services& services, RequestContext& context, kafka::ControlledShutdownRequest&& request) {
  auto later = std::make_shared<RequestContext>(context.respond_later());
  services.controller->controlled_shutdown(
      request.broker_id, request.broker_epoch,
      [later](kafka::ErrorCode code, const std::vector<TopicPartition>& remaining) {
        kafka::ControlledShutdownResponse response;
        response.error_code = code;
        for (const TopicPartition& tp : remaining) {
          response.remaining_partitions.push_back({tp.topic, tp.partition});
        }
        later->respond(response);
      });
}

}  // namespace kz::broker
