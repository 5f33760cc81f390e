// The releases of a cluster that was adopted from Apache. Pure functions.
//
// kz's configuration is Apache's own file, overridden by the settings of cluster.toml. A server that is added later
// gets the file of the first adopted server of its role. inter.broker.protocol.version stays at the value that the
// cluster speaks until Implementation::kKzOnly raises it.
#pragma once
#include <string>

#include "cmd/deploy/planning/plan.h"

namespace kz::deploy {

inline constexpr const char* kProtocolVersionSetting = "inter.broker.protocol.version";
// The highest value that kz supports, such as "3.9-IV0".
std::string highest_protocol_version();
// The value that Apache's broker runs with; "0.0" if the broker's release is not known.
std::string apache_protocol_version(const ServerFacts& broker);

// Whether any server of the spec was adopted.
bool is_adopted(const ClusterSpec& spec);
// Whether the host is reachable, has this role, and runs Apache's server at its next start.
bool selects_apache(const HostSpec& host, Role role, const ClusterFacts& facts);

// Turns the result of render_release() into the release of that server in an adopted cluster. The result has an id.
// Fails if a host is unreachable, or if the spec asks for something that the selected implementation cannot do.
Fallible<Release> release_in_adopted_cluster(const ClusterSpec& spec, const ClusterFacts& facts, const HostSpec& host,
                                             Release rendered, Implementation implementation);

// Reports the targets that would take the cluster back past a point of no return, and the settings that a return to
// Apache's server loses.
void check_return_to_apache(const ClusterSpec& spec, const ClusterFacts& facts, const Targets& targets,
                            cmd::Findings& findings);

// Fails if the host's server runs Apache, or is the last one whose configuration the new servers of its role use.
Fallible<void> check_adopted_removal(const ClusterSpec& spec, const ClusterFacts& facts, const HostSpec& host,
                                     Role role);

// The absolute paths of the keytabs and ticket caches that a release's settings and environment name.
std::vector<std::string> kerberos_credentials(const Release& release);

}  // namespace kz::deploy
