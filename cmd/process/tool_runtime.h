// ToolRuntime provides the reactor thread and the connector for tools that use the network.
#pragma once
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <utility>

#include "core/base/rng.h"
#include "core/base/task.h"
#include "net/connector.h"
#include "net/reactor.h"

namespace kz::cmd {

// Clients run on the reactor thread. The tool's main thread calls into them with on_reactor(), wait() or run().
class ToolRuntime {
 public:
  explicit ToolRuntime(net::ConnectorOptions options = {});
  ~ToolRuntime();
  ToolRuntime(const ToolRuntime&) = delete;
  ToolRuntime& operator=(const ToolRuntime&) = delete;

  Executor& executor() { return reactor_; }
  net::Reactor& reactor() { return reactor_; }
  Connector& connector() { return *connector_; }
  Rng& rng() { return rng_; }
  // Runs `fn` on the reactor and blocks until it returns.
  void on_reactor(std::move_only_function<void()> fn) { reactor_.run_sync(std::move(fn)); }
  // Runs start(done) on the reactor, blocks until done(value) is called, and returns the value.
  template <class T, class Start>
  T wait(Start start) {
    auto promise = std::make_shared<std::promise<T>>();
    auto future = promise->get_future();
    reactor_.post([promise, &start] { start([promise](T value) { promise->set_value(std::move(value)); }); });
    return future.get();
  }
  // Creates a task with make_task(), runs it and destroys it, all on the reactor. Blocks and returns its result.
  template <class MakeTask>
  auto run(MakeTask make_task) {
    std::optional<decltype(make_task().await_resume())> result;
    block_on([&] { return store_result(make_task(), result); });
    return std::move(*result);
  }
  // The same for a task without a result.
  void block_on(const std::function<Task<void>()>& make_task);

 private:
  template <class T>
  static Task<void> store_result(Task<T> task, std::optional<T>& result) {
    T value = co_await task;
    result.emplace(std::move(value));
  }

  net::Reactor reactor_;
  Rng rng_;
  std::unique_ptr<net::TcpConnector> connector_;
};

// Returns a seed for Rng. Not suitable for secrets.
uint64_t random_seed();

}  // namespace kz::cmd
