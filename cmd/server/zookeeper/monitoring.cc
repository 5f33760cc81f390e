#include "cmd/server/zookeeper/monitoring.h"

#include <fmt/format.h>

#include "cmd/server/zookeeper/zookeeper.h"
#include "cmd/server/zookeeper/zookeeper_options.h"
#include "core/zk/monitoring/four_letter.h"
#include "core/zk/monitoring/monitor.h"
#include "net/socket.h"

namespace kz::server {
namespace {

// A ServerInfo with copies of what it refers to, for use on another thread. It has no metrics.
struct DetachedInfo {
  explicit DetachedInfo(zk::ServerInfo from)
      : config(*from.config), environment(*from.environment), info(std::move(from)) {
    if (environment.ensemble) environment.ensemble = &ensemble.emplace(*environment.ensemble);
    info.config = &config;
    info.environment = &environment;
    info.metrics = nullptr;
  }
  DetachedInfo(const DetachedInfo&) = delete;
  DetachedInfo& operator=(const DetachedInfo&) = delete;

  zk::ZooConfig config;
  zk::ServerEnvironment environment;
  std::optional<zk::EnsembleInfo> ensemble;
  zk::ServerInfo info;
};

}  // namespace

Monitoring::Monitoring(storage::FileSystem& fs, const zk::ZooConfig& config) : fs_(fs), config_(config) {
  if (zk::provider_of(config) == zk::Provider::kPrometheus) metrics_.sample_basic();
}

std::expected<void, StartFailure> Monitoring::open(net::Reactor& reactor, Source source, BackupCommands::Server backup,
                                                   bool admin_is_fatal, const std::string& client_host) {
  constexpr int kExitAdminServer = 4;
  constexpr Duration kMetricsIdle = ms(30000);  // Jetty's default
  source_ = std::move(source);
  listings_ = std::make_unique<ListingQueue>(reactor);
  started_wall_ms_ = reactor.now().wall_ms;

  const std::string& provider = config_.metrics_provider;
  const auto no_provider = [&](const std::string& why, const char* hint = "") {
    return std::unexpected(StartFailure{fmt::format("Cannot boot MetricsProvider {}: {}", provider, why), 1, hint});
  };
  if (!provider.ends_with(".DefaultMetricsProvider") && zk::provider_of(config_) == zk::Provider::kDefault) {
    return no_provider(
        "supported providers are DefaultMetricsProvider and NullMetricsProvider (org.apache.zookeeper.metrics.impl) "
        "and org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider");
  }

  if (zk::provider_of(config_) == zk::Provider::kPrometheus) {
    metrics_server_ = std::make_unique<net::HttpServer>(
        reactor, kMetricsIdle, [this](const net::HttpRequest& request) { return metrics_page(request); });
    const auto port = metrics_server_->listen(config_.metrics_http_host, config_.metrics_http_port);
    if (!port) {
      return no_provider(fmt::format("cannot listen on {}:{}: {}", config_.metrics_http_host, config_.metrics_http_port,
                                     net::listen_error_text(port.error())),
                         "metricsProvider.httpPort");
    }
    metrics_port_ = *port;
    metrics_logger_.info("Starting /metrics HTTP endpoint at host: {}, port: {}, exportJvmInfo: {}",
                         config_.metrics_http_host, *port, config_.metrics_export_process);
  }

  if (!config_.admin_enabled) return {};
  backup_ = std::make_unique<BackupCommands>(reactor, config_, metrics_, std::move(backup));
  const bool follows_clients = !config_.values.contains("admin.serverAddress") && !client_host.empty();
  const auto opened = open_admin(reactor, follows_clients ? client_host : config_.admin_address);
  if (opened) return {};

  admin_.reset();
  if (!admin_is_fatal) {
    admin_logger_.warn("{}; continuing without the admin server (admin.serverPort, admin.enableServer)",
                       opened.error());
    return {};
  }
  return std::unexpected(StartFailure{"Unable to start AdminServer, exiting abnormally: " + opened.error().text() +
                                          " (set another admin.serverPort in zoo.cfg, or set admin.enableServer=false)",
                                      kExitAdminServer});
}

Fallible<void> Monitoring::open_admin(net::Reactor& reactor, const std::string& host) {
  const auto problem = [&](const std::string& why) {
    return failure(fmt::format("Problem starting AdminServer on address {}, port {} and command URL {}: {}", host,
                               config_.admin_port, config_.admin_command_url, why));
  };

  net::TlsConfig tls{nullptr, !config_.admin_force_https};
  if (config_.admin_port_unification || config_.admin_force_https) {
    // Uses the quorum key store. A client is identified by its certificate's subject, not by its host name.
    auto settings = tls_settings(config_, "ssl.quorum.");
    if (settings) {
      settings->client_auth = config_.admin_need_client_auth ? tls::ClientAuth::kNeed : tls::ClientAuth::kNone;
      settings->verify_client_name = false;
      if (config_.admin_need_client_auth && !settings->trust_store.given()) {
        return problem("admin.needClientAuth requires ssl.quorum.trustStore.location");
      }
    }
    auto context = settings ? net::TlsContext::make(*settings, net::TlsSide::kServer)
                            : std::unexpected(std::move(settings.error()));
    if (!context) return problem(context.error().text());
    tls.context = std::move(*context);
  }

  admin_ = std::make_unique<net::HttpServer>(
      reactor, ms(config_.admin_idle_timeout_ms),
      [this](const net::HttpRequest& request) { return admin_page(request); },
      [this](const auto& request, const auto& exchange, const auto& headers) {
        return intercept_command(request, exchange, headers);
      });
  const auto port = admin_->listen(host, config_.admin_port, std::move(tls));
  if (!port) return problem(net::listen_error_text(port.error()));
  admin_logger_.info("Started AdminServer on address {}, port {} and command URL {}", host, *port,
                     config_.admin_command_url);
  return {};
}

void Monitoring::close() {
  listings_.reset();
  admin_.reset();
  backup_.reset();
  metrics_server_.reset();
}

bool Monitoring::intercept_command(const net::HttpRequest& request, const std::shared_ptr<net::HttpExchange>& exchange,
                                   const net::HttpHeaders& headers) {
  const std::string prefix = config_.admin_command_url + "/";
  if (!request.path.starts_with(prefix)) return false;
  const zk::AdminRequest command{request.path.substr(prefix.size()), request.parameters};
  const zk::AdminPlan plan = zk::admin_plan(command);
  if (plan.action == zk::AdminAction::kSnapshot || plan.action == zk::AdminAction::kRestore) {
    backup_->run(plan.action, request, exchange, headers);
    return true;
  }

  if (!plan.restricted_like.empty() && !zk::four_letter_enabled(plan.restricted_like, config_) &&
      zk::Authenticator(config_).authorize_admin(credentials_of(exchange->request)) != zk::KeeperCode::kOk) {
    net::HttpHeaders all = headers;
    all.emplace_back("Content-Type", "application/json");
    exchange->respond(403, all, zk::admin_forbidden_response(command));
    return true;
  }

  const std::string& method = exchange->request.method;
  if (!plan.needs.is_listing() || (method != "GET" && method != "HEAD")) return false;
  if (!listings_->submit([=, this] { run_listing(command, exchange, headers); })) {
    exchange->respond_with_error_page(503, headers);
  }
  return true;
}

void Monitoring::run_listing(zk::AdminRequest command, std::shared_ptr<net::HttpExchange> exchange,
                             net::HttpHeaders headers) {
  if (!exchange->open()) return;
  const zk::AdminPlan plan = zk::admin_plan(command);
  auto data = std::make_unique<DetachedInfo>(source_.info(plan.needs, plan.word));

  headers.emplace(headers.begin(), "Content-Type", "application/json");
  listings_->finish_on_thread([command, owned = std::move(data)] { return zk::admin_response(command, owned->info); },
                              [exchange, headers](const std::string& body) { exchange->respond(200, headers, body); });
}

net::HttpResponse Monitoring::admin_page(const net::HttpRequest& request) {
  const std::string& url = config_.admin_command_url;
  const bool below = request.path.starts_with(url + "/");
  if (request.path != url && !below)
    return {404, "text/html;charset=utf-8", "<html><body><h2>HTTP ERROR 404 Not Found</h2></body></html>\n"};
  if (!below || request.path.size() == url.size() + 1) return {200, "", zk::admin_index(url)};
  const zk::AdminRequest command{request.path.substr(url.size() + 1), request.parameters};
  const zk::AdminPlan plan = zk::admin_plan(command);
  if (plan.trace_mask) environment_.trace_mask = *plan.trace_mask;
  const zk::ServerInfo info = source_.info(plan.needs, plan.word);
  if (info.serving && plan.action != zk::AdminAction::kNone) source_.reset(plan.action);
  return {200, "application/json", zk::admin_response(command, info)};
}

net::HttpResponse Monitoring::metrics_page(const net::HttpRequest& request) {
  if (request.path != "/metrics")
    return {404, "text/html;charset=utf-8", "<html><body><h2>HTTP ERROR 404 Not Found</h2></body></html>\n"};
  std::string body = zk::prometheus_page(source_.info({.quotas = true}, "mntr"));
  if (config_.metrics_export_process) body += process_metrics(fs_, started_wall_ms_);
  return {200, "text/plain; version=0.0.4; charset=utf-8", std::move(body)};
}

void Monitoring::recovered(const storage::zk::DataDir::Recovery& recovery, const zk::Database& database) {
  metrics_.add(zk::Basic::kDbInitTime, recovery.snapshot_ms + recovery.txns_ms);
  metrics_.add(zk::Basic::kStartupSnapLoadTime, recovery.snapshot_ms);
  if (recovery.snapshot_zxid >= 0) {
    metrics_.add(zk::Basic::kStartupTxnsLoaded, recovery.txns);
    metrics_.add(zk::Basic::kStartupTxnsLoadTime, recovery.txns_ms);
  }
  metrics_.add(zk::Counter::kDigestMismatchesCount, static_cast<int64_t>(database.digest_mismatches));
}

const zk::ServerEnvironment& Monitoring::refresh(std::string_view word, const storage::zk::DataDir& data_dir,
                                                 const GroupCommit& commit, net::ZkServerConnections& clients,
                                                 uint16_t port) {
  reader_.refresh(environment_, word, data_dir);
  environment_.client_port = port;
  environment_.fsync_threshold_exceeded = commit.slow_syncs();
  environment_.tls_handshakes = static_cast<int64_t>(clients.handshakes());
  if (admin_) metrics_.add(zk::Counter::kInsecureAdminCount, admin_->take_plain_connections());
  const net::ZkConnectionCounts unseen = clients.take_counts();
  metrics_.add(zk::Counter::kConnectionRejected, unseen.rejected);
  metrics_.add(zk::Counter::kUnsuccessfulHandshake, unseen.handshakes_failed);
  metrics_.add(zk::Counter::kTlsHandshakeExceeded, unseen.handshakes_rejected);
  return environment_;
}

bool Monitoring::take_arguments(std::string_view word, std::string_view args) {
  if (word != "stmk" || !zk::four_letter_enabled(word, config_)) return true;
  const auto mask = zk::trace_mask_of(args);
  if (mask) environment_.trace_mask = *mask;
  return mask.has_value();
}

}  // namespace kz::server
