// ListOffsets, api key 2, with the tiered storage lookups: earliest local offset (v8, KIP-405), latest tiered offset
// (v9, KIP-1005) and earliest offset pending upload (v11, KIP-1023). ZooKeeper-mode brokers support at most version 7
// (message/list_offsets.h).
// Source: ListOffsetsRequest.json, ListOffsetsResponse.json @ 4.4.0. Sent only by the tools.
#pragma once
#include "core/kafka/message/list_offsets.h"

namespace kz::kafka {

struct ListTieredOffsetsRequest {
  static constexpr const char* kName = "ListOffsetsRequest";
  static constexpr int16_t kApiKey = 2, kMinVersion = 8, kMaxVersion = 11, kFlexibleSince = 6;

  // Special values of `timestamp`, in addition to those of ListOffsetsRequest.
  static constexpr int64_t kEarliestLocal = -4, kLatestTiered = -5, kEarliestPendingUpload = -6;

  int32_t replica_id = 0;
  int8_t isolation_level = 0;
  std::vector<ListOffsetsRequest::ListOffsetsTopic> topics{};
  int32_t timeout_ms = 0;

  static constexpr void fields(auto&& visit, auto& m) {
    visit(m.replica_id, "ReplicaId");
    visit(m.isolation_level, "IsolationLevel");
    visit(m.topics, "Topics");
    visit(m.timeout_ms, "TimeoutMs", since(10).ignorable());
  }
};

struct ListTieredOffsetsResponse {
  static constexpr const char* kName = "ListOffsetsResponse";
  static constexpr int16_t kApiKey = 2, kMinVersion = 8, kMaxVersion = 11, kFlexibleSince = 6;

  int32_t throttle_time_ms = 0;
  std::vector<ListOffsetsResponse::ListOffsetsTopicResponse> topics{};

  static constexpr void fields(auto&& visit, auto& m) {
    visit(m.throttle_time_ms, "ThrottleTimeMs");
    visit(m.topics, "Topics");
  }
};

}  // namespace kz::kafka
