// ApiVersions v4 (Kafka 3.9), whose response also lists features with minimum level 0, which older clients cannot
// handle (KAFKA-17011). Otherwise the same as message/api_versions.h.
// Source: ApiVersionsRequest.json, ApiVersionsResponse.json @ 4.4.0. Sent only by the tools.
#pragma once
#include "core/kafka/message/api_versions.h"

namespace kz::kafka {

struct AllFeaturesRequest : ApiVersionsRequest {
  static constexpr int16_t kMinVersion = 4, kMaxVersion = 4;
};

struct AllFeaturesResponse : ApiVersionsResponse {
  static constexpr int16_t kMinVersion = 4, kMaxVersion = 4;
};

}  // namespace kz::kafka
