// Removes the replication throttles that reassignments and rebalances have left behind.
#pragma once
#include "core/admin/throttles.h"

namespace kz::admin {

// Searches all topics and registered brokers. Fails with kIllegalState while a reassignment is in progress.
Task<AdminResult<LeftThrottles>> find_throttles_to_clear(Client& client);
// Also discards the record of an unfinished rebalance. If that is still running, it stops instead of moving replicas
// without a throttle.
Task<AdminResult<void>> clear_left_throttles(Client& client, LeftThrottles throttles);

}  // namespace kz::admin
