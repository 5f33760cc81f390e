#include "net/kerberos/service_name.h"

#include <netdb.h>
#include <unistd.h>

#include <algorithm>
#include <climits>

#include "core/text/text.h"
#include "net/socket.h"

namespace kz::net {
namespace {

std::string confirmed_name(const Address& address, const std::string& otherwise) {
  char name[NI_MAXHOST] = "";
  if (::getnameinfo(address.get(), address.size, name, sizeof name, nullptr, 0, NI_NAMEREQD) != 0) return otherwise;
  const auto confirmed = resolve(name, 0).value_or(std::vector<Address>());
  return std::ranges::count(confirmed, address.ip(), &Address::ip) > 0 ? name : otherwise;
}

}  // namespace

std::string canonical_host_name(const std::string& host) {
  const auto addresses = resolve(host, 0);
  return !addresses || addresses->empty() ? host : confirmed_name(addresses->front(), host);
}

const std::string& qualified_machine_name() {
  static const std::string name = []() -> std::string {
    char own[HOST_NAME_MAX + 1] = "";
    if (::gethostname(own, sizeof own - 1) != 0 || own[0] == 0) return "localhost";
    const std::string canonical = canonical_host_name(own);
    return lower(canonical).starts_with(lower(own) + ".") ? canonical : own;
  }();
  return name;
}

std::vector<HostPort> canonical_servers(const std::vector<HostPort>& servers) {
  std::vector<HostPort> out;
  for (const HostPort& server : servers) {
    const auto addresses = resolve(server.host, 0).value_or(std::vector<Address>());
    if (addresses.empty()) out.push_back(server);
    for (const Address& address : addresses) {
      HostPort canonical{confirmed_name(address, address.ip()), server.port};
      if (std::ranges::count(out, canonical) == 0) out.push_back(std::move(canonical));
    }
  }
  return out;
}

std::string service_host(const sasl::KerberosService& service, const std::string& server, bool complete_short_name) {
  std::string host = lower(service.host.empty() ? server : service.host);
  if (host.ends_with('.')) host.pop_back();
  const bool is_address = service.host.empty() && !parse_numeric(host, 0).empty();
  if (service.canonical_host || (is_address && !service.keep_address)) return lower(canonical_host_name(host));
  if (!complete_short_name || is_address) return host;
  std::string canonical = lower(canonical_host_name(host));
  return canonical.starts_with(host + ".") ? canonical : host;
}

}  // namespace kz::net
