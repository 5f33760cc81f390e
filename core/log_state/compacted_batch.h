// Recognizes the batches that a log cleaner has changed.
// Source: MemoryRecords.filterTo @ 3.4.0; KIP-534.
#pragma once
#include "core/kafka/record/batch.h"

namespace kz::log_state {

// A cleaner keeps the first and last offset of a v2 batch. It rewrites the batch only to remove records or to set the
// delete horizon, so any other batch has the same CRC on all replicas.
inline bool is_compacted(const kafka::BatchView& batch) {
  return batch.count() != int64_t{batch.last_offset_delta()} + 1 || batch.has_delete_horizon();
}

}  // namespace kz::log_state
