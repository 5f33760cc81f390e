// Source: the kernel's Documentation/networking/proc_net_tcp.rst.
#include "cmd/process/local_sockets.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <set>
#include <sstream>

#include "core/text/number.h"
#include "net/kerberos/service_name.h"
#include "net/socket.h"

namespace kz::cmd {
namespace {

// The kernel prints an address as one or four hexadecimal words, each in the machine's byte order.
std::string ip_from_words(std::string_view hex) {
  constexpr size_t kDigits = 8;
  std::array<uint32_t, 4> words{};
  for (size_t i = 0; i < std::min(words.size(), hex.size() / kDigits); ++i) {
    words[i] = parse_integer<uint32_t>(hex.substr(i * kDigits, kDigits), 16).value_or(0);
  }
  char text[INET6_ADDRSTRLEN] = "";
  ::inet_ntop(hex.size() == kDigits ? AF_INET : AF_INET6, words.data(), text, sizeof text);

  // A JVM listens on IPv4 addresses with IPv6 sockets.
  constexpr std::string_view kMappedPrefix = "::ffff:";
  const std::string_view ip = text;
  return std::string(ip.starts_with(kMappedPrefix) ? ip.substr(kMappedPrefix.size()) : ip);
}

// Only an IP address, localhost and the machine's own name are recognized.
bool names_this_machine(const std::string& host) {
  char own_name[256] = "";
  if (host == "localhost" || (::gethostname(own_name, sizeof own_name - 1) == 0 && host == own_name)) return true;
  if (host.starts_with(std::string(own_name) + ".") && host == net::qualified_machine_name()) return true;
  if (net::parse_numeric(host, 0).empty()) return false;
  return net::listen_socket(host, 0, 1, -1).has_value();
}

}  // namespace

std::vector<LocalSocket> local_sockets(SocketState wanted) {
  std::vector<LocalSocket> sockets;
  for (const char* path : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    std::ifstream table(path);
    std::string line;
    std::getline(table, line);  // the heading
    while (std::getline(table, line)) {
      std::string slot, local, remote, state, queues, timer, retransmits, uid, timeout, inode;
      std::istringstream(line) >> slot >> local >> remote >> state >> queues >> timer >> retransmits >> uid >>
          timeout >> inode;
      if (wanted == SocketState::kListening && state != "0A") break;  // the listening sockets come first
      const HostPortParts parts = split_host_port(local);
      const auto port = parse_integer<uint16_t>(parts.port.value_or(""), 16).value_or(0);
      sockets.push_back({{ip_from_words(parts.host), port}, inode});
    }
  }
  return sockets;
}

std::string other_listeners_hint(const HostPort& refused) {
  if (!names_this_machine(refused.host)) return {};
  std::set<std::string> others;
  for (const LocalSocket& socket : local_sockets(SocketState::kListening)) {
    if (socket.address.port != refused.port) continue;

    // The server may have opened this very address since the connection failed.
    const std::string& ip = socket.address.host;
    const bool of_localhost = refused.host == "localhost" && (ip == "127.0.0.1" || ip == "::1");
    if (ip == refused.host || ip == "0.0.0.0" || ip == "::" || of_localhost) return {};
    others.insert(socket.address.text());
  }
  if (others.empty()) return {};
  return fmt::format("on this machine, that port is open only at {}", fmt::join(others, ", "));
}

}  // namespace kz::cmd
