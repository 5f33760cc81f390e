// A callback that is called even if whoever should have called it is dropped: then with the answer for that case.
#pragma once
#include <functional>
#include <memory>
#include <tuple>
#include <type_traits>
#include <utility>

#include "core/base/executor.h"

namespace kz {

// alive: once it has expired the callback may be dropped after all, and the executor gone. The other answer comes by a
// post, for a drop may happen anywhere.
template <class... Args>
std::move_only_function<void(Args...)> guard_completion(Executor& executor, std::weak_ptr<int> alive,
                                                   std::move_only_function<void(Args...)> done,
                                                   std::type_identity_t<Args>... otherwise) {
  struct State {
    Executor& executor;
    std::weak_ptr<int> alive;
    std::move_only_function<void(Args...)> done;
    std::tuple<Args...> otherwise;

    State(Executor& e, std::weak_ptr<int> a, std::move_only_function<void(Args...)> d, Args... o)
        : executor(e), alive(std::move(a)), done(std::move(d)), otherwise(std::move(o)...) {}
    State(const State&) = delete;
    State& operator=(const State&) = delete;
    ~State() {
      if (!done || alive.expired()) return;
      executor.post([d = std::move(done), o = std::move(otherwise)]() mutable { std::apply(d, std::move(o)); });
    }
  };
  auto state = std::make_unique<State>(executor, std::move(alive), std::move(done), std::move(otherwise)...);
  return [s = std::move(state)](Args... args) { std::exchange(s->done, nullptr)(std::move(args)...); };
}

}  // namespace kz
