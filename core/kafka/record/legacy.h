// Reads and writes message sets of magic 0 and 1, which are used by old clients and found in old logs.
// Source: LegacyRecord.java, AbstractLegacyRecordBatch.java, RecordsUtil.downConvert @ 3.4.0; KIP-31, KIP-32.
//   int64 offset, int32 size, uint32 crc (CRC-32 of magic..end), int8 magic, int8 attributes, [v1: int64 timestamp],
//   int32 keyLength (-1 null) key, int32 valueLength (-1 null) value
// A compressed set is one wrapper message whose value holds the inner messages. Inner offsets are absolute in v0 and
// relative in v1. The wrapper has the offset of the last inner message.
#pragma once
#include <functional>
#include <optional>

#include "core/kafka/record/batch.h"
#include "core/kafka/record/compress.h"

namespace kz::kafka {

struct LegacyRecord {
  Offset offset = 0;
  int8_t magic = 0;
  Codec codec = Codec::kNone;
  bool append_time = false;
  int64_t timestamp = kNoTimestamp;  // magic 0 has no timestamp
  bool has_key = false;
  bool has_value = false;
  Bytes key;
  Bytes value;
  Bytes message;  // the raw message, including length and CRC
};

// Parses one whole message without decompressing it or checking its CRC. Fails with kMalformed for invalid lengths.
Result<LegacyRecord> parse_legacy(Bytes message);
// Returns whether the stored CRC matches. Requires a whole message.
bool legacy_crc_ok(Bytes message);

// Calls `each` for every record of one shallow message, with absolute offsets and effective timestamps, until it
// returns false. With `check_crcs`, an inner CRC mismatch is kChecksum. `limit` bounds the decompressed size.
Status for_each_legacy_record(Bytes message, Decompressor& decompressor, size_t limit,
                              const std::function<bool(const LegacyRecord&)>& each, bool check_crcs = true);

// Appends an uncompressed message of the given magic (0 or 1).
void write_legacy(Buffer& out, int8_t magic, Offset offset, int64_t timestamp, bool append_time,
                  std::optional<Bytes> key, std::optional<Bytes> value);

// Down-converts batches for a consumer that supports at most `to_magic`. Drops record headers, control batches and,
// like Kafka, records below `from`. Compressed batches stay compressed. The work is charged to the decompressor's
// budget, and the output ends after it reaches `enough` bytes.
// Fails with kUnsupportedVersion if the first batch uses zstd, which old clients cannot read. Fails with kTooLarge if
// the first batch exceeds the budget, or exceeds `limit` bytes when decompressed or converted. In a later batch, either
// problem just ends the output. Adds the number of records that it took from v2 batches to `converted`.
Result<Slice> down_convert(Bytes batches, int8_t to_magic, Offset from, Decompressor& decompressor, size_t limit,
                           size_t enough = SIZE_MAX, int64_t* converted = nullptr);

}  // namespace kz::kafka
