// Minimal record iterators for validation. They check the structure and extract only the deltas and the presence of a
// key. They read from memory or from a decompression stream, and do not allocate per record.
// Source: DefaultRecord.readPartiallyFrom, DefaultRecordBatch.RecordIterator @ 3.4.0.
#pragma once
#include <vector>

#include "core/kafka/record/compress.h"
#include "core/kafka/record/varint.h"

namespace kz::kafka {

// The fields of a record that validation needs.
struct WalkedRecord {
  int64_t timestamp_delta = 0;
  int32_t offset_delta = 0;
  bool has_key = false;
};

namespace detail {

// Parses one record body in [p, end). Returns false if a length is out of bounds or bytes remain.
inline bool walk_body(const std::byte* p, const std::byte* end, WalkedRecord& out) {
  int32_t n = 0;
  if (p == end) return false;
  ++p;  // attributes, unused
  if (!read_varlong(p, end, out.timestamp_delta) || !read_varint(p, end, out.offset_delta)) return false;
  if (!read_varint(p, end, n)) return false;
  out.has_key = n >= 0;
  if (n > 0) {
    if (n > end - p) return false;
    p += n;
  }
  if (!read_varint(p, end, n)) return false;
  if (n > 0) {
    if (n > end - p) return false;
    p += n;
  }
  int32_t headers = 0;
  if (!read_varint(p, end, headers) || headers < 0 || headers > end - p) return false;
  for (; headers > 0; --headers) {
    if (!read_varint(p, end, n) || n < 0 || n > end - p) return false;
    p += n;
    if (!read_varint(p, end, n)) return false;
    if (n > 0) {
      if (n > end - p) return false;
      p += n;
    }
  }
  return p == end;
}

}  // namespace detail

// Iterates over uncompressed records in memory.
class MemoryWalk {
 public:
  explicit MemoryWalk(Bytes body) : p_(body.data()), end_(body.data() + body.size()) {}
  // Reads the next record. Returns null on success, or else Kafka's error message.
  const char* next(WalkedRecord& out) {
    int32_t size = 0;
    if (!detail::read_varint(p_, end_, size)) return "Incorrect declared batch size, premature EOF reached";
    if (size < 0 || size > end_ - p_) return "Invalid record size";
    if (!detail::walk_body(p_, p_ + size, out)) return "Found invalid record structure";
    p_ += size;
    return nullptr;
  }
  const char* finish() const {
    return p_ == end_ ? nullptr : "Incorrect declared batch size, records still remaining in file";
  }

 private:
  const std::byte* p_;
  const std::byte* end_;
};

// Iterates over a compressed body. `source` must already be open on it. `window` is borrowed and can be reused.
class StreamWalk {
 public:
  static constexpr size_t kWindow = 64 * 1024;
  StreamWalk(Decompressor& source, std::vector<std::byte>& window, size_t bytes_max)
      : source_(source), window_(window), bytes_max_(bytes_max) {
    window_.resize(kWindow);
    p_ = end_ = window_.data();
  }
  const char* next(WalkedRecord& out);
  const char* finish();
  // Returns true if decompression failed, as opposed to the decompressed records being invalid.
  bool failed() const { return failed_; }
  // Returns true if reading stopped because the data decompresses to more than bytes_max.
  bool too_large() const { return bytes_ > bytes_max_; }

 private:
  bool fill(size_t need);  // buffers at least `need` bytes; false at the end of the stream
  const char* next_large(int64_t size, WalkedRecord& out);
  bool varint(int64_t& left, int32_t& out);
  bool skip(int64_t& left, int64_t count);
  const char* broken() const {
    return failed_ ? "Failed to decompress record stream" : "Incorrect declared batch size, premature EOF reached";
  }

  Decompressor& source_;
  std::vector<std::byte>& window_;
  const size_t bytes_max_;
  size_t bytes_ = 0;
  std::byte* p_;
  std::byte* end_;
  bool failed_ = false;
};

}  // namespace kz::kafka
