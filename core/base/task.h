// Task: a coroutine that runs on one executor, so that a sequence of asynchronous calls reads as straight-line code.
// A task is lazy: it runs when it is started or awaited. Destroying a suspended task cancels it. Its locals and the
// tasks it awaits are destroyed, and it never resumes. A task must not destroy itself while it is running.
// g++ 12 miscompiles capturing lambdas and aggregates inside a co_await expression. Assign them to a variable first,
// then pass them with std::move.
// Thread rule: a task runs and is destroyed on a single executor.
#pragma once
#include <coroutine>
#include <memory>
#include <optional>
#include <utility>

#include "core/base/check.h"

namespace kz {
namespace detail {

template <class T>
struct TaskResult {
  std::optional<T> value;
  void return_value(T v) { value = std::move(v); }
  T take() { return std::move(*value); }
};
template <>
struct TaskResult<void> {
  void return_void() {}
  void take() {}
};

}  // namespace detail

template <class T = void>
class [[nodiscard]] Task {
 public:
  struct promise_type : detail::TaskResult<T> {
    std::coroutine_handle<> awaiting;
    Task get_return_object() { return Task(std::coroutine_handle<promise_type>::from_promise(*this)); }
    std::suspend_always initial_suspend() noexcept { return {}; }
    auto final_suspend() noexcept {
      struct ResumeCaller {
        bool await_ready() noexcept { return false; }
        std::coroutine_handle<> await_suspend(std::coroutine_handle<promise_type> ended) noexcept {
          return ended.promise().awaiting ? ended.promise().awaiting : std::noop_coroutine();
        }
        void await_resume() noexcept {}
      };
      return ResumeCaller{};
    }
    void unhandled_exception() { throw; }
  };

  Task() = default;
  Task(Task&& o) noexcept : handle_(std::exchange(o.handle_, {})) {}
  Task& operator=(Task&& o) noexcept {
    if (this != &o) {
      reset();
      handle_ = std::exchange(o.handle_, {});
    }
    return *this;
  }
  ~Task() { reset(); }

  void reset() {
    if (handle_) std::exchange(handle_, {}).destroy();
  }
  // Runs a top-level task until it first suspends. Nested tasks are started by co_await.
  void start() { handle_.resume(); }
  explicit operator bool() const { return static_cast<bool>(handle_); }

  bool await_ready() const noexcept { return false; }
  std::coroutine_handle<> await_suspend(std::coroutine_handle<> awaiting) noexcept {
    handle_.promise().awaiting = awaiting;
    return handle_;
  }
  T await_resume() { return handle_.promise().take(); }

 private:
  explicit Task(std::coroutine_handle<promise_type> handle) : handle_(handle) {}
  std::coroutine_handle<promise_type> handle_;
};

// Adapts a callback-based API to co_await:
// `Future<int> result; send(result.callback()); int n = co_await result;`
template <class T>
class [[nodiscard]] Future {
 public:
  Future() : state_(std::make_shared<State>()) {}
  Future(Future&&) noexcept = default;
  Future& operator=(Future&&) = delete;
  ~Future() {
    if (state_) state_->waiting = {};
  }

  // Returns the callback that completes this future. Invoke it at most once, on the task's executor. Invoking it after
  // the task has been destroyed is harmless.
  auto callback() {
    return [state = state_](T value) {
      KZ_ASSERT(!state->value);
      state->value = std::move(value);
      if (state->waiting) std::exchange(state->waiting, {}).resume();
    };
  }

  bool await_ready() const noexcept { return state_->value.has_value(); }
  void await_suspend(std::coroutine_handle<> task) noexcept { state_->waiting = task; }
  T await_resume() { return std::move(*state_->value); }

 private:
  struct State {
    std::optional<T> value;
    std::coroutine_handle<> waiting;
  };
  std::shared_ptr<State> state_;
};

}  // namespace kz
