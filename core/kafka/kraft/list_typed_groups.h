// ListGroups, api key 16, as of Kafka 3.7: adds the type of each group (KIP-848). ZooKeeper-mode brokers support at
// most version 4 (message/list_groups.h).
// Source: ListGroupsRequest.json, ListGroupsResponse.json @ 4.4.0. Sent only by the tools.
#pragma once
#include "core/kafka/codec.h"

namespace kz::kafka {

struct ListTypedGroupsRequest {
  static constexpr const char* kName = "ListGroupsRequest";
  static constexpr int16_t kApiKey = 16, kMinVersion = 5, kMaxVersion = 5, kFlexibleSince = 3;

  std::vector<std::string> states_filter{};
  std::vector<std::string> types_filter{};

  static constexpr void fields(auto&& visit, auto& m) {
    visit(m.states_filter, "StatesFilter");
    visit(m.types_filter, "TypesFilter");
  }
};

struct ListTypedGroupsResponse {
  static constexpr const char* kName = "ListGroupsResponse";
  static constexpr int16_t kApiKey = 16, kMinVersion = 5, kMaxVersion = 5, kFlexibleSince = 3;

  struct ListedGroup {
    std::string group_id{};
    std::string protocol_type{};
    std::string group_state{};
    std::string group_type{};

    static constexpr void fields(auto&& visit, auto& m) {
      visit(m.group_id, "GroupId");
      visit(m.protocol_type, "ProtocolType");
      visit(m.group_state, "GroupState");
      visit(m.group_type, "GroupType");
    }
  };

  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  std::vector<ListedGroup> groups{};

  static constexpr void fields(auto&& visit, auto& m) {
    visit(m.throttle_time_ms, "ThrottleTimeMs");
    visit(m.error_code, "ErrorCode");
    visit(m.groups, "Groups");
  }
};

}  // namespace kz::kafka
