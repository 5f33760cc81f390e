#include "core/zk/config/sasl_config.h"

#include <fmt/format.h>

#include "core/base/result.h"
#include "core/zk/config/jaas.h"

namespace kz::zk {
namespace {

// The provider classes of 3.8 that kz implements, with their schemes.
constexpr std::pair<std::string_view, std::string_view> kProviders[] = {
    {"IPAuthenticationProvider", "ip"},
    {"DigestAuthenticationProvider", "digest"},
    {"SASLAuthenticationProvider", "sasl"},
    {"X509AuthenticationProvider", "x509"},
    {"EnsembleAuthenticationProvider", "ensemble"},
};
constexpr std::string_view kPackage = "org.apache.zookeeper.server.auth.";

// Returns an empty string for an unknown class.
std::string_view scheme_of_provider(const std::string& class_name) {
  for (const auto& [name, scheme] : kProviders) {
    if (class_name == std::string(kPackage) + std::string(name)) return scheme;
  }
  return {};
}

std::unexpected<Failure> missing_section(const std::string& section, const char* why) {
  return failure(fmt::format("No JAAS configuration section named '{}' was found ({})", section, why));
}

Fallible<void> apply_client_section(ZooConfig& c, const JaasFile& file) {
  KZ_TRY(c.sasl_kerberos, jaas_kerberos(file, c.sasl_section));
  if (c.sasl_kerberos) return {};
  KZ_TRY(c.sasl_users, jaas_users(file, c.sasl_section));
  if (!c.sasl_users && c.values.contains("sasl.serverconfig"))
    return missing_section(c.sasl_section, "sasl.serverconfig names it");
  if (c.sasl_users && !c.sasl_super_password.empty() && c.sasl_users->contains("super")) {
    (*c.sasl_users)["super"] = c.sasl_super_password;
  }
  return {};
}

Fallible<void> apply_quorum_sections(ZooConfig& c, const JaasFile& file) {
  for (const std::string& section : {c.quorum_sasl_server_section, c.quorum_sasl_learner_section}) {
    if (!file.contains(section)) return missing_section(section, "quorum.auth.enableSasl is true");
  }
  KZ_TRY(c.quorum_kerberos_server, jaas_kerberos(file, c.quorum_sasl_server_section));
  if (!c.quorum_kerberos_server) {
    KZ_TRY(const auto users, jaas_users(file, c.quorum_sasl_server_section));
    c.quorum_sasl_users = *users;
  }
  KZ_TRY(const auto kerberos, jaas_kerberos(file, c.quorum_sasl_learner_section));
  if (kerberos) {
    c.quorum_kerberos_learner = {*kerberos, {}};
    return {};
  }
  KZ_TRY(const auto login, jaas_login(file, c.quorum_sasl_learner_section));
  c.quorum_sasl_user = login->user;
  c.quorum_sasl_password = login->password;
  return {};
}

}  // namespace

Fallible<void> check_auth_providers(const ZooConfig& c) {
  for (const auto& [key, value] : c.values) {
    if (!key.starts_with("authProvider.") || !scheme_of_provider(value).empty()) continue;
    return failure(
        fmt::format("{}={}: Java classes cannot be loaded by kz", key, value),
        fmt::format(
            "remove the key to run without it (the ip, digest, sasl, x509 and ensemble providers of {}* are built in)",
            kPackage));
  }
  return {};
}

Fallible<void> resolve_auth(ZooConfig& c) {
  c.auth_schemes = {"ip"};
  if (c.digest_scheme_enabled) c.auth_schemes.emplace("digest");
  for (const auto& [key, value] : c.values) {
    if (key == "superUser" || key.starts_with("superUser.")) c.sasl_super_users.insert(value);
    if (!key.starts_with("authProvider.")) continue;
    if (const std::string_view scheme = scheme_of_provider(value); !scheme.empty()) c.auth_schemes.emplace(scheme);
  }
  if (c.secure_client_port.value_or(0) != 0 || c.client_port_unification) {
    // With TLS, the x509 provider is enabled implicitly to identify clients by their certificates.
    const std::string& scheme = c.tls_auth_scheme;
    const auto provider = c.values.find("authProvider." + scheme);
    if (scheme != "x509" &&
        (provider == c.values.end() || !provider->second.ends_with(".X509AuthenticationProvider"))) {
      return failure(fmt::format("No auth provider configured for the SSL authentication scheme '{}' (authProvider.{})",
                                 scheme, scheme));
    }
    c.auth_schemes.emplace("x509");
  }
  if (c.session_require_sasl) {
    c.enforce_auth_enabled = true;
    c.enforce_auth_schemes = {"sasl"};
  }
  if (!c.quorum_sasl_enabled && (c.quorum_sasl_required_of_learners || c.quorum_sasl_used_as_learner)) {
    return failure("quorum.auth.serverRequireSasl and quorum.auth.learnerRequireSasl need quorum.auth.enableSasl=true");
  }
  if (c.quorum_sasl_required_of_learners && !c.quorum_sasl_used_as_learner) {
    return failure("quorum.auth.serverRequireSasl=true needs quorum.auth.learnerRequireSasl=true");
  }
  if (!c.enforce_auth_enabled) return {};
  if (c.enforce_auth_schemes.empty())
    return failure("enforce.auth.enabled is true but enforce.auth.schemes is not set");
  for (const std::string& scheme : c.enforce_auth_schemes) {
    if (!c.auth_schemes.contains(scheme)) {
      return failure(
          fmt::format("Authentication scheme {} is not available (enforced by {}; its authProvider.N is not set)",
                      scheme, c.session_require_sasl ? "sessionRequireClientSASLAuth" : "enforce.auth.schemes"));
    }
  }
  return {};
}

Fallible<void> apply_jaas(ZooConfig& c, std::string_view text, SystemProperties properties) {
  for (const auto& [key, value] : c.values) properties["zookeeper." + key] = value;
  const auto file = parse_jaas(text, properties);
  Fallible<void> applied = file ? apply_client_section(c, *file) : std::unexpected(file.error());
  if (applied && c.quorum_sasl_enabled) applied = apply_quorum_sections(c, *file);
  if (!applied) return failure(c.jaas_file, applied.error());
  if (c.sasl_kerberos) {
    KZ_TRY(c.kerberos_rules,
           with_context(sasl::KerberosRules::parse({c.auth_to_local}), "zookeeper.security.auth_to_local"));
  }
  if (c.quorum_kerberos_learner) {
    KZ_TRY(auto service, sasl::zookeeper_service("quorum.auth.kerberos.servicePrincipal", c.quorum_kerberos_service));
    service.canonical_host = service.host.empty() && c.kerberos_canonical_hosts;
    service.keep_address = true;
    c.quorum_kerberos_learner->service = std::move(service);
  }
  return {};
}

Fallible<std::string> kerberos_acl_id(const ZooConfig& c, const sasl::KerberosPeer& peer) {
  auto id = c.kerberos_rules.short_name(peer.principal, peer.default_realm, true);
  if (!id) return failure(id.error().text(), "see zookeeper.security.auth_to_local");
  if (*id == peer.principal) return id;
  const sasl::KerberosName name = *sasl::KerberosName::parse(peer.principal);
  if (!c.kerberos_remove_host && !name.host.empty()) *id += "/" + name.host;
  if (!c.kerberos_remove_realm) *id += "@" + name.realm;
  return id;
}

}  // namespace kz::zk
