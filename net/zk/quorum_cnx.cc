#include "net/zk/quorum_cnx.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <set>

#include "core/base/backoff.h"
#include "core/base/failure.h"
#include "core/base/log.h"
#include "core/bytes/reader.h"
#include "core/bytes/writer.h"
#include "core/text/host_port.h"
#include "net/lookup.h"
#include "net/socket.h"
#include "net/stream.h"
#include "net/zk/address_listeners.h"
#include "net/zk/pending_election_connections.h"

namespace kz::net {
namespace {

constexpr ExponentialBackoff kRedialBackoff{.initial = ms(100), .max = ms(2000)};
constexpr size_t kNonMembersMax = 64;  // limits the connected servers that are not in the configuration

const log::Logger& logger() {
  static const log::Logger l("QuorumCnxManager");
  return l;
}

}  // namespace

struct QuorumCnx::Impl : std::enable_shared_from_this<QuorumCnx::Impl> {
  // The last problem logged for a peer. A problem is logged again only if it is more severe, or after the peer has sent
  // data.
  enum class Problem : uint8_t { kNone, kPeerUnreachable, kPeerRejected, kTlsFailed };
  struct Peer {
    bool escalate(Problem now) { return now > std::exchange(problem, std::max(problem, now)); }

    ServerId id = 0;
    bool member = false;  // in the current or the proposed configuration
    std::vector<Dial::Target> addresses;
    std::string address_text;  // for logs
    std::shared_ptr<Stream> stream;
    std::unique_ptr<Dial> dial;
    TimerId retry = 0;
    Duration retry_after = kRedialBackoff.initial;
    std::optional<Slice> queued;  // the newest message not yet sent
    Slice last_sent;
    Problem problem = Problem::kNone;
    bool received_data = false;  // data has been received on this connection
    bool authenticating = false;
    std::string in;
  };

  Impl(Reactor& r, QuorumCnxOptions o, const zk::QuorumConfig& c, QuorumCnxHandler& h)
      : reactor(r),
        options(std::move(o)),
        handler(h),
        pending(r, options,
                [this](const std::string& ip, const election::InitialMessage& initial_message,
                       std::shared_ptr<Stream> stream, std::string remainder) {
                  on_accepted(ip, initial_message, std::move(stream), std::move(remainder));
                }),
        listeners(r, [this](int f, const Address& from) { pending.accept(f, from); }) {
    if (const auto self = c.servers.find(options.self); self != c.servers.end()) own = self->second;
    set_peers(c, c);
  }

  void set_peers(const zk::QuorumConfig& config, const zk::QuorumConfig& next);
  void forget(ServerId id, bool connected);
  Status listen();

  void on_accepted(const std::string& ip, const election::InitialMessage& initial_message,
                   std::shared_ptr<Stream> stream, std::string remainder);
  void dial(Peer& peer);
  void on_dial_done(ServerId id, Result<std::shared_ptr<Stream>> result);
  void on_handshake_done(ServerId id, std::shared_ptr<Stream> stream, std::string remainder);
  void adopt(Peer& peer, std::shared_ptr<Stream> stream, std::string remainder);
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
  std::set<std::string> duplicate_id_addresses;  // addresses that have claimed our server ID, to log each only once
  SaslHandshakes handshakes{reactor};
  PendingElectionConnections pending;
  AddressListeners listeners;
};

void QuorumCnx::Impl::on_accepted(const std::string& ip, const election::InitialMessage& initial_message,
                                  std::shared_ptr<Stream> stream, std::string remainder) {
  const ServerId sid = initial_message.sid;
  const auto reject = [&] { reactor.post([stream] { stream->close(); }); };
  if (sid == options.self) {
    if (duplicate_id_addresses.size() < kNonMembersMax && duplicate_id_addresses.insert(ip).second) {
      logger().error(
          "The server at /{} has the same id {} as this server and is rejected; give each server a unique myid", ip,
          sid);
    }
    return reject();
  }

  auto it = peers.find(sid);
  if (it == peers.end()) {
    if (peers.size() >= kNonMembersMax + 256) return reject();
    logger().info("Connection from server {}, which is not in our configuration", sid);
    it = peers.try_emplace(sid).first;
    it->second.id = sid;
    it->second.address_text = ip;
  }
  if (!it->second.member && !initial_message.addresses.empty()) {
    it->second.addresses.clear();
    for (const HostPort& a : election::addresses_of(initial_message)) it->second.addresses.push_back({a.host, a.port});
    it->second.address_text = initial_message.addresses[0];
  }

  Peer& peer = it->second;
  if (sid < options.self) {
    // The server with the larger ID opens the connection. This attempt shows that the peer has none, so replace ours.
    logger().debug("Dropping the connection from server {}: the server with the larger id opens the connection", sid);
    reject();
    if (peer.stream) {
      peer.stream->close();
      peer.stream.reset();
    }
    peer.dial.reset();
    dial(peer);
    return;
  }

  // The peer may have restarted with a new address, which we need if it becomes the leader.
  if (peer.member) {
    for (const Dial::Target& address : peer.addresses) prefetch_address(address.host);
  }
  adopt(peer, std::move(stream), std::move(remainder));
}

void QuorumCnx::Impl::dial(Peer& peer) {
  if (peer.stream || peer.dial || peer.authenticating || peer.addresses.empty()) return;
  reactor.cancel(std::exchange(peer.retry, 0));
  peer.dial = std::make_unique<Dial>(
      reactor, peer.addresses, options.connect_timeout,
      [this, id = peer.id](Result<std::shared_ptr<Stream>> result) { on_dial_done(id, std::move(result)); },
      options.stagger, options.tls->connecting());
}

void QuorumCnx::Impl::on_dial_done(ServerId id, Result<std::shared_ptr<Stream>> result) {
  Peer& peer = peers.at(id);
  // This runs inside the Dial's callback, so destroy the Dial in a later event.
  reactor.post([done = std::make_shared<std::unique_ptr<Dial>>(std::move(peer.dial))] { done->reset(); });
  if (!result) {
    if (peer.escalate(result.error().code == kTlsRejected ? Problem::kTlsFailed : Problem::kPeerUnreachable))
      logger().warn("Cannot open channel to {} at election address {}: {}", id, peer.address_text,
                    stream_error_text(result.error()));
    retry_later(peer);
    forget(id, false);
    handler.on_peer_unreachable(id);
    return;
  }

  (*result)->keep_alive(options.keep_alive);
  election::InitialMessage initial_message;
  initial_message.sid = options.self;
  for (const auto& a : own.addresses) initial_message.addresses.push_back(a.election.text());
  (*result)->send(Chain(encode(initial_message, options.multi_address)));
  if (!options.sasl.connecting()) return on_handshake_done(id, std::move(*result), {});

  peer.authenticating = true;
  handshakes.begin(*result, options.sasl.learner(peer.addresses.at(0).host), {}, options.handshake_timeout,
                   [this, id, stream = *result](Fallible<std::string> remainder) {
                     const auto it = peers.find(id);
                     if (it == peers.end()) return stream->close();  // removed from the configuration
                     Peer& p = it->second;
                     p.authenticating = false;
                     if (remainder) return on_handshake_done(id, stream, std::move(*remainder));
                     if (p.escalate(Problem::kPeerRejected)) {
                       logger().warn("Cannot authenticate to {} at election address {}: {}", id, p.address_text,
                                     remainder.error().text());
                     }
                     retry_later(p);
                     handler.on_peer_unreachable(id);
                   });
}

void QuorumCnx::Impl::on_handshake_done(ServerId id, std::shared_ptr<Stream> stream, std::string remainder) {
  Peer& peer = peers.at(id);
  if (id > options.self) {
    // This connection only prompts the peer, which has the larger ID, to connect to us.
    stream->start([](Bytes) {}, [](Error) {});
    stream->close_after_send();
    retry_later(peer);
    return;
  }
  adopt(peer, std::move(stream), std::move(remainder));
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
  peer.retry_after = kRedialBackoff.next(peer.retry_after);
}

void QuorumCnx::Impl::adopt(Peer& peer, std::shared_ptr<Stream> stream, std::string remainder) {
  if (peer.stream) peer.stream->close();
  reactor.cancel(std::exchange(peer.retry, 0));
  peer.retry_after = kRedialBackoff.initial;
  peer.stream = std::move(stream);
  peer.in = std::move(remainder);
  peer.received_data = false;

  const ServerId id = peer.id;
  Stream* raw = peer.stream.get();
  // Without this limit, TCP would keep retransmitting through a network partition at intervals of up to two minutes,
  // which delays recovery after the partition heals.
  raw->set_unacknowledged_timeout(options.stagger > Duration{} ? options.stagger : options.connect_timeout);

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
  // A write can fail before the peer's TLS alert has been read. The alert of a later attempt is then still logged.
  const Problem closed = peer.received_data ? Problem::kPeerUnreachable : Problem::kPeerRejected;
  if (peer.escalate(why.code == kTlsRejected ? Problem::kTlsFailed : closed)) {
    std::string reason = stream_error_text(why);
    if (why.code == Errc::kDisconnected && !peer.received_data) {
      reason = "the peer closed the connection without sending data; see its log for the reason";
    }
    logger().warn("Connection broken for id {} at {}: {}", id, peer.address_text, reason);
  }
  peer.stream.reset();
  peer.in.clear();
  forget(id, false);
  handler.on_peer_unreachable(id);
}

void QuorumCnx::Impl::bytes(Peer& peer, Bytes b) {
  peer.in.append(as_text(b));
  // A TLS port responds to plaintext with an alert (see TlsHandshakes::detect).
  if (!peer.received_data && !peer.stream->tls() && peer.in.starts_with("\x15\x03")) {
    const auto stream = peer.stream;
    stream->close();
    return lost(peer.id, stream.get(), {kTlsRejected, "the peer responded with a TLS alert; check sslQuorum"});
  }
  parse(peer.id);
}

void QuorumCnx::Impl::parse(ServerId id) {
  Peer& peer = peers.at(id);
  peer.received_data = true;
  if (std::exchange(peer.problem, Problem::kNone) != Problem::kNone)
    logger().info("Connected to server {} at {}", peer.id, peer.address_text);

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
      logger().warn("Ignoring a notification from server {}: {} ({})", id, notification.error().what,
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
  std::vector<HostPort> addresses;
  for (const auto& a : own.addresses) addresses.push_back(a.election);
  return listeners.listen_with_retries(std::move(addresses), options.listen_on_all_ips, options.bind_attempts,
                                       [this](const Error& why) { handler.on_election_port_lost(why); });
}

// Removes a non-member in a later event, outside its stream's callback. A peer that is connected or connecting is
// removed only if `connected` is set.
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
      for (const auto& a : server.addresses) {
        pin_address(a.election.host);
        prefetch_address(a.election.host);
      }

      if (id == options.self || server.addresses.empty()) continue;
      Peer& p = peers[id];
      p.id = id;
      if (!std::exchange(p.member, true)) {
        p.addresses.clear();
        p.address_text = server.addresses[0].election.text();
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

Status QuorumCnx::listen() {
  // The server is starting and has no sessions yet, so it can wait for DNS. The bind reports a failure.
  if (!impl_->options.listen_on_all_ips) {
    for (const auto& a : impl_->own.addresses) [[maybe_unused]]
      const auto found = resolve_own_name(a.election.host, 0);
  }
  return impl_->listen();
}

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
