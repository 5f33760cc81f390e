#include "core/admin/partition_health.h"

#include <algorithm>

namespace kz::admin {

PartitionHealth partition_health(const TopicPartition& tp, const client::PartitionInfo& p,
                                 const Reassignments& reassigning, size_t min_isr) {
  if (p.leader < 0) return PartitionHealth::kOffline;
  if (p.isr.size() < std::min(min_isr, p.replicas.size())) return PartitionHealth::kUnderMinIsr;
  if (p.replicas.size() < min_isr) return PartitionHealth::kTooFewReplicas;
  const auto move = reassigning.find(tp);
  const auto established = std::ranges::count_if(p.replicas, [&](BrokerId id) {
    return move == reassigning.end() || std::ranges::count(move->second.adding, id) == 0;
  });
  return std::ssize(p.isr) < established ? PartitionHealth::kUnderReplicated : PartitionHealth::kHealthy;
}

PartitionCounts count_unhealthy(const Topics::value_type& topic, const Reassignments& reassigning) {
  PartitionCounts counts;
  for (const auto& [index, p] : topic.second.partitions) {
    const PartitionHealth health = partition_health({topic.first, index}, p, reassigning);
    if (health == PartitionHealth::kUnderReplicated) ++counts.under_replicated;
    if (health == PartitionHealth::kOffline) ++counts.offline;
  }
  return counts;
}

PartitionCounts count_unhealthy(const Topics& topics, const Reassignments& reassigning) {
  PartitionCounts sum;
  for (const auto& topic : topics) {
    const PartitionCounts counts = count_unhealthy(topic, reassigning);
    sum.under_replicated += counts.under_replicated;
    sum.offline += counts.offline;
  }
  return sum;
}

Leadership leadership_of(const client::PartitionInfo& p) {
  if (p.replicas.empty() || p.leader == *p.replicas.begin()) return Leadership::kPreferred;
  const bool in_sync = p.leader >= 0 && std::ranges::count(p.isr, *p.replicas.begin()) > 0;
  return in_sync ? Leadership::kAwaitsElection : Leadership::kNotElectable;
}

}  // namespace kz::admin
