#include "core/broker/group/coordinator.h"

#include <algorithm>

#include "core/kafka/internal_topics.h"
#include "core/text/text.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

std::set<std::string> list_groups_filter(const std::vector<std::string>& names) {
  std::set<std::string> out;
  for (const std::string& name : names) out.insert(upper(trim(name)));
  return out;
}

GroupCoordinator::Overview group_overview(const Group& group) {
  const ConsumerGroup* consumers = group.consumer_protocol();
  if (consumers != nullptr) return {group.id(), "consumer", consumer_group_state_name(consumers->state()), "consumer"};
  return {group.id(), group.protocol_type(), group_state_name(group.state()), "classic"};
}

}  // namespace

GroupCoordinator::GroupCoordinator(CoordinatorConfig config, ReplicaManager& replicas, Executor& executor,
                                   uint64_t seed, CoordinatorLog::Run run_load)
    : config_(std::move(config)),
      replicas_(replicas),
      rng_(seed),
      groups_(config_, replicas, executor, std::move(run_load)),
      offsets_(config_, replicas, executor, groups_) {}

void GroupCoordinator::startup() {
  groups_.startup();
  offsets_.startup();
  groups_.logger().info("Startup complete.");
}

void GroupCoordinator::shutdown() {
  groups_.shutdown();
  offsets_.shutdown();
}

void GroupCoordinator::join(const std::string& group, JoinInput input, size_t member_bytes, Caller caller,
                            JoinDone done) {
  const auto reject = [&](ErrorCode code) { done({.error = code, .member_id = input.member_id}); };
  if (const auto epoch = groups_.check_coordinator(group, EmptyGroupId::kRejected); !epoch)
    return reject(epoch.error());

  if (input.session_timeout_ms < config_.group.min_session_timeout_ms ||
      input.session_timeout_ms > config_.group.max_session_timeout_ms) {
    return reject(ErrorCode::kInvalidSessionTimeout);
  }

  // Only a new member, which has no id yet, can create the group. A slot is the group together with its lock.
  const auto found = input.member_id.empty() ? groups_.find_or_create(group, EmptyGroupId::kRejected, caller)
                                             : groups_.find(group, EmptyGroupId::kRejected);
  const GroupSlotPtr slot = found.value_or(nullptr);
  if (!slot) return reject(found ? ErrorCode::kUnknownMemberId : found.error());

  // Reserve memory for the group and the member. A member that rejoins replaces its previous reservation.
  const auto reserve = [&](GroupSlot& s) {
    auto memory = groups_.offset_memory().reserve(
        caller.client, GroupMetadataManager::group_bytes(group, input.protocol_type), s.memory);
    if (!memory) return false;
    s.memory = std::move(memory);
    const auto known = s.group.members().find(input.member_id);
    const bool rejoins = known != s.group.members().end();
    input.memory =
        groups_.member_memory().reserve(caller.client, member_bytes, rejoins ? known->second.memory : nullptr);
    return input.memory != nullptr;
  };
  if (!slot->with(reserve)) return reject(ErrorCode::kCoordinatorNotAvailable);

  // step() runs this under the group's lock, and afterwards sends the responses and appends the records that result.
  groups_.step(slot, caller, [&](Group& g, GroupEffects& out) {
    Rng rng(rng_.with([](Rng& r) { return r(); }));
    g.join(std::move(input), caller.now, rng, std::move(done), out);
  });
}

void GroupCoordinator::sync(const std::string& group, SyncInput input, Caller caller, SyncDone done) {
  const auto found = groups_.find(group, EmptyGroupId::kRejected);
  const GroupSlotPtr slot = found.value_or(nullptr);
  if (!slot) {
    const ErrorCode code = found ? ErrorCode::kUnknownMemberId : found.error();
    // Old clients do not handle COORDINATOR_LOAD_IN_PROGRESS here, and the rebalance must start over anyway.
    return done({.error = code == ErrorCode::kCoordinatorLoadInProgress ? ErrorCode::kRebalanceInProgress : code});
  }

  size_t bytes = 0;
  for (const auto& [member, assignment] : input.assignment) bytes += assignment.size();
  if (bytes > 0) {
    const auto replaced = slot->with([](const GroupSlot& s) { return s.group.assignment_memory(); });
    input.memory = groups_.member_memory().reserve(caller.client, bytes, replaced);
    if (!input.memory) return done({.error = ErrorCode::kCoordinatorNotAvailable});
  }

  groups_.step(slot, caller,
               [&](Group& g, GroupEffects& out) { g.sync(std::move(input), caller.now, std::move(done), out); });
}

ErrorCode GroupCoordinator::heartbeat(const std::string& group, const std::string& member,
                                      const std::optional<std::string>& instance, int32_t generation, Caller caller) {
  const auto slot = groups_.find(group, EmptyGroupId::kRejected);
  if (!slot) return slot.error() == ErrorCode::kCoordinatorLoadInProgress ? ErrorCode::kNone : slot.error();
  if (!*slot) return ErrorCode::kUnknownMemberId;
  return (*slot)->with([&](GroupSlot& s) { return s.group.heartbeat(member, instance, generation, caller.now); });
}

ErrorCode GroupCoordinator::leave(const std::string& group, const std::vector<MemberIdentity>& members, Caller caller,
                                  std::vector<ErrorCode>& codes) {
  const auto slot = groups_.find(group, EmptyGroupId::kRejected);
  if (!slot) return slot.error();
  if (!*slot) {
    codes.assign(members.size(), ErrorCode::kUnknownMemberId);
    return ErrorCode::kNone;
  }
  ErrorCode result = ErrorCode::kNone;
  groups_.step(*slot, caller, [&](Group& g, GroupEffects& out) { result = g.leave(members, caller.now, codes, out); });
  return result;
}

// `acls_version` changes with the ACLs. A regular expression matches only the topics that the sender may describe, so
// the group then resolves it again.
std::optional<std::string> GroupCoordinator::consumer_heartbeat(ConsumerHeartbeat& input, uint64_t acls_version,
                                                                Caller caller, ConsumerHeartbeatDone done) {
  const auto reject = [&](ErrorCode code, std::string message = {}) {
    done(heartbeat_error(code, std::move(message)));
    return std::nullopt;
  };

  kafka::ConsumerGroupHeartbeatRequest& request = input.request;
  auto slot = groups_.find(request.group_id, EmptyGroupId::kRejected);
  if (!slot) return reject(slot.error());

  // Before its first UpdateMetadata request, this broker knows no topics and would treat all subscribed topics as
  // deleted.
  const MetadataImagePtr image = replicas_.image();
  if (image->topic(kafka::kOffsetsTopic) == nullptr) return reject(ErrorCode::kCoordinatorNotAvailable);

  // `*slot` is null if the group does not exist. Only a member that joins can create it.
  if (request.member_epoch == kafka::ConsumerGroupHeartbeatRequest::kJoin) {
    // Resolve first, so that an invalid expression creates no group.
    const std::optional<std::string>& regex = request.subscribed_topic_regex;
    const bool must_resolve = !*slot && regex && !regex->empty() && !input.resolved;
    if (must_resolve) return regex;
    // In version 0 of the request, the coordinator chooses the member id. Later, the client does (KIP-1082).
    if (request.member_id.empty()) {
      request.member_id = rng_.with([](Rng& rng) { return kafka::Uuid::random(rng); }).to_string();
    }
    if (!*slot) slot = groups_.find_or_create(request.group_id, EmptyGroupId::kRejected, caller);
    if (!slot) return reject(slot.error());
  } else if (!*slot) {
    // The texts are Apache Kafka's, which differ for a member that leaves (negative epoch) and for a heartbeat.
    return reject(
        ErrorCode::kGroupIdNotFound,
        fmt::format("{} {} not found.", request.member_epoch < 0 ? "Group" : "Consumer group", request.group_id));
  }

  std::optional<std::string> to_resolve;
  groups_.step(*slot, caller, [&](Group& group, GroupEffects& out) {
    const HeartbeatEnvironment environment{caller.now, *image, groups_.member_memory(), acls_version, caller.client};
    to_resolve = group.consumer_heartbeat(input, config_.consumer, environment, done, out);
  });
  return to_resolve;
}

bool GroupCoordinator::has_consumer_member(const std::string& group, const std::string& member) const {
  const GroupSlotPtr slot = groups_.cache().find(group);
  return slot && slot->with([&](const GroupSlot& s) {
    return s.group.consumer_protocol() != nullptr && s.group.consumer_protocol()->members().contains(member);
  });
}

ConsumerGroup::Description GroupCoordinator::describe_consumer_group(const std::string& group) {
  ConsumerGroup::Description out;
  out.group_id = group;
  const auto slot = groups_.find(group, EmptyGroupId::kRejected);
  if (!slot) {
    out.error_code = slot.error();
    return out;
  }

  bool classic = false;
  if (*slot) {
    const MetadataImagePtr image = replicas_.image();
    auto described = (*slot)->with([&](const GroupSlot& s) -> std::optional<ConsumerGroup::Description> {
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

GroupCoordinator::Description GroupCoordinator::describe(const std::string& group) {
  Description out;
  const auto slot = groups_.find(group, EmptyGroupId::kAllowed);
  if (!slot) return {.error = slot.error()};
  if (!*slot) return {.state = std::string(group_state_name(GroupState::kDead))};

  (*slot)->with([&](GroupSlot& s) {
    const Group& g = s.group;
    // DescribeGroups knows only classic groups.
    out.state = group_state_name(g.consumer_protocol() != nullptr ? GroupState::kDead : g.state());
    out.protocol_type = g.protocol_type();
    const bool stable = g.is(GroupState::kStable);
    if (stable) out.protocol = g.protocol_name().value_or("");
    for (const auto& [id, m] : g.members()) {
      Description::Member& to = out.members.emplace_back();
      to.id = id;
      to.instance_id = m.instance_id;
      to.client_id = m.client_id;
      to.client_host = m.client_host;
      if (!stable) continue;
      if (const Slice* metadata = m.metadata(out.protocol)) to.metadata = *metadata;
      to.assignment = m.assignment;
    }
  });

  // A group that was unloaded in the meantime looks dead, so the client must ask the new coordinator.
  if ((*slot)->coordinator_epoch->resigned) return {.error = ErrorCode::kNotCoordinator};
  return out;
}

ErrorCode GroupCoordinator::list(const std::vector<std::string>& states, const std::vector<std::string>& types,
                                 std::vector<Overview>& out) {
  if (!groups_.active()) return ErrorCode::kCoordinatorNotAvailable;
  const bool loading = groups_.coordinator_log().loading();
  const std::vector<GroupSlotPtr> all = groups_.cache().all();
  const std::set<std::string> wanted_states = list_groups_filter(states), wanted_types = list_groups_filter(types);
  out.reserve(all.size());
  for (const GroupSlotPtr& slot : all) {
    Overview one = slot->with([](const GroupSlot& s) { return group_overview(s.group); });
    if (!states.empty() && !wanted_states.contains(upper(one.state))) continue;
    if (types.empty() || wanted_types.contains(upper(one.type))) out.push_back(std::move(one));
  }
  std::ranges::sort(out, {}, &Overview::id);
  return loading ? ErrorCode::kCoordinatorLoadInProgress : ErrorCode::kNone;
}

std::vector<GroupCoordinator::GroupMetrics> GroupCoordinator::metrics() const {
  std::vector<GroupMetrics> out;
  for (const GroupSlotPtr& slot : groups_.cache().all()) {
    out.push_back(slot->with([](const GroupSlot& s) {
      GroupMetrics one{s.group.id(), s.group.state(), s.group.members().size(), {}};
      if (const ConsumerGroup* consumers = s.group.consumer_protocol()) {
        one.members = consumers->members().size();
        one.consumer_state = consumers->state();
      }
      one.committed.reserve(s.group.offsets().current().size());
      for (const auto& [tp, committed] : s.group.offsets().current()) one.committed.emplace_back(tp, committed.offset);
      return one;
    }));
  }
  std::ranges::sort(out, {}, &GroupMetrics::id);
  return out;
}

ErrorCode GroupCoordinator::remove(const std::string& group, Caller caller) {
  const auto found = groups_.find(group, EmptyGroupId::kAllowed);
  if (!found) return found.error();
  const GroupSlotPtr& slot = *found;
  if (!slot) return ErrorCode::kGroupIdNotFound;

  std::vector<TopicPartition> removed;
  const ErrorCode code = slot->with([&](GroupSlot& s) {
    if (s.group.is(GroupState::kDead)) return unless_resigned(slot, ErrorCode::kGroupIdNotFound);
    if (!s.group.is(GroupState::kEmpty)) return ErrorCode::kNonEmptyGroup;
    if (!s.group.deletable()) {
      // If no member is left, the removal of the last one is not replicated yet. Clients retry after
      // COORDINATOR_LOAD_IN_PROGRESS.
      return !s.group.consumer_protocol()->members().empty() ? ErrorCode::kNonEmptyGroup
                                                             : ErrorCode::kCoordinatorLoadInProgress;
    }
    removed = s.group.offsets().remove_if([](const TopicPartition&) { return true; });
    s.group.append_offset_tombstones(removed);
    s.group.transition_to_dead(caller.now);
    return ErrorCode::kNone;
  });
  if (code != ErrorCode::kNone) return code;

  groups_.write_tombstones(slot, caller);
  groups_.logger().info("The following groups were deleted: {}. A total of {} offsets were removed.", group,
                        removed.size());
  return ErrorCode::kNone;
}

}  // namespace kz::broker
