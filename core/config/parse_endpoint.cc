#include "core/config/parse_endpoint.h"

#include <algorithm>
#include <cctype>

#include "core/text/host_port.h"
#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::config {

Fallible<kafka::Endpoint> parse_endpoint(std::string_view text) {
  const auto bad = [&] { return failure("Unable to parse " + std::string(text) + " to a broker endpoint"); };
  const size_t scheme = text.find("://");
  if (scheme == std::string_view::npos) return bad();
  const HostPortParts parts = split_host_port(text.substr(scheme + 3));
  std::string_view host = parts.host;
  // Kafka also accepts a bracket without its counterpart.
  if (host.starts_with('[')) host.remove_prefix(1);
  if (host.ends_with(']')) host.remove_suffix(1);
  const bool host_ok = std::ranges::all_of(host, [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) || c == '-' || c == '%' || c == '.' || c == '_' || c == ':';
  });
  const auto port = parse_integer_in<int32_t>(parts.port.value_or(""), 0, UINT16_MAX);
  if (!host_ok || !port) return bad();
  kafka::Endpoint out;
  out.port = *port;
  out.listener = upper(text.substr(0, scheme));
  out.host = std::string(host);
  return out;
}

}  // namespace kz::config
