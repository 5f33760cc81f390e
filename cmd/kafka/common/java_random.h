// The generator specified by java.util.Random, so that a seed produces the same test records as in Apache's tools.
#pragma once
#include <cstdint>

namespace kz::cmd {

class JavaRandom {
 public:
  explicit JavaRandom(int64_t seed) : state_((static_cast<uint64_t>(seed) ^ kMultiplier) & kMask) {}
  // Returns a number in [0, bound). REQUIRES: bound > 0.
  int32_t next_int(int32_t bound) {
    const int32_t max_value = bound - 1;
    int32_t r = next();
    if ((bound & max_value) == 0) return static_cast<int32_t>((int64_t{bound} * r) >> 31);
    // Reject values in the last, incomplete multiple of `bound`, which would bias the result.
    for (int32_t u = r; int64_t{u} - (r = u % bound) + max_value > INT32_MAX;) u = next();
    return r;
  }

 private:
  static constexpr uint64_t kMultiplier = 0x5DEECE66D;
  static constexpr uint64_t kMask = (uint64_t{1} << 48) - 1;
  int32_t next() {
    state_ = (state_ * kMultiplier + 0xB) & kMask;
    return static_cast<int32_t>(state_ >> 17);
  }
  uint64_t state_;
};

}  // namespace kz::cmd
