// MetadataImage: a broker's metadata cache: live brokers, the controller, topics and partition states. An image is
// immutable and is replaced as a whole. Metadata responses are built from it.
// Source: ZkMetadataCache.scala @ 3.4.0. Thread rule: images are shared, const and thread-safe.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/base/shared_map.h"
#include "core/base/topic_partition.h"
#include "core/broker/config_types.h"
#include "core/kafka/endpoint.h"
#include "core/kafka/uuid.h"
#include "core/ports/log.h"

namespace kz::broker {

// The leader of a partition that is being deleted (LeaderAndIsr.scala).
inline constexpr BrokerId kLeaderDuringDelete = -2;

// The endpoint of a listener, or null.
const Endpoint* find_endpoint(const std::vector<Endpoint>& endpoints, std::string_view listener);
// Formats the log message for a broker that lacks the listener on which this broker must reach it.
std::string missing_listener(BrokerId broker, std::string_view listener, std::string_view consequence);

struct BrokerInfo {
  BrokerId id = -1;
  std::vector<Endpoint> endpoints;
  std::optional<std::string> rack;
  int64_t epoch = -1;  // czxid of its registration
  const Endpoint* endpoint(std::string_view listener) const { return find_endpoint(endpoints, listener); }
  friend bool operator==(const BrokerInfo&, const BrokerInfo&) = default;
};

struct PartitionInfo {
  BrokerId leader = kNoLeader;
  LeaderEpoch leader_epoch = -1;
  int32_t partition_epoch = -1;  // version of the state znode
  int32_t controller_epoch = -1;
  std::vector<BrokerId> replicas;  // never empty in an image
  std::vector<BrokerId> isr;
  std::vector<BrokerId> offline;  // replicas on failed directories
  friend bool operator==(const PartitionInfo&, const PartitionInfo&) = default;
};

struct TopicInfo {
  std::string name;
  kafka::Uuid id;  // zero below inter.broker.protocol.version 2.8
  // By partition number; never empty. There may be gaps for partitions that the controller has not sent yet, which
  // partition_count() includes.
  std::map<int32_t, PartitionInfo> partitions;
  int32_t partition_count() const { return partitions.rbegin()->first + 1; }
  const PartitionInfo* partition(int32_t number) const;
};

// The content of an UpdateMetadata request. `live_brokers` replaces the previous list. Partitions are deltas, and the
// leader kLeaderDuringDelete removes a partition.
struct MetadataUpdate {
  struct Topic {
    std::string name;
    kafka::Uuid id;
    std::vector<std::pair<int32_t, PartitionInfo>> partitions;
  };
  BrokerId controller_id = -1;
  int32_t controller_epoch = -1;
  std::vector<BrokerInfo> live_brokers;
  std::vector<Topic> topics;
};

class MetadataImage {
 public:
  using Topics = SharedMap<std::string, std::shared_ptr<const TopicInfo>>;

  BrokerId controller_id() const { return controller_id_; }  // -1 if unknown
  const std::map<BrokerId, BrokerInfo>& brokers() const { return brokers_; }
  const BrokerInfo* broker(BrokerId id) const;
  bool alive(BrokerId id) const { return broker(id) != nullptr; }
  const Topics& topics() const { return topics_; }
  // Increases when a topic is created or deleted, or changes its id or its number of partitions.
  uint64_t topics_version() const { return topics_version_; }
  const TopicInfo* topic(std::string_view name) const;
  const TopicInfo* topic(kafka::Uuid id) const;
  const PartitionInfo* partition(std::string_view topic_name, int32_t number) const;
  // The number of partitions over which an internal topic spreads its keys. It comes from the topic's znode, because
  // the metadata lacks partitions that have never had a leader. If the znode is unreadable, the metadata must do.
  std::optional<int32_t> coordinator_partition_count(std::string_view topic_name) const;
  // The partition of an internal topic that stores a group or a transactional id, or null if it is unknown.
  const PartitionInfo* coordinator_partition(std::string_view topic_name, std::string_view key) const;

  // Returns the image after an update. Unchanged topics are shared with this image, so the cost is proportional to the
  // update.
  std::shared_ptr<const MetadataImage> apply(const MetadataUpdate& update) const;
  std::shared_ptr<const MetadataImage> with_coordinator_partition_count(std::string topic_name, int32_t count) const;

 private:
  BrokerId controller_id_ = -1;
  std::map<BrokerId, BrokerInfo> brokers_;
  Topics topics_;
  uint64_t topics_version_ = 0;
  SharedMap<kafka::Uuid, std::shared_ptr<const TopicInfo>> by_id_;
  std::map<std::string, int32_t, std::less<>> coordinator_partition_counts_;
};

using MetadataImagePtr = std::shared_ptr<const MetadataImage>;

}  // namespace kz::broker
