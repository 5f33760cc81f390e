// Views of a record batch v2 (magic 2): header accessors, in-place edits, and allocation-free iterators over batches
// and records. Source: DefaultRecordBatch.java, DefaultRecord.java @ 3.4.0; KIP-98.
//   int64 baseOffset, int32 batchLength, int32 partitionLeaderEpoch, int8 magic, uint32 crc, int16 attributes,
//   int32 lastOffsetDelta, int64 baseTimestamp, int64 maxTimestamp, int64 producerId, int16 producerEpoch,
//   int32 baseSequence, int32 recordCount, records. crc is CRC-32C of everything from attributes on.
#pragma once
#include <cstdint>
#include <cstring>
#include <optional>
#include <string_view>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/bytes/slab.h"
#include "core/kafka/record/varint.h"

namespace kz::kafka {

enum class Codec : uint8_t { kNone = 0, kGzip = 1, kSnappy = 2, kLz4 = 3, kZstd = 4 };

// Returns "none", "gzip", "snappy", "lz4" or "zstd", or an empty string for an unknown codec.
std::string_view codec_name(Codec codec);
std::optional<Codec> codec_from_name(std::string_view name);

constexpr size_t kLogOverhead = 12;        // baseOffset and batchLength, in every format
constexpr size_t kMagicPosition = 16;      // the same in every format
constexpr size_t kBatchHeaderSize = 61;    // v2
constexpr size_t kLegacyMinimumSize = 26;  // a whole magic 0 message with null key and value, 12 + 14
constexpr int64_t kNoTimestamp = -1;
constexpr int64_t kNoProducerId = -1;
constexpr int16_t kNoProducerEpoch = -1;
constexpr int32_t kNoSequence = -1;
// Flags in the attributes of a v2 batch. The low three bits hold the codec.
constexpr int kAppendTimeFlag = 0x08;
constexpr int kTransactionalFlag = 0x10;
constexpr int kControlFlag = 0x20;
constexpr int kDeleteHorizonFlag = 0x40;  // KIP-534: the base timestamp is the delete horizon

// Sequence arithmetic: 2147483647 wraps to 0.
constexpr int32_t increment_sequence(int32_t sequence, int32_t increment) {
  const int64_t sum = int64_t{sequence} + increment;  // a malicious batch may have any increment
  return static_cast<int32_t>(sum > INT32_MAX ? sum - INT32_MAX - 1 : sum);
}
constexpr int32_t decrement_sequence(int32_t sequence, int32_t decrement) {
  const int64_t difference = int64_t{sequence} - decrement;
  return static_cast<int32_t>(difference < 0 ? difference + INT32_MAX + 1 : difference);
}
// Returns whether `sequence` precedes `other`, allowing for wraparound.
constexpr bool sequence_before(int32_t sequence, int32_t other) {
  const int32_t distance = decrement_sequence(other, sequence);
  return distance > 0 && distance <= INT32_MAX / 2;
}

namespace detail {
template <class T>
T load_be(const std::byte* p) {
  T v;
  std::memcpy(&v, p, sizeof(T));
  if constexpr (sizeof(T) == 2) v = static_cast<T>(__builtin_bswap16(static_cast<uint16_t>(v)));
  if constexpr (sizeof(T) == 4) v = static_cast<T>(__builtin_bswap32(static_cast<uint32_t>(v)));
  if constexpr (sizeof(T) == 8) v = static_cast<T>(__builtin_bswap64(static_cast<uint64_t>(v)));
  return v;
}
template <class T>
void store_be(std::byte* p, T v) {
  if constexpr (sizeof(T) == 2) v = static_cast<T>(__builtin_bswap16(static_cast<uint16_t>(v)));
  if constexpr (sizeof(T) == 4) v = static_cast<T>(__builtin_bswap32(static_cast<uint32_t>(v)));
  if constexpr (sizeof(T) == 8) v = static_cast<T>(__builtin_bswap64(static_cast<uint64_t>(v)));
  std::memcpy(p, &v, sizeof(T));
}
}  // namespace detail

// A view of the header of a v2 batch. Borrows at least kBatchHeaderSize bytes; only body() and the CRC functions need
// the whole batch. The caller must check that magic() == 2.
class BatchView {
 public:
  explicit BatchView(Bytes bytes) : p_(bytes.data()), available_(bytes.size()) {}

  Offset base_offset() const { return detail::load_be<int64_t>(p_); }
  int32_t length() const { return detail::load_be<int32_t>(p_ + 8); }
  int64_t size() const { return static_cast<int64_t>(kLogOverhead) + length(); }  // whole batch, in bytes
  LeaderEpoch leader_epoch() const { return detail::load_be<int32_t>(p_ + 12); }
  int8_t magic() const { return static_cast<int8_t>(p_[kMagicPosition]); }
  uint32_t crc() const { return detail::load_be<uint32_t>(p_ + 17); }
  int16_t attributes() const { return detail::load_be<int16_t>(p_ + 21); }
  int32_t last_offset_delta() const { return detail::load_be<int32_t>(p_ + 23); }
  // Wraps around, as in Java. A producer can send any base offset, and the CRC does not cover it.
  Offset offset_at(int32_t offset_delta) const { return detail::wrapping_add(base_offset(), offset_delta); }
  Offset last_offset() const { return offset_at(last_offset_delta()); }
  int64_t base_timestamp() const { return detail::load_be<int64_t>(p_ + 27); }
  int64_t max_timestamp() const { return detail::load_be<int64_t>(p_ + 35); }
  int64_t producer_id() const { return detail::load_be<int64_t>(p_ + 43); }
  int16_t producer_epoch() const { return detail::load_be<int16_t>(p_ + 51); }
  int32_t base_sequence() const { return detail::load_be<int32_t>(p_ + 53); }
  int32_t last_sequence() const {
    const int32_t base = base_sequence();
    return base == kNoSequence ? kNoSequence : increment_sequence(base, last_offset_delta());
  }
  int32_t count() const { return detail::load_be<int32_t>(p_ + 57); }

  // May return the undefined values 5 to 7, which fail in decompression.
  Codec codec() const { return static_cast<Codec>(attributes() & 0x07); }
  bool log_append_time() const { return (attributes() & kAppendTimeFlag) != 0; }
  bool transactional() const { return (attributes() & kTransactionalFlag) != 0; }
  bool control() const { return (attributes() & kControlFlag) != 0; }
  bool has_delete_horizon() const { return (attributes() & kDeleteHorizonFlag) != 0; }
  bool has_producer_id() const { return producer_id() > kNoProducerId; }

  bool whole() const { return size() >= static_cast<int64_t>(kBatchHeaderSize) && size() <= ssize(); }
  // Returns the records section as stored, possibly compressed. Requires whole().
  Bytes body() const { return {p_ + kBatchHeaderSize, static_cast<size_t>(size()) - kBatchHeaderSize}; }
  // Requires whole().
  bool crc_ok() const { return crc() == compute_crc(); }
  uint32_t compute_crc() const;
  Bytes bytes() const { return {p_, available_}; }

 private:
  int64_t ssize() const { return static_cast<int64_t>(available_); }
  const std::byte* p_;
  size_t available_;
};

// Edits a batch in place. Base offset and leader epoch lie before the CRC'd region and need no new CRC.
class MutableBatch : public BatchView {
 public:
  explicit MutableBatch(MutableBytes bytes) : BatchView(bytes), p_(bytes.data()) {}
  void set_base_offset(Offset offset) { detail::store_be<int64_t>(p_, offset); }
  void set_leader_epoch(LeaderEpoch epoch) { detail::store_be<int32_t>(p_ + 12, epoch); }
  // Sets the timestamp type and the max timestamp, and updates the CRC if either changed.
  void set_max_timestamp(bool append_time, int64_t timestamp);
  // After using the following setters, call update_crc().
  void set_attributes(int16_t attributes) { detail::store_be<int16_t>(p_ + 21, attributes); }
  void set_length(int32_t length) { detail::store_be<int32_t>(p_ + 8, length); }
  void set_timestamps(int64_t base, int64_t max) {
    detail::store_be<int64_t>(p_ + 27, base);
    detail::store_be<int64_t>(p_ + 35, max);
  }
  void set_count(int32_t count) { detail::store_be<int32_t>(p_ + 57, count); }
  void set_producer(int64_t id, int16_t epoch, int32_t base_sequence) {
    detail::store_be<int64_t>(p_ + 43, id);
    detail::store_be<int16_t>(p_ + 51, epoch);
    detail::store_be<int32_t>(p_ + 53, base_sequence);
  }
  void update_crc() { detail::store_be<uint32_t>(p_ + 17, compute_crc()); }

 private:
  std::byte* p_;
};

// A decoded record. All views point into the uncompressed body.
struct RecordView {
  int32_t offset_delta = 0;
  Offset offset = 0;
  int64_t timestamp = kNoTimestamp;  // the batch's max timestamp with LogAppendTime
  int32_t sequence = kNoSequence;
  int8_t attributes = 0;
  bool has_key = false;
  bool has_value = false;
  Bytes key;
  Bytes value;
  int32_t header_count = 0;
  Bytes headers;  // already validated; read with HeaderIterator
};

// Why RecordIterator stopped before the end of a batch.
enum class RecordProblem : uint8_t {
  kNone,
  kTrailingBytes,  // bytes remain after the declared number of records
  kTooFewRecords,  // the body ends before the declared number of records
  kRecordTooLong,  // a record's size is negative or exceeds the rest of the body
  kInvalidStructure,
};

// Iterates over the records of an uncompressed body. Checks that every length stays within its record and that the
// declared number of records fills the body exactly. After next() returns false, check status().
class RecordIterator {
 public:
  // `body` is borrowed and must outlive the returned views.
  RecordIterator(const BatchView& batch, Bytes body);
  bool next(RecordView& out);
  // Returns kMalformed (detail: the number of valid records) if iteration stopped on invalid data.
  Status status() const { return error_ == nullptr ? Status{} : fail(Errc::kMalformed, error_, read_); }
  RecordProblem problem() const { return problem_; }
  // Returns the position in the body after the last record read.
  const std::byte* position() const { return p_; }

 private:
  bool bad(const char* why, RecordProblem kind = RecordProblem::kInvalidStructure) {
    problem_ = kind;
    error_ = why;
    return false;
  }
  const std::byte* p_;
  const std::byte* end_;
  Offset base_offset_;
  int64_t base_timestamp_;
  int64_t append_time_;
  bool is_append_time_;
  int32_t base_sequence_;
  int32_t count_;
  int32_t read_ = 0;
  const char* error_ = nullptr;
  RecordProblem problem_ = RecordProblem::kNone;
};

struct HeaderView {
  std::string_view key;
  bool has_value = false;
  Bytes value;
};
// Iterates over the headers of a record that RecordIterator has validated.
class HeaderIterator {
 public:
  explicit HeaderIterator(const RecordView& record)
      : p_(record.headers.data()), end_(p_ + record.headers.size()), left_(record.header_count) {}
  bool next(HeaderView& out);

 private:
  const std::byte* p_;
  const std::byte* end_;
  int32_t left_;
};

// Iterates over consecutive batches of any magic. Stops at the end or at the first incomplete batch.
class BatchIterator {
 public:
  explicit BatchIterator(Bytes bytes) : rest_(bytes) {}
  // Returns the bytes of the next complete batch.
  std::optional<Bytes> next();
  // Returns the number of bytes not consumed, such as a partial batch or data with an invalid length.
  size_t remaining() const { return rest_.size(); }

 private:
  Bytes rest_;
};

// Returns the size of the batch (any magic) at the start of `bytes`, or nullopt if there are fewer than 12 bytes or the
// declared length is too small.
std::optional<int64_t> batch_size_at(Bytes bytes);
// Returns the magic of the batch at the start of `bytes`, or -1 if there are fewer than 17 bytes.
inline int8_t magic_at(Bytes bytes) {
  return bytes.size() > kMagicPosition ? static_cast<int8_t>(bytes[kMagicPosition]) : int8_t{-1};
}

}  // namespace kz::kafka
