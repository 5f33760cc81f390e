#include "cmd/environment/oauth_http.h"

#include <utility>

namespace kz::server {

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

}  // namespace kz::server
