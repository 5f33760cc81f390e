// EventTimer counts and times events that are much rarer than requests, like Kafka's timers. Thread-safe.
#pragma once
#include <cstdint>
#include <utility>

#include "core/base/guarded.h"
#include "core/broker/metrics/request_times.h"

namespace kz::broker {

struct EventTimes {
  int64_t count = 0;  // since startup
  LatencyHistogram recent;
};

class EventTimer {
 public:
  void record(Duration took, TimePoint now) {
    state_.with([&](State& s) {
      if (now - s.minute_start >= ms(60'000)) {
        s.previous = std::exchange(s.times.recent, {});
        s.minute_start = now;
      }
      ++s.times.count;
      ++s.times.recent[LatencyHistogram::bucket_of(took)];
    });
  }
  // The histogram covers the last two minutes in which there were events.
  EventTimes times() const {
    return state_.with([](const State& s) {
      EventTimes out = s.times;
      out.recent += s.previous;
      return out;
    });
  }

 private:
  struct State {
    EventTimes times;
    LatencyHistogram previous;
    TimePoint minute_start;
  };
  Guarded<State> state_;
};

}  // namespace kz::broker
