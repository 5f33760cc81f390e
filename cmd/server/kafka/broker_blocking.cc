// The blocking start() and stop() of BrokerServer, used by the commands.
#include <utility>

#include "cmd/server/kafka/broker.h"
#include "net/reactor.h"

namespace kz::server {
namespace {

// Runs a reactor on the calling thread until the steps started by `begin` call `done`.
template <class F>
void run_steps(F begin) {
  net::Reactor home("steps");
  home.post([&] { begin(home, [&home] { home.stop(); }); });
  home.run();
}

}  // namespace

std::expected<std::unique_ptr<BrokerServer>, std::string> BrokerServer::start(storage::FileSystem& fs,
                                                                              BrokerOptions options) {
  auto server = std::make_unique<BrokerServer>(fs, std::move(options));
  server->blocking_ = true;
  Started started;
  run_steps([&](Executor& home, auto done) {
    server->start(home, [&started, done](Started result) {
      started = std::move(result);
      done();
    });
  });
  if (!started) return std::unexpected(started.error());
  return server;
}

void BrokerServer::stop(End end) {
  if (!std::exchange(blocking_, false)) return;
  run_steps([this, end](Executor& home, auto done) { stop(home, end, done); });
}

}  // namespace kz::server
