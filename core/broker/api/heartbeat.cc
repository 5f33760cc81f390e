// Handles Heartbeat. Source: KafkaApis.handleHeartbeatRequest @ 3.4.0.
#include "core/kafka/message/heartbeat.h"

#include "core/broker/api/handlers.h"
#include "core/broker/group/coordinator.h"

namespace kz::broker {

void handle(const Services& services, RequestContext& context, kafka::HeartbeatRequest&& request) {
  kafka::HeartbeatResponse response;
  response.error_code = services.groups->heartbeat(request.group_id, request.member_id, request.group_instance_id,
                                                   request.generation_id, caller_of(context));
  context.respond(response);
}

}  // namespace kz::broker
