// The port between the broker and its logs: core/broker sees a partition's log only through PartitionLog and LogStore;
// storage/kafka implements them on files, tests on SimDisk.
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
#include "core/kafka/error.h"
#include "core/kafka/uuid.h"

namespace kz {

// A topic's effective configuration as the log needs it (topic-configs.tsv). Values in the units of their names.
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
  // "partition:broker" of those whose replication is throttled, or "*".
  std::vector<std::string> leader_throttled_replicas{};
  std::vector<std::string> follower_throttled_replicas{};
  std::string compression_type = "producer";
  bool preallocate = false;
  bool message_timestamp_is_append_time = false;  // message.timestamp.type=LogAppendTime
  // How far a record's CreateTime may be behind and ahead of the broker's clock.
  int64_t message_timestamp_before_max_ms = INT64_MAX;
  int64_t message_timestamp_after_max_ms = INT64_MAX;
  bool message_downconversion = true;

  // The age at which a segment ends. Nothing in the active one is compacted, so that a largest lag ends it too
  // (KIP-354).
  int64_t roll_ms() const { return compact ? std::min(segment_ms, max_compaction_lag_ms) : segment_ms; }
};

enum class AppendOrigin : uint8_t { kClient, kCoordinator, kReplication };

struct LogAppendInfo {
  Offset first_offset = -1;  // -1: there was no whole batch
  Offset last_offset = -1;
  int64_t max_timestamp = -1;
  int64_t log_append_time_ms = -1;  // -1 with CreateTime
  Offset log_start_offset = 0;
  Offset log_end_offset = 0;  // when the append was done
  bool duplicate = false;     // an idempotent batch that was there already; offsets are the old ones
  bool ended_txn = false;     // a marker: what its transaction wrote before is stable now
};

struct RecordError {
  int32_t batch_index = 0;
  std::string message;
};

// A refused append, as the Produce response reports it.
struct AppendFailure {
  kafka::ErrorCode code = kafka::ErrorCode::kUnknownServerError;
  std::string message;                     // error_message (v8+); empty = null
  std::vector<RecordError> record_errors;  // v8+
};
using AppendResult = std::expected<LogAppendInfo, AppendFailure>;

// Limits on decompressing and rewriting the batches of one request.
struct CodecBudget {
  size_t bytes = SIZE_MAX;                       // of work that is left: kafka::Decompressor::set_budget
  size_t rewrite_bytes_max = size_t{256} << 20;  // uncompressed size of one batch that is held in memory
};

struct AbortedTxn {
  int64_t producer_id;
  Offset first_offset;
};

struct LogReadInfo {
  Chain records;                    // whole batches; may start before the asked offset
  Offset end_offset = -1;           // not below that of the records; -1: not known
  Offset next_offset = 0;           // the log end offset at the time of the read
  std::vector<AbortedTxn> aborted;  // of read_committed
};

struct TimestampOffset {
  int64_t timestamp = -1;
  Offset offset = -1;
  LeaderEpoch leader_epoch = -1;
};

// A segment as ListOffsets version 0 sees it.
struct SegmentTime {
  Offset first_offset = 0;  // not below the log start
  int64_t modified_ms = 0;
};

struct EpochEnd {
  LeaderEpoch epoch = -1;
  Offset end_offset = -1;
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

// One partition's log. Thread-safe: any reactor may call.
//
// Every change of its records goes through one door: a queue that is worked off in the order of the calls by one thread
// at a time, whoever found the log idle, and nobody waits for another's write. `done` is called exactly once: before
// the return when the log was idle and the change is quick, else later, from the thread that made it. It may call
// anything of this log. The bytes are written when it is called, not synced.
//
// A replica's role is part of the order: fence() and begin_leader_epoch() decide at once whose changes still count,
// also of those that are queued.
class PartitionLog {
 public:
  using AppendDone = std::move_only_function<void(AppendResult)>;
  using ChangeDone = std::move_only_function<void(Status)>;
  using OffsetDone = std::move_only_function<void(Offset)>;

  virtual ~PartitionLog() = default;
  virtual const TopicPartition& topic_partition() const = 0;
  virtual kafka::Uuid topic_id() const = 0;

  // The replica leads from `epoch` on: changes of older epochs and of its time as a follower are refused. done (may be
  // empty): the offset at which the epoch starts, behind whatever was being written.
  virtual void begin_leader_epoch(LeaderEpoch epoch, OffsetDone done) = 0;
  // The replica leads no more: leader appends of `epoch` and older ones are refused, and so are a follower's changes of
  // older epochs. done (may be empty): the log end offset, which only this epoch's follower moves from now on.
  virtual void fence(LeaderEpoch epoch, OffsetDone done) = 0;

  // Validates (record/validate.h), assigns offsets and leader epoch, appends. `records` is one or more v2 batches (or
  // legacy sets for old produce versions), edited in place when that is enough. kNotLeaderOrFollower: fenced.
  void append_as_leader(Slice records, LeaderEpoch epoch, AppendOrigin origin, int16_t produce_version, Now now,
                        AppendDone done) {
    CodecBudget unlimited;
    try_append_as_leader(std::move(records), epoch, origin, produce_version, now, unlimited, std::move(done));
  }
  // The same, but validation counts against `budget`. False: the budget is too small; nothing was appended, and `done`
  // is not called.
  virtual bool try_append_as_leader(Slice records, LeaderEpoch epoch, AppendOrigin origin, int16_t produce_version,
                                    Now now, CodecBudget& budget, AppendDone done) = 0;
  // Appends what a fetch brought: batches with offsets and epochs as the leader of `epoch` gave them, written as they
  // are; a part of a batch at the end is left out. All or nothing, and a refusal leaves the log as it was:
  // kFencedLeaderEpoch, kCorruptMessage, kOffsetOutOfRange (they overlap with the log).
  virtual void append_as_follower(Slice records, LeaderEpoch epoch, Now now, AppendDone done) = 0;
  // Follower, by order of the leader of `epoch`: records from `offset` on go, or all, and the log goes on at `offset`.
  // kCancelled: fenced. Records below the high watermark are set aside first, unless the topic allows unclean leader
  // election; if that fails, the log stays as it is.
  virtual void truncate_to(Offset offset, LeaderEpoch epoch, ChangeDone done) = 0;
  virtual void truncate_fully_and_start_at(Offset offset, LeaderEpoch epoch, ChangeDone done) = 0;
  // DeleteRecords, or a follower's leader did it. Takes effect at once: it moves a number, files follow with retention.
  // kOutOfRange: above the high watermark.
  virtual Status set_log_start_offset(Offset offset) = 0;

  // Batches from the one that holds `from`, up to max_bytes, none at or beyond `upper_bound`. With at_least_one the
  // first batch comes whole even if larger. kOutOfRange: from < log start or > log end. kNotFound/kIo: storage failure.
  virtual Result<LogReadInfo> read(Offset from, int64_t max_bytes, Offset upper_bound, bool at_least_one) = 0;
  // The same, with the aborted transactions among the records: both from one state of the log, for a cleaning takes
  // away records and what is known of them together.
  virtual Result<LogReadInfo> read_committed(Offset from, int64_t max_bytes, Offset upper_bound, bool at_least_one) = 0;

  virtual Offset log_start_offset() const = 0;
  virtual Offset log_end_offset() const = 0;
  virtual Offset high_watermark() const = 0;
  virtual Offset last_stable_offset() const = 0;  // min(high watermark, first offset of the oldest open transaction)
  virtual void set_high_watermark(Offset offset) = 0;
  virtual int64_t size_bytes() const = 0;
  virtual size_t segment_count() const = 0;
  // Whether records that a truncation below the high watermark set aside are still on disk.
  virtual bool has_set_aside_records() const = 0;

  // First record with timestamp >= the given one; -1/-1 when none. kMaxTimestamp (-3) is find_max_timestamp.
  virtual Result<TimestampOffset> find_by_timestamp(int64_t timestamp) = 0;
  virtual Result<TimestampOffset> find_max_timestamp() = 0;
  // All segments, oldest first; never empty.
  virtual std::vector<SegmentTime> segment_times() const = 0;

  // Leader epochs (KIP-101, KIP-279).
  virtual LeaderEpoch latest_epoch() const = 0;  // -1 when none
  virtual EpochEnd end_offset_for_epoch(LeaderEpoch epoch) const = 0;
  virtual LeaderEpoch epoch_for_offset(Offset offset) const = 0;

  virtual void set_config(const LogConfig& config) = 0;
  virtual LogConfig config() const = 0;
  virtual std::vector<AbortedTxn> aborted_transactions(Offset from, Offset upper_bound) = 0;
  virtual std::vector<ProducerEntry> producers() const = 0;
  virtual bool has_producer(int64_t producer_id) const = 0;
  virtual Status flush() = 0;        // fsync up to the log end
  virtual bool offline() const = 0;  // its directory failed: KAFKA_STORAGE_ERROR
  // An error that a reader met and cannot do without: the directory is given up, as far as the error is the disk's.
  virtual void storage_failed(const Error& error, const char* doing) = 0;
};

// All logs of a broker, over its log.dirs. Thread-safe.
class LogStore {
 public:
  virtual ~LogStore() = default;
  virtual std::shared_ptr<PartitionLog> find(const TopicPartition& tp) const = 0;
  // Opens or creates. topic_id zero: none is stored. is_new false: refuse to create while a directory is offline.
  virtual Result<std::shared_ptr<PartitionLog>> get_or_create(const TopicPartition& tp, const LogConfig& config,
                                                              kafka::Uuid topic_id, bool is_new) = 0;
  // Renames to ...-delete and removes after file.delete.delay.ms.
  virtual Status remove(const TopicPartition& tp) = 0;
  // Replaces the log of a deleted topic, which nobody may be using, by an empty one for the topic of the same name with
  // `topic_id`. The old files are set aside. kNotFound: there is no such log.
  virtual Result<std::shared_ptr<PartitionLog>> replace_stale(const TopicPartition& tp, kafka::Uuid topic_id) = 0;
  virtual std::vector<std::shared_ptr<PartitionLog>> all() const = 0;
  virtual std::string directory_of(const TopicPartition& tp) const = 0;

  // Moves between log directories (KIP-113): while a log moves there is a second one, its future log, where it is to
  // live. The store keeps both; copying is up to others.
  struct FutureLog {
    std::shared_ptr<PartitionLog> log;  // null: the log does not move
    std::string directory;
  };
  virtual FutureLog future_of(const TopicPartition& tp) const = 0;
  // The partition's log is to live in `directory`, one of directories(): makes an empty future log there. One that is
  // there already goes on, one elsewhere is dropped, and where the log lives in `directory` none is needed.
  // kNotFound: there is no log yet; it will be created there. kOutOfRange: the topic's name is too long for this. kIo.
  virtual Status move_to(const TopicPartition& tp, const std::string& directory) = 0;
  // The future log takes the place of the other, in the order of its changes: who holds the log goes on with it and
  // finds it elsewhere. done: once, on any thread; false: the copy lacks more than rest_max_bytes, or has other
  // records. kNotFound, kCancelled: it does not move any more.
  virtual void end_move(const TopicPartition& tp, int64_t rest_max_bytes,
                        std::move_only_function<void(Result<bool>)> done) = 0;

  // The bytes of a read, in memory: for those who look into records instead of sending them.
  virtual Result<Slice> load(const Chain& records) const = 0;
  struct DirInfo {
    std::string path;
    bool offline;
    int64_t total_bytes;
    int64_t usable_bytes;
  };
  virtual std::vector<DirInfo> directories() const = 0;
  // Housekeeping, called by the composition's timers on a disk thread.
  virtual void enforce_retention(Now now) = 0;
  virtual void flush_dirty(Now now) = 0;  // log.flush.interval.ms
  virtual void write_checkpoints() = 0;   // recovery points, log starts, high watermarks
  // The next three are installed by the broker before logs load: it is made on this store, and cannot be there first.
  // Effective configuration of a topic.
  std::function<LogConfig(const std::string& topic)> config_of;
  // Whether this replica leads and no other is in sync. Any thread.
  std::function<bool(const TopicPartition&)> is_alone;
  // A directory failed; called once per directory, from any thread.
  std::function<void(const std::string& directory, const std::string& why)> on_directory_failed;
};

}  // namespace kz
