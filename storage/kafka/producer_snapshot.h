// Manages producer snapshot files (%020d.snapshot) and rebuilds the producer state from them and the log. The file
// format is in core/log_state/producer_state.h.
// Source: UnifiedLog.rebuildProducerState, ProducerStateManager.truncateAndReload @ 3.4.0.
#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/log_state/producer_state.h"
#include "storage/kafka/segment.h"

namespace kz::storage {

using SegmentMap = std::map<Offset, std::shared_ptr<Segment>>;
using SegmentList = std::vector<std::shared_ptr<Segment>>;  // oldest first

// Whether write_snapshot() syncs the file.
enum class SnapshotSync : uint8_t { kSkip, kSync };

// Returns the offsets of the snapshot files in `dir`, in ascending order.
Result<std::vector<Offset>> list_snapshots(FileSystem& fs, const std::string& dir);
Status write_snapshot(FileSystem& fs, const std::string& dir, Offset offset, std::string_view bytes, SnapshotSync sync);
Status remove_snapshot(FileSystem& fs, const std::string& dir, Offset offset);

enum class LaterSnapshots : uint8_t { kDelete, kKeep };

// Rebuilds `table` as of offset `end` (exclusive): loads the newest valid snapshot in (log_start, end] and replays the
// batches after it. Deletes corrupt snapshots and those outside that range, unless `later` keeps them. Does not update
// the transaction index. Returns the offset of the snapshot used, or log_start if there was none.
Result<Offset> rebuild_producers(FileSystem& fs, const std::string& dir, const SegmentMap& segments, Offset log_start,
                                 Offset end, log_state::ProducerStateTable& table,
                                 LaterSnapshots later = LaterSnapshots::kDelete);

// Completes a transaction whose marker has been applied. For an abort, returns the entry for the transaction index.
std::optional<AbortedEntry> complete_txn(const log_state::CompletedTxn& txn, log_state::ProducerStateTable& table);
// Applies a whole batch to the table without validation, and advances the table's end offset. Returns the same.
Result<std::optional<AbortedEntry>> replay_batch(const BatchInfo& info, Bytes batch,
                                                 log_state::ProducerStateTable& table);

}  // namespace kz::storage
