// The group coordinator's handlers for the consumer protocol.
// Source: GroupCoordinatorService.consumerGroupHeartbeat, consumerGroupDescribe @ 4.4.0.
#include <fmt/format.h>

#include "core/broker/group/coordinator.h"
#include "core/broker/group/coordinator_step.h"
#include "core/kafka/internal_topics.h"

namespace kz::broker {

using kafka::ErrorCode;

std::optional<std::string> GroupCoordinator::consumer_heartbeat(ConsumerHeartbeat& input, uint64_t acls_version,
                                                                Caller caller, ConsumerHeartbeatDone done) {
  const auto reject = [&](ErrorCode code, std::string message = {}) {
    done(heartbeat_error(code, std::move(message)));
    return std::nullopt;
  };
  kafka::ConsumerGroupHeartbeatRequest& request = input.request;
  const auto found = find(request.group_id, EmptyId::kRejected);
  if (!found) return reject(found.error());
  // Before its first UpdateMetadata request, a broker would take all subscribed topics for deleted.
  const MetadataImagePtr image = replicas_.image();
  if (image->topic(kafka::kOffsetsTopic) == nullptr) return reject(ErrorCode::kCoordinatorNotAvailable);
  SlotPtr slot = *found;
  if (request.member_epoch == kafka::ConsumerGroupHeartbeatRequest::kJoin) {
    // Resolve first, so that an invalid expression creates no group.
    const std::optional<std::string>& regex = request.subscribed_topic_regex;
    if (!slot && regex && !regex->empty() && !input.resolved) return regex;
    if (request.member_id.empty()) {
      request.member_id = rng_.with([](Rng& rng) { return kafka::Uuid::random(rng); }).to_string();
    }
    ErrorCode status = ErrorCode::kNone;
    if (!slot) slot = find_or_create(request.group_id, EmptyId::kRejected, caller, status);
    if (!slot) return reject(status);
  } else if (!slot) {
    return reject(
        ErrorCode::kGroupIdNotFound,
        fmt::format("{} {} not found.", request.member_epoch < 0 ? "Group" : "Consumer group", request.group_id));
  }
  std::optional<std::string> to_resolve;
  step(slot, caller, [&](Group& group, GroupEffects& out) {
    const HeartbeatEnvironment environment{caller.now, *image, member_memory_, acls_version, caller.client};
    to_resolve = group.consumer_heartbeat(input, config_.consumer, environment, done, out);
  });
  return to_resolve;
}

bool GroupCoordinator::has_consumer_member(const std::string& group, const std::string& member) const {
  const SlotPtr slot = groups_.find(group);
  return slot && slot->with([&](const Slot& s) {
    return s.group.consumer_protocol() != nullptr && s.group.consumer_protocol()->members().contains(member);
  });
}

ConsumerGroup::Description GroupCoordinator::describe_consumer_group(const std::string& group) {
  ConsumerGroup::Description out;
  out.group_id = group;
  const auto slot = find(group, EmptyId::kRejected);
  if (!slot) {
    out.error_code = slot.error();
    return out;
  }
  bool classic = false;
  if (*slot) {
    const MetadataImagePtr image = replicas_.image();
    auto described = (*slot)->with([&](const Slot& s) -> std::optional<ConsumerGroup::Description> {
      classic = !s.group.is(GroupState::kDead);
      if (!classic || s.group.consumer_protocol() == nullptr) return std::nullopt;
      return s.group.consumer_protocol()->describe(*image);
    });
    if (described) return std::move(*described);
  }
  out.error_code = *slot ? unless_resigned(*slot, ErrorCode::kGroupIdNotFound) : ErrorCode::kGroupIdNotFound;
  if (out.error_code == ErrorCode::kGroupIdNotFound) {
    out.error_message = fmt::format("Group {} {}.", group, classic ? "is not a consumer group" : "not found");
  }
  return out;
}

}  // namespace kz::broker
