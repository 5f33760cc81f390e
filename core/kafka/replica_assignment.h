// Kafka's algorithm for placing replicas on brokers. Error messages match Kafka's. Source: AdminUtils.scala @ 3.4.0.
#pragma once
#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/base/rng.h"
#include "core/kafka/api_error.h"

namespace kz::kafka {

using ReplicaAssignment = std::map<int32_t, std::vector<BrokerId>>;  // by partition

struct BrokerRack {
  BrokerId id = -1;
  std::optional<std::string> rack;
};

// Assigns replicas round-robin, with a random start and a growing shift. Alternates racks if every broker has one.
// `brokers` must be sorted by id. When adding partitions, `start_index` replaces the random start and `first_partition`
// is the number of the first new partition.
std::expected<ReplicaAssignment, ApiError> assign_replicas(const std::vector<BrokerRack>& brokers, int32_t partitions,
                                                           int32_t replication_factor, Rng& rng,
                                                           int32_t start_index = -1, int32_t first_partition = 0);

}  // namespace kz::kafka
