#include "core/admin/features.h"

#include <algorithm>

#include "core/kafka/message/api_versions.h"
#include "core/kafka/message/update_features.h"

namespace kz::admin {
namespace {

using kafka::ErrorCode;

constexpr const char* kMetadataReleases[] = {
    "3.0-IV1", "3.1-IV0", "3.2-IV0", "3.3-IV0", "3.3-IV1", "3.3-IV2", "3.3-IV3", "3.4-IV0", "3.5-IV0",
    "3.5-IV1", "3.5-IV2", "3.6-IV0", "3.6-IV1", "3.6-IV2", "3.7-IV0", "3.7-IV1", "3.7-IV2", "3.7-IV3",
    "3.7-IV4", "3.8-IV0", "3.9-IV0", "4.0-IV0", "4.0-IV1", "4.0-IV2", "4.0-IV3", "4.1-IV0", "4.1-IV1",
    "4.2-IV0", "4.2-IV1", "4.3-IV0", "4.4-IV0", "4.4-IV1", "4.4-IV2"};

struct FeatureStep {
  const char* feature;
  int16_t level;
  int16_t metadata;  // the level is the default from this metadata.version on
};
constexpr FeatureStep kFeatureSteps[] = {{"kraft.version", 1, 21},  {"transaction.version", 2, 24},
                                         {"group.version", 1, 22},  {"eligible.leader.replicas.version", 1, 26},
                                         {"share.version", 1, 28},  {"share.version", 2, 31},
                                         {"streams.version", 1, 29}};

std::vector<FeatureDescription> read_features(const kafka::ApiVersionsResponse& response) {
  std::vector<FeatureDescription> out;
  for (const auto& f : response.supported_features) {
    out.push_back({f.name, f.min_version, f.max_version, 0, 0, response.finalized_features_epoch});
  }
  std::ranges::sort(out, {}, &FeatureDescription::name);
  for (const auto& f : response.finalized_features) {
    const auto found = std::ranges::find(out, f.name, &FeatureDescription::name);
    if (found == out.end()) continue;
    found->finalized_min = f.min_version_level;
    found->finalized = f.max_version_level;
  }
  return out;
}

AnyRequest update_features_request(const UpdateFeaturesOptions& options) {
  return AnyRequest::of<kafka::UpdateFeaturesRequest, kafka::UpdateFeaturesResponse>([options](int16_t version) {
    kafka::UpdateFeaturesRequest request;
    for (const auto& [name, level] : options.levels) {
      auto& update = request.feature_updates.emplace_back();
      update.feature = name;
      update.max_version_level = level;
      if (version == 0) {
        update.allow_downgrade = options.type != FeatureUpdateType::kUpgrade;
      } else {
        update.upgrade_type = static_cast<int8_t>(options.type);
      }
    }
    request.validate_only = options.validate_only;
    return request;
  });
}

}  // namespace

std::span<const char* const> metadata_releases() { return kMetadataReleases; }

std::vector<std::pair<std::string, int16_t>> feature_levels_of(int16_t metadata_version) {
  std::vector<std::pair<std::string, int16_t>> out{{kMetadataVersion, metadata_version}};
  for (const FeatureStep& step : kFeatureSteps) {
    if (out.back().first != step.feature) out.emplace_back(step.feature, int16_t{0});
    if (metadata_version >= step.metadata) out.back().second = step.level;
  }
  return out;
}

std::optional<int16_t> needed_metadata_level(const std::string& feature, int16_t level) {
  if (feature == "eligible.leader.replicas.version" && level == 1) return metadata_level("4.0-IV1");
  return std::nullopt;
}

std::string feature_level_text(const std::string& feature, int16_t level) {
  if (feature != kMetadataVersion) return std::to_string(level);
  const auto index = static_cast<size_t>(level - 1);
  return index < std::size(kMetadataReleases) ? kMetadataReleases[index] : "UNKNOWN [" + std::to_string(level) + "]";
}

int16_t metadata_level(const std::string& release) {
  // The patch version is ignored, so "3.3.1" means "3.3".
  const size_t dot = release.find('.'), second = release.find('.', dot + 1);
  const std::string wanted = dot == std::string::npos ? release : release.substr(0, second);
  for (size_t i = std::size(kMetadataReleases); i-- > 0;) {
    const std::string_view name = kMetadataReleases[i];
    if (name == wanted || name.substr(0, name.find('-')) == wanted) return static_cast<int16_t>(i + 1);
  }
  return 0;
}

std::optional<int16_t> highest_feature_level(const std::string& feature) {
  if (feature == kMetadataVersion) return static_cast<int16_t>(std::size(kMetadataReleases));
  std::optional<int16_t> highest;
  for (const FeatureStep& step : kFeatureSteps) {
    if (feature == step.feature) highest = step.level;
  }
  return highest;
}

Task<AdminResult<std::vector<FeatureDescription>>> describe_features(Client& client, Route route) {
  kafka::ApiVersionsRequest request;
  request.client_software_name = "kz";
  request.client_software_version = KZ_VERSION;
  KZ_CO_TRY(const auto response, co_await client.send<kafka::ApiVersionsResponse>("describeFeatures", std::move(route),
                                                                                  0, std::move(request)));
  co_return read_features(response.body);
}

Task<AdminResult<FeatureLevels>> keep_supported_features(Client& client, FeatureLevels levels) {
  Route route = Route::any();
  KZ_CO_TRY(const auto supported, co_await describe_features(client, std::move(route)));
  std::erase_if(levels, [&](const auto& entry) {
    return std::ranges::count(supported, entry.first, &FeatureDescription::name) == 0;
  });
  co_return std::move(levels);
}

Task<std::map<std::string, AdminError>> update_features(Client& client, UpdateFeaturesOptions options) {
  const int16_t min_version = options.validate_only ? 1 : 0;
  AnyRequest request = update_features_request(options);
  const auto response = co_await client.send<kafka::UpdateFeaturesResponse>("updateFeatures", Route::controller(),
                                                                            min_version, std::move(request));
  std::map<std::string, AdminError> errors;
  if (!response || response->body.error_code != ErrorCode::kNone) {
    const AdminError error = response ? error_of(response->body).error() : response.error();
    for (const auto& entry : options.levels) errors[entry.first] = error;
    co_return std::move(errors);
  }
  for (const auto& result : response->body.results) {
    if (result.error_code != ErrorCode::kNone) errors[result.feature] = error_of(result).error();
  }
  co_return std::move(errors);
}

}  // namespace kz::admin
