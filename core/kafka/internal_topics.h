// The names of Kafka's internal topics. Source: Topic.java @ 3.4.0.
#pragma once
#include <cstdint>
#include <cstdlib>
#include <string_view>

#include "core/text/utf8.h"

namespace kz::kafka {

inline constexpr std::string_view kOffsetsTopic = "__consumer_offsets";
inline constexpr std::string_view kTransactionsTopic = "__transaction_state";
inline constexpr bool is_internal_topic(std::string_view topic) {
  return topic == kOffsetsTopic || topic == kTransactionsTopic;
}

// The partition of an internal topic that stores a group or a transactional id: Utils.abs(key.hashCode()) % partitions.
// Source: GroupMetadataManager.partitionFor @ 3.4.0.
inline int32_t coordinator_partition(std::string_view key, int32_t partitions) {
  const auto hash = static_cast<int32_t>(java_hash(key));
  return hash == INT32_MIN ? 0 : std::abs(hash) % partitions;
}

}  // namespace kz::kafka
