// ---- Leader appends and segment rolls ----
// Source: UnifiedLog.append @ 3.4.0. An append validates the records (before it is queued), checks segment.bytes, rolls
// if necessary, validates the producer state, and then writes.
#include <algorithm>
#include <chrono>

#include "storage/kafka/log.h"
#include "storage/kafka/producer_history.h"

namespace kz::storage {

using kafka::ErrorCode;

namespace {

kafka::BatchValidator& validator() {
  thread_local kafka::BatchValidator instance;
  return instance;
}

}  // namespace

kafka::ValidationRules Log::rules_for(const LogConfig& config, AppendOrigin origin, int16_t version, Now now) const {
  kafka::ValidationRules rules;
  rules.topic_partition = tp_name_;
  rules.client = origin == AppendOrigin::kClient;
  rules.compacted = config.compact;
  rules.append_time = config.message_timestamp_is_append_time;
  rules.timestamp_before_max_ms = config.message_timestamp_before_max_ms;
  rules.timestamp_after_max_ms = config.message_timestamp_after_max_ms;
  rules.max_message_bytes = config.max_message_bytes;
  if (config.compression_type == "uncompressed")
    rules.target_codec = kafka::Codec::kNone;
  else
    rules.target_codec = kafka::codec_from_name(config.compression_type);  // "producer" gives nullopt
  rules.produce_version = version;
  rules.now_ms = now.wall_ms;
  return rules;
}

bool Log::try_append_as_leader(Slice records, LeaderEpoch epoch, AppendOrigin origin, int16_t produce_version, Now now,
                               CodecBudget& budget, AppendDone done) {
  std::shared_ptr<const LogConfig> config;
  {
    std::lock_guard lock(mutex_);
    config = config_;
  }
  kafka::ValidationRules rules = rules_for(*config, origin, produce_version, now);
  rules.budget_bytes = budget.bytes;
  rules.rewrite_bytes_max = budget.rewrite_bytes_max;
  auto valid = validator().validate(std::move(records), rules);
  budget.bytes = validator().budget_left();
  if (!valid) {
    if (valid.error().over_budget) return false;
    AppendFailure failure{valid.error().code, std::move(valid.error().message), {}};
    for (auto& r : valid.error().records) failure.record_errors.push_back({r.batch_index, std::move(r.message)});
    done(std::unexpected(std::move(failure)));
    return true;
  }
  enqueue(LeaderAppend{std::move(*valid), epoch, origin, now, std::move(done)});
  return true;
}

// After a write that takes more than 5 ms (write-back, a full journal), appends in this log directory run off the
// reactors until 32 consecutive writes have been fast.
void Log::record_write_latency(std::chrono::steady_clock::duration took) const {
  constexpr auto kSlow = std::chrono::milliseconds(5);
  constexpr int kFastWritesRequired = 32;
  auto& left = env().slow_writes_left;
  if (took > kSlow)
    left.store(kFastWritesRequired, std::memory_order_relaxed);
  else if (const int n = left.load(std::memory_order_relaxed); n > 0)
    left.store(n - 1, std::memory_order_relaxed);
}

bool Log::has_producer(int64_t producer_id) const {
  std::lock_guard lock(mutex_);
  return producers_.find(producer_id) != nullptr;
}

LogAppendInfo Log::duplicate_of(const log_state::ProducerBatch& known) const {
  LogAppendInfo out;
  out.first_offset = known.first_offset();
  out.last_offset = known.last_offset;
  out.max_timestamp = known.timestamp;
  out.log_append_time_ms = known.timestamp;  // like Kafka, return the timestamp of the first append
  out.log_start_offset = log_start_;
  out.log_end_offset = log_end_;
  out.duplicate = true;
  return out;
}

std::optional<AppendResult> Log::validate_producer_state(const log_state::ProducerBatchInfo& batch, AppendOrigin origin) const {
  if (origin == AppendOrigin::kClient) {
    if (const auto known = producers_.find_duplicate(batch)) return duplicate_of(*known);
  }
  if (auto rejection = producers_.check(batch, origin, tp_name_))
    return reject(rejection->code, std::move(rejection->message));
  return std::nullopt;
}

AppendResult Log::write_batch(LeaderAppend& p, AppendFollowUp& follow_up, bool on_disk_thread) {
  Slice& bytes = p.batch.batch;
  std::shared_ptr<const LogConfig> config;
  const Offset first = log_end_;
  const Offset last = first + p.batch.count - 1;
  kafka::MutableBatch batch(bytes.mutable_bytes());
  batch.set_base_offset(first);
  batch.set_leader_epoch(p.epoch);
  {
    std::lock_guard lock(mutex_);
    if (auto why = check_writable(p.epoch, true)) return std::unexpected(std::move(*why));
    config = config_;
    if (p.epoch >= 0 && (epochs_.assign(p.epoch, first) || epoch_begun_)) {
      epochs_dirty_ = true;
      epoch_begun_ = false;
    }
  }
  if (static_cast<int64_t>(bytes.size()) > config->segment_bytes)
    return reject(ErrorCode::kRecordListTooLarge,
                  fmt::format("Message batch size is {} bytes in append to partition {}, which exceeds the maximum "
                              "configured segment size of {}.",
                              bytes.size(), tp_name_, config->segment_bytes));
  auto segment = roll_if_needed(bytes.size(), p.batch.max_timestamp, first, last, p.now.wall_ms);
  if (!segment) return handle_storage_error(segment.error(), "rolling log segment");

  std::optional<log_state::ProducerBatchInfo> producer;
  if (batch.has_producer_id()) {
    auto info = log_state::producer_batch_info(bytes);
    if (!info) return reject(ErrorCode::kInvalidRecord, info.error().what);
    producer = *info;
    std::unique_lock lock(mutex_);
    auto result = validate_producer_state(*producer, p.origin);
    const auto kept = result && !*result ? producers_.oldest_batch_after(*producer) : std::nullopt;
    lock.unlock();
    if (kept && history_budget_.available(p.now.mono)) {
      follow_up.disk_thread = !on_disk_thread && env().background;
      if (follow_up.disk_thread) return *result;
      const auto known = find_batch(segment_list(), *producer, kept->first_offset(), history_budget_);
      if (!known) return handle_storage_error(known.error(), "looking for a producer's batch");
      if (*known) result = duplicate_of(**known);
    }
    if (result) return *result;
  }

  const auto started = std::chrono::steady_clock::now();
  if (auto ok = (*segment)->append(bytes, first, last, p.batch.max_timestamp, first + p.batch.max_timestamp_delta,
                                   config->index_interval_bytes);
      !ok)
    return handle_storage_error(ok.error(), "appending records");
  record_write_latency(std::chrono::steady_clock::now() - started);
  if (env().full.load(std::memory_order_relaxed) && env().full.exchange(false))
    logger().info("Disk space is available again; accepting appends");

  LogAppendInfo out;
  std::optional<log_state::CompletedTxn> ended;
  {
    std::lock_guard lock(mutex_);
    active_size_ = (*segment)->size();
    hints_.add({first, (*segment)->base(), active_size_ - static_cast<int64_t>(bytes.size())});
    if (producer) ended = producers_.apply(*producer);
    if (ended && !ended->aborted) producers_.complete(*ended);
    producers_.set_end_offset(last + 1);
    KZ_ASSERT(log_end_ == first && last >= first);  // there is only one writer
    log_end_.store(last + 1, std::memory_order_release);
    publish_stable_offset();
    out.log_start_offset = log_start_;
    follow_up.sync = last + 1 - recovery_point_ >= config->flush_messages;
  }
  if (ended && ended->aborted) {
    if (auto ok = index_aborted_txn(**segment, *ended); !ok)
      return handle_storage_error(ok.error(), "writing the transaction index");
  }
  out.ended_txn = ended.has_value();
  out.first_offset = first;
  out.last_offset = last;
  out.log_end_offset = last + 1;
  out.max_timestamp = p.batch.max_timestamp;
  if (config->message_timestamp_is_append_time) out.log_append_time_ms = p.batch.max_timestamp;
  return out;
}

Status Log::index_aborted_txn(Segment& segment, const log_state::CompletedTxn& txn) {
  AbortedEntry entry{txn.producer_id, txn.first_offset, txn.last_offset, 0};
  {
    std::lock_guard lock(mutex_);
    entry.last_stable_offset = producers_.last_stable_offset(txn);
  }
  KZ_CHECK(segment.txn_index().append(entry));
  std::lock_guard lock(mutex_);
  producers_.complete(txn);
  producers_.on_high_watermark(high_watermark_);  // it may have passed the marker while the index was written
  publish_stable_offset();
  return {};
}

std::expected<std::shared_ptr<Segment>, Error> Log::roll_if_needed(size_t bytes, int64_t max_timestamp, Offset first,
                                                                   Offset last, int64_t now_ms) {
  std::shared_ptr<const LogConfig> config;
  std::shared_ptr<Segment> segment;
  int64_t jitter = 0;
  {
    std::lock_guard lock(mutex_);
    config = config_;
    segment = active();
    jitter = roll_jitter_ms_;
  }
  if (!segment->should_roll(*config, jitter, bytes, max_timestamp, last, now_ms)) return segment;
  KZ_CHECK(roll(std::max(first, log_end_.load()), now_ms));
  std::lock_guard lock(mutex_);
  return active();
}

Status Log::roll(Offset base, int64_t now_ms) {
  std::shared_ptr<Segment> old;
  std::string directory;
  int64_t preallocate_bytes = 0;
  bool below_checkpoint = false;
  {
    std::lock_guard lock(mutex_);
    old = active();
    below_checkpoint = base <= checkpointed_;
    directory = dir_;
    preallocate_bytes = preallocation_of(*config_);
  }
  if (old->base() == base) {
    // Only an empty segment can roll to its own base offset. That happens when segment.index.bytes is so small that
    // empty indexes are full.
    return old->size() == 0 ? Status{} : fail(Errc::kInternal, "segment with this base offset exists", base);
  }
  KZ_CHECK(old->seal());
  KZ_TRY(auto segment, Segment::create(fs_, directory, base, now_ms, preallocate_bytes));
  {
    std::lock_guard lock(mutex_);
    segments_.emplace(base, std::move(segment));
    active_size_ = 0;
    directory_dirty_ = true;
    producers_.set_end_offset(base);
  }
  logger().info("Rolled new log segment at offset {}", base);
  snapshot_producers_async(base);
  // The next startup skips recovery below the checkpointed recovery point, so flush such a segment now.
  if (below_checkpoint) return flush_to(base, false);
  run_in_background([self = shared_from_this(), base] { (void)self->flush_to(base, false); });
  return {};
}

}  // namespace kz::storage
