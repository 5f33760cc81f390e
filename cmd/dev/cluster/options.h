// The options of a `kz dev` cluster, and its data directory. The directory has a marker file and is locked while in
// use. It contains kafka/ or, for several brokers, kafka-0/, kafka-1/ and so on, and likewise zookeeper/ or
// zookeeper-1/, zookeeper-2/ and so on.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/base/failure.h"
#include "core/config/dynamic_config.h"
#include "storage/fs.h"

namespace kz::dev {

struct DevOptions {
  std::string data_dir;
  int brokers = 1;     // ids 0, 1, ...
  int zookeepers = 1;  // ids 1, 2, ...
  // Of the first server of each kind. The others use the following ports. 0 selects free ports.
  uint16_t port = 9092, zookeeper_port = 2181;
  // The metrics port of broker 0. Further brokers and then ZooKeeper use the following ports. 0 selects free ports. If
  // unset, kz.metrics.port from `config` is used; without that, metrics are disabled.
  std::optional<uint16_t> metrics_port;
  std::string host = "127.0.0.1";   // the address that all servers listen on
  std::string advertised_host;      // if empty: `host`, or this machine's name if `host` is a wildcard
  bool fresh = false;               // delete existing data first
  bool ephemeral = false;           // the data will be deleted, so the cluster stops without a graceful shutdown
  bool secure = false;              // the brokers require TLS and SCRAM
  config::ServerProperties config;  // from --config; missing keys get the defaults of `kz dev`
  std::function<void(const std::string& why)> on_fatal;
  std::function<bool()> give_up;  // polled during each wait, on any thread; true ends the wait

  bool listens_everywhere() const { return host == "0.0.0.0" || host == "::"; }
  // The name by which this machine reaches the servers, and the one that is shown to clients.
  std::string local_host() const { return listens_everywhere() ? "localhost" : host; }
  std::string client_host() const;
  std::string broker_directory(int id) const;
  std::string zookeeper_directory(int id) const;
};

// Creates and locks the data directory. It must be empty, or have the marker file of an earlier `kz dev`. `fresh`
// empties it. The first use fixes the numbers of servers. The lock is held until the returned object is destroyed.
Fallible<std::unique_ptr<storage::FileLock>> prepare_directory(const DevOptions& options);

}  // namespace kz::dev
