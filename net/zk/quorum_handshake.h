// Runs the SASL exchange between two ZooKeeper servers (core/zab/quorum_auth.h) on a new connection, before the
// connection is used. Use it only on the reactor's thread.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/base/failure.h"
#include "core/zab/quorum_auth.h"
#include "net/reactor.h"
#include "net/stream.h"

namespace kz::net {

// This server's part in one exchange.
struct QuorumSaslSide {
  zab::QuorumAuth auth;
  // Null for DIGEST-MD5.
  std::function<std::unique_ptr<sasl::GssapiExchange>(Executor&, sasl::GssapiExchange::OnStep)> gssapi{};
};

// The quorum.auth.* settings of a server. There is no exchange unless `enabled` is set.
struct QuorumSasl {
  bool enabled = false;
  bool required = false;    // peers that connect must authenticate (serverRequireSasl)
  bool as_learner = false;  // authenticate when connecting (learnerRequireSasl)
  zk::SaslUsers users;
  std::string user, password;
  std::function<std::string()> nonce;
  // Each of these two, if set, replaces DIGEST-MD5 with GSSAPI on its side.
  sasl::GssapiAcceptor acceptor;
  sasl::GssapiInitiator initiator;
  std::function<std::vector<std::string>()> member_hosts;  // needed with `acceptor`

  bool accepting() const { return enabled; }
  bool connecting() const { return enabled && as_learner; }
  QuorumSaslSide server() const;
  QuorumSaslSide learner(const std::string& peer_host) const;
};

// The SASL exchanges in progress on one port. The destructor closes their connections without calling the callbacks.
class SaslHandshakes {
 public:
  // Receives the bytes that were read after the exchange, or an error message. On an error the stream is closed.
  using Done = std::function<void(Fallible<std::string>)>;
  explicit SaslHandshakes(Reactor& reactor) : reactor_(reactor) {}
  ~SaslHandshakes();
  // Calls `done` once, never from inside this call. `remainder` holds the bytes that were already read from the stream.
  void begin(std::shared_ptr<Stream> stream, QuorumSaslSide side, std::string remainder, Duration limit, Done done);

 private:
  struct Handshake;
  Reactor& reactor_;
  std::map<uint64_t, std::shared_ptr<Handshake>> running_;
  uint64_t next_ = 1;
};

}  // namespace kz::net
