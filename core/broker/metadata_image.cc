#include "core/broker/metadata_image.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/check.h"
#include "core/kafka/internal_topics.h"

namespace kz::broker {

const Endpoint* find_endpoint(const std::vector<Endpoint>& endpoints, std::string_view listener) {
  const auto it = std::ranges::find(endpoints, listener, &Endpoint::listener);
  return it == endpoints.end() ? nullptr : &*it;
}

std::string missing_listener(BrokerId broker, std::string_view listener, std::string_view consequence) {
  return fmt::format(
      "Broker {} has no listener {}, which this broker uses to reach other brokers (inter.broker.listener.name, "
      "control.plane.listener.name): {}. Configure the same listener name on all brokers",
      broker, listener, consequence);
}

const PartitionInfo* TopicInfo::partition(int32_t number) const {
  const auto it = partitions.find(number);
  return it == partitions.end() ? nullptr : &it->second;
}

const BrokerInfo* MetadataImage::broker(BrokerId id) const {
  const auto it = brokers_.find(id);
  return it == brokers_.end() ? nullptr : &it->second;
}

const TopicInfo* MetadataImage::topic(std::string_view name) const {
  const auto* found = topics_.find(name);
  return found ? found->get() : nullptr;
}

const TopicInfo* MetadataImage::topic(kafka::Uuid id) const {
  const auto* found = by_id_.find(id);
  return found ? found->get() : nullptr;
}

const PartitionInfo* MetadataImage::partition(std::string_view topic_name, int32_t number) const {
  const TopicInfo* info = topic(topic_name);
  return info ? info->partition(number) : nullptr;
}

std::optional<int32_t> MetadataImage::coordinator_partition_count(std::string_view topic_name) const {
  const auto stored = coordinator_partition_counts_.find(topic_name);
  if (stored != coordinator_partition_counts_.end()) return stored->second;
  const TopicInfo* info = topic(topic_name);
  return info ? std::optional(info->partition_count()) : std::nullopt;
}

const PartitionInfo* MetadataImage::coordinator_partition(std::string_view topic_name, std::string_view key) const {
  const auto count = coordinator_partition_count(topic_name);
  return count ? partition(topic_name, kafka::coordinator_partition(key, *count)) : nullptr;
}

MetadataImagePtr MetadataImage::with_coordinator_partition_count(std::string topic_name, int32_t count) const {
  auto next = std::make_shared<MetadataImage>(*this);
  next->coordinator_partition_counts_[std::move(topic_name)] = count;
  return next;
}

std::shared_ptr<const MetadataImage> MetadataImage::apply(const MetadataUpdate& update) const {
  auto next = std::make_shared<MetadataImage>(*this);
  next->controller_id_ = update.controller_id;
  next->brokers_.clear();
  for (const BrokerInfo& b : update.live_brokers) next->brokers_[b.id] = b;

  for (const MetadataUpdate::Topic& change : update.topics) {
    const auto* old = next->topics_.find(change.name);
    auto info = old ? std::make_shared<TopicInfo>(**old) : std::make_shared<TopicInfo>();

    // A re-created topic has a new id and must not inherit the old topic's partitions.
    if (!info->id.is_zero() && !change.id.is_zero() && info->id != change.id) info->partitions.clear();
    // A controller with inter.broker.protocol.version 2.7 sends no ids. A broker that starts under it cannot resolve
    // them, so the others must not give them to clients any longer.
    if (info->id != change.id) next->by_id_.erase(info->id);
    info->name = change.name;
    info->id = change.id;

    for (const auto& [number, state] : change.partitions) {
      KZ_ASSERT(number >= 0 && number < kPartitionNumberLimit);
      if (state.leader == kLeaderDuringDelete || state.replicas.empty()) {
        info->partitions.erase(number);
      } else {
        info->partitions[number] = state;
      }
    }

    const int32_t count = info->partitions.empty() ? 0 : info->partition_count();
    const bool topic_changed = old ? (*old)->id != info->id || (*old)->partition_count() != count : count > 0;
    if (topic_changed) ++next->topics_version_;

    if (info->partitions.empty()) {
      next->by_id_.erase(info->id);
      next->topics_.erase(change.name);
      continue;
    }
    if (!info->id.is_zero()) next->by_id_.insert_or_assign(info->id, info);
    next->topics_.insert_or_assign(change.name, std::move(info));
  }
  return next;
}

}  // namespace kz::broker
