// Handles StopReplica, which stops and optionally deletes replicas on this broker.
// Source: KafkaApis.handleStopReplicaRequest @ 3.4.0.
#include "core/kafka/message/stop_replica.h"

#include "core/broker/api/handlers.h"
#include "core/broker/control_request_handler.h"
#include "core/broker/controller/control_wire.h"

namespace kz::broker {

void handle(const Services& services, RequestContext& context, kafka::StopReplicaRequest&& request) {
  auto later = std::make_shared<RequestContext>(context.respond_later());
  services.control_requests->submit(from_wire(request),
                                    [later](const LeadershipResult& result) { later->respond(to_response(result)); });
}

}  // namespace kz::broker
