#include "storage/kafka/gap.h"

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

#include "core/base/check.h"
#include "core/base/corruption.h"
#include "core/log_state/compacted_batch.h"
#include "storage/kafka/checkpoints.h"
#include "storage/kafka/names.h"

namespace kz::storage {

namespace {

// Whether `segment` has a record for each offset from its base up to `end`.
bool has_every_offset(Segment& segment, Offset end) {
  HeaderScan scan(segment.file(), 0, segment.size());
  for (Offset next = segment.base(); next < end;) {
    const auto batch = scan.next();
    if (!batch || !*batch || (*batch)->base_offset != next || (*batch)->last_offset < next) return false;
    if ((*batch)->magic == 2 && log_state::is_compacted(kafka::BatchView(scan.header()))) return false;
    next = (*batch)->last_offset + 1;
  }
  return true;
}

}  // namespace

std::vector<LogGap> find_gaps(FileSystem& fs, const std::string& dir, const TopicPartition& tp,
                              const SegmentMap& segments, const std::map<Offset, Offset>& ends) {
  std::vector<LogGap> gaps;
  std::optional<log_state::OffsetCheckpoint> cleaned_to;
  for (auto it = segments.begin(); std::next(it) != segments.end(); ++it) {
    Segment& segment = *it->second;
    const Offset next_base = std::next(it)->first;
    const Offset end = ends.contains(it->first) ? ends.at(it->first) : next_base;
    if (end < segment.base() || end >= next_base) continue;

    // The segment ends before the next one begins. That is a gap unless compaction explains it.
    if (!cleaned_to)
      cleaned_to =
          read_checkpoint(fs, parent_directory(dir), kCleanerCheckpoint).value_or(log_state::OffsetCheckpoint());
    if (end >= (*cleaned_to)[tp] && has_every_offset(segment, end)) gaps.push_back({end, next_base});
  }
  return gaps;
}

Result<std::vector<LogGap>> proven_gaps(FileSystem& fs, const std::string& dir, const SegmentMap& segments,
                                        const std::vector<Offset>& lost, Offset log_start) {
  std::vector<LogGap> gaps;
  for (const Offset base : lost) {
    const auto next = segments.upper_bound(base);
    if (next == segments.begin() || next == segments.end() || next->first <= log_start) continue;
    if (!gaps.empty() && gaps.back().end == next->first) continue;

    // Reads fail anyway where the segment before the gap is corrupt.
    Segment& before = *std::prev(next)->second;
    const Result<Offset> end = before.read_next_offset();
    if (!end && !is_corruption(end.error())) return std::unexpected(end.error());
    if (!end && before.base() == base) continue;
    LogGap gap{.first = std::max(base, end.value_or(base)), .end = next->first, .proven = true};
    if (gap.first >= gap.end) continue;

    // The lost transaction index may have listed the transactions that are open where the gap begins.
    if (gap.first > log_start) {
      log_state::ProducerStateTable producers;
      KZ_RETURN_IF_ERROR(rebuild_producers(fs, dir, segments, log_start, gap.first, producers, LaterSnapshots::kKeep));
      producers.on_high_watermark(gap.first);
      gap.undecided_from = producers.first_unstable_offset();
    }
    gaps.push_back(gap);
  }
  return gaps;
}

GapWriter::GapWriter(FileSystem& fs, std::string dir, log_state::ProducerStateTable producers)
    : fs_(fs), dir_(std::move(dir)), producers_(std::move(producers)) {}

GapWriter::~GapWriter() {
  if (segment_) std::ignore = segment_->remove_files();  // startup removes it too
}

Result<bool> GapWriter::append(BatchInfo info, Bytes batch, const LogConfig& config) {
  KZ_ASSERT(info.base_offset >= next_offset());
  if (segment_ && (segment_->size() + info.size > config.segment_bytes || !segment_->fits(info.last_offset)))
    return false;

  // Not kCleanedSuffix yet: at startup, such a file would cancel the cleaner's swaps of later segments.
  if (!segment_) {
    KZ_TRY(segment_, Segment::create(fs_, dir_, next_offset(), 0, 0, kUnfinishedSuffix));
  }

  info.position = segment_->size();
  // The segment may have been deleted to free space, and a full disk would take the directory offline.
  if (const auto space = fs_.space(dir_); space && space->second < info.position + 2 * info.size)
    return fail(Errc::kDiskFull, "free bytes needed to fill a gap", info.position + 2 * info.size);

  KZ_RETURN_IF_ERROR(segment_->append(batch, {&info, 1}, config.index_interval_bytes));
  KZ_TRY(const auto aborted, replay_batch(info, batch, producers_));
  if (aborted) KZ_RETURN_IF_ERROR(segment_->txn_index().append(*aborted));
  producers_.on_high_watermark(next_offset());  // forgets the completed transactions
  return true;
}

Result<std::shared_ptr<Segment>> GapWriter::finish_segment() {
  if (!segment_) return nullptr;
  KZ_RETURN_IF_ERROR(segment_->seal());
  KZ_RETURN_IF_ERROR(segment_->sync());
  KZ_RETURN_IF_ERROR(segment_->change_suffix(std::string(kCleanedSuffix)));
  segment_->clear_recent_batches();
  return std::exchange(segment_, nullptr);
}

}  // namespace kz::storage
