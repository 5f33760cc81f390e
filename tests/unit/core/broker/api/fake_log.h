// An in-memory PartitionLog and LogStore with real batch validation. Tests can delay appends to simulate a busy disk,
// and can take a log offline.
#pragma once
#include <algorithm>
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "core/kafka/record/batch.h"
#include "core/kafka/record/validate.h"
#include "core/log_state/producer_state.h"
#include "core/ports/log.h"

namespace kz::broker::test {

class FakeLog final : public PartitionLog {
 public:
  FakeLog(TopicPartition tp, kafka::Uuid id, LogConfig config)
      : tp_(std::move(tp)), id_(id), config_(std::move(config)) {}

  bool hold_appends = false;
  bool busy = false;  // simulates a running job; role changes wait until drain_queue()
  std::function<void()> before_append;
  std::function<void()> before_leader_epoch;
  std::function<void()> before_read;                   // of read_cached()
  mutable std::function<void()> after_high_watermark;  // runs once, when the high watermark has been read
  std::vector<std::move_only_function<void()>> held;
  AppendQueueState queue_state = AppendQueueState::kHasRoom;
  bool is_offline = false;
  bool hold_start_syncs = false;
  std::vector<ChangeDone> start_syncs;
  std::atomic<Offset> durable_start = 0;
  bool cold = false;  // the records are not in the page cache
  std::move_only_function<void()> prefetched;
  mutable std::atomic<int> visits = 0;  // grows whenever a fetch looks at this log
  std::optional<Errc> read_error;
  std::vector<SegmentTime> segments{{}};
  std::optional<log_state::ProducerStateTable> sequences;  // if set, producer sequences are validated

  const TopicPartition& topic_partition() const override { return tp_; }
  kafka::Uuid topic_id() const override { return id_; }

  AppendQueueState check_append_queue(TimePoint) const override { return queue_state; }
  bool try_append_as_leader(Slice records, LeaderEpoch epoch, AppendOrigin origin, int16_t produce_version, Now now,
                            CodecBudget&, const std::optional<TxnGuard>& guard, AppendDone done) override {
    if (const auto hook = before_append) hook();
    auto work = [this, records = std::move(records), epoch, origin, produce_version, now, guard,
                 done = std::move(done)]() mutable {
      done(append(std::move(records), epoch, origin, produce_version, now, guard));
    };
    if (hold_appends) {
      held.emplace_back(std::move(work));
    } else {
      work();
    }
    return true;
  }
  void append_as_follower(Slice records, LeaderEpoch epoch, Now now, AppendDone done) override {
    done(append(Slice::copy_of(records.text()), epoch, AppendOrigin::kClient, 9, now));  // one batch, from offset 0
  }

  Result<LogReadInfo> read_cached(const LogReadRequest& r) override {
    if (before_read) before_read();
    if (cold) return fail(Errc::kWouldBlock);
    const ReadLimit read_limit = r.at_least_one ? ReadLimit::kAtLeastOneBatch : ReadLimit::kStrict;
    return r.committed ? read_committed(r.from, r.max_bytes, r.upper_bound, read_limit)
                       : read(r.from, r.max_bytes, r.upper_bound, read_limit);
  }
  void prefetch(const LogReadRequest&, std::move_only_function<void()> done) override { prefetched = std::move(done); }
  void finish_prefetch() {
    cold = false;
    std::exchange(prefetched, nullptr)();
  }
  void submit_search(std::move_only_function<void()> job) override { job(); }
  Result<LogReadInfo> read_committed(Offset from, int64_t max_bytes, Offset upper_bound,
                                     ReadLimit read_limit) override {
    auto out = read(from, max_bytes, upper_bound, read_limit);
    if (out) out->aborted = aborted;
    return out;
  }
  Result<LogReadInfo> read(Offset from, int64_t max_bytes, Offset upper_bound, ReadLimit read_limit) override {
    std::lock_guard lock(mutex_);
    if (is_offline) return fail(Errc::kIo, "offline");
    if (read_error) return fail(*read_error, "injected");
    if (from < start_ || from > end_) return fail(Errc::kOutOfRange, "fetch offset");
    LogReadInfo out;
    out.next_offset = end_;
    int64_t bytes = 0;
    for (const Slice& batch : batches_) {
      const kafka::BatchView view(batch.bytes());
      if (view.last_offset() < from) continue;
      if (view.last_offset() >= upper_bound) break;
      const bool first = out.records.empty();
      if (bytes + static_cast<int64_t>(batch.size()) > max_bytes &&
          !(first && read_limit == ReadLimit::kAtLeastOneBatch))
        break;
      bytes += static_cast<int64_t>(batch.size());
      out.records.append(batch);
    }
    return out;
  }

  Offset log_start_offset() const override { return start_; }
  Offset log_end_offset() const override { return end_; }
  Offset high_watermark() const override {
    const Offset offset = high_watermark_;
    if (after_high_watermark) std::exchange(after_high_watermark, nullptr)();
    return offset;
  }
  Offset last_stable_offset() const override {
    ++visits;
    return std::min(high_watermark_.load(), stable_);
  }
  void set_high_watermark(Offset offset) override { high_watermark_ = offset; }
  void distrust_high_watermark(bool) override {}
  int64_t size_bytes() const override {
    int64_t n = 0;
    for (const Slice& b : batches_) n += static_cast<int64_t>(b.size());
    return n;
  }
  Result<TimestampOffset> find_by_timestamp(int64_t timestamp) override {
    for (const Slice& b : batches_) {
      const kafka::BatchView v(b.bytes());
      if (v.max_timestamp() >= timestamp) return TimestampOffset{v.max_timestamp(), v.base_offset(), v.leader_epoch()};
    }
    return TimestampOffset{};
  }
  Result<TimestampOffset> find_max_timestamp() override {
    TimestampOffset best;
    for (const Slice& b : batches_) {
      const kafka::BatchView v(b.bytes());
      if (v.max_timestamp() > best.timestamp) best = {v.max_timestamp(), v.last_offset(), v.leader_epoch()};
    }
    return best;
  }
  std::vector<SegmentTime> segment_times() const override { return segments; }
  bool has_set_aside_records() const override { return false; }
  size_t segment_count() const override { return segments.size(); }
  void begin_leader_epoch(LeaderEpoch epoch, OffsetDone done) override {
    if (before_leader_epoch) before_leader_epoch();
    fence(epoch, [this, epoch, done = std::move(done)](Offset end) mutable {
      epochs_.emplace_back(epoch, end);
      if (done) done(end);
    });
  }
  void fence(LeaderEpoch, OffsetDone done) override {
    if (!done) return;
    if (!busy) return done(end_);
    held.emplace_back([this, done = std::move(done)]() mutable { done(end_); });
  }
  void drain_queue() {
    busy = false;
    for (auto& job : std::exchange(held, {})) job();
  }
  kafka::LogCompleteness completeness() const override { return completeness_; }
  void set_completeness(kafka::LogCompleteness completeness) override { completeness_ = completeness; }
  LeaderEpoch latest_epoch() const override { return epochs_.empty() ? -1 : epochs_.back().first; }
  EpochEnd end_offset_for_epoch(LeaderEpoch epoch) const override {
    if (epochs_.empty() || epoch < 0 || epoch > epochs_.back().first) return {};
    if (epoch == epochs_.back().first) return {epoch, end_};
    for (size_t i = 0; i + 1 < epochs_.size(); ++i) {
      if (epochs_[i].first <= epoch && epochs_[i + 1].first > epoch) return {epochs_[i].first, epochs_[i + 1].second};
    }
    return {epoch, epochs_.front().second};
  }
  LeaderEpoch epoch_for_offset(Offset offset) const override {
    LeaderEpoch out = -1;
    for (const auto& [epoch, start] : epochs_) {
      if (start <= offset) out = epoch;
    }
    return out;
  }
  void truncate_to(Offset offset, LeaderEpoch, ChangeDone done) override {
    std::erase_if(batches_, [&](const Slice& b) { return kafka::BatchView(b.bytes()).last_offset() >= offset; });
    end_ = std::min(end_.load(), offset);
    done({});
  }
  std::optional<Offset> restarted_at;
  void truncate_fully_and_start_at(Offset start, LeaderEpoch, ChangeDone done) override {
    restarted_at = start;
    done({});
  }
  std::vector<LogGap> gaps() const override { return {}; }
  void fill_gap(Offset offset, Slice, LeaderEpoch, OffsetDone done) override { done(offset); }
  void load_batch(Offset offset, std::move_only_function<void(Slice)> done) override {
    const auto found = read(offset, 1, INT64_MAX, ReadLimit::kAtLeastOneBatch);
    done(found && !found->records.empty() ? std::get<Slice>(found->records.pieces()[0]) : Slice());
  }
  Status set_log_start_offset(Offset offset) override {
    start_ = offset;
    return {};
  }
  void sync_log_start_offset(ChangeDone done) override {
    if (hold_start_syncs) return start_syncs.push_back(std::move(done));
    durable_start = start_.load();
    done({});
  }
  Offset durable_log_start_offset() const override { return durable_start; }
  bool has_missing_segments() const override { return false; }
  void set_config(const LogConfig& config) override { config_ = config; }
  LogConfig config() const override { return config_; }
  std::vector<AbortedTxn> aborted_transactions(Offset, Offset) override { return aborted; }
  bool has_producer(int64_t id) const override {
    return std::ranges::count(producers(), id, &ProducerEntry::producer_id) > 0;
  }
  std::vector<ProducerEntry> producers() const override {
    return sequences ? sequences->entries() : std::vector<ProducerEntry>{{77, 2, 9, 1234, -1, -1}};
  }
  ProducerTxnState txn_state(int64_t id, int16_t epoch) const override {
    ProducerTxnState out = sequences ? sequences->txn_state(id, epoch) : ProducerTxnState{};
    out.guard.log_end_offset = end_;
    return out;
  }
  ProducerSummary producer_summary() const override { return sequences ? sequences->summary() : ProducerSummary{}; }
  Status flush() override { return {}; }
  bool offline() const override { return is_offline; }
  void storage_failed(const Error& error, const char*) override { is_offline = error.code != Errc::kTooManyOpenFiles; }

  void set_last_stable(Offset offset) { stable_ = offset; }
  void force_high_watermark(Offset offset) { high_watermark_ = offset; }
  std::vector<AbortedTxn> aborted;

 private:
  AppendResult append(Slice records, LeaderEpoch epoch, AppendOrigin origin, int16_t produce_version, Now now,
                      const std::optional<TxnGuard>& guard = std::nullopt) {
    std::lock_guard lock(mutex_);
    if (is_offline) return std::unexpected(AppendFailure{kafka::ErrorCode::kKafkaStorageError, "", {}});
    const std::string name = tp_.topic + "-" + std::to_string(tp_.partition);
    kafka::ValidationRules rules;
    rules.topic_partition = name;
    rules.client = origin == AppendOrigin::kClient;
    rules.compacted = config_.compact;
    rules.max_message_bytes = config_.max_message_bytes;
    rules.produce_version = produce_version;
    rules.now_ms = now.wall_ms;
    auto valid = validator_.validate(std::move(records), rules);
    if (!valid) return std::unexpected(std::move(valid.error()));
    kafka::MutableBatch batch(valid->batch.mutable_bytes());
    batch.set_base_offset(end_);
    batch.set_leader_epoch(epoch);
    if (sequences && batch.has_producer_id()) {
      const auto producer = log_state::producer_batch_info(valid->batch.bytes());
      if (auto rejection = sequences->check(*producer, origin, name))
        return std::unexpected(AppendFailure{rejection->code, rejection->message, {}});
      if (guard && sequences->has_marker_since(producer->producer_id, guard->log_end_offset))
        return std::unexpected(AppendFailure{kafka::ErrorCode::kInvalidTxnState, "", {}});
      sequences->apply(*producer);
    }
    LogAppendInfo info;
    info.first_offset = end_;
    end_ += valid->count;
    info.last_offset = end_ - 1;
    info.max_timestamp = valid->max_timestamp;
    info.log_start_offset = start_;
    batches_.push_back(std::move(valid->batch));
    return info;
  }

  const TopicPartition tp_;
  const kafka::Uuid id_;
  LogConfig config_;
  kafka::BatchValidator validator_;
  std::vector<Slice> batches_;
  std::vector<std::pair<LeaderEpoch, Offset>> epochs_;
  kafka::LogCompleteness completeness_;
  mutable std::mutex mutex_;
  std::atomic<Offset> start_ = 0;
  std::atomic<Offset> end_ = 0;
  std::atomic<Offset> high_watermark_ = 0;
  Offset stable_ = INT64_MAX;
};

class FakeStore final : public LogStore {
 public:
  std::shared_ptr<PartitionLog> find(const TopicPartition& tp) const override {
    const auto it = logs.find(tp);
    return it == logs.end() ? nullptr : it->second;
  }
  Result<std::shared_ptr<PartitionLog>> get_or_create(const TopicPartition& tp, const LogConfig& config, kafka::Uuid id,
                                                      bool is_new) override {
    if (fail_creation || (has_offline_directory && !is_new)) return fail(Errc::kIo, "disk");
    auto& log = logs[tp];
    if (!log) log = std::make_shared<FakeLog>(tp, id, config);
    return std::shared_ptr<PartitionLog>(log);
  }
  Status remove(const TopicPartition& tp) override {
    logs.erase(tp);
    return {};
  }
  std::vector<std::shared_ptr<PartitionLog>> all() const override {
    std::vector<std::shared_ptr<PartitionLog>> out;
    for (const auto& [tp, log] : logs) out.push_back(log);
    return out;
  }
  std::string directory_of(const TopicPartition&) const override { return "/data"; }
  void reload_configs(const std::optional<std::string>& topic) override {
    for (const auto& [tp, log] : logs) {
      if (!topic || tp.topic == *topic) log->set_config(config_of(tp.topic));
    }
  }
  FutureLog future_of(const TopicPartition&) const override { return {}; }
  Status move_to(const TopicPartition& tp, const std::string&) override {
    return logs.contains(tp) ? Status{} : fail(Errc::kNotFound, "log");
  }
  void complete_move(const TopicPartition&, int64_t, std::move_only_function<void(Result<bool>)> done) override {
    done(fail(Errc::kNotFound, "log"));
  }
  Result<Slice> load(const Chain& chain) const override {
    Slice whole = Slice::allocate(chain.size());
    size_t at = 0;
    for (const auto& piece : chain.pieces()) {
      const Slice& s = std::get<Slice>(piece);
      std::memcpy(whole.mutable_bytes().data() + at, s.data(), s.size());
      at += s.size();
    }
    return whole;
  }
  std::vector<DirInfo> directories() const override { return {{"/data", false, 1000, 400}, {"/bad", true, 0, 0}}; }

  FakeLog& log(const std::string& topic, int32_t partition) { return *logs.at({topic, partition}); }
  std::map<TopicPartition, std::shared_ptr<FakeLog>> logs;
  bool has_offline_directory = false;
  bool fail_creation = false;
};

}  // namespace kz::broker::test
