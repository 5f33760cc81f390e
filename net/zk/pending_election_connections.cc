#include "net/zk/pending_election_connections.h"

#include "core/base/log.h"

namespace kz::net {
namespace {

const log::Logger& guests_log() {
  static const log::Logger l("QuorumCnxManager");
  return l;
}

}  // namespace

PendingElectionConnections::PendingElectionConnections(Reactor& reactor, const QuorumCnxOptions& options, Known known)
    : reactor_(reactor),
      options_(options),
      known_(std::move(known)),
      handshakes_(reactor),
      acceptor_(reactor, options.tls,
                [this](std::shared_ptr<Stream> s, const std::string& ip) { accepted(std::move(s), ip); }) {}

PendingElectionConnections::~PendingElectionConnections() {
  for (auto& [key, g] : guests_) {
    reactor_.cancel(g.timer);
    g.stream->close();
  }
}

void PendingElectionConnections::accepted(std::shared_ptr<Stream> stream, const std::string& ip) {
  const uint64_t key = next_++;
  Guest& g = guests_[key];
  g.ip = ip;
  g.stream = std::move(stream);
  g.stream->keep_alive(options_.keep_alive);
  const auto forget = [this, key, alive = std::weak_ptr(alive_)] {
    if (!alive.expired()) guests_.erase(key);
  };
  g.timer = reactor_.after(options_.handshake_timeout, forget);
  g.stream->start([this, key](Bytes b) { bytes(key, b); }, [forget](Error) { forget(); });
}

void PendingElectionConnections::bytes(uint64_t key, Bytes bytes) {
  const auto it = guests_.find(key);
  if (it == guests_.end()) return;
  it->second.in.append(as_text(bytes));
  const auto parsed = election::parse_greeting(as_bytes(it->second.in));
  if (parsed && parsed->consumed == 0) return;
  Guest guest = std::move(it->second);
  guests_.erase(it);
  reactor_.cancel(guest.timer);
  const bool tls = !guest.stream->tls() && begins_tls(as_bytes(guest.in));
  if (!parsed || tls) {
    // Once: it comes again, and what we speak does not change while we run.
    if (!tls || spoke_tls_.insert(guest.ip).second) {
      guests_log().warn("Closing a connection from /{} to the election port: {}", guest.ip,
                        tls ? kTlsToPlainPort : fmt::format("{} ({})", parsed.error().what, parsed.error().detail));
    }
    // Not from inside its own callback's last reference.
    reactor_.post([stream = guest.stream] { stream->close(); });
    return;
  }
  guest.in.erase(0, parsed->consumed);
  if (!options_.sasl.accepting()) {
    return known_(guest.ip, parsed->greeting, std::move(guest.stream), std::move(guest.in));
  }
  handshakes_.begin(guest.stream, options_.sasl.server(), std::move(guest.in), options_.handshake_timeout,
                    [this, greeting = parsed->greeting, stream = guest.stream,
                     ip = guest.ip](std::expected<std::string, std::string> rest) {
                      if (rest) return known_(ip, greeting, stream, std::move(*rest));
                      guests_log().warn("Server {} at /{} is turned away from the election port: {}", greeting.sid, ip,
                                        rest.error());
                    });
}

}  // namespace kz::net
