#include "cmd/ui/security/request_checks.h"

#include <algorithm>

#include "core/text/text.h"
#include "net/socket.h"

namespace kz::cmd::ui {

bool is_loopback_host(const std::string& host) {
  const auto addresses = net::parse_numeric(host, 0);
  return addresses.empty() ? equals_ignore_case(host, "localhost") : addresses.front().loopback();
}

bool is_known_host(std::string_view host_header, std::span<const net::HttpUrl> public_urls) {
  const auto url = net::HttpUrl::parse("http://" + std::string(host_header));
  if (!url || url->path != "/") return false;
  return is_loopback_host(url->host) || !net::parse_numeric(url->host, 0).empty() ||
         std::ranges::any_of(public_urls, [&](const auto& known) { return equals_ignore_case(known.host, url->host); });
}

bool is_same_origin(const net::HttpMessage& request, std::span<const net::HttpUrl> public_urls) {
  // "none" means that the user entered the URL.
  if (const auto site = request.header("sec-fetch-site"); !site.empty()) return site == "same-origin" || site == "none";
  if (!request.headers.contains("origin")) return true;
  const auto origin = net::HttpUrl::parse(request.header("origin"));
  if (!origin) return false;
  const auto is_origin = [&](const net::HttpUrl& url) {
    return url.tls == origin->tls && url.port == origin->port && equals_ignore_case(url.host, origin->host);
  };
  const auto own = net::HttpUrl::parse((request.tls ? "https://" : "http://") + std::string(request.header("host")));
  return (own && is_origin(*own)) || std::ranges::any_of(public_urls, is_origin);
}

std::string_view cookie_value(std::string_view header, std::string_view name) {
  while (!header.empty()) {
    const size_t end = std::min(header.find(';'), header.size());
    const std::string_view cookie = trim(header.substr(0, end));
    if (cookie.starts_with(name) && cookie.substr(name.size()).starts_with('=')) return cookie.substr(name.size() + 1);
    header.remove_prefix(std::min(end + 1, header.size()));
  }
  return {};
}

}  // namespace kz::cmd::ui
