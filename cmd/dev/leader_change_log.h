// The log of leader changes that kz dev --ephemeral writes.
#pragma once
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <map>
#include <thread>

#include "cmd/dev/cluster/dev_broker.h"
#include "cmd/dev/cluster/dev_cluster.h"

namespace kz::cmd {

// Logs the changes of partition leaders, with one line for each topic and pair of brokers. It samples the brokers'
// metadata, so it can miss a leader that lasts for less than its interval.
class LeaderChangeLog {
 public:
  explicit LeaderChangeLog(dev::DevCluster& cluster) : cluster_(cluster) {
    for (const dev::ServerStatus& server : cluster.snapshot().brokers) images_[server.id] = nullptr;
    sample();
    thread_ = std::jthread([this](const std::stop_token& stop) {
      for (; !stop.stop_requested(); std::this_thread::sleep_for(kInterval)) sample();
    });
  }

 private:
  static constexpr Duration kInterval = ms(20);

  struct Leader {
    kafka::Uuid topic_id;
    BrokerId id;
    LeaderEpoch epoch;
  };

  void sample() {
    for (auto& [id, image] : images_) {
      const broker::MetadataImagePtr previous = image;
      cluster_.with_broker(id, [&](dev::DevBroker& b) { image = b.image(); });
      if (image == previous) continue;
      for (const auto& [name, topic] : image->topics()) log_changes(*topic);
    }
  }

  void log_changes(const broker::TopicInfo& topic) {
    std::map<std::pair<BrokerId, BrokerId>, std::vector<int32_t>> moved;  // by the old and the new leader
    for (const auto& [number, partition] : topic.partitions) {
      const Leader now{topic.id, partition.leader, partition.leader_epoch};
      Leader& known = leaders_.try_emplace(TopicPartition{topic.name, number}, now).first->second;
      if (known.topic_id == now.topic_id) {
        if (now.epoch <= known.epoch) continue;  // this broker's metadata is not the newest
        if (now.id != known.id) moved[{known.id, now.id}].push_back(number);
      }
      known = now;
    }

    const auto title = [](BrokerId id) { return id < 0 ? std::string("none") : fmt::format("broker {}", id); };
    for (const auto& [brokers, numbers] : moved) {
      log_.info("The leader of {}-{} changed from {} to {}", topic.name, fmt::join(numbers, ","), title(brokers.first),
                title(brokers.second));
    }
  }

  dev::DevCluster& cluster_;
  const log::Logger log_{dev::kDevLogger};
  std::map<BrokerId, broker::MetadataImagePtr> images_;
  std::map<TopicPartition, Leader> leaders_;
  std::jthread thread_;  // last, because it uses the other members
};

}  // namespace kz::cmd
