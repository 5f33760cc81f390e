// The HTTP proxies that Java's system properties name. Source: "Networking Properties" in the documentation of Java 17,
// and sun.net.spi.DefaultProxySelector. A plain value.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/text/host_port.h"

namespace kz::net {

struct HttpProxies {
  static HttpProxies from_properties(const std::map<std::string, std::string>& system_properties);
  // Returns the proxy for an http or https URL with this host, or nullopt for a direct connection.
  std::optional<HostPort> select(bool tls, std::string_view host) const;

  std::optional<HostPort> http{}, https{};
  std::vector<std::string> non_proxy_hosts{};  // in lower case; each may begin or end with *
  std::vector<std::string> ignored_options{};  // the names of proxy properties that have no effect
};

}  // namespace kz::net
