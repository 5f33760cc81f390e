// Log is the on-disk log of one partition and implements PartitionLog.
// Source: UnifiedLog.scala, LocalLog.scala @ 3.4.0.
//
// Every modification is a job in the log's queue (log_job_queue.h).
#pragma once
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/base/log.h"
#include "core/base/mutex.h"
#include "core/kafka/record/validate.h"
#include "core/log_state/cleaning_plan.h"
#include "core/log_state/epoch_cache.h"
#include "core/log_state/producer_state.h"
#include "core/ports/log.h"
#include "storage/kafka/gap.h"
#include "storage/kafka/log_environment.h"
#include "storage/kafka/log_job_queue.h"
#include "storage/kafka/prefetches.h"
#include "storage/kafka/producer_history.h"
#include "storage/kafka/read_position_hints.h"
#include "storage/kafka/roll_marker.h"
#include "storage/kafka/segment.h"
#include "storage/kafka/set_aside.h"

namespace kz::storage {

// The initial state of a Log, as returned by load_log() or create_log() (recovery.h).
struct LogState {
  std::string dir;
  TopicPartition tp;
  kafka::Uuid topic_id;
  std::map<Offset, std::shared_ptr<Segment>> segments;  // at least one
  Offset log_start_offset = 0;
  Offset recovery_point = 0;
  std::vector<RollMarker> roll_markers;  // oldest first
  Offset log_end_offset = 0;
  log_state::EpochCache epochs;
  bool epochs_changed = false;  // `epochs` differs from leader-epoch-checkpoint
  log_state::ProducerStateTable producers;
  Offset last_snapshot_offset = 0;
  SetAsideDirectories set_aside;
  std::vector<LogGap> gaps;
  bool created = false;           // the directory is new
  bool directory_synced = false;  // the directory is unchanged since a clean shutdown
};

// Must be owned by a shared_ptr. Thread-safe.
class Log final : public PartitionLog, public std::enable_shared_from_this<Log> {
 public:
  Log(LogState state, std::shared_ptr<const LogEnvironment> environment, const LogConfig& config);
  ~Log() override;

  const TopicPartition& topic_partition() const override { return tp_; }
  kafka::Uuid topic_id() const override KZ_EXCLUDES(mutex_);
  void begin_leader_epoch(LeaderEpoch epoch, OffsetDone done) override;
  void fence(LeaderEpoch epoch, OffsetDone done) override;
  bool try_append_as_leader(Slice records, LeaderEpoch epoch, AppendOrigin origin, int16_t produce_version, Now now,
                            CodecBudget& budget, const std::optional<TxnGuard>& guard, AppendDone done) override;
  AppendQueueState check_append_queue(TimePoint now) const override { return jobs_.check_room(now); }
  void append_as_follower(Slice records, LeaderEpoch epoch, Now now, AppendDone done) override;
  void truncate_to(Offset offset, LeaderEpoch epoch, ChangeDone done) override;
  void truncate_fully_and_start_at(Offset offset, LeaderEpoch epoch, ChangeDone done) override;
  std::vector<LogGap> gaps() const override KZ_EXCLUDES(mutex_);
  void fill_gap(Offset offset, Slice records, LeaderEpoch epoch, OffsetDone done) override;
  void load_batch(Offset offset, std::move_only_function<void(Slice)> done) override;
  Status set_log_start_offset(Offset offset) override;
  Result<LogReadInfo> read(Offset from, int64_t max_bytes, Offset upper_bound, bool at_least_one) override;
  Result<LogReadInfo> read_committed(Offset from, int64_t max_bytes, Offset upper_bound, bool at_least_one) override;
  Result<LogReadInfo> read_cached(const LogReadRequest& request) override;
  void prefetch(const LogReadRequest& request, std::move_only_function<void()> done) override;

  Offset log_start_offset() const override { return log_start_.load(std::memory_order_acquire); }
  Offset log_end_offset() const override { return log_end_.load(std::memory_order_acquire); }
  Offset high_watermark() const override { return high_watermark_.load(std::memory_order_acquire); }
  Offset last_stable_offset() const override;
  void set_high_watermark(Offset offset) override;
  void distrust_high_watermark(bool distrusted) override;
  int64_t size_bytes() const override;
  size_t segment_count() const override;
  bool has_set_aside_records() const override;
  LeaderEpoch complete_epoch() const override { return complete_epoch_; }
  void set_complete_epoch(LeaderEpoch epoch) override { complete_epoch_ = epoch; }

  Result<TimestampOffset> find_by_timestamp(int64_t timestamp) override;
  Result<TimestampOffset> find_max_timestamp() override;
  std::vector<SegmentTime> segment_times() const override;
  void submit_search(std::move_only_function<void()> job) override;

  LeaderEpoch latest_epoch() const override;
  EpochEnd end_offset_for_epoch(LeaderEpoch epoch) const override;
  LeaderEpoch epoch_for_offset(Offset offset) const override KZ_EXCLUDES(mutex_);

  void set_config(const LogConfig& config) override KZ_EXCLUDES(mutex_);
  LogConfig config() const override KZ_EXCLUDES(mutex_);
  std::vector<AbortedTxn> aborted_transactions(Offset from, Offset upper_bound) override;
  std::vector<ProducerEntry> producers() const override KZ_EXCLUDES(mutex_);
  bool has_producer(int64_t producer_id) const override;
  ProducerTxnState txn_state(int64_t producer_id, int16_t producer_epoch) const override;
  ProducerSummary producer_summary() const override;
  Status flush() override KZ_EXCLUDES(flush_mutex_, mutex_);
  bool offline() const override { return offline_.load(std::memory_order_acquire); }
  void storage_failed(const Error& error, const char* doing) override KZ_EXCLUDES(mutex_);

  // ---- For LogManager ----
  std::string dir() const KZ_EXCLUDES(mutex_);
  Offset recovery_point() const;
  // Flushes the log if it has unflushed records and flush.ms has elapsed.
  Status flush_if_due(Now now);
  Offset first_segment_base() const KZ_EXCLUDES(mutex_);
  Status set_topic_id(kafka::Uuid id);  // writes partition.metadata
  // Deletes the oldest segments according to the retention settings. `done` (optional) receives their number.
  void delete_old_segments(Now now, std::move_only_function<void(Result<int>)> done = {});
  void remove_expired_producers(int64_t now_ms);
  void set_producer_expiration(int64_t expiration_ms);
  // Moves `path`, the log of a deleted topic with the same name, into this log's directory (set_aside.h). Returns the
  // new path.
  Result<std::string> set_aside_stale_log(const std::string& path, kafka::Uuid stale_id);
  // The paths of the set-aside directories with committed records. Performs no I/O.
  std::vector<std::string> committed_set_aside() const KZ_EXCLUDES(mutex_);
  // Lists the directory again if committed records were set aside, because an operator may have dismissed them.
  void refresh_set_aside();
  // Writes leader-epoch-checkpoint if the epoch cache has changed.
  Status write_epochs(bool sync) KZ_EXCLUDES(epochs_file_mutex_, mutex_);
  // ---- For LogCleaner ----
  bool compacted() const;
  // Returns the summary from which the cleaner chooses a log, or nullopt if the log is not compacted, closed or
  // offline. Timestamps are omitted for segments below `cleaned_to`.
  std::optional<log_state::CleanableLog> cleanable(Offset cleaned_to) const;
  // A snapshot of the segment list, oldest first, with a counter that changes on every truncation.
  struct View {
    std::vector<std::shared_ptr<Segment>> segments;
    uint64_t truncation_count = 0;
  };
  View view() const;
  bool truncated_since(const View& view) const;  // also true during a truncation
  // Returns whether the segment is still part of the log. If not, its files may be deleted at any time.
  bool has_segment(const Segment& segment) const KZ_EXCLUDES(mutex_);
  log_state::LastRecords last_records() const;
  std::vector<AbortedEntry> aborted_entries(Offset from, Offset upper_bound) const KZ_EXCLUDES(mutex_);
  // Replaces `old`, a run of adjacent inactive segments, with `cleaned`, whose files are sealed, synced and named with
  // kCleanedSuffix. If the log has changed since view(), deletes the new files and fails with kCancelled.
  void replace_segments(std::vector<std::shared_ptr<Segment>> old, std::shared_ptr<Segment> cleaned,
                        uint64_t truncation_count, ChangeDone done);
  bool is_closed_or_offline() const KZ_EXCLUDES(mutex_);  // a deleted log is closed

  // close() and rename_for_deletion() bypass the job queue. They wait only for the running job; queued jobs are
  // rejected afterwards.
  //
  // Flushes the log and writes the producer snapshot, the epoch checkpoint and the indexes. Only the destructor may be
  // called afterwards.
  Status close() KZ_EXCLUDES(job_mutex());
  bool unsynced() const;  // whether close() would have to sync
  // Closes the log and renames its directory to `name` within the log directory. No write, flush or checkpoint runs
  // during or after the rename. Returns the new path.
  Result<std::string> rename_for_deletion(const std::string& name) KZ_EXCLUDES(job_mutex());
  // Makes all later operations fail, because the log directory has failed. Performs no I/O.
  void set_offline();

  // ---- For LogMove ----
  void submit(std::unique_ptr<LogJob> job) { jobs_.submit(std::move(job)); }
  Mutex& job_mutex() const KZ_RETURNS_MUTEX(jobs_.job_mutex) { return jobs_.job_mutex; }
  // The work of append_as_follower().
  AppendResult write_fetched(const Slice& records, LeaderEpoch epoch, Now now) KZ_REQUIRES(job_mutex())
      KZ_EXCLUDES(flush_mutex_, mutex_);
  Status raise_log_start(Offset offset) KZ_EXCLUDES(mutex_);  // fails if `offset` is above the high watermark
  // Invalidates the cleaning passes in progress and lowers the cleaner's checkpoint to `offset`.
  Status before_truncation(Offset offset) KZ_REQUIRES(job_mutex()) KZ_EXCLUDES(mutex_);
  // Renames the directory of the future replica and returns the new path.
  using PromoteFuture = std::function<Result<std::string>()>;
  // Calls `promote` and, if it succeeds, takes over the files of `future`, which must be complete and flushed. `future`
  // receives the old files and is closed; only rename_for_deletion() may be called on it.
  Status exchange_files(Log& future, const PromoteFuture& promote) KZ_REQUIRES(job_mutex(), future.job_mutex())
      KZ_EXCLUDES(flush_mutex_, mutex_);

 private:
  struct LeaderAppend;
  Result<LogReadInfo> read_records(const LogReadRequest& request, DiskWait wait) KZ_EXCLUDES(mutex_);
  // Sets `segment` to the segment that was read, and `remaining_segments` (optional) to that one and all later ones.
  Result<LogReadInfo> read_from(const LogReadRequest& request, DiskWait wait, std::shared_ptr<Segment>& segment,
                                std::vector<std::shared_ptr<Segment>>* remaining_segments) KZ_EXCLUDES(mutex_);
  Result<TimestampOffset> search_timestamp(int64_t timestamp, std::shared_ptr<Segment>& in);
  void report_corruption(Segment& segment, const Error& error, uint64_t layout) KZ_EXCLUDES(mutex_);
  template <class Lookup>
  auto retry_if_segments_changed(Lookup lookup) KZ_EXCLUDES(mutex_);
  struct NewBatch {
    BatchInfo info;  // info.position is relative to the bytes that are being appended
    std::optional<log_state::ProducerBatchInfo> producer;
  };

  const LogEnvironment& env() const { return log_dir_.env(); }
  const log::Logger& logger() const { return log_dir_.logger(); }
  std::optional<AppendFailure> check_writable(LeaderEpoch epoch, bool as_leader) const KZ_REQUIRES(mutex_);
  Status check_truncation(Offset offset, LeaderEpoch epoch) const KZ_REQUIRES(job_mutex()) KZ_EXCLUDES(mutex_);
  Offset committed_end() const KZ_EXCLUDES(mutex_);  // of the records that a truncation treats as committed
  Status set_aside_from(Offset offset, SetAsideKind kind) KZ_REQUIRES(job_mutex()) KZ_EXCLUDES(mutex_);
  void review_set_aside(Now now) KZ_REQUIRES(job_mutex()) KZ_EXCLUDES(mutex_);
  Status list_set_aside() KZ_REQUIRES(job_mutex()) KZ_EXCLUDES(mutex_);
  Status truncate(Offset offset) KZ_REQUIRES(job_mutex()) KZ_EXCLUDES(flush_mutex_, mutex_);
  Status run_irreversibly(const std::function<Status()>& truncate_files) KZ_REQUIRES(job_mutex(), flush_mutex_)
      KZ_EXCLUDES(mutex_);
  Status sync_directory_entries() KZ_EXCLUDES(mutex_);
  Status truncate_fully(Offset offset) KZ_REQUIRES(job_mutex()) KZ_EXCLUDES(flush_mutex_, mutex_);
  Result<int> delete_by_retention(Now now) KZ_REQUIRES(job_mutex()) KZ_EXCLUDES(flush_mutex_, mutex_);

  static std::unexpected<AppendFailure> reject(kafka::ErrorCode code, std::string message) {
    return std::unexpected(AppendFailure{code, std::move(message), {}});
  }
  // Returns nullopt if nothing was written because the append may block. It must be repeated on a disk thread.
  std::optional<AppendResult> write_batch(LeaderAppend& p, DiskWait wait) KZ_REQUIRES(job_mutex())
      KZ_EXCLUDES(flush_mutex_, mutex_);
  // Calls done(Status) when the records below `end` are as durable as flush.messages requires.
  template <class Done>
  void after_required_flush(Offset end, Done done) KZ_EXCLUDES(flush_mutex_, mutex_);
  // The same for all records of a follower, whose next fetch acknowledges them.
  template <class Done>
  void before_next_fetch(Done done) KZ_EXCLUDES(flush_mutex_, mutex_);
  // Returns the result for a duplicate or rejected batch, or nullopt if it may be appended.
  std::optional<AppendResult> validate_producer_state(const log_state::ProducerBatchInfo& batch,
                                                      const LeaderAppend& append) const KZ_REQUIRES(mutex_);
  LogAppendInfo duplicate_of(const log_state::ProducerBatch& known) const;
  std::expected<std::vector<NewBatch>, AppendFailure> check_fetched(Bytes records) const;
  // Appends `run`, whose batches are `bytes`, for a leader or a follower. Returns whether a transaction has ended. If
  // the error is a lack of resources, none of the batches has left a trace.
  Result<bool> write_run(std::span<NewBatch> run, Bytes bytes, Now now) KZ_REQUIRES(job_mutex())
      KZ_EXCLUDES(flush_mutex_, mutex_);
  Result<Offset> write_gap(Offset offset, Bytes records, LeaderEpoch epoch) KZ_REQUIRES(job_mutex())
      KZ_EXCLUDES(flush_mutex_, mutex_);
  bool stays_online_when_full() const KZ_EXCLUDES(mutex_);
  AppendResult handle_storage_error(const Error& error, const char* doing) KZ_EXCLUDES(mutex_);
  Status roll(Offset base, int64_t now_ms) KZ_REQUIRES(job_mutex()) KZ_EXCLUDES(flush_mutex_, mutex_);
  // Removes the markers of the segments in [from, to).
  Status remove_roll_markers(Offset from, Offset to) KZ_REQUIRES(flush_mutex_) KZ_EXCLUDES(mutex_);
  void snapshot_producers_async(Offset offset) KZ_EXCLUDES(flush_mutex_, mutex_);
  Status delete_segments(const std::vector<Offset>& bases, const char* reason) KZ_REQUIRES(job_mutex())
      KZ_EXCLUDES(mutex_);
  Status delete_segment(std::shared_ptr<Segment> segment, const char* reason) KZ_REQUIRES(job_mutex())
      KZ_EXCLUDES(mutex_);
  void remove_later(std::shared_ptr<Segment> segment, int64_t delay_ms);
  Status swap_in(const std::vector<std::shared_ptr<Segment>>& old, const std::shared_ptr<Segment>& cleaned,
                 uint64_t truncation_count) KZ_REQUIRES(job_mutex()) KZ_EXCLUDES(flush_mutex_, mutex_);
  Result<log_state::ProducerStateTable> producers_before(Offset end) KZ_REQUIRES(job_mutex(), flush_mutex_)
      KZ_EXCLUDES(mutex_);
  void finish_truncation(Offset offset) KZ_REQUIRES(job_mutex(), mutex_);
  Status flush_to(Offset offset, bool with_active) KZ_EXCLUDES(flush_mutex_, mutex_);
  void run_in_background(std::move_only_function<void()> job);
  void publish_stable_offset() KZ_REQUIRES(mutex_);
  const std::shared_ptr<Segment>& active() const KZ_REQUIRES(mutex_);
  // The result stays valid, because only jobs remove segments.
  Segment& active_segment() const KZ_REQUIRES(job_mutex()) KZ_EXCLUDES(mutex_);
  void layout_changed() KZ_REQUIRES(mutex_);
  std::vector<std::shared_ptr<Segment>> segment_list() const KZ_EXCLUDES(mutex_);
  kafka::ValidationRules rules_for(const LogConfig& config, AppendOrigin origin, int16_t version, Now now) const;

  const TopicPartition tp_;
  const std::string tp_name_;  // "topic-0"
  FileSystem& fs_;
  CurrentLogDir log_dir_;
  LogJobQueue jobs_;

  std::atomic<Offset> log_start_;
  std::atomic<Offset> log_end_;
  std::atomic<Offset> high_watermark_;
  std::atomic<Offset> first_unstable_{-1};
  std::atomic<LeaderEpoch> complete_epoch_{kMayHaveLostRecords};
  std::atomic<bool> offline_{false};
  std::atomic<uint64_t> layout_version_{0};  // incremented under mutex_ when segments are removed or truncated

  // The offset of the latest read that missed the page cache, until a prefetch finishes. A fetch of many cold
  // partitions prefetches only some of them, and must not check the others again with each request.
  std::atomic<Offset> known_miss_{-1};

  HistoryBudget history_budget_ KZ_GUARDED_BY(job_mutex());
  std::optional<GapWriter> gap_writer_ KZ_GUARDED_BY(job_mutex());  // between the calls of fill_gap() for one gap

  Mutex flush_mutex_ KZ_ACQUIRED_AFTER(jobs_.job_mutex);       // held during a flush, and to exclude one
  Mutex epochs_file_mutex_ KZ_ACQUIRED_AFTER(flush_mutex_);    // held while leader-epoch-checkpoint is written
  mutable Mutex mutex_ KZ_ACQUIRED_AFTER(epochs_file_mutex_);  // never held while records are written

  std::shared_ptr<const LogConfig> config_ KZ_GUARDED_BY(mutex_);
  int64_t roll_jitter_ms_ KZ_GUARDED_BY(mutex_) = 0;
  std::string dir_ KZ_GUARDED_BY(mutex_);
  kafka::Uuid topic_id_ KZ_GUARDED_BY(mutex_);
  std::map<Offset, std::shared_ptr<Segment>> segments_ KZ_GUARDED_BY(mutex_);
  log_state::EpochCache epochs_ KZ_GUARDED_BY(mutex_);
  bool epochs_dirty_ KZ_GUARDED_BY(mutex_) = false;
  // The latest epoch has no records yet, so it need not be checkpointed.
  bool epoch_begun_ KZ_GUARDED_BY(mutex_) = false;
  log_state::ProducerStateTable producers_ KZ_GUARDED_BY(mutex_);
  Offset recovery_point_ KZ_GUARDED_BY(mutex_);
  std::vector<RollMarker> roll_markers_ KZ_GUARDED_BY(mutex_);  // oldest first; a marker may outlast its segment
  Offset last_snapshot_offset_ KZ_GUARDED_BY(mutex_);
  int64_t last_flush_ms_ KZ_GUARDED_BY(mutex_) = 0;
  uint64_t truncation_count_ KZ_GUARDED_BY(mutex_) = 0;  // changes on every truncation
  int64_t active_size_ KZ_GUARDED_BY(mutex_) = 0;        // bytes of the active segment below the log end offset
  bool directory_dirty_ KZ_GUARDED_BY(mutex_);           // the partition directory needs a sync
  bool parent_dirty_ KZ_GUARDED_BY(mutex_) = false;      // the parent directory needs a sync
  bool topic_id_dirty_ KZ_GUARDED_BY(mutex_) = false;    // partition.metadata needs a sync
  // Epoch of the latest role change; jobs of older epochs are fenced.
  LeaderEpoch role_epoch_ KZ_GUARDED_BY(mutex_) = -1;
  bool is_leader_ KZ_GUARDED_BY(mutex_) = false;
  bool truncating_ KZ_GUARDED_BY(mutex_) = false;  // the files are being truncated; segments_ and the offsets are stale
  bool closed_ KZ_GUARDED_BY(mutex_) = false;
  bool renamed_for_deletion_ KZ_GUARDED_BY(mutex_) = false;  // or about to be renamed
  bool high_watermark_distrusted_ KZ_GUARDED_BY(mutex_) = false;
  SetAsideDirectories set_aside_ KZ_GUARDED_BY(mutex_);
  std::vector<LogGap> gaps_ KZ_GUARDED_BY(mutex_);                 // may start below the log start offset
  std::vector<Offset> corruption_reported_ KZ_GUARDED_BY(mutex_);  // base offsets of the segments already reported
  ReadPositionHints hints_ KZ_GUARDED_BY(mutex_);
  Prefetches prefetches_ KZ_GUARDED_BY(mutex_);
};

}  // namespace kz::storage
