// Where a follower's log and its leader's part: the follower cuts its log there and goes on fetching.
// Source: AbstractFetcherThread.getOffsetTruncationState @ 3.4.0; KIP-101, KIP-279, KIP-595.
#pragma once
#include "core/ports/log.h"

namespace kz::broker {

// leaders: the end, in the leader's log, of the largest epoch that is not above the one that the follower fetched last.
// When the follower does not have that epoch, this is a step on the way: the next fetch compares again.
Offset truncation_offset(const PartitionLog& log, EpochEnd leaders);

// Whether what lies above the high watermark has to be fetched again, although the leader found no fault with it.
// A leader that was filled from a compacted log knows of an epoch only from its first batch that was left, and lets
// records of the epoch before pass that stand in the gap. True only for a replica that lacks committed records: it is
// not in the ISR, so its cut loses nothing. next: the first records that the leader sends in this role.
bool tail_may_be_stale(const PartitionLog& log, Bytes next, Offset leaders_high_watermark);

}  // namespace kz::broker
