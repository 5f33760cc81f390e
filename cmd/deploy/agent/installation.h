// Creates and removes what a host has besides its releases: the user, the directories, the binaries and the units.
#pragma once
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cmd/deploy/agent/service.h"

namespace kz::deploy {

// Fails if the agent is root and a server's user could replace files in the install directory. That user could then
// make the agent run anything.
Fallible<void> check_install_dir_is_protected(const HostSpec& host);

// See PrepareHost. Returns false if nothing changed.
Fallible<bool> prepare_host(const HostSpec& host, const PrepareHost& request);
std::vector<std::string> read_members(const HostSpec& host);

// Returns an empty record if there is none. An unreadable one is a failure, because it might name another cluster.
Fallible<HostRecord> read_record(const HostSpec& host);
// Returns false if nothing changed.
Fallible<bool> write_record(const HostSpec& host, const HostRecord& record);

// Returns their checksums.
std::vector<std::string> installed_binaries(const HostSpec& host);
bool has_binary(const HostSpec& host, const std::string& sha256);
// Fails, and leaves nothing behind, if the binary does not run on this host.
Fallible<void> write_binary(const HostSpec& host, const std::string& sha256, std::string_view content);
Fallible<void> check_binary_runs(const HostSpec& host, const std::string& sha256);
// Removes the binaries that no release uses, except those in `keep`.
void prune_binaries(const HostSpec& host, std::set<std::string> keep);

// See Uninstall. Data that names another server, or a cluster other than a non-empty `cluster_id`, is rejected. Returns
// false if nothing changed.
Fallible<bool> uninstall_server(const LocalServer& server, const Uninstall& request, const std::string& cluster_id);

}  // namespace kz::deploy
