#include "cmd/environment/oauth_http.h"

#include <atomic>
#include <utility>

#include "core/base/guarded.h"
#include "core/base/log.h"

namespace kz::server {
namespace {

constexpr int kOauthRedirectsMax = 19;  // Java's http.maxRedirects of 20 includes the first request

Guarded<net::HttpProxies>& oauth_proxies() {
  static Guarded<net::HttpProxies> proxies;
  return proxies;
}

void warn_of_ignored_proxy_options(const net::HttpProxies& proxies) {
  static std::atomic<bool> warned = false;
  if (warned.exchange(true)) return;
  // Only the names, because a value may be a password.
  for (const std::string& name : proxies.ignored_options) {
    log::Logger("org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule")
        .warn(
            "Ignoring -D{} for the identity provider. kz supports http.proxyHost, https.proxyHost, a port number in "
            "http.proxyPort and https.proxyPort, and http.nonProxyHosts",
            name);
  }
}

}  // namespace

void set_oauth_proxies(const std::map<std::string, std::string>& system_properties) {
  oauth_proxies().with([&](auto& proxies) { proxies = net::HttpProxies::from_properties(system_properties); });
}

Fallible<net::TlsConfig> oauth_tls(const std::map<std::string, std::string>& options) {
  const auto option = [&options](const std::string& key) {
    const auto given = options.find(key);
    return given == options.end() ? std::nullopt : std::optional(given->second);
  };
  KZ_TRY(auto settings, tls::read_kafka_settings("", option));
  settings.verify_server_name = true;  // HttpsURLConnection does not see ssl.endpoint.identification.algorithm
  KZ_TRY(auto context, net::TlsContext::make(settings, net::TlsSide::kClient));
  return net::TlsConfig{std::move(context)};
}

net::HttpClient::Request oauth_request(net::HttpUrl url, net::TlsConfig tls) {
  net::HttpClient::Request request{std::move(url), {}, {}, std::move(tls)};
  request.proxies = oauth_proxies().with([](const net::HttpProxies& proxies) { return proxies; });
  request.redirects_max = kOauthRedirectsMax;
  warn_of_ignored_proxy_options(request.proxies);
  return request;
}

}  // namespace kz::server
