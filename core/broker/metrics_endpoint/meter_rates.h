// MeterRates derives the rates of Kafka's meters from the counts that successive scrapes see, so that no timer has to
// visit them. It assumes that a count grows evenly between two scrapes. Source: Meter, EWMA in Yammer Metrics 2.2.0.
// Not thread-safe.
#pragma once
#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <string>
#include <unordered_map>
#include <utility>

#include "core/base/time.h"

namespace kz::broker {

class MeterRates {
 public:
  // Per second.
  struct Rates {
    double mean = 0;
    std::array<double, 3> moving{};  // exponentially weighted, over 1, 5 and 15 minutes
  };

  // `started` is when all counts were 0.
  explicit MeterRates(TimePoint started) : started_(started), now_(started) {}

  // Forgets the meters that the previous scrape did not have.
  void begin_scrape(TimePoint now) {
    std::erase_if(meters_, [this](const auto& meter) { return meter.second.seen != now_; });
    previous_ = std::exchange(now_, std::max(now, now_ + ms(1)));
  }

  // Call it once in each scrape.
  const Rates& update(const std::string& name, int64_t count) {
    const auto [entry, is_new] = meters_.try_emplace(name);
    Meter& meter = entry->second;
    const bool starts = is_new || count < meter.count;  // a topic may have been created again
    // Kafka's first rate covers 5 seconds. A shorter time would turn one batch into a lasting peak.
    if (starts) meter.created = std::max(started_, std::min(previous_, now_ + -ms(5000)));
    meter.rates.mean = per_second(count, now_ - meter.created);
    const double latest = per_second(count - meter.count, now_ - previous_);
    for (size_t i = 0; i < kMinutes.size(); ++i) {
      const double kept = std::exp(-seconds(now_ - previous_) / (60 * kMinutes[i]));
      meter.rates.moving[i] = starts ? meter.rates.mean : meter.rates.moving[i] * kept + latest * (1 - kept);
    }
    meter.count = count;
    meter.seen = now_;
    return meter.rates;
  }

 private:
  static constexpr std::array<double, 3> kMinutes{1, 5, 15};
  static double seconds(Duration time) { return std::chrono::duration<double>(time).count(); }
  static double per_second(int64_t count, Duration time) { return static_cast<double>(count) / seconds(time); }

  struct Meter {
    int64_t count = 0;
    TimePoint created, seen;
    Rates rates;
  };
  TimePoint started_, now_, previous_;
  std::unordered_map<std::string, Meter> meters_;
};

}  // namespace kz::broker
