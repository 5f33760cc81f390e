// AddRaftVoter and RemoveRaftVoter, api keys 80 and 81: change the controllers of a KRaft quorum (KIP-853).
// Source: AddRaftVoterRequest.json, RemoveRaftVoterRequest.json and their responses @ 4.4.0. Sent only by the tools.
#pragma once
#include "core/kafka/codec.h"

namespace kz::kafka {

struct AddRaftVoterRequest {
  static constexpr const char* kName = "AddRaftVoterRequest";
  static constexpr int16_t kApiKey = 80, kMinVersion = 0, kMaxVersion = 1, kFlexibleSince = 0;

  struct Listener {
    std::string name{};
    std::string host{};
    int16_t port = 0;  // a uint16 on the wire

    static constexpr void fields(auto&& visit, auto& m) {
      visit(m.name, "Name");
      visit(m.host, "Host");
      visit(m.port, "Port");
    }
  };

  std::optional<std::string> cluster_id{};
  int32_t timeout_ms = 0;
  int32_t voter_id = 0;
  Uuid voter_directory_id{};
  std::vector<Listener> listeners{};
  bool ack_when_committed = true;

  static constexpr void fields(auto&& visit, auto& m) {
    visit(m.cluster_id, "ClusterId");
    visit(m.timeout_ms, "TimeoutMs");
    visit(m.voter_id, "VoterId");
    visit(m.voter_directory_id, "VoterDirectoryId");
    visit(m.listeners, "Listeners");
    visit(m.ack_when_committed, "AckWhenCommitted", since(1));
  }
};

struct AddRaftVoterResponse {
  static constexpr const char* kName = "AddRaftVoterResponse";
  static constexpr int16_t kApiKey = 80, kMinVersion = 0, kMaxVersion = 1, kFlexibleSince = 0;

  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  std::optional<std::string> error_message{};

  static constexpr void fields(auto&& visit, auto& m) {
    visit(m.throttle_time_ms, "ThrottleTimeMs");
    visit(m.error_code, "ErrorCode");
    visit(m.error_message, "ErrorMessage");
  }
};

struct RemoveRaftVoterRequest {
  static constexpr const char* kName = "RemoveRaftVoterRequest";
  static constexpr int16_t kApiKey = 81, kMinVersion = 0, kMaxVersion = 0, kFlexibleSince = 0;

  std::optional<std::string> cluster_id{};
  int32_t voter_id = 0;
  Uuid voter_directory_id{};

  static constexpr void fields(auto&& visit, auto& m) {
    visit(m.cluster_id, "ClusterId");
    visit(m.voter_id, "VoterId");
    visit(m.voter_directory_id, "VoterDirectoryId");
  }
};

struct RemoveRaftVoterResponse {
  static constexpr const char* kName = "RemoveRaftVoterResponse";
  static constexpr int16_t kApiKey = 81, kMinVersion = 0, kMaxVersion = 0, kFlexibleSince = 0;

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
