// The SASL login of a client's connections: SaslHandshake, then SaslAuthenticate until both sides are satisfied.
// Source: SaslClientAuthenticator.java, LoginManager.java @ 3.4.0; KIP-152, KIP-368.
#pragma once
#include <expected>
#include <functional>
#include <string>

#include "core/base/random_bytes.h"
#include "core/client/broker_connections.h"
#include "core/zk/config/jaas.h"

namespace kz::client {

struct SaslAccount {
  std::string mechanism;  // PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER
  zk::JaasEntry login;    // its options: username, password, tokenauth
  // A token that is valid now, for OAUTHBEARER; asked for at each login. The error is one line.
  std::function<std::expected<std::string, std::string>()> token{};
};
// sasl.jaas.config: one login module with its options. The error is one line for the user.
std::expected<SaslAccount, std::string> sasl_account(const std::string& mechanism, const std::string& jaas_config);
std::expected<SaslAccount, std::string> sasl_account(const std::string& mechanism, zk::JaasEntry login);

// random: called on the connections' executor.
Login sasl_login(SaslAccount account, RandomBytes random);

}  // namespace kz::client
