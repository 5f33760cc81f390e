// One round of copying a replica's log into another directory. Source: ReplicaAlterLogDirsThread.processPartitionData,
// AbstractFetcherThread.truncateToEpochEndOffsets @ 3.4.0.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>

#include "core/broker/replica/partition.h"
#include "core/ports/log.h"

namespace kz::broker {

struct CopyRound {
  enum class Next : uint8_t { kMore, kEnd /* the copy has all, or did a moment ago */, kRest /* it failed */ };
  Next next = Next::kMore;
  int64_t bytes = 0;     // copied
  const char* why = "";  // it failed
};

// Cuts from the copy what the log has not, or appends up to max_bytes that the copy lacks, one batch at least. Waits
// for disks. done: once, on any thread.
void copy_round(const std::shared_ptr<Partition>& partition, const std::shared_ptr<PartitionLog>& copy,
                const LogStore& store, int64_t max_bytes, Now now, std::move_only_function<void(CopyRound)> done);

}  // namespace kz::broker
