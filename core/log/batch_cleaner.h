// What a cleaning keeps of each batch, and what it notes of it before. Both take whole batches of any magic whose
// checksums were checked. Source: LogCleaner.scala (Cleaner), MemoryRecords.filterTo @ 3.4.0; KIP-534.
// A record stays while no later one has its key; one without a value (a tombstone) until the delete horizon of its
// batch, which the first cleaning that meets it sets. Batches keep their offsets, and so their sequence numbers.
#pragma once
#include <boost/unordered/unordered_flat_map.hpp>
#include <optional>
#include <vector>

#include "core/bytes/writer.h"
#include "core/kafka/record/builder.h"
#include "core/kafka/record/compress.h"
#include "core/log/cleaned_transactions.h"
#include "core/log/offset_map.h"
#include "core/log/producer_state.h"

namespace kz::log_state {

// A batch that unfolds to more cannot be cleaned.
inline constexpr size_t kCleanedBodyMax = size_t{256} << 20;

// Uncompressed bodies, one after another through one buffer.
class BodyReader {
 public:
  explicit BodyReader(size_t bytes_max = kCleanedBodyMax) : bytes_max_(bytes_max) {}
  // Of a whole v2 batch; valid until the next call and as long as the batch. kTooLarge.
  Result<Bytes> read(const kafka::BatchView& batch);
  kafka::Decompressor& decompressor() { return decompressor_; }
  size_t bytes_max() const { return bytes_max_; }

 private:
  const size_t bytes_max_;
  kafka::Decompressor decompressor_;
  std::vector<std::byte> buffer_;
};

// The first half: the last offset of every key from `from` on.
class KeyScan {
 public:
  KeyScan(OffsetMap& map, Offset from, std::vector<AbortedEntry> aborted)
      : map_(map), from_(from), end_(from), transactions_(std::move(aborted)) {}

  // False: the map is full, and nothing behind end() is in it.
  Result<bool> add(Bytes batch);
  // There is nothing more below `offset`.
  void reached(Offset offset) { end_ = std::max(end_, offset); }
  Offset end() const { return end_; }

 private:
  struct Key {
    Hash128 hash;
    Offset offset;
  };
  bool note_keys();  // what is in keys_

  OffsetMap& map_;
  std::vector<Key> keys_;
  const Offset from_;
  Offset end_;
  CleanedTransactions transactions_;
  BodyReader bodies_;
};

struct CleaningRules {
  const OffsetMap* map = nullptr;
  Offset mapped_end = 0;  // records from here on stay
  int64_t now_ms = 0;
  int64_t delete_retention_ms = 0;
  size_t body_bytes_max = kCleanedBodyMax;
};

// The second half: writes what stays. Sees all batches of the log up to the end of the range, in order.
class BatchCleaner {
 public:
  BatchCleaner(const CleaningRules& rules, std::vector<AbortedEntry> aborted)
      : rules_(rules), transactions_(std::move(aborted)), bodies_(rules.body_bytes_max) {}

  // The log's producers at this time: the last batch of each stays, if need be without its records, because the next
  // one is checked against it.
  void set_producers(LastRecords producers) { producers_ = std::move(producers); }
  // Appends v2 batches to `out`. Messages of magic 0 and 1 become such; they are collected until another batch or
  // finish() comes.
  Status clean(Bytes batch, Buffer& out);
  Status finish(Buffer& out);
  std::vector<AbortedEntry> take_aborted() { return transactions_.take_kept(); }
  int64_t records_read() const { return records_read_; }
  int64_t records_kept() const { return records_kept_; }

 private:
  struct Kept;  // of one batch
  struct Record {
    Bytes bytes;
    Offset offset;
    int64_t timestamp;
    std::optional<Hash128> hash;  // of the key, where the map has to be searched for it
    bool has_key;
    bool has_value;
  };
  bool last_of_producer(const kafka::BatchView& batch) const;
  bool keeps(const kafka::BatchView& batch, const Record& record) const;
  Status clean_current(const kafka::BatchView& batch, Buffer& out);
  Status clean_legacy(Bytes message, Buffer& out);
  Status rewrite(const kafka::BatchView& batch, const Kept& kept, Buffer& out);

  const CleaningRules rules_;
  CleanedTransactions transactions_;
  LastRecords producers_;
  BodyReader bodies_;
  std::vector<Record> batch_;
  std::vector<Bytes> runs_;  // the records that stay, neighbours together
  Buffer records_;           // those of a batch that is compressed again
  std::optional<kafka::BatchBuilder> legacy_;
  Offset legacy_last_ = -1;
  int64_t records_read_ = 0;
  int64_t records_kept_ = 0;
};

}  // namespace kz::log_state
