#include "core/broker/group/group.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/kafka/consumer_protocol.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

void reject_join(JoinDone done, GroupEffects& out, std::string member_id, ErrorCode code) {
  out.respond(std::move(done), JoinResult{.error = code, .member_id = std::move(member_id)});
}

}  // namespace

std::string_view group_state_name(GroupState state) {
  constexpr std::string_view kNames[] = {"Empty", "PreparingRebalance", "CompletingRebalance", "Stable", "Dead"};
  return kNames[std::to_underlying(state)];
}

OffsetCodes same_code(const OffsetMap& offsets, ErrorCode code) {
  OffsetCodes codes;
  for (const auto& [tp, value] : offsets) codes[tp] = code;
  return codes;
}

Group::Group(std::string id, const GroupConfig& config, Now now)
    : id_(std::move(id)),
      config_(config),
      state_since_ms_(now.wall_ms),
      log_("kafka.coordinator.group.GroupCoordinator") {}

Group Group::from_record(std::string id, const GroupConfig& config, const kafka::GroupMetadataValue& value, Now now) {
  Group group(std::move(id), config, now);
  group.state_ = value.members.empty() ? GroupState::kEmpty : GroupState::kStable;
  group.state_since_ms_ = value.current_state_timestamp;
  group.generation_ = value.generation;
  group.protocol_type_ = value.protocol_type;
  group.protocol_name_ = value.protocol;
  group.members_.restore(value);
  KZ_ASSERT(group.members().empty() == group.is(GroupState::kEmpty));
  group.subscribed_ = group.subscribed_topics();
  return group;
}

void Group::transition(GroupState state, Now now) {
  using S = GroupState;
  const bool may_prepare = is(S::kStable) || is(S::kCompletingRebalance) || is(S::kEmpty);
  const bool ends_join = state == S::kCompletingRebalance || state == S::kEmpty;
  const bool legal = (state == S::kPreparingRebalance && may_prepare) || (ends_join && is(S::kPreparingRebalance)) ||
                     (state == S::kStable && is(S::kCompletingRebalance)) || state == S::kDead;
  KZ_ASSERT(legal);
  state_ = state;
  state_since_ms_ = now.wall_ms;
}

ErrorCode Group::check_generation(const std::string& member_id, const std::optional<std::string>& instance_id,
                                  int32_t generation) const {
  if (is(GroupState::kDead)) return ErrorCode::kCoordinatorNotAvailable;
  if (const ErrorCode code = members_.check(member_id, instance_id); code != ErrorCode::kNone) return code;
  return generation == generation_ ? ErrorCode::kNone : ErrorCode::kIllegalGeneration;
}

bool Group::supports(const std::string& type, const MemberProtocols& protocols) const {
  if (is(GroupState::kEmpty)) return !type.empty() && !protocols.empty();
  return protocol_type_ == type && members_.share_any(protocols);
}

void Group::remove_member(const std::string& member_id) {
  members_.remove(member_id);
  pending_members_.erase(member_id);
  pending_sync_.erase(member_id);
}

// Responds to every waiting SyncGroup request with the member's assignment or with `error`.
void Group::propagate(ErrorCode error, Now now, GroupEffects& out) {
  KZ_ASSERT(is(GroupState::kCompletingRebalance));
  for (auto& [id, member] : members_) {
    SyncResult result{.error = error, .assignment = member.assignment};
    if (error == ErrorCode::kNone) {
      result.protocol_type = protocol_type_;
      result.protocol_name = protocol_name_;
    }
    // Restart the session, because its expiration was ignored while the member was waiting.
    if (member.awaits_sync()) member.restart_session(now);
    out.respond(std::exchange(member.sync, nullptr), std::move(result));
  }
}

void Group::sync(SyncInput input, Now now, SyncDone done, GroupEffects& out) {
  const auto reject = [&](ErrorCode code) { out.respond(std::move(done), SyncResult{.error = code}); };
  const ErrorCode invalid = check_generation(input.member_id, input.instance_id, input.generation);
  if (invalid != ErrorCode::kNone) return reject(invalid);
  if (input.protocol_type && *input.protocol_type != protocol_type_) {
    return reject(ErrorCode::kInconsistentGroupProtocol);
  }
  if (input.protocol_name && input.protocol_name != protocol_name_) {
    return reject(ErrorCode::kInconsistentGroupProtocol);
  }

  MemberMetadata& member = members_.at(input.member_id);
  if (is(GroupState::kPreparingRebalance)) return reject(ErrorCode::kRebalanceInProgress);
  pending_sync_.erase(member.id);

  // The leader's assignment was stored before this member's request arrived, so the member gets its part at once.
  if (is(GroupState::kStable)) {
    if (pending_sync_.empty()) sync_deadline_ = TimePoint::max();
    out.respond(std::move(done), SyncResult{ErrorCode::kNone, protocol_type_, protocol_name_, member.assignment});
    return member.restart_session(now);
  }

  // The group is in CompletingRebalance. Every member waits until the leader has sent the assignment. If the member's
  // earlier SyncGroup is still waiting, its callback is destroyed here, which closes that request's connection.
  member.sync = std::move(done);
  if (members_.leader() != member.id) return;
  log_.info(
      "Assignment received from leader {} for group {} for generation {}. The group has {} members, {} of "
      "which are static.",
      member.id, id_, generation_, members().size(), members_.by_instance().size());

  // The assignment is written to the log before any member gets it. A member that the leader left out gets an empty
  // one.
  assignment_memory_ = std::move(input.memory);
  std::map<std::string, Slice> assignment;
  for (const auto& [id, m] : members()) {
    const auto given = input.assignment.find(id);
    assignment[id] = given == input.assignment.end() ? Slice{} : given->second.detach();
  }
  store_group(assignment, [assignment, generation = generation_](Group* group, ErrorCode error, Offset, Now when,
                                                                 GroupEffects& effects) {
    // Another member may have joined while the record was written.
    if (!group->is(GroupState::kCompletingRebalance) || group->generation_ != generation) return;
    if (error != ErrorCode::kNone) {
      for (auto& [id, m] : group->members_) m.assignment = {};
      group->propagate(error, when, effects);
      group->maybe_prepare_rebalance(when, effects, "Error when storing group assignment during SyncGroup");
      return;
    }
    for (auto& [id, m] : group->members_) {
      if (const auto a = assignment.find(id); a != assignment.end()) m.assignment = a->second;
    }
    group->propagate(ErrorCode::kNone, when, effects);
    group->transition(GroupState::kStable, when);
  });
}

ErrorCode Group::heartbeat(const std::string& member_id, const std::optional<std::string>& instance_id,
                           int32_t generation, Now now) {
  if (const auto code = check_generation(member_id, instance_id, generation); code != ErrorCode::kNone) return code;
  members_.at(member_id).restart_session(now);
  return is(GroupState::kPreparingRebalance) ? ErrorCode::kRebalanceInProgress : ErrorCode::kNone;
}

ErrorCode Group::leave(const std::vector<MemberIdentity>& leaving, Now now, std::vector<ErrorCode>& codes,
                       GroupEffects& out) {
  if (is(GroupState::kDead)) return ErrorCode::kCoordinatorNotAvailable;
  if (consumer_protocol_) {
    codes = consumer_protocol_->remove(leaving);
    append_consumer_records(now);
    return ErrorCode::kNone;
  }

  for (const MemberIdentity& identity : leaving) {
    std::string member_id = identity.member_id;
    ErrorCode code = ErrorCode::kNone;
    if (member_id.empty()) {
      // An administrator can remove a static member by its group.instance.id.
      const auto it =
          identity.instance_id ? members_.by_instance().find(*identity.instance_id) : members_.by_instance().end();
      if (it == members_.by_instance().end()) {
        codes.push_back(ErrorCode::kUnknownMemberId);
        continue;
      }
      member_id = it->second;
    } else if (pending_members_.contains(member_id)) {
      remove_pending(member_id, now, out);
      codes.push_back(ErrorCode::kNone);
      continue;
    } else {
      code = members_.check(member_id, identity.instance_id);
    }

    if (code == ErrorCode::kNone) {
      const std::string reason = identity.reason.value_or("not provided");
      log_.info("Member {} has left group {} through explicit `LeaveGroup`; client reason: {}", member_id, id_, reason);
      remove_and_update(member_id, now, out,
                        fmt::format("Removing member {} on LeaveGroup; client reason: {}", member_id, reason));
    }
    codes.push_back(code);
  }
  return ErrorCode::kNone;
}

void Group::remove_and_update(const std::string& member_id, Now now, GroupEffects& out, const std::string& reason) {
  // A member with a waiting JoinGroup may still be alive. This error makes it rejoin.
  members_.at(member_id).fail_waiting(ErrorCode::kUnknownMemberId, {}, out);
  remove_member(std::string(member_id));
  if (is(GroupState::kStable) || is(GroupState::kCompletingRebalance)) {
    maybe_prepare_rebalance(now, out, reason);
  } else if (is(GroupState::kPreparingRebalance)) {
    maybe_complete_join(now, out);
  }
}

void Group::remove_pending(const std::string& member_id, Now now, GroupEffects& out) {
  remove_member(std::string(member_id));
  maybe_complete_join(now, out);
}

void Group::unload(GroupEffects& out) {
  if (consumer_protocol_) consumer_protocol_->unload(out.calls);
  consumer_protocol_.reset();
  for (auto& [id, member] : members_) {
    member.fail_waiting(ErrorCode::kNotCoordinator, id, out);
    member.expires = TimePoint::max();
  }
  rebalance_.reset();
  pending_members_.clear();
  pending_sync_.clear();
  sync_deadline_ = TimePoint::max();
  state_ = GroupState::kDead;
}

void Group::charge_restored(ClientBudget& member_memory, ClientBudget& offset_memory) {
  if (consumer_protocol_) consumer_protocol_->charge_restored(member_memory);
  size_t assignment_bytes = 0;
  for (auto& [id, member] : members_) {
    const auto& [protocol, metadata] = member.protocols.front();
    const size_t ids = id_.size() + id.size() + member.client_id.size();
    member.memory = member_memory.restore(classic_member_bytes(ids) + protocol.size() + metadata.size());
    assignment_bytes += member.assignment.size();
  }
  if (assignment_bytes > 0) assignment_memory_ = member_memory.restore(assignment_bytes);
  offsets_.charge_restored(offset_memory);
}

void Group::loaded(Now now, GroupEffects& out) {
  if (consumer_protocol_) {
    consumer_protocol_->loaded(now);
    return append_consumer_records(now);
  }

  for (auto& [id, member] : members_) member.restart_session(now);
  if (members().size() > static_cast<size_t>(config_.max_size)) {
    maybe_prepare_rebalance(now, out, "Freshly-loaded group is over capacity");
  }
}

TimePoint Group::deadline() const {
  if (consumer_protocol_) return consumer_protocol_->deadline();
  TimePoint first = sync_deadline_;
  if (rebalance_) first = std::min(first, rebalance_->deadline);
  for (const auto& [id, member] : members()) first = std::min(first, member.expires);
  for (const auto& [id, pending] : pending_members_) first = std::min(first, pending.expires);
  return first;
}

void Group::on_tick(Now now, GroupEffects& out) {
  if (is(GroupState::kDead)) return;
  if (consumer_protocol_) {
    consumer_protocol_->on_tick(now);
    return append_consumer_records(now);
  }

  std::vector<std::string> late;
  for (auto& [id, member] : members_) {
    if (member.expires > now.mono) continue;
    member.expires = TimePoint::max();
    // A member that is waiting for the rebalance does not expire, unless it is new and kNewMemberJoinTimeoutMs has
    // passed.
    if (member.is_new || (!member.awaits_join() && !member.awaits_sync())) late.push_back(id);
  }
  for (const std::string& id : late) {
    if (!members().contains(id)) continue;
    log_.info("Member {} in group {} has failed, removing it from the group", id, id_);
    remove_and_update(id, now, out, "removing member " + id + " on heartbeat expiration");
  }

  // Remove the clients that got a member id but did not rejoin with it.
  std::vector<std::string> pending;
  for (const auto& [id, member] : pending_members_) {
    if (member.expires <= now.mono) pending.push_back(id);
  }
  for (const std::string& id : pending) {
    log_.info("Pending member {} in group {} has been removed after session timeout expiration.", id, id_);
    remove_pending(id, now, out);
  }

  // Members that joined this generation but sent no SyncGroup within the rebalance timeout are removed.
  if (sync_deadline_ <= now.mono) {
    sync_deadline_ = TimePoint::max();
    const bool waiting = is(GroupState::kCompletingRebalance) || is(GroupState::kStable);
    if (waiting && !pending_sync_.empty()) {
      const std::vector<std::string> unsynced(pending_sync_.begin(), pending_sync_.end());
      for (const std::string& id : unsynced) remove_member(id);
      prepare_rebalance(now, out,
                        fmt::format("Removing {} members on pending sync request expiration", unsynced.size()));
    }
  }

  // The join phase has reached its deadline. If members joined during the delay of the first rebalance, more are
  // probably starting, so the delay is repeated, up to the rebalance timeout (KIP-134).
  if (rebalance_ && rebalance_->deadline <= now.mono) {
    const bool extend = rebalance_->initial && new_member_added_ && rebalance_->remaining_ms != 0;
    if (extend) {
      new_member_added_ = false;
      const int64_t delay = std::min<int64_t>(config_.initial_rebalance_delay_ms, rebalance_->remaining_ms);
      const int64_t remaining = std::max<int64_t>(rebalance_->remaining_ms - rebalance_->delay_ms, 0);
      rebalance_ = Rebalance{now.mono + ms(delay), true, delay, remaining};
    } else {
      complete_join(now, out);
    }
  }
}

std::optional<std::set<std::string>> Group::subscribed_topics() const {
  if (protocol_type_ != "consumer") return std::nullopt;
  std::set<std::string> topics;
  if (members().empty()) return topics;
  if (!protocol_name_) return std::nullopt;
  for (const auto& [id, member] : members()) {
    const Slice* metadata = member.metadata(*protocol_name_);
    const auto subscription = metadata ? kafka::decode_subscription(*metadata) : fail(Errc::kMalformed);
    if (!subscription) {
      log_.warn(
          "Failed to parse Consumer Protocol consumer:{} of group {}. Consumer group coordinator is not aware of "
          "the subscribed topics.",
          *protocol_name_, id_);
      return std::nullopt;
    }
    topics.insert(subscription->topics.begin(), subscription->topics.end());
  }
  return topics;
}

// ---- the join phase ----

// Returns false if group.max.size leaves no room for the member.
bool Group::accepts(const std::string& member_id) const {
  const auto limit = static_cast<size_t>(config_.max_size);
  if (is(GroupState::kEmpty) || is(GroupState::kDead)) return true;
  if (!is(GroupState::kPreparingRebalance)) return members().contains(member_id) || members().size() < limit;
  // Count the members that have rejoined, because the group may exceed a lowered limit. Late members are removed.
  const auto it = members().find(member_id);
  if (it != members().end() && it->second.awaits_join()) return true;
  const auto waiting = std::ranges::count_if(members(), [](const auto& m) { return m.second.awaits_join(); });
  return static_cast<size_t>(waiting) < limit;
}

void Group::join(JoinInput input, Now now, Rng& rng, JoinDone done, GroupEffects& out) {
  // Copy the metadata. It outlives the request and must not keep the request's buffer alive.
  for (auto& [name, metadata] : input.protocols) metadata = metadata.detach();
  if (consumer_protocol_ && !is(GroupState::kDead)) {
    const ErrorCode code = convert_to_classic(input);
    if (code != ErrorCode::kNone) return reject_join(std::move(done), out, input.member_id, code);
  }

  if (!accepts(input.member_id)) {
    remove_member(input.member_id);
    reject_join(std::move(done), out, {}, ErrorCode::kGroupMaxSizeReached);
  } else if (is(GroupState::kDead)) {
    reject_join(std::move(done), out, input.member_id, ErrorCode::kCoordinatorNotAvailable);
  } else if (!supports(input.protocol_type, input.protocols)) {
    reject_join(std::move(done), out, input.member_id, ErrorCode::kInconsistentGroupProtocol);
  } else if (input.member_id.empty()) {
    join_new(std::move(input), now, rng, std::move(done), out);
  } else {
    join_known(std::move(input), now, std::move(done), out);
  }

  maybe_complete_join(now, out);
}

// Handles a JoinGroup request without a member id. It comes from a new member, or from a static member (one with a
// group.instance.id) that has restarted.
void Group::join_new(JoinInput input, Now now, Rng& rng, JoinDone done, GroupEffects& out) {
  std::string member_id = new_member_id(input.instance_id.value_or(input.client_id), rng);
  if (input.instance_id) {
    const auto known = members_.by_instance().find(*input.instance_id);
    if (known == members_.by_instance().end()) {
      log_.info(
          "Static member with groupInstanceId={} and unknown member id joins group {} in {} state. Created a new "
          "member id {} for this member and add to the group.",
          *input.instance_id, id_, group_state_name(state_), member_id);
      return add_member(std::move(input), std::move(member_id), now, std::move(done), out);
    }
    const std::string old_id = known->second;
    log_.info(
        "Static member with groupInstanceId={} and unknown member id joins group {} in {} state. Replacing "
        "previously mapped member {} with this groupInstanceId.",
        *input.instance_id, id_, group_state_name(state_), old_id);
    return replace_static(old_id, std::move(member_id), std::move(input), now, std::move(done), out);
  }

  if (input.require_known_member_id) {
    // KIP-394: the member must rejoin with this id, so that a lost response does not leave an orphaned member.
    log_.info(
        "Dynamic member with unknown member id joins group {} in {} state. Created a new member id {} and "
        "request the member to rejoin with this id.",
        id_, group_state_name(state_), member_id);
    pending_members_[member_id] = {now.mono + ms(input.session_timeout_ms), std::move(input.memory)};
    return reject_join(std::move(done), out, std::move(member_id), ErrorCode::kMemberIdRequired);
  }

  log_.info(
      "Dynamic Member with unknown member id joins group {} in {} state. Created a new member id {} for this "
      "member and add to the group.",
      id_, group_state_name(state_), member_id);
  add_member(std::move(input), std::move(member_id), now, std::move(done), out);
}

void Group::join_known(JoinInput input, Now now, JoinDone done, GroupEffects& out) {
  const std::string member_id = input.member_id;
  if (pending_members_.contains(member_id)) {
    // Only dynamic members can be pending.
    if (input.instance_id) return reject_join(std::move(done), out, member_id, ErrorCode::kUnknownMemberId);
    return add_member(std::move(input), member_id, now, std::move(done), out);
  }

  if (const ErrorCode code = members_.check(member_id, input.instance_id); code != ErrorCode::kNone) {
    return reject_join(std::move(done), out, member_id, code);
  }

  MemberMetadata& member = members_.at(member_id);
  const bool same = same_protocols(member.protocols, input.protocols);
  const bool leads = members_.leader() == member_id;
  // A member that rejoins with the same protocols may have lost the response, so it gets that response again. The
  // leader of a stable group, however, rejoins to trigger a rebalance, for example because partitions were added.
  const bool repeats_request = same && (is(GroupState::kCompletingRebalance) || (is(GroupState::kStable) && !leads));
  if (repeats_request) {
    return out.respond(std::move(done), join_result(member_id, leads));
  }

  std::string reason =
      fmt::format("{} {} re-joining group during {}", leads ? "Leader" : "Member", member_id, group_state_name(state_));
  members_.update(member, input, std::move(done));
  maybe_prepare_rebalance(now, out, reason);
}

JoinResult Group::join_result(const std::string& member_id, bool with_members) const {
  JoinResult result{ErrorCode::kNone, generation_, protocol_type_, protocol_name_, members_.leader().value_or(""),
                    member_id};
  if (!with_members) return result;
  for (const auto& [id, member] : members()) {
    const Slice* metadata = member.metadata(protocol_name_.value_or(""));
    result.members.push_back({id, member.instance_id, metadata ? *metadata : Slice{}});
  }
  return result;
}

void Group::add_member(JoinInput input, std::string member_id, Now now, JoinDone done, GroupEffects& out) {
  if (is(GroupState::kPreparingRebalance) && generation_ == 0) new_member_added_ = true;
  if (members().empty()) protocol_type_ = input.protocol_type;
  pending_members_.erase(member_id);
  const std::string reason =
      fmt::format("Adding new member {} with group instance id {}", member_id, input.instance_id.value_or("None"));
  // A new member cannot send heartbeats before it knows its id.
  members_.add({.id = std::move(member_id),
                .instance_id = input.instance_id,
                .client_id = std::move(input.client_id),
                .client_host = std::move(input.client_host),
                .rebalance_timeout_ms = input.rebalance_timeout_ms,
                .session_timeout_ms = input.session_timeout_ms,
                .protocols = std::move(input.protocols),
                .memory = std::move(input.memory),
                .join = std::move(done),
                .is_new = true,
                .expires = now.mono + ms(kNewMemberJoinTimeoutMs)});
  maybe_prepare_rebalance(now, out, reason);
}

void Group::maybe_prepare_rebalance(Now now, GroupEffects& out, const std::string& reason) {
  if (is(GroupState::kStable) || is(GroupState::kCompletingRebalance) || is(GroupState::kEmpty)) {
    prepare_rebalance(now, out, reason);
  }
}

void Group::prepare_rebalance(Now now, GroupEffects& out, const std::string& reason) {
  KZ_ASSERT_MSG(!rebalance_, "only one rebalance is in progress");
  if (is(GroupState::kCompletingRebalance)) {
    // Members that are waiting for an assignment must rejoin.
    for (auto& [id, m] : members_) m.assignment = {};
    propagate(ErrorCode::kRebalanceInProgress, now, out);
  }

  pending_sync_.clear();
  sync_deadline_ = TimePoint::max();

  // An empty group waits for group.initial.rebalance.delay.ms, so that members that start together need only one
  // rebalance. Any other group waits until all members have rejoined, at most for the rebalance timeout.
  const int32_t timeout_ms = members_.max_rebalance_timeout_ms();
  if (is(GroupState::kEmpty)) {
    const int64_t delay = config_.initial_rebalance_delay_ms;
    rebalance_ = Rebalance{now.mono + ms(delay), true, delay, std::max<int64_t>(timeout_ms - delay, 0)};
  } else {
    rebalance_ = Rebalance{now.mono + ms(timeout_ms), false, timeout_ms, 0};
  }

  transition(GroupState::kPreparingRebalance, now);
  log_.info("Preparing to rebalance group {} in state PreparingRebalance with old generation {} (reason: {})", id_,
            generation_, reason);
  maybe_complete_join(now, out);
}

void Group::maybe_complete_join(Now now, GroupEffects& out) {
  if (!rebalance_ || rebalance_->initial || !pending_members_.empty()) return;
  if (std::ranges::all_of(members(), [](const auto& m) { return m.second.awaits_join(); })) complete_join(now, out);
}

// Ends the join phase of a rebalance, when all members have rejoined or its deadline has passed. It starts the next
// generation, whose members must then send SyncGroup.
void Group::complete_join(Now now, GroupEffects& out) {
  KZ_ASSERT(rebalance_ && is(GroupState::kPreparingRebalance));
  rebalance_.reset();

  // Dynamic members that have not rejoined are removed. A static member stays until its session expires.
  std::vector<std::string> late;
  for (const auto& [id, member] : members()) {
    if (!member.awaits_join() && !member.instance_id) late.push_back(id);
  }
  if (!late.empty()) {
    log_.info("Group {} removed dynamic members who haven't joined: {}", id_, fmt::join(late, ", "));
    for (const std::string& id : late) remove_member(id);
  }

  // The leader computes the assignment, so one that has not rejoined is replaced by a member that has.
  if (!members_.elect_joined_leader(log_) && !members().empty()) {
    // Only static members remain, and none has rejoined. Wait until they rejoin or their sessions expire.
    log_.warn("Group {} could not complete rebalance because no members rejoined", id_);
    // Clients can set a rebalance timeout of zero, so check at most once per second.
    const int32_t timeout_ms = std::max(members_.max_rebalance_timeout_ms(), 1000);
    rebalance_ = Rebalance{now.mono + ms(timeout_ms), false, timeout_ms, 0};
    return;
  }

  next_generation(now);
  if (is(GroupState::kEmpty)) {
    log_.info("Group {} with generation {} is now empty", id_, generation_);
    store_group({}, [](Group* group, ErrorCode error, Offset, Now, GroupEffects&) {
      if (error == ErrorCode::kNone) return;
      // If the coordinator fails now, its successor loads the previous generation, whose members then expire.
      group->log_.warn("Failed to write empty metadata for group {}: {}", group->id_, kafka::error_message(error));
    });
    return;
  }

  // Respond to the JoinGroup requests. Only the leader gets the list of members, because it computes the assignment.
  log_.info("Stabilized group {} generation {} with {} members", id_, generation_, members().size());
  for (auto& [id, member] : members_) {
    // A static member that has not rejoined has no callback and gets no response. As in Kafka, it is still part of the
    // new generation, and its session restarts.
    out.respond(std::exchange(member.join, nullptr), join_result(id, members_.leader() == id));
    member.restart_session(now);
    member.is_new = false;
    pending_sync_.insert(id);
  }
  sync_deadline_ = now.mono + ms(members_.max_rebalance_timeout_ms());
}

void Group::next_generation(Now now) {
  generation_ = generation_ == INT32_MAX ? 1 : generation_ + 1;
  pending_sync_.clear();
  sync_deadline_ = TimePoint::max();
  if (members().empty()) {
    protocol_name_.reset();
    assignment_memory_.reset();
    transition(GroupState::kEmpty, now);
  } else {
    KZ_ASSERT_MSG(members_.leader() && members().contains(*members_.leader()),
                  "a generation is led by one of its members");
    protocol_name_ = members_.select_protocol();
    transition(GroupState::kCompletingRebalance, now);
  }
  subscribed_ = subscribed_topics();
}

void Group::store_group(const std::map<std::string, Slice>& assignment,
                        std::move_only_function<void(Group*, ErrorCode, Offset, Now, GroupEffects&)> done) {
  KZ_ASSERT(!is(GroupState::kPreparingRebalance) && !is(GroupState::kDead));
  KZ_ASSERT_MSG(members().empty() == is(GroupState::kEmpty), "from_record() derives the state from the members");
  kafka::GroupMetadataValue value;
  value.protocol_type = protocol_type_;
  value.generation = generation_;
  value.protocol = protocol_name_;
  value.current_state_timestamp = state_since_ms_;
  members_.store(assignment, value);
  outbox_.push_back({.group = std::move(value), .done = std::move(done)});
}

// ---- static members that rejoin (KIP-345) ----

// Gives a static member that has restarted its new member id. A stable group needs no rebalance for that, unless the
// member's protocols change the one that the group selects.
void Group::replace_static(const std::string& old_id, std::string new_id, JoinInput input, Now now, JoinDone done,
                           GroupEffects& out) {
  const std::string instance = *input.instance_id;
  const MemberMetadata& old = members_.at(old_id);
  const Replaced before{old_id, members_.leader().value_or(""), old.protocols, old.rebalance_timeout_ms,
                        old.session_timeout_ms};
  MemberMetadata& member = members_.rename_static(old_id, new_id);
  // Requests still waiting under the old id come from a duplicate instance, so fence them.
  member.fail_waiting(ErrorCode::kFencedInstanceId, old_id, out);
  if (pending_sync_.erase(old_id) > 0) pending_sync_.insert(new_id);
  member.restart_session(now);

  const bool skipping = input.supports_skipping;
  members_.update(member, input, std::move(done));
  if (is(GroupState::kCompletingRebalance)) {
    // The old id may be in the leader's assignment already.
    return prepare_rebalance(
        now, out, fmt::format("Updating metadata for static member {} with instance id {}", new_id, instance));
  }
  // In PreparingRebalance, the member's request waits for the end of the join phase like any other.
  if (!is(GroupState::kStable)) return;
  if (protocol_name_ != members_.select_protocol()) {
    return maybe_prepare_rebalance(
        now, out,
        fmt::format("Group's selectedProtocol will change because static member {} with instance id {} joined with "
                    "change of protocol",
                    new_id, instance));
  }

  log_.info(
      "Static member which joins during Stable stage and doesn't affect selectProtocol will not trigger "
      "rebalance.");
  // The member keeps its assignment. Its new id is written to the log before it gets the response, so that the next
  // coordinator does not fence it.
  std::map<std::string, Slice> assignment;
  for (const auto& [id, m] : members()) assignment[id] = m.assignment;
  store_group(assignment, [=](Group* group, ErrorCode error, Offset, Now when, GroupEffects& effects) {
    group->on_static_stored(new_id, before, skipping, error, when, effects);
  });
}

void Group::on_static_stored(const std::string& new_id, const Replaced& before, bool skipping, ErrorCode error, Now now,
                             GroupEffects& out) {
  if (!members().contains(new_id)) return;
  MemberMetadata& member = members_.at(new_id);
  if (error != ErrorCode::kNone) {
    // The new id was not persisted, so revert to the old one.
    JoinResult result = join_result({}, false);
    result.error = error;
    result.leader = before.leader;
    out.respond(std::exchange(member.join, nullptr), std::move(result));
    // Restore the old protocols only if one is still common to all members. Others may have joined in the meantime.
    if (supports(protocol_type_, before.protocols)) members_.set_protocols(member, before.protocols);
    member.rebalance_timeout_ms = before.rebalance_timeout_ms;
    member.session_timeout_ms = before.session_timeout_ms;
    members_.rename_static(new_id, before.id).restart_session(now);
    return;
  }

  const bool leads = members_.leader() == new_id;
  JoinResult result = join_result(new_id, skipping && leads);
  if (skipping) {
    // KIP-814: the member learns that it is the leader, but must not compute a new assignment.
    result.skip_assignment = leads;
  } else {
    // Return the old leader id, so that the new member does not act as the leader.
    result.leader = before.leader;
  }
  out.respond(std::exchange(member.join, nullptr), std::move(result));
}

// ---- offsets (KIP-211) ----

ErrorCode Group::check_commit(const std::string& member_id, const std::optional<std::string>& instance_id,
                              int32_t generation, Now now) {
  if (is(GroupState::kDead)) return ErrorCode::kCoordinatorNotAvailable;
  if (generation < 0 && is(GroupState::kEmpty)) return ErrorCode::kNone;  // admin client or standalone consumer
  if (generation < 0 && member_id.empty() && !instance_id) return ErrorCode::kUnknownMemberId;
  if (const auto code = check_generation(member_id, instance_id, generation); code != ErrorCode::kNone) return code;
  if (is(GroupState::kCompletingRebalance)) return ErrorCode::kRebalanceInProgress;
  members_.at(member_id).restart_session(now);
  return ErrorCode::kNone;
}

void Group::commit(OffsetMap offsets, CommitDone done) {
  const auto key = offsets_.prepare_commit(std::nullopt, offsets);
  GroupAppend append;
  append.offsets = offsets;
  append.done = [key, offsets = std::move(offsets), d = std::move(done)](Group* group, ErrorCode error, Offset base,
                                                                         Now, GroupEffects& out) mutable {
    group->offsets_.complete_commit(key, error == ErrorCode::kNone, base);
    out.respond(std::move(d), same_code(offsets, error));
  };
  outbox_.push_back(std::move(append));
}

ErrorCode Group::check_commit_in_txn(const std::string& member_id, const std::optional<std::string>& instance_id,
                                     int32_t generation) const {
  if (is(GroupState::kDead)) return ErrorCode::kCoordinatorNotAvailable;
  const bool anonymous = member_id.empty() && !instance_id;
  if (generation < 0 && (is(GroupState::kEmpty) || anonymous)) return ErrorCode::kNone;
  return check_generation(member_id, instance_id, generation);
}

void Group::commit_in_txn(VerifiedProducer producer, OffsetMap offsets, CommitDone done) {
  const auto key = offsets_.prepare_commit(producer.id, offsets);
  GroupAppend append;
  append.producer = producer;
  append.offsets = offsets;
  append.done = [key, offsets = std::move(offsets), d = std::move(done)](Group* group, ErrorCode error, Offset base,
                                                                         Now, GroupEffects& out) mutable {
    group->offsets_.complete_commit(key, error == ErrorCode::kNone, base);
    out.respond(std::move(d), same_code(offsets, error));
  };
  outbox_.push_back(std::move(append));
}

std::vector<TopicPartition> Group::remove_expired(int64_t now_ms, int64_t retention_ms) {
  // Offsets expire in a group that only stores offsets, in an empty group, and in a stable group of consumers whose
  // subscriptions are known. In a group of consumers, the offsets of subscribed topics are kept.
  const bool simple = protocol_type_.empty();
  const bool consumers = consumer_group() && subscribed_ && is(GroupState::kStable);
  if (!simple && !is(GroupState::kEmpty) && !consumers) return {};

  return offsets_.remove_expired([&](const TopicPartition& tp, const CommittedOffset& value) {
    if ((consumers || consumer_protocol_) && subscribed_to(tp.topic)) return false;
    // For a group that uses group management, retention starts when the group becomes empty.
    const bool by_state = !simple && is(GroupState::kEmpty) && state_since_ms_ >= 0;
    const int64_t since = by_state ? state_since_ms_ : value.commit_ms;
    return value.expire_ms >= 0 ? now_ms >= value.expire_ms : since <= now_ms - retention_ms;
  });
}

// ---- tombstones ----

// A failed append needs no retry. The next load restores the offsets and the group, which then stay until they expire
// or are deleted again. If a classic record follows the records of the consumer protocol, that load writes their
// tombstones again.
void Group::append_tombstones(std::vector<GroupRecord> tombstones) {
  if (!tombstones.empty()) outbox_.emplace_back().records = std::move(tombstones);
}

void Group::append_offset_tombstones(const std::vector<TopicPartition>& removed) {
  std::vector<GroupRecord> tombstones;
  for (const TopicPartition& tp : removed) {
    // Compaction compares keys as bytes, so this must have the version that a commit's key has.
    tombstones.push_back(
        {kafka::encode_versioned(kafka::OffsetCommitKey{id_, tp.topic, tp.partition}, 1), std::nullopt});
  }
  append_tombstones(std::move(tombstones));
}

void Group::transition_to_dead(Now now) {
  KZ_ASSERT(deletable() && members().empty());
  transition(GroupState::kDead, now);
  log_.info("Group {} transitioned to Dead in generation {}", id_, generation_);

  std::vector<GroupRecord> tombstones = drop_consumer_protocol();
  // A group in generation 0 has only stored offsets, so it has no metadata record.
  if (generation_ > 0) tombstones.push_back(GroupRecord::tombstone(kafka::GroupMetadataKey{id_}));
  append_tombstones(std::move(tombstones));
}

// ---- the consumer protocol ----
// Source: GroupMetadataManager.getOrMaybeCreateConsumerGroup, maybeDeleteEmptyConsumerGroup @ 4.4.0.

std::optional<std::string> Group::consumer_heartbeat(const ConsumerHeartbeat& input, const ConsumerGroupConfig& config,
                                                     const HeartbeatEnvironment& environment,
                                                     ConsumerHeartbeatDone& done, GroupEffects& out) {
  const auto reject = [&](ErrorCode code, std::string message) {
    defer_response(std::move(done), heartbeat_error(code, std::move(message)), out.calls);
    return std::nullopt;
  };

  if (is(GroupState::kDead)) return reject(ErrorCode::kCoordinatorNotAvailable, "");
  if (consumer_protocol_) {
    if (auto regex = consumer_protocol_->regex_to_resolve(input, environment)) return regex;
    consumer_protocol_->heartbeat(input, environment, std::move(done), out.calls);
  } else if (input.request.member_epoch != kafka::ConsumerGroupHeartbeatRequest::kJoin) {
    return reject(ErrorCode::kGroupIdNotFound, fmt::format("Group {} is not a consumer group.", id_));
  } else if (!is(GroupState::kEmpty)) {
    return reject(
        ErrorCode::kGroupIdNotFound,
        fmt::format("Cannot upgrade classic group {} to consumer group because online upgrade is disabled.", id_));
  } else {
    // The first member converts an empty classic group. The conversion takes effect only if the member is accepted. A
    // classic group beyond generation 0 has a metadata record, which needs a tombstone.
    std::optional<GroupRecord> tombstone;
    if (generation_ > 0) tombstone = GroupRecord::tombstone(kafka::GroupMetadataKey{id_});
    auto converted = std::make_unique<ConsumerGroup>(id_, config, std::move(tombstone));
    if (auto regex = converted->regex_to_resolve(input, environment)) return regex;
    converted->heartbeat(input, environment, std::move(done), out.calls);
    if (converted->members().empty()) return std::nullopt;  // the member was rejected
    consumer_protocol_ = std::move(converted);
    generation_ = 0;
    protocol_type_.clear();
    protocol_name_.reset();
    pending_members_.clear();
  }

  append_consumer_records(environment.now);
  return std::nullopt;
}

ErrorCode Group::convert_to_classic(const JoinInput& input) {
  if (!consumer_protocol_->members().empty() || !supports(input.protocol_type, input.protocols)) {
    return ErrorCode::kInconsistentGroupProtocol;
  }
  if (!input.member_id.empty()) return ErrorCode::kUnknownMemberId;
  if (!consumer_protocol_->deletable()) return ErrorCode::kCoordinatorLoadInProgress;
  append_tombstones(drop_consumer_protocol());
  return ErrorCode::kNone;
}

std::vector<GroupRecord> Group::drop_consumer_protocol() {
  const std::unique_ptr<ConsumerGroup> dropped = std::move(consumer_protocol_);
  return dropped ? dropped->tombstones() : std::vector<GroupRecord>();
}

void Group::append_consumer_records(Now now) {
  std::vector<GroupRecord> batch = consumer_protocol_->next_batch(now);
  if (batch.empty()) return;
  GroupAppend& append = outbox_.emplace_back();
  append.records = std::move(batch);
  append.done = [](Group* group, ErrorCode error, Offset, Now when, GroupEffects& out) {
    // Only unload() drops a ConsumerGroup that has a batch in flight.
    if (!group->consumer_protocol_) return;
    group->consumer_protocol_->on_appended(error, when, out.calls);
    group->append_consumer_records(when);
  };
}

void Group::restore_consumer_protocol(const StoredRecords& records, const ConsumerGroupConfig& config) {
  KZ_ASSERT(is(GroupState::kEmpty) && generation_ == 0);
  consumer_protocol_ = std::make_unique<ConsumerGroup>(id_, config);
  consumer_protocol_->restore(records);
}

}  // namespace kz::broker
