// SampledRate: a per-second rate averaged over a sliding window of samples, as used by Kafka's client quotas.
// Source: Rate.java, SampledStat.java, QuotaUtils.scala @ 3.4.0. Not thread-safe.
#pragma once
#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/base/time.h"

namespace kz {

struct SampleWindow {
  int32_t samples = 11;        // including the current, incomplete sample
  Duration length = ms(1000);  // duration of one sample
  int64_t length_ms() const { return length / ms(1); }
  int64_t whole_ms() const { return samples * length_ms(); }
};

class SampledRate {
 public:
  // A negative amount undoes an earlier record().
  void record(const SampleWindow& window, double amount, TimePoint now);
  // The total amount in the window, and the average per second.
  double sum(const SampleWindow& window, TimePoint now);
  double rate(const SampleWindow& window, TimePoint now);
  // The throttle time in milliseconds that brings the rate down to `limit`. Returns 0 if the rate is within the limit.
  // With a limit of zero, any usage is throttled for the whole window.
  int32_t wait_ms(const SampleWindow& window, double limit, TimePoint now);
  TimePoint last_record() const { return last_; }

 private:
  struct Sample {
    int64_t begin_ms = 0;
    double amount = 0;
  };
  // Resets expired samples and returns the time span that the remaining ones cover.
  int64_t span_ms(const SampleWindow& window, int64_t now_ms);
  double amount() const;

  std::vector<Sample> samples_;  // ring buffer
  size_t current_ = 0;
  TimePoint last_;
};

// Rounds a throttle time and clamps it to [0, INT32_MAX].
int32_t rounded_wait_ms(double wait_ms);

}  // namespace kz
