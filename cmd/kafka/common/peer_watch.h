// PeerWatch: says why no broker answers. Apache's clients go on trying for a minute and more, and so do ours; a hint
// tells at once that nobody listens there, or that something else than a broker does; or that the topic is missing.
// Owner: the client's executor; made and destroyed there, before the client. Not thread-safe.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/client/kafka_client.h"
#include "core/client/peer_probe.h"

namespace kz::cmd {

// Why a tool may as well end: something else answers at every address that was given, or the brokers do not let it in.
struct PeerProblem {
  client::PeerKind kind = client::PeerKind::kUnknown;
  std::string hint;                        // what it is and what to try
  std::optional<client::Rejection> rejection;  // instead of both
};
void tell(const PeerProblem& problem);  // on standard error
using WrongPeer = std::function<void(PeerProblem)>;

class PeerWatch {
 public:
  PeerWatch(client::KafkaClient& client, Connector& connector, WrongPeer wrong_peer);
  ~PeerWatch();
  PeerWatch(const PeerWatch&) = delete;
  PeerWatch& operator=(const PeerWatch&) = delete;

 private:
  void on_loss(const client::ConnectionLoss& loss);
  void tell_missing_topics();
  void probe(const client::HostPort& address);
  void recognised(client::PeerKind kind, const std::string& address);
  // There is nothing to wait for when something else answers there, too.
  void ask_others(std::vector<client::HostPort> others, PeerProblem problem);

  client::KafkaClient& client_;
  client::PeerProbe probe_;
  client::PeerProbe others_probe_;  // the first may still be at work
  WrongPeer wrong_peer_;
  std::set<std::string> rejected_;  // bootstrap addresses where nobody listens
  bool reached_ = false;           // somebody took a connection
  bool told_ = false;
  TimerId patience_ = 0;
};

}  // namespace kz::cmd
