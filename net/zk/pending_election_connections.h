// PendingElectionConnections holds the accepted connections on the election port until their server ID is known. It
// runs the TLS handshake, reads the initial message and, if configured, runs SASL authentication. Rejected connections
// are logged. Use it only on the reactor's thread.
// Source: QuorumCnxManager.receiveConnection @ 3.8.0.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "core/base/lifetime.h"
#include "core/zk_election/notification.h"
#include "net/zk/quorum_cnx.h"

namespace kz::net {

class PendingElectionConnections {
 public:
  // `remainder` holds the bytes that were already read after the initial message and authentication.
  using OnIdentified = std::function<void(const std::string& ip, const election::InitialMessage& initial_message,
                                          std::shared_ptr<Stream> stream, std::string remainder)>;
  // `options` must outlive this object.
  PendingElectionConnections(Reactor& reactor, const QuorumCnxOptions& options, OnIdentified on_identified);
  ~PendingElectionConnections();
  void accept(int fd, const Address& from) { acceptor_.accept(fd, from); }

 private:
  struct PendingConnection {
    std::shared_ptr<Stream> stream;
    std::string in;
    TimerId timer = 0;
    std::string ip;
  };

  void accepted(std::shared_ptr<Stream> stream, const std::string& ip);
  void bytes(uint64_t key, Bytes bytes);

  Reactor& reactor_;
  const QuorumCnxOptions& options_;
  OnIdentified on_identified_;
  std::map<uint64_t, PendingConnection> pending_;
  uint64_t next_ = 1;
  std::set<std::string> tls_mismatch_logged_;  // addresses that have attempted TLS on this plaintext port
  SaslHandshakes handshakes_;
  QuorumAcceptor acceptor_;
  Lifetime lifetime_;  // a stream may report its close after this object is destroyed
};

}  // namespace kz::net
