#include "core/client/cluster.h"

namespace kz::client {

std::string rejection(const std::string& topic, kafka::ErrorCode error) {
  if (error == kafka::ErrorCode::kInvalidTopicException) return "Invalid topics: [" + topic + "]";
  if (error == kafka::ErrorCode::kTopicAuthorizationFailed) return "Not authorized to access topics: [" + topic + "]";
  return {};
}

TopicInfo topic_info(kafka::MetadataResponse::MetadataResponseTopic topic) {
  TopicInfo info;
  info.error = topic.error_code;
  info.id = topic.topic_id;
  info.internal = topic.is_internal;
  std::vector<Partitions::value_type> partitions;
  partitions.reserve(topic.partitions.size());
  for (auto& p : topic.partitions) {
    partitions.push_back({p.partition_index,
                          {p.error_code, p.leader_id, p.leader_epoch, std::move(p.replica_nodes),
                           std::move(p.isr_nodes), std::move(p.offline_replicas)}});
  }
  info.partitions = Partitions(std::move(partitions));
  return info;
}

std::map<std::string, TopicInfo> topics_from(std::vector<kafka::MetadataResponse::MetadataResponseTopic> topics) {
  std::map<std::string, TopicInfo> out;
  for (auto& t : topics) {
    if (!t.name) continue;
    TopicInfo& info = out[*t.name];
    info = topic_info(std::move(t));
  }
  return out;
}

Cluster cluster_from(kafka::MetadataResponse response) {
  Cluster cluster;
  cluster.id = response.cluster_id.value_or("");
  cluster.controller = response.controller_id;
  for (const auto& b : response.brokers) {
    cluster.nodes[b.node_id] = {b.node_id, b.host, static_cast<uint16_t>(b.port), b.rack};
  }
  cluster.topics = topics_from(std::move(response.topics));
  return cluster;
}

}  // namespace kz::client
