// Handles JoinGroup. Source: KafkaApis.handleJoinGroupRequest @ 3.4.0.
#include "core/kafka/message/join_group.h"

#include "core/broker/api/handlers.h"
#include "core/broker/group/coordinator.h"

namespace kz::broker {

void handle(const Services& services, RequestContext& context, kafka::JoinGroupRequest&& request) {
  const int16_t version = context.version();
  JoinInput input;

  // Estimate the memory that the member will hold in the coordinator. A member stays until its session times out, even
  // if its connection closes, and its ids are stored several times. If the budget for group members does not cover it,
  // the client gets COORDINATOR_NOT_AVAILABLE.
  const size_t ids =
      request.group_id.size() + context.client_id().size() + request.group_instance_id.value_or("").size();
  // reserved_bytes() is the memory of the decoded request, and stands for the member's metadata. A request that only
  // obtains a member id (KIP-394) stores no metadata.
  const bool id_only = version >= 4 && !request.group_instance_id && request.member_id.empty();
  const size_t bytes = classic_member_bytes(ids) + (id_only ? 0 : context.reserved_bytes());

  input.member_id = std::move(request.member_id);
  input.instance_id = std::move(request.group_instance_id);
  // From version 4 on, a new dynamic member first gets only its id, and must join again with it (KIP-394). From version
  // 9 on, a static member that returns as the leader can be told to skip computing the assignment (KIP-814).
  input.require_known_member_id = version >= 4 && !input.instance_id;
  input.supports_skipping = version >= 9;
  input.client_id = context.client_id();
  input.client_host = "/" + context.session().host();
  input.session_timeout_ms = request.session_timeout_ms;
  // Version 0 has no rebalance timeout and uses the session timeout instead.
  input.rebalance_timeout_ms = version == 0 ? request.session_timeout_ms : request.rebalance_timeout_ms;
  input.protocol_type = std::move(request.protocol_type);
  for (auto& p : request.protocols) input.protocols.emplace_back(std::move(p.name), std::move(p.metadata));

  const Caller from = caller_of(context);
  auto later = std::make_shared<RequestContext>(context.respond_later());
  services.groups->join(request.group_id, std::move(input), bytes, from, [later, version](JoinResult result) {
    kafka::JoinGroupResponse response;
    response.error_code = result.error;
    response.generation_id = result.generation;
    response.protocol_type = std::move(result.protocol_type);
    response.protocol_name = std::move(result.protocol_name);
    // The field can be null only from version 7 on.
    if (version < 7 && !response.protocol_name) response.protocol_name = "";
    response.leader = std::move(result.leader);
    response.skip_assignment = result.skip_assignment;
    response.member_id = std::move(result.member_id);
    for (JoinResult::Member& m : result.members) {
      response.members.push_back({std::move(m.id), std::move(m.instance_id), std::move(m.metadata)});
    }
    later->respond(response);
  });
}

}  // namespace kz::broker
