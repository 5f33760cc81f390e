// The JAAS file that the system properties name, and the login of a ZooKeeper client in it. Errors are one line for the
// user. Source: ZooKeeperSaslClient.java, ZKClientConfig.java @ 3.8.0.
#pragma once
#include <expected>
#include <optional>
#include <string>

#include "core/zk/config/jaas.h"

namespace kz::cmd {

// Empty if java.security.auth.login.config is not set.
std::expected<zk::JaasFile, std::string> load_jaas_file(const zk::SystemProperties& properties);

// The section Client, or the one that zookeeper.sasl.clientconfig names. Null: there is none, or zookeeper.sasl.client
// is false.
std::expected<std::optional<zk::SaslLogin>, std::string> zk_client_login(const zk::SystemProperties& properties);

}  // namespace kz::cmd
