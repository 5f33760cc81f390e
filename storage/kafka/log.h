// Log: one partition's log on disk, the PartitionLog that the broker uses. Source: UnifiedLog.scala, LocalLog.scala @
// 3.4.0. Every change is a job in one queue (log_jobs.cc): whoever finds the log idle takes the writer's role, works
// off what others queue meanwhile, and answers for them. Jobs that rename or create files, or wait for a sync, leave
// for a disk thread, and those behind them follow.
#pragma once
#include <atomic>
#include <chrono>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <variant>
#include <vector>

#include "core/base/log.h"
#include "core/kafka/record/validate.h"
#include "core/log/cleaning_plan.h"
#include "core/log/epoch_cache.h"
#include "core/log/producer_state.h"
#include "core/ports/log.h"
#include "storage/kafka/producer_history.h"
#include "storage/kafka/segment.h"
#include "storage/kafka/set_aside.h"

namespace kz::storage {

// What all logs of one directory share. Outlives them.
struct LogEnvironment {
  FileSystem* fs = nullptr;
  // Runs a job on a disk thread; false: not taken. In place when empty (tests).
  std::function<bool(std::move_only_function<void()>)> background;
  // Where appends run while the disk is slow, so that no reactor waits for it; a thread of its own, because
  // `background` may be busy syncing for seconds. Not used when empty.
  std::function<bool(std::move_only_function<void()>)> slow_lane;
  // Writes of records that must be quick before appends run in their callers' threads again; 0 = the disk is calm.
  mutable std::atomic<int> slow_writes_left{0};
  // Whether nobody else could serve the partition: on a full disk its log is read on, and takes no records until there
  // is room. Others go offline with their directory. Any thread; empty: none is.
  std::function<bool(const TopicPartition&)> is_only_in_sync_replica;
  mutable std::atomic<bool> full{false};  // there was no room, and people have been told
  void tell_full(const std::string& why) const;
  // All its logs are being closed: whoever does that syncs the file system behind them, once, and they do not.
  std::atomic<bool> synced_together{false};
  // The directory failed: it goes offline. Any thread.
  std::function<void(const std::string& why)> on_failure;
  // Runs a job after a while, on a disk thread. In place when empty (tests).
  std::function<void(int64_t delay_ms, std::move_only_function<void()>)> later;
  // Told before records from `offset` on go from a log in this directory, or all of it (offset 0): what was cleaned
  // there is not clean any more. An error keeps the log as it is. May be empty.
  std::function<Status(const std::string& log_dir, const TopicPartition&, Offset offset)> before_cut;
};

// What loading found (recovery.h), or an empty log.
struct LogState {
  std::string dir;
  TopicPartition tp;
  kafka::Uuid topic_id;
  std::map<Offset, std::shared_ptr<Segment>> segments;  // at least one
  Offset log_start_offset = 0;
  Offset recovery_point = 0;
  Offset checkpointed = 0;  // the recovery point that the next start would find
  Offset log_end_offset = 0;
  log_state::EpochCache epochs;
  bool epochs_changed = false;  // they are not as their file says
  log_state::ProducerStateTable producers;
  Offset last_snapshot_offset = 0;
  SetAsideCounts set_aside;
  bool created = false;       // the directory is new
  bool names_synced = false;  // the files are those that a clean stop has left
};

class Log final : public PartitionLog, public std::enable_shared_from_this<Log> {
 public:
  Log(LogState state, std::shared_ptr<const LogEnvironment> environment, const LogConfig& config);
  ~Log() override;

  const TopicPartition& topic_partition() const override { return tp_; }
  kafka::Uuid topic_id() const override;
  void begin_leader_epoch(LeaderEpoch epoch, OffsetDone done) override;
  void fence(LeaderEpoch epoch, OffsetDone done) override;
  bool try_append_as_leader(Slice records, LeaderEpoch epoch, AppendOrigin origin, int16_t produce_version, Now now,
                            CodecBudget& budget, AppendDone done) override;
  void append_as_follower(Slice records, LeaderEpoch epoch, Now now, AppendDone done) override;
  void truncate_to(Offset offset, LeaderEpoch epoch, ChangeDone done) override;
  void truncate_fully_and_start_at(Offset offset, LeaderEpoch epoch, ChangeDone done) override;
  Status set_log_start_offset(Offset offset) override;
  Result<LogReadInfo> read(Offset from, int64_t max_bytes, Offset upper_bound, bool at_least_one) override;
  Result<LogReadInfo> read_committed(Offset from, int64_t max_bytes, Offset upper_bound, bool at_least_one) override;

  Offset log_start_offset() const override { return log_start_.load(std::memory_order_acquire); }
  Offset log_end_offset() const override { return log_end_.load(std::memory_order_acquire); }
  Offset high_watermark() const override { return high_watermark_.load(std::memory_order_acquire); }
  Offset last_stable_offset() const override;
  void set_high_watermark(Offset offset) override;
  int64_t size_bytes() const override;
  size_t segment_count() const override;
  bool has_set_aside_records() const override;

  Result<TimestampOffset> find_by_timestamp(int64_t timestamp) override;
  Result<TimestampOffset> find_max_timestamp() override;
  std::vector<SegmentTime> segment_times() const override;

  LeaderEpoch latest_epoch() const override;
  EpochEnd end_offset_for_epoch(LeaderEpoch epoch) const override;
  LeaderEpoch epoch_for_offset(Offset offset) const override;

  void set_config(const LogConfig& config) override;
  LogConfig config() const override;
  std::vector<AbortedTxn> aborted_transactions(Offset from, Offset upper_bound) override;
  std::vector<ProducerEntry> producers() const override;
  bool has_producer(int64_t producer_id) const override;
  Status flush() override;
  bool offline() const override { return offline_.load(std::memory_order_acquire); }
  void storage_failed(const Error& error, const char* doing) override;

  // ---- for the manager ----
  std::string dir() const;
  Offset recovery_point() const;
  // flush.ms: flushes when records wait that long.
  Status flush_if_due(Now now);
  Offset first_segment_base() const;
  Status set_topic_id(kafka::Uuid id);  // writes partition.metadata
  // Segments that the retention rules give up, oldest first. done (may be empty): how many went.
  void delete_old_segments(Now now, std::move_only_function<void(Result<int>)> done = {});
  void remove_expired_producers(int64_t now_ms);
  void set_producer_expiration(int64_t expiration_ms);
  // Moves `path`, the directory of a deleted topic's log, into this log's directory (set_aside.h). Returns its new
  // path.
  Result<std::string> adopt_stale(const std::string& path, kafka::Uuid stale_id);
  // Epoch file, if it changed.
  Status write_epochs(bool sync);
  // ---- for the log cleaner (log_swap.cc) ----
  bool compacted() const;
  // What it has to know to choose a log; segments before `cleaned_to` without timestamps. nullopt: not compacted, or
  // given up.
  std::optional<log_state::CleanableLog> cleanable(Offset cleaned_to) const;
  // The segments, oldest first, and a number that changes when records are cut off.
  struct View {
    std::vector<std::shared_ptr<Segment>> segments;
    uint64_t cuts = 0;
  };
  View view() const;
  bool cut_since(const View& view) const;  // or being cut
  // Otherwise its files may go at any moment.
  bool has(const Segment& segment) const;
  log_state::LastRecords last_records() const;
  std::vector<AbortedEntry> aborted_entries(Offset from, Offset upper_bound) const;
  // `cleaned`, sealed and synced in files with kCleanedSuffix, takes the place of `old`, neighbours of which none is
  // active. kCancelled: they are not those of the view any more; the new files are gone then.
  void replace_segments(std::vector<std::shared_ptr<Segment>> old, std::shared_ptr<Segment> cleaned, uint64_t cuts,
                        ChangeDone done);
  bool gone() const;  // offline, closed or deleted

  // These two are no jobs: they come between two of them, at once, and what is queued is refused afterwards.
  // flush, producer snapshot, epoch file, trimmed indexes; then nothing may be called but the destructor.
  Status close();
  bool unsynced() const;  // close() has to wait for the disk
  // Renames the directory within its log directory, for deletion: no write, flush or checkpoint is under way then, and
  // none comes after. Returns the new path.
  Result<std::string> retire(const std::string& name);
  // The directory is given up: every call fails from now on. No file is touched.
  void set_offline();
  // The log goes on with the files of `copy`, a copy of it in another log directory, and `copy` is left with its own,
  // closed: only retire() is of use there. A job: nothing else is written meanwhile, so the records that the copy lacks
  // are added by it. done(false): they are more than rest_max_bytes, or what the copy has is not all of this log.
  // place(): called when the copy is complete and on its disk; gives its directory the name of a log in use and returns
  // the path. An error of it leaves both as they were.
  using Place = std::function<Result<std::string>()>;
  void exchange_files(std::shared_ptr<Log> copy, int64_t rest_max_bytes, Now now, Place place,
                      std::move_only_function<void(Result<bool>)> done);

 private:
  struct LeaderAppend {
    kafka::ValidBatch batch;
    LeaderEpoch epoch;
    AppendOrigin origin;
    Now now;
    AppendDone done;
  };
  using Finish = std::move_only_function<void()>;
  // segment gets the one that was read, from_there_on (may be null) that and all later ones.
  Result<LogReadInfo> read_from(Offset from, int64_t max_bytes, Offset upper_bound, bool at_least_one,
                                std::shared_ptr<Segment>& segment,
                                std::vector<std::shared_ptr<Segment>>* from_there_on);
  Result<TimestampOffset> search_timestamp(int64_t timestamp, std::shared_ptr<Segment>& in);
  void tell_damage(Segment& segment, const Error& error, uint64_t layout);
  template <class Look>
  auto retry_if_segments_changed(Look look);
  struct Change {
    std::move_only_function<Finish()> run;  // what it returns is called when the writer's role is free again
    bool many_files = false;                // never on a reactor
  };
  using Job = std::variant<LeaderAppend, Change>;
  struct FetchedBatch {
    BatchInfo info;  // position: in what was fetched
    std::optional<log_state::ProducerBatchInfo> producer;
  };
  struct Home {  // the log directory that the log lives in
    std::shared_ptr<const LogEnvironment> env;
    log::Logger log;
  };
  struct Spot {  // a batch boundary: where a sequential reader goes on
    Offset offset = -1;
    Offset segment = -1;
    int64_t position = 0;
  };

  // done (may be empty) is called with what work() returns.
  template <class Work, class Done>
  static Change change(Work work, Done done, bool many_files = false) {
    return {[work = std::move(work), done = std::move(done)]() mutable -> Finish {
              return [result = work(), done = std::move(done)]() mutable {
                if (done) done(std::move(result));
              };
            },
            many_files};
  }
  const LogEnvironment& env() const { return *home_.load(std::memory_order_acquire)->env; }
  const log::Logger& logger() const { return home_.load(std::memory_order_acquire)->log; }
  void settle_in(const Home& home);  // under mutex_
  Result<bool> take_files(Log& copy, int64_t rest_max_bytes, Now now, const Place& place);
  Result<bool> copy_rest(Log& copy, int64_t max_bytes, Now now);
  void enqueue(Job job);
  void drain_queue(bool on_disk_thread);
  bool goes_on();
  bool hand_over();
  std::optional<AppendFailure> refused(LeaderEpoch epoch, bool as_leader) const;  // under mutex_
  Status may_truncate(Offset offset, LeaderEpoch epoch) const;
  Status set_aside_from(Offset offset);
  void review_set_aside(Now now);
  Status truncate(Offset offset);
  Status past_return(const std::function<Status()>& cut);
  Status sync_names();
  Status restart_at(Offset offset);
  Result<int> delete_by_retention(Now now);

  static std::unexpected<AppendFailure> refuse(kafka::ErrorCode code, std::string message) {
    return std::unexpected(AppendFailure{code, std::move(message), {}});
  }
  void note_write(std::chrono::steady_clock::duration took) const;
  struct Wants {
    bool sync = false;
    bool disk_thread = false;  // nothing is done yet: a look into the log may take long
  };
  AppendResult write_batch(LeaderAppend& p, Wants& wants, bool on_disk_thread);
  Status note_aborted(Segment& segment, const log_state::CompletedTxn& txn);  // readers learn of it from the index
  // Under mutex_: what to answer for a batch that is not to be written.
  std::optional<AppendResult> judge(const log_state::ProducerBatchInfo& batch, AppendOrigin origin) const;
  LogAppendInfo duplicate_of(const log_state::ProducerBatch& known) const;
  AppendResult write_fetched(const Slice& records, LeaderEpoch epoch, Now now);
  std::expected<std::vector<FetchedBatch>, AppendFailure> check_fetched(Bytes records) const;
  Status write_run(std::span<FetchedBatch> run, Bytes bytes, Now now);
  bool outlives_full_disk() const;
  AppendResult store_failed(const Error& error, const char* doing);
  std::expected<std::shared_ptr<Segment>, Error> roll_if_needed(size_t bytes, int64_t max_timestamp, Offset first,
                                                                Offset last, int64_t now_ms);
  Status roll(Offset base, int64_t now_ms);
  void snapshot_producers_async(Offset offset);
  Status delete_segments(const std::vector<Offset>& bases, const char* reason);
  Status discard(std::shared_ptr<Segment> segment, const char* reason);
  void remove_later(std::shared_ptr<Segment> segment, int64_t delay_ms);
  Status before_cut(Offset offset);
  Status swap_in(const std::vector<std::shared_ptr<Segment>>& old, const std::shared_ptr<Segment>& cleaned,
                 uint64_t cuts);
  Status raise_log_start(Offset offset);
  Result<log_state::ProducerStateTable> producers_before(Offset end);
  void end_at(Offset offset);  // under mutex_
  Status flush_to(Offset offset, bool with_active);
  void run_in_background(std::move_only_function<void()> job);
  void publish_stable_offset();  // under mutex_
  void note_spot(Spot spot);     // under mutex_
  std::shared_ptr<Segment> active() const { return segments_.rbegin()->second; }
  std::optional<int64_t> spot(Offset offset, Offset segment) const;  // under mutex_
  void layout_changed();                                             // under mutex_
  std::vector<std::shared_ptr<Segment>> segment_list() const;
  kafka::ValidationRules rules_for(const LogConfig& config, AppendOrigin origin, int16_t version, Now now) const;
  std::string name() const { return tp_name_; }

  const TopicPartition tp_;
  const std::string tp_name_;  // "topic-0"
  FileSystem& fs_;
  // Homes of before stay, for who still speaks of them: there are as many as log directories.
  std::list<Home> homes_;  // under mutex_
  std::atomic<const Home*> home_;

  std::atomic<Offset> log_start_;
  std::atomic<Offset> log_end_;
  std::atomic<Offset> high_watermark_;
  std::atomic<Offset> first_unstable_{-1};
  std::atomic<bool> offline_{false};
  std::atomic<uint64_t> layout_{0};  // changes, under mutex_, when segments go or are cut

  HistoryBudget history_budget_;  // under job_mutex_

  std::mutex job_mutex_;      // held while a job runs, by the writer; before all others
  mutable std::mutex mutex_;  // what follows; held for short steps, never for a write of records
  bool working_ = false;      // somebody has the writer's role
  std::list<Job> jobs_;       // no memory while it is empty
  std::shared_ptr<const LogConfig> config_;
  int64_t roll_jitter_ms_ = 0;
  std::string dir_;
  kafka::Uuid topic_id_;
  std::map<Offset, std::shared_ptr<Segment>> segments_;
  log_state::EpochCache epochs_;
  bool epochs_dirty_ = false;
  bool epoch_begun_ = false;  // the last one has no records yet: it is not worth a write
  log_state::ProducerStateTable producers_;
  Offset recovery_point_;
  Offset checkpointed_;  // what the checkpoint may still have as recovery point, though records were cut off below it
  Offset last_snapshot_offset_;
  int64_t last_flush_ms_ = 0;
  uint64_t cuts_ = 0;            // how often records were cut off at its end
  int64_t active_size_ = 0;      // bytes of the active segment below the log end
  bool directory_dirty_;         // names in it not synced
  bool parent_dirty_ = false;    // its own name not synced
  LeaderEpoch role_epoch_ = -1;  // of the latest order to lead or to follow: changes of older ones came too late
  bool leads_ = false;
  bool cutting_ = false;  // the files are ahead of segments_ and the offsets
  bool closed_ = false;
  bool moved_ = false;  // renamed for deletion, or about to be
  SetAsideCounts set_aside_;
  std::vector<Offset> damage_told_;  // bases of segments
  std::array<Spot, 16> spots_;
  size_t next_spot_ = 0;
  std::mutex flush_mutex_;        // one flush at a time; after job_mutex_, before mutex_
  std::mutex epochs_file_mutex_;  // after flush_mutex_, before mutex_
};

}  // namespace kz::storage
