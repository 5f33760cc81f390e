// A client's view of the cluster, built from Metadata responses: brokers, topics and partition leaders.
// Source: Cluster.java @ 3.4.0.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/base/topic_partition.h"
#include "core/client/partitions.h"
#include "core/kafka/error.h"
#include "core/kafka/message/metadata.h"
#include "core/kafka/uuid.h"

namespace kz::client {

struct ClusterNode {
  BrokerId id = -1;
  std::string host;
  uint16_t port = 0;
  std::optional<std::string> rack;
  // "host:port (id: 1 rack: null)", as Java prints a node.
  std::string text() const {
    return host + ":" + std::to_string(port) + " (id: " + std::to_string(id) + " rack: " + rack.value_or("null") + ")";
  }
};

struct TopicInfo {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  kafka::Uuid id;
  bool internal = false;
  Partitions partitions;
};

struct Cluster {
  std::string id;
  BrokerId controller = -1;
  std::map<BrokerId, ClusterNode> nodes;
  std::map<std::string, TopicInfo> topics;

  const PartitionInfo* find(const TopicPartition& tp) const {
    auto topic = topics.find(tp.topic);
    if (topic == topics.end()) return nullptr;
    auto partition = topic->second.partitions.find(tp.partition);
    return partition == topic->second.partitions.end() ? nullptr : &partition->second;
  }
  // Returns the leader of the partition, or -1 if it is unknown.
  BrokerId leader(const TopicPartition& tp) const {
    const PartitionInfo* p = find(tp);
    return p == nullptr ? -1 : p->leader;
  }
  const TopicInfo* topic(const std::string& name) const {
    auto it = topics.find(name);
    return it == topics.end() ? nullptr : &it->second;
  }
};

// Returns the message that Java's Metadata class throws for a non-retriable topic error (an invalid name or missing
// permissions). Returns "" for other errors.
std::string rejection(const std::string& topic, kafka::ErrorCode error);
// These move data out of their argument. Pass it with std::move to avoid holding two copies of large metadata.
TopicInfo topic_info(kafka::MetadataResponse::MetadataResponseTopic topic);
std::map<std::string, TopicInfo> topics_from(std::vector<kafka::MetadataResponse::MetadataResponseTopic> topics);
Cluster cluster_from(kafka::MetadataResponse response);

}  // namespace kz::client
