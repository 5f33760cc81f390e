#include <algorithm>
#include <set>

#include "cmd/kafka/common/java_text.h"
#include "cmd/kafka/groups/consumer_groups.h"
#include "core/admin/records.h"

namespace kz::cmd {
namespace {

// An answer with more offsets than these would take more memory than all that is kept of them.
constexpr size_t kOffsetsAtOnce = 5000;
constexpr size_t kGroupsAtFirst = 20;

std::optional<int64_t> committed_offset(const CommittedOffsets& offsets, const TopicPartition& tp) {
  const auto at =
      std::lower_bound(offsets.begin(), offsets.end(), tp,
                       [](const auto& entry, const TopicPartition& wanted) { return entry.first < wanted; });
  return at == offsets.end() || at->first != tp ? std::nullopt : std::optional(at->second);
}

std::vector<PartitionLag> partitions_of(const GroupDescription& group, const CommittedOffsets& committed) {
  std::vector<size_t> order;
  for (size_t i = 0; i < group.members.size(); ++i) order.push_back(i);
  std::stable_sort(order.begin(), order.end(), [&](size_t a, size_t b) {
    return group.members[a].assignment.size() > group.members[b].assignment.size();
  });
  std::vector<PartitionLag> out;
  std::set<TopicPartition> assigned;
  for (const size_t member : order) {
    for (const TopicPartition& tp : group.members[member].assignment) {
      out.push_back({tp, committed_offset(committed, tp), std::nullopt, member});
      assigned.insert(tp);
    }
  }
  for (const auto& [tp, offset] : committed) {
    if (!assigned.contains(tp)) out.push_back({tp, offset, std::nullopt, std::nullopt});
  }
  return out;
}

}  // namespace

std::optional<int64_t> GroupLag::total() const {
  int64_t sum = 0;
  for (const PartitionLag& p : partitions) {
    if (p.committed && !p.end) return std::nullopt;
    sum += p.lag().value_or(0);
  }
  const auto committed = [](const PartitionLag& p) { return p.committed.has_value(); };
  const auto never_written = [](const PartitionLag& p) { return p.end == 0; };
  if (std::ranges::none_of(partitions, committed) && !std::ranges::all_of(partitions, never_written))
    return std::nullopt;
  return sum;
}

std::vector<GroupLags::Run> GroupLags::pack(const CommittedOffsets& offsets) {
  std::vector<Run> runs;
  for (const auto& [tp, offset] : offsets) {
    const bool follows = !runs.empty() && *runs.back().topic == tp.topic &&
                         tp.partition == runs.back().first + static_cast<int32_t>(runs.back().offsets.size());
    if (!follows) runs.push_back({&*topics_.insert(tp.topic).first, tp.partition, {}});
    runs.back().offsets.push_back(offset);
  }
  for (Run& run : runs) run.offsets.shrink_to_fit();
  return runs;
}

CommittedOffsets GroupLags::unpack(const std::vector<Run>& runs) {
  CommittedOffsets out;
  for (const Run& run : runs) {
    int32_t partition = run.first;
    for (const int64_t offset : run.offsets) out.push_back({{*run.topic, partition++}, offset});
  }
  return out;
}

std::expected<GroupLags, ToolError> GroupLags::find(AdminSession& session, GroupRequests& requests,
                                                    const std::vector<std::string>& groups) {
  GroupLags found;
  std::vector<std::string> names;
  for (auto& [group, description] : requests.describe(groups)) {
    if (!description) return std::unexpected(execution_exception(description.error()));
    found.groups_[group].description = std::move(*description);
    names.push_back(group);
  }
  std::set<TopicPartition> partitions;
  size_t seen = 0;
  for (size_t asked = 0, at_once = kGroupsAtFirst; asked < names.size();) {
    const size_t until = std::min(names.size(), asked + at_once);
    const std::vector<std::string> some(names.begin() + static_cast<std::ptrdiff_t>(asked),
                                        names.begin() + static_cast<std::ptrdiff_t>(until));
    for (const auto& [name, offsets] : requests.committed(some)) {
      if (!offsets) return std::unexpected(execution_exception(offsets.error()));
      Group& group = found.groups_.at(name);
      group.committed = found.pack(*offsets);
      auto next = partitions.begin();  // groups mostly read the same partitions, which come in order
      for (const auto& [tp, offset] : *offsets) next = std::next(partitions.insert(next, tp));
      for (const auto& member : group.description.members) {
        partitions.insert(member.assignment.begin(), member.assignment.end());
      }
      seen += offsets->size();
    }
    asked = until;
    at_once = std::max<size_t>(1, kOffsetsAtOnce * asked / std::max<size_t>(1, seen));
  }
  found.ends_ = session.run(admin::list_offsets, {{partitions.begin(), partitions.end()}, admin::offset_spec::kLatest});
  return found;
}

const std::string* GroupLags::dead() const {
  const auto dead = std::ranges::find(groups_, "Dead", [](const auto& g) { return g.second.description.state; });
  return dead == groups_.end() ? nullptr : &dead->first;
}

void GroupLags::each(const std::function<void(const GroupLag&)>& look) const {
  for (const auto& [name, group] : groups_) {
    GroupLag lag{name, group.description, partitions_of(group.description, unpack(group.committed))};
    auto end = ends_.begin();
    for (PartitionLag& p : lag.partitions) {
      if (end == ends_.end() || end->first != p.partition) end = ends_.find(p.partition);
      if (end == ends_.end()) continue;
      if (end->second) p.end = *end->second;
      ++end;
    }
    look(lag);
  }
}

}  // namespace kz::cmd
