// What every tool that speaks over the network stands on: a reactor with its thread, and a connector.
#pragma once
#include <cstdint>
#include <future>
#include <memory>
#include <utility>

#include "core/base/rng.h"
#include "net/connector.h"
#include "net/reactor.h"

namespace kz::cmd {

// The machines live on the reactor's thread; the tool's own thread starts them with on_reactor() and waits.
class ToolRuntime {
 public:
  explicit ToolRuntime(net::ConnectorOptions options = {});
  ~ToolRuntime();
  ToolRuntime(const ToolRuntime&) = delete;
  ToolRuntime& operator=(const ToolRuntime&) = delete;

  Executor& executor() { return reactor_; }
  Connector& connector() { return *connector_; }
  Rng& rng() { return rng_; }
  // Runs fn on the reactor and waits for its return.
  void on_reactor(std::move_only_function<void()> fn) { reactor_.run_sync(std::move(fn)); }
  // start(done) runs on the reactor; waits until done(value) was called there.
  template <class T, class Start>
  T wait(Start start) {
    auto promise = std::make_shared<std::promise<T>>();
    auto future = promise->get_future();
    reactor_.post([promise, &start] { start([promise](T value) { promise->set_value(std::move(value)); }); });
    return future.get();
  }

 private:
  net::Reactor reactor_;
  Rng rng_;
  std::unique_ptr<net::TcpConnector> connector_;
};

uint64_t random_seed();

}  // namespace kz::cmd
