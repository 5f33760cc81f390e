// UnregisterBroker, api key 64: removes the registration of a decommissioned broker from a KRaft cluster (KIP-631).
// Source: UnregisterBrokerRequest.json, UnregisterBrokerResponse.json @ 3.4.0. Sent only by the tools.
#pragma once
#include "core/kafka/codec.h"

namespace kz::kafka {

struct UnregisterBrokerRequest {
  static constexpr const char* kName = "UnregisterBrokerRequest";
  static constexpr int16_t kApiKey = 64, kMinVersion = 0, kMaxVersion = 0, kFlexibleSince = 0;

  int32_t broker_id = 0;

  static constexpr void fields(auto&& visit, auto& m) { visit(m.broker_id, "BrokerId"); }
};

struct UnregisterBrokerResponse {
  static constexpr const char* kName = "UnregisterBrokerResponse";
  static constexpr int16_t kApiKey = 64, kMinVersion = 0, kMaxVersion = 0, kFlexibleSince = 0;

  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  std::optional<std::string> error_message{};

  static constexpr void fields(auto&& visit, auto& m) {
    visit(m.throttle_time_ms, "ThrottleTimeMs");
    visit(m.error_code, "ErrorCode");
    visit(m.error_message, "ErrorMessage");
  }
};

}  // namespace kz::kafka
