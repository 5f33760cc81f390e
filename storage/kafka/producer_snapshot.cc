#include "storage/kafka/producer_snapshot.h"

#include <algorithm>

#include "core/base/corruption.h"
#include "core/base/error_text.h"
#include "core/base/log.h"
#include "core/kafka/record/batch.h"
#include "storage/kafka/names.h"

namespace kz::storage {

namespace {

std::string path_of(const std::string& dir, Offset offset) {
  return dir + "/" + segment_file_name(offset, kSnapshotSuffix);
}

const log::Logger& snapshot_log() {
  static const log::Logger instance("kafka.log.ProducerStateManager");
  return instance;
}

// Corruption found during replay is only logged. Records are not deleted just because their producer state cannot be
// rebuilt; reads of those records report the corruption.
void report_corruption(Segment& segment, const Error& error) {
  snapshot_log().warn(
      "{} is corrupt at position {} ({}): cannot rebuild the producer state from the rest of this segment",
      segment.file().path(), error.detail, error.what);
}

}  // namespace

Result<std::vector<Offset>> list_snapshots(FileSystem& fs, const std::string& dir) {
  KZ_TRY(const auto names, fs.list(dir));
  std::vector<Offset> out;
  for (const auto& name : names)
    if (const auto offset = parse_segment_file_name(name, kSnapshotSuffix)) out.push_back(*offset);
  std::sort(out.begin(), out.end());
  return out;
}

Status write_snapshot(FileSystem& fs, const std::string& dir, Offset offset, std::string_view bytes,
                      SnapshotSync sync) {
  KZ_TRY(auto file, fs.open(path_of(dir, offset), OpenMode::kTruncate));
  KZ_RETURN_IF_ERROR(file->pwrite(as_bytes(bytes), 0));
  return sync == SnapshotSync::kSync ? file->sync() : Status{};
}

Status remove_snapshot(FileSystem& fs, const std::string& dir, Offset offset) {
  auto ok = fs.remove(path_of(dir, offset));
  return !ok && ok.error().code == Errc::kNotFound ? Status{} : ok;
}

std::optional<AbortedEntry> complete_txn(const log_state::CompletedTxn& txn, log_state::ProducerStateTable& table) {
  std::optional<AbortedEntry> aborted;
  if (txn.aborted)
    aborted = AbortedEntry{txn.producer_id, txn.first_offset, txn.last_offset, table.last_stable_offset(txn)};
  table.complete(txn);
  return aborted;
}

Result<std::optional<AbortedEntry>> replay_batch(const BatchInfo& info, Bytes batch,
                                                 log_state::ProducerStateTable& table) {
  std::optional<AbortedEntry> aborted;
  if (info.magic == 2 && kafka::BatchView(batch).has_producer_id()) {
    KZ_TRY(const auto producer, log_state::producer_batch_info(batch));
    if (const auto ended = table.apply(producer)) aborted = complete_txn(*ended, table);
  }
  table.set_end_offset(info.last_offset + 1);
  return aborted;
}

Result<Offset> rebuild_producers(FileSystem& fs, const std::string& dir, const SegmentMap& segments, Offset log_start,
                                 Offset end, log_state::ProducerStateTable& table, LaterSnapshots later) {
  // Load the newest valid snapshot. The loop continues after that, to delete the snapshots outside the range.
  KZ_TRY(auto snapshots, list_snapshots(fs, dir));
  Offset used = -1;
  for (auto it = snapshots.rbegin(); it != snapshots.rend(); ++it) {
    // When a gap is filled, `end` is in the middle of the log, and the later snapshots must stay.
    if (*it > end && later == LaterSnapshots::kKeep) continue;
    if (*it > end || *it <= log_start) {
      KZ_RETURN_IF_ERROR(remove_snapshot(fs, dir, *it));
      continue;
    }
    if (used >= 0) continue;

    KZ_TRY(const std::string bytes, fs.read_data_file(path_of(dir, *it)));
    if (auto ok = table.load_snapshot(bytes, *it); !ok) {
      snapshot_log().warn("Failed to load producer snapshot from '{}': {}", path_of(dir, *it), error_text(ok.error()));
      KZ_RETURN_IF_ERROR(remove_snapshot(fs, dir, *it));
      continue;
    }
    used = *it;
  }
  if (used < 0) table.clear(log_start);

  // Replay the batches after the snapshot. A batch that spans `end` is not applied. A segment that was deleted by hand
  // is skipped, as the next startup would skip it.
  const auto was_deleted = [&](const auto& read) {
    return !read && read.error().code == Errc::kNotFound && fs.exists(dir);
  };
  for (auto it = segments.begin(); it != segments.end() && it->first < end; ++it) {
    const auto next = std::next(it);
    if (next != segments.end() && next->first <= table.end_offset()) continue;

    Segment& segment = *it->second;
    const auto first = segment.find(table.end_offset(), segment.size());
    if (was_deleted(first)) continue;
    if (!first && !is_corruption(first.error())) return std::unexpected(first.error());
    if (!first) report_corruption(segment, first.error());
    if (!first || !*first) continue;

    BatchScan scan(segment.file(), (*first)->position, segment.size());
    for (;;) {
      const auto found = scan.next(CrcCheck::kSkip);
      if (was_deleted(found)) break;
      if (!found && !is_corruption(found.error())) return std::unexpected(found.error());
      if (!found) report_corruption(segment, found.error());
      if (!found || !*found || (*found)->info.last_offset >= end) break;
      const auto& batch = *found;
      if (auto ok = replay_batch(batch->info, batch->bytes, table); !ok)
        snapshot_log().warn("Ignoring a control batch at offset {} of {}: {}", batch->info.base_offset, dir,
                            ok.error().what);
    }
  }

  table.set_end_offset(end);
  return used < 0 ? log_start : used;
}

}  // namespace kz::storage
