// The defaults of cluster.toml, and the syntax of its names and paths. These values appear in unit names, paths, shell
// commands and configuration files, so only harmless characters are allowed.
#pragma once
#include <string>
#include <string_view>

#include "core/base/failure.h"

namespace kz::deploy {

inline constexpr const char* kDefaultUser = "kafka";
inline constexpr const char* kDefaultLogDir = "/var/lib/kafka";
inline constexpr const char* kDefaultZooKeeperDir = "/var/lib/zookeeper";
inline std::string default_install_dir(const std::string& cluster) { return "/opt/kz/" + cluster; }

// The directories of a host on the operator's machine, below a directory that belongs to the cluster.
struct LocalDirs {
  std::string install, kafka, zookeeper;
};
LocalDirs local_dirs(const std::string& cluster_dir, const std::string& host);

// Removes USER@ from an ssh destination.
std::string destination_host(std::string_view destination);

// Each function fails with the rule that the value breaks, such as "must not be empty".
Fallible<void> check_name(std::string_view name);  // of a cluster, a host or a user
Fallible<void> check_cluster_id_text(std::string_view id);
Fallible<void> check_host_address(std::string_view address);
Fallible<void> check_destination(std::string_view destination);
// For a normalized path. Spaces and non-ASCII characters are allowed only on a local host.
Fallible<void> check_directory_path(std::string_view path, bool local);

}  // namespace kz::deploy
