// The join phase of a group. Source: GroupCoordinator.doNewMemberJoinGroup, doCurrentMemberJoinGroup,
// prepareRebalance, onCompleteJoin @ 3.4.0.
#include <fmt/ranges.h>

#include <algorithm>

#include "core/base/check.h"
#include "core/broker/group/group.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

// Java's UUID.randomUUID().toString().
std::string random_uuid(Rng& rng) {
  const uint64_t high = (rng() & ~uint64_t{0xf000}) | 0x4000;
  const uint64_t low = (rng() & ~(uint64_t{3} << 62)) | (uint64_t{1} << 63);
  return fmt::format("{:08x}-{:04x}-{:04x}-{:04x}-{:012x}", high >> 32, (high >> 16) & 0xffff, high & 0xffff, low >> 48,
                     low & 0xffffffffffff);
}

// Shortens `name` if necessary. The encoder truncates overlong strings, which would remove the unique suffix.
std::string new_member_id(const std::string& name, Rng& rng) {
  const std::string end = "-" + random_uuid(rng);
  size_t kept = std::min(name.size(), kafka::kStringBytesMax - end.size());
  while (kept > 0 && (name[kept] & 0xc0) == 0x80) --kept;  // do not split a UTF-8 character
  return name.substr(0, kept) + end;
}

void reject(JoinDone done, GroupEffects& out, std::string member_id, ErrorCode code) {
  JoinResult result;
  result.error = code;
  result.member_id = std::move(member_id);
  out.calls.push_back([d = std::move(done), r = std::move(result)]() mutable { d(std::move(r)); });
}

bool same_protocols(const std::vector<std::pair<std::string, Slice>>& a,
                    const std::vector<std::pair<std::string, Slice>>& b) {
  return std::ranges::equal(a, b, [](const auto& x, const auto& y) {
    return x.first == y.first && std::ranges::equal(x.second.bytes(), y.second.bytes());
  });
}

}  // namespace

bool Group::accepts(const std::string& member_id) const {
  const auto limit = static_cast<size_t>(config_.max_size);
  switch (state_) {
    case GroupState::kEmpty:
    case GroupState::kDead:
      return true;
    case GroupState::kPreparingRebalance: {
      // Count the members that have rejoined, because the group may exceed a lowered limit. Late members are removed.
      const auto it = members_.find(member_id);
      if (it != members_.end() && it->second.awaits_join()) return true;
      const auto waiting = std::ranges::count_if(members_, [](const auto& m) { return m.second.awaits_join(); });
      return static_cast<size_t>(waiting) < limit;
    }
    case GroupState::kCompletingRebalance:
    case GroupState::kStable:
      return members_.contains(member_id) || members_.size() < limit;
  }
  return false;
}

void Group::join(JoinInput input, Now now, Rng& rng, JoinDone done, GroupEffects& out) {
  // Copy the metadata. It outlives the request and must not keep the request's buffer alive.
  for (auto& [name, metadata] : input.protocols) metadata = metadata.detach();
  if (consumer_protocol_ && !is(GroupState::kDead)) {
    const ErrorCode code = convert_to_classic(input);
    if (code != ErrorCode::kNone) return reject(std::move(done), out, input.member_id, code);
  }
  if (!accepts(input.member_id)) {
    remove_member(input.member_id);
    reject(std::move(done), out, {}, ErrorCode::kGroupMaxSizeReached);
  } else if (input.member_id.empty()) {
    join_new(std::move(input), now, rng, std::move(done), out);
  } else {
    join_known(std::move(input), now, std::move(done), out);
  }
  if (is(GroupState::kPreparingRebalance)) maybe_complete_join(now, out);
}

void Group::join_new(JoinInput input, Now now, Rng& rng, JoinDone done, GroupEffects& out) {
  if (is(GroupState::kDead)) return reject(std::move(done), out, {}, ErrorCode::kCoordinatorNotAvailable);
  if (!supports(input.protocol_type, input.protocols)) {
    return reject(std::move(done), out, {}, ErrorCode::kInconsistentGroupProtocol);
  }
  std::string member_id = new_member_id(input.instance_id.value_or(input.client_id), rng);
  if (input.instance_id) {
    const auto known = static_members_.find(*input.instance_id);
    if (known == static_members_.end()) {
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
    return reject(std::move(done), out, std::move(member_id), ErrorCode::kMemberIdRequired);
  }
  log_.info(
      "Dynamic Member with unknown member id joins group {} in {} state. Created a new member id {} for this "
      "member and add to the group.",
      id_, group_state_name(state_), member_id);
  add_member(std::move(input), std::move(member_id), now, std::move(done), out);
}

void Group::join_known(JoinInput input, Now now, JoinDone done, GroupEffects& out) {
  const std::string member_id = input.member_id;
  if (is(GroupState::kDead)) return reject(std::move(done), out, member_id, ErrorCode::kCoordinatorNotAvailable);
  if (!supports(input.protocol_type, input.protocols)) {
    return reject(std::move(done), out, member_id, ErrorCode::kInconsistentGroupProtocol);
  }
  if (pending_members_.contains(member_id)) {
    // Only dynamic members can be pending.
    if (input.instance_id) return reject(std::move(done), out, member_id, ErrorCode::kUnknownMemberId);
    return add_member(std::move(input), member_id, now, std::move(done), out);
  }
  if (const ErrorCode code = check_member(member_id, input.instance_id); code != ErrorCode::kNone) {
    return reject(std::move(done), out, member_id, code);
  }
  Member& member = members_.at(member_id);
  const bool same = same_protocols(member.protocols, input.protocols);
  const bool leads = leader_ == member_id;
  const auto respond_with_current = [&](bool with_members) {
    out.calls.push_back([d = std::move(done), r = join_result(member_id, with_members)]() mutable { d(std::move(r)); });
  };
  switch (state_) {
    case GroupState::kPreparingRebalance:
      break;
    case GroupState::kCompletingRebalance:
      // The member may not have received the first response.
      if (same) return respond_with_current(leads);
      break;
    case GroupState::kStable:
      // A rejoining leader triggers a rebalance, for example because partitions were added.
      if (same && !leads) return respond_with_current(false);
      break;
    case GroupState::kEmpty:
    case GroupState::kDead:
      return reject(std::move(done), out, member_id, ErrorCode::kUnknownMemberId);
  }
  std::string reason =
      fmt::format("{} {} re-joining group during {}", leads ? "Leader" : "Member", member_id, group_state_name(state_));
  update_member(member, input, std::move(done));
  maybe_prepare_rebalance(now, out, reason);
}

JoinResult Group::join_result(const std::string& member_id, bool with_members) const {
  JoinResult result;
  result.generation = generation_;
  result.protocol_type = protocol_type_;
  result.protocol_name = protocol_name_;
  result.leader = leader_.value_or("");
  result.member_id = member_id;
  if (!with_members) return result;
  for (const auto& [id, member] : members_) {
    const Slice* metadata = member.metadata(protocol_name_.value_or(""));
    result.members.push_back({id, member.instance_id, metadata ? *metadata : Slice{}});
  }
  return result;
}

void Group::add_member(JoinInput input, std::string member_id, Now now, JoinDone done, GroupEffects& out) {
  if (is(GroupState::kPreparingRebalance) && generation_ == 0) new_member_added_ = true;
  Member member;
  member.id = member_id;
  member.instance_id = input.instance_id;
  member.client_id = std::move(input.client_id);
  member.client_host = std::move(input.client_host);
  member.rebalance_timeout_ms = input.rebalance_timeout_ms;
  member.session_timeout_ms = input.session_timeout_ms;
  member.protocols = std::move(input.protocols);
  member.memory = std::move(input.memory);
  member.join = std::move(done);
  member.is_new = true;
  // A new member cannot send heartbeats before it knows its id.
  member.expires = now.mono + ms(kNewMemberJoinTimeoutMs);
  if (member.instance_id) static_members_[*member.instance_id] = member_id;
  if (members_.empty()) protocol_type_ = input.protocol_type;
  if (!leader_) leader_ = member_id;
  count_protocols(member, 1);
  pending_members_.erase(member_id);
  const std::string reason =
      fmt::format("Adding new member {} with group instance id {}", member_id, member.instance_id.value_or("None"));
  members_.emplace(std::move(member_id), std::move(member));
  maybe_prepare_rebalance(now, out, reason);
}

void Group::update_member(Member& member, JoinInput& input, JoinDone done) {
  count_protocols(member, -1);
  member.protocols = std::move(input.protocols);
  member.memory = std::move(input.memory);
  count_protocols(member, 1);
  member.rebalance_timeout_ms = input.rebalance_timeout_ms;
  member.session_timeout_ms = input.session_timeout_ms;
  member.join = std::move(done);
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
  const int32_t timeout_ms = max_rebalance_timeout_ms();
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
  if (!rebalance_ || rebalance_->initial || !all_joined()) return;
  complete_join(now, out);
}

bool Group::elect_joined_leader() {
  if (!leader_) return false;
  const auto it = members_.find(*leader_);
  if (it != members_.end() && it->second.awaits_join()) return true;
  for (const auto& [id, member] : members_) {
    if (!member.awaits_join()) continue;
    log_.info("Group leader [member.id: {}] failed to join before rebalance timeout, while new leader {} was elected.",
              *leader_, id);
    leader_ = id;
    return true;
  }
  return false;
}

void Group::complete_join(Now now, GroupEffects& out) {
  KZ_ASSERT(rebalance_ && is(GroupState::kPreparingRebalance));
  rebalance_.reset();
  std::vector<std::string> late;
  for (const auto& [id, member] : members_) {
    if (!member.awaits_join() && !member.instance_id) late.push_back(id);
  }
  if (!late.empty()) {
    log_.info("Group {} removed dynamic members who haven't joined: {}", id_, fmt::join(late, ", "));
    for (const std::string& id : late) remove_member(id);
  }
  if (!elect_joined_leader() && !members_.empty()) {
    // Only static members remain, and none has rejoined. Wait until they rejoin or their sessions expire.
    log_.warn("Group {} could not complete rebalance because no members rejoined", id_);
    // Clients can set a rebalance timeout of zero, so check at most once per second.
    const int32_t timeout_ms = std::max(max_rebalance_timeout_ms(), 1000);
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
  log_.info("Stabilized group {} generation {} with {} members", id_, generation_, members_.size());
  for (auto& [id, member] : members_) {
    respond_to_join(member, join_result(id, leader_ == id), out);
    restart_session(member, now);
    member.is_new = false;
    pending_sync_.insert(id);
  }
  sync_deadline_ = now.mono + ms(max_rebalance_timeout_ms());
}

void Group::next_generation(Now now) {
  generation_ = generation_ == INT32_MAX ? 1 : generation_ + 1;
  pending_sync_.clear();
  sync_deadline_ = TimePoint::max();
  if (members_.empty()) {
    protocol_name_.reset();
    assignment_memory_.reset();
    leader_.reset();
    transition(GroupState::kEmpty, now);
  } else {
    KZ_ASSERT_MSG(leader_ && members_.contains(*leader_), "a generation is led by one of its members");
    protocol_name_ = select_protocol();
    transition(GroupState::kCompletingRebalance, now);
  }
  subscribed_ = subscribed_topics();
}

void Group::store_group(const std::map<std::string, Slice>& assignment,
                        std::move_only_function<void(Group*, ErrorCode, Offset, Now, GroupEffects&)> done) {
  KZ_ASSERT(!is(GroupState::kPreparingRebalance) && !is(GroupState::kDead));
  KZ_ASSERT_MSG(members_.empty() == is(GroupState::kEmpty), "from_record() derives the state from the members");
  kafka::GroupMetadataValue value;
  value.protocol_type = protocol_type_;
  value.generation = generation_;
  value.protocol = protocol_name_;
  value.leader = leader_;
  value.current_state_timestamp = state_since_ms_;
  for (const auto& [id, member] : members_) {
    auto& m = value.members.emplace_back();
    m.member_id = id;
    m.group_instance_id = member.instance_id;
    m.client_id = member.client_id;
    m.client_host = member.client_host;
    m.rebalance_timeout = member.rebalance_timeout_ms;
    m.session_timeout = member.session_timeout_ms;
    if (const Slice* metadata = member.metadata(protocol_name_.value_or(""))) m.subscription = *metadata;
    if (const auto a = assignment.find(id); a != assignment.end()) m.assignment = a->second;
  }
  GroupAppend append;
  append.group = std::move(value);
  append.done = std::move(done);
  outbox_.push_back(std::move(append));
}

}  // namespace kz::broker
