// Parses URLs and request targets with Boost.URL. Pure functions.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace kz::net {

struct HttpUrl {
  bool tls = false;
  std::string host;
  uint16_t port = 0;
  std::string path;  // percent-encoded; includes the query
  // Returns nullopt unless the text is a valid http:// or https:// URL without a user.
  static std::optional<HttpUrl> parse(std::string_view text);
  // Resolves a reference, such as a Location header, against this URL (RFC 3986, section 5.2).
  std::optional<HttpUrl> resolve(std::string_view reference) const;
  // HOST:PORT. Omits the default port, as Java does, because identity providers derive the issuer name from it.
  std::string authority() const;
};

struct HttpRequest {
  std::string path;                               // decoded, without the query
  std::map<std::string, std::string> parameters;  // decoded query parameters; the first value of a name wins
};

// Decodes the target of a request line, also in the absolute form that proxies send.
HttpRequest parse_target(std::string_view target);

}  // namespace kz::net
