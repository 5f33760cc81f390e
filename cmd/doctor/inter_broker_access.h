// Checks whether the authorizer allows requests from the controller and the other brokers. If it does not, a broker
// starts normally but never receives metadata. All brokers are assumed to authenticate as this one does.
#pragma once
#include <optional>
#include <string>

#include "cmd/doctor/broker_file.h"
#include "core/broker/security/acl.h"
#include "core/zk/config/jaas.h"

namespace kz::cmd {

// Reads the ACLs on the cluster resource. `root` is a session without a chroot. Blocks.
std::expected<broker::AclSet, ToolError> read_cluster_acls(Znodes& root, const std::string& chroot);

// Returns nullopt if there is no authorizer or the configuration is invalid. Pass nullopt for `acls` if they are
// unknown. May read a key store.
std::optional<InterBrokerAccess> inter_broker_access(const config::BrokerConfigs& configs, const zk::JaasFile& jaas,
                                                     const std::optional<broker::AclSet>& acls);

}  // namespace kz::cmd
