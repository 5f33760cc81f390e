// Pure functions that encode and decode the JSON in Kafka's znodes. Decoders accept keys in any order, ignore unknown
// keys, and check the version only where Apache Kafka does. Source: kafka/zk/ZkData.scala @ 3.4.0.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/base/topic_partition.h"
#include "core/kafka/endpoint.h"
#include "core/kafka/uuid.h"

namespace kz::zkdata {

// /brokers/ids/<id>, version 5 (KIP-584).
struct BrokerNode {
  BrokerId id = -1;                        // from the path
  std::vector<kafka::Endpoint> endpoints;  // hosts without brackets
  int32_t jmx_port = -1;
  std::optional<std::string> rack;
  int64_t timestamp_ms = 0;
  int64_t epoch = -1;  // czxid, from the stat
  // Whether the broker supports the consumer protocol (KIP-848). Only kz writes this; Apache Kafka ignores it.
  bool consumer_protocol = false;
  friend bool operator==(const BrokerNode&, const BrokerNode&) = default;
};
std::string endpoint_url(const kafka::Endpoint& endpoint);  // "PLAINTEXT://host:9092"
std::string encode_broker(const BrokerNode& node);
// Versions 1 to 5.
Result<BrokerNode> decode_broker(BrokerId id, std::string_view json);

// Returns the elements of `all` that are not in `others`, in their original order.
std::vector<BrokerId> without(std::vector<BrokerId> all, const std::vector<BrokerId>& others);

// A partition's replicas. `adding` and `removing` are the subsets that an ongoing reassignment changes (KIP-455).
struct ReplicaAssignment {
  std::vector<BrokerId> replicas;
  std::vector<BrokerId> adding;
  std::vector<BrokerId> removing;
  bool being_reassigned() const { return !adding.empty() || !removing.empty(); }
  std::vector<BrokerId> origin() const;  // without those being added
  std::vector<BrokerId> target() const;  // without those being removed
  friend bool operator==(const ReplicaAssignment&, const ReplicaAssignment&) = default;
};

// /brokers/topics/<topic>, version 3.
struct TopicNode {
  kafka::Uuid topic_id;  // zero if the znode has no id
  std::map<int32_t, ReplicaAssignment> partitions;
  friend bool operator==(const TopicNode&, const TopicNode&) = default;
};
std::string encode_topic(const TopicNode& node);
Result<TopicNode> decode_topic(std::string_view json);

// /brokers/topics/<topic>/partitions/<p>/state.
struct PartitionStateNode {
  BrokerId leader = kNoLeader;
  LeaderEpoch leader_epoch = 0;
  std::vector<BrokerId> isr;
  int32_t controller_epoch = 0;
  bool recovering = false;       // leader_recovery_state 1 (KIP-704)
  int32_t partition_epoch = -1;  // stat.version
  // Apache's controller ignores and removes the next three keys.
  // kz_wait_until_ms: there is no leader, and the controller waits for replicas until this wall clock time.
  std::optional<int64_t> wait_until_ms{};
  // kz_lossy_epoch: the last leader epoch whose leader could not prove that it had all committed records.
  LeaderEpoch lossy_epoch = -1;
  // kz_lost: the ISR members that have started without their logs since the last election.
  std::vector<BrokerId> lost{};
  friend bool operator==(const PartitionStateNode&, const PartitionStateNode&) = default;
};
std::string encode_partition_state(const PartitionStateNode& node);
Result<PartitionStateNode> decode_partition_state(std::string_view json, int32_t zk_version);

// /config/<type>/<entity>. All values are strings.
std::string encode_config(const std::map<std::string, std::string>& config);
// Empty data is an empty configuration.
Result<std::map<std::string, std::string>> decode_config(std::string_view json);

// /config/changes/config_change_N, version 2; version 1 is read too. entity_path: "topics/foo", "brokers/<default>".
std::string encode_config_change(std::string_view entity_path);
Result<std::string> decode_config_change(std::string_view json);

// /controller. Kafka 3.4 and later write version 2, with kraft_controller_epoch. Without it, version 1 is written.
struct ControllerNode {
  BrokerId broker = -1;
  int64_t timestamp_ms = 0;
  std::optional<int32_t> kraft_controller_epoch;
};
std::string encode_controller(const ControllerNode& node);
Result<ControllerNode> decode_controller(std::string_view json);

// /controller_epoch: a decimal number.
std::string encode_controller_epoch(int32_t epoch);
Result<int32_t> decode_controller_epoch(std::string_view text);

std::string encode_cluster_id(std::string_view id);
Result<std::string> decode_cluster_id(std::string_view json);

// /latest_producer_id_block. `end` is inclusive.
struct ProducerIdBlock {
  BrokerId broker = -1;
  int64_t start = 0;
  int64_t end = 0;
  friend bool operator==(const ProducerIdBlock&, const ProducerIdBlock&) = default;
};
constexpr int64_t kProducerIdBlockSize = 1000;
std::string encode_producer_id_block(const ProducerIdBlock& block);
Result<ProducerIdBlock> decode_producer_id_block(std::string_view json);
// Returns the block after the one stored in `node`, assigned to `broker`. An empty znode yields the first block.
Result<ProducerIdBlock> next_producer_id_block(std::string_view node, BrokerId broker);

// /admin/reassign_partitions.
std::string encode_reassignment(const std::map<TopicPartition, std::vector<BrokerId>>& partitions);
Result<std::map<TopicPartition, std::vector<BrokerId>>> decode_reassignment(std::string_view json);

// /admin/preferred_replica_election and /isr_change_notification/N: {"version":1,"partitions":[{topic,partition}]}.
std::string encode_partition_list(const std::vector<TopicPartition>& partitions);
Result<std::vector<TopicPartition>> decode_partition_list(std::string_view json);

// /log_dir_event_notification/N.
std::string encode_log_dir_event(BrokerId broker);
Result<BrokerId> decode_log_dir_event(std::string_view json);

// /feature (status 1 means enabled). The feature list is always empty in a ZooKeeper-mode cluster up to 3.4.
std::string encode_feature(bool enabled, bool min_levels);
// Also returns false for malformed data.
bool decode_feature_enabled(std::string_view json);

}  // namespace kz::zkdata
