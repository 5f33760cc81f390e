#include "net/zk/quorum_cnx.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <set>

#include "core/base/log.h"
#include "core/bytes/reader.h"
#include "core/bytes/writer.h"
#include "net/zk/address_listeners.h"
#include "net/zk/pending_election_connections.h"
#include "net/socket.h"
#include "net/stream.h"

namespace kz::net {
namespace {

constexpr Duration kRetryFirst = ms(100);
constexpr Duration kRetryLast = ms(2000);
constexpr size_t kStrangersMax = 64;  // servers that are not in the configuration and knock all the same

const log::Logger& logger() {
  static const log::Logger l("QuorumCnxManager");
  return l;
}

}  // namespace

struct QuorumCnx::Impl : std::enable_shared_from_this<QuorumCnx::Impl> {
  // What was said last of a peer. It is said again when it gets worse, or after the peer was heard.
  enum class Trouble : uint8_t { kNone, kAway, kRefusal };
  struct Peer {
    bool worse(Trouble now) { return now > std::exchange(trouble, std::max(trouble, now)); }

    ServerId id = 0;
    bool member = false;  // of the configuration in force or the proposed one
    std::vector<Dial::Target> addresses;
    std::string where;  // for logs
    std::shared_ptr<Stream> stream;
    std::unique_ptr<Dial> dial;
    TimerId retry = 0;
    Duration retry_after = kRetryFirst;
    std::optional<Slice> queued;  // the newest message not yet sent
    Slice last_sent;
    Trouble trouble = Trouble::kNone;
    bool heard = false;  // anything on this connection
    bool authenticating = false;
    std::string in;
  };

  Impl(Reactor& r, QuorumCnxOptions o, const zk::QuorumConfig& c, QuorumCnxHandler& h)
      : reactor(r),
        options(std::move(o)),
        handler(h),
        guests(r, options,
               [this](const std::string& ip, const election::Greeting& greeting, std::shared_ptr<Stream> stream,
                      std::string rest) { welcome(ip, greeting, std::move(stream), std::move(rest)); }),
        listeners(r, [this](int f, const Address& from) { guests.accept(f, from); }) {
    if (const auto self = c.servers.find(options.self); self != c.servers.end()) own = self->second;
    set_peers(c, c);
  }

  void set_peers(const zk::QuorumConfig& config, const zk::QuorumConfig& next);
  void forget(ServerId id, bool connected);
  Status listen();

  void welcome(const std::string& ip, const election::Greeting& greeting, std::shared_ptr<Stream> stream,
               std::string rest);
  void dial(Peer& peer);
  void dialled(ServerId id, Result<std::shared_ptr<Stream>> result);
  void greeted(ServerId id, std::shared_ptr<Stream> stream, std::string rest);
  void adopt(Peer& peer, std::shared_ptr<Stream> stream, std::string rest);
  void lost(ServerId id, const Stream* stream, Error why);
  void bytes(Peer& peer, Bytes bytes);
  void parse(ServerId id);
  void write(Peer& peer, const Slice& message);
  void retry_later(Peer& peer);

  Reactor& reactor;
  QuorumCnxOptions options;
  QuorumCnxHandler& handler;
  zk::QuorumServer own;
  std::map<ServerId, Peer> peers;
  std::set<std::string> twins;  // addresses of servers with our own id: each is named once
  Handshakes handshakes{reactor};
  PendingElectionConnections guests;
  AddressListeners listeners;
};

void QuorumCnx::Impl::welcome(const std::string& ip, const election::Greeting& greeting, std::shared_ptr<Stream> stream,
                              std::string rest) {
  const ServerId sid = greeting.sid;
  const auto refuse = [&] { reactor.post([stream] { stream->close(); }); };
  if (sid == options.self) {
    if (twins.size() < kStrangersMax && twins.insert(ip).second) {
      logger().error("The server at /{} has our own id {} and is turned away: each server needs a myid of its own", ip,
                     sid);
    }
    return refuse();
  }
  auto it = peers.find(sid);
  if (it == peers.end()) {
    if (peers.size() >= kStrangersMax + 256) return refuse();
    logger().info("Connection from server {}, which is not in our configuration", sid);
    it = peers.try_emplace(sid).first;
    it->second.id = sid;
    it->second.where = ip;
  }
  if (!it->second.member && !greeting.addresses.empty()) {
    it->second.addresses.clear();
    for (const zk::HostPort& a : election::addresses_of(greeting)) it->second.addresses.push_back({a.host, a.port});
    it->second.where = greeting.addresses[0];
  }
  Peer& peer = it->second;
  if (sid < options.self) {
    // Ours is the connection that stays; a peer that knocks has none, whatever we believe.
    logger().debug("Dropping the connection of server {}: the larger id opens it", sid);
    refuse();
    if (peer.stream) {
      peer.stream->close();
      peer.stream.reset();
    }
    peer.dial.reset();
    dial(peer);
    return;
  }
  adopt(peer, std::move(stream), std::move(rest));
}

void QuorumCnx::Impl::dial(Peer& peer) {
  if (peer.stream || peer.dial || peer.authenticating || peer.addresses.empty()) return;
  reactor.cancel(std::exchange(peer.retry, 0));
  peer.dial = std::make_unique<Dial>(
      reactor, peer.addresses, options.connect_timeout,
      [this, id = peer.id](Result<std::shared_ptr<Stream>> result) { dialled(id, std::move(result)); }, options.stagger,
      options.tls->connecting());
}

void QuorumCnx::Impl::dialled(ServerId id, Result<std::shared_ptr<Stream>> result) {
  Peer& peer = peers.at(id);
  // The dial is calling: it goes after its return.
  reactor.post([done = std::make_shared<std::unique_ptr<Dial>>(std::move(peer.dial))] { done->reset(); });
  if (!result) {
    if (peer.worse(result.error().code == kTlsRefused ? Trouble::kRefusal : Trouble::kAway))
      logger().warn("Cannot open channel to {} at election address {}: {}", id, peer.where,
                    stream_error_text(result.error()));
    retry_later(peer);
    forget(id, false);
    handler.on_peer_unreachable(id);
    return;
  }
  (*result)->keep_alive(options.keep_alive);
  election::Greeting greeting;
  greeting.sid = options.self;
  for (const auto& a : own.addresses) greeting.addresses.push_back(a.election.text());
  (*result)->send(Chain(encode(greeting, options.multi_address)));
  if (!options.sasl.connecting()) return greeted(id, std::move(*result), {});
  peer.authenticating = true;
  handshakes.begin(*result, options.sasl.learner(), {}, options.handshake_timeout,
                   [this, id, stream = *result](std::expected<std::string, std::string> rest) {
                     const auto it = peers.find(id);
                     if (it == peers.end()) return stream->close();  // left the configuration
                     Peer& p = it->second;
                     p.authenticating = false;
                     if (rest) return greeted(id, stream, std::move(*rest));
                     if (p.worse(Trouble::kRefusal)) {
                       logger().warn("Cannot authenticate to {} at election address {}: {}", id, p.where, rest.error());
                     }
                     retry_later(p);
                     handler.on_peer_unreachable(id);
                   });
}

void QuorumCnx::Impl::greeted(ServerId id, std::shared_ptr<Stream> stream, std::string rest) {
  Peer& peer = peers.at(id);
  if (id > options.self) {
    // It will call back; this connection was the knock.
    stream->start([](Bytes) {}, [](Error) {});
    stream->close_after_send();
    retry_later(peer);
    return;
  }
  adopt(peer, std::move(stream), std::move(rest));
}

void QuorumCnx::Impl::retry_later(Peer& peer) {
  if (peer.retry != 0 || !peer.queued) return;
  peer.retry = reactor.after(peer.retry_after, [this, id = peer.id, weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    Peer& p = peers.at(id);
    p.retry = 0;
    if (p.queued) dial(p);
  });
  peer.retry_after = std::min(peer.retry_after * 2, kRetryLast);
}

void QuorumCnx::Impl::adopt(Peer& peer, std::shared_ptr<Stream> stream, std::string rest) {
  if (peer.stream) peer.stream->close();
  reactor.cancel(std::exchange(peer.retry, 0));
  peer.retry_after = kRetryFirst;
  peer.stream = std::move(stream);
  peer.in = std::move(rest);
  peer.heard = false;
  const ServerId id = peer.id;
  Stream* raw = peer.stream.get();
  // A peer behind a cut cable would otherwise be spoken to in TCP's repetitions, up to two minutes apart, also when the
  // cable is back.
  raw->limit_silence(options.stagger > Duration{} ? options.stagger : options.connect_timeout);
  const auto write_queued = [this, id] {
    Peer& p = peers.at(id);
    if (p.queued) {
      const Slice message = *std::exchange(p.queued, std::nullopt);
      write(p, message);
    }
  };
  raw->start([this, id](Bytes b) { bytes(peers.at(id), b); },
             [this, id, raw, weak = weak_from_this()](Error why) {
               if (const auto self = weak.lock()) lost(id, raw, why);
             },
             write_queued);
  handler.on_peer_reachable(id);
  if (peer.queued) {
    const Slice message = *std::exchange(peer.queued, std::nullopt);
    write(peer, message);
  } else if (!peer.last_sent.empty()) {
    write(peer, peer.last_sent);
  }
  if (!peer.in.empty()) parse(id);
}

void QuorumCnx::Impl::lost(ServerId id, const Stream* stream, Error why) {
  const auto it = peers.find(id);
  if (it == peers.end() || it->second.stream.get() != stream) return;
  Peer& peer = it->second;
  const bool refused = why.code == kTlsRefused || !peer.heard;
  if (peer.worse(refused ? Trouble::kRefusal : Trouble::kAway)) {
    std::string reason = stream_error_text(why);
    if (why.code == Errc::kDisconnected && !peer.heard) {
      reason = peer.stream->tls()
                   ? "it closed without a word; its log says why"
                   : "it closed without a word; does it want TLS or a password (sslQuorum, quorum.auth.*)?";
    }
    logger().warn("Connection broken for id {} at {}: {}", id, peer.where, reason);
  }
  peer.stream.reset();
  peer.in.clear();
  forget(id, false);
  handler.on_peer_unreachable(id);
}

void QuorumCnx::Impl::bytes(Peer& peer, Bytes b) {
  peer.in.append(as_text(b));
  // How a TLS port answers who comes without: by an alert (TlsHandshakes::detect).
  if (!peer.heard && !peer.stream->tls() && peer.in.starts_with("\x15\x03")) {
    const auto stream = peer.stream;
    stream->close();
    return lost(peer.id, stream.get(), {kTlsRefused, "it answers by a TLS alert; does it want TLS (sslQuorum)?"});
  }
  parse(peer.id);
}

void QuorumCnx::Impl::parse(ServerId id) {
  Peer& peer = peers.at(id);
  peer.heard = true;
  if (std::exchange(peer.trouble, Trouble::kNone) != Trouble::kNone)
    logger().info("Connected to server {} at {}", peer.id, peer.where);
  const auto stream = peer.stream;
  size_t at = 0;
  while (peer.stream == stream && stream && !stream->closed() && peer.in.size() - at >= 4) {
    const Bytes head = as_bytes(peer.in).subspan(at);
    const int32_t length = Reader(head).i32();
    if (length <= 0 || static_cast<size_t>(length) > election::kNotificationBytesMax) {
      logger().warn("Server {} sent a packet of invalid length {} on the election port", id, length);
      stream->close();
      peer.in.clear();
      lost(id, stream.get(), {Errc::kMalformed, "length", length});
      return;
    }
    if (head.size() < 4 + static_cast<size_t>(length)) break;
    auto notification = election::decode_notification(head.subspan(4, static_cast<size_t>(length)));
    at += 4 + static_cast<size_t>(length);
    if (notification) {
      handler.on_notification(id, std::move(*notification));
    } else {
      logger().warn("Ignoring a notification of server {}: {} ({})", id, notification.error().what,
                    notification.error().detail);
    }
  }
  peer.in.erase(0, std::min(at, peer.in.size()));
}

void QuorumCnx::Impl::write(Peer& peer, const Slice& message) {
  peer.last_sent = message;
  Buffer length;
  length.i32(static_cast<int32_t>(message.size()));
  Chain chain(length.to_slice());
  chain.append(message);
  peer.stream->send(std::move(chain));
}

QuorumCnx::QuorumCnx(Reactor& reactor, QuorumCnxOptions options, const zk::QuorumConfig& config,
                     QuorumCnxHandler& handler)
    : impl_(std::make_shared<Impl>(reactor, std::move(options), config, handler)) {}

QuorumCnx::~QuorumCnx() {
  impl_->listeners.stop();
  for (auto& [id, p] : impl_->peers) {
    impl_->reactor.cancel(p.retry);
    p.dial.reset();
    if (p.stream) p.stream->close();
  }
}

Status QuorumCnx::Impl::listen() {
  std::vector<zk::HostPort> addresses;
  for (const auto& a : own.addresses) addresses.push_back(a.election);
  return listeners.insist(std::move(addresses), options.listen_on_all_ips, options.bind_attempts,
                          [this](const Error& why) { handler.on_election_port_lost(why); });
}

// A server that is no member, when its own connection is not calling any more. connected: even if it is.
void QuorumCnx::Impl::forget(ServerId id, bool connected) {
  reactor.post([this, id, connected, weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    const auto it = peers.find(id);
    if (it == peers.end() || it->second.member) return;
    const Peer& peer = it->second;
    if (!connected && (peer.stream || peer.dial || peer.authenticating)) return;
    reactor.cancel(peer.retry);
    if (peer.stream) peer.stream->close();
    peers.erase(it);
  });
}

void QuorumCnx::Impl::set_peers(const zk::QuorumConfig& config, const zk::QuorumConfig& next) {
  std::vector<ServerId> before;
  for (auto& [id, peer] : peers) {
    if (std::exchange(peer.member, false)) before.push_back(id);
  }
  for (const zk::QuorumConfig* members : {&config, &next}) {
    for (const auto& [id, server] : members->servers) {
      if (id == options.self || server.addresses.empty()) continue;
      Peer& p = peers[id];
      p.id = id;
      if (!std::exchange(p.member, true)) {
        p.addresses.clear();
        p.where = server.addresses[0].election.text();
      }
      for (const auto& a : server.addresses) {
        const bool known = std::ranges::any_of(
            p.addresses, [&](const Dial::Target& t) { return t.host == a.election.host && t.port == a.election.port; });
        if (!known) p.addresses.push_back({a.election.host, a.election.port});
      }
    }
  }
  for (const ServerId id : before) forget(id, true);
}

Status QuorumCnx::listen() { return impl_->listen(); }

void QuorumCnx::set_config(const zk::QuorumConfig& config, const zk::QuorumConfig& next) {
  impl_->set_peers(config, next);
  const auto self = config.servers.find(impl_->options.self);
  if (self == config.servers.end() || self->second.addresses == impl_->own.addresses) return;
  impl_->own = self->second;
  [[maybe_unused]] const Status listening = impl_->listen();
}

void QuorumCnx::send(ServerId to, const election::Notification& notification) {
  const auto it = impl_->peers.find(to);
  if (it == impl_->peers.end()) return;
  Impl::Peer& peer = it->second;
  Slice message = encode(notification);
  if (peer.stream && peer.stream->bytes_to_send() == 0) {
    peer.queued.reset();
    impl_->write(peer, message);
    return;
  }
  peer.queued = std::move(message);
  if (!peer.stream) impl_->dial(peer);
}

void QuorumCnx::connect_all() {
  for (auto& [id, peer] : impl_->peers) {
    if (!peer.stream && peer.member) impl_->dial(peer);
  }
}

std::vector<ServerId> QuorumCnx::known_servers() const {
  const auto ids = std::views::keys(impl_->peers);
  return {ids.begin(), ids.end()};
}

}  // namespace kz::net
