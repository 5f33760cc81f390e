// The controller's event queue. Each event is a coroutine, and the next one starts only when the current one has
// finished or was aborted. Source: ControllerEventManager.scala @ 3.4.0.
// Thread rule: all calls on the controller's executor, unless noted.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "core/base/executor.h"
#include "core/base/lifetime.h"
#include "core/base/task.h"

namespace kz::broker {

class ControllerEventManager {
 public:
  struct Event {
    std::string key;  // if not empty, the event is dropped while another with this key is queued
    std::move_only_function<Task<>()> run;
    bool needs_active = false;  // skip the event unless this broker is the controller when its turn comes
  };

  // is_active: whether this broker is the controller. on_event_end: called when an event has finished or was aborted.
  ControllerEventManager(Executor& executor, std::function<bool()> is_active, std::function<void()> on_event_end);
  ControllerEventManager(const ControllerEventManager&) = delete;
  ControllerEventManager& operator=(const ControllerEventManager&) = delete;

  // Queues the event. It never starts before enqueue() returns.
  void enqueue(Event event);
  // Like enqueue(), from any thread.
  void submit(Event event);
  // Runs `work` on the executor, outside of any event, unless this object is destroyed first. Callable from any thread.
  void post(std::move_only_function<void()> work);
  bool is_active() const { return is_active_(); }
  // Destroys the current event at its suspension point. Must not be called from inside that event. The next event
  // starts after this has returned.
  void abort_current();
  // Drops the queued events and aborts the current one.
  void clear();
  // Like clear(), and ignores all later events.
  void stop();
  // Changes whenever an event ends, so that a callback can detect that its event is gone.
  uint64_t current_id() const { return current_id_; }

 private:
  void end_current();
  void schedule_next();
  void run_next();
  Task<> process(Event event);

  Executor& executor_;
  const std::function<bool()> is_active_;
  const std::function<void()> on_event_end_;
  std::deque<Event> queue_;
  Task<> current_;
  uint64_t current_id_ = 0;
  bool stopped_ = false;
  Lifetime lifetime_;
};

}  // namespace kz::broker
