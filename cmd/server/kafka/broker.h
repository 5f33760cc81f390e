// BrokerServer: a Kafka broker out of its parts: ZooKeeper session, logs, requests, controller, listeners; who owns
// what, and the order of start and stop. Source: KafkaServer.scala @ 3.4.0; the take-over of a crashed process's
// ZooKeeper session is ours (docs/design.md).
#pragma once
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cmd/server/kafka/broker_listeners.h"
#include "core/base/executor.h"
#include "core/base/ids.h"
#include "core/broker/replica/log_dir_moves.h"
#include "core/broker/service.h"
#include "core/broker/zk/zk_client_port.h"
#include "core/config/dynamic_config.h"
#include "core/zk/config/jaas.h"
#include "net/tls/tls_handshake.h"
#include "storage/fs.h"

namespace kz::server {

struct BrokerOptions {
  broker::ServerProperties properties;
  int brokers_here = 1;  // brokers of this process: they share the memory that requests may take
  // The broker cannot go on (every log directory failed): the process should end with status 1. Called once, from any
  // thread.
  std::function<void(const std::string& why)> on_fatal;
  // The start waits for this now, perhaps for long. On the starting thread.
  std::function<void(const std::string& what)> on_waiting;
  // Asked now and then while the start waits for ZooKeeper: true ends it.
  std::function<bool()> give_up;
  // A ZooKeeper session was established. Control reactor.
  std::function<void(const broker::ZkClientPort::SavedSession&)> on_session;
  std::optional<size_t> zookeeper_frame_max;     // jute.maxbuffer of the broker as a client
  std::optional<zk::SaslLogin> zookeeper_login;  // of the broker at its ZooKeeper
  net::TlsConfig zookeeper_tls;                     // towards it
  zk::JaasFile jaas;                             // users and logins of listeners that have no sasl.jaas.config
  // For those who want the same run again: of everything that is drawn, and how many cores to count with.
  std::optional<uint64_t> seed;
  std::optional<unsigned> cores;
};

// What a dry run of the start is told, since it does not connect to ZooKeeper itself.
struct BrokerDryRun {
  std::optional<std::string> cluster_id;         // of /cluster/id, empty if there is none; null: not known
  broker::ConfigMap stored_default, stored_own;  // of /config/brokers, as stored
  bool running = false;                          // this broker runs: its ports are in use and its logs are not loaded
};
struct BrokerDryRunResult {
  std::vector<std::string> errors;                 // as the start would report them
  std::unique_ptr<broker::BrokerConfigs> configs;  // with the dynamic values; null if the configuration is invalid
};

class BrokerServer {
 public:
  // Runs the steps of the start that need no ZooKeeper session, and continues after an error where it can. Blocks. The
  // steps write to fs, so pass one that discards changes.
  static BrokerDryRunResult dry_run(storage::FileSystem& fs, BrokerOptions options, const BrokerDryRun& input);
  // Blocks until requests are served. The error is one line for the user, Kafka's text where it has one. fs outlives
  // the server.
  static std::expected<std::unique_ptr<BrokerServer>, std::string> start(storage::FileSystem& fs,
                                                                         BrokerOptions options);
  enum class End : uint8_t {
    kClean,   // controlled shutdown, then everything down in Kafka's order
    kKilled,  // what SIGKILL leaves behind: no farewell to anybody, logs that want recovery; and as the last will of a
              // killed process has it, a ZooKeeper session that ends at once
  };
  // Blocks. From a thread of no reactor.
  void stop(End end = End::kClean);

  // ---- the same without a thread that waits, for the simulator ----

  using Started = std::expected<void, std::string>;
  BrokerServer(storage::FileSystem& fs, BrokerOptions options);
  // home: runs the steps, which may read disks for long: none of the broker's own reactors. It is used until done was
  // called, which is its last step; the object must not be destroyed inside of it. After an error stop() is still due.
  void start(Executor& home, std::move_only_function<void(Started)> done);
  // Not while it starts.
  void stop(Executor& home, End end, std::move_only_function<void()> done);

  // After the start that blocks: stop() if that has not happened. Else, without a stop, it lets go of everything at
  // once and tells nobody, as a crash would.
  ~BrokerServer();
  BrokerServer(const BrokerServer&) = delete;
  BrokerServer& operator=(const BrokerServer&) = delete;

  BrokerId id() const;
  std::vector<Listening> listening() const;  // any thread
  // Null before its logs are loaded, and at the end.
  broker::Broker* broker() const;
  broker::LogDirMoves* log_dir_moves() const;
  uint16_t metrics_port() const;  // kz.metrics.port as it is bound; 0: there are no pages

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
  bool waits_ = false;  // for its end, too
};

}  // namespace kz::server
