// The names of Kafka's internal topics. Source: Topic.java @ 3.4.0.
#pragma once
#include <string_view>

namespace kz::kafka {

inline constexpr std::string_view kOffsetsTopic = "__consumer_offsets";
inline constexpr std::string_view kTransactionsTopic = "__transaction_state";
inline constexpr bool is_internal_topic(std::string_view topic) {
  return topic == kOffsetsTopic || topic == kTransactionsTopic;
}

}  // namespace kz::kafka
