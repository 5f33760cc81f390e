// The wire values of ConfigResource.Type. Source: ConfigResource.java @ 3.4.0. Client metrics were added in 3.7 and
// groups in 4.0.
#pragma once
#include <cstdint>

namespace kz::kafka::config_resource {

inline constexpr int8_t kTopic = 2;
inline constexpr int8_t kBroker = 4;
inline constexpr int8_t kBrokerLogger = 8;
inline constexpr int8_t kClientMetrics = 16;
inline constexpr int8_t kGroup = 32;

}  // namespace kz::kafka::config_resource
