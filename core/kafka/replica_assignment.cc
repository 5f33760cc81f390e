#include "core/kafka/replica_assignment.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace kz::kafka {
namespace {

size_t replica_index(size_t first, size_t second_shift, size_t replica, size_t brokers) {
  const size_t shift = 1 + (second_shift + replica) % (brokers - 1);
  return (first + shift) % brokers;
}

// Interleaves the brokers by rack. For example, racks {0,1,2} and {3,4,5} give 0,3,1,4,2,5.
std::vector<BrokerRack> rack_alternated(const std::vector<BrokerRack>& brokers) {
  std::map<std::string, std::vector<BrokerRack>> by_rack;
  for (const BrokerRack& b : brokers) by_rack[*b.rack].push_back(b);
  std::vector<BrokerRack> out;
  for (size_t i = 0; out.size() < brokers.size(); ++i) {
    for (const auto& [rack, members] : by_rack) {
      if (i < members.size()) out.push_back(members[i]);
    }
  }
  return out;
}

}  // namespace

std::expected<ReplicaAssignment, ApiError> assign_replicas(const std::vector<BrokerRack>& brokers, int32_t partitions,
                                                           int32_t replication_factor, Rng& rng, int32_t start_index,
                                                           int32_t first_partition) {
  if (partitions <= 0) {
    return std::unexpected(ApiError{ErrorCode::kInvalidPartitions, "Number of partitions must be larger than 0."});
  }
  if (replication_factor <= 0) {
    return std::unexpected(ApiError{ErrorCode::kInvalidReplicationFactor, "Replication factor must be larger than 0."});
  }
  if (static_cast<size_t>(replication_factor) > brokers.size()) {
    return std::unexpected(ApiError{
        ErrorCode::kInvalidReplicationFactor,
        fmt::format("Replication factor: {} larger than available brokers: {}.", replication_factor, brokers.size())});
  }
  // Racks are used only if every broker has one. Kafka returns UNKNOWN_SERVER_ERROR instead, which blocks topic
  // creation while broker.rack is being rolled out.
  const bool racks = std::ranges::all_of(brokers, [](const BrokerRack& b) { return b.rack.has_value(); });
  const std::vector<BrokerRack> order = racks ? rack_alternated(brokers) : brokers;
  const size_t n = order.size();
  std::set<std::string> all_racks;
  if (racks) {
    for (const BrokerRack& b : order) all_racks.insert(*b.rack);
  }
  const size_t start = start_index >= 0 ? static_cast<size_t>(start_index) : rng.below(n);
  size_t shift = start_index >= 0 ? static_cast<size_t>(start_index) : rng.below(n);
  ReplicaAssignment out;
  auto partition = static_cast<size_t>(std::max(0, first_partition));
  for (int32_t i = 0; i < partitions; ++i, ++partition) {
    if (partition > 0 && partition % n == 0) ++shift;
    const size_t first = (partition + start) % n;
    std::vector<BrokerId>& replicas = out[static_cast<int32_t>(partition)];
    replicas.push_back(order[first].id);
    std::set<std::string> used_racks;
    if (racks) used_racks.insert(*order[first].rack);
    size_t k = 0;
    while (replicas.size() < static_cast<size_t>(replication_factor)) {
      const BrokerRack& b = order[replica_index(first, racks ? shift * all_racks.size() : shift, k++, n)];
      if (std::ranges::find(replicas, b.id) != replicas.end()) continue;
      if (racks && used_racks.contains(*b.rack) && used_racks.size() < all_racks.size()) continue;
      replicas.push_back(b.id);
      if (racks) used_racks.insert(*b.rack);
    }
  }
  return out;
}

}  // namespace kz::kafka
