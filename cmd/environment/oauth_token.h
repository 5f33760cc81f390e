// Obtains the OAuth token of a tool or broker, from a file or from an identity provider (client credentials grant).
// Source: FileTokenRetriever, HttpAccessTokenRetriever, OAuthBearerLoginCallbackHandler @ 3.4.0; KIP-768.
#pragma once
#include <functional>
#include <map>
#include <string>

#include "core/base/failure.h"
#include "net/http/http_client.h"

namespace kz::server {

// Returns a token or a one-line error. Blocks for up to ten seconds while it waits for the provider.
using TokenSource = std::function<Fallible<std::string>()>;
// `url` is sasl.oauthbearer.token.endpoint.url. `options` are the login module's clientId, clientSecret, scope and
// ssl.*. If `url` is empty, the unsecuredLogin* options describe an unsecured token.
Fallible<TokenSource> token_source(const std::string& url, const std::map<std::string, std::string>& options);

// For callers that must not block: builds the token request, and extracts the token from the response.
Fallible<net::HttpClient::Request> token_request(const std::string& url,
                                                 const std::map<std::string, std::string>& options);
Fallible<std::string> token_from_response(const std::string& body);

}  // namespace kz::server
