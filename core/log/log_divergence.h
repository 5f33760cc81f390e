// How much of a copy is still what the copied log has. Source: AbstractFetcherThread.getOffsetTruncationState @ 3.4.0;
// KIP-101.
#pragma once
#include "core/ports/log.h"

namespace kz::log_state {

// The records of `copy` below this offset are those of `log` (or would be, had it not deleted them); from there on it
// has others, or none. By leader epochs; records of before leader epochs count by their offsets alone.
Offset find_divergence(const PartitionLog& log, const PartitionLog& copy);

}  // namespace kz::log_state
