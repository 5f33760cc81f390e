// WarningInterval limits a warning about a lasting condition to one per minute. Thread-safe.
#pragma once
#include <atomic>
#include <cstdint>

#include "core/base/time.h"

namespace kz::net {

class WarningInterval {
 public:
  // Returns true if the caller should log the warning now.
  bool is_due(TimePoint now) {
    int64_t next = next_ns_.load();
    return now.ns >= next && next_ns_.compare_exchange_strong(next, (now + ms(60'000)).ns);
  }

 private:
  std::atomic<int64_t> next_ns_{INT64_MIN};
};

}  // namespace kz::net
