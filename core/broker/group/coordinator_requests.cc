// What the group coordinator answers. Source: GroupCoordinator.scala handle*, GroupMetadataManager.getOffsets @ 3.4.0.
#include <algorithm>

#include "core/broker/group/coordinator.h"
#include "core/broker/group/coordinator_step.h"

namespace kz::broker {

using kafka::ErrorCode;

void GroupCoordinator::join(const std::string& group, JoinInput input, Caller from, JoinDone done) {
  JoinResult refused;
  refused.member_id = input.member_id;
  if (const auto tenure = responsible(group, EmptyId::kRefused); !tenure) {
    refused.error = tenure.error();
  } else if (input.session_timeout_ms < config_.group.min_session_timeout_ms ||
             input.session_timeout_ms > config_.group.max_session_timeout_ms) {
    refused.error = ErrorCode::kInvalidSessionTimeout;
  }
  SlotPtr slot;
  if (refused.error == ErrorCode::kNone) {
    if (input.member_id.empty()) {
      slot = find_or_create(group, EmptyId::kRefused, from.now, refused.error);
    } else {
      const auto found = find(group, EmptyId::kRefused);
      slot = found.value_or(nullptr);
      refused.error = found ? ErrorCode::kUnknownMemberId : found.error();  // if there is no group
    }
  }
  if (!slot) {
    done(std::move(refused));
    return;
  }
  step(slot, from, [&](Group& g, GroupEffects& out) {
    Rng rng(rng_.with([](Rng& r) { return r(); }));
    g.join(std::move(input), from.now, rng, std::move(done), out);
  });
}

void GroupCoordinator::sync(const std::string& group, SyncInput input, Caller from, SyncDone done) {
  const auto found = find(group, EmptyId::kRefused);
  const SlotPtr slot = found.value_or(nullptr);
  if (!slot) {
    SyncResult refused;
    refused.error = found ? ErrorCode::kUnknownMemberId : found.error();
    // Old clients do not expect "loading" here; the state of the rebalance is lost anyway.
    if (refused.error == ErrorCode::kCoordinatorLoadInProgress) refused.error = ErrorCode::kRebalanceInProgress;
    done(std::move(refused));
    return;
  }
  step(slot, from, [&](Group& g, GroupEffects& out) { g.sync(std::move(input), from.now, std::move(done), out); });
}

ErrorCode GroupCoordinator::heartbeat(const std::string& group, const std::string& member,
                                      const std::optional<std::string>& instance, int32_t generation, Caller from) {
  const auto slot = find(group, EmptyId::kRefused);
  if (!slot) return slot.error() == ErrorCode::kCoordinatorLoadInProgress ? ErrorCode::kNone : slot.error();
  if (!*slot) return ErrorCode::kUnknownMemberId;
  return (*slot)->with([&](Slot& s) { return s.group.heartbeat(member, instance, generation, from.now); });
}

ErrorCode GroupCoordinator::leave(const std::string& group, const std::vector<MemberIdentity>& members, Caller from,
                                  std::vector<ErrorCode>& codes) {
  const auto slot = find(group, EmptyId::kRefused);
  if (!slot) return slot.error();
  if (!*slot) {
    codes.assign(members.size(), ErrorCode::kUnknownMemberId);
    return ErrorCode::kNone;
  }
  ErrorCode result = ErrorCode::kNone;
  step(*slot, from, [&](Group& g, GroupEffects& out) { result = g.leave(members, from.now, codes, out); });
  return result;
}

void GroupCoordinator::commit(const std::string& group, const std::string& member,
                              const std::optional<std::string>& instance, int32_t generation, OffsetMap offsets,
                              Caller from, Group::CommitDone done) {
  OffsetCodes codes;
  const auto refuse_all = [&](ErrorCode code) {
    for (const auto& [tp, value] : offsets) codes[tp] = code;
    done(std::move(codes));
  };
  const auto found = find(group, EmptyId::kAllowed);
  if (!found) return refuse_all(found.error());
  SlotPtr slot = *found;
  if (!slot) {
    // Offsets without a group of members are stored for whoever asks; anything else is from a time long gone.
    if (generation >= 0) return refuse_all(ErrorCode::kIllegalGeneration);
    ErrorCode status = ErrorCode::kNone;
    slot = find_or_create(group, EmptyId::kAllowed, from.now, status);
    if (!slot) return refuse_all(status);
  }
  store(slot, member, instance, generation, std::nullopt, std::move(offsets), from, std::move(done));
}

void GroupCoordinator::store(const SlotPtr& slot, const std::string& member, const std::optional<std::string>& instance,
                             int32_t generation, std::optional<TxnProducer> producer, OffsetMap offsets, Caller from,
                             Group::CommitDone done) {
  step(slot, from, [&](Group& g, GroupEffects& out) {
    const ErrorCode code = producer ? g.check_commit_in_txn(member, instance, generation)
                                    : g.check_commit(member, instance, generation, from.now);
    OffsetCodes codes;
    OffsetMap accepted;
    for (auto& [tp, value] : offsets) {
      const bool fits = value.metadata.size() <= static_cast<size_t>(config_.offset_metadata_max_size);
      codes[tp] = code != ErrorCode::kNone ? code : fits ? ErrorCode::kNone : ErrorCode::kOffsetMetadataTooLarge;
      if (code == ErrorCode::kNone && fits) accepted.emplace(tp, std::move(value));
    }
    if (accepted.empty()) {
      out.calls.push_back([d = std::move(done), c = std::move(codes)]() mutable { d(std::move(c)); });
      return;
    }
    auto stored = [d = std::move(done), c = std::move(codes)](const OffsetCodes& now) mutable {
      for (const auto& [tp, one] : now) c[tp] = one;
      d(std::move(c));
    };
    if (producer) {
      g.commit_in_txn(*producer, std::move(accepted), std::move(stored));
    } else {
      g.commit(std::move(accepted), std::move(stored));
    }
  });
}

ErrorCode GroupCoordinator::fetch(const std::string& group,
                                  const std::optional<std::vector<TopicPartition>>& partitions, bool require_stable,
                                  std::map<TopicPartition, FetchedOffset>& out) {
  const auto slot = find(group, EmptyId::kAllowed);
  if (!slot) return slot.error();
  if (partitions) {
    for (const TopicPartition& tp : *partitions) out[tp] = {};
  }
  if (!*slot) return ErrorCode::kNone;
  (*slot)->with([&](Slot& s) {
    if (s.group.is(GroupState::kDead)) return;
    const OffsetMap& offsets = s.group.offsets();
    const auto fill = [&](const TopicPartition& tp, FetchedOffset& fetched, const auto* stored) {
      if (require_stable && s.group.has_pending_offset(tp)) {
        fetched.error = ErrorCode::kUnstableOffsetCommit;
      } else if (stored != nullptr) {
        fetched.value = *stored;
      }
    };
    if (!partitions) {  // in their order, so that none is searched for
      for (const auto& [tp, value] : offsets) fill(tp, out.try_emplace(out.end(), tp)->second, &value);
      return;
    }
    for (auto& [tp, fetched] : out) {
      const auto it = offsets.find(tp);
      fill(tp, fetched, it == offsets.end() ? nullptr : &it->second);
    }
  });
  return unless_given_up(*slot, ErrorCode::kNone);
}

GroupCoordinator::Description GroupCoordinator::describe(const std::string& group) {
  Description out;
  const auto slot = find(group, EmptyId::kAllowed);
  if (!slot) {
    out.error = slot.error();
    return out;
  }
  if (!*slot) {
    out.state = group_state_name(GroupState::kDead);
    return out;
  }
  (*slot)->with([&](Slot& s) {
    const Group& g = s.group;
    out.state = group_state_name(g.state());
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
  if (const ErrorCode given_up = unless_given_up(*slot, ErrorCode::kNone); given_up != ErrorCode::kNone) {
    out = {};
    out.error = given_up;
  }
  return out;
}

ErrorCode GroupCoordinator::remove(const std::string& group, Caller from) {
  const auto found = find(group, EmptyId::kAllowed);
  if (!found) return found.error();
  const SlotPtr& slot = *found;
  if (!slot) return ErrorCode::kGroupIdNotFound;
  std::vector<TopicPartition> removed;
  const ErrorCode code = slot->with([&](Slot& s) {
    if (s.group.is(GroupState::kDead)) return unless_given_up(slot, ErrorCode::kGroupIdNotFound);
    if (!s.group.is(GroupState::kEmpty)) return ErrorCode::kNonEmptyGroup;
    s.group.die(from.now);
    removed = s.group.remove_all_offsets();
    return ErrorCode::kNone;
  });
  if (code != ErrorCode::kNone) return code;
  tombstones(slot, removed, from);
  log_.info("The following groups were deleted: {}. A total of {} offsets were removed.", group, removed.size());
  return ErrorCode::kNone;
}

ErrorCode GroupCoordinator::remove_offsets(const std::string& group, const std::vector<TopicPartition>& partitions,
                                           Caller from, OffsetCodes& codes) {
  const auto found = find(group, EmptyId::kRefused);
  if (!found) return found.error();
  const SlotPtr& slot = *found;
  if (!slot) return ErrorCode::kGroupIdNotFound;
  std::vector<TopicPartition> removed;
  const ErrorCode code = slot->with([&](Slot& s) {
    Group& g = s.group;
    if (g.is(GroupState::kDead)) return unless_given_up(slot, ErrorCode::kGroupIdNotFound);
    if (!g.is(GroupState::kEmpty) && !g.consumer_group()) return ErrorCode::kNonEmptyGroup;
    std::vector<TopicPartition> eligible;
    for (const TopicPartition& tp : partitions) {
      const bool used = !g.is(GroupState::kEmpty) && g.subscribed_to(tp.topic);
      codes[tp] = used ? ErrorCode::kGroupSubscribedToTopic : ErrorCode::kNone;
      if (!used) eligible.push_back(tp);
    }
    removed = g.remove_offsets(eligible);
    return ErrorCode::kNone;
  });
  if (code != ErrorCode::kNone) return code;
  tombstones(slot, removed, from);
  return ErrorCode::kNone;
}

}  // namespace kz::broker
