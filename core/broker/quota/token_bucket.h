// TokenBucket: tracks how many partitions a client may still create or delete. Its capacity is the quota for one full
// window, and a single mutation may overdraw it. Source: TokenBucket.java, ControllerMutationQuotaManager.scala @
// 3.4.0; KIP-599.
// A value; not thread-safe.
#pragma once
#include <cstdint>
#include <optional>

#include "core/base/sampled_rate.h"

namespace kz::broker {

class TokenBucket {
 public:
  void take(const SampleWindow& window, double amount, double limit, TimePoint now) {
    refill(window, limit, now);
    *tokens_ -= amount;
    taken_.record(window, amount, now);
  }
  double rate(const SampleWindow& window, TimePoint now) { return taken_.rate(window, now); }
  // Milliseconds until the balance is no longer negative, or 0.
  int32_t wait_ms(const SampleWindow& window, double limit, TimePoint now) {
    refill(window, limit, now);
    if (*tokens_ >= 0) return 0;
    return rounded_wait_ms(limit > 0 ? -*tokens_ / limit * 1000 : static_cast<double>(window.whole_ms()));
  }
  double tokens(const SampleWindow& window, double limit, TimePoint now) {
    refill(window, limit, now);
    return *tokens_;
  }

 private:
  void refill(const SampleWindow& window, double limit, TimePoint now);

  std::optional<double> tokens_;  // nullopt until first used, which means full
  SampledRate taken_;
  TimePoint last_;
};

}  // namespace kz::broker
