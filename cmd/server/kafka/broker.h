// BrokerServer: assembles a Kafka broker from its ZooKeeper session, logs, request handlers, controller and listeners.
// It owns these parts and defines their startup and shutdown order.
// Source: KafkaServer.scala @ 3.4.0. Closing a crashed process's ZooKeeper session is specific to kz (session_file.h).
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cmd/server/kafka/broker_hooks.h"
#include "cmd/server/kafka/broker_listeners.h"
#include "core/base/executor.h"
#include "core/base/failure.h"
#include "core/base/ids.h"
#include "core/broker/broker.h"
#include "core/broker/replica/log_dir_moves.h"
#include "core/broker/zk/zk_client_port.h"
#include "core/config/dynamic_config.h"
#include "core/zk/config/jaas.h"
#include "net/local_connector.h"
#include "net/tls/tls_handshake.h"
#include "storage/fs.h"

namespace kz::server {

class JmxExporter;

struct BrokerOptions {
  config::ServerProperties properties;
  int brokers_in_process = 1;  // brokers in this process, which share the request memory limit
  // Whether each listener also accepts connections to ::1, which is the other address of localhost.
  bool add_ipv6_loopback = false;
  // Called once, on any thread, if the broker cannot continue because every log directory failed. The process should
  // exit with status 1.
  std::function<void(const std::string& why)> on_fatal;
  // Reports what startup is waiting for. Called on the starting thread.
  std::function<void(const std::string& what)> on_waiting;
  // Polled while startup waits for ZooKeeper. Returning true aborts the startup.
  std::function<bool()> give_up;
  // Called on the control reactor when a ZooKeeper session is established.
  std::function<void(const broker::ZkClientPort::SavedSession&)> on_session;
  std::optional<size_t> zookeeper_frame_max;     // jute.maxbuffer of the broker's ZooKeeper client
  std::optional<zk::SaslLogin> zookeeper_login;  // the broker's SASL login to ZooKeeper
  net::TlsConfig zookeeper_tls;                  // for the connection to ZooKeeper
  zk::JaasFile jaas;                             // users and logins for listeners without sasl.jaas.config
  // Set for a node with KRaft configuration: connects to its embedded ZooKeeper, instead of to zookeeper.connect.
  net::LocalDialer embedded_zookeeper;
  JmxExporter* jmx_exporter = nullptr;  // optional; outlives the broker
  BrokerHooks* hooks = nullptr;         // likewise
  // For reproducible runs: the random seed, and the number of CPU cores to assume.
  std::optional<uint64_t> seed;
  std::optional<unsigned> cores;
};

// The inputs of a startup dry run, which does not connect to ZooKeeper itself.
struct BrokerDryRun {
  std::optional<std::string> cluster_id;         // from /cluster/id; empty if absent, nullopt if unknown
  config::ConfigMap stored_default, stored_own;  // from /config/brokers, with passwords still encrypted
  bool running = false;                          // the broker is running: accept ports in use and do not load logs
};
struct BrokerDryRunResult {
  std::vector<std::string> errors;                 // as startup would report them
  std::unique_ptr<config::BrokerConfigs> configs;  // with the dynamic values; null if the configuration is invalid
};

class BrokerServer {
 public:
  // Runs the startup steps that need no ZooKeeper session, and continues after errors where possible. Blocks. The steps
  // write to `fs`, so pass one that discards changes.
  static BrokerDryRunResult dry_run(storage::FileSystem& fs, BrokerOptions options, const BrokerDryRun& input);
  // Starts a broker and blocks until it serves requests. The error is one line for the user, in Kafka's wording where
  // Kafka has the same error. `fs` outlives the server.
  static Fallible<std::unique_ptr<BrokerServer>> start(storage::FileSystem& fs, BrokerOptions options);
  enum class End : uint8_t {
    kClean,  // controlled shutdown, then all parts stop in Kafka's order
    // Simulates SIGKILL: no controlled shutdown, and the logs need recovery. The ZooKeeper session is closed
    // immediately, as the session watchdog would do.
    kKilled,
  };
  // Stops the broker and blocks. Must not be called on a reactor thread.
  void stop(End end = End::kClean);

  // ---- non-blocking interface, for the simulator ----

  BrokerServer(storage::FileSystem& fs, BrokerOptions options);
  // `home` runs the startup steps, which may block on disk I/O, so it must not be one of the broker's reactors. `done`
  // is the last use of `home` and must not destroy the server. stop() must be called even after an error.
  void start(Executor& home, std::move_only_function<void(Fallible<void>)> done);
  // Must not be called while startup is in progress.
  void stop(Executor& home, End end, std::move_only_function<void()> done);

  // After the blocking start(), calls stop() if necessary. After the non-blocking start() without stop(), releases
  // everything immediately, like a crash.
  ~BrokerServer();
  BrokerServer(const BrokerServer&) = delete;
  BrokerServer& operator=(const BrokerServer&) = delete;

  BrokerId id() const;
  std::vector<Listening> listening() const;  // any thread
  // Both return null before the logs are loaded and after shutdown.
  broker::Broker* broker() const;
  broker::LogDirMoves* log_dir_moves() const;
  uint16_t metrics_port() const;  // the bound kz.metrics.port, or 0 if the metrics endpoint is disabled

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
  bool blocking_ = false;  // started by the blocking start(), so the destructor blocks too
};

}  // namespace kz::server
