// How a broker or a tool reaches an OAuth identity provider, for keys and for tokens. Apache Kafka uses Java's
// HttpURLConnection for both. Source: HttpAccessTokenRetriever, AccessTokenValidatorFactory @ 3.9.1. Thread-safe.
#pragma once
#include <map>
#include <string>

#include "core/base/failure.h"
#include "net/http/http_client.h"

namespace kz::server {

// Applies the proxy options among the system properties to all later results of oauth_request().
void set_oauth_proxies(const std::map<std::string, std::string>& system_properties);

// Loads the stores that the login module's ssl.* options name. The provider's host name is always verified.
Fallible<net::TlsConfig> oauth_tls(const std::map<std::string, std::string>& options);

// Returns a GET request that uses the proxies and follows redirects. The first call warns of ignored proxy options.
net::HttpClient::Request oauth_request(net::HttpUrl url, net::TlsConfig tls);

}  // namespace kz::server
