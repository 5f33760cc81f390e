#include "net/zk/pending_election_connections.h"

#include "core/base/failure.h"
#include "core/base/log.h"

namespace kz::net {
namespace {

const log::Logger& election_port_log() {
  static const log::Logger l("QuorumCnxManager");
  return l;
}

}  // namespace

PendingElectionConnections::PendingElectionConnections(Reactor& reactor, const QuorumCnxOptions& options,
                                                       OnIdentified on_identified)
    : reactor_(reactor),
      options_(options),
      on_identified_(std::move(on_identified)),
      handshakes_(reactor),
      acceptor_(reactor, options.tls,
                [this](std::shared_ptr<Stream> s, const std::string& ip) { accepted(std::move(s), ip); }) {}

PendingElectionConnections::~PendingElectionConnections() {
  for (auto& [key, g] : pending_) {
    reactor_.cancel(g.timer);
    g.stream->close();
  }
}

void PendingElectionConnections::accepted(std::shared_ptr<Stream> stream, const std::string& ip) {
  const uint64_t key = next_++;
  PendingConnection& g = pending_[key];
  g.ip = ip;
  g.stream = std::move(stream);
  g.stream->keep_alive(options_.keep_alive);
  const auto forget = lifetime_.guard([this, key] { pending_.erase(key); });
  g.timer = reactor_.after(options_.handshake_timeout, forget);
  g.stream->start([this, key](Bytes b) { bytes(key, b); }, [forget](Error) { forget(); });
}

void PendingElectionConnections::bytes(uint64_t key, Bytes bytes) {
  const auto it = pending_.find(key);
  if (it == pending_.end()) return;
  it->second.in.append(as_text(bytes));
  const auto parsed = election::parse_initial_message(as_bytes(it->second.in));
  if (parsed && parsed->consumed == 0) return;

  PendingConnection pending = std::move(it->second);
  pending_.erase(it);
  reactor_.cancel(pending.timer);

  const bool tls = !pending.stream->tls() && begins_tls(as_bytes(pending.in));
  if (!parsed || tls) {
    // Log a TLS mismatch only once per address. The peer keeps retrying, and our setting cannot change at runtime.
    if (!tls || tls_mismatch_logged_.insert(pending.ip).second) {
      election_port_log().warn(
          "Closing a connection from /{} to the election port: {}", pending.ip,
          tls ? kTlsToPlainPort : fmt::format("{} ({})", parsed.error().what, parsed.error().detail));
    }
    // Close in a later event, so that the stream is not destroyed inside its own callback.
    reactor_.post([stream = pending.stream] { stream->close(); });
    return;
  }

  pending.in.erase(0, parsed->consumed);
  if (!options_.sasl.accepting()) {
    return on_identified_(pending.ip, parsed->initial_message, std::move(pending.stream), std::move(pending.in));
  }
  handshakes_.begin(pending.stream, options_.sasl.server(), std::move(pending.in), options_.handshake_timeout,
                    [this, initial_message = parsed->initial_message, stream = pending.stream,
                     ip = pending.ip](Fallible<std::string> remainder) {
                      if (remainder) return on_identified_(ip, initial_message, stream, std::move(*remainder));
                      election_port_log().warn("Rejected server {} at /{} on the election port: {}",
                                               initial_message.sid, ip, remainder.error());
                    });
}

}  // namespace kz::net
