// The verbs of `kz dev` for consumer groups. They call the coordinator directly, so that they also work while clients
// cannot reach it. They block, on any thread.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cmd/dev/cluster/dev_cluster.h"

namespace kz::dev {

// A group of either protocol, as its coordinator sees it.
struct GroupStatus {
  struct Member {
    std::string id, client_id;
    std::optional<std::string> instance_id;
  };

  std::string state = "Dead";  // that of a group that does not exist
  std::vector<Member> members;
  std::set<std::string> topics;             // subscribed or assigned
  std::map<TopicPartition, size_t> owners;  // indexes into `members`
  std::map<TopicPartition, Offset> committed;
  BrokerId coordinator = -1;
  broker::MetadataImagePtr image;  // the coordinator's; null if no group has one yet
};

struct GroupGoal {
  std::optional<int64_t> members;  // 0 is met by an unknown group too
  // The most records that may follow the committed offsets. If it is unset, the members must fetch their partitions.
  std::optional<int64_t> lag;
};
// Returns the group if it meets the goal now. Otherwise the error says what is still missing.
Fallible<GroupStatus> check_group(DevCluster& cluster, const std::string& group, GroupGoal goal);

// Returns the ids of the members that have `name` as their member id, instance id or client id, or of all members.
// Fails if there is none.
Fallible<std::vector<std::string>> find_members(DevCluster& cluster, const std::string& group,
                                                const std::optional<std::string>& name);
// Returns when the coordinator has removed the members. They learn of it with their next request.
Fallible<void> evict_members(DevCluster& cluster, const std::string& group, const std::vector<std::string>& ids);

}  // namespace kz::dev
