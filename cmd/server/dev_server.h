// DevServer: the cluster of `kz dev`. It runs a ZooKeeper server and one or more brokers in one process, with defaults
// for a single machine. The data directory has a marker file, is locked while in use, and contains zookeeper/ and
// either kafka/ or, for several brokers, kafka-0/, kafka-1/ and so on.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cmd/server/kafka/broker.h"
#include "core/base/failure.h"
#include "core/base/ids.h"
#include "core/config/dynamic_config.h"
#include "storage/fs.h"

namespace kz::server {

struct DevOptions {
  std::string data_dir;
  uint16_t zookeeper_port = 2181;  // 0 selects a free port
  uint16_t port = 9092;            // of broker 0, with further brokers on the following ports; 0 selects free ports
  int brokers = 1;                 // ids 0, 1, ...
  // The metrics port of broker 0. Further brokers and then ZooKeeper use the following ports. 0 selects free ports. If
  // unset, kz.metrics.port from `config` is used; without that, metrics are disabled.
  std::optional<uint16_t> metrics_port;
  std::string host = "127.0.0.1";   // the address that all servers listen on
  std::string advertised_host;      // if empty: `host`, or this machine's name if `host` is a wildcard
  bool fresh = false;               // delete existing data first
  config::ServerProperties config;  // from --config; missing keys get the defaults of `kz dev`
  std::function<void(const std::string& why)> on_fatal;
  std::function<bool()> give_up;  // see BrokerOptions

  bool listens_everywhere() const { return host == "0.0.0.0" || host == "::"; }
};

class DevServer {
 public:
  // Creates and locks the data directory. It must be empty, created by `kz dev`, or a copy of a ZooKeeper server's and
  // a broker's data. `fresh` empties it, but only if it has the marker file. The first use fixes the number of brokers.
  // The lock is held until the returned object is destroyed.
  static Fallible<std::unique_ptr<storage::FileLock>> prepare_directory(storage::FileSystem& fs,
                                                                        const std::string& directory, bool fresh,
                                                                        int brokers = 1);

  // Starts all servers and blocks until they serve requests.
  static Fallible<std::unique_ptr<DevServer>> start(storage::FileSystem& fs, DevOptions options);
  ~DevServer();
  // Stops the brokers and then ZooKeeper. Blocks.
  void stop();
  uint16_t zookeeper_port() const;
  uint16_t zookeeper_metrics_port() const;  // 0 if metrics are disabled

  struct Broker {
    BrokerId id = 0;
    uint16_t port = 0;          // kept while the broker is stopped
    uint16_t metrics_port = 0;  // 0 if metrics are disabled
    bool running = false;
  };
  std::vector<Broker> brokers() const;
  // Start a stopped broker or stop a running one. `id` must be in brokers(). Both block. A restarted broker uses its
  // old port and directory.
  Fallible<void> start_broker(BrokerId id);
  void stop_broker(BrokerId id, BrokerServer::End end);

 private:
  class Impl;
  explicit DevServer(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace kz::server
