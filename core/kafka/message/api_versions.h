// ApiVersions, api key 18: lists the API versions that a broker supports. Most clients send it first.
// Source: ApiVersionsRequest.json, ApiVersionsResponse.json @ 3.4.0 and 4.4.0.
//   v1: throttle time.  v2: responds before throttling (KIP-219).
//   v3: flexible; client software name and version (KIP-511), features as tagged response fields (KIP-584).
//   v4 (Kafka 3.9): also lists features with minimum level 0, which older clients cannot handle (KAFKA-17011).
// The response header is v0 in all versions. If the request version is unsupported, the broker sends a v0 response with
// UNSUPPORTED_VERSION and its version range for this API.
#pragma once
#include "core/kafka/codec.h"

namespace kz::kafka {

struct ApiVersionsRequest {
  static constexpr const char* kName = "ApiVersionsRequest";
  static constexpr int16_t kApiKey = 18, kMinVersion = 0, kMaxVersion = 4, kFlexibleSince = 3;

  std::string client_software_name{};
  std::string client_software_version{};

  static constexpr void fields(auto&& visit, auto& m) {
    visit(m.client_software_name, "ClientSoftwareName", since(3).ignorable());
    visit(m.client_software_version, "ClientSoftwareVersion", since(3).ignorable());
  }
};

struct ApiVersionsResponse {
  static constexpr const char* kName = "ApiVersionsResponse";
  static constexpr int16_t kApiKey = 18, kMinVersion = 0, kMaxVersion = 4, kFlexibleSince = 3;

  struct ApiVersion {
    int16_t api_key = 0;
    int16_t min_version = 0;
    int16_t max_version = 0;

    static constexpr void fields(auto&& visit, auto& m) {
      visit(m.api_key, "ApiKey");
      visit(m.min_version, "MinVersion");
      visit(m.max_version, "MaxVersion");
    }
  };

  struct SupportedFeatureKey {
    std::string name{};
    int16_t min_version = 0;
    int16_t max_version = 0;

    static constexpr void fields(auto&& visit, auto& m) {
      visit(m.name, "Name", since(3));
      visit(m.min_version, "MinVersion", since(3));
      visit(m.max_version, "MaxVersion", since(3));
    }
  };

  struct FinalizedFeatureKey {
    std::string name{};
    int16_t max_version_level = 0;
    int16_t min_version_level = 0;

    static constexpr void fields(auto&& visit, auto& m) {
      visit(m.name, "Name", since(3));
      visit(m.max_version_level, "MaxVersionLevel", since(3));
      visit(m.min_version_level, "MinVersionLevel", since(3));
    }
  };

  ErrorCode error_code = ErrorCode::kNone;
  std::vector<ApiVersion> api_keys{};
  int32_t throttle_time_ms = 0;
  std::vector<SupportedFeatureKey> supported_features{};
  int64_t finalized_features_epoch = -1;
  std::vector<FinalizedFeatureKey> finalized_features{};
  bool zk_migration_ready = false;

  static constexpr void fields(auto&& visit, auto& m) {
    visit(m.error_code, "ErrorCode");
    visit(m.api_keys, "ApiKeys");
    visit(m.throttle_time_ms, "ThrottleTimeMs", since(1).ignorable());
  }
  static constexpr void tagged_fields(auto&& visit, auto& m) {
    visit(0, m.supported_features, "SupportedFeatures", since(3).ignorable());
    visit(1, m.finalized_features_epoch, "FinalizedFeaturesEpoch", since(3).ignorable());
    visit(2, m.finalized_features, "FinalizedFeatures", since(3).ignorable());
    visit(3, m.zk_migration_ready, "ZkMigrationReady", since(3).ignorable());
  }
};

}  // namespace kz::kafka
