// StopReplica: replicas that this broker gives up, and perhaps deletes. Source: KafkaApis.handleStopReplicaRequest
// @ 3.4.0.
#include "core/kafka/message/stop_replica.h"

#include "core/broker/api/handlers.h"
#include "core/broker/control_request_handler.h"
#include "core/broker/controller/control_wire.h"

namespace kz::broker {

void handle(const Services& services, RequestContext& context, kafka::StopReplicaRequest&& request) {
  auto later = std::make_shared<RequestContext>(context.respond_later());
  services.orders->take(from_wire(request),
                        [later](const LeadershipResult& result) { later->respond(to_response(result)); });
}

}  // namespace kz::broker
