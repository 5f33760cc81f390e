// kz features: shows and changes the feature levels of a cluster. Source: FeatureCommand.scala @ 3.4.0 and 2.7.1.
#pragma once
#include <expected>

#include "cmd/cli/command.h"
#include "cmd/kafka/common/tool_error.h"
#include "core/admin/features.h"

namespace kz::cmd {

extern const Command kFeaturesCommand;

// Returns the target levels from --metadata, --release-version and --feature. The value of --feature is NAME=LEVEL, or
// only NAME for `disable`.
std::expected<admin::FeatureLevels, ToolError> read_feature_updates(const Parsed& parsed);

}  // namespace kz::cmd
