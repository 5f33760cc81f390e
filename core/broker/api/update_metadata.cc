// Handles UpdateMetadata, which updates the metadata cache. Source: KafkaApis.handleUpdateMetadataRequest @ 3.4.0.
#include "core/kafka/message/update_metadata.h"

#include "core/broker/api/handlers.h"
#include "core/broker/control_request_handler.h"
#include "core/broker/controller/control_wire.h"

namespace kz::broker {

void handle(const Services& services, RequestContext& context, kafka::UpdateMetadataRequest&& request) {
  auto later = std::make_shared<RequestContext>(context.respond_later());
  services.control_requests->submit(from_wire(request), [later](const LeadershipResult& result) {
    later->respond(kafka::UpdateMetadataResponse{.error_code = result.code});
  });
}

}  // namespace kz::broker
