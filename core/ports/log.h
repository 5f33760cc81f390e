// The interface between the broker and log storage. core/broker accesses logs only through PartitionLog and LogStore.
// storage/kafka implements them on a file system, which tests replace with SimDisk.
// Source of the rules: UnifiedLog.scala, LogManager.scala @ 3.4.0.
#pragma once
#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/base/time.h"
#include "core/base/topic_partition.h"
#include "core/bytes/slab.h"
#include "core/findings/finding.h"
#include "core/kafka/error.h"
#include "core/kafka/log_completeness.h"
#include "core/kafka/record/append_failure.h"
#include "core/kafka/uuid.h"

namespace kz {

// The effective configuration of a topic's log. effective_log_config() fills in the members from the table of topic
// keys in core/config/config_keys.h, which describes them. The initial values here are that table's defaults.
struct LogConfig {
  int64_t segment_bytes = 1073741824;
  int64_t segment_ms = 604800000;
  int64_t segment_jitter_ms = 0;
  int64_t segment_index_bytes = 10485760;
  int64_t flush_messages = INT64_MAX;
  int64_t flush_ms = INT64_MAX;
  int64_t retention_bytes = -1;
  int64_t retention_ms = 604800000;
  int64_t max_message_bytes = 1048588;
  int64_t index_interval_bytes = 4096;
  int64_t file_delete_delay_ms = 60000;
  int64_t delete_retention_ms = 86400000;
  int64_t min_compaction_lag_ms = 0;
  int64_t max_compaction_lag_ms = INT64_MAX;
  double min_cleanable_dirty_ratio = 0.5;
  bool compact = false;  // cleanup.policy contains compact
  bool del = true;       // cleanup.policy contains delete
  bool unclean_leader_election = false;
  int32_t min_insync_replicas = 1;
  bool cap_min_insync_replicas = false;  // see KafkaConfig
  // Throttled replicas as "partition:broker" entries, or "*" for all.
  std::vector<std::string> leader_throttled_replicas{};
  std::vector<std::string> follower_throttled_replicas{};
  std::string compression_type = "producer";
  std::optional<int32_t> compression_level{};  // of the codec that compression_type names, if it has levels
  bool preallocate = false;
  bool message_timestamp_is_append_time = false;  // message.timestamp.type=LogAppendTime
  // How far a record's CreateTime may be before or after the broker's clock.
  int64_t message_timestamp_before_max_ms = INT64_MAX;
  int64_t message_timestamp_after_max_ms = INT64_MAX;
  bool message_downconversion = true;

  // The age at which the active segment is rolled. The active segment is never compacted, so max.compaction.lag.ms also
  // forces a roll (KIP-354).
  int64_t roll_ms() const { return compact ? std::min(segment_ms, max_compaction_lag_ms) : segment_ms; }

  friend bool operator==(const LogConfig&, const LogConfig&) = default;
};

enum class AppendOrigin : uint8_t { kClient, kCoordinator, kReplication };

struct LogAppendInfo {
  Offset first_offset = -1;  // -1 if the input held no complete batch
  Offset last_offset = -1;
  int64_t max_timestamp = -1;
  int64_t log_append_time_ms = -1;  // -1 with CreateTime
  Offset log_start_offset = 0;
  Offset log_end_offset = 0;  // immediately after the append
  bool duplicate = false;     // a retry of an idempotent batch; the offsets are those of the first append
  bool ended_txn = false;     // a transaction marker was appended, so the last stable offset may have advanced
};

using kafka::AppendFailure;
using kafka::RecordError;
using AppendResult = std::expected<LogAppendInfo, AppendFailure>;

// Limits on decompressing and rewriting the batches of one request.
struct CodecBudget {
  size_t bytes = SIZE_MAX;                       // remaining work; see kafka::Decompressor::set_budget
  size_t rewrite_bytes_max = size_t{256} << 20;  // uncompressed size of one batch that is held in memory
};

// The state of the queue in which the clients' batches wait for the disk of a log directory.
enum class AppendQueueState : uint8_t {
  kHasRoom,
  kFull,     // the batch should wait
  kStalled,  // the queue has been full for seconds, so the batch should be rejected
};

struct AbortedTxn {
  int64_t producer_id;
  Offset first_offset;
};

// What a read returns if the first batch exceeds its byte limit.
enum class ReadLimit : uint8_t {
  kStrict,           // no records
  kAtLeastOneBatch,  // that batch, so a limit of 1 byte reads exactly one batch
};

// The arguments of PartitionLog::read() and read_committed().
struct LogReadRequest {
  Offset from = 0;
  int64_t max_bytes = 0;
  Offset upper_bound = 0;
  bool at_least_one = false;
  bool committed = false;  // also return the aborted transactions
};

struct LogReadInfo {
  Chain records;                    // complete batches; the first may start before the requested offset
  Offset end_offset = -1;           // upper bound for the offsets in `records`; -1 if unknown
  Offset next_offset = 0;           // the log end offset at the time of the read
  std::vector<AbortedTxn> aborted;  // filled by read_committed() only
};

struct TimestampOffset {
  int64_t timestamp = -1;
  Offset offset = -1;
  LeaderEpoch leader_epoch = -1;
};

// The per-segment information that ListOffsets version 0 needs.
struct SegmentTime {
  Offset first_offset = 0;  // at least the log start offset
  int64_t modified_ms = 0;
};

struct EpochEnd {
  LeaderEpoch epoch = -1;
  Offset end_offset = -1;
};

// The offsets [first, end), which a log has lost although it has a later segment.
struct LogGap {
  Offset first = 0;
  Offset end = 0;
  // A file that the log is known to have had is missing or shorter. Reads fail at such a gap. They skip one that is
  // only inferred from the offsets, because compaction on another broker may have made it.
  bool proven = false;
  // The first offset of the oldest transaction whose marker may lie in a proven gap, or -1.
  Offset undecided_from = -1;
  bool operator==(const LogGap&) const = default;
};

// State of one producer id, for DescribeProducers and tests.
struct ProducerEntry {
  int64_t producer_id;
  int16_t producer_epoch;
  int32_t last_sequence;
  int64_t last_timestamp;
  int32_t coordinator_epoch;
  Offset current_txn_start_offset;
};

// A log's position when the leader began to verify a transactional batch (KIP-890). The log rejects the batch if it has
// appended a marker of the same producer since. A guard is a plain value, so an abandoned one holds no memory.
struct TxnGuard {
  Offset log_end_offset = 0;
  // Offsets are comparable only while these two are unchanged.
  LeaderEpoch leader_epoch = -1;
  uint64_t truncation_count = 0;
};

// What a log knows about one producer's transaction.
struct ProducerTxnState {
  bool open = false;               // the log has a batch of this producer and epoch that no marker has followed
  int32_t coordinator_epoch = -1;  // of the producer's latest marker
  TxnGuard guard;
};

// The producer state of a log, for metrics.
struct ProducerSummary {
  size_t producers = 0;
  int64_t oldest_txn_timestamp = -1;  // of the last batch of the oldest open transaction; -1 if none is open
};

// The log of one partition. Thread-safe.
// Appends and truncations are queued and applied in call order. A caller that finds the log idle drains the queue, and
// other callers return without blocking.
// `done` is called exactly once. It runs on the thread that applied the operation, possibly before the call returns.
// It may call any method of this log. At that point the data has been written but not fsynced.
// fence() and begin_leader_epoch() take effect immediately: they also reject queued operations of a previous role or
// epoch.
class PartitionLog {
 public:
  using AppendDone = std::move_only_function<void(AppendResult)>;
  using ChangeDone = std::move_only_function<void(Status)>;
  using OffsetDone = std::move_only_function<void(Offset)>;

  virtual ~PartitionLog() = default;
  virtual const TopicPartition& topic_partition() const = 0;
  virtual kafka::Uuid topic_id() const = 0;

  // Makes this replica the leader for `epoch`. Operations from older epochs and from its time as a follower are
  // rejected. `done` (optional) receives the start offset of the epoch, after any write in progress has completed.
  virtual void begin_leader_epoch(LeaderEpoch epoch, OffsetDone done) = 0;
  // Ends this replica's leadership. Leader appends up to and including `epoch` are rejected, as are follower operations
  // of older epochs. `done` (optional) receives the log end offset, which from then on only the follower of this epoch
  // changes.
  virtual void fence(LeaderEpoch epoch, OffsetDone done) = 0;

  // Validates the records (record/validate.h), assigns offsets and the leader epoch, and appends them. `records` holds
  // v2 batches, or legacy message sets for old Produce versions, and is modified in place where possible. Fails with
  // kNotLeaderOrFollower if `epoch` is fenced.
  void append_as_leader(Slice records, LeaderEpoch epoch, AppendOrigin origin, int16_t produce_version, Now now,
                        AppendDone done) {
    CodecBudget unlimited;
    try_append_as_leader(std::move(records), epoch, origin, produce_version, now, unlimited, std::nullopt,
                         std::move(done));
  }
  // Like append_as_leader(), but charges validation to `budget`. Returns false if the budget is insufficient. In that
  // case nothing is appended and `done` is not called.
  // With a `guard`, fails with kInvalidTxnState if the batch's transaction has ended since the guard was taken, and
  // with kNotLeaderOrFollower if the log can no longer determine that.
  virtual bool try_append_as_leader(Slice records, LeaderEpoch epoch, AppendOrigin origin, int16_t produce_version,
                                    Now now, CodecBudget& budget, const std::optional<TxnGuard>& guard,
                                    AppendDone done) = 0;
  // Check this before appending a client's batch. The log counts such batches, but does not enforce the limit itself.
  virtual AppendQueueState check_append_queue(TimePoint now) const = 0;
  // Appends batches fetched from the leader of `epoch`, keeping their offsets and epochs. A trailing partial batch is
  // ignored. The append is atomic: on failure the log is unchanged. Errors: kFencedLeaderEpoch, kCorruptMessage,
  // kOffsetOutOfRange (the batches overlap the log).
  virtual void append_as_follower(Slice records, LeaderEpoch epoch, Now now, AppendDone done) = 0;
  // Truncation on a follower of `epoch`. truncate_to() removes the records at and after `offset`.
  // truncate_fully_and_start_at() removes all records and restarts the log at `offset`. Both fail with kCancelled if
  // `epoch` is fenced. Unless the topic allows unclean leader election, records below the high watermark are first set
  // aside on disk. If that fails, the log is unchanged.
  virtual void truncate_to(Offset offset, LeaderEpoch epoch, ChangeDone done) = 0;
  virtual void truncate_fully_and_start_at(Offset offset, LeaderEpoch epoch, ChangeDone done) = 0;
  // The gaps that were found at startup and have not been filled, oldest first. A compacted log reports only
  // proven ones.
  virtual std::vector<LogGap> gaps() const = 0;
  // Whether some reads fail because of a proven gap, or because a segment was deleted while the log was open.
  virtual bool has_missing_segments() const = 0;
  // Stores the batches that the leader of `epoch` has sent for `offset`, which is the start of a gap or the result of
  // the previous call. `done` receives the offset to fetch next, or `offset` if no progress is possible.
  virtual void fill_gap(Offset offset, Slice records, LeaderEpoch epoch, OffsetDone done) = 0;
  // Reads the first batch that ends at or after `offset` on a disk thread. It is empty if there is none, or on errors.
  virtual void load_batch(Offset offset, std::move_only_function<void(Slice)> done) = 0;
  // Advances the log start offset, for DeleteRecords or to follow the leader. It takes effect immediately, and
  // retention deletes the segments later. Fails with kOutOfRange if `offset` is above the high watermark.
  virtual Status set_log_start_offset(Offset offset) = 0;
  // Makes the current log start offset durable, and then calls `done` on any thread. After an error, it may be retried.
  virtual void sync_log_start_offset(ChangeDone done) = 0;
  virtual Offset durable_log_start_offset() const = 0;  // no crash brings back a record below it

  // Reads up to `max_bytes` of batches, starting with the batch that contains `from` and stopping before `upper_bound`.
  // Errors: kOutOfRange if `from` is outside [log start offset, log end offset]; kCorrupt if the records are
  // corrupt or their segment is missing; kNotFound or kIo for a storage failure.
  virtual Result<LogReadInfo> read(Offset from, int64_t max_bytes, Offset upper_bound, ReadLimit read_limit) = 0;
  // Like read(), but also returns the aborted transactions in the range. Both come from one snapshot of the log,
  // because the cleaner removes aborted records together with their transaction index entries.
  virtual Result<LogReadInfo> read_committed(Offset from, int64_t max_bytes, Offset upper_bound,
                                             ReadLimit read_limit) = 0;
  // The read for reactors. Fails with kWouldBlock if finding or sending the records would wait for the disk.
  virtual Result<LogReadInfo> read_cached(const LogReadRequest& request) = 0;
  // Loads what read_cached(request) needs on a thread of this log's directory, and then calls `done` on that thread.
  // If the same offset or too many others are being loaded, nothing is started and `done` is dropped. All callers of a
  // log must therefore share one notification.
  virtual void prefetch(const LogReadRequest& request, std::move_only_function<void()> done) = 0;

  virtual Offset log_start_offset() const = 0;
  virtual Offset log_end_offset() const = 0;
  virtual Offset high_watermark() const = 0;
  virtual Offset last_stable_offset() const = 0;  // min(high watermark, first offset of the oldest open transaction)
  virtual void set_high_watermark(Offset offset) = 0;
  // Declares whether records above the high watermark may have been acknowledged, as after an outage. Until the log
  // next appends a record or begins a leader epoch, truncate_to() treats all records that it removes as committed.
  virtual void distrust_high_watermark(bool distrusted) = 0;
  virtual int64_t size_bytes() const = 0;
  virtual size_t segment_count() const = 0;
  // Whether a truncation has set committed records aside that nobody has replayed or dismissed.
  virtual bool has_set_aside_records() const = 0;

  // Finds the first record whose timestamp is at least `timestamp`. The result's fields are -1 if there is none.
  virtual Result<TimestampOffset> find_by_timestamp(int64_t timestamp) = 0;
  // Finds the record with the largest timestamp (ListOffsets with timestamp -3).
  virtual Result<TimestampOffset> find_max_timestamp() = 0;
  // All segments, oldest first; never empty.
  virtual std::vector<SegmentTime> segment_times() const = 0;
  // The three calls above wait for the disk. This runs `job` on the thread that this log's directory has for them. The
  // job is dropped at shutdown, or if the queue is full.
  virtual void submit_search(std::move_only_function<void()> job) = 0;

  // Leader epochs (KIP-101, KIP-279).
  virtual LeaderEpoch latest_epoch() const = 0;  // -1 if there is none
  virtual EpochEnd end_offset_for_epoch(LeaderEpoch epoch) const = 0;
  virtual LeaderEpoch epoch_for_offset(Offset offset) const = 0;
  // Whether the log has lost nothing. After a crash, it is not complete until the partition has a leader again.
  virtual kafka::LogCompleteness completeness() const = 0;
  virtual void set_completeness(kafka::LogCompleteness completeness) = 0;

  virtual void set_config(const LogConfig& config) = 0;
  virtual LogConfig config() const = 0;
  virtual std::vector<AbortedTxn> aborted_transactions(Offset from, Offset upper_bound) = 0;
  virtual std::vector<ProducerEntry> producers() const = 0;
  virtual bool has_producer(int64_t producer_id) const = 0;
  virtual ProducerTxnState txn_state(int64_t producer_id, int16_t producer_epoch) const = 0;
  virtual ProducerSummary producer_summary() const = 0;
  virtual Status flush() = 0;        // fsync up to the log end
  virtual bool offline() const = 0;  // true if the log directory has failed (KAFKA_STORAGE_ERROR)
  // Reports a read error that the caller cannot recover from. If the disk caused it, the log directory is taken
  // offline. `doing` describes the operation for the log message.
  virtual void storage_failed(const Error& error, const char* doing) = 0;
};

// Work that makes no progress, and usually needs an operator.
struct StalledWork {
  // kReplay: committed records were set aside, and wait for `kz set-aside`. kRepair: a log has a gap.
  enum class Kind : uint8_t { kDisk, kRetention, kCompaction, kReplay, kRepair };
  Kind kind = Kind::kDisk;
  TopicPartition tp;  // empty for kDisk
  Finding finding;
};
// The name in metrics and responses.
constexpr const char* stalled_work_name(StalledWork::Kind kind) {
  constexpr const char* kNames[] = {"disk", "retention", "compaction", "replay", "repair"};
  return kNames[static_cast<size_t>(kind)];
}

// All partition logs of a broker, across its log.dirs. Thread-safe.
// Logs are created and removed on a thread of their directory. If another directory is online, the caller waits only
// for a few seconds and then gets kTimeout. The change still happens when the disk responds. Until then, other changes
// of that partition fail.
class LogStore {
 public:
  virtual ~LogStore() = default;
  virtual std::shared_ptr<PartitionLog> find(const TopicPartition& tp) const = 0;
  // Opens or creates a log. A zero `topic_id` is not stored. Unless `is_new` is set, creation fails while a directory
  // is offline, because the log may exist there.
  virtual Result<std::shared_ptr<PartitionLog>> get_or_create(const TopicPartition& tp, const LogConfig& config,
                                                              kafka::Uuid topic_id, bool is_new) = 0;
  // Renames the log's directory to *-delete and removes it after file.delete.delay.ms. For a log with a topic id, a
  // timeout counts as success.
  virtual Status remove(const TopicPartition& tp) = 0;
  virtual std::vector<std::shared_ptr<PartitionLog>> all() const = 0;
  virtual std::string directory_of(const TopicPartition& tp) const = 0;
  // Call after the result of config_of has changed for one topic, or for any (nullopt). It reaches every log of the
  // topic: future logs, logs without a hosted partition, and logs that are being created at that moment.
  virtual void reload_configs(const std::optional<std::string>& topic) = 0;

  // Moves between log directories (KIP-113). During a move, a future log exists in the destination directory. The store
  // owns both logs, and the caller copies the records.
  struct FutureLog {
    std::shared_ptr<PartitionLog> log;  // null if no move is in progress
    std::string directory;
  };
  virtual FutureLog future_of(const TopicPartition& tp) const = 0;
  // Starts a move to `directory`, one of directories(), by creating an empty future log there. A future log in that
  // directory is kept, and one in another directory is deleted. If the log is already in `directory`, none is created.
  // Errors: kNotFound (the log does not exist yet and will be created there), kOutOfRange (the topic name is too long
  // for the future log's directory name), kIo.
  virtual Status move_to(const TopicPartition& tp, const std::string& directory) = 0;
  // Completes a move: the future log replaces the current log. The swap is ordered with the log's other operations, and
  // existing PartitionLog pointers stay valid. `done` is called once, on any thread. It receives false if the future
  // log lags by more than `remaining_bytes_max` or has diverged, and kNotFound or kCancelled if the move was canceled.
  virtual void complete_move(const TopicPartition& tp, int64_t remaining_bytes_max,
                             std::move_only_function<void(Result<bool>)> done) = 0;

  // Loads the result of a read into memory, for callers that parse the records instead of sending them.
  virtual Result<Slice> load(const Chain& records) const = 0;
  struct DirInfo {
    std::string path;
    bool offline;
    int64_t total_bytes;
    int64_t usable_bytes;
    std::vector<StalledWork> stalled{};
  };
  // Does not wait for a disk. The sizes may be a few seconds old, and are -1 if they are unknown.
  virtual std::vector<DirInfo> directories() const = 0;
  // The broker sets these callbacks before logs are loaded. They cannot be constructor arguments, because the
  // store is constructed before the broker.

  // Returns the effective configuration of a topic.
  std::function<LogConfig(const std::string& topic)> config_of;
  // Whether this replica is in an ISR that has other members. Called from any thread.
  std::function<bool(const TopicPartition&)> shares_isr;
  // A directory failed; called once per directory, from any thread.
  std::function<void(const std::string& directory, const std::string& why)> on_directory_failed;
  // A directory has completed the changes for which callers got kTimeout, or has room for the logs that could not be
  // created. Called from any thread.
  std::function<void()> on_directory_resumed;
};

}  // namespace kz
