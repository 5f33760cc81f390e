// The two phases of log compaction at the batch level: KeyScan builds the offset map, and BatchCleaner filters the
// records. Both take whole batches of any magic whose CRCs have been verified.
// Source: LogCleaner.scala (Cleaner), MemoryRecords.filterTo @ 3.4.0; KIP-534.
//
// A record is retained unless a later record has the same key. A tombstone is retained until the delete horizon of its
// batch, which is set by the first pass that sees it. Batches keep their offsets and therefore their sequence numbers.
#pragma once
#include <boost/unordered/unordered_flat_map.hpp>
#include <optional>
#include <vector>

#include "core/bytes/writer.h"
#include "core/kafka/record/builder.h"
#include "core/kafka/record/compress.h"
#include "core/log_state/cleaned_transactions.h"
#include "core/log_state/offset_map.h"
#include "core/log_state/producer_state.h"

namespace kz::log_state {

// A batch that decompresses to more than this cannot be cleaned.
inline constexpr size_t kCleanedBodyMax = size_t{256} << 20;

// Decompresses batch bodies into one reused buffer.
class BodyReader {
 public:
  explicit BodyReader(size_t bytes_max = kCleanedBodyMax) : bytes_max_(bytes_max) {}
  // Returns the uncompressed records of a whole v2 batch, valid until the next call and while the batch lives. Fails
  // with kTooLarge if they reach bytes_max().
  Result<Bytes> read(const kafka::BatchView& batch);
  kafka::Decompressor& decompressor() { return decompressor_; }
  size_t bytes_max() const { return bytes_max_; }

 private:
  const size_t bytes_max_;
  kafka::Decompressor decompressor_;
  std::vector<std::byte> buffer_;
};

// Phase one: stores the latest offset of every key at or after `from` in the offset map.
class KeyScan {
 public:
  KeyScan(OffsetMap& map, Offset from, std::vector<AbortedEntry> aborted)
      : map_(map), from_(from), end_(from), transactions_(std::move(aborted)) {}

  // Adds the keys of a batch. Returns false if the map is full; it then covers only the offsets below end().
  Result<bool> add(Bytes batch);
  // Declares that all records below `offset` have been added.
  void reached(Offset offset) { end_ = std::max(end_, offset); }
  Offset end() const { return end_; }

 private:
  struct Key {
    Hash128 hash;
    Offset offset;
  };
  bool put_keys();  // moves keys_ into the map; false if it is full

  OffsetMap& map_;
  std::vector<Key> keys_;
  const Offset from_;
  Offset end_;
  CleanedTransactions transactions_;
  BodyReader bodies_;
};

struct CleaningRules {
  const OffsetMap* map = nullptr;
  Offset mapped_end = 0;  // records at or above this offset are always retained
  int64_t now_ms = 0;
  int64_t delete_retention_ms = 0;
  size_t body_bytes_max = kCleanedBodyMax;
  Offset high_watermark = -1;
};

// Phase two: writes the retained records. Must be given every batch up to the end of the range, in offset order.
class BatchCleaner {
 public:
  BatchCleaner(const CleaningRules& rules, std::vector<AbortedEntry> aborted)
      : rules_(rules), transactions_(std::move(aborted)), bodies_(rules.body_bytes_max) {}

  // Sets the log's active producers. The last batch of each is retained, even if it becomes empty, because the
  // producer's next batch is validated against it.
  void set_producers(LastRecords producers) { producers_ = std::move(producers); }
  // Appends the retained part of `batch` to `out`. A message of magic 0 or 1 is copied if it is retained whole. It
  // becomes a v2 batch if it loses some of its records, or has a tombstone, which needs a delete horizon.
  Status clean(Bytes batch, Buffer& out);
  std::vector<AbortedEntry> take_aborted() { return transactions_.take_retained(); }
  int64_t records_read() const { return records_read_; }
  int64_t records_kept() const { return records_kept_; }

 private:
  struct Kept;  // summary of the records retained from one batch
  struct Record {
    Bytes bytes;
    Offset offset;
    int64_t timestamp;
    std::optional<Hash128> hash;  // hash of the key, set only if a map lookup is needed
    bool has_key;
    bool has_value;
  };
  bool last_of_producer(const kafka::BatchView& batch) const;
  bool keeps(const kafka::BatchView& batch, const Record& record) const;
  Status clean_current(const kafka::BatchView& batch, Bytes original, Buffer& out);
  Status clean_legacy(Bytes message, Buffer& out);
  Status rewrite(const kafka::BatchView& batch, const Kept& kept, Buffer& out);

  const CleaningRules rules_;
  CleanedTransactions transactions_;
  LastRecords producers_;
  BodyReader bodies_;
  std::vector<Record> batch_;
  std::vector<Bytes> runs_;  // retained records; adjacent ones are merged
  Buffer records_;           // input for recompression
  int64_t records_read_ = 0;
  int64_t records_kept_ = 0;
};

}  // namespace kz::log_state
