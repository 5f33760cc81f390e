// What the parts of a ZooKeeper server share. Owned by the server; all calls on its reactor.
#pragma once
#include <random>

#include "cmd/server/zookeeper/monitoring.h"
#include "cmd/server/zookeeper/zookeeper.h"

namespace kz::server {

class ServerContext {
 public:
  ServerContext(storage::FileSystem& file_system, net::Reactor& own_reactor, ZooKeeperOptions server_options,
                const char* logger_name)
      : fs(file_system), reactor(own_reactor), options(std::move(server_options)), logger(logger_name) {}

  // False after stop() or fatal(). The state machines then get no more input, so nothing more is acknowledged.
  bool running() const { return !stopped_ && !failed_; }
  // Returns false if the server was already stopped.
  bool stop() { return !std::exchange(stopped_, true); }
  // Reports the first unrecoverable error through ZooKeeperOptions::on_fatal.
  void fatal(const std::string& why, int exit_status = 1) {
    if (std::exchange(failed_, true)) return;
    logger.error("Severe unrecoverable error, exiting: {}", why);
    if (options.on_fatal) options.on_fatal({why, exit_status});
  }
  // Returns this server's line of the committed configuration, or null if it has none.
  const zk::QuorumServer* self() const {
    const auto found = config.quorum.servers.find(options.server_id);
    return found == config.quorum.servers.end() ? nullptr : &found->second;
  }

  storage::FileSystem& fs;
  net::Reactor& reactor;
  ZooKeeperOptions options;
  const zk::ZooConfig& config = options.config;
  Monitoring monitoring{fs, config};
  Rng rng{options.seed != 0 ? options.seed : std::random_device{}()};
  log::Logger logger;

 private:
  bool stopped_ = false;
  bool failed_ = false;
};

}  // namespace kz::server
