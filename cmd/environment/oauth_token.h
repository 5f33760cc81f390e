// Obtains the OAuth token of a tool or broker, from a file or from an identity provider (client credentials grant).
// Source: FileTokenRetriever, HttpAccessTokenRetriever, OAuthBearerLoginCallbackHandler @ 3.9.1; KIP-768.
#pragma once
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "core/base/failure.h"
#include "core/broker/security/listener_security.h"
#include "net/http/http_client.h"

namespace kz::server {

struct TokenSettings {
  // sasl.oauthbearer.token.endpoint.url. If it is empty, the unsecuredLogin* options describe an unsecured token.
  std::string url{};
  std::map<std::string, std::string> options{};  // the login module's clientId, clientSecret, scope and ssl.*
  broker::TokenRenewal renewal{};
  bool encodes_header = false;  // sasl.oauthbearer.header.urlencode
};

// Returns a token or a one-line error. The code kWouldBlock means that the first token has been requested: call again
// soon. It never waits for a provider, but it may read a file. Thread-safe.
using TokenSource = std::function<Fallible<std::string>()>;
// Sources with the same provider and credentials share one ProviderToken, which runs on a thread of its own from the
// first call until the last of them is destroyed.
Fallible<TokenSource> token_source(const TokenSettings& settings);

// Builds the request for ProviderToken. Reads the trust store.
Fallible<net::HttpClient::Request> token_request(const TokenSettings& settings);

// Fails unless the text can be sent as a token. The error does not contain the text.
Fallible<void> check_token_text(std::string_view token);

}  // namespace kz::server
