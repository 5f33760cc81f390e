// The records of __share_group_state, in which Kafka 4 stores the progress of share groups. A key starts with an int16
// type and a value with an int16 version. kz does not implement share groups; dump-log uses these.
// Source: Share{Snapshot,Update}{Key,Value}.json, ShareCoordinatorRecordSerde.java @ 4.4.0; KIP-932.
#pragma once
#include <string>

#include "core/base/failure.h"
#include "core/kafka/codec.h"

namespace kz::kafka {

struct ShareStateKey {
  static constexpr const char* kName = "ShareSnapshotKey";
  static constexpr int16_t kMinVersion = 0, kMaxVersion = 0, kFlexibleSince = kNeverFlexible;

  static constexpr int16_t kSnapshot = 0, kUpdate = 1;  // record types

  std::string group_id{};
  Uuid topic_id{};
  int32_t partition = 0;

  static constexpr void fields(auto&& visit, auto& m) {
    visit(m.group_id, "GroupId");
    visit(m.topic_id, "TopicId");
    visit(m.partition, "Partition");
  }
};

struct ShareStateBatch {
  int64_t first_offset = 0;
  int64_t last_offset = 0;
  int8_t delivery_state = 0;
  int16_t delivery_count = 0;

  static constexpr void fields(auto&& visit, auto& m) {
    visit(m.first_offset, "FirstOffset");
    visit(m.last_offset, "LastOffset");
    visit(m.delivery_state, "DeliveryState");
    visit(m.delivery_count, "DeliveryCount");
  }
};

struct ShareSnapshotValue {
  static constexpr const char* kName = "ShareSnapshotValue";
  static constexpr int16_t kMinVersion = 0, kMaxVersion = 0, kFlexibleSince = 0;

  int32_t snapshot_epoch = 0;
  int32_t state_epoch = 0;
  int32_t leader_epoch = 0;
  int64_t start_offset = 0;
  int64_t create_timestamp = 0;
  int64_t write_timestamp = 0;
  std::vector<ShareStateBatch> state_batches{};
  int32_t delivery_complete_count = -1;

  static constexpr void fields(auto&& visit, auto& m) {
    visit(m.snapshot_epoch, "SnapshotEpoch");
    visit(m.state_epoch, "StateEpoch");
    visit(m.leader_epoch, "LeaderEpoch");
    visit(m.start_offset, "StartOffset");
    visit(m.create_timestamp, "CreateTimestamp");
    visit(m.write_timestamp, "WriteTimestamp");
    visit(m.state_batches, "StateBatches");
  }
  static constexpr void tagged_fields(auto&& visit, auto& m) {
    visit(0, m.delivery_complete_count, "DeliveryCompleteCount");
  }
};

struct ShareUpdateValue {
  static constexpr const char* kName = "ShareUpdateValue";
  static constexpr int16_t kMinVersion = 0, kMaxVersion = 0, kFlexibleSince = 0;

  int32_t snapshot_epoch = 0;
  int32_t leader_epoch = 0;
  int64_t start_offset = 0;
  std::vector<ShareStateBatch> state_batches{};
  int32_t delivery_complete_count = -1;

  static constexpr void fields(auto&& visit, auto& m) {
    visit(m.snapshot_epoch, "SnapshotEpoch");
    visit(m.leader_epoch, "LeaderEpoch");
    visit(m.start_offset, "StartOffset");
    visit(m.state_batches, "StateBatches");
  }
  static constexpr void tagged_fields(auto&& visit, auto& m) {
    visit(0, m.delivery_complete_count, "DeliveryCompleteCount");
  }
};

// Returns the record type, or nullopt if the key is too short.
std::optional<int16_t> share_key_type(Bytes key);
// These return {"type":"0","data":{...}} and {"version":"0","data":{...}} for the types above, or an error message.
Fallible<std::string> share_key_json(Bytes key);
Fallible<std::string> share_value_json(int16_t type, Bytes value);

}  // namespace kz::kafka
