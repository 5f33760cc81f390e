#include "core/base/age_clock.h"

#include <algorithm>
#include <cstdlib>

namespace kz {
namespace {

constexpr int64_t kJumpMs = 10 * 60'000;  // normal clock adjustments are smaller
constexpr Duration kJumpGracePeriod = ms(60 * 60'000);

}  // namespace

AgeClock::Reading AgeClock::read(Now now) {
  Reading out;
  if (last_) {
    const int64_t drift_ms = now.wall_ms - last_->wall_ms - (now.mono - last_->mono) / ms(1);
    if (std::abs(drift_ms) >= kJumpMs) {
      out.jumped_ms = drift_ms;
      ignored_jump_ms_ = std::max<int64_t>(0, ignored_jump_ms_ + drift_ms);
      ignore_until_ = now.mono + kJumpGracePeriod;
    }
  }
  if (now.mono >= ignore_until_) ignored_jump_ms_ = 0;
  last_ = now;
  out.now = {now.mono, now.wall_ms - ignored_jump_ms_};
  return out;
}

}  // namespace kz
