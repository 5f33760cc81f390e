#include "net/http/url.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/url.hpp>

#include "core/text/number.h"
#include "core/text/url_encoding.h"

namespace kz::net {
namespace {

namespace urls = boost::urls;

// Browsers and curl do not escape all that RFC 3986 forbids in a path or a query, as in /metrics?name[]=up.
std::optional<urls::url> parse_url_reference(std::string_view text) {
  text = text.substr(0, text.find('#'));
  const size_t slash = std::min(text.find_first_of("/?"), text.size());
  const size_t path = text.substr(slash).starts_with("//") ? text.find_first_of("/?", slash + 2) : 0;
  std::string escaped(text.substr(0, path));
  // Boost 1.81 ends a host such as 10.0.0.1.example.com after the address, unless the first digit is escaped.
  if (path > 0 && urls::grammar::digit_chars(escaped[slash + 2])) escaped.insert(slash + 2, "%3");
  for (size_t i = path; i < text.size(); ++i) {
    const bool is_escape = text[i] == '%' && i + 2 < text.size() && urls::make_pct_string_view({&text[i], 3});
    const bool is_allowed = is_escape || urls::pchars(text[i]) || text[i] == '/' || text[i] == '?';
    escaped += is_allowed ? text.substr(i, 1) : url_encode(text.substr(i, 1));
  }
  const auto url = urls::parse_uri_reference(escaped);
  if (!url || (url->has_authority() && !url->encoded_path().empty() && !url->is_path_absolute())) return std::nullopt;
  return urls::url(*url);
}

std::string_view encoded_text(urls::pct_string_view text) { return {text.data(), text.size()}; }

}  // namespace

std::optional<HttpUrl> HttpUrl::parse(std::string_view text) {
  const auto url = parse_url_reference(text);
  if (!url || url->has_userinfo()) return std::nullopt;
  const std::string name = url->host_address();
  if (name.empty() || !std::ranges::all_of(name, urls::unreserved_chars + ':')) return std::nullopt;
  const bool is_https = url->scheme_id() == urls::scheme::https;
  const auto number = parse_integer<uint16_t>(url->has_port() ? std::string(url->port()) : is_https ? "443" : "80");
  if (!number || (!is_https && url->scheme_id() != urls::scheme::http)) return std::nullopt;
  return HttpUrl{is_https, name, *number,
                 fmt::format("{}{}", url->encoded_path().empty() ? "/" : "", encoded_text(url->encoded_target()))};
}

std::optional<HttpUrl> HttpUrl::resolve(std::string_view reference) const {
  auto url = parse_url_reference((tls ? "https://" : "http://") + authority() + path);
  const auto relative = parse_url_reference(reference);
  if (!url || !relative || !url->resolve(*relative)) return std::nullopt;
  if (relative->is_path_absolute()) url->set_encoded_path(relative->encoded_path());  // Boost 1.81 has decoded %2F
  return parse(url->c_str());
}

std::string HttpUrl::authority() const {
  const std::string name = host.contains(':') ? "[" + host + "]" : host;
  return port == (tls ? 443 : 80) ? name : fmt::format("{}:{}", name, port);
}

HttpRequest parse_target(std::string_view target) {
  // With an authority in front, a path may begin with two slashes.
  const auto url = parse_url_reference((target.starts_with('/') ? "//host" : "") + std::string(target));
  if (!url) return {std::string(target), {}};
  HttpRequest out{url->has_authority() && url->encoded_path().empty() ? "/" : url->path(), {}};
  const urls::url_view view = *url;
  for (const auto& parameter : view.encoded_params()) {
    if (parameter.key.empty() && !parameter.has_value) continue;
    out.parameters.emplace(url_decode(encoded_text(parameter.key)), url_decode(encoded_text(parameter.value)));
  }
  return out;
}

}  // namespace kz::net
