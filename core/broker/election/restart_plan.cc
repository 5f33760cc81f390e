#include "core/broker/election/restart_plan.h"

#include <algorithm>

#include "core/base/planted_bugs.h"

namespace kz::broker {

RestartPlan plan_restart(const RestartInput& input) {
  const zkdata::PartitionStateNode& now = input.state;
  const bool member = std::ranges::find(now.isr, input.self) != now.isr.end();
  const bool last = member && now.isr.size() == 1;
  const bool complete = input.log == LogCondition::kComplete;
  const bool other_may_lead = input.other_isr_member_registered && now.leader != kNoLeader;
  if (input.log_epoch > now.leader_epoch) {
    zkdata::PartitionStateNode next = now;
    next.leader_epoch = input.log_epoch + 1;
    if (input.replicated && other_may_lead && now.leader != input.self) {
      std::erase(next.isr, input.self);
    } else if (input.replicated) {
      next.leader = kNoLeader;
      next.isr = {input.self};
      next.unverified = true;
    }
    return {.state = std::move(next)};
  }
  if (!input.replicated) return {};
  // Leaving now could leave only a broker in the ISR that has lost power and still has a session. If the other member
  // is alive, a controller soon removes this broker. Otherwise that member's session expires.
  if (member && complete && other_may_lead && input.may_wait) return {.wait = true, .state = {}};

  RestartPlan plan;
  plan.must_not_lead = last && input.log == LogCondition::kMissing;
  zkdata::PartitionStateNode next = now;
  if (next.leader == input.self) next.leader = kNoLeader;
  if (!last && (!complete || other_may_lead)) std::erase(next.isr, input.self);
  const bool planted = planted_bugs.elect_without_comparing || (planted_bugs.trust_is_new && plan.must_not_lead);
  if (last && !complete && !planted) next.unverified = true;
  if (next != now) {
    ++next.leader_epoch;
    plan.state = std::move(next);
  } else if (now.leader == kNoLeader && !complete) {
    // The controller may be comparing logs, with a report that this replica sent before it lost records. The election
    // is conditional on the znode's version, so a new version invalidates the report. The leader epoch stays, because
    // a higher one could hide from the next replica that ZooKeeper is older than its log.
    plan.state = now;
  }
  return plan;
}

}  // namespace kz::broker
