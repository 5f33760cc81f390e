// Validates a broker's whole configuration before anything is created or connected, and reports every bad line at once.
#pragma once
#include <expected>
#include <string>
#include <vector>

#include "core/config/dynamic_config.h"
#include "storage/fs.h"

namespace kz::server {

// Runs load_config and the checks that need other layers: the syntax of zookeeper.connect, and comments after values.
// `fs` is used only to check whether paths exist. On failure, returns at least one problem, ordered by file and line.
// May be called from any thread.
std::expected<config::LoadedConfig, std::vector<config::ConfigProblem>> validate_broker_config(
    const config::ServerProperties& properties, storage::FileSystem& fs);

// Formats one line per problem, without a final newline.
std::string config_problems_text(const std::vector<config::ConfigProblem>& problems);

}  // namespace kz::server
