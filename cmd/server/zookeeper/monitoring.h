// Monitoring holds a ZooKeeper server's metrics and environment, and runs its admin server and metrics endpoint.
// Owned by the server; all calls on its reactor.
#pragma once
#include <expected>
#include <functional>
#include <memory>
#include <string_view>

#include "cmd/server/common/zookeeper_environment.h"
#include "cmd/server/zookeeper/backup_commands.h"
#include "cmd/server/zookeeper/listing_queue.h"
#include "cmd/server/zookeeper/zookeeper_commit.h"
#include "core/base/failure.h"
#include "core/zk/monitoring/admin_commands.h"
#include "core/zk/monitoring/metrics.h"
#include "core/zk/monitoring/server_info.h"
#include "net/http/http_server.h"
#include "net/zk/server_connections.h"

namespace kz::server {

struct StartFailure;

class Monitoring {
 public:
  // Callbacks through which the HTTP endpoints query the server and reset its statistics.
  struct Source {
    std::function<zk::ServerInfo(zk::InfoNeeds needs, std::string_view word)> info;
    std::function<void(zk::AdminAction)> reset;
  };
  Monitoring(storage::FileSystem& fs, const zk::ZooConfig& config);
  // Starts the configured admin server and metrics endpoint. As in Apache, an admin server failure ends a standalone
  // server with status 4 (`admin_is_fatal`), while a server in an ensemble continues without it. Without
  // admin.serverAddress, the admin server binds `client_host`, the address on which the server accepts clients.
  std::expected<void, StartFailure> open(net::Reactor& reactor, Source source, BackupCommands::Server backup,
                                         bool admin_is_fatal, const std::string& client_host);
  void close();
  uint16_t metrics_port() const { return metrics_port_; }  // the Prometheus port, or 0 if disabled

  ListingQueue& listings() { return *listings_; }  // between open() and close()
  zk::Metrics& metrics() { return metrics_; }
  zk::ServerEnvironment& environment() { return environment_; }
  // Records the recovery metrics.
  void recovered(const storage::zk::DataDir::Recovery& recovery, const zk::Database& database);
  // Updates the parts of the environment that the four-letter word `word` shows.
  const zk::ServerEnvironment& refresh(std::string_view word, const storage::zk::DataDir& data_dir,
                                       const GroupCommit& commit, net::ZkServerConnections& clients, uint16_t port);
  // Applies the trace mask argument of stmk. Returns false if it is missing; the caller then closes the connection.
  bool take_arguments(std::string_view word, std::string_view args);

 private:
  Fallible<void> open_admin(net::Reactor& reactor, const std::string& host);
  // Rejects a command that the client may not run. Takes over those that respond later: backups and listings.
  bool intercept_command(const net::HttpRequest& request, const std::shared_ptr<net::HttpExchange>& exchange,
                         const net::HttpHeaders& headers);
  void run_listing(zk::AdminRequest command, std::shared_ptr<net::HttpExchange> exchange, net::HttpHeaders headers);
  net::HttpResponse admin_page(const net::HttpRequest& request);
  net::HttpResponse metrics_page(const net::HttpRequest& request);

  storage::FileSystem& fs_;
  const zk::ZooConfig& config_;
  Source source_;
  std::unique_ptr<BackupCommands> backup_;
  std::unique_ptr<ListingQueue> listings_;
  std::unique_ptr<net::HttpServer> admin_, metrics_server_;
  uint16_t metrics_port_ = 0;
  int64_t started_wall_ms_ = 0;
  log::Logger admin_logger_{"JettyAdminServer"};
  log::Logger metrics_logger_{"PrometheusMetricsProvider"};
  zk::Metrics metrics_;
  zk::ServerEnvironment environment_;
  EnvironmentReader reader_{fs_};
};

}  // namespace kz::server
