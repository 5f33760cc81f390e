// After a power failure, the leader usually has the records that a follower's recovery has set aside (set_aside.h). The
// follower fetches them again, and the operator has nothing to do.
#pragma once
#include <set>
#include <string>

#include "storage/kafka/log.h"

namespace kz::storage {

// Dismisses each such directory of `log` whose batches are all in the log again. A directory is read once, when the log
// has its offsets, and is then added to `compared`. Waits for the disk.
void dismiss_refetched_set_aside(FileSystem& fs, Log& log, std::set<std::string>& compared);

}  // namespace kz::storage
