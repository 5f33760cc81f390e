#include "tests/sim/cluster/zk_view.h"

#include "core/kafka/znode/paths.h"

namespace kz::sim {

std::optional<zkdata::TopicNode> ZkView::topic(std::string_view name) const {
  const zk::Node* node = order_.model().tree.find(zkpath::topic(name));
  if (node == nullptr) return std::nullopt;
  const auto decoded = zkdata::decode_topic(as_text(node->data()));
  return decoded ? std::optional(*decoded) : std::nullopt;
}

std::optional<zkdata::PartitionStateNode> ZkView::state(const TopicPartition& tp) const {
  const zk::Node* node = order_.model().tree.find(zkpath::state(tp));
  if (node == nullptr) return std::nullopt;
  const auto decoded =
      zkdata::decode_partition_state(as_text(node->data()), order_.model().tree.stat_of(*node).version);
  return decoded ? std::optional(*decoded) : std::nullopt;
}

std::vector<BrokerId> ZkView::replicas(const TopicPartition& tp) const { return assignment(tp).replicas; }

zkdata::ReplicaAssignment ZkView::assignment(const TopicPartition& tp) const {
  auto node = topic(tp.topic);
  return node ? node->partitions[tp.partition] : zkdata::ReplicaAssignment();
}

bool ZkView::being_deleted(std::string_view topic) const {
  return order_.model().tree.find(zkpath::delete_topic(topic)) != nullptr;
}

BrokerId ZkView::controller() const {
  const zk::Node* node = order_.model().tree.find(zkpath::kController);
  if (node == nullptr) return -1;
  const auto decoded = zkdata::decode_controller(as_text(node->data()));
  return decoded ? decoded->broker : -1;
}

int32_t ZkView::controller_epoch() const {
  const zk::Node* node = order_.model().tree.find(zkpath::kControllerEpoch);
  const int32_t epoch = node == nullptr ? 0 : zkdata::decode_controller_epoch(as_text(node->data())).value_or(0);
  return epoch == INT32_MAX ? 0 : epoch;
}

int64_t ZkView::broker_epoch(BrokerId id) const {
  const zk::Node* node = order_.model().tree.find(zkpath::broker(id));
  return node == nullptr ? -1 : node->czxid;
}

}  // namespace kz::sim
