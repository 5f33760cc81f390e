// What a client knows of the cluster: brokers, topics and leaders, from Metadata responses. Source: Cluster.java
// @ 3.4.0.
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
  // Leader of a partition, -1 when not known.
  BrokerId leader(const TopicPartition& tp) const {
    const PartitionInfo* p = find(tp);
    return p == nullptr ? -1 : p->leader;
  }
  const TopicInfo* topic(const std::string& name) const {
    auto it = topics.find(name);
    return it == topics.end() ? nullptr : &it->second;
  }
};

// What Java's Metadata throws for a topic that asking again does not give: illegal names, missing rights. "" for
// others.
std::string rejection(const std::string& topic, kafka::ErrorCode error);
// They take the answer apart: given away, it does not stand beside what is made of it.
TopicInfo topic_info(kafka::MetadataResponse::MetadataResponseTopic topic);
std::map<std::string, TopicInfo> topics_from(std::vector<kafka::MetadataResponse::MetadataResponseTopic> topics);
Cluster cluster_from(kafka::MetadataResponse response);

}  // namespace kz::client
