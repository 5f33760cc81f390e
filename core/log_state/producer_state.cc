#include "core/log_state/producer_state.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/log.h"
#include "core/bytes/checksum.h"
#include "core/bytes/reader.h"
#include "core/bytes/writer.h"

namespace kz::log_state {

using kafka::ErrorCode;

void ProducerState::add(const ProducerBatch& batch) {
  KZ_ASSERT(batch_count <= kBatchesKept);
  if (batch_count == kBatchesKept) {
    std::move(batches.begin() + 1, batches.end(), batches.begin());
    --batch_count;
  }
  batches[batch_count++] = batch;
}

void ProducerState::update_epoch(int16_t to) {
  if (epoch == to) return;
  epoch = to;
  batch_count = 0;
}

Result<ProducerBatchInfo> producer_batch_info(Bytes batch) {
  const kafka::BatchView view(batch);
  ProducerBatchInfo info;
  info.producer_id = view.producer_id();
  info.epoch = view.producer_epoch();
  info.first_sequence = view.base_sequence();
  info.last_sequence = view.last_sequence();
  info.first_offset = view.base_offset();
  info.last_offset = view.last_offset();
  info.timestamp = view.max_timestamp();
  info.transactional = view.transactional();
  if (!view.control()) return info;
  if (view.count() == 0) {
    info.empty_control = true;
    return info;
  }
  kafka::RecordIterator records(view, view.body());
  kafka::RecordView record;
  if (!records.next(record)) return fail(Errc::kMalformed, "control batch", view.base_offset());
  KZ_TRY(info.marker, kafka::parse_end_txn_marker(record));
  info.timestamp = record.timestamp;
  return info;
}

struct ProducerStateTable::Share {
  Share(std::shared_ptr<ProducerBudget> whole, std::string name)
      : budget(std::move(whole)), topic_partition(std::move(name)) {
    ++budget->tables;
  }
  Share(const Share&) = delete;
  ~Share() {
    count(0);
    --budget->tables;
  }
  void count(size_t now) { budget->producers += now - std::exchange(producers, now); }

  const std::shared_ptr<ProducerBudget> budget;
  const std::string topic_partition;
  size_t producers = 0;
  size_t next_eviction_size = 0;  // avoids a scan for each new producer if most have open transactions
  bool warned = false;
};

void ProducerStateTable::set_budget(std::shared_ptr<ProducerBudget> budget, std::string topic_partition) {
  if (!budget) return;
  share_ = std::make_shared<Share>(std::move(budget), std::move(topic_partition));
  share_->count(size());
}

void ProducerStateTable::evict_if_over_budget() {
  const ProducerBudget& budget = *share_->budget;
  if (budget.producers < budget.producers_max || size() < share_->next_eviction_size) return;
  if (size() < std::max(budget.producers_max / budget.tables, ProducerBudget::kShareMin)) return;
  // Offsets give the order, because clients choose the timestamps.
  std::vector<std::pair<Offset, int64_t>> idle;
  for (const auto& [id, s] : producers_) {
    const Offset data_offset = s.batch_count == 0 ? -1 : s.batches[s.batch_count - 1u].last_offset;
    if (s.current_txn_first_offset < 0) idle.emplace_back(std::max(data_offset, s.last_marker_offset), id);
  }
  if (!std::exchange(share_->warned, true)) {
    log::Logger("kafka.log.ProducerStateManager")
        .warn(
            "Forgetting the least recently active of the {} producers of {}: the memory budget allows {} in all "
            "partitions. Look for clients that create many producers, or give the broker more memory",
            size(), share_->topic_partition, budget.producers_max);
  }
  const auto kept = idle.begin() + std::ssize(idle) / 4;
  std::ranges::nth_element(idle, kept);
  for (auto it = idle.begin(); it != kept; ++it) {
    expired_marker_offset_ = std::max(expired_marker_offset_, producers_.at(it->second).last_marker_offset);
    producers_.erase(it->second);
  }
  share_->next_eviction_size = size() + size() / 8;
}

void ProducerStateTable::release_memory() {
  if (size() < producers_.bucket_count() / 4) producers_.rehash(0);
  if (!share_) return;
  if (size() < share_->producers) share_->warned = false;
  share_->count(size());
  share_->next_eviction_size = 0;
}

namespace {
// A producer retries a batch only until it ends the transaction. After an abort, librdkafka gives the sequence numbers
// of the batches without a response to new records, which must not be acknowledged as duplicates.
bool may_be_retried(const ProducerState& state, const ProducerBatch& written, bool transactional) {
  const Offset txn_start = state.current_txn_first_offset;
  return !transactional || (txn_start >= 0 && written.last_offset >= txn_start);
}
}  // namespace

std::optional<ProducerBatch> ProducerStateTable::find_duplicate(const ProducerBatchInfo& batch) const {
  const ProducerState* s = find(batch.producer_id);
  if (s == nullptr || s->epoch != batch.epoch) return std::nullopt;
  for (size_t i = 0; i < s->batch_count; ++i)
    if (s->batches[i].first_sequence() == batch.first_sequence && s->batches[i].last_sequence == batch.last_sequence &&
        may_be_retried(*s, s->batches[i], batch.transactional))
      return s->batches[i];
  return std::nullopt;
}

std::optional<ProducerBatch> ProducerStateTable::oldest_batch_after(const ProducerBatchInfo& batch) const {
  const ProducerState* s = find(batch.producer_id);
  if (s == nullptr || s->epoch != batch.epoch || s->batch_count == 0 || batch.marker) return std::nullopt;
  const ProducerBatch& earliest = s->batches[0];
  if (!kafka::sequence_before(batch.last_sequence, earliest.first_sequence())) return std::nullopt;
  if (!may_be_retried(*s, earliest, batch.transactional)) return std::nullopt;
  return earliest;
}

std::optional<kafka::ApiError> ProducerStateTable::check(const ProducerBatchInfo& batch, AppendOrigin origin,
                                                         std::string_view topic_partition) const {
  if (batch.empty_control) return std::nullopt;
  static const ProducerState kUnknown;
  const ProducerState* known = find(batch.producer_id);
  const ProducerState& s = known != nullptr ? *known : kUnknown;
  if (batch.epoch < s.epoch && origin != AppendOrigin::kReplication)
    return kafka::ApiError{ErrorCode::kInvalidProducerEpoch,
                           fmt::format("Epoch of producer {} at offset {} in {} is {}, which is smaller than the last "
                                       "seen epoch {}",
                                       batch.producer_id, batch.first_offset, topic_partition, batch.epoch, s.epoch)};
  if (batch.marker) {
    if (s.coordinator_epoch > batch.marker->coordinator_epoch && origin != AppendOrigin::kReplication)
      return kafka::ApiError{
          ErrorCode::kTransactionCoordinatorFenced,
          fmt::format("Invalid coordinator epoch for producerId {} at offset {} in partition {}: {} (zombie), {} "
                      "(current)",
                      batch.producer_id, batch.first_offset, topic_partition, batch.marker->coordinator_epoch,
                      s.coordinator_epoch)};
    return std::nullopt;
  }
  if (origin == AppendOrigin::kClient) {
    if (batch.epoch != s.epoch) {
      if (batch.first_sequence != 0 && s.epoch != kafka::kNoProducerEpoch)
        return kafka::ApiError{
            ErrorCode::kOutOfOrderSequenceNumber,
            fmt::format("Invalid sequence number for new epoch of producer {} at offset {} in partition {}: {} "
                        "(request epoch), {} (seq. number), {} (current producer epoch)",
                        batch.producer_id, batch.first_offset, topic_partition, batch.epoch, batch.first_sequence,
                        s.epoch)};
    } else if (s.epoch != kafka::kNoProducerEpoch) {
      const int32_t last = s.last_sequence();
      const bool next =
          batch.first_sequence == static_cast<int64_t>(last) + 1 || (batch.first_sequence == 0 && last == INT32_MAX);
      if (!next)
        return kafka::ApiError{
            ErrorCode::kOutOfOrderSequenceNumber,
            fmt::format("Out of order sequence number for producer {} at offset {} in partition {}: {} (incoming seq. "
                        "number), {} (current end sequence number)",
                        batch.producer_id, batch.first_offset, topic_partition, batch.first_sequence, last)};
    }
  }
  if (s.current_txn_first_offset >= 0 && !batch.transactional)
    return kafka::ApiError{ErrorCode::kInvalidTxnState,
                           fmt::format("Expected transactional write from producer {} at offset {} in partition {}",
                                       batch.producer_id, batch.first_offset, topic_partition)};
  return std::nullopt;
}

ProducerTxnState ProducerStateTable::txn_state(int64_t producer_id, int16_t epoch) const {
  const ProducerState* s = find(producer_id);
  if (s == nullptr) return {};
  return {s->epoch == epoch && s->current_txn_first_offset >= 0, s->coordinator_epoch, {}};
}

bool ProducerStateTable::has_marker_since(int64_t producer_id, Offset offset) const {
  const ProducerState* s = find(producer_id);
  const bool known = s != nullptr && s->last_marker_offset >= 0;
  return (known ? s->last_marker_offset : expired_marker_offset_) >= offset;
}

std::optional<CompletedTxn> ProducerStateTable::apply(const ProducerBatchInfo& batch) {
  if (share_ && !producers_.contains(batch.producer_id)) {
    evict_if_over_budget();
    share_->count(size() + 1);
  }
  ProducerState& s = producers_[batch.producer_id];
  if (batch.empty_control) return std::nullopt;
  s.idle_since_ms = ProducerState::kJustWritten;
  if (batch.marker) {
    std::optional<CompletedTxn> completed;
    if (s.current_txn_first_offset >= 0)
      completed = CompletedTxn{batch.producer_id, s.current_txn_first_offset, batch.first_offset,
                               batch.marker->type == kafka::ControlType::kAbort};
    s.update_epoch(batch.epoch);
    s.current_txn_first_offset = -1;
    s.last_marker_offset = batch.first_offset;
    s.coordinator_epoch = batch.marker->coordinator_epoch;
    s.last_timestamp = batch.timestamp;
    return completed;
  }
  s.update_epoch(batch.epoch);
  s.add({batch.last_sequence, batch.last_offset, static_cast<int32_t>(batch.last_offset - batch.first_offset),
         batch.timestamp});
  s.last_timestamp = batch.timestamp;
  if (batch.transactional && s.current_txn_first_offset < 0) {
    s.current_txn_first_offset = batch.first_offset;
    ongoing_[batch.first_offset] = {batch.producer_id, -1};
  }
  return std::nullopt;
}

Offset ProducerStateTable::last_stable_offset(const CompletedTxn& txn) const {
  for (const auto& [first, open] : ongoing_)
    if (open.producer_id != txn.producer_id) return first;
  return txn.last_offset + 1;
}

void ProducerStateTable::complete(const CompletedTxn& txn) {
  ongoing_.erase(txn.first_offset);
  unreplicated_[txn.first_offset] = {txn.producer_id, txn.last_offset};
}

Offset ProducerStateTable::first_unstable_offset() const {
  const Offset open = ongoing_.empty() ? -1 : ongoing_.begin()->first;
  const Offset ended = unreplicated_.empty() ? -1 : unreplicated_.begin()->first;
  if (open < 0) return ended;
  return ended < 0 ? open : std::min(open, ended);
}

void ProducerStateTable::on_high_watermark(Offset high_watermark) {
  std::erase_if(unreplicated_, [&](const auto& e) { return e.second.last_offset < high_watermark; });
}

void ProducerStateTable::on_log_start(Offset log_start) {
  on_high_watermark(log_start);
  end_offset_ = std::max(end_offset_, log_start);
}

void ProducerStateTable::remove_expired(int64_t now_ms) {
  // A snapshot has only the clients' timestamps. They count, because otherwise no producer would expire on a broker
  // that restarts daily. Each producer stays long enough to retry what the restart has interrupted.
  constexpr int64_t kLoadedLifetimeMinMs = 3'600'000;
  const int64_t loaded_min_ms = now_ms - std::max<int64_t>(expiration_ms_ - kLoadedLifetimeMinMs, 0);
  for (auto& [id, s] : producers_) {
    if (s.idle_since_ms == ProducerState::kJustWritten) s.idle_since_ms = now_ms;
    if (s.idle_since_ms == ProducerState::kJustLoaded)
      s.idle_since_ms = std::clamp(s.last_timestamp, loaded_min_ms, now_ms);
  }

  boost::unordered::erase_if(producers_, [&](const auto& e) {
    if (e.second.current_txn_first_offset >= 0 || e.second.idle_since_ms > now_ms - expiration_ms_) return false;
    expired_marker_offset_ = std::max(expired_marker_offset_, e.second.last_marker_offset);
    return true;
  });
  release_memory();
}

void ProducerStateTable::clear(Offset end_offset) {
  producers_.clear();
  ongoing_.clear();
  unreplicated_.clear();
  end_offset_ = end_offset;
  expired_marker_offset_ = -1;
  release_memory();
}

const ProducerState* ProducerStateTable::find(int64_t producer_id) const {
  const auto it = producers_.find(producer_id);
  return it == producers_.end() ? nullptr : &it->second;
}

std::vector<ProducerEntry> ProducerStateTable::entries() const {
  std::vector<ProducerEntry> out;
  out.reserve(producers_.size());
  for (const auto& [id, s] : producers_)
    out.push_back({id, s.epoch, s.last_sequence(), s.last_timestamp, s.coordinator_epoch, s.current_txn_first_offset});
  std::sort(out.begin(), out.end(), [](const auto& a, const auto& b) { return a.producer_id < b.producer_id; });
  return out;
}

ProducerSummary ProducerStateTable::summary() const {
  const ProducerState* oldest = ongoing_.empty() ? nullptr : find(ongoing_.begin()->second.producer_id);
  return {producers_.size(), oldest == nullptr ? -1 : oldest->last_timestamp};
}

LastRecords ProducerStateTable::last_records() const {
  LastRecords out;
  out.reserve(producers_.size());
  for (const auto& [id, s] : producers_)
    out[id] = {s.batch_count == 0 ? -1 : s.batches[s.batch_count - 1u].last_offset, s.epoch};
  return out;
}

namespace {
constexpr int16_t kSnapshotVersion = 1;
constexpr size_t kSnapshotEntrySize = 46;
constexpr size_t kSnapshotHeaderSize = 10;
constexpr size_t kSnapshotCrcFrom = 6;
}  // namespace

std::string ProducerStateTable::encode_snapshot() const {
  std::vector<int64_t> ids;
  ids.reserve(producers_.size());
  for (const auto& [id, s] : producers_) ids.push_back(id);
  std::sort(ids.begin(), ids.end());
  Buffer w;
  w.i16(kSnapshotVersion);
  w.u32(0);
  w.i32(static_cast<int32_t>(ids.size()));
  for (const int64_t id : ids) {
    const ProducerState& s = producers_.at(id);
    const ProducerBatch none{-1, -1, 0, -1};
    const ProducerBatch& last = s.batch_count == 0 ? none : s.batches[s.batch_count - 1u];
    w.i64(id);
    w.i16(s.epoch);
    w.i32(last.last_sequence);
    w.i64(last.last_offset);
    w.i32(last.offset_delta);
    w.i64(s.last_timestamp);
    w.i32(s.coordinator_epoch);
    w.i64(s.current_txn_first_offset);
  }
  KZ_ASSERT(w.size() == kSnapshotHeaderSize + ids.size() * kSnapshotEntrySize);  // SnapshotReader requires this
  w.patch_i32(2, static_cast<int32_t>(crc32c(w.bytes().subspan(kSnapshotCrcFrom))));
  return std::move(w.text());
}

Result<SnapshotReader> SnapshotReader::open(std::string_view bytes) {
  Reader r(as_bytes(bytes));
  const int16_t version = r.i16();
  const uint32_t crc = r.u32();
  const int32_t count = r.i32();
  if (!r.ok()) return fail(Errc::kMalformed, "producer snapshot", static_cast<int64_t>(bytes.size()));
  if (version != kSnapshotVersion) return fail(Errc::kUnsupportedVersion, "producer snapshot", version);
  if (crc != crc32c(as_bytes(bytes).subspan(kSnapshotCrcFrom))) return fail(Errc::kChecksum, "producer snapshot");
  if (count < 0 || static_cast<size_t>(count) * kSnapshotEntrySize != bytes.size() - kSnapshotHeaderSize)
    return fail(Errc::kMalformed, "producer snapshot", count);
  return SnapshotReader(r, count);
}

bool SnapshotReader::next(int64_t& producer_id, ProducerState& state) {
  if (left_ == 0) return false;
  --left_;
  producer_id = entries_.i64();
  state = {};
  state.epoch = entries_.i16();
  ProducerBatch last;
  last.last_sequence = entries_.i32();
  last.last_offset = entries_.i64();
  last.offset_delta = entries_.i32();
  last.timestamp = state.last_timestamp = entries_.i64();
  state.coordinator_epoch = entries_.i32();
  state.current_txn_first_offset = entries_.i64();
  if (last.last_offset >= 0) state.add(last);
  return true;
}

Status ProducerStateTable::load_snapshot(std::string_view bytes, Offset end_offset) {
  KZ_TRY(SnapshotReader snapshot, SnapshotReader::open(bytes));
  clear(end_offset);
  int64_t id = 0;
  ProducerState s;
  while (snapshot.next(id, s)) {
    s.idle_since_ms = ProducerState::kJustLoaded;
    if (s.current_txn_first_offset >= 0) ongoing_[s.current_txn_first_offset] = {id, -1};
    producers_[id] = s;
  }
  if (share_) share_->count(size());
  return {};
}

}  // namespace kz::log_state
