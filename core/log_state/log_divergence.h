// Finds the offset at which a copy of a log diverges from its source.
// Source: AbstractFetcherThread.getOffsetTruncationState @ 3.4.0; KIP-101.
#pragma once
#include "core/ports/log.h"

namespace kz::log_state {

// Returns the offset below which `copy` matches `log`, ignoring records that `log` has already deleted. The logs are
// compared by leader epoch. Records without a leader epoch are compared by offset only.
Offset find_divergence(const PartitionLog& log, const PartitionLog& copy);

}  // namespace kz::log_state
