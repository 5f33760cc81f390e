// AgeClock: the wall clock used for time-based retention. If the system clock jumps forward (a wrong setting, a faulty
// time server), all data would expire at once. AgeClock ignores such a jump for an hour, which gives the operator time
// to correct the clock. Not thread-safe.
#pragma once
#include <cstdint>
#include <optional>

#include "core/base/time.h"

namespace kz {

class AgeClock {
 public:
  struct Reading {
    Now now;                // the time to compute ages from
    int64_t jumped_ms = 0;  // size of a clock jump since the last read(); negative if backward
  };
  // Call every few minutes. A jump is detected by comparing the progress of the wall clock and the monotonic clock.
  Reading read(Now now);

 private:
  std::optional<Now> last_;
  int64_t ignored_jump_ms_ = 0;  // forward jump that is currently being ignored
  TimePoint ignore_until_;
};

}  // namespace kz
