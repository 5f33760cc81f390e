// Finds consumer groups that have members and lag but have stopped committing. No API returns the time of a commit, so
// the end of __consumer_offsets is read.
#pragma once
#include <chrono>
#include <string>
#include <vector>

#include "cmd/kafka/groups/consumer_groups.h"

namespace kz::cmd {

struct StalledGroups {
  std::vector<std::string> groups;  // sorted
  std::string unchecked;            // why some groups could not be checked; empty if all were
};

// A group is stalled if a member has had unread records for longer than `window`, and the group has neither committed
// nor rebalanced in that time. Needs Read on __consumer_offsets, but only if some group has such records. Blocks.
StalledGroups find_stalled_groups(AdminSession& session, const GroupLags& lags, std::chrono::seconds window);

}  // namespace kz::cmd
