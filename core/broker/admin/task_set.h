// Runs coroutines concurrently on one executor. Destroying the set cancels them without calling their callbacks.
#pragma once
#include <functional>
#include <list>

#include "core/base/executor.h"
#include "core/base/lifetime.h"
#include "core/base/task.h"

namespace kz::broker {

class TaskSet {
 public:
  explicit TaskSet(Executor& executor) : executor_(executor) {}

  // Starts `task` on the executor and passes its result to `done`. May be called from any thread.
  template <class T, class Callback>
  void spawn(Task<T> task, Callback done) {
    post([this, t = std::move(task), d = std::move(done)]() mutable {
      const auto slot = tasks_.emplace(tasks_.end());
      *slot = run_task(std::move(t), std::move(d), slot);
      slot->start();
    });
  }

 private:
  void post(std::move_only_function<void()> work) { executor_.post(lifetime_.guard(std::move(work))); }
  template <class T, class Callback>
  Task<> run_task(Task<T> task, Callback done, std::list<Task<>>::iterator slot) {
    T result = co_await task;
    done(std::move(result));
    // A task cannot destroy itself.
    post([this, slot] { tasks_.erase(slot); });
  }

  Executor& executor_;
  std::list<Task<>> tasks_;
  Lifetime lifetime_;
};

}  // namespace kz::broker
