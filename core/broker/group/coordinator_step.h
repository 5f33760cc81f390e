// The definition of GroupCoordinator::step. Only the coordinator's own source files include it.
#pragma once
#include "core/broker/group/coordinator.h"

namespace kz::broker {

template <class F>
void GroupCoordinator::step(const SlotPtr& slot, Caller caller, F&& fn) {
  GroupEffects out;
  bool drains = false;
  bool earlier = false;
  slot->with([&](Slot& s) {
    fn(s.group, out);
    // A rebalance delay of zero expires immediately.
    while (s.group.deadline() <= caller.now.mono && !s.group.is(GroupState::kDead)) s.group.on_tick(caller.now, out);
    if (!s.group.outbox().empty() && !s.draining) drains = s.draining = true;
    const TimePoint due = s.group.deadline();
    earlier = due < s.armed;
    if (earlier) s.armed = due;
  });
  for (auto& call : out.calls) call();
  if (drains) drain(slot, caller);
  if (earlier) update_timer(slot);
}

}  // namespace kz::broker
