// Reads the JAAS file named by the system properties, and the ZooKeeper client's SASL login in it. Errors are one-line
// messages for the user. Source: ZooKeeperSaslClient.java, ZKClientConfig.java @ 3.8.0.
#pragma once
#include <optional>
#include <string>

#include "core/base/failure.h"
#include "core/zk/config/jaas.h"

namespace kz::cmd {

// Empty if java.security.auth.login.config is not set.
Fallible<zk::JaasFile> load_jaas_file(const zk::SystemProperties& properties);

// Reads the Client section, or the section named by zookeeper.sasl.clientconfig. Returns nullopt if there is no Client
// section or zookeeper.sasl.client is false.
Fallible<std::optional<zk::SaslLogin>> zk_client_login(const zk::SystemProperties& properties);

}  // namespace kz::cmd
