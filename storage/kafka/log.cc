// Implements Log. The sections are: state, flushing and closing; role changes; leader appends; follower appends;
// reads; retention and truncation; log cleaner support; support for LogMove.
#include "storage/kafka/log.h"

#include <algorithm>
#include <chrono>
#include <ranges>
#include <tuple>
#include <utility>

#include "core/base/blocking.h"
#include "core/base/check.h"
#include "core/base/corruption.h"
#include "core/base/error_text.h"
#include "core/base/file_descriptors.h"
#include "core/base/planted_bugs.h"
#include "core/kafka/record/legacy.h"
#include "storage/kafka/names.h"
#include "storage/kafka/partition_metadata.h"
#include "storage/kafka/producer_history.h"
#include "storage/kafka/producer_snapshot.h"
#include "storage/read_chain.h"

namespace kz::storage {

namespace {
// Returns an error that takes the directory offline even if it is a lack of resources, because it cannot be undone.
Error as_fatal(const Error& error) { return {Errc::kIo, error.what, error.detail}; }
}  // namespace

Log::Log(LogState state, std::shared_ptr<const LogEnvironment> environment, const LogConfig& config)
    : tp_(std::move(state.tp)),
      tp_name_(partition_directory(tp_)),
      fs_(*environment->fs),
      log_dir_(std::move(environment),
               log::Logger("kafka.log.UnifiedLog",
                           fmt::format("UnifiedLog partition={}, dir={}", tp_name_, parent_directory(state.dir)))),
      jobs_(log_dir_, [this] { return shared_from_this(); }),
      log_start_(state.log_start_offset),
      log_end_(state.log_end_offset),
      high_watermark_(state.log_start_offset),
      dir_(std::move(state.dir)),
      topic_id_(state.topic_id),
      segments_(std::move(state.segments)),
      epochs_(std::move(state.epochs)),
      epochs_dirty_(state.epochs_changed),
      producers_(std::move(state.producers)),
      recovery_point_(state.recovery_point),
      roll_markers_(std::move(state.roll_markers)),
      last_snapshot_offset_(state.last_snapshot_offset),
      directory_dirty_(!state.directory_synced),
      parent_dirty_(state.created),
      topic_id_dirty_(!state.directory_synced && !state.topic_id.is_zero()),
      set_aside_(state.set_aside),
      gaps_(std::move(state.gaps)) {
  KZ_ASSERT(!segments_.empty());
  KZ_ASSERT(segments_.begin()->first <= log_start_ && log_start_ <= log_end_ && recovery_point_ <= log_end_);
  active_size_ = active()->size();
  KZ_ASSERT(segments_.rbegin()->first <= log_end_);
  producers_.set_budget(env().producer_budget, tp_name_);
  set_config(config);
  publish_stable_offset();
}

Log::~Log() = default;

const std::shared_ptr<Segment>& Log::active() const {
  KZ_ASSERT(!segments_.empty());
  return segments_.rbegin()->second;
}

Segment& Log::active_segment() const {
  MutexLock lock(mutex_);
  return *active();
}

kafka::Uuid Log::topic_id() const {
  MutexLock lock(mutex_);
  return topic_id_;
}

// Writes the file first. If that fails, the id stays unset, so that a later call tries again.
Status Log::set_topic_id(kafka::Uuid id) {
  if (topic_id() == id || id.is_zero()) return {};
  KZ_RETURN_IF_ERROR(write_partition_metadata(fs_, dir(), id));
  MutexLock lock(mutex_);
  topic_id_ = id;
  directory_dirty_ = topic_id_dirty_ = true;
  return {};
}

std::string Log::dir() const {
  MutexLock lock(mutex_);
  return dir_;
}

void Log::set_config(const LogConfig& config) {
  MutexLock lock(mutex_);
  config_ = std::make_shared<const LogConfig>(config);
  if (config.compact) gaps_.clear();  // the cleaner merges the segments around them
  // The jitter keeps many logs from rolling at once. Deriving it from the partition name keeps it stable.
  const int64_t bound = std::min(config.segment_jitter_ms, config.segment_ms);
  roll_jitter_ms_ =
      bound <= 0 ? 0 : static_cast<int64_t>(std::hash<std::string>{}(tp_name_) % static_cast<uint64_t>(bound));
}

LogConfig Log::config() const {
  MutexLock lock(mutex_);
  return *config_;
}

Offset Log::recovery_point() const {
  MutexLock lock(mutex_);
  return recovery_point_;
}

size_t Log::segment_count() const {
  MutexLock lock(mutex_);
  return segments_.size();
}

Offset Log::first_segment_base() const {
  MutexLock lock(mutex_);
  KZ_ASSERT(!segments_.empty());
  return segments_.begin()->first;
}

std::vector<std::shared_ptr<Segment>> Log::segment_list() const {
  MutexLock lock(mutex_);
  std::vector<std::shared_ptr<Segment>> out;
  out.reserve(segments_.size());
  for (const auto& [base, segment] : segments_) out.push_back(segment);
  return out;
}

int64_t Log::size_bytes() const {
  MutexLock lock(mutex_);
  int64_t total = 0;
  for (const auto& [base, segment] : segments_) total += segment->size();
  return total;
}

Offset Log::last_stable_offset() const {
  // Read the high watermark first: a transaction is published as unstable before the high watermark can pass it.
  const Offset high = high_watermark();
  const Offset unstable = first_unstable_.load(std::memory_order_acquire);
  return unstable < 0 ? high : std::min(high, std::max(unstable, log_start_offset()));
}

void Log::publish_stable_offset() {
  first_unstable_.store(producers_.first_unstable_offset(), std::memory_order_release);
}

void Log::set_high_watermark(Offset offset) {
  MutexLock lock(mutex_);
  const Offset to = std::clamp(offset, log_start_.load(), std::max(log_start_.load(), log_end_.load()));
  producers_.on_high_watermark(to);
  publish_stable_offset();
  KZ_ASSERT(log_start_ <= to && to <= log_end_);
  high_watermark_.store(to, std::memory_order_release);
}

void Log::distrust_high_watermark(bool distrusted) {
  MutexLock lock(mutex_);
  high_watermark_distrusted_ = distrusted;
}

LeaderEpoch Log::latest_epoch() const {
  MutexLock lock(mutex_);
  const auto latest = epochs_.latest();
  return latest ? latest->epoch : -1;
}

EpochEnd Log::end_offset_for_epoch(LeaderEpoch epoch) const {
  MutexLock lock(mutex_);
  return epochs_.end_offset_for(epoch, log_end_);
}

LeaderEpoch Log::epoch_for_offset(Offset offset) const {
  MutexLock lock(mutex_);
  return epochs_.epoch_for(offset);
}

std::vector<ProducerEntry> Log::producers() const {
  MutexLock lock(mutex_);
  return producers_.entries();
}

void Log::remove_expired_producers(int64_t now_ms) {
  MutexLock lock(mutex_);
  producers_.remove_expired(now_ms);
}

void Log::set_producer_expiration(int64_t expiration_ms) {
  MutexLock lock(mutex_);
  producers_.set_expiration(expiration_ms);
}

void Log::run_in_background(std::move_only_function<void()> job) {
  if (!env().background) return job();
  // If the queue is full, the disk is far behind. Run the job inline instead of dropping it.
  auto shared = std::make_shared<std::move_only_function<void()>>(std::move(job));
  if (!env().background([shared] { (*shared)(); })) (*shared)();
}

bool Log::stays_online_when_full() const {
  return dir().ends_with(kFutureDirectorySuffix) ||
         (env().is_only_in_sync_replica && env().is_only_in_sync_replica(tp_));
}

void Log::storage_failed(const Error& error, const char* doing) {
  if (error.code != Errc::kCancelled) std::ignore = handle_storage_error(error, doing);
}

AppendResult Log::handle_storage_error(const Error& error, const char* doing) {
  const auto why = fmt::format("Error while {} for {} in dir {}: {} ({}, {})", doing, tp_name_, parent_directory(dir()),
                               error_text(error), error.what, error.detail);
  // The disk is healthy and the log is unchanged, so the caller can retry.
  if (error.code == Errc::kTooManyOpenFiles) return reject(kafka::ErrorCode::kKafkaStorageError, why);
  if (error.code == Errc::kDiskFull && stays_online_when_full()) {
    env().report_disk_full(why);
    return reject(kafka::ErrorCode::kKafkaStorageError, why);
  }
  offline_.store(true, std::memory_order_release);
  logger().error("{}", why);
  if (env().on_failure) env().on_failure(why);
  return std::unexpected(AppendFailure{kafka::ErrorCode::kKafkaStorageError, why, {}});
}

Status Log::write_epochs(bool sync) {
  MutexLock one_writer(epochs_file_mutex_);  // concurrent writers would share the temporary file
  std::string text;
  std::string path;
  {
    MutexLock lock(mutex_);
    if (!epochs_dirty_ || renamed_for_deletion_) return {};
    epochs_dirty_ = false;
    directory_dirty_ = true;
    text = epochs_.to_text();
    path = dir_ + "/" + kEpochCheckpointName;
  }
  if (auto ok = env().sync_whole_file_system ? fs_.replace_file(path, text) : fs_.write_atomically(path, text, sync);
      !ok) {
    MutexLock lock(mutex_);
    epochs_dirty_ = true;
    return ok;
  }
  return {};
}

Status Log::flush_if_due(Now now) {
  {
    MutexLock lock(mutex_);
    if (config_->flush_ms == INT64_MAX || log_end_ <= recovery_point_ || offline()) return {};
    if (last_flush_ms_ == 0) last_flush_ms_ = now.wall_ms;
    if (now.wall_ms - last_flush_ms_ < config_->flush_ms) return {};
    last_flush_ms_ = now.wall_ms;
  }
  return flush();
}

Status Log::flush() { return flush_to(log_end_offset(), false); }

// The recovery point advances last, after the batches, indexes, epochs and directory entries below it are durable.
// Segments with a roll marker are flushed whatever `offset` is, because sealing a segment changes its files.
Status Log::flush_to(Offset offset, bool with_active) {
  MutexLock one_at_a_time(flush_mutex_);
  std::vector<std::shared_ptr<Segment>> segments;
  bool names = false;
  bool parent = false;
  bool metadata = false;
  Offset active_base = 0;
  std::string directory;
  {
    MutexLock lock(mutex_);
    if (offline()) return fail(Errc::kIo, "log directory is offline");
    if (renamed_for_deletion_) return {};  // the log is about to be deleted
    offset = std::min(offset, log_end_.load());
    if (offset <= recovery_point_ && !with_active && !directory_dirty_) return {};
    active_base = active()->base();
    const Offset first_marked = roll_markers_.empty() ? INT64_MAX : roll_markers_.front().base;
    for (auto it = segments_.begin(); it != segments_.end(); ++it) {
      const auto next = std::next(it);
      const bool needed = next == segments_.end() ? with_active || it->first < offset
                                                  : next->first > recovery_point_ || it->first >= first_marked;
      if (needed) segments.push_back(it->second);
    }
    directory = dir_;
    names = directory_dirty_ || epochs_dirty_;
    parent = parent_dirty_;
    metadata = topic_id_dirty_;
    directory_dirty_ = false;  // a roll during the syncs sets it again
  }
  Status ok;
  const auto started = std::chrono::steady_clock::now();
  const bool together = env().sync_whole_file_system;
  for (const auto& segment : segments) {
    ok = together ? segment->write_buffered() : segment->sync();
    // Retention or the cleaner may have deleted the segment during this flush.
    if (!ok && ok.error().code == Errc::kNotFound && !has_segment(*segment)) ok = {};
    if (!ok) break;
  }
  if (ok) ok = write_epochs(false);
  if (ok && metadata && !together) ok = sync_partition_metadata(fs_, directory);
  if (ok && names && !together) ok = fs_.sync_directory(directory);
  if (ok && parent && !together) ok = fs_.sync_directory(parent_directory(directory));
  if (ok && !together) ok = remove_roll_markers(0, active_base);
  if (!ok) {
    {
      MutexLock lock(mutex_);
      directory_dirty_ = true;
    }
    std::ignore = handle_storage_error(ok.error(), "flushing log");
    return ok;
  }
  if (env().on_flush) env().on_flush(std::chrono::steady_clock::now() - started);
  MutexLock lock(mutex_);
  if (parent) parent_dirty_ = false;
  if (metadata) topic_id_dirty_ = false;
  recovery_point_ = std::max(recovery_point_, std::min(offset, log_end_.load()));
  return {};
}

Status Log::remove_roll_markers(Offset from, Offset to) {
  const auto in_range = [&](const RollMarker& marker) { return from <= marker.base && marker.base < to; };
  MutexLock lock(mutex_);
  if (roll_markers_.empty()) return {};
  const std::vector<RollMarker> markers = roll_markers_;
  const std::string directory = dir_;
  lock.unlock();
  for (const RollMarker& marker : markers)
    if (in_range(marker)) KZ_RETURN_IF_ERROR(marker.remove(fs_, directory));
  lock.lock();
  std::erase_if(roll_markers_, in_range);
  return {};
}

template <class Done>
void Log::after_required_flush(Offset end, Done done) {
  MutexLock lock(mutex_);
  const bool required = end - recovery_point_ >= config_->flush_messages;
  lock.unlock();
  if (!required) return done(Status{});
  run_in_background(
      [self = shared_from_this(), end, done = std::move(done)]() mutable { done(self->flush_to(end, false)); });
}

// A follower cannot withhold its acknowledgment of records that are in its log. Any failure of the flush therefore
// takes the directory offline.
template <class Done>
void Log::before_next_fetch(Done done) {
  if (planted_bugs.follower_skips_flush) return done(Status{});
  after_required_flush(log_end_, [this, done = std::move(done)](Status flushed) mutable {
    if (!flushed && !offline() && !dir().ends_with(kFutureDirectorySuffix))
      storage_failed(as_fatal(flushed.error()), "flushing a follower's log");
    done(flushed);
  });
}

// The job looks up the directory when it runs and blocks renames meanwhile, because the old path might belong to a
// recreated topic by then. It skips the snapshot if the log was truncated, because the next startup would apply it to
// different records.
void Log::snapshot_producers_async(Offset offset) {
  std::string bytes;
  uint64_t truncation_count = 0;
  {
    MutexLock lock(mutex_);
    if (offset <= last_snapshot_offset_) return;
    last_snapshot_offset_ = offset;
    bytes = producers_.encode_snapshot();
    truncation_count = truncation_count_;
  }
  run_in_background([self = shared_from_this(), offset, truncation_count, bytes = std::move(bytes)] {
    MutexLock no_rename(self->flush_mutex_);
    std::string directory;
    {
      MutexLock lock(self->mutex_);
      if (self->renamed_for_deletion_ || self->truncation_count_ != truncation_count) return;
      directory = self->dir_;
    }
    const Status written = write_snapshot(self->fs_, directory, offset, bytes, true);
    if (written || self->offline()) return;
    self->logger().warn("Cannot write the producer snapshot at offset {}: {}", offset, error_text(written.error()));
    // A clean shutdown must write one, because the next startup takes a log without snapshots to have no producers.
    MutexLock lock(self->mutex_);
    self->last_snapshot_offset_ = 0;
  });
}

bool Log::is_closed_or_offline() const {
  MutexLock lock(mutex_);
  return offline() || closed_;
}

bool Log::unsynced() const {
  MutexLock lock(mutex_);
  const bool names = directory_dirty_ || parent_dirty_ || epochs_dirty_;
  return names || log_end_ > recovery_point_ || log_end_ > last_snapshot_offset_;
}

Status Log::close() {
  MutexLock no_job(job_mutex());
  if (is_closed_or_offline()) return {};
  KZ_RETURN_IF_ERROR(active_segment().seal());
  MutexLock lock(mutex_);
  closed_ = true;
  // The snapshot lets the next startup skip the producer replay. An empty snapshot is not worth a sync.
  if (log_end_ > last_snapshot_offset_) {
    directory_dirty_ = true;
    const bool sync = !producers_.empty() && !env().sync_whole_file_system;
    const std::string bytes = producers_.encode_snapshot();
    lock.unlock();
    KZ_RETURN_IF_ERROR(write_snapshot(fs_, dir(), log_end_, bytes, sync));
    lock.lock();
    last_snapshot_offset_ = log_end_;
  }
  lock.unlock();
  return flush_to(log_end_offset(), true);
}

void Log::set_offline() { offline_.store(true, std::memory_order_release); }

Result<std::string> Log::rename_for_deletion(const std::string& name) {
  std::string to;
  const auto rename = [&]() -> Status {
    MutexLock no_job(job_mutex());
    MutexLock no_flush(flush_mutex_);
    MutexLock no_epochs(epochs_file_mutex_);
    KZ_RETURN_IF_ERROR(before_truncation(0));
    MutexLock lock(mutex_);
    to = parent_directory(dir_) + "/" + name;
    const bool was_renamed = std::exchange(renamed_for_deletion_, true);  // tells readers why files disappear
    lock.unlock();
    const Status renamed = fs_.rename(dir(), to);
    lock.lock();
    if (!renamed) {
      renamed_for_deletion_ = was_renamed;
      return renamed;
    }
    dir_ = to;
    closed_ = true;
    for (const auto& [base, segment] : segments_) segment->on_renamed(to);
    return {};
  };
  if (auto ok = rename(); !ok) {
    std::ignore = handle_storage_error(ok.error(), "renaming the log for deletion");
    return std::unexpected(ok.error());
  }
  return to;
}

// ---- Role changes ----

// Returns an error if the log is offline or closed, or if the job is fenced by a newer role.
std::optional<AppendFailure> Log::check_writable(LeaderEpoch epoch, bool as_leader) const {
  using kafka::ErrorCode;
  if (offline()) return AppendFailure{ErrorCode::kKafkaStorageError, "The log directory is offline.", {}};
  if (closed_) return AppendFailure{ErrorCode::kNotLeaderOrFollower, "The log is closed.", {}};
  // A job submitted before a role change is rejected. The client retries, and its batch is appended in the new epoch.
  if (epoch < 0 || epoch > role_epoch_ || (epoch == role_epoch_ && as_leader == is_leader_)) return std::nullopt;
  return AppendFailure{
      as_leader ? ErrorCode::kNotLeaderOrFollower : ErrorCode::kFencedLeaderEpoch, "The leader epoch has changed.", {}};
}

void Log::begin_leader_epoch(LeaderEpoch epoch, OffsetDone done) {
  {
    MutexLock lock(mutex_);
    if (epoch >= role_epoch_) {
      role_epoch_ = epoch;
      is_leader_ = true;
      high_watermark_distrusted_ = false;
    }
  }
  const auto work = [this, epoch] {
    MutexLock lock(mutex_);
    if (epoch >= 0 && epochs_.assign(epoch, log_end_)) epoch_begun_ = true;
    return log_end_.load();
  };
  jobs_.submit(JobThread::kAny, work, std::move(done));
}

void Log::fence(LeaderEpoch epoch, OffsetDone done) {
  {
    MutexLock lock(mutex_);
    if (epoch >= role_epoch_) {
      role_epoch_ = epoch;
      is_leader_ = false;
    }
  }
  // The log may end with records that this broker wrote as leader, or before it was killed, and has not flushed.
  auto report = [this, done = std::move(done)](Offset end) mutable {
    if (done) before_next_fetch([end, done = std::move(done)](Status) mutable { done(end); });
  };
  jobs_.submit(JobThread::kAny, [this] { return log_end_.load(); }, OffsetDone(std::move(report)));
}

// ---- Leader appends and segment rolls ----
// Source: UnifiedLog.append @ 3.4.0. An append validates the records (before it is queued), checks segment.bytes and
// the producer state, rolls if necessary, and then writes. Followers share the last two steps (write_run).

using kafka::ErrorCode;

namespace {

kafka::BatchValidator& validator() {
  thread_local kafka::BatchValidator instance;
  return instance;
}

}  // namespace

struct Log::LeaderAppend final : LogJob {
  explicit LeaderAppend(Log& target) : LogJob(JobThread::kAppend), log(target) {}

  bool run(DiskWait wait) override KZ_REQUIRES(log.job_mutex()) {
    result = log.write_batch(*this, wait);
    return result.has_value();
  }
  void finish() override {
    if (!*result) return done(std::move(*result));
    // A duplicate waits too: the flush of the original may be in progress, or may have run out of resources.
    auto respond = [info = **result, callback = std::move(done)](Status flushed) mutable {
      callback(flushed ? AppendResult(info) : reject(ErrorCode::kKafkaStorageError, "flush failed"));
    };
    log.after_required_flush((*result)->last_offset + 1, std::move(respond));
  }

  Log& log;
  kafka::ValidBatch batch;
  LeaderEpoch epoch = -1;
  AppendOrigin origin = AppendOrigin::kClient;
  Now now;
  std::optional<TxnGuard> guard;
  AppendDone done;
  LogJobQueue::Reservation reservation{nullptr, {}};  // null unless the batch is from a client
  std::optional<AppendResult> result;
};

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
  rules.target_level = config.compression_level;
  rules.produce_version = version;
  rules.now_ms = now.wall_ms;
  return rules;
}

bool Log::try_append_as_leader(Slice records, LeaderEpoch epoch, AppendOrigin origin, int16_t produce_version, Now now,
                               CodecBudget& budget, const std::optional<TxnGuard>& guard, AppendDone done) {
  std::shared_ptr<const LogConfig> config;
  {
    MutexLock lock(mutex_);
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
  auto append = std::make_unique<LeaderAppend>(*this);
  if (origin == AppendOrigin::kClient) append->reservation = jobs_.reserve(valid->batch.size());
  append->batch = std::move(*valid);
  append->epoch = epoch;
  append->origin = origin;
  append->now = now;
  append->guard = guard;
  append->done = std::move(done);
  jobs_.submit(std::move(append));
  return true;
}

bool Log::has_producer(int64_t producer_id) const {
  MutexLock lock(mutex_);
  return producers_.find(producer_id) != nullptr;
}

ProducerTxnState Log::txn_state(int64_t producer_id, int16_t producer_epoch) const {
  MutexLock lock(mutex_);
  ProducerTxnState out = producers_.txn_state(producer_id, producer_epoch);
  out.guard = {log_end_.load(), role_epoch_, truncation_count_};
  return out;
}

ProducerSummary Log::producer_summary() const {
  MutexLock lock(mutex_);
  return producers_.summary();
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

std::optional<AppendResult> Log::validate_producer_state(const log_state::ProducerBatchInfo& batch,
                                                         const LeaderAppend& append) const {
  if (append.origin == AppendOrigin::kClient) {
    if (const auto known = producers_.find_duplicate(batch)) return duplicate_of(*known);
  }
  if (auto rejection = producers_.check(batch, append.origin, tp_name_))
    return reject(rejection->code, std::move(rejection->message));
  if (!append.guard) return std::nullopt;
  if (append.guard->leader_epoch != role_epoch_ || append.guard->truncation_count != truncation_count_)
    return reject(ErrorCode::kNotLeaderOrFollower, "The log has changed while the transaction was being verified.");
  if (producers_.has_marker_since(batch.producer_id, append.guard->log_end_offset))
    return reject(ErrorCode::kInvalidTxnState, "Record was not part of an ongoing transaction");
  return std::nullopt;
}

std::optional<AppendResult> Log::write_batch(LeaderAppend& p, DiskWait wait) {
  Slice& bytes = p.batch.batch;
  std::shared_ptr<const LogConfig> config;
  const Offset first = log_end_;
  const Offset last = first + p.batch.count - 1;
  kafka::MutableBatch batch(bytes.mutable_bytes());
  batch.set_base_offset(first);
  batch.set_leader_epoch(p.epoch);
  {
    MutexLock lock(mutex_);
    if (auto why = check_writable(p.epoch, true)) return std::unexpected(std::move(*why));
    config = config_;
  }
  if (static_cast<int64_t>(bytes.size()) > config->segment_bytes)
    return reject(ErrorCode::kRecordListTooLarge,
                  fmt::format("Message batch size is {} bytes in append to partition {}, which exceeds the maximum "
                              "configured segment size of {}.",
                              bytes.size(), tp_name_, config->segment_bytes));
  std::optional<log_state::ProducerBatchInfo> producer;
  if (batch.has_producer_id()) {
    auto info = log_state::producer_batch_info(bytes);
    if (!info) return reject(ErrorCode::kInvalidRecord, info.error().what);
    producer = *info;
    MutexLock lock(mutex_);
    auto result = validate_producer_state(*producer, p);
    const auto kept = result && !*result ? producers_.oldest_batch_after(*producer) : std::nullopt;
    lock.unlock();
    if (kept && history_budget_.available(p.now.mono)) {
      if (wait == DiskWait::kNever) return std::nullopt;
      const auto known = find_batch(segment_list(), *producer, kept->first_offset(), history_budget_);
      if (!known) return handle_storage_error(known.error(), "looking for a producer's batch");
      if (*known) result = duplicate_of(**known);
    }
    if (result) return result;
  }

  NewBatch run{{0, std::ssize(bytes.bytes()), first, last, p.batch.max_timestamp, p.epoch, 2,
                first + p.batch.max_timestamp_delta},
               producer};
  const Result<bool> ended_txn = write_run({&run, 1}, bytes, p.now);
  if (!ended_txn) return handle_storage_error(ended_txn.error(), "appending records");

  LogAppendInfo out;
  out.log_start_offset = log_start_;
  out.ended_txn = *ended_txn;
  out.first_offset = first;
  out.last_offset = last;
  out.log_end_offset = last + 1;
  out.max_timestamp = p.batch.max_timestamp;
  if (config->message_timestamp_is_append_time) out.log_append_time_ms = p.batch.max_timestamp;
  return out;
}

Result<bool> Log::write_run(std::span<NewBatch> run, Bytes bytes, Now now) {
  // The first offset of a magic 0 or 1 batch is unknown, so a segment rolled for it starts at the log end offset.
  const Offset first = run.front().info.magic == 2 ? run.front().info.base_offset : log_end_.load();
  const Offset end = run.back().info.last_offset + 1;
  int64_t max_timestamp = -1;
  for (const auto& batch : run) max_timestamp = std::max(max_timestamp, batch.info.max_timestamp);
  MutexLock lock(mutex_);
  const std::shared_ptr<const LogConfig> config = config_;
  const int64_t jitter_ms = roll_jitter_ms_;
  Segment& last = *active();
  lock.unlock();
  const bool rolls = last.should_roll(*config, jitter_ms, bytes.size(), max_timestamp, end - 1, now.wall_ms);
  if (rolls) KZ_RETURN_IF_ERROR(roll(first, now.wall_ms));

  Segment& segment = rolls ? active_segment() : last;
  const int64_t position = segment.size();
  const int64_t shift = position - run.front().info.position;
  std::vector<BatchInfo> several;  // a single batch needs no allocation
  for (auto& batch : run) {
    batch.info.position += shift;
    if (run.size() > 1) several.push_back(batch.info);
  }
  const auto started = std::chrono::steady_clock::now();
  KZ_RETURN_IF_ERROR(segment.append(bytes, several.empty() ? std::span(&run.front().info, 1) : std::span(several),
                                    config->index_interval_bytes));
  env().record_write_latency(std::chrono::steady_clock::now() - started);
  if (env().full.load(std::memory_order_relaxed) && env().full.exchange(false))
    logger().info("Disk space is available again; accepting appends");

  // None of this is visible until the log end offset advances. Completed transactions stay unstable until the high
  // watermark passes their markers.
  std::vector<AbortedEntry> aborted;
  bool ended_txn = false;
  lock.lock();
  for (const auto& [info, producer] : run) {
    if (info.leader_epoch >= 0 && (epochs_.assign(info.leader_epoch, info.base_offset) || epoch_begun_)) {
      epochs_dirty_ = true;
      epoch_begun_ = false;
    }
    if (!producer) continue;
    const auto ended = producers_.apply(*producer);
    if (!ended) continue;
    ended_txn = true;
    if (const auto entry = complete_txn(*ended, producers_)) aborted.push_back(*entry);
  }
  producers_.set_end_offset(end);
  if (!aborted.empty()) {
    lock.unlock();
    for (const AbortedEntry& entry : aborted)
      KZ_RETURN_IF_ERROR(segment.txn_index().append(entry));  // never lacks resources
    lock.lock();
  }
  active_size_ = segment.size();
  high_watermark_distrusted_ = false;
  hints_.add({first, segment.base(), position});
  KZ_ASSERT(log_end_ <= first && first < end);  // there is only one writer
  log_end_.store(end, std::memory_order_release);
  publish_stable_offset();
  return ended_txn;
}

Status Log::roll(Offset base, int64_t now_ms) {
  std::shared_ptr<Segment> old;
  std::string directory;
  int64_t preallocate_bytes = 0;
  {
    MutexLock lock(mutex_);
    old = active();
    directory = dir_;
    preallocate_bytes = preallocation_of(*config_);
  }
  if (old->base() == base) {
    // Only an empty segment can roll to its own base offset. That happens when segment.index.bytes is so small that
    // empty indexes are full.
    return old->size() == 0 ? Status{} : fail(Errc::kInternal, "segment with this base offset exists", base);
  }
  KZ_RETURN_IF_ERROR(old->seal());
  const RollMarker marker{old->base(), old->size()};
  KZ_RETURN_IF_ERROR(marker.create(fs_, directory));
  auto segment = Segment::create(fs_, directory, base, now_ms, preallocate_bytes);
  if (!segment) {
    if (auto ok = marker.remove(fs_, directory); !ok) return std::unexpected(as_fatal(ok.error()));
    // The old segment may now grow past `base`, so a power failure must not bring the removed files back.
    const Status synced = sync_directory_entries();
    if (!synced && !is_resource_exhausted(synced.error())) return synced;
    MutexLock lock(mutex_);
    directory_dirty_ = directory_dirty_ || !synced;
    return std::unexpected(segment.error());
  }
  {
    MutexLock lock(mutex_);
    segments_.emplace(base, std::move(*segment));
    roll_markers_.push_back(marker);
    active_size_ = 0;
    directory_dirty_ = true;
    producers_.set_end_offset(base);
  }
  logger().info("Rolled new log segment at offset {}", base);
  snapshot_producers_async(base);
  run_in_background([self = shared_from_this(), base] { (void)self->flush_to(base, false); });
  return {};
}

// ---- Follower appends ----
// Source: UnifiedLog.appendAsFollower, Partition.appendRecordsToFollowerOrFutureReplica @ 3.4.0. All headers and CRCs
// are checked once, before anything is written. A rejected append must leave no bytes in the segment, because the next
// fetch returns the same records again.

void Log::append_as_follower(Slice records, LeaderEpoch epoch, Now now, AppendDone done) {
  auto work = [this, records = std::move(records), epoch, now]()
                  KZ_REQUIRES(job_mutex()) { return write_fetched(records, epoch, now); };
  // A failed append may have stored some of the batches, so it needs the flush too.
  auto report = [this, done = std::move(done)](AppendResult appended) mutable {
    before_next_fetch([result = std::move(appended), done = std::move(done)](Status flushed) mutable {
      if (result && !flushed) result = reject(ErrorCode::kKafkaStorageError, "flush failed");
      if (done) done(std::move(result));
    });
  };
  jobs_.submit(JobThread::kAppend, std::move(work), AppendDone(std::move(report)));
}

std::expected<std::vector<Log::NewBatch>, AppendFailure> Log::check_fetched(Bytes records) const {
  std::vector<NewBatch> batches;
  kafka::BatchIterator it(records);
  Offset previous_last = -1;
  int64_t position = 0;
  while (const auto bytes = it.next()) {
    const auto info = parse_batch_info(*bytes, position);
    if (!info) return reject(ErrorCode::kCorruptMessage, info.error().what);
    if (!(info->magic == 2 ? kafka::BatchView(*bytes).crc_ok() : kafka::legacy_crc_ok(*bytes)))
      return reject(ErrorCode::kCorruptMessage,
                    fmt::format("Record is corrupt at offset {} in topic partition {}.", info->base_offset, tp_name_));
    // A batch of magic 0 or 1 stores only its last offset.
    if (info->last_offset <= previous_last || info->base_offset <= previous_last ||
        info->last_offset < info->base_offset || info->last_offset == INT64_MAX)
      return reject(ErrorCode::kOffsetOutOfRange, fmt::format("Out of order offsets found in append to {}: {} after {}",
                                                              tp_name_, info->base_offset, previous_last));
    NewBatch batch{*info, std::nullopt};
    if (info->magic == 2 && kafka::BatchView(*bytes).has_producer_id()) {
      auto producer = log_state::producer_batch_info(*bytes);
      if (!producer) return reject(ErrorCode::kCorruptMessage, producer.error().what);
      batch.producer = *producer;
    }
    previous_last = info->last_offset;
    position += info->size;
    batches.push_back(batch);
  }
  return batches;
}

AppendResult Log::write_fetched(const Slice& records, LeaderEpoch epoch, Now now) {
  int64_t segment_bytes = 0;
  {
    MutexLock lock(mutex_);
    if (auto why = check_writable(epoch, false)) return std::unexpected(std::move(*why));
    segment_bytes = config_->segment_bytes;
  }
  auto checked = check_fetched(records);
  if (!checked) return std::unexpected(std::move(checked.error()));
  std::span<NewBatch> batches = *checked;
  // The leader sends a fetch response straight from its file, which may have been truncated and rewritten since the
  // read (KAFKA-18723). Appends to a future replica have no epoch.
  const auto newer = std::ranges::find_if(batches, [&](const auto& batch) { return batch.info.leader_epoch > epoch; });
  if (epoch >= 0 && newer != batches.end()) {
    logger().info(
        "The leader of epoch {} sent offset {} of epoch {}: waiting for a LeaderAndIsr request with that epoch", epoch,
        newer->info.base_offset, newer->info.leader_epoch);
    return reject(ErrorCode::kFencedLeaderEpoch, "The leader epoch has changed.");
  }
  LogAppendInfo out;
  if (!batches.empty()) {
    out.first_offset = batches.front().info.base_offset;
    out.last_offset = batches.back().info.last_offset;
    if (out.first_offset < log_end_) {
      // The leader's log start offset may be inside a batch, which is fetched whole. An empty log then restarts at the
      // base offset of that batch.
      if (log_start_ != log_end_ || batches.front().info.last_offset < log_end_)
        return reject(ErrorCode::kOffsetOutOfRange,
                      fmt::format("Unexpected offset in append to {}. First offset {} is less than the next offset {}",
                                  tp_name_, out.first_offset, log_end_.load()));
      if (auto ok = truncate_fully(out.first_offset); !ok) return handle_storage_error(ok.error(), "truncating log");
    }
  }
  // Use a single write, unless the batches do not fit in one segment.
  while (!batches.empty()) {
    const BatchInfo& first = batches.front().info;
    size_t count = 1;
    int64_t bytes = first.size;
    while (count < batches.size() && bytes + batches[count].info.size <= segment_bytes &&
           batches[count].info.last_offset - first.base_offset <= INT32_MAX)
      bytes += batches[count++].info.size;
    const Bytes run = records.bytes().subspan(static_cast<size_t>(first.position), static_cast<size_t>(bytes));
    if (auto ok = write_run(batches.first(count), run, now); !ok) {
      {
        // The run may have rolled across an offset gap. The log then ends at the new segment's base offset, as it would
        // after a clean restart. Otherwise a later append could write offsets below that base.
        MutexLock lock(mutex_);
        if (active()->base() > log_end_) log_end_.store(active()->base(), std::memory_order_release);
      }
      return handle_storage_error(ok.error(), "appending records");
    }
    for (const auto& batch : batches.first(count))
      out.max_timestamp = std::max(out.max_timestamp, batch.info.max_timestamp);
    batches = batches.subspan(count);
  }
  out.log_start_offset = log_start_;
  out.log_end_offset = log_end_;
  return out;
}

std::vector<LogGap> Log::gaps() const {
  MutexLock lock(mutex_);
  std::vector<LogGap> out;
  for (const LogGap& gap : gaps_)
    if (gap.end > log_start_) out.push_back({std::max<Offset>(gap.first, log_start_), gap.end});
  return out;
}

void Log::fill_gap(Offset offset, Slice records, LeaderEpoch epoch, OffsetDone done) {
  auto work = [this, offset, records = std::move(records), epoch]() KZ_REQUIRES(job_mutex()) {
    const Result<Offset> next = write_gap(offset, records.bytes(), epoch);
    if (next) return *next;
    gap_writer_.reset();
    logger().warn("Cannot fill the gap at offset {}: {} ({})", offset, error_text(next.error()), next.error().what);
    return offset;
  };
  jobs_.submit(JobThread::kDisk, std::move(work), std::move(done));
}

// A segment joins the log when it is full, or when the leader has no more records for the gap.
Result<Offset> Log::write_gap(Offset offset, Bytes records, LeaderEpoch epoch) {
  KZ_RETURN_IF_ERROR(check_truncation(offset, epoch));
  const std::vector<LogGap> all = gaps();
  const auto gap = std::ranges::upper_bound(all, offset, {}, &LogGap::end);
  if (gap == all.end()) return fail(Errc::kCancelled, "the gap is no longer part of the log");
  const auto batches = check_fetched(records);
  if (!batches) return fail(Errc::kCorrupt, "the leader's records");
  const View before = view();
  SegmentMap segments;
  for (const auto& segment : before.segments) segments.emplace(segment->base(), segment);
  if (!gap_writer_ || gap_writer_->segment_base() != gap->first || gap_writer_->next_offset() != offset) {
    if (offset != gap->first) return fail(Errc::kCancelled, "the gap has changed");
    log_state::ProducerStateTable producers;
    KZ_RETURN_IF_ERROR(rebuild_producers(fs_, dir(), segments, log_start_offset(), offset, INT64_MIN, producers,
                                         LaterSnapshots::kKeep));
    gap_writer_.emplace(fs_, dir(), std::move(producers));
  }
  const LogConfig config = this->config();
  const LeaderEpoch epoch_max = epoch_for_offset(gap->end);
  bool fits = true;
  bool belongs = true;
  for (auto it = batches->begin(); it != batches->end() && fits; ++it) {
    const BatchInfo& info = it->info;
    belongs =
        info.base_offset == gap_writer_->next_offset() && info.last_offset < gap->end && info.leader_epoch <= epoch_max;
    if (!belongs) break;
    const Bytes batch = records.subspan(static_cast<size_t>(info.position), static_cast<size_t>(info.size));
    KZ_TRY(fits, gap_writer_->append(info, batch, config));
  }
  const Offset next = gap_writer_->next_offset();
  if (fits && belongs && next < gap->end) return next;

  KZ_TRY(const auto filled, gap_writer_->finish_segment());
  if (!filled) return fail(Errc::kNotFound, "the leader lacks these records too");
  if (fits) gap_writer_.reset();
  std::vector<std::shared_ptr<Segment>> emptied;
  if (segments.contains(filled->base())) emptied.push_back(segments.at(filled->base()));
  KZ_RETURN_IF_ERROR(swap_in(emptied, filled, before.truncation_count));
  logger().info("Filled the gap from offset {} to {} with the leader's records", filled->base(), next - 1);
  MutexLock lock(mutex_);
  for (LogGap& known : gaps_)
    if (known.end == gap->end) known.first = next;
  std::erase(gaps_, LogGap{next, next});
  lock.unlock();
  // If not even the first batch fitted, it begins the next segment.
  return !fits && next == offset ? write_gap(offset, records, epoch) : next;
}

void Log::load_batch(Offset offset, std::move_only_function<void(Slice)> done) {
  const auto work = [this, offset] {
    const Result<LogReadInfo> found = read(offset, 1, INT64_MAX, true);
    return found ? read_chain(found->records).value_or(Slice()) : Slice();
  };
  jobs_.submit(JobThread::kDisk, work, std::move(done));
}

// ---- Reads and timestamp lookups ----
// Source: LocalLog.read, UnifiedLog.fetchOffsetByTimestamp @ 3.4.0. Unlike in Kafka, a read always ends at a batch
// boundary, so no partial batch is sent that the client would discard.

void Log::layout_changed() {
  hints_.clear();
  prefetches_.forget_loaded();
  ++layout_version_;
}

// Readers reference segments but do not keep their files open, and writers do not wait for readers. A file that is
// deleted or truncated during a read is therefore not a disk error, and the read is retried. Fails with kCancelled if
// the log is being truncated or has been deleted.
template <class Lookup>
auto Log::retry_if_segments_changed(Lookup lookup) {
  uint64_t layout = layout_version_;
  std::shared_ptr<Segment> segment;  // the last segment accessed
  auto out = lookup(segment);
  while (!out && (out.error().code == Errc::kNotFound || is_corruption(out.error()))) {
    {
      MutexLock lock(mutex_);
      if (truncating_ || renamed_for_deletion_)
        out = fail(Errc::kCancelled, "reading a log that is being truncated or deleted");
      if (layout == layout_version_) break;
      layout = layout_version_;
    }
    out = lookup(segment);
  }
  if (!out && is_corruption(out.error()) && segment) report_corruption(*segment, out.error(), layout);
  return out;
}

// Logs each corrupt segment only once, because clients retry immediately. Ignores errors that a truncation since
// `layout` may have caused.
void Log::report_corruption(Segment& segment, const Error& error, uint64_t layout) {
  {
    MutexLock lock(mutex_);
    if (truncating_ || renamed_for_deletion_ || layout != layout_version_ ||
        std::ranges::count(corruption_reported_, segment.base()) > 0)
      return;
    corruption_reported_.push_back(segment.base());
  }
  const std::string file = segment.file().current_path();
  logger().error(
      "{} is corrupt: {} at {}. Run `kz dump-log --files {}` to see the intact batches. If another replica is in sync, "
      "stop this broker and remove {} to replicate it again. Otherwise stop it and remove the segment's .index file: "
      "the next start sets the rest of the segment aside",
      file, error.what, error.detail, file, parent_directory(file));
}

namespace {

using Segments = std::vector<std::shared_ptr<Segment>>;

std::vector<AbortedEntry> aborted_in(const Segments& segments, Offset from, Offset upper_bound) {
  std::vector<AbortedEntry> found;
  for (const auto& segment : segments)
    if (segment->txn_index().collect(from, upper_bound, found)) break;
  return found;
}

std::vector<AbortedTxn> to_aborted_txns(const std::vector<AbortedEntry>& entries) {
  std::vector<AbortedTxn> out;
  out.reserve(entries.size());
  for (const auto& e : entries) out.push_back({e.producer_id, e.first_offset});
  return out;
}

// A fetch response keeps its files open until it is sent. When file descriptors are scarce, only the first partition
// with data gets one; the other partitions are served by later fetches.
bool holds_scarce_descriptor(Chain& records) {
  return std::ranges::any_of(records.pieces(), [](const Chain::Piece& piece) {
    const auto* file = std::get_if<FileSlice>(&piece);
    return file != nullptr && file_descriptor_budget().scarce(file->fd);
  });
}

}  // namespace

Result<LogReadInfo> Log::read(Offset from, int64_t max_bytes, Offset upper_bound, bool at_least_one) {
  return read_records({from, max_bytes, upper_bound, at_least_one, false}, DiskWait::kAllowed);
}

Result<LogReadInfo> Log::read_committed(Offset from, int64_t max_bytes, Offset upper_bound, bool at_least_one) {
  return read_records({from, max_bytes, upper_bound, at_least_one, true}, DiskWait::kAllowed);
}

Result<LogReadInfo> Log::read_cached(const LogReadRequest& request) {
  if (request.from != known_miss_) {
    auto cached = read_records(request, env().read_pool ? DiskWait::kNever : DiskWait::kAllowed);
    if (cached || cached.error().code != Errc::kWouldBlock) return cached;
  }
  MutexLock lock(mutex_);
  const auto loaded = prefetches_.loaded_part(request, std::chrono::steady_clock::now());
  if (!loaded) {
    known_miss_ = request.from;
    return std::unexpected(loaded.error());
  }
  lock.unlock();
  const BlockingScope just_prefetched(Blocking::kAllowed);
  return read_records(loaded->request, loaded->assume_cached ? DiskWait::kAllowed : DiskWait::kNever);
}

void Log::prefetch(const LogReadRequest& request, std::move_only_function<void()> done) {
  const LogReadRequest load{request.from, request.max_bytes, request.upper_bound, true};
  {
    MutexLock lock(mutex_);
    if (!env().read_pool || !prefetches_.begin(load)) return;
  }
  auto job = [this, self = shared_from_this(), load, done = std::move(done)]() mutable {
    const uint64_t layout = layout_version_;
    const Status status = retry_if_segments_changed([&](std::shared_ptr<Segment>& in) -> Status {
      KZ_TRY(const LogReadInfo found, read_from(load, DiskWait::kAllowed, in, nullptr));
      return load_into_page_cache(found.records);
    });
    const bool verified = status && read_records(load, DiskWait::kNever);
    {
      MutexLock lock(mutex_);
      known_miss_ = -1;
      prefetches_.finish(load.from, status, verified, std::chrono::steady_clock::now());
      if (layout != layout_version_) prefetches_.forget_loaded();
    }
    done();
  };
  if (env().read_pool(std::move(job))) return;
  MutexLock lock(mutex_);
  prefetches_.cancel(load.from);
}

void Log::submit_search(std::move_only_function<void()> job) {
  if (!env().search_pool) return job();
  env().search_pool(std::move(job));
}

Result<LogReadInfo> Log::read_records(const LogReadRequest& request, DiskWait wait) {
  Segments segments;
  const auto lookup = [&](auto& in) { return read_from(request, wait, in, request.committed ? &segments : nullptr); };
  KZ_TRY(LogReadInfo out, retry_if_segments_changed(lookup));
  if (!request.committed || out.records.empty()) return out;
  const Offset end = out.end_offset >= 0 ? std::min(out.end_offset, request.upper_bound) : request.upper_bound;
  out.aborted = to_aborted_txns(aborted_in(segments, request.from, end));
  return out;
}

Result<LogReadInfo> Log::read_from(const LogReadRequest& request, DiskWait wait, std::shared_ptr<Segment>& segment,
                                   Segments* remaining_segments) {
  const auto [from, max_bytes, upper_bound, at_least_one, committed] = request;
  LogReadInfo out;
  const uint64_t layout = layout_version_;
  for (Offset seek = from;;) {
    std::optional<int64_t> start;
    std::optional<int64_t> limit;
    bool last = false;
    Offset next_base = INT64_MAX;
    Offset upper = upper_bound;
    int64_t size = 0;
    {
      MutexLock lock(mutex_);
      if (offline()) return fail(Errc::kIo, "log directory is offline");
      if (from < log_start_ || from > log_end_) return fail(Errc::kOutOfRange, "fetch offset", from);
      out.next_offset = log_end_;
      upper = std::min<Offset>(upper, log_end_);
      if (from >= upper) return out;
      auto it = segments_.upper_bound(seek);
      if (it == segments_.begin()) return fail(Errc::kOutOfRange, "fetch offset", from);
      if (it != segments_.end()) next_base = it->first;
      last = it == segments_.end();
      segment = std::prev(it)->second;
      if (remaining_segments != nullptr) {
        *remaining_segments = {segment};
        for (auto later = it; later != segments_.end(); ++later) remaining_segments->push_back(later->second);
      }
      // Bytes after active_size_ are still being written and are not below the log end offset yet.
      size = last ? active_size_ : segment->size();
      if (upper >= next_base || upper == log_end_)
        limit = size;
      else
        limit = hints_.find(upper, segment->base());
      start = hints_.find(seek, segment->base());
    }
    if (!limit) {
      KZ_TRY(const auto bound, segment->find(upper, size, nullptr, wait));
      limit = bound ? bound->position : size;
    }
    int64_t first_size = -1;
    if (!start) {
      int64_t valid_end = *limit;
      KZ_TRY(const auto first, segment->find(seek, *limit, &valid_end, wait));
      // Kafka continues with the next segment. Consumers then skip records unawares, and new replicas copy the gap.
      if (valid_end < *limit) return fail(Errc::kCorrupt, "incomplete batch", valid_end);
      if (first) {
        start = first->position;
        first_size = first->size;
      }
    }
    if (!start || *start >= *limit) {
      if (last || next_base >= upper) return out;
      seek = next_base;
      continue;
    }
    OffsetPosition end{upper >= next_base ? next_base : upper, *limit};
    if (*limit - *start > max_bytes) {
      KZ_TRY(end, segment->last_boundary(*start, *start + std::max<int64_t>(max_bytes, 0), wait));
      if (end.position == *start) {
        if (!at_least_one) return out;
        if (first_size < 0) {
          HeaderScan scan(segment->file(), *start, *limit, wait);
          KZ_TRY(const auto first, scan.next());
          if (!first) return fail(Errc::kCorrupt, "batch header", *start);
          first_size = first->size;
        }
        end = {-1, *start + first_size};
      }
    }
    KZ_ASSERT(end.position > *start);  // a read returns at least one batch
    KZ_TRY(Chain records, segment->slice(*start, end.position - *start, wait));
    if (!at_least_one && holds_scarce_descriptor(records)) {
      segment->file().close();  // the number of the next file descriptor shows whether they are still scarce
      return out;
    }
    out.records = std::move(records);
    out.end_offset = end.offset >= 0 ? end.offset : std::min(next_base, upper);
    if (end.offset >= 0 && end.offset < next_base) {
      MutexLock lock(mutex_);
      if (layout == layout_version_) hints_.add({end.offset, segment->base(), end.position});
    }
    return out;
  }
}

Result<TimestampOffset> Log::find_by_timestamp(int64_t timestamp) {
  return retry_if_segments_changed([&](auto& in) { return search_timestamp(timestamp, in); });
}

Result<TimestampOffset> Log::search_timestamp(int64_t timestamp, std::shared_ptr<Segment>& in) {
  if (offline()) return fail(Errc::kIo, "log directory is offline");
  const auto segments = segment_list();
  for (const auto& segment : segments) {
    const int64_t largest = segment->largest_timestamp();
    if (largest < timestamp) continue;
    in = segment;
    KZ_TRY(const auto found, segment->find_by_timestamp(timestamp, log_start_offset(), segment->size()));
    // As in Kafka, search only the first segment whose largest timestamp reaches the target. Continue only if that
    // timestamp is unknown (INT64_MAX).
    if (found || largest != INT64_MAX) return found.value_or(TimestampOffset{});
  }
  return TimestampOffset{};
}

Result<TimestampOffset> Log::find_max_timestamp() {
  return retry_if_segments_changed([&](std::shared_ptr<Segment>& in) -> Result<TimestampOffset> {
    if (offline()) return fail(Errc::kIo, "log directory is offline");
    TimestampOffset best;
    for (const auto& segment : segment_list()) {
      const TimeEntry t = segment->max_timestamp();
      if (t.timestamp <= best.timestamp) continue;
      best = {t.timestamp, t.offset, -1};
      in = segment;
    }
    if (best.timestamp < 0) return best;
    // The time index identifies only the batch: its offset is often that of the batch's last record (KAFKA-16310).
    KZ_TRY(const auto record, in->find_by_timestamp(best.timestamp, in->base(), in->size()));
    if (record) return *record;
    best.leader_epoch = epoch_for_offset(best.offset);
    return best;
  });
}

std::vector<SegmentTime> Log::segment_times() const {
  const Offset start = log_start_offset();
  std::vector<SegmentTime> out;
  for (const auto& segment : segment_list()) out.push_back({std::max(segment->base(), start), segment->modified_ms()});
  return out;
}

std::vector<AbortedEntry> Log::aborted_entries(Offset from, Offset upper_bound) const {
  Segments segments;
  {
    MutexLock lock(mutex_);
    auto it = segments_.upper_bound(from);
    if (it != segments_.begin()) --it;
    for (; it != segments_.end(); ++it) segments.push_back(it->second);
  }
  return aborted_in(segments, from, upper_bound);
}

std::vector<AbortedTxn> Log::aborted_transactions(Offset from, Offset upper_bound) {
  return to_aborted_txns(aborted_entries(from, upper_bound));
}

// ---- Retention, DeleteRecords and truncation ----
// Source: UnifiedLog.truncateTo, deleteOldSegments, maybeIncrementLogStartOffset @ 3.4.0.

Status Log::delete_segments(const std::vector<Offset>& bases, const char* reason) {
  for (const Offset base : bases) {
    std::shared_ptr<Segment> segment;
    {
      MutexLock lock(mutex_);
      KZ_ASSERT(segments_.contains(base) && segments_.size() > 1);
      segment = std::move(segments_.extract(base).mapped());
      layout_changed();
    }
    KZ_RETURN_IF_ERROR(raise_log_start(first_segment_base()));
    if (auto ok = delete_segment(std::move(segment), reason); !ok) return std::unexpected(as_fatal(ok.error()));
  }
  return {};
}

// Renames the files now and removes them after file.delete.delay.ms, so that reads in progress can finish.
Status Log::delete_segment(std::shared_ptr<Segment> segment, const char* reason) {
  int64_t delay_ms = 0;
  {
    MutexLock lock(mutex_);
    delay_ms = config_->file_delete_delay_ms;
    directory_dirty_ = true;
  }
  logger().info("Deleting segment at base offset {} ({} bytes) due to {}", segment->base(), segment->size(), reason);
  if (const Status renamed = segment->change_suffix(std::string(kDeletedSuffix)); !renamed) {
    if (renamed.error().code != Errc::kDiskFull) return renamed;
    // A rename may need space, and retention is what frees it.
    for (const auto suffix : {kLogSuffix, kIndexSuffix, kTimeIndexSuffix, kTxnIndexSuffix}) {
      const Status removed = fs_.remove(dir() + "/" + segment_file_name(segment->base(), suffix));
      if (!removed && removed.error().code != Errc::kNotFound) return removed;
    }
  }
  KZ_RETURN_IF_ERROR(remove_snapshot(fs_, dir(), segment->base()));
  remove_later(std::move(segment), delay_ms);
  return {};
}

void Log::remove_later(std::shared_ptr<Segment> segment, int64_t delay_ms) {
  auto remove = [segment = std::move(segment), logger = logger()] {
    if (auto ok = segment->remove_files(); !ok)
      logger.warn("Cannot remove a deleted segment at base offset {}: {}", segment->base(), ok.error().what);
  };
  if (env().schedule_after)
    env().schedule_after(delay_ms, std::move(remove));
  else
    remove();
}

Status Log::raise_log_start(Offset offset) {
  MutexLock lock(mutex_);
  if (offset > high_watermark_) return fail(Errc::kOutOfRange, "log start above the high watermark", offset);
  if (offset <= log_start_) return {};
  KZ_ASSERT(offset <= log_end_);  // the high watermark never exceeds the log end offset
  log_start_.store(offset, std::memory_order_release);
  if (epochs_.truncate_from_start(offset)) epochs_dirty_ = true;
  producers_.on_log_start(offset);
  publish_stable_offset();
  logger().info("Incremented log start offset to {}", offset);
  return {};
}

Status Log::set_log_start_offset(Offset offset) {
  if (offline()) return fail(Errc::kIo, "log directory is offline");
  return raise_log_start(offset);
}

void Log::delete_old_segments(Now now, std::move_only_function<void(Result<int>)> done) {
  const auto work = [this, now]() KZ_REQUIRES(job_mutex()) { return delete_by_retention(now); };
  jobs_.submit(JobThread::kDisk, work, std::move(done));
}

Result<int> Log::delete_by_retention(Now now) {
  if (is_closed_or_offline()) return 0;
  review_set_aside(now);
  const LogConfig config = this->config();
  struct Item {
    Offset base;
    Offset next;  // base offset of the next segment, or the log end offset
    std::shared_ptr<Segment> segment;
    bool active;
  };
  std::vector<Item> items;
  int64_t total = 0;
  const Offset high = high_watermark();
  for (const auto& segment : segment_list()) {
    if (!items.empty()) {
      items.back().next = segment->base();
      items.back().active = false;
    }
    items.push_back({segment->base(), log_end_offset(), segment, true});
    total += segment->size();
  }
  size_t deleted = 0;
  // Deletes the oldest segments while `expired` returns true. Stops at the high watermark or at an empty active
  // segment.
  const auto delete_while = [&](const char* reason, auto&& expired) KZ_REQUIRES(job_mutex()) -> Status {
    std::vector<Offset> bases;
    while (deleted < items.size() && high >= items[deleted].next &&
           !(items[deleted].active && items[deleted].segment->size() == 0) && expired(items[deleted])) {
      // The log must always have a segment, so roll before deleting the active one.
      if (items[deleted].active) KZ_RETURN_IF_ERROR(roll(log_end_offset(), now.wall_ms));
      bases.push_back(items[deleted].base);
      total -= items[deleted].segment->size();
      ++deleted;
    }
    return delete_segments(bases, reason);
  };
  Status ok =
      delete_while("log start offset breach", [&](const Item& i) { return !i.active && i.next <= log_start_offset(); });
  if (ok && config.del && config.retention_bytes >= 0) {
    int64_t over = total - config.retention_bytes;
    ok = delete_while("retention size breach", [&](const Item& i) {
      if (over - i.segment->size() < 0) return false;
      over -= i.segment->size();
      return true;
    });
  }
  if (ok && config.del && config.retention_ms >= 0)
    ok = delete_while("retention time breach", [&](const Item& i) {
      return now.wall_ms - i.segment->largest_timestamp() > config.retention_ms;
    });
  if (!ok) {
    std::ignore = handle_storage_error(ok.error(), "deleting segments");
    return std::unexpected(ok.error());
  }
  return static_cast<int>(deleted);
}

void Log::truncate_to(Offset offset, LeaderEpoch epoch, ChangeDone done) {
  const auto work = [this, offset, epoch]() KZ_REQUIRES(job_mutex()) -> Status {
    KZ_RETURN_IF_ERROR(check_truncation(offset, epoch));
    // A future replica (no epoch) needs no backup, because the current replica still has the records.
    const Offset start = log_start_offset();
    if (epoch >= 0 && offset < log_end_offset()) {
      const bool alarming = std::max(offset, start) < committed_end() && !config().unclean_leader_election;
      const Status saved = set_aside_from(offset, alarming ? SetAsideKind::kCommitted : SetAsideKind::kTail);
      if (!saved && !is_resource_exhausted(saved.error())) storage_failed(saved.error(), "setting records aside");
      KZ_RETURN_IF_ERROR(saved);
    }
    const Status truncated = offset < first_segment_base() ? truncate_fully(offset) : truncate(offset);
    if (log_start_offset() >= start || !env().checkpoint_log_starts) return truncated;
    // After a crash, the old checkpoint would hide the records that are appended from now on.
    const Status written = env().checkpoint_log_starts();
    if (!written) storage_failed(as_fatal(written.error()), "lowering the log start offset");
    return truncated ? written : truncated;
  };
  jobs_.submit(JobThread::kDisk, work, std::move(done));
}

Offset Log::committed_end() const {
  MutexLock lock(mutex_);
  return high_watermark_distrusted_ ? log_end_offset() : high_watermark();
}

Status Log::set_aside_from(Offset offset, SetAsideKind kind) {
  const auto segments = segment_list();
  auto first = std::ranges::upper_bound(segments, offset, {}, &Segment::base);
  if (first != segments.begin()) --first;
  KZ_TRY(const auto batch, (*first)->find(offset, (*first)->size()));
  const int64_t position = batch ? batch->position : (*first)->size();
  KZ_TRY(const std::string path, set_aside_segments(fs_, dir(), kind, {first, segments.end()}, position));
  if (path.empty()) return {};
  if (kind == SetAsideKind::kTail) {
    logger().info("Saved the records from offset {} on in {} before truncating them", offset, path);
  } else {
    logger().error(
        "Possible data loss: the leader does not have offsets {} to {}, which may have been acknowledged (the leader "
        "lost part of its log, or was elected uncleanly). Run `kz set-aside {}` to see this replica's copy, and "
        "add --replay to produce it again or --dismiss to accept the loss",
        offset, committed_end() - 1, path);
  }
  MutexLock lock(mutex_);
  set_aside_.add(path.substr(path.rfind('/') + 1));
  return {};
}

Result<std::string> Log::set_aside_stale_log(const std::string& path, kafka::Uuid stale_id) {
  const std::string target = fmt::format("{}/{}{}", dir(), kSetAsideTopicPrefix, stale_id.to_string());
  KZ_RETURN_IF_ERROR(fs_.rename(path, target));
  MutexLock lock(mutex_);
  ++set_aside_.others;
  directory_dirty_ = true;
  return target;
}

bool Log::has_set_aside_records() const {
  MutexLock lock(mutex_);
  return !set_aside_.committed.empty();
}

std::vector<std::string> Log::committed_set_aside() const {
  MutexLock lock(mutex_);
  std::vector<std::string> paths;
  for (const std::string& name : set_aside_.committed) paths.push_back(dir_ + "/" + name);
  return paths;
}

Status Log::list_set_aside() {
  KZ_TRY(auto names, fs_.list(dir()));
  std::ranges::sort(names);
  SetAsideDirectories found;
  for (const std::string& name : names) found.add(name);
  MutexLock lock(mutex_);
  set_aside_ = std::move(found);
  return {};
}

// Errors are logged by review_set_aside().
void Log::refresh_set_aside() {
  if (!has_set_aside_records()) return;
  jobs_.submit(JobThread::kDisk, [this]() KZ_REQUIRES(job_mutex()) { return list_set_aside(); }, ChangeDone());
}

// Applies retention to set-aside data, and warns about the committed records.
void Log::review_set_aside(Now now) {
  {
    MutexLock lock(mutex_);
    if (set_aside_.committed.empty() && set_aside_.others == 0) return;
  }
  const LogConfig config = this->config();
  const auto limit = [&](int64_t value) { return config.del && value >= 0 ? std::optional(value) : std::nullopt; };
  Status ok = expire_set_aside(fs_, dir(), now.wall_ms, limit(config.retention_ms), limit(config.retention_bytes));
  if (ok) ok = list_set_aside();
  if (!ok) return logger().warn("Cannot check the set-aside data in {}: {}", dir(), error_text(ok.error()));
  for (const std::string& path : committed_set_aside())
    logger().warn("Committed records that the leader lost are saved in {}: replay or dismiss them with `kz set-aside`",
                  path);
}

void Log::truncate_fully_and_start_at(Offset offset, LeaderEpoch epoch, ChangeDone done) {
  const auto work = [this, offset, epoch]() KZ_REQUIRES(job_mutex()) -> Status {
    KZ_RETURN_IF_ERROR(check_truncation(offset, epoch));
    return truncate_fully(offset);
  };
  jobs_.submit(JobThread::kDisk, work, std::move(done));
}

Status Log::check_truncation(Offset offset, LeaderEpoch epoch) const {
  if (offset < 0) return fail(Errc::kInvalidArgument, "truncation offset", offset);
  MutexLock lock(mutex_);
  if (offline()) return fail(Errc::kIo, "log directory is offline");
  return check_writable(epoch, false) ? fail(Errc::kCancelled, "truncation for an old leader epoch", epoch) : Status{};
}

// A truncation cannot pin the directory's file descriptor, so it frees one if necessary. This does not repeat a failed
// sync, because the directory could not be opened.
Status Log::sync_directory_entries() {
  const Status synced = fs_.sync_directory(dir());
  if (synced || synced.error().code != Errc::kTooManyOpenFiles) return synced;
  fs_.open_files().close_idle(SIZE_MAX);
  return fs_.sync_directory(dir());
}

// Runs the destructive part of a truncation. A partly truncated log can be neither served nor retried, so any error
// becomes kIo, which takes the directory offline until recovery. On success, call finish_truncation().
Status Log::run_irreversibly(const std::function<Status()>& truncate_files) {
  {
    MutexLock lock(mutex_);
    truncating_ = true;
  }
  const Status done = truncate_files();
  return done ? done : std::unexpected(as_fatal(done.error()));
}

// The truncation must be durable before new records are appended. Otherwise a power failure could restore the old
// records, and the epoch checkpoint would attribute them to the new epoch.
// Steps that may run out of file descriptors come first, while the log is intact and the caller can retry. Segments,
// offsets and producer state change atomically at the end, because readers and the cleaner run concurrently.
Status Log::truncate(Offset offset) {
  MutexLock no_flush(flush_mutex_);
  if (offset >= log_end_) {
    MutexLock lock(mutex_);
    if (epochs_.truncate_from_end(log_end_)) epochs_dirty_ = true;
    return {};
  }
  logger().info("Truncating to offset {}", offset);
  const auto segments = segment_list();
  const std::span later(std::ranges::upper_bound(segments, offset, {}, &Segment::base), segments.end());
  KZ_ASSERT(later.size() < segments.size());  // offsets below the first segment need truncate_fully()
  Segment& target = *segments[segments.size() - later.size() - 1];
  const auto truncate_files = [&]() KZ_REQUIRES(job_mutex(), flush_mutex_) -> Status {
    // Delete from the end, so that a crash cannot leave a gap.
    for (const auto& segment : std::views::reverse(later)) KZ_RETURN_IF_ERROR(delete_segment(segment, "truncation"));
    KZ_RETURN_IF_ERROR(remove_roll_markers(target.base(), INT64_MAX));
    KZ_RETURN_IF_ERROR(sync_directory_entries());  // also for the snapshots that producers_before() has removed
    return target.truncate_to(offset, 0);
  };
  const auto work = [&]() KZ_REQUIRES(job_mutex(), flush_mutex_) -> Status {
    // Kafka ends the log at `offset` in any case. A follower then never fetches the records that it lacks before it.
    for (const LogGap& gap : gaps())
      if (gap.first < offset && offset < gap.end) offset = gap.first;
    KZ_TRY(const Offset kept_end, target.end_after_truncation(offset));
    offset = std::max(kept_end, std::min(offset, log_start_offset()));
    KZ_RETURN_IF_ERROR(before_truncation(offset));
    KZ_TRY(auto producers, producers_before(offset));
    KZ_TRY(const Segment::PinnedFiles pinned, target.pin_files());
    KZ_RETURN_IF_ERROR(run_irreversibly(truncate_files));
    {
      MutexLock lock(mutex_);
      segments_.erase(segments_.upper_bound(offset), segments_.end());
      KZ_ASSERT(active().get() == &target && target.base() <= offset);
      producers.set_expiration(producers_.expiration_ms());
      producers_ = std::move(producers);
      if (epochs_.truncate_from_end(offset)) epochs_dirty_ = true;
      finish_truncation(offset);
    }
    const Status synced = target.sync();
    return synced ? synced : std::unexpected(as_fatal(synced.error()));
  };
  auto ok = work();
  if (!ok) std::ignore = handle_storage_error(ok.error(), "truncating log");
  return ok;
}

// Deletes all records and restarts the log at `offset`. Orders its steps like truncate().
Status Log::truncate_fully(Offset offset) {
  MutexLock no_flush(flush_mutex_);
  logger().info("Truncating the whole log and restarting at offset {}", offset);
  const std::string directory = dir();
  const auto segments = segment_list();
  std::shared_ptr<Segment> remaining;
  // The new segment gets its name last, so that a crash leaves a prefix of the old log and no gap.
  const auto truncate_files = [&](const std::vector<Offset>& snapshots)
                                  KZ_REQUIRES(job_mutex(), flush_mutex_) -> Status {
    for (const Offset s : snapshots) KZ_RETURN_IF_ERROR(remove_snapshot(fs_, directory, s));
    for (const auto& segment : std::views::reverse(segments))
      KZ_RETURN_IF_ERROR(delete_segment(segment, "truncation of the whole log"));
    KZ_RETURN_IF_ERROR(remove_roll_markers(0, INT64_MAX));
    KZ_RETURN_IF_ERROR(remaining->change_suffix({}));
    return sync_directory_entries();
  };
  const auto work = [&]() KZ_REQUIRES(job_mutex(), flush_mutex_) -> Status {
    KZ_RETURN_IF_ERROR(before_truncation(0));
    KZ_TRY(const auto snapshots, list_snapshots(fs_, directory));
    KZ_TRY(remaining, Segment::create(fs_, directory, offset, 0, preallocation_of(config()), ".tmp"));
    KZ_RETURN_IF_ERROR(
        run_irreversibly([&]() KZ_REQUIRES(job_mutex(), flush_mutex_) { return truncate_files(snapshots); }));
    MutexLock lock(mutex_);
    segments_ = {{offset, remaining}};
    gaps_.clear();
    producers_.clear(offset);
    last_snapshot_offset_ = 0;
    if (epochs_.clear()) epochs_dirty_ = true;
    finish_truncation(offset);
    log_start_.store(offset, std::memory_order_release);
    high_watermark_.store(offset, std::memory_order_release);
    recovery_point_ = offset;
    return {};
  };
  auto ok = work();
  if (!ok) std::ignore = handle_storage_error(ok.error(), "truncating log");
  return ok;
}

void Log::finish_truncation(Offset offset) {
  ++truncation_count_;  // a cleaning pass may have begun since before_truncation()
  KZ_ASSERT(truncating_ && active()->base() <= offset);
  truncating_ = false;
  std::erase_if(gaps_, [offset](const LogGap& gap) { return gap.end > offset; });
  layout_changed();
  active_size_ = active()->size();
  log_end_.store(offset, std::memory_order_release);
  log_start_.store(std::min<Offset>(log_start_, offset), std::memory_order_release);
  high_watermark_.store(std::min<Offset>(high_watermark_, offset), std::memory_order_release);
  recovery_point_ = std::min(recovery_point_, offset);
  KZ_ASSERT(epochs_.empty() || epochs_.latest()->start_offset < offset);
  // Replay marks every completed transaction as unreplicated, and the high watermark may not advance again to fix that.
  producers_.on_high_watermark(high_watermark_);
  publish_stable_offset();
}

Result<log_state::ProducerStateTable> Log::producers_before(Offset end) {
  MutexLock lock(mutex_);
  const Offset start = std::min<Offset>(log_start_, end);
  log_state::ProducerStateTable table(producers_.expiration_ms());
  table.set_budget(env().producer_budget, tp_name_);
  last_snapshot_offset_ = 0;  // later snapshots are deleted even if the rebuild fails
  const auto segments = segments_;
  lock.unlock();
  KZ_TRY(const Offset used, rebuild_producers(fs_, dir(), segments, start, end, INT64_MIN, table));
  lock.lock();
  if (used > start) last_snapshot_offset_ = used;
  return table;
}

// ---- Log cleaner support ----
// Source: LocalLog.replaceSegments, LogLoader.removeTempFilesAndCollectSwapFiles @ 3.4.0. A segment swap uses the same
// file names as Kafka, so either implementation can recover from a crash at any step (see recovery.cc):
// 1. The new segment is written as .cleaned. Startup deletes it, along with any partly renamed .swap files.
// 2. It is renamed to .swap. Startup uses it to replace the segments in its offset range.
// 3. The old segments are renamed to .deleted, and removed after file.delete.delay.ms or at startup.
// 4. The .swap suffix is removed.

bool Log::compacted() const {
  MutexLock lock(mutex_);
  return config_->compact;
}

std::optional<log_state::CleanableLog> Log::cleanable(Offset cleaned_to) const {
  log_state::CleanableLog out;
  std::vector<std::shared_ptr<Segment>> segments;
  {
    MutexLock lock(mutex_);
    if (!config_->compact || offline() || closed_) return std::nullopt;
    segments.reserve(segments_.size());
    for (const auto& [base, segment] : segments_) segments.push_back(segment);
    out.min_lag_ms = config_->min_compaction_lag_ms;
    out.max_lag_ms = config_->max_compaction_lag_ms;
    out.min_dirty_ratio = config_->min_cleanable_dirty_ratio;
    out.log_start = log_start_;
    out.log_end = log_end_;
  }
  out.last_stable = last_stable_offset();
  out.segments.reserve(segments.size());
  for (size_t i = 0; i < segments.size(); ++i) {
    Segment& segment = *segments[i];
    const bool dirty = i + 1 < segments.size() && segments[i + 1]->base() > cleaned_to;
    log_state::SegmentSummary summary{.base = segment.base(), .bytes = segment.size()};
    if (dirty && out.min_lag_ms > 0) summary.largest_timestamp = segment.largest_timestamp();
    if (dirty && out.max_lag_ms != INT64_MAX) {
      HeaderScan headers(segment.file(), 0, segment.size());
      const auto first = headers.next();
      if (first && *first) summary.first_timestamp = (*first)->max_timestamp;
    }
    out.segments.push_back(summary);
  }
  return out;
}

Log::View Log::view() const {
  MutexLock lock(mutex_);
  View out{{}, truncation_count_};
  for (const auto& [base, segment] : segments_) out.segments.push_back(segment);
  return out;
}

bool Log::truncated_since(const View& view) const {
  MutexLock lock(mutex_);
  return truncating_ || truncation_count_ != view.truncation_count;
}

bool Log::has_segment(const Segment& segment) const {
  MutexLock lock(mutex_);
  const auto it = segments_.find(segment.base());
  return it != segments_.end() && it->second.get() == &segment;
}

log_state::LastRecords Log::last_records() const {
  MutexLock lock(mutex_);
  return producers_.last_records();
}

// Increments the counter before and after the callback. This invalidates both the cleaning passes in progress and those
// that read the cleaner checkpoint while it is being lowered.
Status Log::before_truncation(Offset offset) {
  const auto increment = [this] {
    MutexLock lock(mutex_);
    ++truncation_count_;
  };
  increment();
  const Status notified = env().before_truncation ? env().before_truncation(dir(), tp_, offset) : Status{};
  increment();
  return notified;
}

void Log::replace_segments(std::vector<std::shared_ptr<Segment>> old, std::shared_ptr<Segment> cleaned,
                           uint64_t truncation_count, ChangeDone done) {
  auto work = [this, old = std::move(old), cleaned = std::move(cleaned), truncation_count]()
                  KZ_REQUIRES(job_mutex()) { return swap_in(old, cleaned, truncation_count); };
  jobs_.submit(JobThread::kDisk, std::move(work), std::move(done));
}

Status Log::swap_in(const std::vector<std::shared_ptr<Segment>>& old, const std::shared_ptr<Segment>& cleaned,
                    uint64_t truncation_count) {
  KZ_ASSERT(old.empty() || old.front()->base() == cleaned->base());  // `old` is empty if a gap is filled
  std::string directory;
  int64_t delay_ms = 0;
  const bool unchanged = [&] {
    MutexLock lock(mutex_);
    directory = dir_;
    delay_ms = config_->file_delete_delay_ms;
    if (offline() || closed_ || truncation_count != truncation_count_) return false;
    auto it = segments_.lower_bound(cleaned->base());
    for (const auto& segment : old) {
      if (it == segments_.end() || it->second != segment) return false;
      ++it;
    }
    return it != segments_.end();  // the active segment is never replaced
  }();
  // The records that supersede the removed ones must be durable, and no roll marker may describe the old segments.
  Status ready = unchanged ? flush_to(active_segment().base(), false) : fail(Errc::kCancelled, "segments to clean");
  // The .swap name must be durable before other renames, because a file system may persist renames out of order.
  if (ready) ready = cleaned->change_suffix(std::string(kSwapSuffix));
  if (ready) ready = fs_.sync_directory(directory);
  if (!ready) {
    // A leftover .swap file would overwrite later changes to the log at the next startup.
    const Status removed = cleaned->remove_files();
    if (ready.error().code != Errc::kCancelled)
      std::ignore = handle_storage_error(ready.error(), "replacing cleaned segments");
    if (!removed && !is_closed_or_offline())
      std::ignore = handle_storage_error(as_fatal(removed.error()), "removing a cleaned segment");
    return ready;
  }
  {
    MutexLock lock(mutex_);
    for (const auto& segment : old) segments_.erase(segment->base());
    segments_.emplace(cleaned->base(), cleaned);
    KZ_ASSERT(cleaned != active() && segments_.at(cleaned->base()) == cleaned);
    layout_changed();
    directory_dirty_ = true;
  }
  const auto rename = [&]() -> Status {
    for (const auto& segment : old) {
      KZ_RETURN_IF_ERROR(segment->change_suffix(std::string(kDeletedSuffix)));
      if (segment != old.front()) KZ_RETURN_IF_ERROR(remove_snapshot(fs_, directory, segment->base()));
    }
    return cleaned->change_suffix({});
  };
  if (auto ok = rename(); !ok) {
    std::ignore = handle_storage_error(as_fatal(ok.error()), "replacing cleaned segments");
    return ok;
  }
  for (const auto& segment : old) remove_later(segment, delay_ms);
  return {};
}

// ---- Support for LogMove ----

// Each mutex of this log is locked before that of `future`. No other code holds the mutexes of two logs.
Status Log::exchange_files(Log& future, const PromoteFuture& promote) {
  {
    MutexLock no_flush(flush_mutex_);
    MutexLock no_future_flush(future.flush_mutex_);
    MutexLock no_epochs(epochs_file_mutex_);
    MutexLock no_future_epochs(future.epochs_file_mutex_);
    KZ_TRY(const std::string dir, promote());
    MutexLock lock(mutex_);
    MutexLock future_lock(future.mutex_);
    future.dir_ = std::exchange(dir_, dir);
    segments_.swap(future.segments_);
    gaps_.clear();  // in the copy, they may lie inside a segment
    for (const auto& [base, segment] : segments_) segment->on_renamed(dir);
    log_dir_.exchange(future.log_dir_);
    std::swap(recovery_point_, future.recovery_point_);
    roll_markers_.swap(future.roll_markers_);
    last_snapshot_offset_ = future.last_snapshot_offset_;
    active_size_ = active()->size();
    ++truncation_count_;  // a cleaning pass may have begun since before_truncation()
    layout_changed();
    epochs_dirty_ = true;
    directory_dirty_ = true;
    parent_dirty_ = false;
    future.closed_ = future.renamed_for_deletion_ = true;
  }
  // The future's snapshots lack the producers whose records were deleted before they could be copied.
  if (!producers().empty()) snapshot_producers_async(log_end_);
  return {};
}

}  // namespace kz::storage
