// Tries a server's Kerberos logins against the KDC. The dry run has checked only that the keytabs can be read.
// These functions block until the KDC responds or times out.
#pragma once
#include <string>

#include "core/config/dynamic_config.h"
#include "core/findings/finding.h"
#include "core/zk/config/config.h"
#include "core/zk/config/jaas.h"

namespace kz::cmd {

// For each listener with GSSAPI, gets a ticket for the advertised host as a client would, and accepts it.
Findings check_broker_kerberos(const config::BrokerConfigs& configs, const zk::JaasFile& jaas, const std::string& file);

// Does the same for the client port and, if `id` is set, for the server's own server.N line.
Findings check_zookeeper_kerberos(const zk::ZooConfig& config, std::optional<ServerId> id, const std::string& file);

}  // namespace kz::cmd
