// Admin operations on partition reassignments (KIP-455).
#pragma once
#include <boost/json/value_from.hpp>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "core/admin/client.h"
#include "core/base/topic_partition.h"

namespace kz::admin {

// A reassignment in progress. `replicas` includes both the adding and the removing replicas.
struct Reassignment {
  std::vector<BrokerId> replicas, adding, removing;
};
// {"replicas", "adding", "removing"}
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const Reassignment& reassignment);

using Reassignments = std::map<TopicPartition, Reassignment>;

struct ListReassignmentsOptions {
  std::optional<std::set<TopicPartition>> partitions{};  // nullopt: all partitions
};
// Fetches the reassignments in progress from the controller.
Task<AdminResult<Reassignments>> list_reassignments(Client& client, ListReassignmentsOptions options);

}  // namespace kz::admin
