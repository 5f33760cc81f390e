// ListConfigResources, api key 74: lists the resources that have a configuration (KIP-714, KIP-1142).
// Source: ListConfigResourcesRequest.json, ListConfigResourcesResponse.json @ 4.4.0. Sent only by the tools.
//   v0: only client metrics, since Kafka 3.7.  v1: any type, since 4.1.
#pragma once
#include "core/kafka/codec.h"

namespace kz::kafka {

struct ListConfigResourcesRequest {
  static constexpr const char* kName = "ListConfigResourcesRequest";
  static constexpr int16_t kApiKey = 74, kMinVersion = 0, kMaxVersion = 1, kFlexibleSince = 0;

  std::vector<int8_t> resource_types{};

  static constexpr void fields(auto&& visit, auto& m) {
    visit(m.resource_types, "ResourceTypes", since(1).ignorable());
  }
};

struct ListConfigResourcesResponse {
  static constexpr const char* kName = "ListConfigResourcesResponse";
  static constexpr int16_t kApiKey = 74, kMinVersion = 0, kMaxVersion = 1, kFlexibleSince = 0;

  struct ConfigResource {
    std::string resource_name{};
    int8_t resource_type = 16;

    static constexpr void fields(auto&& visit, auto& m) {
      visit(m.resource_name, "ResourceName");
      visit(m.resource_type, "ResourceType", since(1).ignorable());
    }
  };

  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  std::vector<ConfigResource> config_resources{};

  static constexpr void fields(auto&& visit, auto& m) {
    visit(m.throttle_time_ms, "ThrottleTimeMs");
    visit(m.error_code, "ErrorCode");
    visit(m.config_resources, "ConfigResources");
  }
};

}  // namespace kz::kafka
