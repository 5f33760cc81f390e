#include "net/kafka/socket_server.h"

#include <algorithm>
#include <utility>

#include "core/base/file_descriptor.h"
#include "core/tls/x500_name.h"
#include "net/kafka/socket_server_impl.h"
#include "net/lookup.h"

namespace kz::net {

void SocketServer::Impl::accepted(int fd, const Address& peer, const PortPtr& port) {
  const KafkaListenOptions& options = port->options;
  const std::string ip = peer.ip();
  if (const Duration wait = quota.ip_throttle_time(ip, reactors[0]->now().mono); wait > Duration{}) {
    logger.debug("Delaying closing of connection from /{} for {} ms", ip, wait / ms(1));
    // The timer keeps the connection open, without serving it, until the delay has passed.
    reactors[0]->after(wait, [rejected = std::make_shared<FileDescriptor>(fd)] {});
    return;
  }

  if (const auto limit = quota.try_acquire(ip, options.name, reactors[0]->now().mono)) {
    logger.info("Rejected connection from /{}, address already has the configured maximum of {} connections.", ip,
                *limit);
    FileDescriptor(fd).reset();
    update_listener_pause();
    return;
  }

  count.fetch_add(1);
  configure_stream(fd, peer, options.send_buffer_bytes);
  KafkaWorker& worker = *workers[next_worker++ % in_use.load(std::memory_order_relaxed)];
  if (&worker.reactor == reactors[0]) {
    start_handshake(worker, fd, peer, options, port);
  } else {
    worker.reactor.post([self = shared_from_this(), &worker, fd, peer, options, port] {
      self->start_handshake(worker, fd, peer, options, port);
    });
  }
  update_listener_pause();
}

// Runs the TLS handshake, if any, and then registers the connection. Called on the worker's thread.
void SocketServer::Impl::start_handshake(KafkaWorker& worker, int fd, const Address& peer,
                                         const KafkaListenOptions& options, const PortPtr& port) {
  if (!options.tls) return adopt(worker, {fd, nullptr}, peer, options);
  TlsHandshakes& handshakes = worker.handshakes.try_emplace(options.name, worker.reactor).first->second;
  const size_t budget_bytes = options.handshake_bytes_max;
  handshakes.set_memory_limit(budget_bytes == 0 ? SIZE_MAX : budget_bytes / in_use);

  // A Java consumer advances its handshake only inside poll(), so it may pause for as long as an idle connection.
  constexpr int64_t kNeverMs = INT32_MAX;
  handshakes.set_timeout(ms(options.idle_ms < 0 ? kNeverMs : std::min(options.idle_ms, kNeverMs)));
  handshakes.start(fd, options.tls, {peer, {}}, [this, &worker, peer, options, port](Result<SecuredSocket> socket) {
    if (socket && port->open) return adopt(worker, std::move(*socket), peer, options);
    if (socket) {
      socket->tls.reset();
      FileDescriptor(socket->fd).reset();
    }
    release_slot(peer.ip(), options.name);
  });
}

// Releases a connection's slot in the quota. Thread-safe.
void SocketServer::Impl::release_slot(const std::string& ip, const std::string& listener) {
  quota.release_slot(ip, listener);
  count.fetch_sub(1);
  reactors[0]->post([self = shared_from_this()] { self->update_listener_pause(); });
}

void SocketServer::Impl::start(Bound& bound) {
  update_listener_pause(bound);
  bound.socket->start();
}

// Pauses the listeners that have reached a connection limit and resumes the others. Called on the first reactor.
void SocketServer::Impl::update_listener_pause() {
  for (Bound& bound : listeners) update_listener_pause(bound);
}

void SocketServer::Impl::update_listener_pause(Bound& bound) {
  const Duration wait = quota.wait(bound.port->options.name, reactors[0]->now().mono);
  reactors[0]->cancel(std::exchange(bound.retry, 0));
  if (wait <= Duration{}) {
    if (std::exchange(bound.paused, false)) bound.socket->resume();
    return;
  }
  bound.paused = true;
  bound.socket->pause();
  if (wait == ConnectionQuota::kUntilSlotIsFree) return;
  bound.retry = reactors[0]->after(wait, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->update_listener_pause();
  });
}

void SocketServer::Impl::adopt(KafkaWorker& worker, SecuredSocket socket, const Address& peer,
                               const KafkaListenOptions& options) {
  const ConnId id = next_conn_id();
  ConnectionInfo info{id, peer.ip(), peer.port(), options.name, options.protocol, {}};
  if (X509* const certificate = socket.tls ? socket.tls->peer_certificate() : nullptr) {
    info.certificate_name = tls::x500_name(X509_get_subject_name(certificate));
  }
  ConnectionOptions connection;
  connection.frame_max = options.frame_max;
  connection.loopback_peer = peer.loopback();
  connection.watch_paused = true;
  connection.stall_timeout = ms(options.stall_ms);
  auto c = std::make_shared<KafkaConnection>(worker.reactor, std::move(socket), connection, std::move(info),
                                             shared_from_this(), worker);
  worker.open.emplace(id, c);
  c->open();
  if (options.idle_ms >= 0 && !std::exchange(worker.sweeping, true)) close_idle(worker, options.idle_ms);
}

// Unregisters a closed connection. Every connection ends here, on its worker's thread. Repeated calls do nothing.
void SocketServer::Impl::unregister(KafkaWorker& worker, KafkaConnection& connection) {
  const auto entry = worker.open.extract(connection.id());
  if (!entry) return;
  connection.session().on_closed();
  release_slot(connection.info().client_address, connection.info().listener);
}

// Called on any reactor when a connection is starved of memory. Closes the connections that hold memory for a stalled
// request.
void SocketServer::Impl::close_stalled() {
  const int64_t now = workers[0]->reactor.now().mono.ns;
  int64_t last = stalled_checked_ns.load();
  if (now - last < ms(1000).count() || !stalled_checked_ns.compare_exchange_strong(last, now)) return;
  for (const auto& worker : workers) {
    worker->reactor.post([self = shared_from_this(), w = worker.get()] {
      std::vector<std::shared_ptr<KafkaConnection>> stalled;
      for (const auto& [id, c] : w->open) {
        if (c->stalled(w->reactor.now().mono)) stalled.push_back(c);
      }
      for (const auto& c : stalled) {
        self->logger.warn(
            "Closing the connection from {}: its request has stalled while other connections wait for memory",
            c->describe());
        c->drop();
      }
    });
  }
}

// Closes idle connections. A connection that is throttled or waiting for a response is not idle.
void SocketServer::Impl::close_idle(KafkaWorker& worker, int64_t idle_ms) {
  const TimePoint now = worker.reactor.now().mono;
  std::vector<std::shared_ptr<KafkaConnection>> idle;
  for (const auto& [id, c] : worker.open) {
    if (!c->executing() && !c->throttled() && now - c->last_activity() >= ms(idle_ms)) idle.push_back(c);
  }
  for (const auto& c : idle) {
    logger.debug("About to close the idle connection from /{}:{}", c->info().client_address, c->info().client_port);
    c->drop();
  }
  const int64_t period_ms = std::clamp<int64_t>(idle_ms / 10, 10, 30000);
  worker.reactor.after(ms(period_ms), [weak = weak_from_this(), &worker, idle_ms] {
    if (const auto self = weak.lock()) self->close_idle(worker, idle_ms);
  });
}

SocketServer::SocketServer(std::vector<Reactor*> reactors, RequestService& service, int32_t node_id)
    : impl_(std::make_shared<Impl>(std::move(reactors), service, node_id)) {}

SocketServer::~SocketServer() { close(); }

// Closes the connections of one listener, or all connections if `listener` is empty. Blocks until they are closed.
void SocketServer::Impl::close_all(const std::string& listener) {
  for (const auto& worker : workers) {
    worker->reactor.run_sync([&] {
      if (listener.empty()) worker->handshakes.clear();
      std::vector<std::shared_ptr<KafkaConnection>> all;
      for (const auto& [id, c] : worker->open) {
        if (listener.empty() || c->info().listener == listener) all.push_back(c);
      }
      for (const auto& c : all) {
        c->close();
        unregister(*worker, *c);
      }
    });
  }
}

Result<uint16_t> SocketServer::bind(const KafkaListenOptions& options) {
  auto listening = listen_socket(options.host, options.port, options.backlog, options.receive_buffer_bytes);
  // The bind uses the last address of the name, which nothing else renews.
  if (!listening && listening.error().code == Errc::kNotFound) prefetch_address(options.host);
  KZ_TRY(FileDescriptor socket, std::move(listening));

  KZ_TRY(const uint16_t port, local_port(socket.get()));
  impl_->budget(TrafficClass::kUnauthenticated).retained.set_limit(options.unauthenticated_bytes_max);
  for (const TrafficClass traffic : {TrafficClass::kClient, TrafficClass::kInterBroker}) {
    impl_->budget(traffic).frames.set_limit(options.process_bytes_max);
    impl_->budget(traffic).retained.set_limit(options.retained_bytes_max);
  }
  impl_->reactors[0]->run_sync([&] {
    const auto listener = std::make_shared<Impl::Port>(options);
    auto accepted = [impl = impl_.get(), listener](int f, const Address& peer) { impl->accepted(f, peer, listener); };
    impl_->listeners.push_back(
        {listener, std::make_unique<Listener>(*impl_->reactors[0], socket.release(), std::move(accepted)), false, 0});
    if (impl_->accepting) impl_->start(impl_->listeners.back());
  });
  return port;
}

void SocketServer::unbind(const std::string& name, bool keep_connections) {
  impl_->reactors[0]->run_sync([&] {
    std::erase_if(impl_->listeners, [&](Impl::Bound& bound) {
      if (bound.port->options.name != name) return false;
      bound.port->open = keep_connections;
      impl_->reactors[0]->cancel(bound.retry);
      return true;
    });
  });
  if (!keep_connections) impl_->close_all(name);
}

void SocketServer::set_tls(const std::string& name, TlsConfig tls) {
  impl_->reactors[0]->run_sync([&] {
    for (Impl::Bound& bound : impl_->listeners) {
      if (bound.port->options.name == name) bound.port->options.tls = tls;
    }
  });
}

void SocketServer::observe_responses(std::function<void(const SentResponse&)> on_sent) {
  impl_->on_response_sent = std::move(on_sent);
}

void SocketServer::start_accepting() {
  impl_->reactors[0]->run_sync([&] {
    impl_->accepting = true;
    for (Impl::Bound& bound : impl_->listeners) impl_->start(bound);
  });
}

void SocketServer::stop_accepting() {
  impl_->reactors[0]->run_sync([&] {
    impl_->accepting = false;
    impl_->listeners.clear();
  });
}

void SocketServer::close() {
  if (impl_->closed) return;
  impl_->closed = true;
  stop_accepting();
  impl_->close_all("");
  impl_->connections_closed = true;
}

size_t SocketServer::connections() const { return impl_->count.load(); }
std::map<std::string, ListenerCounts> SocketServer::connections_by_listener(TimePoint now) const {
  return impl_->quota.counts(now);
}
int64_t SocketServer::request_bytes_arriving() const { return impl_->budget(TrafficClass::kClient).frames.arriving(); }
size_t SocketServer::retained_bytes(TrafficClass traffic) const { return impl_->budget(traffic).retained.used(); }

void SocketServer::set_limits(ConnectionLimits limits) {
  impl_->reactors[0]->post([impl = impl_, limits = std::move(limits)]() mutable {
    impl->quota.set_limits(std::move(limits), impl->reactors[0]->now().mono);
    impl->update_listener_pause();
  });
}

void SocketServer::set_reactors_in_use(size_t count) {
  impl_->in_use = std::clamp<size_t>(count, 1, impl_->workers.size());
}

}  // namespace kz::net
