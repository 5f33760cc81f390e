// Inspects the addresses, ports and directories that a server needs on this machine.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/findings/finding.h"
#include "core/zk/config/config.h"

namespace kz::cmd {

// Whether a server can bind to this host name or address. An empty host means all interfaces.
bool is_own_address(const std::string& host);
// The IP addresses of a host, with IPv4 first. Empty if the name does not resolve.
std::vector<std::string> ip_addresses(const std::string& host);
// Returns a finding if `host` is a name other than localhost that resolves to a loopback address, as a Debian host's
// own name does. A server that listens on that name cannot be reached from other hosts.
std::optional<Finding> loopback_name_finding(const std::string& host, const std::string& where);
// The same for the host in this server's server.N line, unless the other servers are on loopback addresses too.
std::optional<Finding> loopback_member_finding(const zk::ZooConfig& config, ServerId id, const std::string& where);
bool is_port_taken(const std::string& host, uint16_t port);

// A directory that a server writes to. If it does not exist yet, the disk usage is that of its nearest existing
// ancestor.
struct DirectoryFacts {
  std::string path;
  std::optional<int> used_percent;  // of its file system
  // The number of files and directories, up to two levels deep, that the server cannot write. If doctor runs as root,
  // the owner of `path` is assumed to be the server's user.
  size_t unwritable = 0;
  std::string first_unwritable, first_unwritable_owner;
  std::string user;         // the user that the server runs as
  bool user_known = false;  // false if `user` is an assumption
};
DirectoryFacts inspect_directory(const std::string& path);

// Appends the findings about a directory, which `key` names in the configuration `file`. Performs no I/O.
void check_directory(const DirectoryFacts& directory, const std::string& file, const char* key, Findings& out);

}  // namespace kz::cmd
