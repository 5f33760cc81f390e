// How a listener finds out who its clients are: its own keys (listener.name.<listener>.*) before the broker's.
// Source: ChannelBuilders.java, SaslChannelBuilder.java, JaasContext.java, BrokerSecurityConfigs.java @ 3.4.0; KIP-103,
// KIP-226. Values; immutable once a listener has them.
#pragma once
#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/broker/security/principal_mapper.h"
#include "core/config/dynamic_config.h"
#include "core/config/endpoint.h"
#include "core/sasl/jwt.h"
#include "core/sasl/unsecured_token.h"
#include "core/tls/settings.h"
#include "core/zk/config/jaas.h"

namespace kz::broker {

inline constexpr const char* kPlain = "PLAIN";
inline constexpr const char* kOauthBearer = "OAUTHBEARER";

// How OAuth tokens are checked; KIP-768.
struct TokenIssuer {
  std::string keys_url;  // sasl.oauthbearer.jwks.endpoint.url: file: or http(s):
  int64_t refresh_ms = 3600000;
  int64_t retry_ms = 100, retry_max_ms = 10000;  // between reads that fail: doubled each time, up to the second
  sasl::TokenRules rules;
  std::map<std::string, std::string> options;  // of the login module: ssl.* for the way to the keys
};

struct ListenerSecurity {
  bool tls = false, sasl = false;
  std::optional<PrincipalMapper> mapper;  // of certificate names; with TLS alone

  struct Mechanism {
    std::string name;           // "SCRAM-SHA-512"
    zk::JaasEntry login;        // the options of its login module
    int64_t max_reauth_ms = 0;  // connections.max.reauth.ms; 0: a login lasts as long as the connection
  };
  std::vector<Mechanism> mechanisms;  // sasl.enabled.mechanisms
  // With OAUTHBEARER, one of these two is set.
  std::optional<TokenIssuer> issuer;
  std::optional<sasl::UnsecuredTokenRules> unsecured_tokens;
  int32_t failure_delay_ms = 100;    // connection.failed.authentication.delay.ms
  int32_t login_bytes_max = 524288;  // sasl.server.max.receive.size

  const Mechanism* mechanism(std::string_view name) const;
};

// jaas: the file of java.security.auth.login.config, for listeners without sasl.jaas.config; may be empty. The error is
// one line that names the key and the remedy.
std::expected<ListenerSecurity, std::string> listener_security(const BrokerConfigs& configs, const zk::JaasFile& jaas,
                                                               const Endpoint& endpoint);
// Its keys and certificates; null: it speaks plain text.
std::expected<std::optional<tls::Settings>, std::string> listener_tls(const BrokerConfigs& configs,
                                                                      const Endpoint& endpoint);

// Why some listener of this configuration cannot be served; empty: all can.
std::string unusable_listener(const BrokerConfigs& configs, const zk::JaasFile& jaas);

// When a broker asks an identity provider for its next token: sasl.login.*.
struct TokenRenewal {
  double life_share = 0;
  int64_t retry_ms = 0, retry_max_ms = 0;  // between tries that fail: doubled each time, up to the second
};

// How this broker logs in to others on that listener, where it listens in the same way.
struct PeerLogin {
  std::string mechanism;  // sasl.mechanism.inter.broker.protocol; empty: no SASL
  zk::JaasEntry login;
  std::string token_url;  // sasl.oauthbearer.token.endpoint.url, with OAUTHBEARER; empty: an unsecured token
  TokenRenewal renewal;
  std::optional<tls::Settings> tls;
};
std::expected<PeerLogin, std::string> peer_login(const BrokerConfigs& configs, const zk::JaasFile& jaas,
                                                 const std::string& listener);

}  // namespace kz::broker
