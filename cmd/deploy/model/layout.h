// The files of `kz deploy` on a host, below HostSpec::install_dir. Its other state is the units and the owner files.
//
//   lock                     locked by the agent of the operator who is changing the cluster; contains the owner's name
//   members.json             the names of all hosts of the last `apply`
//   host.json                the HostRecord
//   bin/kz-SHA256            binaries
//   tls/                     keys, certificates and passwords of a secure cluster
//   ROLE/releases/ID/        a Release: release.json, its files, and `kz`, a link to its binary
//   ROLE/current             a link to the release that the next start uses
//   ROLE/previous            a link to the release that `rollback` restores
//   ROLE/*.json              the records of the selection, the last step and the running process
//   ROLE/logs/               the output of a server that systemd does not manage
//
// Releases and links are replaced by a rename, so a crash leaves the old or the new version.
#pragma once
#include <string>
#include <string_view>

#include "cmd/deploy/model/release.h"

namespace kz::deploy {

inline std::string role_dir(const HostSpec& host, Role role) { return host.install_dir + "/" + role_name(role); }
inline std::string current_dir(const HostSpec& host, Role role) { return role_dir(host, role) + "/current"; }
inline std::string current_binary(const HostSpec& host, Role role) { return current_dir(host, role) + "/kz"; }
inline std::string record_path(const HostSpec& host) { return host.install_dir + "/host.json"; }
inline std::string tls_dir(const HostSpec& host) { return host.install_dir + "/tls"; }

// The owner file is in each data directory. Its name has the cluster's name, and its content is the deploy-id. It is
// not hidden, so that `cp DIR/*` and `rm DIR/*` treat it like the data. Apache's servers ignore it.
inline constexpr std::string_view kOwnerFilePrefix = "kz-deploy-", kOwnerFileSuffix = ".id";
inline std::string owner_file_name(const std::string& cluster) {
  return std::string(kOwnerFilePrefix).append(cluster).append(kOwnerFileSuffix);
}

// Includes the host's name, because several hosts may share a machine.
inline std::string unit_name(const std::string& cluster, const HostSpec& host, Role role) {
  return "kz-" + cluster + "-" + host.name + "-" + role_name(role) + ".service";
}

}  // namespace kz::deploy
