// Determines where a follower must truncate its log so that it matches the leader's.
// Source: AbstractFetcherThread.getOffsetTruncationState @ 3.4.0; KIP-101, KIP-279, KIP-595.
#pragma once
#include "core/ports/log.h"

namespace kz::broker {

// Returns the offset to truncate to. `diverging` is the leader's largest epoch that is not above the follower's last
// fetched epoch, with its end offset. If the follower does not have that epoch, the next fetch may truncate further.
Offset truncation_offset(const PartitionLog& log, EpochEnd diverging);

// Whether the records above the high watermark must be fetched again although the leader reported no divergence. A
// leader that replicated a compacted log knows each epoch only from its first surviving batch, so it does not detect a
// follower's stale records in the gap before that batch.
// Returns true only for a replica that lacks committed records. Such a replica is not in the ISR, so truncating it
// loses nothing. `next` holds the first records that the leader sent in the current epoch.
bool tail_may_be_stale(const PartitionLog& log, Bytes next, Offset leader_high_watermark);

}  // namespace kz::broker
