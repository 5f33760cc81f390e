// What a zoo.cfg says to the data directory, the tree and the client port.
#pragma once
#include <expected>
#include <string>

#include "core/tls/settings.h"
#include "core/zk/config/config.h"
#include "core/zk/tree/tree.h"
#include "net/zk/server_connections.h"
#include "storage/zk/data_dir.h"

namespace kz::server {

storage::zk::DataDirOptions data_dir_options(const zk::ZooConfig& config);
zk::TreeOptions tree_options(const zk::ZooConfig& config);
// The keys under "ssl." (client ports) or "ssl.quorum." (between servers, and the admin server).
std::expected<tls::Settings, std::string> tls_settings(const zk::ZooConfig& config, const std::string& prefix);

}  // namespace kz::server
