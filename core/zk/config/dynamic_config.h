// Names and contents of the files of dynamic reconfiguration:
//   <zoo.cfg>                        the static settings, and dynamicConfigFile=<path of the current dynamic file>
//   <zoo.cfg>.dynamic.<version hex>  the committed configuration, sorted; the version is only in the file name
//   <zoo.cfg>.dynamic.next           the last proposed configuration with its version; removed when committed
//   <zoo.cfg>.bak                    a backup of zoo.cfg from before the server lines were moved out
// Source: QuorumPeerConfig.writeDynamicConfig, editStaticConfig, getVersionFromFilename @ 3.8.0. Pure functions.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/zk/config/quorum_config.h"

namespace kz::zk {

std::string dynamic_config_name(const std::string& config_file, int64_t version);
std::string next_config_name(const std::string& config_file);
// Parses the hexadecimal version after the last dot. Returns nullopt if there is none.
std::optional<int64_t> version_in_name(std::string_view file);

std::string dynamic_config_text(const QuorumConfig& config, bool with_version);
// Rewrites zoo.cfg to point to `dynamic_file`. Removes the server, group, weight and peerType lines, and the client
// port if `erase_client_port` is set. Unlike Apache, it preserves comments and line order.
std::string static_config_text(std::string_view text, const std::string& dynamic_file, bool erase_client_port);

}  // namespace kz::zk
