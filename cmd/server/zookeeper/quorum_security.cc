#include "cmd/server/zookeeper/quorum_security.h"

#include <fmt/format.h>

#include "cmd/process/random_bytes.h"
#include "cmd/server/zookeeper/zookeeper_options.h"
#include "core/base/log.h"
#include "net/kerberos/kerberos.h"
#include "net/kerberos/service_name.h"

namespace kz::server {
namespace {

// With kerberos.canonicalizeHostNames, the canonical names of the servers that are known at startup. Blocks.
std::map<std::string, std::string> canonical_member_hosts(const zk::ZooConfig& config) {
  std::map<std::string, std::string> out;
  if (!config.kerberos_canonical_hosts) return out;
  for (const auto& [id, server] : config.quorum.servers) {
    for (const auto& address : server.addresses)
      out[address.quorum.host] = net::canonical_host_name(address.quorum.host);
  }
  return out;
}

}  // namespace

Fallible<net::QuorumSasl> quorum_sasl(const zk::ZooConfig& config,
                                      std::function<std::vector<const zk::QuorumConfig*>()> members) {
  net::QuorumSasl sasl;
  sasl.enabled = config.quorum_sasl_enabled;
  sasl.required = config.quorum_sasl_required_of_learners;
  sasl.as_learner = config.quorum_sasl_used_as_learner;
  sasl.users = config.quorum_sasl_users;
  sasl.user = config.quorum_sasl_user;
  sasl.password = config.quorum_sasl_password;
  sasl.nonce = [] { return zk::sasl_nonce(random_bytes(24)); };

  const auto unusable = [&](const std::string& section, const std::string& why) {
    return failure(fmt::format("{}: section {}: {}", config.jaas_file, section, why));
  };
  if (config.quorum_kerberos_server) {
    auto acceptor = net::kerberos_acceptor(*config.quorum_kerberos_server);
    if (!acceptor) return unusable(config.quorum_sasl_server_section, acceptor.error().text());
    sasl.acceptor = std::move(*acceptor);
    sasl.member_hosts = [members = std::move(members), canonical = canonical_member_hosts(config)] {
      std::vector<std::string> hosts;
      for (const zk::QuorumConfig* quorum : members()) {
        for (const auto& [id, server] : quorum->servers) {
          for (const auto& address : server.addresses) {
            const auto known = canonical.find(address.quorum.host);
            hosts.push_back(known == canonical.end() ? address.quorum.host : known->second);
          }
        }
      }
      return hosts;
    };
  }

  if (const auto& learner = config.quorum_kerberos_learner; learner && sasl.as_learner) {
    if (const auto usable = net::check_kerberos_client(learner->login); !usable)
      return unusable(config.quorum_sasl_learner_section, usable.error().text());
    sasl.initiator = net::kerberos_initiator(*learner);
  }
  return sasl;
}

Fallible<std::shared_ptr<const net::QuorumTls>> quorum_tls(net::Reactor& reactor, const zk::ZooConfig& config) {
  static const log::Logger kLog("QuorumPeer");
  // The Administrator's Guide tells operators to look for these two log lines.
  kLog.info("Using {} quorum communication", config.quorum_tls ? "TLS encrypted" : "insecure (non-TLS)");
  kLog.info("Port unification {}", config.quorum_port_unification ? "enabled" : "disabled");
  if (!config.quorum_tls && !config.quorum_port_unification) return std::make_shared<net::QuorumTls>();
  KZ_TRY(auto settings, tls_settings(config, "ssl.quorum."));
  if (!config.quorum_tls && settings.key_store.location.empty()) {
    kLog.warn(
        "portUnification=true: without ssl.quorum.keyStore.location the quorum and election ports accept only "
        "plaintext connections");
    return std::make_shared<net::QuorumTls>();
  }
  net::QuorumTlsOptions options;
  // A port has no other name with which to compare the certificate of a connecting server. A forged name gains nothing
  // there: the holder of any trusted certificate passes this check from its own host.
  options.reverse_dns_on_accept =
      settings.reverse_dns_lookup || !config.values.contains("ssl.quorum.allowReverseDnsLookup");
  options.settings = std::move(settings);
  options.encrypted = config.quorum_tls;
  options.allow_plaintext = config.quorum_port_unification;
  options.reload = config.quorum_tls_reload;
  return net::QuorumTls::make(reactor, std::move(options));
}

}  // namespace kz::server
