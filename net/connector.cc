#include "net/connector.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <map>
#include <unordered_map>

#include "core/base/backoff.h"
#include "core/base/file_descriptor.h"
#include "net/address_order.h"
#include "net/connect_errors.h"
#include "net/connection.h"
#include "net/lookup.h"
#include "net/socket.h"

namespace kz::net {
namespace {
class OutConnection;
}

struct TcpConnector::Impl : std::enable_shared_from_this<TcpConnector::Impl> {
  Impl(Reactor& r, ConnectorOptions o) : reactor(r), options(std::move(o)) {}

  // The state of a connection that is not yet established.
  struct Attempt {
    std::string host;
    uint16_t port;
    ConnectionHandler* handler;
    size_t frame_max;
    std::optional<AddressLookup> lookup;
    std::optional<Watch> watch;
    TimerId timer = 0;
    ConnectErrors errors;
    std::string reported_ip;  // the address that has the most informative error
  };
  struct Open {
    std::unique_ptr<Attempt> attempt;
    std::shared_ptr<OutConnection> connection;
    std::string peer;
    AddressOrder addresses;

    void address_failed(const Error& error) {
      addresses.failed(error);
      if (attempt->errors.add(error)) attempt->reported_ip = addresses.current().ip();
    }
  };

  void resolve_then_connect(ConnId id, Attempt& attempt);
  void resolved(ConnId id, Result<std::vector<Address>> addresses);
  void connect_next(ConnId id);
  void connect_finished(ConnId id);
  void start_tls(ConnId id, int fd, const Address& address);
  void established(ConnId id, SecuredSocket socket, const Address& address);
  void failed(ConnId id, Error why);
  Duration connect_timeout(const Attempt& attempt) const;

  Reactor& reactor;
  ConnectorOptions options;
  std::unordered_map<ConnId, Open> open;
  std::map<std::pair<std::string, uint16_t>, int> timeouts;  // consecutive connect timeouts per host
  TlsHandshakes handshakes{reactor};
};

namespace {

class OutConnection final : public Connection {
 public:
  OutConnection(Reactor& reactor, SecuredSocket socket, ConnId id, ConnectionOptions o, ConnectionHandler& handler,
                std::weak_ptr<TcpConnector::Impl> connector)
      : Connection(reactor, socket.fd, id, o, std::move(socket.tls)),
        handler_(handler),
        connector_(std::move(connector)) {}

 private:
  void on_frame(Slice frame) override {
    has_responded_ = true;
    handler_.on_frame(id(), std::move(frame));
  }
  void on_buffers_changed() override {
    if (!closed() && bytes_to_send() == 0) handler_.on_drained(id());
  }
  void on_closed(Error why, std::string first_bytes) override {
    const auto connector = connector_.lock();
    if (!connector) return;
    const auto closed = connector->open.extract(id());
    if (!closed) return;
    // A server that has responded gets another attempt, because the next address may be one that drops packets.
    if (!has_responded_) closed.mapped().addresses.skip_current();
    if (why.code == Errc::kIo) why.code = Errc::kDisconnected;
    handler_.on_closed(id(), why, std::move(first_bytes));
  }
  ConnectionHandler& handler_;
  std::weak_ptr<TcpConnector::Impl> connector_;
  bool has_responded_ = false;
};

}  // namespace

void TcpConnector::Impl::resolve_then_connect(ConnId id, Attempt& attempt) {
  if (auto numeric = parse_numeric(attempt.host, attempt.port); !numeric.empty()) {
    open.at(id).addresses = AddressOrder(attempt.host, std::move(numeric));
    reactor.post([weak = weak_from_this(), id] {
      if (const auto self = weak.lock()) self->connect_next(id);
    });
    return;
  }
  attempt.lookup.emplace(reactor);
  attempt.lookup->start(attempt.host, attempt.port, [this, id](Result<std::vector<Address>> addresses) {
    const auto self = shared_from_this();
    resolved(id, std::move(addresses));
  });
}

void TcpConnector::Impl::resolved(ConnId id, Result<std::vector<Address>> addresses) {
  const auto it = open.find(id);
  if (it == open.end()) return;
  if (!addresses) return failed(id, addresses.error());
  it->second.addresses = AddressOrder(it->second.attempt->host, std::move(*addresses));
  connect_next(id);
}

void TcpConnector::Impl::connect_next(ConnId id) {
  const auto it = open.find(id);
  if (it == open.end()) return;
  Open& o = it->second;
  Attempt& attempt = *o.attempt;
  while (o.addresses.advance()) {
    const Address& address = o.addresses.current();
    FileDescriptor fd(::socket(address.storage.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (!fd) {
      o.address_failed({Errc::kIo, "socket", errno});
      continue;
    }

    configure_stream(fd.get(), address, options.send_buffer_bytes, options.receive_buffer_bytes);
    if (::connect(fd.get(), address.get(), address.size) != 0 && errno != EINPROGRESS) {
      o.address_failed(error_of_connect(errno));
      continue;
    }

    attempt.watch.emplace(reactor, fd.release(), [] {}, [this, id] { connect_finished(id); });
    attempt.watch->arm_write();
    attempt.timer = reactor.after(o.addresses.connect_timeout(connect_timeout(attempt)), [weak = weak_from_this(), id] {
      const auto self = weak.lock();
      if (!self) return;
      const auto found = self->open.find(id);
      if (found == self->open.end() || !found->second.attempt) return;
      found->second.attempt->timer = 0;
      ++self->timeouts[{found->second.attempt->host, found->second.attempt->port}];
      found->second.attempt->watch.reset();
      found->second.address_failed({Errc::kTimeout, "connect"});
      self->connect_next(id);
    });
    return;
  }

  failed(id, attempt.errors.most_informative());
}

Duration TcpConnector::Impl::connect_timeout(const Attempt& attempt) const {
  const auto known = timeouts.find({attempt.host, attempt.port});
  if (known == timeouts.end() || options.connect_timeout_max <= options.connect_timeout) return options.connect_timeout;
  const ExponentialBackoff backoff{.initial = options.connect_timeout, .max = options.connect_timeout_max};
  return backoff.delay(known->second);
}

void TcpConnector::Impl::connect_finished(ConnId id) {
  const auto self = shared_from_this();
  const auto it = open.find(id);
  if (it == open.end() || !it->second.attempt || !it->second.attempt->watch) return;
  Attempt& attempt = *it->second.attempt;
  reactor.cancel(std::exchange(attempt.timer, 0));
  timeouts.erase({attempt.host, attempt.port});
  int e = 0;
  socklen_t size = sizeof e;
  ::getsockopt(attempt.watch->fd(), SOL_SOCKET, SO_ERROR, &e, &size);
  if (e != 0) it->second.address_failed(error_of_connect(e));
  if (e != 0 || !it->second.addresses.accept_connection()) {
    attempt.watch.reset();
    connect_next(id);
    return;
  }
  const Address address = it->second.addresses.current();
  const int fd = attempt.watch->release();
  attempt.watch.reset();
  start_tls(id, fd, address);
}

void TcpConnector::Impl::start_tls(ConnId id, int fd, const Address& address) {
  handshakes.start(fd, options.tls, {address, open.at(id).attempt->host},
                   [this, id, address](Result<SecuredSocket> socket) {
                     const auto self = shared_from_this();
                     const auto it = open.find(id);
                     if (it == open.end()) {  // closed during the handshake
                       if (socket) FileDescriptor(socket->fd).reset();
                       return;
                     }
                     if (socket) return established(id, std::move(*socket), address);
                     it->second.address_failed(socket.error());
                     connect_next(id);
                   });
}

void TcpConnector::Impl::established(ConnId id, SecuredSocket socket, const Address& address) {
  Open& o = open.at(id);
  const auto attempt = std::move(o.attempt);
  ConnectionOptions connection;
  connection.frame_max = attempt->frame_max;
  connection.loopback_peer = address.loopback();
  // Format like Java's InetSocketAddress: "host/127.0.0.1:9092", or "/127.0.0.1:9092" if the host is an IP address.
  const std::string ip = address.ip();
  o.peer = fmt::format("{}/{}:{}", attempt->host == ip ? "" : attempt->host, ip, attempt->port);
  o.connection =
      std::make_shared<OutConnection>(reactor, std::move(socket), id, connection, *attempt->handler, weak_from_this());
  const auto c = o.connection;
  c->start();
  attempt->handler->on_connected(id);
}

void TcpConnector::Impl::failed(ConnId id, Error why) {
  const auto it = open.find(id);
  if (it == open.end()) return;
  const Attempt& attempt = *it->second.attempt;
  ConnectionHandler* handler = attempt.handler;
  reactor.cancel(attempt.timer);
  // The handler may still call peer() to log the address that failed.
  if (const std::string& ip = attempt.reported_ip; !ip.empty()) {
    it->second.peer = fmt::format("{}/{}:{}", attempt.host == ip ? "" : attempt.host, ip, attempt.port);
  }
  handler->on_closed(id, why, {});
  open.erase(id);
}

TcpConnector::TcpConnector(Reactor& reactor, ConnectorOptions options)
    : impl_(std::make_shared<Impl>(reactor, std::move(options))) {}

TcpConnector::~TcpConnector() {
  for (auto& [id, o] : impl_->open) {
    if (o.attempt) impl_->reactor.cancel(o.attempt->timer);
    if (o.connection) o.connection->close();
  }
  impl_->open.clear();
}

ConnId TcpConnector::open(const std::string& host, uint16_t port, ConnectionHandler& handler, size_t frame_max) {
  const ConnId id = next_conn_id();
  Impl::Open& o = impl_->open[id];
  o.attempt = std::make_unique<Impl::Attempt>();
  o.attempt->host = host;
  o.attempt->port = port;
  o.attempt->handler = &handler;
  o.attempt->frame_max = frame_max;
  impl_->resolve_then_connect(id, *o.attempt);
  return id;
}

void TcpConnector::send(ConnId conn, Chain body) {
  const auto it = impl_->open.find(conn);
  if (it != impl_->open.end() && it->second.connection) it->second.connection->send_frame(std::move(body));
}

void TcpConnector::close(ConnId conn) {
  const auto it = impl_->open.find(conn);
  if (it == impl_->open.end()) return;
  if (it->second.attempt) impl_->reactor.cancel(it->second.attempt->timer);
  const auto connection = it->second.connection;
  impl_->open.erase(it);
  if (connection) connection->close();
}

void TcpConnector::abort(ConnId conn) {
  if (const auto it = impl_->open.find(conn); it != impl_->open.end()) it->second.addresses.skip_current();
  close(conn);
}

void TcpConnector::set_tls(TlsConfig tls) { impl_->options.tls = std::move(tls); }

std::string TcpConnector::peer(ConnId conn) const {
  const auto it = impl_->open.find(conn);
  return it == impl_->open.end() ? "" : it->second.peer;
}

bool TcpConnector::resolving(ConnId conn) const {
  const auto it = impl_->open.find(conn);
  return it != impl_->open.end() && it->second.attempt && it->second.addresses.empty();
}

}  // namespace kz::net
