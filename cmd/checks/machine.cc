#include "cmd/checks/machine.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <fstream>

#include "cmd/checks/cluster_checks.h"
#include "net/socket.h"
#include "storage/fs.h"
#include "storage/kafka/meta_properties.h"

namespace kz::cmd {
namespace {

std::string nearest_existing(std::string path) {
  while (!storage::posix_fs().exists(path) && path != "/" && path != ".") path = storage::parent_directory(path);
  return path;
}

// Returns nullopt if a server can listen on the address.
std::optional<Errc> listen_error(const std::string& host, uint16_t port) {
  const auto fd = net::listen_socket(host, port, 1, -1);
  if (!fd) return fd.error().code;
  return std::nullopt;
}

// Avoids getpwuid(), because the static build cannot load the C library's NSS modules.
std::string user_name(uid_t uid) {
  std::ifstream passwd("/etc/passwd");
  const std::string id = std::to_string(uid);
  for (std::string name, password, number, rest; std::getline(passwd, name, ':') &&
                                                 std::getline(passwd, password, ':') &&
                                                 std::getline(passwd, number, ':') && std::getline(passwd, rest);) {
    if (number == id) return name;
  }
  return id;
}

// `owner` is the stat of the server's top-level directory.
void count_unwritable(const std::string& path, const struct stat& owner, int depth, DirectoryFacts& out) {
  struct stat info{};
  if (::stat(path.c_str(), &info) != 0) return;
  // ZooKeeper only needs to read the files that it finds.
  const bool only_read =
      S_ISREG(info.st_mode) && (path.ends_with("/.kz-lock") || storage::parent_directory(path).ends_with("/version-2"));
  const mode_t for_others = only_read ? S_IROTH : S_IWOTH, for_group = only_read ? S_IRGRP : S_IWGRP;
  const bool writable = out.user_known ? ::access(path.c_str(), only_read ? R_OK : R_OK | W_OK) == 0 || errno == ENOENT
                                       : info.st_uid == owner.st_uid || (info.st_mode & for_others) != 0 ||
                                             (info.st_gid == owner.st_gid && (info.st_mode & for_group) != 0);
  if (!writable && out.unwritable++ == 0) {
    out.first_unwritable = path;
    out.first_unwritable_owner = user_name(info.st_uid);
  }
  if (depth == 0 || !S_ISDIR(info.st_mode)) return;
  for (const std::string& name : storage::posix_fs().list(path).value_or(std::vector<std::string>())) {
    // Servers only read the first two, and the third belongs to the file system.
    if (name == "myid" || name == storage::kMetaPropertiesName || name == "lost+found") continue;
    count_unwritable(path + "/" + name, owner, depth - 1, out);
  }
}

std::optional<int> used_percent(const std::string& existing_path) {
  const auto space = storage::posix_fs().space(existing_path);
  if (!space || space->first <= 0) return std::nullopt;
  return static_cast<int>(100 - space->second * 100 / space->first);
}

}  // namespace

bool is_own_address(const std::string& host) {
  const auto why = listen_error(host, 0);
  return why != Errc::kNotFound && why != Errc::kResolve;
}

std::vector<std::string> ip_addresses(const std::string& host) {
  std::vector<std::string> out;
  for (const net::Address& address : net::resolve(host, 0).value_or(std::vector<net::Address>()))
    out.push_back(address.ip());
  return out;
}

std::optional<Finding> loopback_name_finding(const std::string& host, const std::string& where) {
  const std::vector<std::string> ips =
      host.empty() || is_loopback(host) ? std::vector<std::string>() : ip_addresses(host);
  if (ips.empty() || !is_loopback(ips.front())) return std::nullopt;
  return Finding::problem("name_is_loopback", where, {{"host", host}, {"ip", ips.front()}});
}

std::optional<Finding> loopback_member_finding(const zk::ZooConfig& config, ServerId id, const std::string& where) {
  if (config.quorum_listen_on_all_ips) return std::nullopt;
  const auto host_of = [](const zk::QuorumServer& server) { return server.addresses.front().election.host; };
  const auto finding = loopback_name_finding(host_of(config.quorum.servers.at(id)), where);
  const auto on_loopback = [&](const auto& member) {
    return std::ranges::any_of(ip_addresses(host_of(member.second)), is_loopback);
  };
  return finding && !std::ranges::all_of(config.quorum.servers, on_loopback) ? finding : std::nullopt;
}

bool is_port_taken(const std::string& host, uint16_t port) { return listen_error(host, port) == Errc::kAddressInUse; }

DirectoryFacts inspect_directory(const std::string& path) {
  DirectoryFacts out;
  out.path = path;
  out.used_percent = used_percent(nearest_existing(path));
  out.user_known = ::geteuid() != 0;
  struct stat owner{};
  if (::stat(path.c_str(), &owner) != 0 || (!out.user_known && owner.st_uid == 0)) return out;
  out.user = user_name(out.user_known ? ::geteuid() : owner.st_uid);
  count_unwritable(path, owner, 2, out);
  return out;
}

}  // namespace kz::cmd
