// Handles a static member that rejoins with a new member id (KIP-345).
// Source: GroupCoordinator.updateStaticMemberAndRebalance, GroupMetadata.replaceStaticMember @ 3.4.0.
#include "core/base/check.h"
#include "core/broker/group/group.h"

namespace kz::broker {

using kafka::ErrorCode;

Group::Member& Group::rename_static(const std::string& from, const std::string& to) {
  auto node = members_.extract(from);
  KZ_ASSERT(!node.empty());
  node.key() = to;
  node.mapped().id = to;
  Member& member = members_.insert(std::move(node)).position->second;
  if (leader_ == from) leader_ = to;
  KZ_ASSERT(member.instance_id);
  static_members_[*member.instance_id] = to;
  return member;
}

void Group::replace_static(const std::string& old_id, std::string new_id, JoinInput input, Now now, JoinDone done,
                           GroupEffects& out) {
  const std::string instance = *input.instance_id;
  Replaced before{old_id, leader_.value_or(""), {}, 0, 0};
  Member& member = rename_static(old_id, new_id);
  // Requests still waiting under the old id come from a duplicate instance, so fence them.
  JoinResult fenced_join;
  fenced_join.error = ErrorCode::kFencedInstanceId;
  fenced_join.member_id = old_id;
  respond_to_join(member, std::move(fenced_join), out);
  SyncResult fenced_sync;
  fenced_sync.error = ErrorCode::kFencedInstanceId;
  respond_to_sync(member, std::move(fenced_sync), out);
  if (pending_sync_.erase(old_id) > 0) pending_sync_.insert(new_id);
  restart_session(member, now);

  before.protocols = member.protocols;
  before.rebalance_timeout_ms = member.rebalance_timeout_ms;
  before.session_timeout_ms = member.session_timeout_ms;
  const bool skipping = input.supports_skipping;
  update_member(member, input, std::move(done));
  switch (state_) {
    case GroupState::kStable: {
      if (protocol_name_ != select_protocol()) {
        return maybe_prepare_rebalance(
            now, out,
            fmt::format("Group's selectedProtocol will change because static member {} with instance id {} joined with "
                        "change of protocol",
                        new_id, instance));
      }
      log_.info(
          "Static member which joins during Stable stage and doesn't affect selectProtocol will not trigger "
          "rebalance.");
      std::map<std::string, Slice> assignment;
      for (const auto& [id, m] : members_) assignment[id] = m.assignment;
      store_group(assignment, [=](Group* group, ErrorCode error, Offset, Now when, GroupEffects& effects) {
        group->on_static_stored(new_id, before, skipping, error, when, effects);
      });
      return;
    }
    case GroupState::kCompletingRebalance:
      // The old id may be in the leader's assignment already.
      return prepare_rebalance(
          now, out, fmt::format("Updating metadata for static member {} with instance id {}", new_id, instance));
    case GroupState::kPreparingRebalance:
    case GroupState::kEmpty:
    case GroupState::kDead:
      return;
  }
}

void Group::on_static_stored(const std::string& new_id, const Replaced& before, bool skipping, ErrorCode error, Now now,
                             GroupEffects& out) {
  const auto it = members_.find(new_id);
  if (it == members_.end()) return;
  Member& member = it->second;
  if (error != ErrorCode::kNone) {
    // The new id was not persisted, so revert to the old one.
    JoinResult result = join_result({}, false);
    result.error = error;
    result.leader = before.leader;
    respond_to_join(member, std::move(result), out);
    // Restore the old protocols only if one is still common to all members. Others may have joined in the meantime.
    if (supports(protocol_type_, before.protocols)) {
      count_protocols(member, -1);
      member.protocols = before.protocols;
      count_protocols(member, 1);
    }
    member.rebalance_timeout_ms = before.rebalance_timeout_ms;
    member.session_timeout_ms = before.session_timeout_ms;
    restart_session(rename_static(new_id, before.id), now);
    return;
  }
  const bool leads = leader_ == new_id;
  JoinResult result = join_result(new_id, skipping && leads);
  if (skipping) {
    // KIP-814: the member learns that it is the leader, but must not compute a new assignment.
    result.skip_assignment = leads;
  } else {
    // Return the old leader id, so that the new member does not act as the leader.
    result.leader = before.leader;
  }
  respond_to_join(member, std::move(result), out);
}

}  // namespace kz::broker
