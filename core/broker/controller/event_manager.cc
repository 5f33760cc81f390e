#include "core/broker/controller/event_manager.h"

#include <algorithm>
#include <utility>

namespace kz::broker {

ControllerEventManager::ControllerEventManager(Executor& executor, std::function<bool()> is_active,
                                               std::function<void()> on_event_end)
    : executor_(executor), is_active_(std::move(is_active)), on_event_end_(std::move(on_event_end)) {}

void ControllerEventManager::enqueue(Event event) {
  if (stopped_) return;
  const bool duplicate =
      !event.key.empty() && std::ranges::any_of(queue_, [&](const Event& e) { return e.key == event.key; });
  if (duplicate) return;
  queue_.push_back(std::move(event));
  schedule_next();
}

void ControllerEventManager::submit(Event event) {
  post([this, e = std::move(event)]() mutable { enqueue(std::move(e)); });
}

void ControllerEventManager::abort_current() {
  end_current();
  schedule_next();
}

void ControllerEventManager::end_current() {
  ++current_id_;
  current_.reset();
  on_event_end_();
}

void ControllerEventManager::schedule_next() {
  post([this] { run_next(); });
}

void ControllerEventManager::clear() {
  queue_.clear();
  end_current();
}

void ControllerEventManager::stop() {
  stopped_ = true;
  clear();
}

void ControllerEventManager::post(std::move_only_function<void()> work) {
  executor_.post(lifetime_.guard(std::move(work)));
}

void ControllerEventManager::run_next() {
  if (current_ || queue_.empty()) return;
  Event next = std::move(queue_.front());
  queue_.pop_front();
  current_ = process(std::move(next));
  current_.start();
}

Task<> ControllerEventManager::process(Event event) {
  if (!event.needs_active || is_active_()) co_await event.run();
  // A coroutine cannot destroy itself, so end the event from the executor.
  post([this, id = current_id_] {
    if (id != current_id_) return;
    end_current();
    run_next();
  });
}

}  // namespace kz::broker
