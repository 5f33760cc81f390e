// Describes the conditions of a log that need an operator. Apache Kafka 3.9 reports none of them.
#pragma once
#include <string>
#include <vector>

#include "core/ports/log.h"
#include "storage/kafka/log.h"

namespace kz::storage {

// Appends the work that a record with a future timestamp holds back in `log`. Performs no I/O.
void find_timestamp_stalls(const Log& log, int64_t now_ms, std::vector<StalledWork>& out);
// Appends the records that `log` has lost or cannot read. Performs no I/O.
void find_lost_records(const Log& log, std::vector<StalledWork>& out);
// Describes the set-aside subdirectory `path`, which waits for an operator.
StalledWork replay_stall(const TopicPartition& tp, const std::string& path);
// Describes a log that the cleaner has given up because of `error`.
StalledWork uncleanable_stall(const TopicPartition& tp, const std::string& error);
// Describes a log directory in which a file operation has been running for `waited`.
StalledWork disk_stall(const std::string& directory, Duration waited);

}  // namespace kz::storage
