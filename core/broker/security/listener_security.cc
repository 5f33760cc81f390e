#include "core/broker/security/listener_security.h"

#include <algorithm>

#include "core/sasl/builtin_classes.h"
#include "core/sasl/scram.h"
#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::broker {

namespace {

constexpr const char* kJaasKey = "sasl.jaas.config";
constexpr std::string_view kSupportedMechanisms = "PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER, GSSAPI";

bool uses_tls(const Endpoint& endpoint) { return endpoint.security_protocol.ends_with("SSL"); }
bool uses_sasl(const Endpoint& endpoint) { return endpoint.security_protocol.starts_with("SASL"); }

bool is_supported_mechanism(const std::string& name) {
  return name == kPlain || name == kOauthBearer || name == sasl::kGssapi || sasl::scram_mechanism(name).has_value();
}

// Rejects a custom Java authentication plugin. `mechanism` is a key prefix such as "plain.", or empty.
Fallible<void> check_plugins(const BrokerConfigs& configs, const Endpoint& endpoint,
                             const std::string& mechanism = {}) {
  for (const char* name : sasl::kPluginClassKeys) {
    const std::string key = mechanism + name;
    if (endpoint.security_protocol == "PLAINTEXT" && key != "principal.builder.class") continue;
    const auto value = configs.listener_value(endpoint.listener, key);
    if (!value || value->empty() || sasl::is_builtin_class(name, *value)) continue;
    return failure(key + "=" + *value + ": Java classes cannot be loaded by kz", "remove the key to run without it");
  }
  return {};
}

// listener.name.LISTENER.oauthbearer.KEY overrides the listener-level and broker-level keys.
std::optional<std::string> token_setting(const BrokerConfigs& configs, const Endpoint& endpoint, const char* key) {
  auto own = configs.value("listener.name." + lower(endpoint.listener) + ".oauthbearer." + key);
  return own ? own : configs.listener_value(endpoint.listener, key);
}

std::string missing_kerberos_module(const Endpoint& endpoint, const char* key) {
  return "listener " + endpoint.listener + ": GSSAPI, the default of " + key +
         ", needs Krb5LoginModule in the JAAS file's KafkaServer section or in listener.name." +
         lower(endpoint.listener) + ".gssapi.sasl.jaas.config; without Kerberos, set " + key +
         " to PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER";
}

Fallible<ListenerSecurity::Kerberos> listener_kerberos(const BrokerConfigs& configs, const Endpoint& endpoint,
                                                       const zk::JaasEntry& module) {
  if (module.module != sasl::kKerberosLoginModule)
    return failure(missing_kerberos_module(endpoint, "sasl.enabled.mechanisms"));
  KZ_TRY(auto login, with_context(sasl::kerberos_login(module.options), "listener " + endpoint.listener));
  const char* const key = "sasl.kerberos.principal.to.local.rules";
  auto rules =
      sasl::KerberosRules::parse(comma_list(configs.listener_value(endpoint.listener, key).value_or("DEFAULT")));
  if (!rules) return failure(std::string(key), rules.error());
  return ListenerSecurity::Kerberos{std::move(login), std::move(*rules)};
}

// Reads how the listener validates OAUTHBEARER tokens: where the issuer's public keys are, how often they are fetched,
// and which claims a token needs.
Fallible<TokenIssuer> token_issuer(const BrokerConfigs& configs, const Endpoint& endpoint) {
  const auto text = [&](const char* key, const char* fallback) {
    return token_setting(configs, endpoint, key).value_or(fallback);
  };
  const auto number = [&](const char* key, int64_t fallback) {
    return std::clamp<int64_t>(leading_integer<int64_t>(text(key, "")).value_or(fallback), 1, int64_t{1} << 40);
  };

  TokenIssuer out;
  out.keys_url = text("sasl.oauthbearer.jwks.endpoint.url", "");
  const std::string key = "sasl.oauthbearer.jwks.endpoint.url";
  if (out.keys_url.empty()) {
    return failure("listener " + endpoint.listener + " offers OAUTHBEARER: set " + key +
                   " to the token issuer's public keys, as file:///... or https://... (for "
                   "unsecured tokens in development, give the login module unsecuredLoginStringClaim_sub)");
  }
  const bool known_scheme =
      out.keys_url.starts_with("file:") || out.keys_url.starts_with("http:") || out.keys_url.starts_with("https:");
  if (!known_scheme) return failure(key + "=" + out.keys_url + ": the URL must begin with file:, http: or https:");

  out.refresh_ms = number("sasl.oauthbearer.jwks.endpoint.refresh.ms", 3'600'000);
  out.retry_ms = number("sasl.oauthbearer.jwks.endpoint.retry.backoff.ms", 100);
  out.retry_max_ms = number("sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms", 10'000);
  // An empty issuer accepts any `iss` claim, but an empty audience list rejects every token that has an `aud` claim.
  out.rules.issuer = text("sasl.oauthbearer.expected.issuer", "");
  out.rules.audiences = comma_list(text("sasl.oauthbearer.expected.audience", ""));
  out.rules.clock_skew_ms =
      int64_t{1000} * leading_integer<int32_t>(text("sasl.oauthbearer.clock.skew.seconds", "30")).value_or(0);
  out.rules.subject_claim = text("sasl.oauthbearer.sub.claim.name", "sub");
  out.rules.scope_claim = text("sasl.oauthbearer.scope.claim.name", "scope");
  return out;
}

TokenRenewal token_renewal(const BrokerConfigs& configs, const Endpoint& endpoint) {
  const auto number = [&](const char* key, double low, double high) {
    auto value = parse_java_double(token_setting(configs, endpoint, key).value_or(""));
    if (!value) value = parse_double(config::find_broker_key(key)->default_value);
    return std::min(high, std::max(low, value.value_or(low)));  // unlike std::clamp, also handles NaN
  };
  return {number("sasl.login.refresh.window.factor", 0.5, 1),  // Kafka's range
          static_cast<int64_t>(number("sasl.login.retry.backoff.ms", 1, INT32_MAX)),
          static_cast<int64_t>(number("sasl.login.retry.backoff.max.ms", 1, INT32_MAX))};
}

std::string unknown_module(const std::string& place, const zk::JaasEntry& entry) {
  return place + ": the login module " + entry.module + " is not built in, and Java classes cannot be loaded by kz";
}

bool has_own_login(const zk::JaasEntry& entry) {
  return entry.options.contains("username") && entry.options.contains("password");
}

// Finds a mechanism's login module in sasl.jaas.config, or else in the JAAS file's <listener>.KafkaServer or
// KafkaServer section.
Fallible<zk::JaasEntry> login_module(const BrokerConfigs& configs, const zk::JaasFile& jaas, const Endpoint& endpoint,
                                     const std::string& mechanism) {
  const std::string listener = lower(endpoint.listener);
  const std::string key = lower(mechanism) + "." + kJaasKey;
  const std::string name = "listener.name." + listener + "." + key;
  const std::string_view wanted = mechanism == kPlain          ? zk::kPlainLoginModule
                                  : mechanism == kOauthBearer  ? zk::kOauthLoginModule
                                  : mechanism == sasl::kGssapi ? sasl::kKerberosLoginModule
                                                               : zk::kScramLoginModule;

  std::optional<zk::JaasEntry> found;
  auto section = jaas.find(listener + ".KafkaServer");
  if (section == jaas.end()) section = jaas.find("KafkaServer");
  if (const auto text = configs.listener_value(endpoint.listener, key)) {
    KZ_TRY(auto entry, with_context(zk::parse_jaas_config(*text), name));
    if (!entry.is_built_in()) return failure(unknown_module(name, entry));
    // PLAIN users are read only from PlainLoginModule.
    if (mechanism != kPlain || entry.module == wanted) found = std::move(entry);
  } else if (section != jaas.end()) {
    // A section may hold modules for each mechanism. Of two options with one name, the first applies.
    const zk::JaasEntry* custom = nullptr;
    for (const zk::JaasEntry& entry : section->second) {
      if (!entry.is_built_in()) custom = &entry;
      if (entry.module != wanted) continue;
      if (!found) found = entry;
      found->options.insert(entry.options.begin(), entry.options.end());
    }
    // Without a built-in module, the custom one may be what authenticates this mechanism's clients.
    if (!found && custom) return failure(unknown_module("JAAS section " + section->first, *custom));

    // In Apache, all modules of a section log in to one subject, so any of them can supply the broker's own password.
    const bool uses_password = mechanism != kOauthBearer && mechanism != sasl::kGssapi;
    for (const zk::JaasEntry& entry : section->second) {
      if (!uses_password || !entry.is_password_module() || !has_own_login(entry)) continue;
      if (!found) found.emplace();
      if (has_own_login(*found)) break;
      for (const char* option : {"username", "password"}) found->options[option] = entry.options.at(option);
    }
  }

  // SCRAM users are stored in ZooKeeper. Without a module, PLAIN has no users and rejects every client.
  return found.value_or(zk::JaasEntry{});
}

// Apache Kafka accepts unsecured tokens unless a validator class is configured. kz requires an opt-in: either the
// unsecured validator class, or unsecured login options without a JWKS URL.
bool wants_unsecured_tokens(const BrokerConfigs& configs, const Endpoint& endpoint, const zk::JaasEntry& login) {
  const std::string validator = token_setting(configs, endpoint, "sasl.server.callback.handler.class").value_or("");
  if (!validator.empty()) return validator.ends_with(".OAuthBearerUnsecuredValidatorCallbackHandler");
  return sasl::has_unsecured_options(login.options) &&
         token_setting(configs, endpoint, "sasl.oauthbearer.jwks.endpoint.url").value_or("").empty();
}

}  // namespace

const ListenerSecurity::Mechanism* ListenerSecurity::mechanism(std::string_view name) const {
  const auto it = std::ranges::find(mechanisms, name, &Mechanism::name);
  return it == mechanisms.end() ? nullptr : &*it;
}

Fallible<ListenerSecurity> listener_security(const BrokerConfigs& configs, const zk::JaasFile& jaas,
                                             const Endpoint& endpoint) {
  ListenerSecurity out;
  out.tls = uses_tls(endpoint);
  out.sasl = uses_sasl(endpoint);
  KZ_RETURN_IF_ERROR(check_plugins(configs, endpoint));
  if (endpoint.security_protocol == "PLAINTEXT") return out;

  const auto config = configs.current();
  out.failure_delay_ms = config->connection_failed_authentication_delay_ms;
  out.login_bytes_max = configs.listener_limit(endpoint.listener, "sasl.server.max.receive.size")
                            .value_or(config->sasl_server_max_receive_size);
  if (!out.sasl) {
    const auto rules = configs.listener_value(endpoint.listener, "ssl.principal.mapping.rules");
    KZ_TRY(out.mapper, PrincipalMapper::parse(rules.value_or("DEFAULT")));
    return out;
  }

  const auto enabled = configs.listener_value(endpoint.listener, "sasl.enabled.mechanisms").value_or("GSSAPI");
  const std::vector<std::string> names = comma_list(enabled);
  if (names.empty()) return failure("listener " + endpoint.listener + ": sasl.enabled.mechanisms is empty");
  // Without a Kerberos module, Apache still starts if there is a KafkaServer section and a service name, and then fails
  // every Kerberos login. kz starts too in that case, or if other mechanisms are enabled, but does not offer GSSAPI.
  const bool may_lack_kerberos =
      (jaas.contains("KafkaServer") || jaas.contains(lower(endpoint.listener) + ".KafkaServer")) &&
      (names.size() > 1 || configs.listener_value(endpoint.listener, "sasl.kerberos.service.name"));

  for (std::string name : names) {
    if (!is_supported_mechanism(name)) {
      return failure("listener " + endpoint.listener + ": sasl.enabled.mechanisms=" + enabled + ": " + name +
                     " is not supported (allowed: " + std::string(kSupportedMechanisms) + ")");
    }
    const std::string prefix = lower(name) + ".";
    KZ_RETURN_IF_ERROR(check_plugins(configs, endpoint, prefix));
    KZ_TRY(auto login, login_module(configs, jaas, endpoint, name));
    if (name == kOauthBearer && wants_unsecured_tokens(configs, endpoint, login)) {
      KZ_TRY(out.unsecured_tokens, sasl::unsecured_token_rules(login.options));
    } else if (name == kOauthBearer) {
      KZ_TRY(out.issuer, token_issuer(configs, endpoint));
      out.issuer->options = login.options;
    } else if (name == sasl::kGssapi) {
      if (may_lack_kerberos && login.module != sasl::kKerberosLoginModule) continue;
      KZ_TRY(out.kerberos, listener_kerberos(configs, endpoint, login));
    }

    const auto lifetime = configs.listener_value(endpoint.listener, prefix + "connections.max.reauth.ms");
    const auto of_all = configs.listener_value(endpoint.listener, "connections.max.reauth.ms");
    const std::string reauth = lifetime ? *lifetime : of_all.value_or("0");
    out.mechanisms.push_back({std::move(name), std::move(login), leading_integer<int64_t>(reauth).value_or(0)});
  }
  return out;
}

Fallible<std::optional<tls::Settings>> listener_tls(const BrokerConfigs& configs, const Endpoint& endpoint) {
  if (!uses_tls(endpoint)) return std::nullopt;
  const std::string prefix = "listener.name." + lower(endpoint.listener) + ".";
  auto settings = tls::read_kafka_settings("", [&](const std::string& key) -> std::optional<std::string> {
    // With SASL, the certificate does not determine the principal, so only the listener-prefixed key enables client
    // certificates.
    if (key == "ssl.client.auth" && uses_sasl(endpoint)) return configs.value(prefix + key);
    return configs.listener_value(endpoint.listener, key);
  });
  if (!settings) return failure("listener " + endpoint.listener, settings.error());
  if (!settings->key_store.given()) {
    return failure("listener " + endpoint.listener + " needs a key and its certificate: set ssl.keystore.location");
  }
  return std::move(*settings);
}

Fallible<void> check_listener_security(const BrokerConfigs& configs, const zk::JaasFile& jaas) {
  for (const Endpoint& endpoint : configs.current()->bind_endpoints) {
    KZ_RETURN_IF_ERROR(listener_security(configs, jaas, endpoint));
    KZ_RETURN_IF_ERROR(listener_tls(configs, endpoint));
  }
  return {};
}

Fallible<PeerLogin> peer_login(const BrokerConfigs& configs, const zk::JaasFile& jaas, const std::string& listener) {
  const auto config = configs.current();
  const auto endpoint = std::ranges::find(config->advertised, listener, &Endpoint::listener);
  PeerLogin out;
  // An empty result means neither TLS nor SASL. A broker never gets it here, because KafkaConfig rejects an
  // inter-broker or control plane listener that is not advertised.
  if (endpoint == config->advertised.end()) return out;
  KZ_TRY(out.tls, listener_tls(configs, *endpoint));
  if (!uses_sasl(*endpoint)) return out;

  out.mechanism = configs.listener_value(endpoint->listener, "sasl.mechanism.inter.broker.protocol").value_or("GSSAPI");
  const std::string key = "sasl.mechanism.inter.broker.protocol=" + out.mechanism;
  if (!is_supported_mechanism(out.mechanism)) {
    return failure(key + ": the mechanism is not supported (allowed: " + std::string(kSupportedMechanisms) + ")");
  }

  KZ_TRY(out.login, login_module(configs, jaas, *endpoint, out.mechanism));
  if (out.mechanism == sasl::kGssapi) {
    if (out.login.module != sasl::kKerberosLoginModule)
      return failure(missing_kerberos_module(*endpoint, "sasl.mechanism.inter.broker.protocol"));
    const auto service = configs.listener_value(endpoint->listener, "sasl.kerberos.service.name");
    KZ_TRY(out.kerberos, sasl::kafka_kerberos_client(out.login.options, service.value_or("")));
    return out;
  }

  if (out.mechanism == kOauthBearer) {
    const char* const url = "sasl.oauthbearer.token.endpoint.url";
    out.token_url = token_setting(configs, *endpoint, url).value_or("");
    out.renewal = token_renewal(configs, *endpoint);
    if (!out.token_url.empty()) return out;
    if (sasl::has_unsecured_options(out.login.options)) {
      // The token is made only to validate the options, so its time does not matter.
      KZ_RETURN_IF_ERROR(sasl::make_unsecured_token(out.login.options, 0));
      return out;
    }
    return failure(key + ": set " + url +
                   " to a file with this broker's token (file:///...) or to the provider's address");
  }

  if (!has_own_login(out.login)) {
    return failure(key + ": listener " + endpoint->listener +
                   " has no username and password for inter-broker authentication; " +
                   (jaas.empty() && out.login.module.empty()
                        ? "no JAAS file is loaded, so export KAFKA_OPTS=-Djava.security.auth.login.config=FILE"
                        : "add both to its login module, in the JAAS section KafkaServer or in sasl.jaas.config"));
  }
  return out;
}

}  // namespace kz::broker
