#include "cmd/deploy/planning/spec_rules.h"

#include <algorithm>

namespace kz::deploy {
namespace {

bool is_letter_or_digit(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9'); }

bool consists_of(std::string_view text, std::string_view punctuation) {
  return std::ranges::all_of(text, [&](char c) { return is_letter_or_digit(c) || punctuation.contains(c); });
}

}  // namespace

LocalDirs local_dirs(const std::string& cluster_dir, const std::string& host) {
  const std::string base = cluster_dir + "/" + host;
  return {base + "/kz", base + "/kafka", base + "/zookeeper"};
}

std::string destination_host(std::string_view destination) {
  const size_t at = destination.rfind('@');
  return std::string(at == std::string_view::npos ? destination : destination.substr(at + 1));
}

Fallible<void> check_name(std::string_view name) {
  // A unit name contains two names and is limited to 255 characters.
  constexpr size_t kLengthMax = 100;
  if (name.empty() || name.size() > kLengthMax) return failure("must have 1 to 100 characters");
  if (!consists_of(name, "._-") || name.front() == '.' || name.front() == '-') {
    return failure("may contain only letters, digits, '.', '_' and '-', and must not start with '.' or '-'");
  }
  return {};
}

Fallible<void> check_host_address(std::string_view address) {
  if (address == "0.0.0.0" || address == "::") return failure("must be an address that other hosts can connect to");
  const bool ipv6 = std::ranges::count(address, ':') >= 2 &&
                    address.find_first_not_of("0123456789abcdefABCDEF:.") == std::string_view::npos;
  const bool name = !address.empty() && is_letter_or_digit(address.front()) && consists_of(address, "._-");
  if (ipv6 || name) return {};
  return failure("must be a host name or an IP address, without a port");
}

Fallible<void> check_destination(std::string_view destination) {
  const std::string host = destination_host(destination);
  const std::string_view user = destination.substr(0, destination.size() - host.size());
  const bool valid =
      check_host_address(host).has_value() && consists_of(user, "._-@") && !user.starts_with('-') && user != "@";
  if (valid) return {};
  return failure("must be HOST or USER@HOST; a port belongs in [ssh] or in ~/.ssh/config");
}

Fallible<void> check_directory_path(std::string_view path, bool local) {
  if (!path.starts_with('/')) return failure("must be an absolute path");
  const auto allowed = [&](char c) {
    return is_letter_or_digit(c) || std::string_view("/._-+@=").contains(c) ||
           (local && (c == ' ' || static_cast<unsigned char>(c) >= 0x80));
  };
  if (!std::ranges::all_of(path, allowed) || path.ends_with(' ')) {
    return failure("may contain only letters, digits and the characters / . _ - + @ =");
  }
  // `destroy` can delete these directories.
  constexpr std::string_view kShared[] = {
      "/",          "/bin",  "/boot", "/dev", "/etc", "/home", "/lib", "/mnt",     "/opt",  "/root",    "/run",
      "/usr/local", "/sbin", "/srv",  "/tmp", "/usr", "/var",  "/sys", "/var/lib", "/proc", "/var/log", "/var/tmp"};
  if (std::ranges::find(kShared, path) != std::end(kShared))
    return failure("must be a directory that only this cluster uses");
  return {};
}

Fallible<void> check_cluster_id_text(std::string_view id) {
  if (check_name("id" + std::string(id))) return {};
  return failure("must be the id that `kz status` shows");
}

}  // namespace kz::deploy
