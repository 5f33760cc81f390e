// Looks up one topic and offsets in it. Unlike in the general operations, the errors name the topic or the partition.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "core/admin/browse/cursor.h"
#include "core/admin/records.h"

namespace kz::admin {

// Returns metadata with exactly this topic. Fails with kNotFound if it or one of the partitions does not exist.
Task<AdminResult<Topics>> require_topic(Client& client, std::string topic, std::vector<int32_t> partitions);
// Like require_topic(), for a topic that a script may have created or extended a moment ago. Only the controller is
// sure to know of that at once, so with several brokers this takes 250 ms longer to fail with kNotFound.
Task<AdminResult<Topics>> await_topic(Client& client, std::string topic, std::vector<int32_t> partitions);
// Like list_offsets() for partitions of one topic, but fails if any of them fails.
Task<AdminResult<OffsetsByPartition>> require_offsets(Client& client, ListOffsetsOptions options);

}  // namespace kz::admin
