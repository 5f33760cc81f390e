// kz features: the feature levels of a cluster. Source of behaviour: FeatureCommand.scala @ 3.4.0 and 2.7.1,
// MetadataVersion.java.
#pragma once
#include <cstdint>
#include <expected>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "cmd/cli/command.h"
#include "cmd/kafka/common/tool.h"

namespace kz::cmd {

extern const Command kFeaturesCommand;

inline constexpr const char* kMetadataVersion = "metadata.version";
// By level, from 1 on.
std::span<const char* const> metadata_releases();
// What a cluster of the release with this level has: metadata.version first, then the other features.
std::vector<std::pair<std::string, int16_t>> feature_levels_of(int16_t metadata_level);
// "3.4-IV0" for 8 of metadata.version, "UNKNOWN [99]" for one that nobody knows; other features' levels are numbers.
std::string feature_level_text(const std::string& feature, int16_t level);
// The level of "3.3-IV2", or the last one of "3.3"; 0 for what is no release.
int16_t metadata_level(const std::string& release);

// "NAME=LEVEL".
std::expected<std::pair<std::string, int16_t>, ToolError> read_feature_level(const std::string& text);
// The metadata.version without which a feature cannot have that level; features need nothing else.
std::optional<int16_t> needed_metadata_level(const std::string& feature, int16_t level);
// What a level of a feature needs of others, as `feature-dependencies` prints it.
std::expected<std::string, ToolError> feature_dependencies(const std::string& feature, int16_t level);

// --metadata RELEASE or --release-version RELEASE and --feature NAME=LEVEL, or with disable --feature NAME.
std::expected<std::map<std::string, int16_t>, ToolError> read_feature_updates(const Parsed& parsed);

}  // namespace kz::cmd
