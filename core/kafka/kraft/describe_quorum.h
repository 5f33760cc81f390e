// DescribeQuorum, api key 55: describes the leader, voters and replica offsets of the KRaft metadata log (KIP-595).
// Source: DescribeQuorumRequest.json, DescribeQuorumResponse.json @ 3.9.1. Sent only by the tools.
//   v1: last fetch and last caught-up timestamps (KIP-836).
//   v2: error messages, directory ids and the listeners of the voters (KIP-853).
#pragma once
#include "core/kafka/codec.h"
#include "core/kafka/kraft/raft_voters.h"

namespace kz::kafka {

struct DescribeQuorumRequest {
  static constexpr const char* kName = "DescribeQuorumRequest";
  static constexpr int16_t kApiKey = 55, kMinVersion = 0, kMaxVersion = 2, kFlexibleSince = 0;

  struct PartitionData {
    int32_t partition_index = 0;

    static constexpr void fields(auto&& visit, auto& m) { visit(m.partition_index, "PartitionIndex"); }
  };

  struct TopicData {
    std::string topic_name{};
    std::vector<PartitionData> partitions{};

    static constexpr void fields(auto&& visit, auto& m) {
      visit(m.topic_name, "TopicName");
      visit(m.partitions, "Partitions");
    }
  };

  std::vector<TopicData> topics{};

  static constexpr void fields(auto&& visit, auto& m) { visit(m.topics, "Topics"); }
};

struct DescribeQuorumResponse {
  static constexpr const char* kName = "DescribeQuorumResponse";
  static constexpr int16_t kApiKey = 55, kMinVersion = 0, kMaxVersion = 2, kFlexibleSince = 0;

  struct ReplicaState {
    int32_t replica_id = 0;
    Uuid replica_directory_id{};
    int64_t log_end_offset = 0;
    int64_t last_fetch_timestamp = -1;
    int64_t last_caught_up_timestamp = -1;

    static constexpr void fields(auto&& visit, auto& m) {
      visit(m.replica_id, "ReplicaId");
      visit(m.replica_directory_id, "ReplicaDirectoryId", since(2));
      visit(m.log_end_offset, "LogEndOffset");
      visit(m.last_fetch_timestamp, "LastFetchTimestamp", since(1).ignorable());
      visit(m.last_caught_up_timestamp, "LastCaughtUpTimestamp", since(1).ignorable());
    }
  };

  struct PartitionData {
    int32_t partition_index = 0;
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> error_message{};
    int32_t leader_id = 0;
    int32_t leader_epoch = 0;
    int64_t high_watermark = 0;
    std::vector<ReplicaState> current_voters{};
    std::vector<ReplicaState> observers{};

    static constexpr void fields(auto&& visit, auto& m) {
      visit(m.partition_index, "PartitionIndex");
      visit(m.error_code, "ErrorCode");
      visit(m.error_message, "ErrorMessage", since(2).ignorable());
      visit(m.leader_id, "LeaderId");
      visit(m.leader_epoch, "LeaderEpoch");
      visit(m.high_watermark, "HighWatermark");
      visit(m.current_voters, "CurrentVoters");
      visit(m.observers, "Observers");
    }
  };

  struct TopicData {
    std::string topic_name{};
    std::vector<PartitionData> partitions{};

    static constexpr void fields(auto&& visit, auto& m) {
      visit(m.topic_name, "TopicName");
      visit(m.partitions, "Partitions");
    }
  };

  struct Node {
    int32_t node_id = 0;
    std::vector<AddRaftVoterRequest::Listener> listeners{};

    static constexpr void fields(auto&& visit, auto& m) {
      visit(m.node_id, "NodeId");
      visit(m.listeners, "Listeners");
    }
  };

  ErrorCode error_code = ErrorCode::kNone;
  std::optional<std::string> error_message{};
  std::vector<TopicData> topics{};
  std::vector<Node> nodes{};

  static constexpr void fields(auto&& visit, auto& m) {
    visit(m.error_code, "ErrorCode");
    visit(m.error_message, "ErrorMessage", since(2).ignorable());
    visit(m.topics, "Topics");
    visit(m.nodes, "Nodes", since(2));
  }
};

}  // namespace kz::kafka
