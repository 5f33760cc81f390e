#include "cmd/kafka/common/peer_watch.h"

#include <utility>

#include "cmd/cli/command.h"
#include "cmd/kafka/common/client_config.h"
#include "core/client/peer_hint.h"

namespace kz::cmd {
namespace {

// How long a peer may take a connection and say nothing, as HTTP servers do, before it is asked what it is.
constexpr Duration kPeerPatience = ms(1000);

}  // namespace

void tell(const PeerProblem& problem) {
  if (problem.rejection) {
    report_trace({problem.rejection->exception, problem.rejection->message, {}, {}});
  } else {
    hint(problem.hint);
  }
}

PeerWatch::PeerWatch(client::KafkaClient& client, Connector& connector, WrongPeer wrong_peer)
    : client_(client),
      probe_(connector, client.executor()),
      others_probe_(connector, client.executor()),
      wrong_peer_(std::move(wrong_peer)) {
  client.set_loss_listener([this](const client::ConnectionLoss& loss) { on_loss(loss); });
  patience_ = client.executor().after(kPeerPatience, [this] {
    patience_ = 0;
    const auto& connections = client_.connections();
    if (!connections.any_ready() && connections.any_open()) probe(client_.config().bootstrap[0]);
    tell_missing_topics();
  });
}

PeerWatch::~PeerWatch() {
  client_.executor().cancel(patience_);
  client_.set_loss_listener(nullptr);
}

void PeerWatch::on_loss(const client::ConnectionLoss& loss) {
  using Stage = client::ConnectionLoss::Stage;
  if (loss.rejection) {
    if (!std::exchange(told_, true)) wrong_peer_({client::PeerKind::kUnknown, {}, loss.rejection});
    return;
  }
  // Versions are told to everybody; whoever does not log in hears nothing more.
  if (loss.stage == Stage::kReady && !client_.has_metadata() && !client_.config().login &&
      !std::exchange(told_, true)) {
    hint(loss.address.text() +
         " ends the connection at the first request: its listener may want a login; see "
         "security.protocol=SASL_PLAINTEXT or SASL_SSL and sasl.jaas.config");
  }
  const client::PeerKind kind = client::identify_peer(loss.first_bytes);
  if (kind != client::PeerKind::kUnknown) return recognised(kind, loss.address.text());
  reached_ = reached_ || loss.stage != Stage::kConnecting;
  if (loss.stage == Stage::kSetUp && loss.why.code == Errc::kDisconnected) return probe(loss.address);
  if (reached_ || loss.why.code != Errc::kRefused || !rejected_.insert(loss.address.text()).second) return;
  if (rejected_.size() < client_.config().bootstrap.size()) return;
  std::string addresses;
  for (const std::string& address : rejected_) addresses += (addresses.empty() ? "" : ", ") + address;
  hint("nobody listens at " + addresses + ": is the broker running, and is this its address? Still trying");
}

// Brokers with auto.create.topics.enable=false leave producers and consumers waiting.
void PeerWatch::tell_missing_topics() {
  if (!client_.config().warn_bootstrap) return;  // an admin client may just have asked whether there is one
  for (const auto& [name, topic] : client_.cluster().topics) {
    if (topic.error != kafka::ErrorCode::kUnknownTopicOrPartition) continue;
    hint("topic " + name + " does not exist: `kz topics --create --topic " + name + "` makes it");
  }
}

void PeerWatch::probe(const client::HostPort& address) {
  if (told_) return;
  probe_.ask(address.host, address.port,
             [this, text = address.text()](client::PeerKind kind) { recognised(kind, text); });
}

void PeerWatch::recognised(client::PeerKind kind, const std::string& address) {
  if (kind == client::PeerKind::kNoListener) return;  // a broker that went down while it was asked
  if (std::exchange(told_, true)) return;
  PeerProblem problem{kind, client::peer_hint(kind, address, "Kafka"), {}};
  if (problem.hint.empty()) {
    return hint(address + " does not answer as a broker: it may be an SSL listener or another service");
  }
  std::vector<client::HostPort> others = client_.config().bootstrap;
  std::erase_if(others, [&](const client::HostPort& other) { return other.text() == address; });
  ask_others(std::move(others), std::move(problem));
}

void PeerWatch::ask_others(std::vector<client::HostPort> others, PeerProblem problem) {
  if (others.empty()) return wrong_peer_(std::move(problem));
  const client::HostPort next = others.back();
  others.pop_back();
  others_probe_.ask(next.host, next.port,
                    [this, others = std::move(others), problem = std::move(problem)](client::PeerKind kind) {
                      const bool hopeless = kind != client::PeerKind::kUnknown && kind != client::PeerKind::kNoListener;
                      hopeless ? ask_others(others, problem) : hint(problem.hint);
                    });
}

}  // namespace kz::cmd
