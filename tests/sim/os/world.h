// The virtual clock, event queue and random number generator of one simulated run. Only one World exists at a time.
// Single-threaded.
#pragma once
#include <cstdint>
#include <functional>
#include <queue>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/base/rng.h"
#include "core/base/time.h"

namespace kz::sim {

using Party = int64_t;  // a host: a server id, or a client from kFirstClient on
constexpr Party kFirstClient = 1000;

class World {
 public:
  using Work = std::move_only_function<void()>;
  explicit World(uint64_t seed);
  ~World();
  World(const World&) = delete;
  World& operator=(const World&) = delete;
  // Returns null outside a simulation.
  static World* current();

  Rng rng;
  TimePoint now{1'000'000'000};
  double elapsed_ms() const { return static_cast<double>(now.ns - 1'000'000'000) / 1e6; }  // as in the trace
  int64_t wall_ms(TimePoint at) const { return 1'600'000'000'000 + at.ns / 1'000'000; }

  void after(Duration delay, Work run);
  TimePoint next() const { return events_.empty() ? TimePoint::max() : events_.top().at; }
  void turn();  // runs the next event

  // Optional. Receives one line per event: milliseconds, host (0 = the simulator) and description.
  std::function<void(const std::string&)> trace;
  void note(Party who, const std::string& what) const;

  ConnId next_conn = 0;
  int next_fd = 0;

 private:
  struct Event {
    TimePoint at;
    uint64_t sequence;
    mutable Work run;
    bool operator<(const Event& o) const { return at != o.at ? at > o.at : sequence > o.sequence; }
  };
  uint64_t sequence_ = 0;
  std::priority_queue<Event> events_;
};

}  // namespace kz::sim
