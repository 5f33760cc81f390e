// Summaries of all groups, for ListGroups and metrics. A coordinator can have thousands of groups.
// Source: GroupCoordinator.scala handleListGroups @ 3.4.0.
#include <algorithm>
#include <set>

#include "core/broker/group/coordinator.h"

namespace kz::broker {

kafka::ErrorCode GroupCoordinator::list(const std::vector<std::string>& states, std::vector<Overview>& out) {
  if (!active_) return kafka::ErrorCode::kCoordinatorNotAvailable;
  const bool loading = coordinator_log_.loading();
  const std::vector<SlotPtr> all = groups_.all();
  const std::set<std::string_view> wanted(states.begin(), states.end());
  out.reserve(all.size());
  for (const SlotPtr& slot : all) {
    Overview one = slot->with([](Slot& s) { return Overview{s.group.id(), s.group.protocol_type(), s.group.state()}; });
    const std::string_view name = group_state_name(one.state);
    if (states.empty() || wanted.contains(name)) out.push_back(std::move(one));
  }
  std::ranges::sort(out, {}, &Overview::id);
  return loading ? kafka::ErrorCode::kCoordinatorLoadInProgress : kafka::ErrorCode::kNone;
}

std::vector<GroupCoordinator::GroupMetrics> GroupCoordinator::metrics() const {
  std::vector<GroupMetrics> out;
  for (const SlotPtr& slot : groups_.all()) {
    out.push_back(slot->with([](const Slot& s) {
      GroupMetrics one{s.group.id(), s.group.state(), s.group.members().size(), {}};
      one.committed.reserve(s.group.offsets().size());
      for (const auto& [tp, committed] : s.group.offsets()) one.committed.emplace_back(tp, committed.offset);
      return one;
    }));
  }
  std::ranges::sort(out, {}, &GroupMetrics::id);
  return out;
}

}  // namespace kz::broker
