// Handles DescribeGroups. Source: KafkaApis.handleDescribeGroupRequest @ 3.4.0.
#include "core/kafka/message/describe_groups.h"

#include "core/broker/api/handlers.h"
#include "core/broker/api/response_size_limit.h"
#include "core/broker/authorized_operations.h"
#include "core/broker/group/coordinator.h"

namespace kz::broker {

void handle(const Services& services, RequestContext& context, kafka::DescribeGroupsRequest&& request) {
  kafka::DescribeGroupsResponse response;
  ResponseSizeLimit size_limit(context);
  for (std::string& id : request.groups) {
    GroupCoordinator::Description described = services.groups->describe(id);
    auto& out = response.groups.emplace_back();
    out.error_code = described.error;
    out.group_id = std::move(id);
    out.group_state = std::move(described.state);
    out.protocol_type = std::move(described.protocol_type);
    out.protocol_data = std::move(described.protocol);
    for (auto& m : described.members) {
      out.members.push_back({std::move(m.id), std::move(m.instance_id), std::move(m.client_id),
                             std::move(m.client_host), std::move(m.metadata), std::move(m.assignment)});
    }
    if (!size_limit.allow(out.group_id, out)) return;
    if (request.include_authorized_operations && out.error_code == kafka::ErrorCode::kNone) {
      out.authorized_operations = kGroupOperations;
    }
  }
  context.respond(response);
}

}  // namespace kz::broker
