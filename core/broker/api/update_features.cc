// Handles UpdateFeatures by rejecting every update: a ZooKeeper-mode cluster has no features to finalize.
// Source: KafkaController.updateFeatures @ 3.4.0; KIP-584.
#include "core/kafka/message/update_features.h"

#include "core/broker/admin/admin_manager.h"
#include "core/broker/api/handlers.h"

namespace kz::broker {

void handle(const Services& services, RequestContext& context, kafka::UpdateFeaturesRequest&& request) {
  kafka::UpdateFeaturesResponse response;
  response.error_message.reset();
  if (!services.admin->active()) {
    response.error_code = kafka::ErrorCode::kNotController;
    response.error_message = std::string(kafka::error_message(response.error_code));
    context.respond(response);
    return;
  }
  for (auto& update : request.feature_updates) {
    response.results.push_back(
        {std::move(update.feature), kafka::ErrorCode::kInvalidRequest,
         "Could not apply finalized feature update because the provided feature is not supported."});
  }
  context.respond(response);
}

}  // namespace kz::broker
