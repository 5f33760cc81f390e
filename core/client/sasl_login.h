// SASL authentication for client connections: SaslHandshake, then SaslAuthenticate until the mechanism completes.
// Source: SaslClientAuthenticator.java, LoginManager.java @ 3.4.0; KIP-152, KIP-368.
#pragma once
#include <functional>
#include <string>

#include "core/base/failure.h"
#include "core/base/random_bytes.h"
#include "core/client/broker_connections.h"
#include "core/zk/config/jaas.h"

namespace kz::client {

struct SaslAccount {
  std::string mechanism;  // PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER, GSSAPI
  zk::JaasEntry login;    // the JAAS options: username, password, tokenauth
  // Returns a valid OAUTHBEARER token or a one-line error message. Called for each authentication, and
  // again while the error is kWouldBlock.
  std::function<Fallible<std::string>()> token{};
  sasl::GssapiInitiator kerberos{};  // needed for GSSAPI
};
// Parses sasl.jaas.config, which holds one login module with its options. The error is a one-line message.
Fallible<SaslAccount> sasl_account(const std::string& mechanism, const std::string& jaas_config);
Fallible<SaslAccount> sasl_account(const std::string& mechanism, zk::JaasEntry login);

// Returns a value for ConnectionsConfig::login. `random` is called on the connections' executor.
Login sasl_login(SaslAccount account, RandomBytes random);

}  // namespace kz::client
