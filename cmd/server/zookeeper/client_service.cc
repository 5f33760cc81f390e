#include "cmd/server/zookeeper/client_service.h"

#include <unistd.h>

#include "cmd/process/random_bytes.h"
#include "cmd/server/zookeeper/zookeeper_options.h"
#include "core/base/file_descriptor.h"
#include "core/text/text.h"
#include "net/kerberos/kerberos.h"
#include "net/socket.h"
#include "net/tls/tls_reload.h"

namespace kz::server {
namespace {

Fallible<std::shared_ptr<const net::TlsContext>> client_tls(const zk::ZooConfig& config) {
  KZ_TRY(const auto settings, tls_settings(config, "ssl."));
  if (settings.client_auth != tls::ClientAuth::kNone && settings.trust_store.location.empty()) {
    return failure(
        "ssl.trustStore.location is not set: client certificates cannot be verified (set it, or set "
        "ssl.clientAuth=none)");
  }
  if (config.client_cert_reload) return net::make_reloading_context(settings, net::TlsSide::kServer);
  return net::TlsContext::make(settings, net::TlsSide::kServer);
}

}  // namespace

Fallible<void> ClientService::load_kerberos() {
  const zk::ZooConfig& config = context_.config;
  if (!config.sasl_kerberos) return {};
  auto acceptor = net::kerberos_acceptor(*config.sasl_kerberos);
  if (!acceptor) return failure(fmt::format("{}: section {}", config.jaas_file, config.sasl_section), acceptor.error());
  gssapi_ = [this, accept = std::move(*acceptor)](ConnId conn) {
    return accept(context_.reactor, [this, conn](sasl::GssapiStep result) {
      step(&zk::Pipeline::on_gssapi_step, conn, std::move(result));
    });
  };
  return {};
}

std::expected<void, StartFailure> ClientService::open(BackupCommands::Server backup) {
  const zk::ZooConfig& config = context_.config;
  if (const zk::QuorumServer* self = context_.self(); ensemble_ && self && self->client) {
    // The server.N line includes the client port (3.5 and later). Its host overrides a wildcard in clientPortAddress.
    address_ = HostPort{config.client_port_address, self->client->port};
    if (self->client->host != "0.0.0.0") address_->host = self->client->host;
  } else if (config.client_port) {
    address_ = HostPort{config.client_port_address, *config.client_port};
  }
  link_ = std::make_unique<net::ZkServerConnections>(context_.reactor, *this);
  const auto reset_stats = [this](zk::AdminAction action) {
    if (action == zk::AdminAction::kResetServer) pipeline_->reset_server_stats();
    if (action == zk::AdminAction::kResetConnections) pipeline_->connections().reset_connection_stats();
    if (action == zk::AdminAction::kResetObservers && ensemble_) ensemble_->monitor.reset_observer_stats();
  };
  Monitoring::Source source{std::bind_front(&ClientService::info, this), reset_stats};
  KZ_RETURN_IF_ERROR(context_.monitoring.open(context_.reactor, std::move(source), std::move(backup), !ensemble_,
                                              address_ ? address_->host : config.secure_client_port_address));
  return bind();
}

std::expected<void, StartFailure> ClientService::bind() {
  const zk::ZooConfig& config = context_.config;
  const uint16_t secure_port = config.secure_client_port.value_or(0);
  std::shared_ptr<const net::TlsContext> context;
  if (secure_port != 0 || config.client_port_unification) {
    KZ_TRY(context, client_tls(config));
  }
  if (config.client_port_unification) port_tls_ = {context, true};
  if (address_) {
    KZ_TRY(port_, listen(*address_, "clientPort", port_tls_));
  }
  if (secure_port == 0) return {};
  const HostPort secure_address{config.secure_client_port_address, secure_port};
  KZ_RETURN_IF_ERROR(listen(secure_address, "secureClientPort", {context, false}));
  return {};
}

std::expected<uint16_t, StartFailure> ClientService::listen(const HostPort& address, const char* key,
                                                            net::TlsConfig tls) {
  static const log::Logger kLog("ServerCnxnFactory");
  const zk::ZooConfig& config = context_.config;
  net::ZkListenOptions options;
  options.frame_max = static_cast<size_t>(config.jute.max_buffer);
  options.max_per_ip = config.max_client_cnxns;
  options.max_total = config.max_cnxns;
  options.backlog = config.client_port_listen_backlog > 0 ? config.client_port_listen_backlog : -1;
  options.keep_alive = config.client_tcp_keep_alive;
  options.handshakes_max = config.handshake_limit;
  options.arriving_bytes_max = config.outstanding_bytes_max;
  options.host = address.host;
  options.port = address.port;
  options.tls = std::move(tls);

  const std::string shown = address.host.empty() ? "0.0.0.0" : address.host;
  const auto bound = link_->listen(options);
  if (!bound) {
    const Error& e = bound.error();
    return std::unexpected(StartFailure{
        fmt::format("Cannot listen on {}:{}: {}", shown, address.port, net::listen_error_text(e)), 1,
        fmt::format("{}{} in zoo.cfg", key, e.code == Errc::kResolve || e.code == Errc::kNotFound ? "Address" : "")});
  }
  kLog.info("binding to port {}:{}{}", shown, *bound, options.tls ? " with TLS" : "");
  return *bound;
}

void ClientService::move_port(const HostPort& to) {
  const auto host_of = [](const HostPort& a) { return a.host.empty() ? std::string("0.0.0.0") : a.host; };
  new_address_.cancel();
  const bool same_port = address_ && to.port == address_->port;
  if (same_port && host_of(to) == host_of(*address_)) return;

  // listen() would block for a name that has no address yet.
  if (!net::has_address(host_of(to))) {
    net::pin_address(to.host);
    return new_address_.start(to.host, to.port, [this, to](const auto& found) {
      if (found) return move_port(to);
      context_.logger.error("Error reconfiguring client port to {}: {}", to.text(),
                            net::listen_error_text(found.error()));
    });
  }

  // The old port stays open until the new one is bound, unless the two may overlap.
  if (same_port) link_->stop_listening(address_->host, address_->port);
  const HostPort wanted{to.host == "0.0.0.0" ? "" : to.host, to.port};
  const auto bound = listen(wanted, "clientPort", port_tls_);
  if (!bound) {
    context_.logger.error("Error reconfiguring client port to {}: {}", to.text(), bound.error().message);
    net::prefetch_address(wanted.host);  // the next attempt must not use an outdated address
    if (!same_port) return;
    if (const auto back = listen(*address_, "clientPort", port_tls_); !back) {
      context_.logger.error("{}", back.error().message);
    }
    return;
  }
  if (address_ && !same_port) link_->stop_listening(address_->host, address_->port);
  address_ = wanted;
  port_ = *bound;
}

void ClientService::adopt(int fd) {
  if (link_) return link_->adopt(fd, static_cast<size_t>(context_.config.jute.max_buffer));
  FileDescriptor(fd).reset();
}

void ClientService::close() {
  lifetime_.end();
  new_address_.cancel();
  context_.monitoring.close();
  if (link_) link_->stop_accepting();
  stop_serving();
  flush();
  link_.reset();
}

void ClientService::start_serving(zk::Broadcast& broadcast, const Role& role) {
  KZ_ASSERT_MSG(!pipeline_ && !db_.served(), "the previous role has stopped serving");
  db_.set_served(true);
  pipeline_ = std::make_unique<zk::Pipeline>(context_.config, context_.options.server_id, db_.state(), broadcast,
                                             context_.monitoring.metrics(), context_.reactor.now());
  pipeline_->authentication().set_entropy(random_bytes);
  pipeline_->authentication().set_gssapi(gssapi_);
  pipeline_->set_mode(role.mode);
  if (role.read_only) pipeline_->set_read_only();
  if (role.propose_after) pipeline_->propose_after(*role.propose_after);
  accepts_sessions_ = role.accepts_sessions;
  step(&zk::Pipeline::start);

  // stop_serving() has closed the previous pipeline's connections, so these were accepted since and have sent nothing.
  if (link_) link_->announce_connections();
}

void ClientService::stop_serving() {
  if (!pipeline_) return;
  zk::Effects out;
  pipeline_->connections().close_all(out);
  run(std::move(out));
  timer_.cancel();
  pipeline_.reset();
  db_.set_served(false);
}

const zk::ServerEnvironment& ClientService::environment_of(std::string_view word) {
  if (ensemble_) context_.monitoring.environment().ensemble = ensemble_->info();
  return context_.monitoring.refresh(word, db_.data_dir(), db_.commit(), *link_, port_);
}

zk::ServerInfo ClientService::info(zk::InfoNeeds needs, std::string_view word) {
  const zk::ServerEnvironment& environment = environment_of(word);
  if (pipeline_) return pipeline_->info(environment, needs, context_.reactor.now());
  zk::ServerInfo idle;
  idle.config = &context_.config;
  idle.environment = &environment;
  idle.metrics = &context_.monitoring.metrics();
  idle.serving = false;
  idle.server_id = context_.options.server_id;
  return idle;
}

void ClientService::on_accept(ConnId conn, const std::string& ip, uint16_t port) {
  step(&zk::Pipeline::on_open, conn, ip, port);
  if (pipeline_) return;
  // No pipeline tracks this connection yet, so it needs its own timeout.
  context_.reactor.after(ms(context_.config.session_less_timeout_ms), lifetime_.guard([this, conn] {
    if (!tracks(conn)) link_->close(conn);
  }));
}

void ClientService::on_secured(ConnId conn, const std::string& subject) {
  if (pipeline_) pipeline_->authentication().on_secured(conn, subject);
}

void ClientService::on_four_letter(ConnId conn, const std::string& word, const std::string& args) {
  if (!context_.monitoring.take_arguments(word, args) || (ensemble_ && zk::four_letter_word(word).empty()))
    return drop(conn);
  if (!pipeline_) return link_->send_text_and_close(conn, zk::four_letter_response(word, info({}, word)));
  if (ensemble_ && word == "srst" && zk::four_letter_enabled(word, context_.config))
    ensemble_->monitor.reset_proposal_sizes();

  const auto respond = [this, conn, word] { step(&zk::Pipeline::on_four_letter, conn, word, environment_of(word)); };
  if (!zk::four_letter_needs(word, context_.config).is_listing()) return respond();
  if (!context_.monitoring.listings().submit(respond)) drop(conn);
}

void ClientService::on_frame(ConnId conn, Slice frame) {
  // There is no leader. The client must try another server.
  if (ensemble_ && !tracks(conn)) {
    context_.monitoring.metrics().add(zk::Counter::kCnxnClosedWithoutZkServerRunning);
    return link_->close(conn);
  }
  if (!accepts_sessions_) return drop(conn);
  if (hooks_ != nullptr && hooks_->takes_request(conn, frame)) return;
  step(&zk::Pipeline::on_frame, conn, std::move(frame));
}

void ClientService::on_closed(ConnId conn, Error) { step(&zk::Pipeline::on_closed, conn); }

void ClientService::drop(ConnId conn) {
  step(&zk::Pipeline::on_closed, conn);
  link_->close(conn);
}

void ClientService::run(zk::Effects effects) {
  for (auto& effect : effects) std::visit([this](auto& e) { execute(e); }, effect);
  effects.clear();
  spare_effects_ = std::move(effects);
  if (!ensemble_) return flush();
  if (!outgoing_.empty()) ensemble_->on_output();
}

void ClientService::flush() {
  for (auto& [conn, out] : outgoing_) link_->send(conn, std::move(out));
  outgoing_.clear();
}

void ClientService::execute(zk::Send& e) {
  if (hooks_ != nullptr && hooks_->takes_output(e.conn, e.bytes)) return;
  Chain& out = outgoing_[e.conn];
  out.append(std::move(e.bytes));
  // Flush large batches early: backpressure on a slow client starts only when the socket layer has the responses.
  constexpr size_t kGatheredBytesMax = 256 << 10;
  if (out.size() < kGatheredBytesMax) return;
  link_->send(e.conn, std::move(out));
  outgoing_.erase(e.conn);
}

void ClientService::execute(zk::Close& e) {
  if (const auto it = outgoing_.find(e.conn); it != outgoing_.end()) {
    link_->send(e.conn, std::move(it->second));
    outgoing_.erase(it);
  }
  link_->close_after_send(e.conn);
}

void ClientService::execute(zk::Append& e) {
  KZ_ASSERT_MSG(!ensemble_, "in an ensemble, only the QuorumPeer appends to the log");
  db_.append(e.zxid, std::move(e.payload));
}

}  // namespace kz::server
