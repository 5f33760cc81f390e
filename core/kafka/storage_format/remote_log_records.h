// The records of __remote_log_metadata, in which Kafka tracks segments in tiered storage (KIP-405). kz does not
// implement tiered storage; dump-log uses these. Source: RemoteLogSegmentMetadataRecord.json,
// RemoteLogSegmentMetadataUpdateRecord.json, RemotePartitionDeleteMetadataRecord.json, RemoteLogMetadataSerde.java @
// 4.4.0.
//   record := frameVersion uvarint (1), apiKey uvarint, version uvarint, body
#pragma once
#include <string>

#include "core/base/failure.h"
#include "core/kafka/codec.h"

namespace kz::kafka {

struct RemotePartitionId {
  std::string name{};
  Uuid id{};
  int32_t partition = 0;

  static constexpr void fields(auto&& visit, auto& m) {
    visit(m.name, "Name");
    visit(m.id, "Id");
    visit(m.partition, "Partition");
  }
};

struct RemoteSegmentId {
  RemotePartitionId topic_id_partition{};
  Uuid id{};

  static constexpr void fields(auto&& visit, auto& m) {
    visit(m.topic_id_partition, "TopicIdPartition");
    visit(m.id, "Id");
  }
};

struct RemoteSegmentRecord {
  static constexpr const char* kName = "RemoteLogSegmentMetadataRecord";
  static constexpr int16_t kApiKey = 0, kMinVersion = 0, kMaxVersion = 0, kFlexibleSince = 0;

  struct LeaderEpochEntry {
    int32_t leader_epoch = 0;
    int64_t offset = 0;

    static constexpr void fields(auto&& visit, auto& m) {
      visit(m.leader_epoch, "LeaderEpoch");
      visit(m.offset, "Offset");
    }
  };

  RemoteSegmentId segment{};
  int64_t start_offset = 0;
  int64_t end_offset = 0;
  int32_t broker_id = 0;
  int64_t max_timestamp_ms = 0;
  int64_t event_timestamp_ms = 0;
  std::vector<LeaderEpochEntry> segment_leader_epochs{};
  int32_t segment_size_in_bytes = 0;
  std::optional<Slice> custom_metadata{};
  int8_t state = 0;
  bool txn_index_empty = false;

  static constexpr void fields(auto&& visit, auto& m) {
    visit(m.segment, "RemoteLogSegmentId");
    visit(m.start_offset, "StartOffset");
    visit(m.end_offset, "EndOffset");
    visit(m.broker_id, "BrokerId");
    visit(m.max_timestamp_ms, "MaxTimestampMs");
    visit(m.event_timestamp_ms, "EventTimestampMs");
    visit(m.segment_leader_epochs, "SegmentLeaderEpochs");
    visit(m.segment_size_in_bytes, "SegmentSizeInBytes");
    visit(m.custom_metadata, "CustomMetadata");
    visit(m.state, "RemoteLogSegmentState");
  }
  static constexpr void tagged_fields(auto&& visit, auto& m) { visit(0, m.txn_index_empty, "TxnIndexEmpty"); }
};

struct RemoteSegmentUpdateRecord {
  static constexpr const char* kName = "RemoteLogSegmentMetadataUpdateRecord";
  static constexpr int16_t kApiKey = 1, kMinVersion = 0, kMaxVersion = 0, kFlexibleSince = 0;

  RemoteSegmentId segment{};
  int32_t broker_id = 0;
  int64_t event_timestamp_ms = 0;
  std::optional<Slice> custom_metadata{};
  int8_t state = 0;

  static constexpr void fields(auto&& visit, auto& m) {
    visit(m.segment, "RemoteLogSegmentId");
    visit(m.broker_id, "BrokerId");
    visit(m.event_timestamp_ms, "EventTimestampMs");
    visit(m.custom_metadata, "CustomMetadata");
    visit(m.state, "RemoteLogSegmentState");
  }
};

struct RemotePartitionDeleteRecord {
  static constexpr const char* kName = "RemotePartitionDeleteMetadataRecord";
  static constexpr int16_t kApiKey = 2, kMinVersion = 0, kMaxVersion = 0, kFlexibleSince = 0;

  RemotePartitionId topic_id_partition{};
  int32_t broker_id = 0;
  int64_t event_timestamp_ms = 0;
  int8_t state = 0;

  static constexpr void fields(auto&& visit, auto& m) {
    visit(m.topic_id_partition, "TopicIdPartition");
    visit(m.broker_id, "BrokerId");
    visit(m.event_timestamp_ms, "EventTimestampMs");
    visit(m.state, "RemotePartitionDeleteState");
  }
};

// Formats a record as Java does, "RemoteLogSegmentMetadata{remoteLogSegmentId=...}", or returns an error message.
Fallible<std::string> remote_log_text(Bytes record);

}  // namespace kz::kafka
