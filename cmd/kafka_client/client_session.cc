#include "cmd/kafka_client/client_session.h"

#include <malloc.h>

#include <mutex>

#include "cmd/process/local_sockets.h"
#include "cmd/process/wait_policy.h"

namespace kz::cmd {
namespace {

// The reactor allocates large responses and the tool's thread frees them. A single malloc arena lets both threads reuse
// that memory, and a low mmap threshold returns large blocks to the system. Tools allocate too rarely for contention.
void share_memory_among_threads() {
  constexpr int kLargeBlock = 64 << 10;
  static std::once_flag once;  // a later session must not undo keep_freed_memory()
  std::call_once(once, [] {
    ::mallopt(M_ARENA_MAX, 1);
    ::mallopt(M_MMAP_THRESHOLD, kLargeBlock);
  });
}

}  // namespace

void keep_freed_memory() {
  share_memory_among_threads();
  ::mallopt(M_MMAP_THRESHOLD, 32 << 20);
  ::mallopt(M_TRIM_THRESHOLD, 256 << 20);
}

net::ConnectorOptions connector_options(const ClientConfig& config) {
  net::ConnectorOptions o;
  o.connect_timeout = ms(config.number("socket.connection.setup.timeout.ms"));
  // The kernel's auto-tuning beats Java's default buffer sizes, so a size is set only if the user configured it.
  if (config.has("send.buffer.bytes")) o.send_buffer_bytes = config.number32("send.buffer.bytes");
  if (config.has("receive.buffer.bytes")) o.receive_buffer_bytes = config.number32("receive.buffer.bytes");
  o.tls = config.checked_tls();
  return o;
}

ClientSession::ClientSession(net::ConnectorOptions connector, client::KafkaClientConfig config,
                             PeerProblemHandler on_problem)
    : runtime_(std::move(connector)) {
  config.refusal_hint = other_listeners_hint;
  runtime_.on_reactor([&] {
    kafka_ = std::make_unique<client::KafkaClient>(std::move(config), runtime_.connector(), runtime_.executor(),
                                                   runtime_.rng());
    watch_ = std::make_unique<PeerWatch>(*kafka_, runtime_.connector(), std::move(on_problem));
  });
}

ClientSession::~ClientSession() {
  runtime_.on_reactor([&] {
    watch_.reset();
    kafka_.reset();
  });
}

std::expected<std::unique_ptr<AdminSession>, ToolError> AdminSession::open(const std::string& servers,
                                                                           const std::string& config_file,
                                                                           bool controllers) {
  share_memory_among_threads();
  ClientConfig config(ClientKind::kAdmin);
  if (!config_file.empty()) {
    KZ_RETURN_IF_ERROR(config.load(config_file));
  }
  config.set("bootstrap.servers", servers);
  config.set_default("client.id", "adminclient-1");
  KZ_RETURN_IF_ERROR(config.check());
  auto bootstrap = config.bootstrap();
  if (!bootstrap) {
    return std::unexpected(client_creation_failed("Failed to create new KafkaAdminClient", bootstrap.error()));
  }
  auto client = config.client_config(std::move(*bootstrap));
  client.controllers = controllers;
  return std::unique_ptr<AdminSession>(new AdminSession(config, std::move(client)));
}

AdminSession::AdminSession(const ClientConfig& config, client::KafkaClientConfig client)
    : config_(config), session_(connector_options(config), std::move(client), [this](PeerProblem problem) {
        peer_problem_ = problem;
        if (admin_) admin_->calls().abort_calls(std::move(problem.rejection));
      }) {
  const int32_t timeout_ms = config.number32("default.api.timeout.ms");
  session_.runtime().on_reactor([&] { admin_ = std::make_unique<admin::Client>(session_.kafka(), timeout_ms); });
}

AdminSession::~AdminSession() {
  session_.runtime().on_reactor([&] { admin_.reset(); });
}

std::map<BrokerId, client::ClusterNode> AdminSession::brokers() {
  std::map<BrokerId, client::ClusterNode> nodes;
  session_.runtime().on_reactor([&] { nodes = admin_->brokers(); });
  return nodes;
}

void AdminSession::set_timeout(int32_t timeout_ms) {
  if (wait_policy().timeout) return;
  session_.runtime().on_reactor([&] { admin_->set_timeout(timeout_ms); });
}

PeerProblem AdminSession::peer_problem() {
  PeerProblem problem;
  session_.runtime().on_reactor([&] { problem = peer_problem_; });
  return problem;
}

}  // namespace kz::cmd
