#include "core/admin/browse/record_scan.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <cstdlib>
#include <deque>
#include <functional>
#include <ranges>
#include <set>

#include "core/admin/browse/chunk_scan.h"
#include "core/admin/browse/partition_scan.h"
#include "core/admin/browse/topic_offsets.h"
#include "core/admin/partition_fetcher.h"
#include "core/admin/retries.h"
#include "core/admin/run_all.h"
#include "core/base/saturating_add.h"

namespace kz::admin {
namespace {

constexpr Offset kUnknownEnd = INT64_MAX;  // as a position, it moves to the end of the log
constexpr Duration kScanRetryBackoff = ms(100);
constexpr Duration kBusyPollInterval = ms(20);
constexpr Duration kIdlePollInterval = ms(200);
constexpr Duration kNewPartitionsInterval = ms(5000);
constexpr Duration kYieldInterval = ms(10);
constexpr Duration kLeftOutInterval = ms(1000);
// Larger fetches save round trips, but take more memory and do not stay in the processor's cache.
constexpr Duration kQuickFetchTime = ms(3);
constexpr int32_t kQuickFetchBytesMax = 1 << 20;
// Most scans end after a page. One that has read this much will probably need its next fetch.
constexpr int64_t kReadAheadAfterBytes = 1 << 20;
// Offset lookups that take this long have probably waited for a failover, which makes the scan's metadata stale.
constexpr Duration kSlowLookupTime = ms(500);
// A broker that is starting does not know any topic yet. After this time the topic counts as deleted.
constexpr Duration kUnknownTopicGrace = ms(5000);

// Restores a heap with the lowest key first, after that key has grown. std::pop_heap and std::push_heap take twice as
// long.
template <class Entry>
void sift_down(std::vector<Entry>& heap) {
  const Entry moved = heap.front();
  size_t at = 0;
  for (size_t child = 1; child < heap.size(); at = child, child = 2 * at + 1) {
    if (child + 1 < heap.size()) child += heap[child + 1].first < heap[child].first;
    if (moved.first < heap[child].first) break;
    heap[at] = heap[child];
  }
  heap[at] = moved;
}

}  // namespace

class RecordScan::Impl {
 public:
  Impl(Client& client, ScanOptions options, Topics metadata)
      : client_(client),
        options_(std::move(options)),
        fetcher_(client, std::move(metadata), options_.selection.read_committed),
        partitions_checked_(client.now().mono),
        opened_ms_(client.now().wall_ms) {}

  Task<AdminResult<void>> find_ranges();
  Task<AdminResult<ScannedRecords>> next(RecordLimits limits);

 private:
  friend class RecordScan;

  struct Memory {
    size_t decoded_bytes = 0, undecoded_bytes = 0;
  };
  Memory memory() const;
  bool forward() const { return options_.direction == Direction::kForward; }
  bool at_stop() const { return std::ranges::all_of(partitions_, &PartitionScan::done); }
  const client::Partitions& topic_partitions() const {
    return fetcher_.metadata().at(options_.selection.topic).partitions;
  }
  __extension__ typedef __int128 MergeKey;  // compares without a branch
  MergeKey merge_key(const PartitionScan& partition) const;
  Task<AdminResult<OffsetsByPartition>> look_up(std::vector<TopicPartition> partitions, int64_t timestamp,
                                                bool read_committed);
  Task<AdminResult<OffsetsByPartition>> resolve(LogPosition position, std::vector<TopicPartition> partitions,
                                                const OffsetsByPartition& first, const OffsetsByPartition& end);
  Offset unresolved_start(int32_t partition) const;
  ScannedRecords take(RecordLimits limits);
  void add_new_partitions();
  Task<void> resume_left_out();
  std::vector<PartitionScan*> plan_round(bool poll);
  Task<AdminResult<void>> fetch_round();
  FetchTarget limited(FetchTarget target) const;
  using Chunks = std::deque<std::pair<PartitionScan*, client::FetchedChunk>>;
  void read_ahead(const Chunks& fetched);
  Task<AdminResult<void>> fill_all(Chunks chunks, const PartitionScan* blocking);
  Task<AdminResult<void>> fill_each(Chunks& chunks, const PartitionScan* blocking, Memory& used);
  Task<AdminResult<void>> fill(PartitionScan& partition, client::FetchedChunk chunk, bool blocks_merge, Memory& used);
  Task<AdminResult<void>> decode(PartitionScan& partition, client::FetchedChunk chunk);
  Task<AdminResult<bool>> skip_expired(std::vector<PartitionScan*> partitions);
  Task<AdminResult<void>> back_off(TopicPartition tp, kafka::ErrorCode code);

  Client& client_;
  ScanOptions options_;
  PartitionFetcher fetcher_;
  const std::shared_ptr<const RecordSelection> selection_ = std::make_shared<RecordSelection>(options_.selection);
  std::vector<std::unique_ptr<client::RecordReader>> readers_;  // of previous chunks
  std::deque<PartitionScan> partitions_;
  std::map<int32_t, AdminError> left_out_;
  OffsetsByPartition left_out_start_, left_out_cursor_;
  std::set<std::string> oversized_;  // see ScanProgress::left_out
  size_t last_taken_ = 0;            // a little more than the records of the last result
  bool opened_ = false;
  ScanProgress progress_;
  bool started_inside_log_ = false;
  bool idle_ = false;  // the last poll found no new offsets
  TimePoint partitions_checked_;
  TimePoint left_out_checked_;
  TimePoint yield_at_;                      // decoding returns to the executor when this has passed
  int64_t opened_ms_;                       // since the Unix epoch
  std::optional<Retries> retries_;          // from the first failed round until one succeeds
  std::optional<TimePoint> unknown_since_;  // since when the failed rounds have not found the topic
};

// The merge takes the lowest key first. A partition about which nothing is known could have the next record.
RecordScan::Impl::MergeKey RecordScan::Impl::merge_key(const PartitionScan& partition) const {
  const std::optional<int64_t> time = partition.timestamp();
  const int32_t index = partition.partition().partition;
  const int64_t rank = forward() ? index : INT32_MAX - index;
  if (!time) return MergeKey{INT64_MIN} << 64 | rank;
  return MergeKey{forward() ? *time : ~*time} << 64 | (rank + (int64_t{1} << 32));
}

Task<AdminResult<OffsetsByPartition>> RecordScan::Impl::look_up(std::vector<TopicPartition> partitions,
                                                                int64_t timestamp, bool read_committed) {
  std::erase_if(partitions, [&](const TopicPartition& tp) { return left_out_.contains(tp.partition); });
  ListOffsetsOptions lookup{partitions, timestamp, fetcher_.metadata(), read_committed};
  if (opened_ || !options_.skip_unavailable) co_return co_await require_offsets(client_, std::move(lookup));
  const ByPartition<int64_t> found = co_await list_offsets(client_, std::move(lookup));
  OffsetsByPartition offsets;
  for (const TopicPartition& tp : partitions) {
    const auto result = found.find(tp);
    if (result == found.end()) co_return std::unexpected(AdminError::no_such_partition(tp));
    if (result->second) {
      offsets.emplace(tp.partition, *result->second);
    } else {
      left_out_.emplace(tp.partition, read_error(tp, result->second.error()));
    }
  }
  for (const auto& [partition, error] : left_out_) {
    if (offsets.empty() && error.kafka_error != kafka::ErrorCode::kLeaderNotAvailable) co_return std::unexpected(error);
  }
  co_return std::move(offsets);
}

Task<AdminResult<OffsetsByPartition>> RecordScan::Impl::resolve(LogPosition position,
                                                                std::vector<TopicPartition> partitions,
                                                                const OffsetsByPartition& first,
                                                                const OffsetsByPartition& end) {
  using enum LogPosition::Kind;
  if (position.kind == kTime) {
    const int64_t timestamp = std::max<int64_t>(position.value, 0);  // negative values have special meanings
    KZ_CO_TRY(position.offsets, co_await look_up(std::move(partitions), timestamp, options_.selection.read_committed));
  }
  OffsetsByPartition offsets;
  for (const auto& entry : end) {
    Offset wanted = position.kind == kOffset ? position.value : position.offsets[entry.first];
    if (position.kind == kEnd || (position.kind == kTime && wanted < 0)) wanted = entry.second;
    offsets[entry.first] = std::max(first.at(entry.first), std::min(wanted, entry.second));
  }
  co_return std::move(offsets);
}

// Where a partition starts whose offsets cannot be looked up. For a time, the result errs toward more records.
Offset RecordScan::Impl::unresolved_start(int32_t partition) const {
  using enum LogPosition::Kind;
  const LogPosition start = options_.start.value_or(forward() ? LogPosition::beginning() : LogPosition::end());
  if (start.kind == kOffsets) return start.offsets.contains(partition) ? start.offsets.at(partition) : 0;
  if (start.kind == kOffset) return start.value;
  return start.kind == kEnd || (start.kind == kTime && !forward()) ? kUnknownEnd : 0;
}

Task<AdminResult<void>> RecordScan::Impl::find_ranges() {
  const RecordSelection& selection = options_.selection;
  const std::set<int32_t> selected(selection.partitions.begin(), selection.partitions.end());
  std::vector<TopicPartition> all;
  for (const auto& entry : topic_partitions()) {
    if (selected.empty() || selected.contains(entry.first)) all.push_back({selection.topic, entry.first});
  }
  const TimePoint began = client_.now().mono;
  // The high watermark is requested first, so that records that arrive meanwhile do not count as held back.
  std::vector<Task<AdminResult<OffsetsByPartition>>> lookups;
  lookups.push_back(look_up(all, offset_spec::kEarliest, false));
  lookups.push_back(look_up(all, offset_spec::kLatest, false));
  if (selection.read_committed) lookups.push_back(look_up(all, offset_spec::kLatest, true));
  std::vector<AdminResult<OffsetsByPartition>> found = co_await run_all(client_, std::move(lookups));
  for (AdminResult<OffsetsByPartition>& offsets : found) {
    KZ_CO_RETURN_IF_ERROR(offsets);
    std::erase_if(*offsets, [this](const auto& entry) { return left_out_.contains(entry.first); });
  }
  const OffsetsByPartition &first = *found[0], &high_watermarks = *found[1], &end = *found.back();
  LogPosition from = options_.start.value_or(forward() ? LogPosition::beginning() : LogPosition::end());
  LogPosition to = options_.stop.value_or(forward() ? LogPosition::end() : LogPosition::beginning());
  KZ_CO_TRY(const OffsetsByPartition start, co_await resolve(std::move(from), all, first, end));
  KZ_CO_TRY(const OffsetsByPartition stop, co_await resolve(std::move(to), all, first, end));
  if (client_.now().mono - began >= kSlowLookupTime) fetcher_.invalidate(selection.topic);
  for (const TopicPartition& tp : all) {
    const int32_t p = tp.partition;
    if (left_out_.contains(p)) {
      left_out_start_[p] = left_out_cursor_[p] = unresolved_start(p);
      continue;
    }
    partitions_.emplace_back(tp, options_.direction, start.at(p), stop.at(p), options_.buffer_bytes / all.size());
    // 0 stands for the beginning.
    if (const Offset wanted = unresolved_start(p); forward() && wanted > 0 && wanted < first.at(p))
      progress_.offsets_expired += first.at(p) - wanted;
    started_inside_log_ |= forward() ? start.at(p) > first.at(p) : start.at(p) < end.at(p);
    progress_.offsets_held += std::max<int64_t>(high_watermarks.at(p) - end.at(p), 0);
  }
  opened_ = true;
  co_return AdminResult<void>();
}

// Merges the buffered records, up to the point where a partition must be fetched first.
ScannedRecords RecordScan::Impl::take(RecordLimits limits) {
  using Entry = std::pair<MergeKey, PartitionScan*>;
  std::vector<Entry> heap;
  for (PartitionScan& partition : partitions_) {
    if (!partition.done()) heap.emplace_back(merge_key(partition), &partition);
  }
  std::ranges::make_heap(heap, std::greater(), &Entry::first);
  ScannedRecords out;
  const auto can_take = [&] {
    return !heap.empty() && heap.front().second->has_record() && out.records.size() < limits.records &&
           out.bytes < limits.bytes;
  };
  if (!can_take()) return out;
  out.records.reserve(std::min(limits.records, last_taken_));
  while (can_take()) {
    auto& [key, partition] = heap.front();
    partition->take(out);
    if (partition->done()) {
      heap.front() = heap.back();
      heap.pop_back();
    } else if (heap.size() > 1) {
      key = merge_key(*partition);
    }
    if (heap.size() > 1) sift_down(heap);
  }
  for (const Entry& entry : heap) entry.second->share_batch(out);
  last_taken_ = out.records.size() + out.records.size() / 8;
  return out;
}

Task<AdminResult<ScannedRecords>> RecordScan::Impl::next(RecordLimits limits) {
  co_await client_.sleep(Duration::zero());  // a caller's loop must not keep the executor busy
  ScannedRecords taken = take(limits);
  if (!taken.records.empty() || (at_stop() && !options_.follow)) co_return std::move(taken);
  KZ_CO_RETURN_IF_ERROR(co_await fetch_round());
  co_return take(limits);
}

void RecordScan::Impl::add_new_partitions() {
  if (!options_.selection.partitions.empty()) return;
  const size_t count = topic_partitions().size();
  for (size_t next = partitions_.size() + left_out_.size(); next < count; ++next) {
    const TopicPartition tp{options_.selection.topic, static_cast<int32_t>(next)};
    partitions_.emplace_back(tp, Direction::kForward, 0, 0, options_.buffer_bytes / count);
  }
  if (client_.now().mono - partitions_checked_ < kNewPartitionsInterval) return;
  partitions_checked_ = client_.now().mono;
  fetcher_.invalidate(options_.selection.topic);
}

// A partition whose end was unknown when the scan was opened starts at that time instead.
Task<void> RecordScan::Impl::resume_left_out() {
  if (left_out_.empty() || client_.now().mono - left_out_checked_ < kLeftOutInterval) co_return;
  left_out_checked_ = client_.now().mono;
  const bool from_time = options_.start && options_.start->kind == LogPosition::Kind::kTime;
  const int64_t time = from_time ? std::max<int64_t>(options_.start->value, 0) : opened_ms_;
  std::vector<TopicPartition> waiting;
  for (const auto& entry : left_out_) waiting.push_back({options_.selection.topic, entry.first});
  ListOffsetsOptions end_lookup{waiting, offset_spec::kLatest, {}, options_.selection.read_committed};
  ListOffsetsOptions start_lookup{waiting, time, {}, options_.selection.read_committed};
  const ByPartition<int64_t> ends = co_await list_offsets(client_, std::move(end_lookup));
  ListOffsetsOptions log_start_lookup{waiting, offset_spec::kEarliest};
  const ByPartition<int64_t> log_starts = co_await list_offsets(client_, std::move(log_start_lookup));
  const ByPartition<int64_t> starts = co_await list_offsets(client_, std::move(start_lookup));
  const size_t buffer_bytes = options_.buffer_bytes / (partitions_.size() + left_out_.size());
  for (const auto& [tp, first] : starts) {
    const auto log_start = log_starts.find(tp), end = ends.find(tp);
    if (!first || end == ends.end() || !end->second || log_start == log_starts.end() || !log_start->second) continue;
    const Offset known = left_out_cursor_.at(tp.partition), at_time = *first < 0 ? *end->second : *first;
    const Offset from =
        from_time || known == kUnknownEnd ? at_time : std::max(*log_start->second, std::min(known, *end->second));
    left_out_.erase(tp.partition);
    left_out_start_.erase(tp.partition);
    left_out_cursor_.erase(tp.partition);
    partitions_.emplace_back(tp, Direction::kForward, from, from, buffer_bytes);
    fetcher_.invalidate(tp.topic);
  }
}

// Returns the partitions to fetch in merge order, so the merge waits for the first one.
std::vector<PartitionScan*> RecordScan::Impl::plan_round(bool poll) {
  std::vector<PartitionScan*> wanted;
  // The buffers start with equal shares of ScanOptions::buffer_bytes. Busy partitions get another half of it, and the
  // shares of those that are done.
  size_t spare_bytes = options_.buffer_bytes + options_.buffer_bytes / 2;
  for (PartitionScan& partition : partitions_) {
    if (!partition.done()) spare_bytes -= std::min(spare_bytes, partition.buffer_bytes());
    if (poll || partition.needs_fetch()) wanted.push_back(&partition);
  }
  if (wanted.empty()) return wanted;
  std::ranges::sort(wanted, {}, [this](const PartitionScan* partition) { return merge_key(*partition); });
  PartitionScan* const blocking = wanted.front();
  blocking->grow_buffer(spare_bytes);
  std::erase_if(wanted, [&](const PartitionScan* p) { return p->deferred() && p != blocking; });
  return wanted;
}

Task<AdminResult<void>> RecordScan::Impl::fetch_round() {
  // A following scan works in passes, so that a busy partition cannot hide the new records of the others.
  const bool poll = at_stop();
  if (poll) {
    const Duration interval = idle_ ? kIdlePollInterval : kBusyPollInterval;
    co_await client_.sleep(interval);
    add_new_partitions();
    co_await resume_left_out();
    if (partitions_.empty()) co_return AdminResult<void>();
  }
  std::vector<PartitionScan*> wanted = plan_round(poll);
  if (wanted.empty()) co_return AdminResult<void>();
  const PartitionScan* const blocking = wanted.front();
  const bool has_bytes = blocking->undecoded().has_value();
  std::erase_if(wanted, [&](const PartitionScan* p) { return p->undecoded().has_value() != has_bytes; });
  Chunks chunks;
  if (has_bytes) {
    for (PartitionScan* partition : wanted) {
      partition->next_fetch();
      chunks.emplace_back(partition, *partition->undecoded());
    }
    co_return co_await fill_all(std::move(chunks), blocking);
  }
  std::vector<FetchTarget> targets;
  for (PartitionScan* partition : wanted) targets.push_back(limited(partition->next_fetch()));
  KZ_CO_TRY(std::vector<FetchOutcome> outcomes, co_await fetcher_.fetch(std::move(targets), options_.buffer_bytes));

  std::optional<std::pair<TopicPartition, kafka::ErrorCode>> failure;
  std::vector<PartitionScan*> out_of_range;
  if (poll) {
    idle_ = true;
    progress_.offsets_held = 0;
    for (const FetchOutcome& outcome : outcomes) progress_.offsets_held += outcome.held;
  }
  for (size_t i = 0; i < wanted.size(); ++i) {
    PartitionScan& partition = *wanted[i];
    FetchOutcome& outcome = outcomes[i];
    if (outcome.error == kafka::ErrorCode::kOffsetOutOfRange) {
      out_of_range.push_back(&partition);
      continue;
    }
    if (outcome.error != kafka::ErrorCode::kNone) {
      if (!kafka::error_retriable(outcome.error)) {
        co_return std::unexpected(read_error(partition.partition(), AdminError::of(outcome.error)));
      }
      // A partition that only reads ahead does not hold up the merge yet.
      if (!partition.has_record()) failure.emplace(partition.partition(), outcome.error);
      continue;
    }
    if (poll) partition.extend(outcome.end);
    if (partition.done()) continue;
    idle_ = false;
    if (&partition == blocking && outcome.chunk.next == outcome.chunk.from && outcome.end >= 0) {
      // The high watermark of a new leader may still be behind.
      failure.emplace(partition.partition(), kafka::ErrorCode::kOffsetNotAvailable);
    }
    chunks.emplace_back(&partition, std::move(outcome.chunk));
  }
  if (forward() && progress_.bytes_scanned >= kReadAheadAfterBytes) read_ahead(chunks);
  KZ_CO_RETURN_IF_ERROR(co_await fill_all(std::move(chunks), blocking));
  if (!out_of_range.empty()) {
    const TopicPartition tp = out_of_range.front()->partition();
    KZ_CO_TRY(const bool skipped, co_await skip_expired(std::move(out_of_range)));
    if (!skipped) {
      co_return std::unexpected(read_error(
          tp, AdminError::of(kafka::ErrorCode::kOffsetOutOfRange, "the log was truncated or the topic was recreated")));
    }
  }
  if (failure) co_return co_await back_off(failure->first, failure->second);
  retries_.reset();
  co_return AdminResult<void>();
}

FetchTarget RecordScan::Impl::limited(FetchTarget target) const {
  if (fetcher_.round_trip_time() < kQuickFetchTime) target.max_bytes = std::min(target.max_bytes, kQuickFetchBytesMax);
  return target;
}

void RecordScan::Impl::read_ahead(const Chunks& fetched) {
  std::vector<FetchTarget> targets;
  for (const auto& [partition, chunk] : fetched) {
    FetchTarget target = limited(partition->next_fetch());
    target.offset = chunk.next;
    if (partition->wants(target.offset)) targets.push_back(std::move(target));
  }
  fetcher_.read_ahead(std::move(targets), options_.buffer_bytes);
}

Task<AdminResult<void>> RecordScan::Impl::fill_all(Chunks chunks, const PartitionScan* blocking) {
  Memory used = memory();
  const size_t workers = std::min(selection_->workers, chunks.size());
  if (workers <= 1) co_return co_await fill_each(chunks, blocking, used);
  std::vector<Task<AdminResult<void>>> tasks;
  while (tasks.size() < workers) tasks.push_back(fill_each(chunks, blocking, used));
  const std::vector<AdminResult<void>> results = co_await run_all(client_, std::move(tasks));
  for (const AdminResult<void>& result : results) KZ_CO_RETURN_IF_ERROR(result);
  co_return AdminResult<void>();
}

// Takes from `chunks` until none is left.
Task<AdminResult<void>> RecordScan::Impl::fill_each(Chunks& chunks, const PartitionScan* blocking, Memory& used) {
  while (!chunks.empty()) {
    Chunks::value_type next = std::move(chunks.front());
    chunks.pop_front();
    KZ_CO_RETURN_IF_ERROR(co_await fill(*next.first, std::move(next.second), next.first == blocking, used));
  }
  co_return AdminResult<void>();
}

RecordScan::Impl::Memory RecordScan::Impl::memory() const {
  Memory used;
  for (const PartitionScan& partition : partitions_) {
    used.decoded_bytes += partition.buffered_bytes();
    used.undecoded_bytes += partition.undecoded_bytes();
  }
  return used;
}

// Decodes the chunk and updates `used`. Records and batches that exceed the shares of many partitions do not all fit,
// so some are fetched again when the merge needs them.
Task<AdminResult<void>> RecordScan::Impl::fill(PartitionScan& partition, client::FetchedChunk chunk, bool blocks_merge,
                                               Memory& used) {
  const bool needed_now = blocks_merge && partition.deferred();
  used.decoded_bytes -= partition.buffered_bytes();
  used.undecoded_bytes -= partition.undecoded_bytes();
  KZ_CO_RETURN_IF_ERROR(co_await decode(partition, std::move(chunk)));
  const size_t bytes_max = 2 * options_.buffer_bytes;
  if (!needed_now && used.decoded_bytes + partition.buffered_bytes() > bytes_max) partition.defer_oversized_record();
  if (used.undecoded_bytes > 0 && used.undecoded_bytes + partition.undecoded_bytes() > bytes_max)
    partition.drop_undecoded();
  used.decoded_bytes += partition.buffered_bytes();
  used.undecoded_bytes += partition.undecoded_bytes();
  co_return AdminResult<void>();
}

Task<AdminResult<void>> RecordScan::Impl::decode(PartitionScan& partition, client::FetchedChunk chunk) {
  if (chunk.records.empty()) {
    partition.finish_fetch(chunk);
    co_return AdminResult<void>();
  }
  if (readers_.empty()) readers_.emplace_back();
  const auto scan = std::make_shared<ChunkScan>(selection_, partition, std::move(chunk), std::move(readers_.back()));
  readers_.pop_back();
  const std::function<void()> slice = [scan, &clock = client_.calls().client().executor()] { scan->run_slice(clock); };
  while (!scan->result) {
    if (scan->copy) {
      co_await selection_->run_slice(slice);
    } else {
      if (const TimePoint now = client_.calls().client().executor().clock(); now >= yield_at_) {
        yield_at_ = now + kYieldInterval;
        co_await client_.sleep(Duration::zero());
      }
      slice();
    }
  }
  if (scan->copy) partition = std::move(*scan->copy);
  readers_.push_back(std::move(scan->reader));
  progress_.records_scanned += scan->records_scanned;
  progress_.bytes_scanned += scan->bytes_scanned;
  for (const std::string& note : scan->oversized) {
    if (oversized_.size() < kLeftOutNamedMax) oversized_.insert(note);
  }
  co_return *scan->result;
}

// Returns whether retention explains why the partitions were out of range.
Task<AdminResult<bool>> RecordScan::Impl::skip_expired(std::vector<PartitionScan*> partitions) {
  std::vector<TopicPartition> names;
  for (const PartitionScan* partition : partitions) names.push_back(partition->partition());
  KZ_CO_TRY(const OffsetsByPartition first, co_await look_up(std::move(names), offset_spec::kEarliest, false));
  bool explained = true;
  for (PartitionScan* partition : partitions) {
    const int64_t skipped = partition->skip_expired(first.at(partition->partition().partition));
    progress_.offsets_expired += skipped;
    explained = explained && skipped > 0;
  }
  co_return explained;
}

// Waits before a retry, or returns the error if it has lasted too long.
Task<AdminResult<void>> RecordScan::Impl::back_off(TopicPartition tp, kafka::ErrorCode code) {
  if (!retries_) {
    retries_.emplace(client_, client_.api_timeout(), options_.follow);
    unknown_since_.reset();
  }
  const auto known = topic_partitions().find(tp.partition);
  const BrokerId leader = known == topic_partitions().end() ? client::kNoNode : known->second.leader;
  // A broker usually takes many partitions offline. The scan waits for only the first of them.
  const bool offline = leader < 0 && known != topic_partitions().end() && !known->second.can_have_leader();
  const bool waited = offline && !options_.follow && !left_out_.empty();
  const bool allowed = retries_->allow("records", code, leader, tp) && !waited;
  const bool unknown = code == kafka::ErrorCode::kUnknownTopicOrPartition;
  // The grace time does not include an outage before it, which is how a broker comes to be starting.
  unknown_since_ = unknown ? std::optional(unknown_since_.value_or(client_.now().mono)) : std::nullopt;
  if (unknown ? client_.now().mono - *unknown_since_ >= kUnknownTopicGrace : !allowed) {
    AdminError error = read_error(tp, unknown ? AdminError::of(code) : retries_->error());
    retries_.reset();
    if (unknown || options_.follow || !options_.skip_unavailable) co_return std::unexpected(std::move(error));
    left_out_.emplace(tp.partition, std::move(error));
    const auto failed = std::ranges::find(partitions_, tp, &PartitionScan::partition);
    left_out_start_[tp.partition] = failed->start();
    left_out_cursor_[tp.partition] = failed->cursor();
    partitions_.erase(failed);
    co_return AdminResult<void>();
  }
  co_await client_.sleep(kScanRetryBackoff);
  co_return AdminResult<void>();
}

RecordScan::RecordScan(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
RecordScan::~RecordScan() = default;

Task<AdminResult<std::unique_ptr<RecordScan>>> RecordScan::open(Client& client, ScanOptions options) {
  if (options.follow && (options.direction != Direction::kForward || options.stop)) {
    co_return std::unexpected(AdminError::invalid_argument("only a forward scan without an end can follow a topic"));
  }
  KZ_CO_TRY(Topics metadata, co_await await_topic(client, options.selection.topic, options.selection.partitions));
  auto impl = std::make_unique<Impl>(client, std::move(options), std::move(metadata));
  KZ_CO_RETURN_IF_ERROR(co_await impl->find_ranges());
  co_return std::unique_ptr<RecordScan>(new RecordScan(std::move(impl)));
}

Task<AdminResult<ScannedRecords>> RecordScan::next_views(RecordLimits limits) { return impl_->next(limits); }

Task<AdminResult<std::vector<Record>>> RecordScan::next(RecordLimits limits) {
  KZ_CO_TRY(const ScannedRecords views, co_await impl_->next(limits));
  std::vector<Record> records(views.records.size(), Record{impl_->options_.selection.topic});
  for (size_t i = 0; i < records.size(); ++i) records[i].assign(views.records[i]);
  co_return std::move(records);
}

bool RecordScan::done() const { return !impl_->options_.follow && impl_->at_stop(); }

bool RecordScan::has_buffered_records() const {
  return std::ranges::any_of(impl_->partitions_, [](const PartitionScan& p) { return p.has_record() || p.deferred(); });
}

Cursor RecordScan::cursor() const {
  Cursor out{.direction = impl_->options_.direction, .offsets = impl_->left_out_cursor_};
  for (const PartitionScan& p : impl_->partitions_) out.offsets.emplace(p.partition().partition, p.cursor());
  return out;
}

ScanProgress RecordScan::progress() const {
  ScanProgress out = impl_->progress_;
  for (const auto& [partition, error] : impl_->left_out_ | std::views::take(kLeftOutNamedMax))
    out.left_out.push_back(error.message);
  out.left_out.insert(out.left_out.end(), impl_->oversized_.begin(), impl_->oversized_.end());
  if (out.offsets_expired > 0)
    out.left_out.push_back(fmt::format("{} offsets were deleted before they were read", out.offsets_expired));
  for (const PartitionScan& p : impl_->partitions_) {
    out.offsets_done = saturating_add(out.offsets_done, std::abs(p.cursor() - p.start()));
    out.offsets_total = saturating_add(out.offsets_total, std::abs(p.stop() - p.start()));
  }
  return out;
}

OffsetsByPartition RecordScan::start_offsets() const {
  OffsetsByPartition out = impl_->left_out_start_;
  for (const PartitionScan& p : impl_->partitions_) out.emplace(p.partition().partition, p.start());
  return out;
}

const std::map<int32_t, AdminError>& RecordScan::left_out() const { return impl_->left_out_; }

bool RecordScan::started_inside_log() const { return impl_->started_inside_log_; }

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const ScanProgress& progress) {
  json = boost::json::object{{"records_scanned", progress.records_scanned},
                             {"bytes_scanned", progress.bytes_scanned},
                             {"offsets_done", progress.offsets_done},
                             {"offsets_total", progress.offsets_total},
                             {"offsets_expired", progress.offsets_expired},
                             {"offsets_held", progress.offsets_held},
                             {"left_out", boost::json::value_from(progress.left_out)}};
}

}  // namespace kz::admin
