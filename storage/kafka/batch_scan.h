// Iterators over the batches of a segment file: headers only (for lookups), or whole batches (for recovery).
// Source: FileLogInputStream.java, FileRecords.java @ 3.4.0.
#pragma once
#include <array>
#include <functional>
#include <optional>
#include <vector>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/bytes/slab.h"
#include "storage/fs.h"

namespace kz::storage {

// The header fields of a batch. For magic 0 and 1, base_offset equals last_offset. Magic 0 has no timestamp.
struct BatchInfo {
  int64_t position = 0;
  int64_t size = 0;
  Offset base_offset = 0;
  Offset last_offset = 0;
  int64_t max_timestamp = -1;
  LeaderEpoch leader_epoch = -1;
  int8_t magic = 2;
  Offset offset_of_max_timestamp = -1;  // not in the header: -1 unless the records have been read
};

// Parses the first bytes of a batch (at least 61 for v2, 26 for older formats). Fails with kTruncated if there are
// fewer, and with kCorrupt if the length or magic is invalid.
Result<BatchInfo> parse_batch_info(Bytes header, int64_t position);

// Whether the offsets of `batch` lie in [from, end). No CRC covers them, so they can have any value.
inline bool has_offsets_in(const BatchInfo& batch, Offset from, Offset end) {
  return from <= batch.base_offset && batch.base_offset <= batch.last_offset && batch.last_offset < end;
}

// Iterates over the batch headers in [position, end). Reads 4 KiB at a time, which may cover several small batches.
class HeaderScan {
 public:
  HeaderScan(File& file, int64_t position, int64_t end, DiskWait wait = DiskWait::kAllowed)
      : file_(file), position_(position), end_(end), wait_(wait) {}
  // Returns nullopt at the end, or if only a partial batch remains. Fails with kCorrupt or a read error.
  Result<std::optional<BatchInfo>> next();
  // Returns at least the header bytes of the batch that next() returned last.
  Bytes header() const { return Bytes(chunk_).subspan(header_at_, chunk_size_ - header_at_); }
  // Returns the base offset of the last header parsed, even if its batch extends past `end`, or -1 if there was none.
  Offset last_seen_base() const { return last_seen_base_; }
  int64_t position() const { return position_; }  // of the next batch

 private:
  static constexpr size_t kChunk = 4096;
  File& file_;
  int64_t position_;
  int64_t end_;
  DiskWait wait_;
  int64_t chunk_at_ = 0;
  size_t chunk_size_ = 0;
  size_t header_at_ = 0;
  Offset last_seen_base_ = -1;
  std::array<std::byte, kChunk> chunk_;
};

// Whether a scan verifies the CRC of each batch.
enum class CrcCheck : uint8_t { kSkip, kVerify };

// Iterates over the whole batches in [position, end), reusing one buffer.
class BatchScan {
 public:
  // `read_ahead` is the number of bytes read at once; a larger batch is still read whole. If `pause` is set, reads are
  // split into small pieces and `pause` is called after each, so that the caller can yield the CPU.
  BatchScan(File& file, int64_t position, int64_t end, size_t read_ahead = kReadAhead, std::function<void()> pause = {})
      : file_(file), position_(position), end_(end), read_ahead_(read_ahead), pause_(std::move(pause)) {}
  struct Batch {
    BatchInfo info;
    Bytes bytes;  // valid until the next call
  };
  // Returns nullopt at the end, or if only a partial batch remains. With kVerify, a CRC mismatch is kChecksum.
  Result<std::optional<Batch>> next(CrcCheck crc);
  int64_t position() const { return position_; }  // of the next batch

 private:
  static constexpr size_t kReadAhead = size_t{1} << 20;
  Result<Bytes> window(size_t need);  // at least `need` bytes at position_, unless the file ends
  File& file_;
  int64_t position_;
  int64_t end_;
  const size_t read_ahead_;
  const std::function<void()> pause_;
  std::vector<std::byte> buffer_;
  int64_t buffer_at_ = 0;
  size_t buffer_size_ = 0;
};

}  // namespace kz::storage
