// Which levels a release of Kafka brings. Source: MetadataVersion.java, Feature.java @ 4.4.0 and, for the first
// six, 3.4.0.
#include "cmd/kafka/cluster/features.h"

namespace kz::cmd {
namespace {

// The first is level 1.
constexpr const char* kMetadataReleases[] = {
    "3.0-IV1", "3.1-IV0", "3.2-IV0", "3.3-IV0", "3.3-IV1", "3.3-IV2", "3.3-IV3", "3.4-IV0", "3.5-IV0",
    "3.5-IV1", "3.5-IV2", "3.6-IV0", "3.6-IV1", "3.6-IV2", "3.7-IV0", "3.7-IV1", "3.7-IV2", "3.7-IV3",
    "3.7-IV4", "3.8-IV0", "3.9-IV0", "4.0-IV0", "4.0-IV1", "4.0-IV2", "4.0-IV3", "4.1-IV0", "4.1-IV1",
    "4.2-IV0", "4.2-IV1", "4.3-IV0", "4.4-IV0", "4.4-IV1", "4.4-IV2"};

struct FeatureStep {
  const char* feature;
  int16_t level;
  int16_t metadata;  // from this level of metadata.version on
};
constexpr FeatureStep kSteps[] = {{"kraft.version", 1, 21},  {"transaction.version", 2, 24},
                                  {"group.version", 1, 22},  {"eligible.leader.replicas.version", 1, 26},
                                  {"share.version", 1, 28},  {"share.version", 2, 31},
                                  {"streams.version", 1, 29}};

}  // namespace

std::span<const char* const> metadata_releases() { return kMetadataReleases; }

std::vector<std::pair<std::string, int16_t>> feature_levels_of(int16_t metadata_level) {
  std::vector<std::pair<std::string, int16_t>> out{{kMetadataVersion, metadata_level}};
  for (const FeatureStep& step : kSteps) {
    if (out.back().first != step.feature) out.emplace_back(step.feature, int16_t{0});
    if (metadata_level >= step.metadata) out.back().second = step.level;
  }
  return out;
}

std::optional<int16_t> needed_metadata_level(const std::string& feature, int16_t level) {
  if (feature == "eligible.leader.replicas.version" && level == 1) return metadata_level("4.0-IV1");
  return std::nullopt;
}

std::expected<std::string, ToolError> feature_dependencies(const std::string& feature, int16_t level) {
  const std::string what = feature + "=" + std::to_string(level);
  if (feature == kMetadataVersion) {
    if (level < 1 || static_cast<size_t>(level) > std::size(kMetadataReleases)) {
      return std::unexpected(ToolError("", "Unknown metadata.version " + std::to_string(level)));
    }
    return what + " (" + feature_level_text(feature, level) + ") has no dependencies.";
  }
  int16_t last = -1;
  for (const FeatureStep& step : kSteps) {
    if (feature == step.feature) last = step.level;
  }
  if (last < 0) return std::unexpected(ToolError("", "Unknown feature: " + feature));
  if (level < 0 || level > last) {
    return std::unexpected(ToolError("", "No feature:" + feature + " with feature level " + std::to_string(level)));
  }
  if (const auto needed = needed_metadata_level(feature, level)) {
    return what + " requires:\n    metadata.version=" + std::to_string(*needed) + " (" +
           feature_level_text(kMetadataVersion, *needed) + ")";
  }
  return what + " has no dependencies.";
}

std::string feature_level_text(const std::string& feature, int16_t level) {
  if (feature != kMetadataVersion) return std::to_string(level);
  const auto index = static_cast<size_t>(level - 1);
  return index < std::size(kMetadataReleases) ? kMetadataReleases[index] : "UNKNOWN [" + std::to_string(level) + "]";
}

int16_t metadata_level(const std::string& release) {
  // "3.3.1" is "3.3".
  const size_t dot = release.find('.'), second = release.find('.', dot + 1);
  const std::string wanted = dot == std::string::npos ? release : release.substr(0, second);
  for (size_t i = std::size(kMetadataReleases); i-- > 0;) {
    const std::string_view name = kMetadataReleases[i];
    if (name == wanted || name.substr(0, name.find('-')) == wanted) return static_cast<int16_t>(i + 1);
  }
  return 0;
}

}  // namespace kz::cmd
