// Executor: runs work and timers on a single owner thread. net/ implements it with a reactor and the simulator with an
// event queue, so code written against it needs no threads, sockets or clocks of its own.
#pragma once
#include <cstdint>
#include <functional>

#include "core/base/time.h"

namespace kz {

using TimerId = uint64_t;  // 0 means no timer

class Executor {
 public:
  using Work = std::move_only_function<void()>;
  virtual ~Executor() = default;
  // Schedules `work` to run once on the owner thread. Callable from any thread. Work posted by one thread runs in
  // order.
  virtual void post(Work work) = 0;
  // Runs `work` once, at or after `when`. Owner thread only.
  virtual TimerId at(TimePoint when, Work work) = 0;
  // Does nothing if `id` is 0 or the timer has already fired. Owner thread only.
  virtual void cancel(TimerId id) = 0;
  // The monotonic and wall-clock time at the start of the current event. Owner thread only.
  virtual Now now() const = 0;
  // Reads the monotonic clock now, for measuring elapsed time within an event. Callable from any thread.
  virtual TimePoint clock() const { return now().mono; }
  TimerId after(Duration delay, Work work) { return at(now().mono + delay, std::move(work)); }
};

}  // namespace kz
