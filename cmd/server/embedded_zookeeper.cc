#include "cmd/server/embedded_zookeeper.h"

#include <utility>

#include "core/base/rng.h"
#include "core/broker/zk/zk_client_port.h"
#include "core/config/kraft_config.h"

namespace kz::server {
namespace {

constexpr Duration kEmbeddedRunTimeout = ms(60'000);

zk::ZooConfig embedded_zoo_config(const std::string& directory) {
  zk::ZooConfig config;
  config.data_dir = config.data_log_dir = directory;
  config.min_session_timeout_ms = 2 * config.tick_time_ms;
  config.max_session_timeout_ms = 20 * config.tick_time_ms;
  config.admin_enabled = false;
  // One broker writes little, and no operator looks after this directory.
  config.pre_alloc_size_kb = 1024;
  config.autopurge_purge_interval_h = 1;
  return config;
}

}  // namespace

Fallible<std::unique_ptr<EmbeddedZooKeeper>> EmbeddedZooKeeper::start(storage::FileSystem& fs,
                                                                      const std::string& directory, OnFatal on_fatal) {
  std::unique_ptr<EmbeddedZooKeeper> out(new EmbeddedZooKeeper);
  ZooKeeperOptions options;
  options.config = embedded_zoo_config(directory);
  options.expire_old_sessions = true;
  options.on_fatal = [notify = std::move(on_fatal)](const StartFailure& why) {
    if (notify) notify(why.message);
  };
  out->reactor_.start_thread();
  auto started = ZooKeeperServer::start(fs, out->reactor_, std::move(options));
  if (!started) return failure("Cannot open the metadata in " + directory + ": " + started.error().message);
  out->server_ = std::move(*started);
  return out;
}

net::LocalDialer EmbeddedZooKeeper::dialer() const {
  return [zookeeper = server_.get()] { return zookeeper->connect_locally(); };
}

Fallible<std::vector<broker::ZkResult>> EmbeddedZooKeeper::run(std::vector<broker::ZkRequest> requests) const {
  net::Reactor reactor("zookeeper-client");
  Rng rng(0);  // only for the delays between connection attempts
  net::LocalConnector connector(reactor, dialer());
  broker::ZkClientPort::Config client;
  client.connect = config::kEmbeddedZooKeeper;
  broker::ZkClientPort port(client, connector, reactor, rng, [](const broker::ZkClientPort::SavedSession&) {});
  Fallible<std::vector<broker::ZkResult>> out =
      failure("The embedded ZooKeeper does not respond", "check the disk of the metadata directory");
  const auto finish = [&](std::vector<broker::ZkResult> results) {
    out = std::move(results);
    port.close([&] { reactor.stop(); });
  };
  reactor.post([&] {
    reactor.after(kEmbeddedRunTimeout, [&] { reactor.stop(); });
    port.start([&](const Fallible<void>& connected) {
      connected ? broker::zk_all(port, std::move(requests), finish) : reactor.stop();
    });
  });
  reactor.run();
  return out;
}

}  // namespace kz::server
