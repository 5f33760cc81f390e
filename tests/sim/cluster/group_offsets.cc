#include "tests/sim/cluster/group_offsets.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kz::sim {

void GroupOffsets::sent(const std::string& group, Offset offset) {
  Offset& newest = groups_[group].sent;
  newest = std::max(newest, offset);
}

void GroupOffsets::acknowledged(const std::string& group, int32_t generation, Offset offset, std::string where) {
  Known& known = groups_[group].known[generation];
  if (offset > known.offset) known = {offset, generation, std::move(where)};
  ++acknowledged_;
}

GroupOffsets::Known GroupOffsets::before(const std::string& group, int32_t generation) const {
  Known newest;
  const auto it = groups_.find(group);
  if (it == groups_.end()) return newest;
  for (const auto& [then, known] : it->second.known) {
    if (then < generation && known.offset > newest.offset) newest = known;
  }
  return newest;
}

std::optional<std::string> GroupOffsets::check(const std::string& group, const Known& known, Offset fetched) const {
  if (fetched < known.offset) {
    return fmt::format("the committed offset goes back to {}: {} was acknowledged in generation {}, {}", fetched,
                       known.offset, known.generation, known.where);
  }
  const auto it = groups_.find(group);
  const Offset sent = it == groups_.end() ? -1 : it->second.sent;
  if (fetched > sent)
    return fmt::format("the committed offset is {}, but the highest offset sent is {}", fetched, sent);
  return std::nullopt;
}

}  // namespace kz::sim
