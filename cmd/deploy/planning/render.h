// Renders the configuration files and the systemd unit of a server. Pure functions whose results depend only on their
// arguments, because a release that differs between two runs would restart the server.
#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "cmd/deploy/model/facts.h"

namespace kz::deploy {

// All keys of the server's configuration file: the defaults of kz deploy, the spec's settings and the computed keys.
Settings server_settings(const ClusterSpec& spec, const HostSpec& host, Role role);

// Formats a properties file, sorted by key. Any key and value survives parsing.
std::string properties_text(const Settings& settings);
// Parses a properties file. Empty if the text is invalid.
Settings parse_settings(const std::string& text);
// The keys of the release's configuration file.
Settings release_settings(const Release& release);
// The host's address if the release was rendered with all_interfaces = false, and otherwise "".
std::string bound_address(const Release& release);
// Returns the words of the settings that look like absolute paths.
std::set<std::string> mentioned_paths(const Release& release);

// The command line of a server whose release is in `release_dir`, starting with the binary.
std::vector<std::string> server_command(Role role, const std::string& release_dir);

// Resolves ServiceManager::kAuto.
bool uses_systemd(const HostSpec& host, const HostFacts& facts);
// The unit that runs the `current` release, with the user and the directory of `release`.
// With `needs_owner_file`, the server does not use a data directory that lacks the cluster's owner file.
std::string unit_text(const ClusterSpec& spec, const HostSpec& host, const Release& release,
                      bool needs_owner_file = true);

// Returns the release that runs kz with the spec's configuration. It is not sealed and has no revision.
Release render_release(const ClusterSpec& spec, const HostSpec& host, Role role, const Binary& binary, bool systemd);
// Returns a short hash of the values in their order.
std::string content_id(const std::vector<std::string>& values);
// Sets the id.
Release sealed(Release release);

// The files of `kz deploy render`, by relative path: HOST/ followed by the file's path on that host.
std::map<std::string, std::string> rendered_files(const ClusterSpec& spec);

}  // namespace kz::deploy
