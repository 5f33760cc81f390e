// Parses "host:port" lists such as bootstrap.servers. Source: Utils.getHost/getPort, ClientUtils.java @ 3.4.0.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kz::client {

struct HostPort {
  std::string host;
  uint16_t port = 0;
  std::string text() const;  // puts an IPv6 address in brackets
  friend bool operator==(const HostPort&, const HostPort&) = default;
};

// Parses "h:1", "[::1]:1" or "PLAINTEXT://h:1". Returns nullopt if the host is missing or the port is not in 1..65535.
std::optional<HostPort> parse_host_port(std::string_view text);

struct BootstrapList {
  std::vector<HostPort> servers;
  std::string bad;  // the first item that is not host:port; empty if all are valid
};
// Splits at commas, trims, skips empty items.
BootstrapList parse_bootstrap(std::string_view text);

}  // namespace kz::client
