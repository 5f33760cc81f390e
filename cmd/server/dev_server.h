// DevServer: `kz dev`: a ZooKeeper server and one broker or more in one process that talk over loopback, with defaults
// that suit one machine. The data directory is marked, locked while it is used, and holds zookeeper/ and kafka/, or
// kafka-0/, kafka-1/ and so on for several brokers.
#pragma once
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cmd/server/kafka/broker.h"
#include "core/base/ids.h"
#include "core/config/dynamic_config.h"
#include "storage/fs.h"

namespace kz::server {

struct DevOptions {
  std::string data_dir;
  uint16_t zookeeper_port = 2181;  // 0 = any free one
  uint16_t port = 9092;            // 0 = any free one; further brokers have the ports that follow
  int brokers = 1;                 // ids 0, 1, ...
  // Pages for monitors: broker 0 here, further brokers on the ports that follow, then ZooKeeper. 0 = any free ones.
  // Nothing: none, unless the configuration has a kz.metrics.port, which then counts as this.
  std::optional<uint16_t> metrics_port;
  std::string host = "127.0.0.1";   // all listen here
  std::string advertised_host;      // what clients are told; empty = host, or this machine's name if that is any
  bool fresh = false;               // begin with an empty directory
  broker::ServerProperties config;  // --config; what is not given gets dev's defaults
  std::function<void(const std::string& why)> on_fatal;
  std::function<bool()> give_up;  // as BrokerOptions has it

  bool listens_everywhere() const { return host == "0.0.0.0" || host == "::"; }
};

class DevServer {
 public:
  // The directory exists, is locked, and is empty, ours or a copy of a ZooKeeper's and a broker's data. With fresh, it
  // is emptied, if it is marked as made by this. It is then one of so many brokers for good. The lock is held until the
  // object goes.
  static std::expected<std::unique_ptr<storage::FileLock>, std::string> prepare_directory(storage::FileSystem& fs,
                                                                                          const std::string& directory,
                                                                                          bool fresh, int brokers = 1);

  // Blocks until requests are served. The error is one line for the user.
  static std::expected<std::unique_ptr<DevServer>, std::string> start(storage::FileSystem& fs, DevOptions options);
  ~DevServer();
  // The brokers, then ZooKeeper; blocks.
  void stop();
  uint16_t zookeeper_port() const;
  uint16_t zookeeper_metrics_port() const;  // 0: no page

  struct Broker {
    BrokerId id = 0;
    uint16_t port = 0;          // keeps it while it is down
    uint16_t metrics_port = 0;  // 0: no pages
    bool running = false;
  };
  std::vector<Broker> brokers() const;
  // One broker of brokers(), which is not running, or is; both block. start: on its old port and directory; the error
  // is one line for the user.
  std::expected<void, std::string> start_broker(BrokerId id);
  void stop_broker(BrokerId id, BrokerServer::End end);

 private:
  class Impl;
  explicit DevServer(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace kz::server
