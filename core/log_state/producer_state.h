// The producer state of a log. For each producer it holds the epoch, the open transaction, and the last five batches,
// which are used to detect duplicates and check sequence numbers.
// Source: ProducerStateManager.scala @ 3.4.0; KIP-98, KIP-360.
//
// Snapshot file: int16 version 1, uint32 CRC-32C of the rest of the file, int32 count, then 46 bytes per producer:
// int64 id, int16 epoch, int32 lastSequence, int64 lastOffset, int32 offsetDelta, int64 timestamp, int32
// coordinatorEpoch, int64 currentTxnFirstOffset (-1 for none). Only the last batch of each producer is stored.
#pragma once
#include <array>
#include <atomic>
#include <boost/unordered/unordered_flat_map.hpp>
#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/bytes/reader.h"
#include "core/kafka/api_error.h"
#include "core/kafka/record/batch.h"
#include "core/kafka/record/control.h"
#include "core/ports/log.h"

namespace kz::log_state {

struct ProducerBatch {
  int32_t last_sequence = -1;
  Offset last_offset = -1;
  int32_t offset_delta = 0;
  int64_t timestamp = -1;
  int32_t first_sequence() const { return kafka::decrement_sequence(last_sequence, offset_delta); }
  Offset first_offset() const { return last_offset - offset_delta; }
};

struct ProducerState {
  static constexpr size_t kBatchesKept = 5;
  int16_t epoch = kafka::kNoProducerEpoch;
  int32_t coordinator_epoch = -1;
  int64_t last_timestamp = -1;
  Offset current_txn_first_offset = -1;  // -1 = none
  Offset last_marker_offset = -1;        // not stored in snapshots
  // When remove_expired() first saw the producer's latest batch, or one of these two. Not stored in snapshots.
  static constexpr int64_t kJustWritten = INT64_MIN;
  static constexpr int64_t kJustLoaded = INT64_MIN + 1;
  int64_t idle_since_ms = kJustWritten;
  std::array<ProducerBatch, kBatchesKept> batches{};
  uint8_t batch_count = 0;  // used entries of `batches`, which is ordered oldest first

  int32_t last_sequence() const {
    return batch_count == 0 ? kafka::kNoSequence : batches[batch_count - 1u].last_sequence;
  }
  void add(const ProducerBatch& batch);
  void update_epoch(int16_t to);  // an epoch change clears the batches
};

// A committed or aborted transaction. Aborted ones are added to the transaction index.
struct CompletedTxn {
  int64_t producer_id = -1;
  Offset first_offset = -1;
  Offset last_offset = -1;  // offset of the marker
  bool aborted = false;
};

// The fields of a batch that producer state validation needs.
struct ProducerBatchInfo {
  int64_t producer_id = -1;
  int16_t epoch = -1;
  int32_t first_sequence = -1;
  int32_t last_sequence = -1;
  Offset first_offset = -1;
  Offset last_offset = -1;
  int64_t timestamp = -1;  // the batch's max timestamp, or the marker's timestamp
  bool transactional = false;
  std::optional<kafka::EndTxnMarker> marker;  // set for control batches
  bool empty_control = false;                 // a control batch emptied by compaction; has no effect
};
// Parses a whole v2 batch that has a producer id. Fails with kMalformed for a control batch without a valid marker.
Result<ProducerBatchInfo> producer_batch_info(Bytes batch);

// The offset of a producer's last data record (-1 if it has written only markers), and its epoch.
struct LastRecord {
  Offset data_offset = -1;
  int16_t epoch = kafka::kNoProducerEpoch;
};
using LastRecords = boost::unordered_flat_map<int64_t, LastRecord>;  // by producer id

// Iterates over the producers in a snapshot. Borrows the bytes.
class SnapshotReader {
 public:
  // Fails with kChecksum, kMalformed or kUnsupportedVersion (detail: the version).
  static Result<SnapshotReader> open(std::string_view bytes);
  bool next(int64_t& producer_id, ProducerState& state);

 private:
  SnapshotReader(Reader entries, int32_t count) : entries_(entries), left_(count) {}
  Reader entries_;
  int32_t left_;
};

// Limits the producers in the tables of all logs. Beyond the limit, a table that has more than an equal share forgets
// its least recently active producers when it gets a new one, as if they had expired. A table within its share
// keeps all of them, and followers and recovery need not know who wrote a batch. Thread-safe.
struct ProducerBudget {
  static constexpr size_t kProducerBytes = 512;  // includes the unused capacity of the hash table
  static constexpr size_t kShareMin = 64;        // producers
  explicit ProducerBudget(size_t bytes) : producers_max(bytes / kProducerBytes) {}
  const size_t producers_max;
  std::atomic<size_t> producers{0};
  std::atomic<size_t> tables{0};
};

// Call check() before writing a batch and apply() afterwards, so that a failed write leaves the state unchanged. Not
// thread-safe: guarded by the log's mutex.
class ProducerStateTable {
 public:
  explicit ProducerStateTable(int64_t expiration_ms = 86'400'000) : expiration_ms_(expiration_ms) {}

  // Makes the table count against `budget`, unless that is null. The name is for log messages.
  void set_budget(std::shared_ptr<ProducerBudget> budget, std::string topic_partition);

  // Returns the cached batch with the same epoch and sequence range, if there is one. A transactional batch can only
  // repeat a batch of the producer's open transaction.
  std::optional<ProducerBatch> find_duplicate(const ProducerBatchInfo& batch) const;
  // If `batch` precedes all cached batches of its epoch, returns the oldest of them. The log may then contain a
  // duplicate before that batch.
  std::optional<ProducerBatch> oldest_batch_after(const ProducerBatchInfo& batch) const;
  // Returns the reason to reject the batch, if any. Epoch checks are skipped for replicated batches.
  std::optional<kafka::ApiError> check(const ProducerBatchInfo& batch, AppendOrigin origin,
                                       std::string_view topic_partition) const;
  // Returns the producer's transaction state, without a guard.
  ProducerTxnState txn_state(int64_t producer_id, int16_t epoch) const;
  // Whether the producer may have a marker at or after `offset`, which must be an end offset that this table has had.
  bool has_marker_since(int64_t producer_id, Offset offset) const;
  // Applies a written batch. If it ends a transaction, returns that transaction; call complete() after its index entry
  // has been written.
  std::optional<CompletedTxn> apply(const ProducerBatchInfo& batch);
  // Returns the last stable offset to store in the index entry of an aborted transaction.
  Offset last_stable_offset(const CompletedTxn& txn) const;
  void complete(const CompletedTxn& txn);

  // Returns the first offset of the oldest open or not yet replicated transaction, or -1 if there is none.
  Offset first_unstable_offset() const;
  void on_high_watermark(Offset high_watermark);
  void on_log_start(Offset log_start);
  // Removes the producers that have been idle for the expiration time. That time runs on the broker's clock, from the
  // first call after the producer's latest batch. Kafka uses the batch's timestamp, which the client chooses.
  void remove_expired(int64_t now_ms);
  int64_t expiration_ms() const { return expiration_ms_; }
  void set_expiration(int64_t ms) { expiration_ms_ = ms; }

  void clear(Offset end_offset);
  Offset end_offset() const { return end_offset_; }  // the state reflects all batches below this offset
  void set_end_offset(Offset offset) { end_offset_ = offset; }
  bool empty() const { return producers_.empty() && unreplicated_.empty(); }
  size_t size() const { return producers_.size(); }
  std::vector<ProducerEntry> entries() const;
  ProducerSummary summary() const;
  LastRecords last_records() const;
  const ProducerState* find(int64_t producer_id) const;

  std::string encode_snapshot() const;
  // Replaces the state with the producers of a snapshot taken at `end_offset`. On kChecksum, kMalformed or
  // kUnsupportedVersion the state is unchanged.
  Status load_snapshot(std::string_view bytes, Offset end_offset);

 private:
  struct Txn {
    int64_t producer_id;
    Offset last_offset;  // -1 while open
  };
  struct Share;
  // Call before adding a producer.
  void evict_if_over_budget();
  // Call after removing producers.
  void release_memory();

  int64_t expiration_ms_;
  boost::unordered_flat_map<int64_t, ProducerState> producers_;
  std::map<Offset, Txn> ongoing_;       // by first offset
  std::map<Offset, Txn> unreplicated_;  // ended, but the marker is not below the high watermark yet
  std::shared_ptr<Share> share_;        // null without a budget
  Offset end_offset_ = 0;
  Offset expired_marker_offset_ = -1;  // the latest marker of any producer that has expired
};

}  // namespace kz::log_state
