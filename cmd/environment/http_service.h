// How a server or a tool reaches an HTTP service: an identity provider or a Schema Registry. Java's clients use
// HttpURLConnection for both, so the JVM's proxy options apply. Thread-safe.
#pragma once
#include <map>
#include <string>

#include "net/http/http_client.h"

namespace kz::server {

// Applies the proxy options among the system properties to all later results of service_request().
void set_service_proxies(const std::map<std::string, std::string>& system_properties);

// Returns a GET request that uses the proxies and follows redirects. The first call warns of ignored proxy options.
net::HttpClient::Request service_request(net::HttpUrl url, net::TlsConfig tls);

}  // namespace kz::server
