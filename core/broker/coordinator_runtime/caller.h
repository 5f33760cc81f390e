// The execution context of a coordinator call, and a helper that continues asynchronous work in such a context.
#pragma once
#include <atomic>
#include <memory>
#include <utility>

#include "core/base/executor.h"
#include "core/base/lifetime.h"
#include "core/broker/coordinator_runtime/client_budget.h"

namespace kz::broker {

// The current time and the executor of the thread that runs a request.
struct Caller {
  Now now;
  Executor* executor = nullptr;
  ClientName client{};  // null for the coordinator's own work
};

// Calls begin(done), which must call done(Result) once, from any thread. If that happens synchronously, then(Result,
// Caller) runs inline with `caller`. Otherwise it is posted to the caller's executor. It is dropped if
// `alive` has expired.
template <class Result, class Begin, class Then>
void begin_then(Caller caller, Lifetime::Token alive, Begin begin, Then then) {
  Executor& later = *caller.executor;
  static thread_local char here;
  const char* const caller_thread = &here;
  const auto inside = std::make_shared<std::atomic<bool>>(true);
  begin([caller, &later, alive = std::move(alive), caller_thread, inside,
         then = std::move(then)](Result result) mutable {
    if (alive.expired()) return;
    if (inside->load() && caller_thread == &here) return then(std::move(result), caller);
    later.post([&later, alive, client = caller.client, result = std::move(result), then = std::move(then)]() mutable {
      if (!alive.expired()) then(std::move(result), Caller{later.now(), &later, client});
    });
  });
  inside->store(false);
}

}  // namespace kz::broker
