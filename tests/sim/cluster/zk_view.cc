#include "tests/sim/cluster/zk_view.h"

#include "core/broker/zk/paths.h"

namespace kz::sim {

std::optional<broker::TopicNode> ZkView::topic(std::string_view name) const {
  const zk::Node* node = order_.model().tree.find(broker::zkpath::topic(name));
  if (node == nullptr) return std::nullopt;
  return broker::decode_topic(as_text(node->data())).value();
}

std::optional<broker::PartitionStateNode> ZkView::state(const TopicPartition& tp) const {
  const zk::Node* node = order_.model().tree.find(broker::zkpath::state(tp));
  if (node == nullptr) return std::nullopt;
  return broker::decode_partition_state(as_text(node->data()), 0).value();
}

std::vector<BrokerId> ZkView::replicas(const TopicPartition& tp) const {
  auto node = topic(tp.topic);
  return node ? node->partitions[tp.partition].replicas : std::vector<BrokerId>();
}

bool ZkView::being_deleted(std::string_view topic) const {
  return order_.model().tree.find(broker::zkpath::delete_topic(topic)) != nullptr;
}

}  // namespace kz::sim
