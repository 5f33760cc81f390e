// kz features: shows and changes the feature levels of a cluster. Source: FeatureCommand.java @ 3.9.1 and 2.7.1.
#pragma once
#include <cstdint>
#include <expected>
#include <string>

#include "cmd/cli/command.h"
#include "cmd/kafka_client/tool_error.h"
#include "core/admin/features.h"

namespace kz::cmd {

extern const Command kFeaturesCommand;

// Returns the target levels from --metadata, --release-version and --feature. The value of --feature is NAME=LEVEL, or
// only NAME for `disable`.
std::expected<admin::FeatureLevels, ToolError> read_feature_updates(const Parsed& parsed);

// Returns the text that `feature-dependencies` prints for one feature level.
std::expected<std::string, ToolError> feature_dependencies(const std::string& feature, int16_t level);

}  // namespace kz::cmd
