// Collects control requests per broker, and sends them in the order LeaderAndIsr, UpdateMetadata, StopReplica.
// Source: AbstractControllerBrokerRequestBatch @ 3.4.0.
// Owned by the Controller; not thread-safe.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/broker/controller/context.h"
#include "core/broker/controller/control_requests.h"

namespace kz::broker {

// The is_new flag of a partition in LeaderAndIsr.
enum class ReplicaAge : uint8_t {
  kExisting,
  kNew,  // the broker may create the log even while one of its log directories is offline
};

class RequestBatch {
 public:
  // `context` must outlive the batch. `send` delivers a request to one live broker. Without `uses_topic_ids`, the
  // requests have no topic ids, so that the local broker gets the same as the remote ones.
  using Send = std::function<void(BrokerId, ControlRequest)>;
  RequestBatch(const ControllerContext& context, BrokerId own_id, std::string inter_broker_listener,
               bool uses_topic_ids, Send send)
      : context_(context),
        own_id_(own_id),
        listener_(std::move(inter_broker_listener)),
        uses_topic_ids_(uses_topic_ids),
        send_(std::move(send)) {}

  // Adds the partition's current state to LeaderAndIsr for `brokers`, and to UpdateMetadata for all live brokers.
  void add_leader_and_isr(const std::vector<BrokerId>& brokers, const TopicPartition& tp, ReplicaAge age);
  // The same without UpdateMetadata, for a state that the brokers already have in their metadata.
  void add_leader_and_isr_only(const std::vector<BrokerId>& brokers, const TopicPartition& tp, ReplicaAge age);
  void add_stop_replica(BrokerId broker, const TopicPartition& tp, bool delete_partition);
  // Adds recipients and partitions to UpdateMetadata. Every recipient gets all partitions in the batch.
  void add_update_metadata(const std::vector<BrokerId>& brokers, const std::vector<TopicPartition>& partitions);
  void flush();
  void clear();

 private:
  kafka::Uuid id_to_send(const std::string& topic) const;
  void send_leader_and_isr();
  void send_update_metadata();
  void send_stop_replica();
  std::vector<LiveLeader> live_leaders(const std::map<TopicPartition, LeaderAndIsrPartition>& partitions) const;

  const ControllerContext& context_;
  const BrokerId own_id_;
  const std::string listener_;
  const bool uses_topic_ids_;
  const Send send_;
  std::map<BrokerId, std::map<TopicPartition, LeaderAndIsrPartition>> leader_and_isr_;
  std::map<BrokerId, std::map<TopicPartition, StopReplicaPartition>> stop_replica_;
  std::set<BrokerId> metadata_brokers_;
  std::map<TopicPartition, PartitionInfo> metadata_;
};

BrokerInfo to_broker_info(const zkdata::BrokerNode& node);

}  // namespace kz::broker
