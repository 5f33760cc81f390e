#include "cmd/dev/cluster/dev_zookeeper.h"

#include "cmd/process/memory_limits.h"
#include "core/text/text.h"
#include "core/zk/monitoring/open_words.h"

namespace kz::dev {

Fallible<void> DevZooKeeper::start(ServerId id, uint16_t port, uint16_t metrics_port,
                                   const zk::QuorumConfig& ensemble) {
  server::ZooKeeperOptions server;
  zk::ZooConfig& config = server.config;
  config.tick_time_ms = 2000;
  if (!ensemble.empty()) {
    server.server_id = id;
    config.quorum = ensemble;
    // A silent leader is replaced after 3 seconds, well within the session timeout of the brokers.
    config.tick_time_ms = 500;
    config.sync_limit = 6;
    config.init_limit = 10;
  }
  config.data_dir = config.data_log_dir = options_.zookeeper_directory(static_cast<int>(id));
  config.client_port = port;
  config.client_port_address = options_.host;
  config.max_client_cnxns = 0;
  config.min_session_timeout_ms = 2 * config.tick_time_ms;
  config.max_session_timeout_ms = 40'000;
  config.four_letter_whitelist = comma_list(zk::kOpenFourLetterWords);
  config.admin_enabled = false;
  config.outstanding_bytes_max = server::request_memory_limit(storage::posix_fs());
  if (options_.metrics_port) {
    config.metrics_provider = "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider";
    config.metrics_http_host = options_.host;
    config.metrics_http_port = metrics_port;
  }
  server.on_fatal = [this](const server::StartFailure& why) {
    if (options_.on_fatal) options_.on_fatal(why.message);
  };
  host_.add_reactor(reactor_);
  reactor_.start_thread();
  auto started = server::ZooKeeperServer::start(storage::posix_fs(), reactor_, std::move(server));
  // Without the hint, because `kz dev` has no zoo.cfg.
  if (!started) return failure(started.error().message);
  server_ = std::move(*started);
  reactor_.run_sync(
      [this] { server_->clients().set_hooks(faults_.emplace(server_->clients(), reactor_, rules_, host_)); });
  return {};
}

// The reactor stops in the same event, so that no timer of a fault runs after the server is gone.
DevZooKeeper::~DevZooKeeper() {
  reactor_.post([this] {
    server_.reset();
    reactor_.stop();
  });
  reactor_.join();
}

void DevZooKeeper::with_pipeline(const std::function<void(zk::Pipeline&)>& read) {
  reactor_.run_sync([&] {
    if (zk::Pipeline* const pipeline = server_->clients().pipeline()) read(*pipeline);
  });
}

std::string DevZooKeeper::role() {
  std::string out = "looking";
  with_pipeline([&](zk::Pipeline& pipeline) {
    const bool follows = pipeline.sessions().role() == zk::SessionTracker::Role::kLearner;
    out = options_.zookeepers == 1 ? "standalone" : follows ? "follower" : "leader";
  });
  return out;
}

bool DevZooKeeper::has_session(SessionId session) {
  bool out = false;
  with_pipeline([&](zk::Pipeline& pipeline) { out = pipeline.database().sessions.contains(session); });
  return out;
}

SessionId DevZooKeeper::owner_of(const std::string& path) {
  SessionId out = 0;
  with_pipeline([&](zk::Pipeline& pipeline) {
    const auto& tree = pipeline.database().tree;
    if (const zk::Node* const node = tree.find(path)) out = tree.stat_of(*node).ephemeral_owner;
  });
  return out;
}

void DevZooKeeper::expire(SessionId session) {
  with_pipeline([&](zk::Pipeline& pipeline) {
    zk::SessionTracker& sessions = pipeline.sessions();
    if (sessions.role() == zk::SessionTracker::Role::kLearner || !sessions.known(session) || sessions.closing(session))
      return;
    sessions.set_closing(session);
    server_->clients().step(&zk::Pipeline::on_forwarded,
                            zk::ForwardedRequest{session, 0, zk::OpCode::kCloseSession, {}, {}});
  });
}

}  // namespace kz::dev
