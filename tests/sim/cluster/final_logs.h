// Checks of the final logs of kTopic against the committed records. Each returns the violation, if any.
#pragma once
#include <map>
#include <optional>
#include <string>

#include "tests/sim/cluster/stored_log.h"

namespace kz::sim {

// Checks that a replica's `log` has only committed batches, and the last committed value of each key. Values below
// `from` may be missing.
std::optional<std::string> check_retained(const StoredLog& committed, const StoredLog& log, Offset from);
// Checks that the records of each producer epoch are in order and have no duplicates, from offset `from` on.
std::optional<std::string> check_order(const StoredLog& committed, Offset from);
// Returns the last batch of each producer, as the producer would retry it.
std::map<int64_t, std::string> last_batches(const StoredLog& committed);

}  // namespace kz::sim
