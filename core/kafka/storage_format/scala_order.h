// Reproduces the order in which Apache's tools print the members and partitions of internal records, which is the
// iteration order of Scala 2.13 hash tables.
#pragma once
#include <algorithm>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/topic_partition.h"
#include "core/kafka/storage_format/group_records.h"
#include "core/kafka/storage_format/transaction_records.h"

namespace kz::kafka {

// TopicPartition.hashCode().
uint32_t partition_hash(const TopicPartition& tp);

// Sorts items in the iteration order of scala.collection.mutable.HashMap and HashSet @ 2.13: by bucket, then by hash.
// The table starts with 16 buckets and doubles at a load factor of 0.75.
template <class T, class Hash>
void scala_order(std::vector<T>& items, Hash hash) {
  uint32_t buckets = 16;
  while (items.size() >= buckets / 4 * 3) buckets *= 2;
  const auto key = [&](const T& item) {
    const uint32_t h = hash(item);
    const uint32_t improved = h ^ (h >> 16);
    return std::pair(improved & (buckets - 1), static_cast<int32_t>(improved));
  };
  std::ranges::stable_sort(items, {}, key);
}

void order_members(std::vector<GroupMetadataValue::MemberMetadata>& members);
// Returns the partitions of a transaction, or none if its state is Empty.
std::vector<TopicPartition> ordered_partitions(const TransactionLogValue& value);
// Returns a name such as "Ongoing", or an empty string for an unknown state.
std::string_view transaction_state_name(int8_t state);

}  // namespace kz::kafka
