// UnregisterController, api key 94: removes the registration of a controller that has left the quorum.
// Source: UnregisterControllerRequest.json, UnregisterControllerResponse.json @ 4.4.0. Sent only by the tools.
#pragma once
#include "core/kafka/codec.h"

namespace kz::kafka {

struct UnregisterControllerRequest {
  static constexpr const char* kName = "UnregisterControllerRequest";
  static constexpr int16_t kApiKey = 94, kMinVersion = 0, kMaxVersion = 0, kFlexibleSince = 0;

  int32_t controller_id = 0;

  static constexpr void fields(auto&& visit, auto& m) { visit(m.controller_id, "ControllerId"); }
};

struct UnregisterControllerResponse {
  static constexpr const char* kName = "UnregisterControllerResponse";
  static constexpr int16_t kApiKey = 94, kMinVersion = 0, kMaxVersion = 0, kFlexibleSince = 0;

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
