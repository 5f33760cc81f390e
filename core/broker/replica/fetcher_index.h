// Which of the num.replica.fetchers fetchers for a leader broker replicates a partition.
#pragma once
#include <algorithm>
#include <cstdint>

#include "core/broker/replica/partition.h"

namespace kz::broker {

inline int32_t fetcher_index(const TopicPartition& tp, int32_t fetchers) {
  return static_cast<int32_t>(TopicPartitionHash{}(tp) % static_cast<size_t>(std::max(fetchers, 1)));
}

}  // namespace kz::broker
