#include "core/base/sampled_rate.h"

#include <algorithm>
#include <cmath>

namespace kz {

namespace {
int64_t ms_of(TimePoint t) { return t.ns / 1'000'000; }
}  // namespace

int32_t rounded_wait_ms(double wait_ms) {
  return wait_ms >= INT32_MAX ? INT32_MAX : static_cast<int32_t>(std::lround(std::max(wait_ms, 0.0)));
}

void SampledRate::record(const SampleWindow& window, double amount, TimePoint now) {
  last_ = now;
  const int64_t now_ms = ms_of(now);
  if (samples_.empty()) {
    samples_.push_back({now_ms, 0});
  } else if (now_ms - samples_[current_].begin_ms >= window.length_ms()) {
    current_ = (current_ + 1) % static_cast<size_t>(std::max(window.samples, 1));
    if (current_ >= samples_.size()) samples_.emplace_back();
    samples_[current_] = {now_ms, 0};
  }
  samples_[current_].amount += amount;
}

int64_t SampledRate::span_ms(const SampleWindow& window, int64_t now_ms) {
  int64_t oldest_ms = now_ms;
  for (Sample& sample : samples_) {
    if (now_ms - sample.begin_ms >= window.whole_ms()) sample = {now_ms, 0};
    oldest_ms = std::min(oldest_ms, sample.begin_ms);
  }
  // Assume at least samples - 1 full samples. A very short span would overestimate the rate.
  const int64_t elapsed_ms = now_ms - oldest_ms;
  const int64_t missing = window.samples - 1 - elapsed_ms / window.length_ms();
  return std::max<int64_t>(elapsed_ms + std::max<int64_t>(missing, 0) * window.length_ms(), 1);
}

double SampledRate::amount() const {
  double out = 0;
  for (const Sample& sample : samples_) out += sample.amount;
  return out;
}

double SampledRate::sum(const SampleWindow& window, TimePoint now) {
  span_ms(window, ms_of(now));
  return amount();
}

double SampledRate::rate(const SampleWindow& window, TimePoint now) {
  const auto span = static_cast<double>(span_ms(window, ms_of(now)));
  return amount() * 1000 / span;
}

int32_t SampledRate::wait_ms(const SampleWindow& window, double limit, TimePoint now) {
  const auto span = static_cast<double>(span_ms(window, ms_of(now)));
  const double rate = amount() * 1000 / span;
  if (rate <= limit) return 0;
  return limit > 0 ? rounded_wait_ms((rate - limit) / limit * span)
                   : rounded_wait_ms(static_cast<double>(window.whole_ms()));
}

}  // namespace kz
