// Estimates the bytes that a leader has appended above its high watermark, for fetches that wait for min_bytes. An
// overestimate only causes an extra check, so the estimate is never too low. Two sums keep it small even if the
// followers never reach the log end offset. Not thread-safe; the owning Partition holds the lock.
#pragma once
#include <cstdint>
#include <utility>

#include "core/base/ids.h"

namespace kz::broker {

class UncommittedBytes {
 public:
  void add(int64_t bytes) { newer_ += bytes; }
  // Call when the high watermark has advanced. Returns an upper bound on the bytes that became readable.
  int64_t reveal(Offset high_watermark, Offset log_end) {
    const int64_t bytes = older_ + newer_;
    if (high_watermark >= log_end) {
      *this = {};
    } else if (high_watermark >= older_end_) {
      older_ = std::exchange(newer_, 0);
      older_end_ = log_end;
    }
    return bytes;
  }

 private:
  int64_t older_ = 0;
  Offset older_end_ = 0;
  int64_t newer_ = 0;
};

}  // namespace kz::broker
