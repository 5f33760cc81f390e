// Builds the cluster snapshots for the tests of core/admin/partitions.
#pragma once
#include <algorithm>
#include <string>
#include <string_view>

#include "core/admin/partitions/cluster_snapshot.h"

namespace kz::admin::snapshot_test {

inline constexpr int64_t kGB = 1'000'000'000;

// One broker per character, with ids from 0. A letter is its rack, '-' means no rack, and '.' a broker that is down.
inline ClusterSnapshot with_brokers(std::string_view racks) {
  ClusterSnapshot snapshot;
  for (size_t i = 0; i < racks.size(); ++i) {
    if (racks[i] == '.') continue;
    BrokerSnapshot& broker = snapshot.brokers[static_cast<BrokerId>(i)];
    if (racks[i] != '-') broker.rack = std::string(1, racks[i]);
  }
  return snapshot;
}

// Appends a partition whose online replicas are all in sync. Add topics in sorted order.
inline PartitionSnapshot& add(ClusterSnapshot& snapshot, const Replicas& replicas, int64_t size_bytes = 0,
                              const std::string& topic = "t") {
  const bool same_topic = !snapshot.partitions.empty() && snapshot.partitions.back().partition.topic == topic;
  PartitionSnapshot p;
  p.partition = {topic, same_topic ? snapshot.partitions.back().partition.partition + 1 : 0};
  p.replicas = p.isr = replicas;
  std::erase_if(p.isr, [&](BrokerId id) { return !snapshot.brokers.contains(id); });
  p.leader = p.isr.empty() ? -1 : p.isr.front();
  p.size_bytes = size_bytes;
  return snapshot.partitions.emplace_back(std::move(p));
}

// Puts the partition into the state in which a controller reports its reassignment to `target`.
inline void start_moving(PartitionSnapshot& p, const Replicas& target) {
  p.reassigning = true;
  p.adding = without_brokers(target, p.replicas);
  p.removing = without_brokers(p.replicas, target);
  p.replicas = target;
  for (const BrokerId id : p.removing) p.replicas.push_back(id);
}

inline void finish_moving(PartitionSnapshot& p, const Replicas& target) {
  p.reassigning = false;
  p.adding.clear();
  p.removing.clear();
  p.replicas = p.isr = target;
  if (!has_broker(target, p.leader)) p.leader = target.front();
}

}  // namespace kz::admin::snapshot_test
