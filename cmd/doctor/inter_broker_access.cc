#include "cmd/doctor/inter_broker_access.h"

#include <algorithm>

#include "core/broker/request/client_session.h"
#include "core/broker/security/authorizer.h"
#include "core/broker/security/listener_security.h"
#include "core/tls/x500_name.h"
#include "net/kerberos/kerberos.h"
#include "net/tls/tls.h"

namespace kz::cmd {
namespace {

broker::AclResource cluster_acl_resource(std::string_view name = kafka::kClusterName) {
  return {kafka::ResourceType::kCluster, kafka::PatternType::kLiteral, std::string(name)};
}

// Returns "" if the principal cannot be derived from the configuration, as with OAUTHBEARER.
std::string inter_broker_principal(const config::BrokerConfigs& configs, const zk::JaasFile& jaas,
                                   const std::string& listener) {
  const auto config = configs.current();
  const auto endpoint = std::ranges::find(config->bind_endpoints, listener, &kafka::Endpoint::listener);
  const auto login = broker::peer_login(configs, jaas, listener);
  if (endpoint == config->bind_endpoints.end() || !login) return {};
  if (login->kerberos) {
    const auto security = broker::listener_security(configs, jaas, *endpoint);
    if (!security || !security->kerberos) return {};
    const std::string realm = net::kerberos_default_realm(), &own = login->kerberos->login.principal;
    const auto name = security->kerberos->rules.short_name(own.contains('@') ? own : own + "@" + realm, realm);
    return name ? "User:" + *name : "";
  }
  if (!login->mechanism.empty()) {
    const auto user = login->login.options.find("username");
    return user == login->login.options.end() ? "" : "User:" + user->second;
  }
  const auto accepting = broker::listener_tls(configs, *endpoint).value_or(std::nullopt);
  if (!login->tls || !accepting || accepting->client_auth == tls::ClientAuth::kNone) return broker::kAnonymous;
  const auto context = net::TlsContext::make(*login->tls, net::TlsSide::kClient);
  const X509* certificate = context ? SSL_CTX_get0_certificate((*context)->get()) : nullptr;
  const auto security = broker::listener_security(configs, jaas, *endpoint);
  if (certificate == nullptr || !security || !security->mapper) return {};
  const auto name = security->mapper->map(tls::x500_name(X509_get_subject_name(certificate)));
  return name ? "User:" + *name : "";
}

// The addresses of the other brokers are unknown, so an ACL for any host is accepted.
bool allows_cluster_action(const broker::Authorizer& authorizer, const std::string& principal,
                           const broker::AclSet& acls) {
  const auto from = [&](std::string_view host) {
    return authorizer.allows({principal, host}, kafka::AclOperation::kClusterAction, kafka::ResourceType::kCluster,
                             kafka::kClusterName, broker::Authorizer::Audit::kFilter);
  };
  return from("*") || std::ranges::any_of(acls, from, &broker::AclEntry::host);
}

}  // namespace

std::expected<broker::AclSet, ToolError> read_cluster_acls(Znodes& root, const std::string& chroot) {
  broker::AclSet out;
  for (const std::string_view name : {kafka::kClusterName, kafka::kAnyResource}) {
    const std::string path = chroot + broker::acl_path(cluster_acl_resource(name));
    KZ_TRY(const std::string json, root.content(path));
    auto acls = broker::decode_acls(json);
    if (!acls) return std::unexpected(ToolError("kafka.common.KafkaException", path + " is corrupt"));
    out.merge(*acls);
  }
  return out;
}

std::optional<InterBrokerAccess> inter_broker_access(const config::BrokerConfigs& configs, const zk::JaasFile& jaas,
                                                     const std::optional<broker::AclSet>& acls) {
  const auto settings = broker::authorizer_config(configs).value_or(std::nullopt);
  if (!settings) return std::nullopt;
  const broker::AclSet known = acls.value_or(broker::AclSet());
  broker::Authorizer authorizer(*settings);
  authorizer.set(cluster_acl_resource(), known);
  const auto config = configs.current();
  InterBrokerAccess out;
  for (const std::string& listener : {config->control_listener, config->inter_broker_listener}) {
    out = {listener, inter_broker_principal(configs, jaas, listener), std::nullopt};
    if (allows_cluster_action(authorizer, out.principal, known)) {
      out.allowed = true;
      continue;
    }
    const bool has_grants = !settings->super_users.empty() || !known.empty();
    if (acls && (!out.principal.empty() || !has_grants)) out.allowed = false;
    break;
  }
  return out;
}

}  // namespace kz::cmd
