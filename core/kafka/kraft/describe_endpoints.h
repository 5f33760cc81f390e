// DescribeCluster, api key 60, as of Kafka 4: adds fenced brokers (KIP-1073) and KRaft controllers, which do not serve
// Metadata (KIP-919). ZooKeeper-mode brokers support only version 0 (message/describe_cluster.h).
// Source: DescribeClusterRequest.json, DescribeClusterResponse.json @ 4.4.0. Sent only by the tools.
#pragma once
#include "core/kafka/codec.h"

namespace kz::kafka {

struct DescribeEndpointsRequest {
  static constexpr const char* kName = "DescribeClusterRequest";
  static constexpr int16_t kApiKey = 60, kMinVersion = 1, kMaxVersion = 2, kFlexibleSince = 0;

  static constexpr int8_t kBrokers = 1, kControllers = 2;

  bool include_cluster_authorized_operations = false;
  int8_t endpoint_type = kBrokers;
  bool include_fenced_brokers = false;

  static constexpr void fields(auto&& visit, auto& m) {
    visit(m.include_cluster_authorized_operations, "IncludeClusterAuthorizedOperations");
    visit(m.endpoint_type, "EndpointType");
    visit(m.include_fenced_brokers, "IncludeFencedBrokers", since(2));
  }
};

struct DescribeEndpointsResponse {
  static constexpr const char* kName = "DescribeClusterResponse";
  static constexpr int16_t kApiKey = 60, kMinVersion = 1, kMaxVersion = 2, kFlexibleSince = 0;

  struct Endpoint {
    int32_t broker_id = 0;
    std::string host{};
    int32_t port = 0;
    std::optional<std::string> rack{};
    bool is_fenced = false;

    static constexpr void fields(auto&& visit, auto& m) {
      visit(m.broker_id, "BrokerId");
      visit(m.host, "Host");
      visit(m.port, "Port");
      visit(m.rack, "Rack");
      visit(m.is_fenced, "IsFenced", since(2));
    }
  };

  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  std::optional<std::string> error_message{};
  int8_t endpoint_type = 1;
  std::string cluster_id{};
  int32_t controller_id = -1;
  std::vector<Endpoint> brokers{};
  int32_t cluster_authorized_operations = INT32_MIN;

  static constexpr void fields(auto&& visit, auto& m) {
    visit(m.throttle_time_ms, "ThrottleTimeMs");
    visit(m.error_code, "ErrorCode");
    visit(m.error_message, "ErrorMessage");
    visit(m.endpoint_type, "EndpointType");
    visit(m.cluster_id, "ClusterId");
    visit(m.controller_id, "ControllerId");
    visit(m.brokers, "Brokers");
    visit(m.cluster_authorized_operations, "ClusterAuthorizedOperations");
  }
};

}  // namespace kz::kafka
