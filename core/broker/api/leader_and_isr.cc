// Handles LeaderAndIsr, which makes this broker leader or follower of partitions.
// Source: KafkaApis.handleLeaderAndIsrRequest @ 3.4.0.
#include "core/kafka/message/leader_and_isr.h"

#include "core/broker/api/handlers.h"
#include "core/broker/control_request_handler.h"
#include "core/broker/controller/control_wire.h"

namespace kz::broker {

void handle(const Services& services, RequestContext& context, kafka::LeaderAndIsrRequest&& request) {
  auto later = std::make_shared<RequestContext>(context.respond_later());
  services.control_requests->submit(from_wire(request), [later, request](const LeadershipResult& result) {
    later->respond(to_response(request, result, later->version()));
  });
}

}  // namespace kz::broker
