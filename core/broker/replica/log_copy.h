// One round of copying a replica's log to its future log in another log directory.
// Source: ReplicaAlterLogDirsThread.processPartitionData, AbstractFetcherThread.truncateToEpochEndOffsets @ 3.4.0.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>

#include "core/broker/replica/partition.h"
#include "core/ports/log.h"

namespace kz::broker {

struct CopyRound {
  enum class Next : uint8_t {
    kMore,
    kCaughtUp,  // the copy reached the log end offset
    kFailed,
    kCorrupt,  // the round failed because the current log has invalid data
  };
  Next next = Next::kMore;
  int64_t bytes = 0;        // bytes copied
  const char* reason = "";  // set for kFailed and kCorrupt
};

// Truncates `copy` if it diverges from the partition's log. Otherwise appends up to max_bytes of missing records, but
// at least one batch. Blocks on disk I/O. `done` is called once, on any thread.
void copy_round(const std::shared_ptr<Partition>& partition, const std::shared_ptr<PartitionLog>& copy,
                const LogStore& store, int64_t max_bytes, Now now, std::move_only_function<void(CopyRound)> done);

}  // namespace kz::broker
