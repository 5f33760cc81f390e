#include "cmd/schemas/schema_registry.h"

#include "cmd/environment/http_service.h"
#include "cmd/environment/system_properties.h"
#include "cmd/process/user_logger.h"
#include "core/base/result.h"
#include "core/bytes/base64.h"
#include "core/text/number.h"
#include "core/text/text.h"
#include "core/text/url_encoding.h"

namespace kz::cmd {
namespace {

Fallible<net::TlsConfig> registry_tls(const ClientConfig& config) {
  const std::string prefix = "schema.registry.";
  const auto lookup = [&](const std::string& key) {
    return config.has(prefix + key) ? std::optional(ClientConfig(config).take(prefix + key)) : std::nullopt;
  };
  KZ_TRY(const tls::Settings settings, tls::read_kafka_settings(prefix, lookup));
  KZ_TRY(auto context, net::TlsContext::make(settings, net::TlsSide::kClient));
  return net::TlsConfig{std::move(context)};
}

// Confluent's clients accept these keys with and without the prefix.
std::string take_auth_key(ClientConfig& config, const std::string& name) {
  const std::string prefixed = config.take("schema.registry." + name);
  return prefixed.empty() ? config.take(name) : prefixed;
}

// As in Confluent's clients, this proxy overrides those of the JVM, and serves every host.
Fallible<std::optional<net::HttpProxies>> take_registry_proxy(ClientConfig& config) {
  const std::string host(trim(take_auth_key(config, "proxy.host"))), port(trim(take_auth_key(config, "proxy.port")));
  if (host.empty() && (port.empty() || port == "-1")) return std::nullopt;  // the defaults
  const auto number = parse_integer_in<uint16_t>(port, 1);
  if (host.empty() || host.contains('/') || host.contains('@') || !number) {
    return failure("the Schema Registry's proxy is invalid",
                   "set proxy.host to a host name without http://, and proxy.port to a port number");
  }
  return net::HttpProxies{.http = HostPort{host, *number}, .https = HostPort{host, *number}};
}

// Removes USER:PASSWORD@ from the URL and returns it decoded.
std::string take_user_info(std::string& url) {
  const size_t start = url.contains("://") ? url.find("://") + 3 : 0;
  const size_t at = url.rfind('@');
  if (at == std::string::npos || at < start) return "";
  const std::string user_info = url_decode(url.substr(start, at - start), false);
  url.erase(start, at + 1 - start);
  return user_info;
}

}  // namespace

Fallible<std::vector<SchemaRegistry>> SchemaRegistry::configure(ClientConfig config, std::string urls) {
  if (urls.empty()) urls = config.take("schema.registry.url");
  if (urls.empty()) return std::vector<SchemaRegistry>();
  KZ_RETURN_IF_ERROR(load_system_properties(Launcher::kKafkaTool));  // for the proxies and the default trust store
  KZ_TRY(const auto proxy, take_registry_proxy(config));

  const std::string source = take_auth_key(config, "basic.auth.credentials.source");
  const std::string configured_user = take_auth_key(config, "basic.auth.user.info");
  if (!source.empty() && source != "USER_INFO" && source != "URL") {
    return failure("basic.auth.credentials.source=" + source + " is not supported", "use USER_INFO or URL");
  }
  const std::string bearer = take_auth_key(config, "bearer.auth.credentials.source");
  const std::string token = take_auth_key(config, "bearer.auth.token");
  if (!bearer.empty() && (bearer != "STATIC_TOKEN" || token.empty())) {
    return failure("bearer.auth.credentials.source=" + bearer + " is not supported",
                   "use STATIC_TOKEN with bearer.auth.token");
  }
  if (token.find_first_of("\r\n") != std::string::npos) return failure("bearer.auth.token must be one line");
  if (!configured_user.empty() && (!token.empty() || source == "URL")) {
    user_logger().warn("basic.auth.user.info has no effect with {}",
                       token.empty() ? "basic.auth.credentials.source=URL" : "bearer.auth.token");
  }

  std::vector<SchemaRegistry> registries;
  for (std::string url : comma_list(urls)) {
    std::string user = take_user_info(url);
    if (source == "USER_INFO" || (source.empty() && user.empty())) user = configured_user;
    while (url.ends_with('/')) url.pop_back();
    const auto parsed = net::HttpUrl::parse(url);
    // A comma in a password has split it, so this may be a part of the password.
    if (!parsed && urls.contains('@') && urls.contains(','))
      return failure("invalid list of Schema Registry URLs", "write a comma in a password as %2C");
    if (!parsed)
      return failure("invalid Schema Registry URL '" + url + "': expected http://HOST:PORT or https://HOST:PORT");
    SchemaRegistry& registry = registries.emplace_back();
    registry.name_ = url;
    registry.base_ = server::service_request(*parsed, {});
    if (proxy) registry.base_.proxies = *proxy;
    if (parsed->path == "/") registry.base_.url.path.clear();
    if (!user.empty()) registry.base_.authorization = "Basic " + to_base64(user);
    if (!token.empty()) registry.base_.authorization = "Bearer " + token;
    if (!parsed->tls) continue;
    KZ_TRY(registry.base_.tls, registry_tls(config));
  }
  return registries;
}

net::HttpClient::Request SchemaRegistry::request(const std::string& path) const {
  net::HttpClient::Request request = base_;
  request.url.path += path;
  return request;
}

bool SchemaRegistry::is_outage(const Failure& error) {
  return !net::is_response_error(error) || error.code == Errc::kUnauthenticated || error.code == Errc::kUnavailable;
}

std::string SchemaRegistry::failure_text(const Failure& error) const {
  if (error.code == Errc::kNotFound) return "not found at " + name_;
  const bool denied = error.code == Errc::kUnauthenticated || error.code == Errc::kPermission;
  const char* key =
      base_.authorization.starts_with("Bearer") ? "bearer.auth.token" : "basic.auth.user.info=USER:PASSWORD";
  return name_ + ": " + error.text() + (denied ? std::string("; check the client property ") + key : "");
}

}  // namespace kz::cmd
