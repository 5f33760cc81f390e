#include "cmd/doctor/kerberos_checks.h"

#include <algorithm>
#include <future>

#include "cmd/cli/command.h"
#include "cmd/process/wait_policy.h"
#include "core/broker/security/listener_security.h"
#include "net/kerberos/kerberos.h"

namespace kz::cmd {
namespace {

// Logs in with `client` to the server with the keys of `server`. An empty service name, or an empty or wildcard host,
// stands for the one in the server's principal. Returns whether the login works.
bool check_kerberos_login(const sasl::KerberosLogin& client, sasl::KerberosService service, std::string host,
                          const sasl::KerberosLogin& server, const std::string& where, Findings& out) {
  const auto own = sasl::KerberosName::parse(server.principal);
  if (!own || own->host.empty()) return true;  // such as "*"
  if (service.name.empty()) service.name = own->service;
  if (host.empty() || host == "0.0.0.0" || host == "::") {
    service.host = own->host;
    service.realm = own->realm;
  }
  auto trying = std::async(std::launch::async, [&] { return net::try_kerberos_login(client, service, host, server); });
  if (trying.wait_for(kReportStallAfter) != std::future_status::ready)
    hint("waiting for the KDC in krb5.conf to respond");
  const auto tried = trying.get();
  if (tried) return true;
  out.push_back(error_finding(Level::kProblem, "kerberos_login_fails", where, tried.error()));
  return false;
}

}  // namespace

// Both functions stop at the first failure, because the cause is usually shared, and each attempt may wait for the KDC.
Findings check_broker_kerberos(const config::BrokerConfigs& configs, const zk::JaasFile& jaas,
                               const std::string& file) {
  Findings out;
  const auto config = configs.current();
  for (const kafka::Endpoint& endpoint : config->advertised) {
    const auto security = broker::listener_security(configs, jaas, endpoint);
    if (security && security->sasl && security->mechanisms.empty()) {
      out.push_back(Finding::warning("no_usable_mechanism", file + ", listener " + endpoint.listener));
    }
    if (!security || !security->kerberos) continue;
    const sasl::KerberosLogin& login = security->kerberos->login;
    const auto peer = broker::peer_login(configs, jaas, endpoint.listener);
    const bool has_service = peer && peer->kerberos;
    if (!check_kerberos_login(login, has_service ? peer->kerberos->service : sasl::KerberosService(), endpoint.host,
                              login, file + ", listener " + endpoint.listener, out)) {
      break;
    }
  }
  return out;
}

Findings check_zookeeper_kerberos(const zk::ZooConfig& config, std::optional<ServerId> id, const std::string& file) {
  Findings out;
  const auto& clients = config.sasl_kerberos;
  if (clients && !check_kerberos_login(*clients, {}, "", *clients, file + ", section " + config.sasl_section, out))
    return out;
  const auto& learner = config.quorum_kerberos_learner;
  if (id && learner && config.quorum_kerberos_server && config.quorum_sasl_used_as_learner) {
    check_kerberos_login(learner->login, learner->service, config.quorum.servers.at(*id).addresses.at(0).quorum.host,
                         *config.quorum_kerberos_server, file + ", quorum.auth.kerberos.servicePrincipal", out);
  }
  return out;
}

}  // namespace kz::cmd
