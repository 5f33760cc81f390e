// Admin operations on the feature levels of a cluster (KIP-584, KIP-778), and the levels of each Kafka release.
// Source: MetadataVersion.java and Feature.java @ 4.4.0; the first six metadata versions are from 3.4.0.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/admin/client.h"

namespace kz::admin {

// ---- Levels and releases ----

inline constexpr const char* kMetadataVersion = "metadata.version";
// The names of the metadata versions, such as "3.4-IV0". Index 0 is level 1.
std::span<const char* const> metadata_releases();
// Returns the level of a version such as "3.3-IV2", the highest level of a release such as "3.3", or 0 if unknown.
int16_t metadata_level(const std::string& release);
// Returns the default level of each feature at this metadata level, starting with metadata.version itself.
std::vector<std::pair<std::string, int16_t>> feature_levels_of(int16_t metadata_version);
// Formats a level of metadata.version by name ("3.4-IV0" or "UNKNOWN [99]"), and any other level as a number.
std::string feature_level_text(const std::string& feature, int16_t level);
// Returns the highest known level of a feature, or nullopt for an unknown feature.
std::optional<int16_t> highest_feature_level(const std::string& feature);
// Returns the metadata.version that this feature level requires, if any. Features have no other dependencies.
std::optional<int16_t> needed_metadata_level(const std::string& feature, int16_t level);

// ---- Operations ----

struct FeatureDescription {
  std::string name;
  int16_t min_version = 0;  // the range that the broker supports
  int16_t max_version = 0;
  int16_t finalized_min = 0;  // only shown by the tools of Kafka 2.7 to 3.2
  int16_t finalized = 0;      // the level in effect; 0 if the feature is disabled
  int64_t epoch = -1;         // of the finalized levels; -1 if unknown
};
// Returns the features that the selected broker supports, sorted by name.
Task<AdminResult<std::vector<FeatureDescription>>> describe_features(Client& client, Route route);

using FeatureLevels = std::map<std::string, int16_t>;
// Removes the features that the cluster does not support. Use this before applying all levels of a release, because
// older brokers have fewer features.
Task<AdminResult<FeatureLevels>> keep_supported_features(Client& client, FeatureLevels levels);

// The values are those of UpdateFeaturesRequest.UpgradeType.
enum class FeatureUpdateType : int8_t { kUpgrade = 1, kSafeDowngrade = 2, kUnsafeDowngrade = 3 };

struct UpdateFeaturesOptions {
  FeatureLevels levels{};  // level 0 disables a feature
  FeatureUpdateType type = FeatureUpdateType::kUpgrade;
  bool validate_only = false;  // the controller checks the request but changes nothing (requires Kafka 3.3)
};
// Returns an error for each feature that was not updated. If the whole request fails, every feature gets that error.
Task<std::map<std::string, AdminError>> update_features(Client& client, UpdateFeaturesOptions options);

}  // namespace kz::admin
