#include "net/http/http_proxies.h"

#include <algorithm>
#include <ranges>

#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::net {
namespace {

constexpr const char* kNonProxyHosts = "http.nonProxyHosts";  // also for https
constexpr const char* kLoopbackHosts = "localhost|127.*|[::1]|0.0.0.0|[::0]";

bool matches_non_proxy_host(std::string_view host, std::string_view pattern) {
  const bool any_start = pattern.starts_with('*');
  if (any_start) pattern.remove_prefix(1);
  const bool any_end = pattern.ends_with('*');
  if (any_end) pattern.remove_suffix(1);
  if (any_start) return any_end ? host.contains(pattern) : host.ends_with(pattern);
  return any_end ? host.starts_with(pattern) : host == pattern;
}

bool is_ignored_proxy_option(const std::string& name, const std::string& value) {
  if (name == "java.net.useSystemProxies") return equals_ignore_case(value, "true");
  if (name == kNonProxyHosts || value.empty()) return false;
  std::string_view rest = name;
  if (rest.starts_with("http.") || rest.starts_with("https.")) {
    rest.remove_prefix(rest.find('.') + 1);
  } else if (!rest.starts_with("proxy") && !rest.starts_with("socks")) {
    return false;
  }
  if (rest == "proxyPort") return !parse_integer<uint16_t>(value);
  return rest != "proxyHost" && lower(rest).contains("proxy");
}

}  // namespace

HttpProxies HttpProxies::from_properties(const std::map<std::string, std::string>& system_properties) {
  const auto text = [&](const std::string& name) {
    const auto it = system_properties.find(name);
    return it == system_properties.end() ? std::string() : it->second;
  };
  // proxyHost and proxyPort without a scheme apply to both.
  const auto proxy = [&](const std::string& scheme, uint16_t default_port) -> std::optional<HostPort> {
    std::string own = scheme + ".proxy", other = "proxy";
    if (text(own + "Host").empty()) std::swap(own, other);
    if (text(own + "Host").empty()) return std::nullopt;
    const uint16_t fallback = parse_integer<uint16_t>(text(other + "Port")).value_or(default_port);
    return HostPort{text(own + "Host"), parse_integer<uint16_t>(text(own + "Port")).value_or(fallback)};
  };
  HttpProxies out{.http = proxy("http", 80), .https = proxy("https", 443)};

  // Only an empty list sends the requests for loopback to the proxy.
  if (!system_properties.contains(kNonProxyHosts) || !text(kNonProxyHosts).empty()) {
    const std::string list = lower(text(kNonProxyHosts)) + "|" + kLoopbackHosts;
    for (const auto pattern : std::views::split(list, '|')) {
      if (!pattern.empty()) out.non_proxy_hosts.emplace_back(pattern.begin(), pattern.end());
    }
  }
  for (const auto& [name, value] : system_properties) {
    if (is_ignored_proxy_option(name, value)) out.ignored_options.push_back(name);
  }
  return out;
}

std::optional<HostPort> HttpProxies::select(bool tls, std::string_view host) const {
  const std::string name = host.contains(':') ? "[" + lower(host) + "]" : lower(host);
  const auto matches = [&name](const std::string& pattern) { return matches_non_proxy_host(name, pattern); };
  if (std::ranges::any_of(non_proxy_hosts, matches)) return std::nullopt;
  return tls ? https : http;
}

}  // namespace kz::net
