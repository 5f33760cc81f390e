// The pure part of addresses.h.
#include <algorithm>

#include "cmd/doctor/addresses.h"
#include "cmd/process/four_letter_client.h"
#include "core/client/peer_hint.h"

namespace kz::cmd {
namespace {

client::PeerKind kind_of_peer(Answer answer) {
  switch (answer) {
    case Answer::kTls:
      return client::PeerKind::kTls;
    case Answer::kHttp:
      return client::PeerKind::kHttp;
    case Answer::kSsh:
      return client::PeerKind::kSsh;
    default:
      return client::PeerKind::kUnknown;
  }
}

std::string port_purpose(uint16_t port) {
  return port == 2181 ? "ZooKeeper" : port == 9092 ? "Kafka" : "a server of Kafka or ZooKeeper";
}

// Whether something of this host answers or refuses: then it is up, and the network leads there.
bool host_is_up(const std::vector<AskedAddress>& asked, const std::string& host) {
  return std::any_of(asked.begin(), asked.end(), [&](const AskedAddress& a) {
    return a.facts.address.host == host && (a.facts.reached() || a.facts.why == Errc::kRefused);
  });
}

}  // namespace

Finding unreachable_finding(const AddressFacts& facts, const std::string& expected) {
  const std::string& host = facts.address.host;
  const std::string port = std::to_string(facts.address.port);
  const std::string open_port = "on " + host +
                                " `systemctl stop firewalld`, or `firewall-cmd --permanent --add-port=" + port +
                                "/tcp && firewall-cmd --reload`";
  Finding out{Level::kProblem, facts.address.text(), {}, {}};
  switch (facts.why) {
    case Errc::kResolve:
      out.what = "the name " + host + " does not resolve on this machine";
      out.remedy = "check its spelling, or add it to DNS or /etc/hosts here";
      break;
    case Errc::kRefused:
      out.what = "the host is up, and nobody listens on port " + port;
      out.remedy =
          "start " + expected + " there; if it runs, `ss -ltn` on " + host + " shows at which address it listens";
      break;
    case Errc::kUnreachable:
      out.what = "no route to host: a firewall on " + host + " turns connections away, or the host is off";
      out.remedy = open_port;
      break;
    default:
      out.what = "no answer at all: a firewall drops connections to port " + port + ", or the host is off";
      out.remedy = "`ping " + host + "` shows whether it is up; then " + open_port;
  }
  return out;
}

Finding no_quorum_finding(const std::string& where) {
  return {Level::kProblem, where, "this ZooKeeper server has no quorum and serves no clients",
          std::string(kNoQuorumAdvice)};
}

Findings address_findings(const std::vector<AskedAddress>& asked) {
  Findings out;
  for (const auto& [facts, port_given] : asked) {
    const std::string where = facts.address.text();
    switch (facts.answer) {
      case Answer::kNone: {
        const bool elsewhere = std::any_of(asked.begin(), asked.end(), [&](const AskedAddress& a) {
          return a.facts.address.host == facts.address.host && a.facts.reached();
        });
        Finding finding = unreachable_finding(facts, port_purpose(facts.address.port));
        if (!port_given && elsewhere && facts.why == Errc::kRefused) finding.level = Level::kNote;
        if (facts.why != Errc::kRefused && facts.why != Errc::kResolve && host_is_up(asked, facts.address.host)) {
          finding.what = "a firewall keeps port " + std::to_string(facts.address.port) + " closed: the host is up";
        }
        // A name that does not resolve is told once.
        const bool told = std::any_of(out.begin(), out.end(), [&](const Finding& f) { return f.what == finding.what; });
        if (facts.why != Errc::kResolve || !told) out.push_back(std::move(finding));
        break;
      }
      case Answer::kKafka:
        out.push_back({Level::kNote, where, "a Kafka broker answers", {}});
        break;
      case Answer::kZooKeeper:
        out.push_back(
            {Level::kNote, where, "a ZooKeeper server answers: clients of Kafka take a broker's address instead", {}});
        break;
      case Answer::kZooKeeperNoQuorum:
        out.push_back(no_quorum_finding(where));
        break;
      case Answer::kSilent:
        out.push_back({Level::kProblem, where,
                       "somebody takes connections there, and answers neither as Kafka nor as ZooKeeper",
                       "`ss -ltnp` on " + facts.address.host +
                           " shows who; a SASL listener needs a client with security.protocol=SASL_PLAINTEXT"});
        break;
      default: {
        std::string hint = client::peer_hint(kind_of_peer(facts.answer), where, port_purpose(facts.address.port));
        if (hint.starts_with(where + " ")) hint.erase(0, where.size() + 1);
        const size_t colon = hint.find(": ");
        out.push_back({Level::kProblem, where, hint.substr(0, colon), hint.substr(std::min(colon + 2, hint.size()))});
      }
    }
  }
  return out;
}

}  // namespace kz::cmd
