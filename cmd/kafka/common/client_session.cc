#include "cmd/kafka/common/client_session.h"

#include <malloc.h>

namespace kz::cmd {
namespace {

// Answers of a large cluster pass from the client's thread to the tool's and are gone at once: what one frees is to be
// there for the other, and large blocks go back to the system. Nothing here allocates often enough to notice.
void share_memory_among_threads() {
  constexpr int kLargeBlock = 64 << 10;
  ::mallopt(M_ARENA_MAX, 1);
  ::mallopt(M_MMAP_THRESHOLD, kLargeBlock);
}

}  // namespace

net::ConnectorOptions connector_options(const ClientConfig& config) {
  net::ConnectorOptions o;
  o.connect_timeout = ms(config.number("socket.connection.setup.timeout.ms"));
  // Java's defaults suit old kernels; the kernel's own tuning does better, so only what was asked for is set.
  if (config.has("send.buffer.bytes")) o.send_buffer_bytes = config.number32("send.buffer.bytes");
  if (config.has("receive.buffer.bytes")) o.receive_buffer_bytes = config.number32("receive.buffer.bytes");
  if (auto tls = config.tls()) o.tls = std::move(*tls);  // a problem was told by check()
  return o;
}

ClientSession::ClientSession(net::ConnectorOptions connector, client::KafkaClientConfig config, WrongPeer wrong_peer)
    : runtime_(std::move(connector)) {
  runtime_.on_reactor([&] {
    kafka_ = std::make_unique<client::KafkaClient>(std::move(config), runtime_.connector(), runtime_.executor(),
                                                   runtime_.rng());
    watch_ = std::make_unique<PeerWatch>(*kafka_, runtime_.connector(), std::move(wrong_peer));
  });
}

ClientSession::~ClientSession() {
  runtime_.on_reactor([&] {
    watch_.reset();
    kafka_.reset();
  });
}

std::expected<std::unique_ptr<AdminSession>, JavaException> AdminSession::open(const std::string& servers,
                                                                          const std::string& config_file,
                                                                          bool controllers) {
  share_memory_among_threads();
  ClientConfig config(ClientKind::kAdmin);
  if (!config_file.empty()) {
    if (auto loaded = config.load(config_file); !loaded) return std::unexpected(loaded.error());
  }
  config.set("bootstrap.servers", servers);
  config.set_default("client.id", "adminclient-1");
  if (auto ok = config.check(); !ok) return std::unexpected(ok.error());
  auto bootstrap = config.bootstrap();
  if (!bootstrap) {
    const JavaException& cause = bootstrap.error();
    return std::unexpected(JavaException{"org.apache.kafka.common.KafkaException", "Failed to create new KafkaAdminClient",
                                    cause.exception + ": " + cause.message, cause.hint});
  }
  auto client = config.client_config(std::move(*bootstrap));
  client.controllers = controllers;
  return std::unique_ptr<AdminSession>(new AdminSession(config, std::move(client)));
}

AdminSession::AdminSession(const ClientConfig& config, client::KafkaClientConfig client)
    : session_(connector_options(config), std::move(client), [this](PeerProblem problem) {
        wrong_peer_ = problem;
        if (admin_) admin_->calls().give_up(std::move(problem.rejection));
      }) {
  const int32_t timeout_ms = config.number32("default.api.timeout.ms");
  session_.runtime().on_reactor([&] { admin_ = std::make_unique<client::Admin>(session_.kafka(), timeout_ms); });
}

AdminSession::~AdminSession() {
  session_.runtime().on_reactor([&] { admin_.reset(); });
}

client::AdminResult<client::AnyResponse> AdminSession::ask(const char* name, client::Route route, int16_t min_version,
                                                         client::AnyRequest request) {
  return wait<client::AnyResponse>([&](client::AdminDone<client::AnyResponse> done) {
    admin_->calls().ask(name, std::move(route), min_version, std::move(request), std::move(done));
  });
}

client::AdminResult<client::AnyResponses> AdminSession::ask_all(const char* name, int16_t min_version,
                                                              client::AnyRequest request) {
  return wait<client::AnyResponses>([&](client::AdminDone<client::AnyResponses> done) {
    admin_->calls().ask_all(name, min_version, std::move(request), std::move(done));
  });
}

client::AnyResponses AdminSession::ask_each(const char* name, int16_t min_version,
                                          std::map<BrokerId, client::AnyRequest> requests) {
  return *wait<client::AnyResponses>([&](client::AdminDone<client::AnyResponses> done) {
    admin_->calls().ask_each(name, min_version, std::move(requests), std::move(done));
  });
}

client::AdminResult<client::ClusterDescription> AdminSession::find_cluster() {
  using Metadata = client::TypedResponse<kafka::MetadataResponse>;
  KZ_TRY(Metadata found, wait<Metadata>([&](auto done) { admin_->calls().find_informed_broker(std::move(done)); }));
  if (found.body.controller_id >= 0 && found.body.brokers.size() > 1) {
    auto direct = ask<kafka::MetadataRequest, kafka::MetadataResponse>(
        "listNodes", client::Route::controller(), 1, [](int16_t) { return kafka::MetadataRequest{}; });
    if (direct && !direct->body.brokers.empty()) {
      found = std::move(*direct);
      session_.runtime().on_reactor([&] {
        session_.kafka().adopt(found.body);
        admin_->calls().prefer(found.broker);
      });
    }
  }
  const client::Cluster cluster = client::cluster_from(std::move(found.body));
  client::ClusterDescription out{cluster.id, cluster.controller, {}};
  for (const auto& [id, node] : cluster.nodes) out.nodes.push_back(node);
  return out;
}

std::map<BrokerId, client::ClusterNode> AdminSession::brokers() {
  std::map<BrokerId, client::ClusterNode> nodes;
  session_.runtime().on_reactor([&] { nodes = session_.kafka().cluster().nodes; });
  return nodes;
}

void AdminSession::set_timeout(int32_t timeout_ms) {
  session_.runtime().on_reactor([&] { admin_->calls().set_timeout(timeout_ms); });
}

PeerProblem AdminSession::wrong_peer() {
  PeerProblem problem;
  session_.runtime().on_reactor([&] { problem = wrong_peer_; });
  return problem;
}

}  // namespace kz::cmd
