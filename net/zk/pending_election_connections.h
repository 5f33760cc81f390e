// PendingElectionConnections: the connections that come to the election port, until it is known which server each is: TLS, the
// greeting, and the password where one is wanted. Who is turned away is in the log.
// Source: QuorumCnxManager.receiveConnection @ 3.8.0. All on the reactor's thread.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "core/election/notification.h"
#include "net/zk/quorum_cnx.h"

namespace kz::net {

class PendingElectionConnections {
 public:
  // rest: bytes behind the greeting that were read already.
  using Known = std::function<void(const std::string& ip, const election::Greeting& greeting,
                                   std::shared_ptr<Stream> stream, std::string rest)>;
  // options outlive it.
  PendingElectionConnections(Reactor& reactor, const QuorumCnxOptions& options, Known known);
  ~PendingElectionConnections();
  void accept(int fd, const Address& from) { acceptor_.accept(fd, from); }

 private:
  struct Guest {
    std::shared_ptr<Stream> stream;
    std::string in;
    TimerId timer = 0;
    std::string ip;
  };

  void accepted(std::shared_ptr<Stream> stream, const std::string& ip);
  void bytes(uint64_t key, Bytes bytes);

  Reactor& reactor_;
  const QuorumCnxOptions& options_;
  Known known_;
  std::map<uint64_t, Guest> guests_;
  uint64_t next_ = 1;
  std::set<std::string> spoke_tls_;  // addresses that did so to this plain port
  Handshakes handshakes_;
  QuorumAcceptor acceptor_;
  std::shared_ptr<char> alive_ = std::make_shared<char>();  // a stream may report its end behind ours
};

}  // namespace kz::net
