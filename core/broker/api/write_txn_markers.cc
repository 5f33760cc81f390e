// Handles WriteTxnMarkers, sent by a transaction coordinator or by a tool that aborts a hanging transaction.
#include "core/broker/txn/write_markers.h"

#include "core/broker/api/handlers.h"

namespace kz::broker {

void handle(const Services& services, RequestContext& context, kafka::WriteTxnMarkersRequest&& request) {
  const Caller from = caller_of(context);
  auto later = std::make_shared<RequestContext>(context.respond_later());
  write_txn_markers(services.broker.replicas(), *services.groups, std::move(request),
                    ms(services.broker.config().request_timeout_ms), from,
                    [later](const kafka::WriteTxnMarkersResponse& response) { later->respond(response); });
}

}  // namespace kz::broker
