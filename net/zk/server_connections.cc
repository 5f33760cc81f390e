#include "net/zk/server_connections.h"

#include <sys/ioctl.h>

#include <map>
#include <ranges>
#include <unordered_map>

#include "core/base/file_descriptor.h"
#include "core/base/log.h"
#include "core/bytes/reader.h"
#include "core/tls/x500_name.h"
#include "core/zk/pipeline/audited.h"
#include "net/audit_backlog.h"
#include "net/connection.h"
#include "net/listener.h"
#include "net/warning_interval.h"

namespace kz::net {
namespace {

const log::Logger& client_port_log() {
  static const log::Logger l("NIOServerCnxnFactory");
  return l;
}

// Limits the unsent bytes of one connection (plus one frame), and of all closing connections together.
constexpr size_t kUnsentBytesMax = 64 << 20;
constexpr Duration kYieldAfter = ms(2);          // a connection yields after its requests have used this much time
constexpr Duration kLivenessInterval = ms(100);  // well below any practical session timeout

class ZkConnection;

}  // namespace

struct ZkServerConnections::Impl : std::enable_shared_from_this<ZkServerConnections::Impl> {
  Impl(Reactor& r, ZkConnectionHandler& h) : reactor(r), handler(h) {}
  void accepted(int fd, const Address& peer, const ZkListenOptions& options);
  void open_connection(SecuredSocket socket, const Address& peer, size_t frame_max);
  void announce(const ZkConnection& c);
  std::shared_ptr<ZkConnection> find(ConnId conn) const;
  void unregister(ConnId conn);
  void close_after_send(const std::shared_ptr<ZkConnection>& c);
  void decrement_ip_count(const std::string& ip);

  Reactor& reactor;
  ZkConnectionHandler& handler;
  void close_stalled();

  MemoryPool memory_pool;
  std::multimap<std::pair<std::string, uint16_t>, std::unique_ptr<Listener>> listeners;  // by configured address
  std::unordered_map<ConnId, std::shared_ptr<ZkConnection>> open;
  std::vector<std::weak_ptr<ZkConnection>> closing;
  std::map<std::string, int32_t> per_ip;  // includes TLS handshakes in progress
  ZkConnectionCounts counts;
  WarningInterval memory_warning, audit_warning;
  TlsHandshakes handshakes{reactor};
};

namespace {

class ZkConnection final : public Connection {
 public:
  ZkConnection(Reactor& reactor, SecuredSocket socket, ConnId id, ConnectionOptions options,
               std::weak_ptr<ZkServerConnections::Impl> owner)
      : Connection(reactor, socket.fd, id, options, std::move(socket.tls)), owner_(std::move(owner)), fd_(socket.fd) {}
  std::string peer_ip;
  uint16_t peer_port = 0;
  std::string peer_subject;  // of the client's certificate, if it has one

  void send(Chain frames) {
    fail_if_far_behind();
    bytes_queued_ += frames.size();
    send_raw(std::move(frames));
  }

  void set_paused(bool paused) {
    paused_by_handler_ = paused;
    paused ? pause(kOwner) : resume(kOwner);
    monitor_liveness();
  }

 private:
  // Pausing a slow client stops its responses but not its watch events, so its output needs a hard limit.
  void fail_if_far_behind() {
    if (bytes_to_send() <= kUnsentBytesMax + frame_max()) return;
    client_port_log().warn(
        "Closing the connection from /{}:{}: {} bytes are queued for it; the client must read faster or set fewer "
        "watches",
        peer_ip, peer_port, bytes_to_send());
    fail_with({Errc::kTimeout, "the client reads too slowly"});
  }

  void on_frame(Slice frame) override {
    release_frames();  // the handler does its own accounting from here on
    Reader header(frame.bytes());
    header.i32();  // the xid
    const bool audited = zk::audited(static_cast<zk::OpCode>(header.i32()));
    const TimePoint began = reactor().clock();
    if (const auto owner = owner_.lock()) owner->handler.on_frame(id(), std::move(frame));
    time_used_ += reactor().clock() - began;
    if (time_used_ < kYieldAfter) return wait_for_audit_log(audited);
    time_used_ = {};
    yield({}, audited);
  }

  // Lets the quorum's traffic, the timers and the other clients run before the next frame.
  void yield(Duration delay, bool audited) {
    pause(kYield);
    reactor().after(delay, [weak = weak_from_this(), audited] {
      if (const auto self = weak.lock()) static_cast<ZkConnection&>(*self).wait_for_audit_log(audited);
    });
  }

  void wait_for_audit_log(bool audited) {
    waits_for_audit_log_ = !closed() && AuditBacklog::delays_client(audited);
    if (!waits_for_audit_log_) return resume(kYield);
    if (const auto owner = owner_.lock(); owner && owner->audit_warning.is_due(reactor().now().mono)) {
      client_port_log().warn("Not reading from /{}:{} until the audit lines are written", peer_ip, peer_port);
    }
    yield(AuditBacklog::kRetryInterval, audited);
    monitor_liveness();
  }

  void on_buffers_changed() override { monitor_liveness(); }

  // Pings are not read during a pause, so the socket must show whether the client is alive. Output counts only from a
  // moment at which the socket was full, because until then the kernel also accepts it for a frozen client.
  void monitor_liveness() {
    const bool socket_full = bytes_to_send() > 0;
    if (closed() || !(socket_full || paused_by_handler_ || waits_for_audit_log_)) return;
    if (std::exchange(monitoring_, true)) return;
    reactor().after(kLivenessInterval, [weak = weak_from_this(), sent = socket_full ? bytes_sent() : INT64_MAX] {
      if (const auto self = weak.lock()) static_cast<ZkConnection&>(*self).check_liveness(sent);
    });
  }

  void check_liveness(int64_t sent_before) {
    monitoring_ = false;
    const auto owner = owner_.lock();
    if (!owner || closed() || !owner->find(id())) return;
    int unread = 0;
    if (::ioctl(fd_, FIONREAD, &unread) != 0) unread = 0;
    const bool has_sent = std::exchange(bytes_unread_, unread) != unread;
    if (has_sent || bytes_sent() > sent_before) owner->handler.on_alive(id());
    monitor_liveness();
  }

  // Leaves out the kernel's buffer, which takes more only after a large part of it has drained.
  int64_t bytes_sent() const {
    int in_kernel = 0;
    if (::ioctl(fd_, TIOCOUTQ, &in_kernel) != 0) in_kernel = 0;
    return static_cast<int64_t>(bytes_queued_) - static_cast<int64_t>(bytes_to_send()) - in_kernel;
  }

  void on_starved() override {
    const auto owner = owner_.lock();
    if (!owner) return;
    if (owner->memory_warning.is_due(reactor().now().mono)) {
      client_port_log().warn("Not reading from /{}:{} until memory for requests is free", peer_ip, peer_port);
    }
    owner->close_stalled();
  }

  void on_four_letter_word(std::string word, std::string args) override {
    if (const auto owner = owner_.lock()) owner->handler.on_four_letter(id(), word, args);
  }

  void on_closed(Error why, std::string first_bytes) override {
    const auto owner = owner_.lock();
    if (!owner || !owner->find(id())) return;
    if (why.code == Errc::kTooLarge && !secure() && first_bytes.starts_with("\x16\x03")) {
      client_port_log().warn(
          "A TLS client at /{}:{} connected to a plaintext port; use secureClientPort or set "
          "client.portUnification=true",
          peer_ip, peer_port);
    } else if (why.code == Errc::kTooLarge) {
      client_port_log().warn("Exception causing close of session 0x0: Len error {} (client /{}:{})", why.detail,
                             peer_ip, peer_port);
    }
    owner->unregister(id());
    owner->handler.on_closed(id(), why);
  }

  std::weak_ptr<ZkServerConnections::Impl> owner_;
  const int fd_;             // valid until closed()
  Duration time_used_{};     // by its requests since it last yielded
  size_t bytes_queued_ = 0;  // all output so far
  int bytes_unread_ = 0;     // in the socket, at the last check_liveness()
  bool paused_by_handler_ = false, waits_for_audit_log_ = false, monitoring_ = false;
};

}  // namespace

std::shared_ptr<ZkConnection> ZkServerConnections::Impl::find(ConnId conn) const {
  const auto it = open.find(conn);
  return it == open.end() ? nullptr : it->second;
}

void ZkServerConnections::Impl::unregister(ConnId conn) {
  const auto it = open.find(conn);
  if (it == open.end()) return;
  decrement_ip_count(it->second->peer_ip);
  open.erase(it);
}

// Connection limits do not cover closing connections, so close the oldest ones if together they hold too much data.
void ZkServerConnections::Impl::close_after_send(const std::shared_ptr<ZkConnection>& c) {
  unregister(c->id());
  c->close_after_send();
  if (c->closed()) return;
  size_t bytes = 0;
  for (const auto& weak : std::views::reverse(closing)) {
    const auto older = weak.lock();
    if (!older) continue;
    if (bytes > kUnsentBytesMax) older->close();
    bytes += older->bytes_to_send();
  }
  std::erase_if(closing, [](const auto& weak) { return weak.expired(); });
  closing.push_back(c);
}

// Called when a connection is starved of memory. Closes the connections that hold memory for a stalled request.
void ZkServerConnections::Impl::close_stalled() {
  std::vector<std::shared_ptr<ZkConnection>> stalled;
  for (const auto& [id, c] : open) {
    if (c->stalled(reactor.now().mono)) stalled.push_back(c);
  }
  for (const auto& c : stalled) {
    client_port_log().warn(
        "Closing the connection from /{}:{}: its request has stalled while other connections wait for memory",
        c->peer_ip, c->peer_port);
    c->fail_with({Errc::kTimeout, "the request has stalled"});
  }
}

void ZkServerConnections::Impl::decrement_ip_count(const std::string& ip) {
  if (const auto n = per_ip.find(ip); n != per_ip.end() && --n->second <= 0) per_ip.erase(n);
}

void ZkServerConnections::Impl::accepted(int fd, const Address& peer, const ZkListenOptions& options) {
  FileDescriptor client(fd);  // closes a rejected connection
  const std::string ip = peer.ip();
  int32_t& count = per_ip[ip];

  if (options.max_total > 0 && open.size() + handshakes.size() >= static_cast<size_t>(options.max_total)) {
    ++counts.rejected;
    client_port_log().error("Error while accepting connection: Too many connections max allowed is {}",
                            options.max_total);
    if (count == 0) per_ip.erase(ip);
    return;
  }
  if (options.max_per_ip > 0 && count >= options.max_per_ip) {
    ++counts.rejected;
    client_port_log().warn("Error accepting new connection: Too many connections from /{} - max is {}", ip,
                           options.max_per_ip);
    return;
  }
  if (options.tls && options.handshakes_max > 0 && handshakes.size() >= static_cast<size_t>(options.handshakes_max)) {
    ++counts.handshakes_rejected;
    if (count == 0) per_ip.erase(ip);
    return;
  }

  ++count;
  configure_stream(fd, peer);
  set_keep_alive(fd, options.keep_alive);
  // Copy frame_max, because the listener and its options may be destroyed before the handshake ends.
  handshakes.start(client.release(), options.tls, {peer, ""},
                   [this, peer, ip, max = options.frame_max](Result<SecuredSocket> socket) {
                     if (socket) return open_connection(std::move(*socket), peer, max);
                     ++counts.handshakes_failed;
                     decrement_ip_count(ip);
                   });
}

void ZkServerConnections::Impl::open_connection(SecuredSocket socket, const Address& peer, size_t frame_max) {
  const ConnId id = next_conn_id();
  const bool secure = socket.tls != nullptr;
  const X509* const certificate = secure ? socket.tls->peer_certificate() : nullptr;
  const std::string subject = certificate ? tls::x500_name(X509_get_subject_name(certificate)) : "";
  ConnectionOptions connection;
  connection.frame_max = frame_max;
  connection.loopback_peer = peer.loopback();
  connection.detect_four_letter_words = true;
  connection.memory_pool = &memory_pool;
  auto c = std::make_shared<ZkConnection>(reactor, std::move(socket), id, connection, weak_from_this());
  c->peer_ip = peer.ip();
  c->peer_port = peer.port();
  c->peer_subject = subject;
  open.emplace(id, c);
  announce(*c);
  c->start();
}

void ZkServerConnections::Impl::announce(const ZkConnection& c) {
  handler.on_accept(c.id(), c.peer_ip, c.peer_port);
  if (c.secure()) handler.on_secured(c.id(), c.peer_subject);
}

ZkServerConnections::ZkServerConnections(Reactor& reactor, ZkConnectionHandler& handler)
    : impl_(std::make_shared<Impl>(reactor, handler)) {}

ZkServerConnections::~ZkServerConnections() {
  impl_->listeners.clear();
  for (auto& [id, c] : impl_->open) c->close();
  impl_->open.clear();
}

Result<uint16_t> ZkServerConnections::listen(const ZkListenOptions& options) {
  KZ_TRY(FileDescriptor socket, listen_socket(options.host, options.port, options.backlog, -1));
  KZ_TRY(const uint16_t port, local_port(socket.get()));
  impl_->memory_pool.set_limit(options.arriving_bytes_max);
  auto accepted = [impl = impl_.get(), options](int f, const Address& peer) { impl->accepted(f, peer, options); };
  auto listener = std::make_unique<Listener>(impl_->reactor, socket.release(), std::move(accepted));
  listener->start();
  impl_->listeners.emplace(std::pair(options.host, options.port), std::move(listener));
  return port;
}

void ZkServerConnections::stop_listening(const std::string& host, uint16_t port) {
  impl_->listeners.erase(std::pair(host, port));
}

void ZkServerConnections::stop_accepting() { impl_->listeners.clear(); }

void ZkServerConnections::adopt(int fd, size_t frame_max) {
  const Address peer = parse_numeric("127.0.0.1", 0).front();
  ++impl_->per_ip[peer.ip()];
  impl_->open_connection({fd, nullptr}, peer, frame_max);
}

void ZkServerConnections::announce_connections() {
  const auto open = impl_->open;  // a copy, because the handler may close connections
  for (const auto& [id, c] : open) impl_->announce(*c);
}

void ZkServerConnections::send(ConnId conn, Chain frames) {
  if (const auto c = impl_->find(conn)) c->send(std::move(frames));
}

void ZkServerConnections::send_text_and_close(ConnId conn, std::string text) {
  const auto c = impl_->find(conn);
  if (!c) return;
  c->send_raw(Chain(Slice::copy_of(text)));
  impl_->close_after_send(c);
}

void ZkServerConnections::close(ConnId conn) {
  const auto c = impl_->find(conn);
  if (!c) return;
  impl_->unregister(conn);
  c->close();
}

void ZkServerConnections::close_after_send(ConnId conn) {
  if (const auto c = impl_->find(conn)) impl_->close_after_send(c);
}

void ZkServerConnections::pause(ConnId conn) {
  if (const auto c = impl_->find(conn)) c->set_paused(true);
}

void ZkServerConnections::resume(ConnId conn) {
  if (const auto c = impl_->find(conn)) c->set_paused(false);
}

ZkConnectionCounts ZkServerConnections::take_counts() { return std::exchange(impl_->counts, {}); }

size_t ZkServerConnections::handshakes() const { return impl_->handshakes.size(); }

}  // namespace kz::net
