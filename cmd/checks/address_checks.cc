// Turns the results of address probes into findings. See addresses.h.
#include <algorithm>

#include "cmd/checks/addresses.h"
#include "core/text/host_port.h"

namespace kz::cmd {
namespace {

std::string port_purpose(uint16_t port) {
  return port == 2181 ? "ZooKeeper" : port == 9092 ? "Kafka" : "Kafka or ZooKeeper";
}

Finding wrong_service_finding(const HostPort& address, const char* service) {
  return Finding::problem("wrong_service", address.text(),
                          {{"service", service}, {"expected", port_purpose(address.port)}});
}

// A host is up if any of its ports accepted or actively refused a connection.
bool host_is_up(const std::vector<ProbedAddress>& probed, const std::string& host) {
  return std::any_of(probed.begin(), probed.end(), [&](const ProbedAddress& a) {
    return a.facts.address.host == host && (a.facts.reached() || a.facts.connect_error == Errc::kRefused);
  });
}

}  // namespace

Finding unreachable_finding(const AddressFacts& facts, const std::string& expected) {
  const char* const cause = facts.connect_error == Errc::kResolve       ? "unresolved"
                            : facts.connect_error == Errc::kRefused     ? "refused"
                            : facts.connect_error == Errc::kUnreachable ? "no_route"
                                                                        : "timeout";
  return Finding::problem("address_unreachable", facts.address.text(),
                          {{"host", facts.address.host},
                           {"port", facts.address.port},
                           {"cause", cause},
                           {"expected", expected},
                           {"other_listeners", facts.other_listeners}});
}

Findings address_findings(const std::vector<ProbedAddress>& probed) {
  Findings out;
  for (const auto& [facts, port_given] : probed) {
    const std::string where = facts.address.text();
    switch (facts.service) {
      case PeerService::kNone: {
        const bool other_port_open = std::any_of(probed.begin(), probed.end(), [&](const ProbedAddress& a) {
          return a.facts.address.host == facts.address.host && a.facts.reached();
        });
        Finding finding = unreachable_finding(facts, port_purpose(facts.address.port));
        if (!port_given && other_port_open && facts.connect_error == Errc::kRefused) finding.level = Level::kNote;
        if (facts.connect_error != Errc::kRefused && facts.connect_error != Errc::kResolve &&
            host_is_up(probed, facts.address.host)) {
          finding.code = "port_blocked";
        }
        // Report an unresolvable name once, not for each port.
        const bool reported = std::ranges::any_of(out, [&](const Finding& f) {
          return f.code == finding.code && f.arguments.at("host") == finding.arguments.at("host");
        });
        if (facts.connect_error != Errc::kResolve || !reported) out.push_back(std::move(finding));
        break;
      }
      case PeerService::kKafka:
        out.push_back(Finding::note("kafka_found", where));
        break;
      case PeerService::kZooKeeper:
        out.push_back(Finding::note("zookeeper_found", where));
        break;
      case PeerService::kZooKeeperNoQuorum:
        out.push_back(Finding::problem("server_without_quorum", where));
        break;
      case PeerService::kUnidentified:
        out.push_back(Finding::problem("service_unidentified", where, {{"host", facts.address.host}}));
        break;
      case PeerService::kTls:
        out.push_back(Finding::problem("port_uses_tls", where, {{"port", facts.address.port}}));
        break;
      case PeerService::kHttp:
        out.push_back(wrong_service_finding(facts.address, "HTTP"));
        break;
      case PeerService::kSsh:
        out.push_back(wrong_service_finding(facts.address, "SSH"));
        break;
    }
  }
  return out;
}

}  // namespace kz::cmd
