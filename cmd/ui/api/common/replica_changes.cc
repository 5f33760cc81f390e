#include "cmd/ui/api/common/replica_changes.h"

#include <algorithm>
#include <map>
#include <utility>

namespace kz::cmd::ui {

void ReplicaChanges::observe(const admin::ClusterStatus& metadata, int64_t time_ms) {
  const auto add = [&](const char* kind, BrokerId broker, size_t partitions) {
    recent_.push_front({recent_.empty() ? 0 : recent_.front().id + 1, time_ms, kind, broker, partitions});
    if (recent_.size() > kChangesMax) recent_.pop_back();
  };
  std::set<BrokerId> up;
  for (const auto& node : metadata.brokers) up.insert(node.first);
  for (const BrokerId id : since_ms_ ? up_ : metadata.down_brokers()) {
    if (!up.contains(id)) add("down", id, 0);
  }
  for (const BrokerId id : up) {
    if (since_ms_ && !up_.contains(id)) add("up", id, 0);
  }

  std::map<BrokerId, size_t> left, joined, elected;
  for (const auto& [name, topic] : metadata.topics) {
    const auto before = topics_.find(name);
    if (before == topics_.end() || before->second.id != topic.id) continue;
    for (const auto& [index, now] : topic.partitions) {
      const auto found = before->second.partitions.find(index);
      if (found == before->second.partitions.end()) continue;
      const auto& old = found->second;
      for (const BrokerId id : old.isr) {
        if (std::ranges::count(now.isr, id) == 0) ++left[id];
      }
      for (const BrokerId id : now.isr) {
        if (std::ranges::count(old.isr, id) == 0) ++joined[id];
      }
      if (now.leader != old.leader) ++elected[now.leader];
    }
  }
  for (const auto& [id, count] : left) add("left_isr", id, count);
  for (const auto& [id, count] : joined) add("joined_isr", id, count);
  for (const auto& [id, count] : elected) add(id < 0 ? "offline" : "elected", id, count);

  since_ms_ = since_ms_.value_or(time_ms);
  up_ = std::move(up);
  topics_ = metadata.topics;
}

}  // namespace kz::cmd::ui
