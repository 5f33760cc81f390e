#include "core/log_state/log_divergence.h"

#include <algorithm>

namespace kz::log_state {

Offset find_divergence(const PartitionLog& log, const PartitionLog& copy) {
  const Offset start = copy.log_start_offset();
  Offset end = copy.log_end_offset();
  while (end > start) {
    const LeaderEpoch epoch = copy.epoch_for_offset(end - 1);
    if (epoch < 0) return std::min(end, log.log_end_offset());
    const EpochEnd known = log.end_offset_for_epoch(epoch);
    if (known.epoch == epoch) return std::min(end, known.end_offset);
    // `log` has no records of this epoch, so try the copy's previous epoch.
    end = std::min(end - 1, copy.end_offset_for_epoch(epoch - 1).end_offset);
  }
  return std::min(start, log.log_end_offset());
}

}  // namespace kz::log_state
