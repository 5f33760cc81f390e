// Handles DeleteGroups. Source: KafkaApis.handleDeleteGroupsRequest @ 3.4.0; KIP-229.
#include "core/kafka/message/delete_groups.h"

#include <set>

#include "core/broker/api/handlers.h"
#include "core/broker/group/coordinator.h"

namespace kz::broker {

void handle(const Services& services, RequestContext& context, kafka::DeleteGroupsRequest&& request) {
  kafka::DeleteGroupsResponse response;
  std::set<std::string> seen;
  for (std::string& id : request.groups_names) {
    if (!seen.insert(id).second) continue;
    const kafka::ErrorCode code = services.groups->remove(id, caller_of(context));
    response.results.push_back({std::move(id), code});
  }
  context.respond(response);
}

}  // namespace kz::broker
