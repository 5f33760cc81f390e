// Identifies the owner of an IP address, for limits that are divided among clients.
#pragma once
#include <arpa/inet.h>

#include <algorithm>
#include <string>

namespace kz {

// Returns the /64 network of an IPv6 address, because one host can use all of it. Returns other addresses unchanged.
inline std::string client_network(const std::string& address) {
  in6_addr parts{};
  if (::inet_pton(AF_INET6, address.c_str(), &parts) != 1 || IN6_IS_ADDR_V4MAPPED(&parts)) return address;
  std::fill_n(parts.s6_addr + 8, 8, 0);
  char text[INET6_ADDRSTRLEN] = {};
  ::inet_ntop(AF_INET6, &parts, text, sizeof text);
  return std::string(text) + "/64";
}

}  // namespace kz
