// The operations of `kz dev` for which it acts as a client of its own brokers. They block, on any thread.
#pragma once
#include "cmd/dev/cluster/dev_cluster.h"
#include "core/admin/groups.h"
#include "core/admin/topics.h"

namespace kz::dev {

// Parses NAME[:PARTITIONS[:REPLICAS]].
Fallible<admin::NewTopic> parse_topic(const std::string& text);
// Leaves a topic that exists as it is. Returns when every broker knows the topics.
Fallible<void> create_topics(DevCluster& cluster, const std::vector<admin::NewTopic>& topics);
// Waits until the group is stable with this number of members, or with any. Zero means that it is empty or unknown.
Fallible<admin::GroupDescription> wait_for_group(DevCluster& cluster, const std::string& group,
                                                 std::optional<int64_t> members, Duration timeout);

}  // namespace kz::dev
