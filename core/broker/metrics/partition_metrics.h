// The metrics of one replica on this broker.
#pragma once
#include <cstdint>

#include "core/base/ids.h"

namespace kz::broker {

struct PartitionMetrics {
  // Leader state. On a follower, the flags are false and the counts are 0.
  bool leads = false;
  bool leader_is_preferred = false;
  bool reassigning = false;
  int32_t replicas = 0;  // excludes replicas that a reassignment is adding
  int32_t in_sync = 0;
  int32_t min_in_sync = 1;  // min.insync.replicas

  bool offline = false;  // its directory failed
  Offset log_start = 0, log_end = 0, high_watermark = 0, last_stable = 0;
  Offset behind = 0;  // follower lag in records, as of the last fetch response
  int64_t bytes = 0, segments = 0;
  int64_t producer_ids = 0;
  int64_t oldest_txn_timestamp = -1;  // see ProducerSummary

  bool under_replicated() const { return leads && in_sync < replicas; }
  bool under_min_isr() const { return leads && in_sync < min_in_sync; }
  bool at_min_isr() const { return leads && in_sync == min_in_sync; }
};

}  // namespace kz::broker
