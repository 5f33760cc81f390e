// Judges partitions from their metadata. All functions are pure.
#pragma once
#include <cstdint>
#include <string>

#include "core/admin/reassignments.h"
#include "core/admin/topics.h"

namespace kz::admin {

// The most severe first.
enum class PartitionHealth : uint8_t {
  kOffline,
  kUnderMinIsr,
  kTooFewReplicas,  // fewer are assigned than min.insync.replicas
  kUnderReplicated,
  kHealthy,
};

// Returns the most severe condition that applies. As in the metric UnderReplicatedPartitions, the replicas that a
// reassignment is adding do not count toward the size that the ISR should have. A `min_isr` of 0 is not checked.
PartitionHealth partition_health(const TopicPartition& tp, const client::PartitionInfo& p,
                                 const Reassignments& reassigning, size_t min_isr = 0);

// The same numbers as the metrics UnderReplicatedPartitions, summed over the brokers, and OfflinePartitionsCount.
struct PartitionCounts {
  int64_t under_replicated = 0;  // includes those under min ISR
  int64_t offline = 0;
};
PartitionCounts count_unhealthy(const Topics::value_type& topic, const Reassignments& reassigning);
PartitionCounts count_unhealthy(const Topics& topics, const Reassignments& reassigning);

enum class Leadership : uint8_t {
  kPreferred,       // the first replica leads, or there is none
  kAwaitsElection,  // the first replica is in sync, but another one leads
  kNotElectable,    // the first replica is out of sync, or the partition is offline
};
Leadership leadership_of(const client::PartitionInfo& p);

}  // namespace kz::admin
