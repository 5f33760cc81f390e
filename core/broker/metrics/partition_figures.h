// What is told of one replica of this broker.
#pragma once
#include <cstdint>

#include "core/base/ids.h"

namespace kz::broker {

struct PartitionFigures {
  // As the leader knows it; a follower's are false and 0.
  bool leads = false;
  bool leader_is_preferred = false;
  bool reassigning = false;
  int32_t replicas = 0;  // without those that a reassignment adds
  int32_t in_sync = 0;
  int32_t min_in_sync = 1;  // min.insync.replicas

  bool offline = false;                // its directory failed
  bool has_set_aside_records = false;  // committed records that its leader lost
  Offset log_start = 0, log_end = 0, high_watermark = 0, last_stable = 0;
  Offset behind = 0;  // records of the leader that this follower lacks, as of its last answer
  int64_t bytes = 0, segments = 0;

  bool under_replicated() const { return leads && in_sync < replicas; }
  bool under_min_isr() const { return leads && in_sync < min_in_sync; }
  bool at_min_isr() const { return leads && in_sync == min_in_sync; }
};

}  // namespace kz::broker
