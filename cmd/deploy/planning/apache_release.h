// The releases of a cluster that was adopted from Apache. Pure functions.
//
// The configuration of an adopted server is its own file, overridden by the settings of cluster.toml. Servers can be
// added after `migrate --finish` has moved the settings to cluster.toml, and get their configuration only from there.
// inter.broker.protocol.version stays at the value that the cluster speaks until Implementation::kKzOnly raises it.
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
// Fails if the spec asks for something that the selected implementation cannot do.
Fallible<Release> release_in_adopted_cluster(const ClusterSpec& spec, const ClusterFacts& facts, const HostSpec& host,
                                             Release rendered, Implementation implementation);

// Reports the targets that would take the cluster back past a point of no return, the settings that a return to
// Apache's server loses, and what a new server lacks of the configuration that all adopted ones have.
void check_adopted_targets(const ClusterSpec& spec, const ClusterFacts& facts, const Targets& targets,
                           cmd::Findings& findings);

// Fails if the host's server runs Apache, or if the migration must be finished first.
Fallible<void> check_adopted_removal(const ClusterSpec& spec, const ClusterFacts& facts, const HostSpec& host,
                                     Role role);

// The state after `migrate --finish`.
struct FinishedMigration {
  ClusterSpec spec{};
  ClusterFacts facts{};  // with the new ServerFacts::apache_config
};
// Moves the settings of each migrated server from Apache's file to the spec. Secrets, the keys that locate the server,
// and those that `is_valid` rejects stay in a copy of the file, which the spec then names.
using SettingCheck = Fallible<void> (*)(Role role, const std::string& key, const std::string& value);
Fallible<FinishedMigration> finished_migration(const ClusterSpec& spec, const ClusterFacts& facts,
                                               SettingCheck is_valid);

// The absolute paths of the keytabs and ticket caches that a release's settings and environment name.
std::vector<std::string> kerberos_credentials(const Release& release);

}  // namespace kz::deploy
