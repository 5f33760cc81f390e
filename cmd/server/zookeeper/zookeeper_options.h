// Converts a ZooConfig to the options of the data directory, the data tree and TLS.
#pragma once
#include <string>

#include "core/base/failure.h"
#include "core/tls/settings.h"
#include "core/zk/config/config.h"
#include "core/zk/tree/tree.h"
#include "net/zk/server_connections.h"
#include "storage/zk/data_dir.h"

namespace kz::server {

storage::zk::DataDirOptions data_dir_options(const zk::ZooConfig& config);
zk::TreeOptions tree_options(const zk::ZooConfig& config);
// `prefix` is "ssl." for the client ports, or "ssl.quorum." for the quorum ports and the admin server.
Fallible<tls::Settings> tls_settings(const zk::ZooConfig& config, const std::string& prefix);

}  // namespace kz::server
