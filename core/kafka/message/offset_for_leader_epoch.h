// OffsetForLeaderEpoch, api key 23: returns the end offset of a leader epoch. Followers and consumers use it to detect
// log divergence. Source: OffsetForLeaderEpochRequest.json, OffsetForLeaderEpochResponse.json @ 3.4.0.
//   v1: leader epoch in the response (KIP-279).  v2: current leader epoch, throttle time (KIP-320).  v3: replica id
//   (KIP-392). v4: flexible.
// The tagged fields are an extension of kz (core/kafka/log_end.h). Other clients skip them.
#pragma once
#include "core/kafka/codec.h"

namespace kz::kafka {

struct OffsetForLeaderEpochRequest {
  static constexpr const char* kName = "OffsetForLeaderEpochRequest";
  static constexpr int16_t kApiKey = 23, kMinVersion = 0, kMaxVersion = 4, kFlexibleSince = 4;

  struct OffsetForLeaderPartition {
    int32_t partition = 0;
    int32_t current_leader_epoch = -1;
    int32_t leader_epoch = 0;

    static constexpr void fields(auto&& visit, auto& m) {
      visit(m.partition, "Partition");
      visit(m.current_leader_epoch, "CurrentLeaderEpoch", since(2).ignorable());
      visit(m.leader_epoch, "LeaderEpoch");
    }
  };

  struct OffsetForLeaderTopic {
    std::string topic{};
    std::vector<OffsetForLeaderPartition> partitions{};

    static constexpr void fields(auto&& visit, auto& m) {
      visit(m.topic, "Topic");
      visit(m.partitions, "Partitions");
    }
  };

  int32_t replica_id = -2;
  std::vector<OffsetForLeaderTopic> topics{};

  static constexpr void fields(auto&& visit, auto& m) {
    visit(m.replica_id, "ReplicaId", since(3).ignorable());
    visit(m.topics, "Topics");
  }
};

struct OffsetForLeaderEpochResponse {
  static constexpr const char* kName = "OffsetForLeaderEpochResponse";
  static constexpr int16_t kApiKey = 23, kMinVersion = 0, kMaxVersion = 4, kFlexibleSince = 4;

  struct KzEpochStart {
    int32_t epoch = 0;
    int64_t offset = 0;
    friend bool operator==(const KzEpochStart&, const KzEpochStart&) = default;

    static constexpr void fields(auto&& visit, auto& m) {
      visit(m.epoch, "KzEpoch");
      visit(m.offset, "KzOffset");
    }
  };

  struct EpochEndOffset {
    ErrorCode error_code = ErrorCode::kNone;
    int32_t partition = 0;
    int32_t leader_epoch = -1;
    int64_t end_offset = -1;
    std::vector<KzEpochStart> epoch_starts{};
    int32_t complete_epoch = -2;
    bool other_topic = false;
    bool has_gap = false;
    bool log_missing = false;
    bool log_lost = false;
    int64_t election_wait_ms = -1;  // from the controller: the rest of its wait for replicas; INT64_MAX if unlimited

    static constexpr void fields(auto&& visit, auto& m) {
      visit(m.error_code, "ErrorCode");
      visit(m.partition, "Partition");
      visit(m.leader_epoch, "LeaderEpoch", since(1).ignorable());
      visit(m.end_offset, "EndOffset");
    }
    static constexpr void tagged_fields(auto&& visit, auto& m) {
      visit(10000, m.epoch_starts, "KzEpochStarts", since(4).ignorable());
      visit(10001, m.complete_epoch, "KzCompleteEpoch", since(4).ignorable());
      visit(10002, m.other_topic, "KzOtherTopic", since(4).ignorable());
      visit(10003, m.has_gap, "KzHasGap", since(4).ignorable());
      visit(10004, m.election_wait_ms, "KzElectionWaitMs", since(4).ignorable());
      visit(10005, m.log_missing, "KzLogMissing", since(4).ignorable());
      visit(10006, m.log_lost, "KzLogLost", since(4).ignorable());
    }
  };

  struct OffsetForLeaderTopicResult {
    std::string topic{};
    std::vector<EpochEndOffset> partitions{};

    static constexpr void fields(auto&& visit, auto& m) {
      visit(m.topic, "Topic");
      visit(m.partitions, "Partitions");
    }
  };

  int32_t throttle_time_ms = 0;
  std::vector<OffsetForLeaderTopicResult> topics{};

  static constexpr void fields(auto&& visit, auto& m) {
    visit(m.throttle_time_ms, "ThrottleTimeMs", since(2).ignorable());
    visit(m.topics, "Topics");
  }
};

}  // namespace kz::kafka
