#include "core/broker/restart_plan.h"

#include <algorithm>

namespace kz::broker {

RestartPlan plan_restart(const RestartInput& input) {
  const PartitionStateNode& now = input.state;
  if (std::ranges::find(now.isr, input.self) == now.isr.end()) return {};
  const bool last = now.isr.size() == 1;
  const bool intact = input.log == LogCondition::kIntact;
  // Leaving now could leave only a broker in the ISR that has lost power and still has a session. If the other member
  // is alive, a controller soon removes this broker. Otherwise that member's session expires.
  if (!last && intact && input.other_isr_member_registered && input.may_wait) return {.wait = true, .state = {}};

  PartitionStateNode next = now;
  if (next.leader == input.self) next.leader = kNoLeader;
  if (!last && (!intact || input.other_isr_member_registered)) std::erase(next.isr, input.self);
  RestartPlan plan;
  plan.must_not_lead = last && input.log == LogCondition::kMissing;
  if (next != now) {
    ++next.leader_epoch;
    plan.state = std::move(next);
  }
  return plan;
}

}  // namespace kz::broker
