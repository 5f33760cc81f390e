// Where the OAuth token of a tool or a broker comes from: a file, or an identity provider that gives one for a client's
// credentials. Source: FileTokenRetriever, HttpAccessTokenRetriever, OAuthBearerLoginCallbackHandler @ 3.4.0; KIP-768.
#pragma once
#include <expected>
#include <functional>
#include <map>
#include <string>

#include "net/http/http_client.h"

namespace kz::server {

// url: sasl.oauthbearer.token.endpoint.url. options: of the login module: clientId, clientSecret, scope and ssl.*.
// Without a URL, unsecuredLogin* options describe an unsecured token. Errors are one line for the user.
using TokenSource = std::function<std::expected<std::string, std::string>()>;
// The source waits for the provider, ten seconds at most.
std::expected<TokenSource, std::string> token_source(const std::string& url,
                                                     const std::map<std::string, std::string>& options);

// For who cannot wait: the question to a provider, and the token in its answer.
std::expected<net::HttpClient::Request, std::string> token_request(const std::string& url,
                                                                  const std::map<std::string, std::string>& options);
std::expected<std::string, std::string> token_in_answer(const std::string& body);

}  // namespace kz::server
