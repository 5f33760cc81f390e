// What `kz dev` does at its start as a client of its own brokers.
#pragma once
#include "cmd/dev/cluster/dev_cluster.h"
#include "core/admin/topics.h"

namespace kz::dev {

// Parses NAME[:PARTITIONS[:REPLICAS]].
Fallible<admin::NewTopic> parse_topic(const std::string& text);
// Leaves a topic that exists as it is. Blocks until every broker knows the topics and leads its partitions.
Fallible<void> create_topics(DevCluster& cluster, const std::vector<admin::NewTopic>& topics);
// Names the partitions that stay offline because their logs are lost. The brokers say so only in the log file.
void print_lost_logs(DevCluster& cluster);

}  // namespace kz::dev
