#include "storage/kafka/recovery.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "core/base/check.h"
#include "core/base/corruption.h"
#include "core/base/error_text.h"
#include "core/base/log.h"
#include "core/base/planted_bugs.h"
#include "core/base/saturating_add.h"
#include "core/text/escape.h"
#include "storage/kafka/gap.h"
#include "storage/kafka/names.h"
#include "storage/kafka/partition_metadata.h"
#include "storage/kafka/producer_snapshot.h"

namespace kz::storage {

namespace {

const log::Logger& loader_log() {
  static const log::Logger instance("kafka.log.LogLoader");
  return instance;
}

// Receives the position and the offset at which the valid batches end. `torn` is false if the next batch is whole, and
// only its offsets are wrong.
using BeforeTruncation = std::function<Status(int64_t position, Offset end, bool torn)>;

// Scans a segment, truncates it at the first incomplete or invalid batch, and rebuilds its indexes. Valid
// offsets ascend and are below `limit`. Advances `producers` from the segment's base offset to its end. Returns the
// number of bytes truncated.
Result<int64_t> recover_segment(Segment& segment, Offset limit, const LoadOptions& options,
                                log_state::EpochCache& epochs, log_state::ProducerStateTable& producers,
                                const BeforeTruncation& before_truncation) {
  KZ_RETURN_IF_ERROR(segment.reset_indexes());

  // Replay the batches up to the first invalid one. `good` is the position and `next` the offset after the valid ones.
  const int64_t size = segment.size();
  BatchScan scan(segment.file(), 0, size);
  int64_t good = 0;
  Offset next = segment.base();
  std::string why = "incomplete batch";
  bool torn = true;
  for (;;) {
    auto batch = scan.next(CrcCheck::kVerify);
    if (!batch) {
      if (!is_corruption(batch.error())) return std::unexpected(batch.error());
      why = fmt::format("{} ({})", error_text(batch.error()), batch.error().what);
      break;
    }
    if (!*batch) break;
    const BatchInfo& info = (*batch)->info;
    if (!has_offsets_in(info, next, limit)) {
      why = fmt::format("offset {} out of order", info.base_offset);
      torn = false;
      break;
    }

    // replay_batch() applies the batch to the producer state, and returns an entry for the transaction index if it is
    // an abort marker. A control batch that cannot be decoded counts as torn, although its CRC is valid.
    auto aborted = replay_batch(info, (*batch)->bytes, producers);
    if (!aborted) {
      why = aborted.error().what;
      break;
    }
    KZ_RETURN_IF_ERROR(segment.index_batch(info, options.config.index_interval_bytes));
    if (*aborted) KZ_RETURN_IF_ERROR(segment.txn_index().append(**aborted));

    if (info.magic == 2 && info.leader_epoch >= 0) {
      // A batch starts an epoch if its epoch is new, or if the cache gives its offset another one. The latter happens
      // when the epoch checkpoint predates a truncation and describes records that no longer exist.
      // assign() then also removes all later epochs.
      const auto latest = epochs.latest();
      const LeaderEpoch known = epochs.epoch_for(info.base_offset);
      const bool is_new = !latest || info.leader_epoch > latest->epoch;
      const bool contradicts_cache = known >= 0 && known != info.leader_epoch;
      if (is_new || contradicts_cache) epochs.assign(info.leader_epoch, info.base_offset);
    }

    good = info.position + info.size;
    next = info.last_offset + 1;
  }

  KZ_ASSERT(good <= size);
  if (good < size) {
    loader_log().warn("Found invalid messages in log segment {} at byte offset {}: {}.", segment.file().path(), good,
                      why);
    KZ_RETURN_IF_ERROR(before_truncation(good, next, torn));
  }

  KZ_RETURN_IF_ERROR(segment.truncate_file(good));
  // Make the truncation durable before new records are appended. Otherwise another power failure could bring the old
  // bytes back in between the new ones. A lack of disk space or file descriptors must not prevent the log from loading,
  // so in that case the segment stays unsynced.
  if (good < size) {
    if (auto ok = segment.file().sync(); !ok && !is_resource_exhausted(ok.error())) return std::unexpected(ok.error());
  }

  // If resources are exhausted, the index entries stay buffered in memory.
  if (auto ok = segment.seal(); !ok && !is_resource_exhausted(ok.error())) return std::unexpected(ok.error());
  KZ_ASSERT(segment.size() == good);
  return size - good;
}

Status remove_if_exists(FileSystem& fs, const std::string& path) {
  auto ok = fs.remove(path);
  return !ok && ok.error().code == Errc::kNotFound ? Status{} : ok;
}

// A full disk must not prevent a log from loading.
Status sync_if_possible(FileSystem& fs, const std::string& dir) {
  const Status synced = fs.sync_directory(dir);
  return synced || is_resource_exhausted(synced.error()) ? Status{} : synced;
}

// Whether `name` is the temporary form of a file without records. Any other .tmp file may be an operator's.
bool is_unfinished_metadata(std::string_view name) {
  constexpr std::string_view kTemporary = ".tmp";
  if (!name.ends_with(kTemporary)) return false;
  name.remove_suffix(kTemporary.size());
  return name == kEpochCheckpointName || name == kPartitionMetadataName || name == kManifestName ||
         name.ends_with("index") || name.ends_with(kSnapshotSuffix);
}

// Removes deleted files, and completes or rolls back an interrupted segment swap. Returns the remaining file names. In
// a swap, a segment that the cleaner has written replaces old ones; local_log.cc lists the steps.
Result<std::set<std::string>> remove_temporary_files(FileSystem& fs, const std::string& dir) {
  KZ_TRY(const auto listed, fs.list(dir));
  std::set<std::string> names(listed.begin(), listed.end());
  const auto drop = [&](const std::string& name) -> Status {
    names.erase(name);
    return remove_if_exists(fs, dir + "/" + name);
  };

  // A .swap file causes segments to be deleted, so its name must be durable first. A killed process may not have synced
  // the directory.
  if (std::ranges::any_of(listed, [](const auto& name) { return name.ends_with(kSwapSuffix); }))
    KZ_RETURN_IF_ERROR(sync_if_possible(fs, dir));

  // A swap renames the files of a segment from .cleaned to .swap one by one. If a .cleaned file remains, the .swap
  // files from its offset on are incomplete, and the swap is rolled back.
  Offset min_cleaned = INT64_MAX;
  for (const auto& name : listed)
    if (name.ends_with(kCleanedSuffix)) min_cleaned = std::min(min_cleaned, offset_of_file(name).value_or(INT64_MAX));
  for (const auto& name : listed) {
    const bool incomplete_swap = name.ends_with(kSwapSuffix) && offset_of_file(name).value_or(0) >= min_cleaned;
    // These names end in .deleted too, so that Apache Kafka removes the files. Recovery still needs them.
    if (RollMarker::parse(name) || name == kManifestName) continue;
    if (name.ends_with(kDeletedSuffix) || is_unfinished_metadata(name) || incomplete_swap)
      KZ_RETURN_IF_ERROR(drop(name));
  }
  // Remove .cleaned files last: after another crash, they show that the .swap files are incomplete.
  for (const auto& name : listed)
    if (name.ends_with(kCleanedSuffix)) KZ_RETURN_IF_ERROR(drop(name));

  // The remaining .swap files are complete. Find their offset range, [from, to). One range is enough, because
  // LocalLog::swap_in() syncs the directory in each swap, which makes the renames of the previous swap durable.
  Offset from = INT64_MAX;
  Offset to = INT64_MIN;
  const std::set<std::string> now = names;
  for (const auto& name : now) {
    if (!name.ends_with(".log.swap")) continue;
    KZ_TRY(auto file, fs.open(dir + "/" + name, OpenMode::kRead));
    KZ_TRY(const int64_t size, file->size());
    HeaderScan scan(*file, 0, size);
    const Offset base = offset_of_file(name).value_or(0);
    from = std::min(from, base);
    to = std::max(to, base + 1);
    for (;;) {
      const auto batch = scan.next();
      if (!batch && !is_corruption(batch.error())) return std::unexpected(batch.error());
      if (!batch || !*batch) break;
      to = std::max(to, (*batch)->last_offset + 1);
    }
  }

  // Delete the old segments in that range, and then give the .swap files their final names.
  for (const auto& name : now) {
    const auto offset = offset_of_file(name);
    // Compaction does not change the producer state, so snapshots stay.
    if (name.ends_with(kSwapSuffix) || name.ends_with(kSnapshotSuffix)) continue;
    if (offset && *offset >= from && *offset < to) KZ_RETURN_IF_ERROR(drop(name));
  }

  for (const auto& name : now) {
    if (!name.ends_with(kSwapSuffix)) continue;
    const std::string final_name = name.substr(0, name.size() - kSwapSuffix.size());
    KZ_RETURN_IF_ERROR(fs.rename(dir + "/" + name, dir + "/" + final_name));
    names.erase(name);
    names.insert(final_name);
  }
  return names;
}

Status remove_segment(FileSystem& fs, const std::string& dir, Segment& segment) {
  KZ_RETURN_IF_ERROR(segment.remove_files());
  return remove_snapshot(fs, dir, segment.base());
}

// Removes the files of interrupted operations, reads the metadata files, opens and recovers the segments, finds the log
// end offset, and rebuilds the producer state.
class LogLoader {
 public:
  LogLoader(FileSystem& fs, const std::string& dir, const TopicPartition& tp, const LoadOptions& options)
      : fs_(fs),
        dir_(dir),
        options_(options),
        start_(std::max<Offset>(options.log_start_checkpoint, 0)),
        recovery_point_(std::max<Offset>(options.recovery_point, 0)),
        clean_(options.clean_shutdown) {
    out_.dir = dir;
    out_.tp = tp;
    out_.producers = log_state::ProducerStateTable(options.producer_expiration_ms);
    out_.producers.set_budget(options.producer_budget, partition_directory(tp));
  }

  Result<LogState> run() {
    KZ_TRY(names_, remove_temporary_files(fs_, dir_));
    // Check this before recovery deletes any snapshots. Only a log that had none may skip the producer replay.
    had_snapshots_ = std::ranges::any_of(names_, [](const auto& n) { return n.ends_with(kSnapshotSuffix); });
    for (const std::string& name : names_) out_.set_aside.add(name);

    KZ_RETURN_IF_ERROR(read_topic_id());
    KZ_RETURN_IF_ERROR(read_epochs());
    KZ_RETURN_IF_ERROR(open_segments());
    KZ_RETURN_IF_ERROR(compare_with_manifest());
    KZ_RETURN_IF_ERROR(keep_offset_range());
    if (epochs_corrupt_) KZ_RETURN_IF_ERROR(rebuild_epochs());

    read_roll_markers();
    KZ_RETURN_IF_ERROR(recover_segments());
    KZ_RETURN_IF_ERROR(find_end());
    KZ_RETURN_IF_ERROR(remove_obsolete_roll_markers());

    derive_offsets();
    KZ_RETURN_IF_ERROR(list_gaps());
    KZ_RETURN_IF_ERROR(load_producers());
    KZ_RETURN_IF_ERROR(list_segments());

    assert_invariants();
    return std::move(out_);
  }

 private:
  // These hold whatever the files contained. The constructors of the log's parts assert what they rely on.
  void assert_invariants() const {
    const Offset start = out_.log_start_offset;
    const Offset end = out_.log_end_offset;
    const Offset active_base = out_.segments.rbegin()->first;
    KZ_ASSERT(0 <= start && out_.segments.begin()->first <= start && start <= end && active_base <= end);
    KZ_ASSERT(start >= options_.log_start_checkpoint);  // deleted records do not return
    KZ_ASSERT(out_.recovery_point <= end);
    KZ_ASSERT(!out_.directory_synced || (out_.recovery_point == end && out_.roll_markers.empty()));
    KZ_ASSERT(out_.producers.end_offset() == end);
    KZ_ASSERT(out_.last_snapshot_offset == 0 || out_.last_snapshot_offset <= end);
    for (const auto& epoch : out_.epochs.entries()) KZ_ASSERT(start <= epoch.start_offset && epoch.start_offset <= end);
    for (const RollMarker& marker : out_.roll_markers)
      KZ_ASSERT(marker.base < active_base && out_.segments.at(marker.base)->size() == marker.bytes);
    for (const LogGap& gap : out_.gaps) KZ_ASSERT(gap.first < gap.end && out_.segments.contains(gap.end));
  }

  Status read_topic_id() {
    if (!names_.contains(kPartitionMetadataName)) return {};
    auto id = read_partition_metadata(fs_, dir_);
    if (id)
      out_.topic_id = *id;
    else if (!is_corruption(id.error()))
      return std::unexpected(id.error());
    else
      loader_log().warn("Ignoring {}/{}: {}", dir_, kPartitionMetadataName, id.error().what);
    return {};
  }

  Status read_epochs() {
    if (!names_.contains(kEpochCheckpointName)) return {};
    KZ_TRY(const std::string text, fs_.read_data_file(dir_ + "/" + kEpochCheckpointName));
    if (auto epochs = log_state::EpochCache::parse(text)) {
      out_.epochs = std::move(*epochs);
      epochs_on_disk_ = out_.epochs;
    } else {
      loader_log().warn("{}/{} is corrupt ({} in line {}); scanning the whole log to rebuild the leader epoch cache",
                        dir_, kEpochCheckpointName, epochs.error().what, epochs.error().detail);
      epochs_corrupt_ = true;
    }
    return {};
  }

  // Only reads the segments. A corrupt checkpoint says nothing about them, so it is no reason to truncate one.
  Status rebuild_epochs() {
    for (const auto& [base, segment] : out_.segments) {
      const auto assign = [this, from = base, end = offset_limit(*segment)](const BatchScan::Batch& batch) {
        if (batch.info.leader_epoch >= 0 && has_offsets_in(batch.info, from, end))
          out_.epochs.assign(batch.info.leader_epoch, batch.info.base_offset);
        return Status{};
      };
      KZ_RETURN_IF_ERROR(for_each_valid_batch(*segment, 0, assign));
    }
    return {};
  }

  // Opens the segments in offset order. A missing or corrupt index is rebuilt later, even below the recovery point.
  Status open_segments() {
    for (const auto& name : names_) {
      const auto base = offset_of_file(name);
      if (!base) continue;
      if (parse_segment_file_name(name, kLogSuffix)) {
        KZ_RETURN_IF_ERROR(open_segment(*base));
      } else if (name.ends_with(kLogSuffix)) {
        loader_log().warn("Ignoring {}/{}: the name of a segment is its base offset in 20 digits", dir_, name);
      } else if (name.ends_with(kIndexSuffix) || name.ends_with(kTimeIndexSuffix) || name.ends_with(kTxnIndexSuffix)) {
        if (names_.contains(segment_file_name(*base, kLogSuffix))) continue;
        loader_log().warn("Found an orphaned index file {}/{}, with no corresponding log file.", dir_, name);
        KZ_RETURN_IF_ERROR(remove_if_exists(fs_, dir_ + "/" + name));
      }
    }
    return {};
  }

  Status open_segment(Offset base) {
    KZ_TRY(auto segment, Segment::open(fs_, dir_, base));
    if (auto ok = segment->open_indexes(); !ok) {
      if (ok.error().code != Errc::kNotFound && !is_corruption(ok.error())) return std::unexpected(ok.error());
      if (clean_ || base < recovery_point_)
        loader_log().warn("The index of {} is missing or corrupt ({}); rebuilding it", segment->file().path(),
                          ok.error().what);
      corrupt_indexes_.insert(base);
    }
    out_.segments.emplace(base, std::move(segment));
    return {};
  }

  // Finds the listed segments that are missing or shorter, and those that have lost their transaction index.
  Status compare_with_manifest() {
    if (!names_.contains(kManifestName)) return {};
    KZ_TRY(const std::string text, fs_.read_data_file(dir_ + "/" + kManifestName));
    out_.manifest = parse_manifest(text);
    for (const auto& [base, listed] : out_.manifest) {
      const auto found = out_.segments.find(base);
      if (found == out_.segments.end()) {
        if (listed.bytes > 0 || base == out_.manifest.rbegin()->first) lost_.push_back(base);
      } else if (found->second->size() < listed.bytes) {
        lost_.push_back(base);
      } else if (found->second->txn_index().size() < listed.aborted_transactions) {
        if (corrupt_indexes_.insert(base).second && (clean_ || base < recovery_point_))
          loader_log().warn("The transaction index of {} is missing or incomplete; rebuilding it",
                            found->second->file().path());
      }
    }
    return {};
  }

  // Puts an empty segment at each end of the log that has lost one. The lost offsets then are a gap between two
  // segments: the log start offset does not pass them, and no new record reuses them.
  Status keep_offset_range() {
    if (lost_.empty()) return {};
    const auto add_empty = [this](Offset base) -> Status {
      KZ_TRY(auto segment, Segment::create(fs_, dir_, base, options_.now_ms));
      out_.segments.emplace(base, std::move(segment));
      created_segment_ = true;
      return {};
    };

    const Offset last = lost_.back();
    if (out_.segments.empty() || (out_.segments.rbegin()->first < last &&
                                  out_.segments.rbegin()->second->read_next_offset().value_or(0) <= last)) {
      Offset end = last;
      for (const Offset checkpointed : {options_.recovery_point, options_.high_watermark})
        if (checkpointed > end && checkpointed - last <= INT32_MAX) end = checkpointed;
      loader_log().error("{}/{} is missing. The log continues at offset {}, the highest that its checkpoints know",
                         dir_, segment_file_name(last, kLogSuffix), end);
      KZ_RETURN_IF_ERROR(add_empty(end));
    }

    const auto [first_base, first] = *out_.segments.begin();
    if (lost_.front() >= first_base || start_ >= first_base) return {};
    KZ_RETURN_IF_ERROR(add_empty(lost_.front()));
    // Retention dates an empty segment by its file, and must not wait for this one longer than for the next.
    std::ignore = fs_.set_modified(out_.segments.begin()->second->file().path(), first->largest_timestamp());
    return {};
  }

  Status list_gaps() {
    KZ_TRY(out_.gaps, proven_gaps(fs_, dir_, out_.segments, lost_, out_.log_start_offset));
    for (const LogGap& gap : find_gaps(fs_, dir_, out_.tp, out_.segments, ends_))
      if (std::ranges::count(out_.gaps, gap.end, &LogGap::end) == 0) out_.gaps.push_back(gap);
    std::ranges::sort(out_.gaps, {}, &LogGap::end);

    for (const LogGap& gap : out_.gaps) {
      if (gap.end <= out_.log_start_offset) continue;
      loader_log().warn("The log in {} has a gap from offset {} to {}; as a follower, this broker fetches it again{}",
                        dir_, gap.first, gap.end - 1,
                        gap.proven ? ". Until then, reads of it fail, and `kz status` names the remedies" : "");
    }
    return {};
  }

  // A lack of resources must not prevent the log from loading.
  Status replace_manifest(SegmentManifest wanted) {
    const Status stored = store_manifest(fs_, dir_, out_.manifest, std::move(wanted), out_.gaps);
    return stored || is_resource_exhausted(stored.error()) ? Status{} : stored;
  }

  Status list_segments() {
    if (out_.log_end_offset == 0 && out_.manifest.empty()) return {};  // most partitions of a large cluster are idle
    SegmentManifest wanted = manifest_of(out_.segments, out_.gaps, out_.manifest);
    if (wanted != out_.manifest && !out_.directory_synced) {
      if (const Status synced = fs_.sync_directory(dir_); !synced)
        return is_resource_exhausted(synced.error()) ? Status{} : synced;
    }
    return replace_manifest(std::move(wanted));
  }

  // A marker overrides the checkpointed recovery point, which may predate a truncation or the topic's creation.
  void read_roll_markers() {
    for (const auto& name : names_)
      if (const auto marker = RollMarker::parse(name)) out_.roll_markers.push_back(*marker);
    if (!clean_ && !out_.roll_markers.empty())
      recovery_point_ = std::min(recovery_point_, out_.roll_markers.front().base);
  }

  // The markers of inactive segments stay until the next flush, because a killed process has not synced them.
  Status remove_obsolete_roll_markers() {
    for (const RollMarker& marker : std::exchange(out_.roll_markers, {})) {
      const auto it = out_.segments.find(marker.base);
      const bool inactive = it != out_.segments.end() && std::next(it) != out_.segments.end();
      if (inactive && !options_.clean_shutdown && it->second->size() == marker.bytes)
        out_.roll_markers.push_back(marker);
      else
        KZ_RETURN_IF_ERROR(marker.remove(fs_, dir_));
    }
    return {};
  }

  // Returns whether records are missing after a segment whose valid batches end at `position` and offset `end`. `torn`
  // means that invalid bytes follow them. An offset gap before the next segment proves nothing, because compaction
  // leaves gaps too. The roll marker decides, since it has the segment's size at the roll; without one, only `torn`
  // does.
  bool lost_tail(Offset base, int64_t position, Offset end, bool torn) const {
    const auto next = out_.segments.upper_bound(base);
    if (next == out_.segments.end()) return false;
    if (planted_bugs.keep_torn_batch && torn) return true;
    if (end >= next->first) return false;
    if (planted_bugs.judge_gaps_by_policy && !options_.config.compact && next->first > options_.recovery_point)
      return true;
    const auto marker = std::ranges::find(out_.roll_markers, base, &RollMarker::base);
    return marker == out_.roll_markers.end() ? torn : position < marker->bytes;
  }

  // Stores the end of an inactive segment for find_gaps(). Returns false if the segment ends inside a batch. Recovery
  // turns that into a gap, which only an uncompacted log can notice and fill.
  bool read_end(Segment& segment) {
    if (segment.base() == out_.segments.rbegin()->first) return true;
    const Result<Offset> end = segment.read_next_offset();
    segment.offset_index().file().release_memory();
    segment.file().close();

    if (end && *end > offset_limit(segment)) {
      out_.overlapping_segments.push_back(segment.base());
      loader_log().error(
          "{} is corrupt: it ends at offset {}, which belongs to a later segment. If another replica is in sync, stop "
          "this broker and move {} away. Otherwise stop it and remove the segment's .index file",
          segment.file().path(), *end - 1, dir_);
    }

    if (options_.config.compact) return true;
    if (end) ends_[segment.base()] = *end;
    // After a corrupt header, the index may still lead to valid batches.
    return end || end.error().code != Errc::kTruncated;
  }

  // Returns whether the indexes of a flushed segment must be rebuilt, because its batches contradict them. The rebuild
  // would truncate a segment that is corrupt itself, so such a segment keeps its files, and its valid batches count for
  // retention.
  bool has_wrong_indexes(Segment& segment) {
    const Result<bool> match = segment.indexes_match();
    if (match ? *match : !is_corruption(match.error())) return false;

    int64_t intact_bytes = 0;
    Offset next = segment.base();
    const auto visit = [&](const BatchScan::Batch& batch) {
      const BatchInfo& info = batch.info;
      segment.raise_max_timestamp({info.max_timestamp, segment.fits(info.last_offset) ? info.last_offset : next});
      if (info.position == intact_bytes && has_offsets_in(info, next, offset_limit(segment))) {
        intact_bytes += info.size;
        next = info.last_offset + 1;
      }
      return Status{};
    };
    if (!for_each_valid_batch(segment, 0, visit)) return false;

    if (intact_bytes < segment.size()) {
      loader_log().warn("{} has an invalid batch at position {}; its indexes cannot be verified", segment.file().path(),
                        intact_bytes);
      return false;
    }
    loader_log().warn("The indexes of {} do not match its batches; rebuilding them", segment.file().path());
    return true;
  }

  // Returns the first offset that cannot be in `segment`.
  Offset offset_limit(const Segment& segment) const {
    const auto next = out_.segments.upper_bound(segment.base());
    const Offset indexable_end = saturating_add(segment.base(), Offset{INT32_MAX} + 1);
    return next == out_.segments.end() ? indexable_end : std::min(next->first, indexable_end);
  }

  // Recovers unflushed segments and those with a corrupt index or end. If an unflushed segment has lost records, all
  // later segments are deleted.
  Status recover_segments() {
    bool producers_ready = false;  // the producer state is at the end of the previous segment
    for (auto it = out_.segments.begin(); it != out_.segments.end(); ++it) {
      const bool last = std::next(it) == out_.segments.end();
      const Offset next_base = last ? INT64_MAX : std::next(it)->first;
      const bool unflushed = !clean_ && (last || next_base > recovery_point_);

      // A flushed segment is trusted if its indexes match it and it ends with a whole batch.
      const auto is_trusted = [&] { return !unflushed && !corrupt_indexes_.contains(it->first); };
      if (is_trusted() && has_wrong_indexes(*it->second)) corrupt_indexes_.insert(it->first);
      if (is_trusted() && read_end(*it->second)) {
        producers_ready = false;
        continue;
      }

      // Scan the segment. That rebuilds its transaction index, which needs the producer state at its base offset.
      if (unflushed && it->second->size() > 0)
        loader_log().info("Recovering unflushed segment {} of {}", it->first, partition_directory(out_.tp));
      if (!producers_ready) KZ_RETURN_IF_ERROR(replay_until(it->first));
      const auto before_truncation = [&](int64_t position, Offset end, bool torn) {
        return remove_tail(it->first, position, lost_tail(it->first, position, end, torn));
      };
      KZ_TRY(const int64_t truncated_bytes, unflushed
                                                ? recover_segment(*it->second, offset_limit(*it->second), options_,
                                                                  out_.epochs, out_.producers, before_truncation)
                                                : rebuild_flushed_segment(*it->second));
      producers_ready = true;

      // A power failure can also shorten a segment to a batch boundary, where the scan finds nothing invalid.
      if (unflushed && lost_tail(it->first, it->second->size(), out_.producers.end_offset(), false)) {
        loader_log().warn("Segment {} of {} has lost its records from offset {} on", it->first,
                          partition_directory(out_.tp), out_.producers.end_offset());
        KZ_RETURN_IF_ERROR(remove_tail(it->first, it->second->size(), true));
      }

      if (truncated_bytes > 0)
        loader_log().warn("Corruption found in segment {} of {}, truncated to offset {}", it->first,
                          partition_directory(out_.tp), out_.producers.end_offset());
      const bool leaves_gap = truncated_bytes > 0 && !unflushed && !last && out_.producers.end_offset() < next_base;
      if (leaves_gap) {
        loader_log().error(
            "The log in {} now has a gap from offset {} to {}, where its records were corrupt. In a compacted topic, "
            "replication may not fill it: if another replica is in sync, stop this broker, move that directory away "
            "and start the broker again",
            dir_, out_.producers.end_offset(), next_base - 1);
      }
      read_end(*it->second);
    }
    return {};
  }

  // Sets aside the valid batches after `position` in the segment at `base`, which the caller truncates. With
  // `later_segments`, also sets aside and deletes the segments after it. That must be durable before the segment is
  // truncated; otherwise the next startup could mistake the gap for a result of compaction.
  Status remove_tail(Offset base, int64_t position, bool later_segments) {
    std::vector<std::shared_ptr<Segment>> segments;
    for (const auto& [offset, segment] : out_.segments)
      if (offset == base || (offset > base && later_segments)) segments.push_back(segment);
    KZ_TRY(const std::string saved, set_aside_segments(fs_, dir_, SetAsideKind::kRecoveryTail, segments, position));
    if (!saved.empty()) {
      out_.set_aside.add(saved.substr(saved.rfind('/') + 1));
      loader_log().error(
          "Recovery removes valid batches that follow missing or corrupt data. Unless another replica has them, "
          "restore them with `kz set-aside {} --replay -b HOST:PORT`",
          shell_quote_for_display(saved));
    }

    if (!later_segments) return {};
    KZ_RETURN_IF_ERROR(replace_manifest({out_.manifest.begin(), out_.manifest.lower_bound(base)}));
    while (out_.segments.rbegin()->first > base) {  // from the end, so that a crash cannot leave a gap
      Segment& last = *out_.segments.rbegin()->second;
      loader_log().warn("Deleting segment {} because an earlier segment was truncated", last.file().path());
      KZ_RETURN_IF_ERROR(remove_segment(fs_, dir_, last));
      out_.segments.erase(std::prev(out_.segments.end()));
    }
    return sync_if_possible(fs_, dir_);
  }

  Result<int64_t> recover_keeping_later_segments(Segment& segment) {
    const auto save = [&](int64_t position, Offset, bool) { return remove_tail(segment.base(), position, false); };
    return recover_segment(segment, offset_limit(segment), options_, out_.epochs, out_.producers, save);
  }

  // Rebuilds the indexes of a flushed segment. The next startup would trust half-written indexes and miss aborted
  // transactions, so the offset index has a temporary name until all indexes are complete.
  Result<int64_t> rebuild_flushed_segment(Segment& segment) {
    KZ_RETURN_IF_ERROR(segment.begin_index_rebuild());
    KZ_TRY(const int64_t truncated_bytes, recover_keeping_later_segments(segment));
    const Status done = segment.finish_index_rebuild();
    if (!done && !is_resource_exhausted(done.error())) return std::unexpected(done.error());
    return truncated_bytes;
  }

  // Rebuilds the producer state as of `end`, which is the base offset of a segment.
  Status replay_until(Offset end) {
    KZ_RETURN_IF_ERROR(rebuild_producers(fs_, dir_, out_.segments, std::max(start_, out_.segments.begin()->first), end,
                                         out_.producers));
    return {};
  }

  Status find_end() {
    if (!out_.segments.empty()) {
      KZ_TRY(out_.log_end_offset, end_of(*out_.segments.rbegin()->second));
      if (out_.log_end_offset >= start_) return {};

      loader_log().warn("Deleting all segments of {} because its end {} is smaller than its start {}",
                        partition_directory(out_.tp), out_.log_end_offset, start_);
      KZ_RETURN_IF_ERROR(replace_manifest({}));
      for (const auto& [base, segment] : out_.segments) KZ_RETURN_IF_ERROR(remove_segment(fs_, dir_, *segment));
      KZ_RETURN_IF_ERROR(
          sync_if_possible(fs_, dir_));  // the next checkpoint omits the log start offset that hides them
      out_.segments.clear();
      out_.epochs.clear();
    }

    // A log needs a segment, so an empty one is created at the log start offset.
    KZ_TRY(auto segment, Segment::create(fs_, dir_, start_, options_.now_ms, preallocation_of(options_.config)));
    out_.segments.emplace(start_, std::move(segment));
    created_segment_ = true;
    out_.log_end_offset = start_;
    out_.producers.clear(start_);
    return {};
  }

  // Returns the end offset of the last segment. If its tail is corrupt, recovers it even after a clean shutdown.
  Result<Offset> end_of(Segment& last) {
    auto end = last.read_next_offset();
    // The end offset is plausible if it is above the last index entry, which new batches must follow, and within the
    // segment's offset range.
    const bool possible =
        end && (last.size() == 0 || (*end > last.offset_index().last_offset() && last.fits(*end - 1)));
    if (end ? possible : !is_corruption(end.error())) return end;

    loader_log().warn("The end of {} is corrupt; recovering the segment", last.file().path());
    clean_ = false;
    KZ_RETURN_IF_ERROR(replay_until(last.base()));
    KZ_RETURN_IF_ERROR(recover_keeping_later_segments(last));
    return last.read_next_offset();
  }

  // Derives the recovery point and the log start offset, and trims the leader epoch cache to the log's range.
  void derive_offsets() {
    KZ_ASSERT(!out_.segments.empty());
    // A recovery point beyond the end predates a truncation, and says nothing about the records written since.
    if (recovery_point_ > out_.log_end_offset) recovery_point_ = out_.segments.rbegin()->first;
    out_.recovery_point = clean_ ? out_.log_end_offset : recovery_point_;
    out_.log_start_offset = std::max(start_, out_.segments.begin()->first);
    out_.epochs.truncate_from_end(out_.log_end_offset);
    out_.epochs.truncate_from_start(out_.log_start_offset);
    epochs_on_disk_.truncate_from_end(out_.log_end_offset);  // epochs without records may stay in the file
    out_.epochs_changed = epochs_corrupt_ || out_.epochs.entries() != epochs_on_disk_.entries();
    out_.directory_synced = options_.clean_shutdown && clean_ && corrupt_indexes_.empty() && !created_segment_;
  }

  Status load_producers() {
    // Delete snapshots that match no segment, except the newest, which a clean shutdown writes at the log end offset.
    if (had_snapshots_) {
      KZ_TRY(auto snapshots, list_snapshots(fs_, dir_));
      for (size_t i = 0; i + 1 < snapshots.size(); ++i)
        if (!out_.segments.contains(snapshots[i])) KZ_RETURN_IF_ERROR(remove_snapshot(fs_, dir_, snapshots[i]));
    }

    if (!had_snapshots_ && clean_) {
      // Either no idempotent producer wrote here, or the log predates snapshots. Like Kafka, skip the full scan.
      out_.producers.clear(out_.log_end_offset);
      out_.last_snapshot_offset = 0;
    } else {
      KZ_TRY(const Offset used,
             rebuild_producers(fs_, dir_, out_.segments, out_.log_start_offset, out_.log_end_offset, out_.producers));
      out_.last_snapshot_offset = used > out_.log_start_offset ? used : 0;
    }

    // After a recovery, write a snapshot, so that another crash does not repeat the replay.
    if (!clean_ && out_.log_end_offset > out_.last_snapshot_offset && !out_.producers.empty()) {
      if (auto ok =
              write_snapshot(fs_, dir_, out_.log_end_offset, out_.producers.encode_snapshot(), SnapshotSync::kSkip);
          ok)
        out_.last_snapshot_offset = out_.log_end_offset;
      else if (!is_resource_exhausted(ok.error()))
        return std::unexpected(ok.error());
    }
    return {};
  }

  FileSystem& fs_;
  const std::string& dir_;
  const LoadOptions& options_;
  const Offset start_;
  Offset recovery_point_;
  bool clean_;  // the files can be trusted without recovery
  LogState out_;
  std::set<std::string> names_;       // file names in the directory
  std::set<Offset> corrupt_indexes_;  // segments without a usable index
  std::vector<Offset> lost_;          // the listed segments that are missing or shorter, oldest first
  std::map<Offset, Offset> ends_;     // see read_end()
  log_state::EpochCache epochs_on_disk_;
  bool epochs_corrupt_ = false;
  bool had_snapshots_ = false;
  bool created_segment_ = false;  // loading created a new, empty segment
};

}  // namespace

Result<LogState> create_log(FileSystem& fs, const std::string& dir, const TopicPartition& tp, int64_t now_ms,
                            int64_t producer_expiration_ms, int64_t preallocate_bytes) {
  KZ_RETURN_IF_ERROR(fs.create_directories(dir));
  LogState out;
  out.dir = dir;
  out.tp = tp;
  KZ_TRY(auto segment, Segment::create(fs, dir, 0, now_ms, preallocate_bytes));
  out.segments.emplace(0, std::move(segment));
  out.producers = log_state::ProducerStateTable(producer_expiration_ms);
  out.created = true;
  return out;
}

Result<LogState> load_log(FileSystem& fs, const std::string& dir, const TopicPartition& tp,
                          const LoadOptions& options) {
  return LogLoader(fs, dir, tp, options).run();
}

}  // namespace kz::storage
