// The contents of the LeaderAndIsr and StopReplica control requests, independent of the wire version. A controller in
// this process passes these structs directly; requests from a remote controller are decoded into them.
// Source: LeaderAndIsrRequest.json, StopReplicaRequest.json @ 3.4.0.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/kafka/error.h"
#include "core/kafka/uuid.h"
#include "core/ports/log.h"

namespace kz::broker {

// Whether the ids prove that two topics with the same name are different (KIP-516). A zero id means unknown.
inline bool is_other_topic(kafka::Uuid one, kafka::Uuid other) {
  return !one.is_zero() && !other.is_zero() && one != other;
}

struct LeaderAndIsrPartition {
  TopicPartition tp;
  kafka::Uuid topic_id;  // zero below inter.broker.protocol.version 2.8
  int32_t controller_epoch = 0;
  BrokerId leader = -1;
  LeaderEpoch leader_epoch = 0;
  std::vector<BrokerId> isr;
  int32_t partition_epoch = 0;  // version of the state znode
  std::vector<BrokerId> replicas;
  bool is_new = false;             // the log may be created even while a directory is offline
  std::vector<BrokerId> adding{};  // replicas that an ongoing reassignment adds or removes (KIP-455)
  std::vector<BrokerId> removing{};
  bool recovering = false;                   // the leader was chosen by an unclean election (KIP-704)
  std::optional<LeaderEpoch> lossy_epoch{};  // see zkdata::PartitionStateNode; nullopt from Apache's controller
};

struct LiveLeader {
  BrokerId id = -1;
  std::string host;
  int32_t port = 0;
};

struct LeaderAndIsrUpdate {
  BrokerId controller_id = -1;
  int32_t controller_epoch = 0;
  std::vector<LeaderAndIsrPartition> partitions;
  std::vector<LiveLeader> live_leaders;
};

struct StopReplicaPartition {
  TopicPartition tp;
  LeaderEpoch leader_epoch = -1;  // -2: the topic is being deleted
  bool delete_partition = false;
};

struct StopReplicaUpdate {
  BrokerId controller_id = -1;
  int32_t controller_epoch = 0;
  std::vector<StopReplicaPartition> partitions;
};

struct PartitionError {
  TopicPartition tp;
  kafka::ErrorCode code = kafka::ErrorCode::kNone;
};

// If `code` is not kNone, nothing was applied and `partitions` is empty.
struct LeadershipResult {
  kafka::ErrorCode code = kafka::ErrorCode::kNone;
  std::vector<PartitionError> partitions;
};

}  // namespace kz::broker
