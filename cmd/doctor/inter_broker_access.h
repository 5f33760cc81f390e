// Whether the authorizer lets the controller and the other brokers send their requests. A broker starts without that,
// and then never gets metadata. All brokers are assumed to log in as this one does.
#pragma once
#include <optional>
#include <string>

#include "cmd/doctor/broker_file.h"
#include "core/broker/security/acl.h"
#include "core/zk/config/jaas.h"

namespace kz::cmd {

// The ACLs on the cluster resource. root: a session without a chroot. Blocks.
std::expected<broker::AclSet, ToolError> read_cluster_acls(Znodes& root, const std::string& chroot);

// Null if there is no authorizer, or the configuration is invalid. acls: null if not known. May read a key store.
std::optional<InterBrokerAccess> inter_broker_access(const config::BrokerConfigs& configs, const zk::JaasFile& jaas,
                                                     const std::optional<broker::AclSet>& acls);

}  // namespace kz::cmd
