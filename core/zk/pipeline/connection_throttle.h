// ConnectionThrottle limits the rate of connect requests with a token bucket and the BLUE drop probability. The cost of
// a request can depend on the kind of session. Source: BlueThrottle @ 3.8.0.
// Owned by the pipeline; not thread-safe.
#pragma once
#include "core/base/rng.h"
#include "core/base/time.h"
#include "core/zk/config/config.h"

namespace kz::zk {

class ConnectionThrottle {
 public:
  enum class Session : uint8_t { kGlobal, kLocal, kRenewed };
  ConnectionThrottle(const ZooConfig& config, uint64_t seed, TimePoint now);
  // Takes the tokens for one connect request. Returns false if the request must be rejected.
  bool admit(Session session, TimePoint now);
  int64_t deficit() const { return tokens_max_ - tokens_; }
  double drop_probability() const { return drop_; }

 private:
  bool passes_random_drop(TimePoint now);  // false: dropped at random

  bool weighted_;
  int64_t weights_[3];
  int64_t tokens_max_;
  int64_t fill_time_ms_;
  int64_t fill_count_;
  int64_t freeze_time_ms_;
  double drop_increase_, drop_decrease_, decrease_ratio_;
  int64_t tokens_;
  double drop_ = 0;
  TimePoint filled_;
  TimePoint frozen_;
  Rng rng_;
};

}  // namespace kz::zk
