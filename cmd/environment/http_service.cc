#include "cmd/environment/http_service.h"

#include <atomic>
#include <utility>

#include "cmd/process/user_logger.h"
#include "core/base/guarded.h"

namespace kz::server {
namespace {

constexpr int kServiceRedirectsMax = 19;  // Java's http.maxRedirects of 20 includes the first request

Guarded<net::HttpProxies>& service_proxies() {
  static Guarded<net::HttpProxies> proxies;
  return proxies;
}

void warn_of_ignored_proxy_options(const net::HttpProxies& proxies) {
  static std::atomic<bool> warned = false;
  if (warned.exchange(true)) return;
  // Only the names, because a value may be a password.
  for (const std::string& name : proxies.ignored_options) {
    user_logger().warn(
        "Ignoring -D{}. kz supports http.proxyHost, https.proxyHost, a port number in http.proxyPort and "
        "https.proxyPort, and http.nonProxyHosts",
        name);
  }
}

}  // namespace

void set_service_proxies(const std::map<std::string, std::string>& system_properties) {
  service_proxies().with([&](auto& proxies) { proxies = net::HttpProxies::from_properties(system_properties); });
}

net::HttpClient::Request service_request(net::HttpUrl url, net::TlsConfig tls) {
  net::HttpClient::Request request{std::move(url), {}, {}, std::move(tls)};
  request.proxies = service_proxies().with([](const net::HttpProxies& proxies) { return proxies; });
  request.redirects_max = kServiceRedirectsMax;
  warn_of_ignored_proxy_options(request.proxies);
  return request;
}

}  // namespace kz::server
