// UncommittedBytes: what a leader has appended above its high watermark, for readers that wait for an amount. It may say too
// much, which costs them a look, never too little. Two sums, so that it stays small where followers never reach the
// end. A value; its owner guards it.
#pragma once
#include <cstdint>
#include <utility>

#include "core/base/ids.h"

namespace kz::broker {

class UncommittedBytes {
 public:
  void add(int64_t bytes) { newer_ += bytes; }
  // The high watermark has risen: how much that shows at most.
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
