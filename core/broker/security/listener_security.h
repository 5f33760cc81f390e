// Reads the authentication settings of a listener. Keys with the prefix listener.name.<listener>. override the
// broker's.
// Source: ChannelBuilders.java, SaslChannelBuilder.java, JaasContext.java, BrokerSecurityConfigs.java @ 3.4.0; KIP-103,
// KIP-226. The settings are immutable after they are installed.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/failure.h"
#include "core/broker/config_types.h"
#include "core/broker/security/principal_mapper.h"
#include "core/config/dynamic_config.h"
#include "core/kafka/endpoint.h"
#include "core/sasl/jwt.h"
#include "core/sasl/kerberos_rules.h"
#include "core/sasl/unsecured_token.h"
#include "core/tls/settings.h"
#include "core/zk/config/jaas.h"

namespace kz::broker {

inline constexpr const char* kPlain = "PLAIN";
inline constexpr const char* kOauthBearer = "OAUTHBEARER";

// Settings for validating OAuth tokens (KIP-768).
struct TokenIssuer {
  std::string keys_url;  // sasl.oauthbearer.jwks.endpoint.url: file: or http(s):
  int64_t refresh_ms = 3600000;
  int64_t retry_ms = 100, retry_max_ms = 10000;  // initial and maximum exponential backoff after a failed fetch
  sasl::TokenRules rules;
  std::map<std::string, std::string> options;  // login module options; ssl.* applies to the JWKS connection
};

struct ListenerSecurity {
  bool tls = false, sasl = false;
  std::optional<PrincipalMapper> mapper;  // maps certificate names to principals; only for TLS without SASL

  struct Mechanism {
    std::string name;           // "SCRAM-SHA-512"
    zk::JaasEntry login;        // the options of its login module
    int64_t max_reauth_ms = 0;  // connections.max.reauth.ms; 0 disables re-authentication
  };
  std::vector<Mechanism> mechanisms;  // sasl.enabled.mechanisms
  // With OAUTHBEARER, one of these two is set.
  std::optional<TokenIssuer> issuer;
  std::optional<sasl::UnsecuredTokenRules> unsecured_tokens;
  struct Kerberos {
    sasl::KerberosLogin login;
    sasl::KerberosRules rules;        // sasl.kerberos.principal.to.local.rules
    sasl::GssapiAcceptor acceptor{};  // the host sets it before it installs the settings
  };
  std::optional<Kerberos> kerberos;  // set with GSSAPI
  int32_t failure_delay_ms = 100;    // connection.failed.authentication.delay.ms
  int32_t login_bytes_max = 524288;  // sasl.server.max.receive.size

  const Mechanism* mechanism(std::string_view name) const;
};

// `jaas` is the java.security.auth.login.config file, used for listeners without sasl.jaas.config, and may be empty.
// The error is a one-line message that names the key and the remedy.
Fallible<ListenerSecurity> listener_security(const BrokerConfigs& configs, const zk::JaasFile& jaas,
                                             const Endpoint& endpoint);
// The listener's TLS settings, or nullopt if it does not use TLS.
Fallible<std::optional<tls::Settings>> listener_tls(const BrokerConfigs& configs, const Endpoint& endpoint);

// Validates the security settings of all listeners.
Fallible<void> check_listener_security(const BrokerConfigs& configs, const zk::JaasFile& jaas);

// When the broker refreshes its own OAuth token (sasl.login.*).
struct TokenRenewal {
  double refresh_window_factor = 0;
  int64_t retry_ms = 0, retry_max_ms = 0;  // initial and maximum exponential backoff after a failure
};

// The settings with which this broker authenticates to other brokers on a listener.
struct PeerLogin {
  std::string mechanism;  // sasl.mechanism.inter.broker.protocol; empty: no SASL
  zk::JaasEntry login;
  std::string token_url;  // sasl.oauthbearer.token.endpoint.url; if empty, OAUTHBEARER uses an unsecured token
  TokenRenewal renewal;
  std::optional<sasl::KerberosClient> kerberos;  // set for GSSAPI
  std::optional<tls::Settings> tls;
};
Fallible<PeerLogin> peer_login(const BrokerConfigs& configs, const zk::JaasFile& jaas, const std::string& listener);

}  // namespace kz::broker
