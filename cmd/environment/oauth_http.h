// The TLS settings with which a broker or a tool reaches an OAuth identity provider, for keys and for tokens.
// Source: HttpAccessTokenRetriever, AccessTokenValidatorFactory @ 3.9.1. Thread-safe.
#pragma once
#include <map>
#include <string>

#include "core/base/failure.h"
#include "net/http/http_client.h"

namespace kz::server {

// Loads the stores that the login module's ssl.* options name. The provider's host name is always verified.
Fallible<net::TlsConfig> oauth_tls(const std::map<std::string, std::string>& options);

}  // namespace kz::server
