#include "core/admin/throttles.h"

#include <utility>

#include "core/admin/configs.h"

namespace kz::admin {

Task<AdminResult<LeftThrottles>> find_left_throttles(Client& client, std::set<BrokerId> brokers,
                                                     std::vector<std::string> topics) {
  LeftThrottles found;
  DescribeConfigsOptions rates{.resource_type = kafka::config_resource::kBroker};
  rates.keys = std::vector<std::string>{kLeaderThrottledRate, kFollowerThrottledRate};
  for (const BrokerId id : brokers) rates.names.push_back(std::to_string(id));
  DescribedConfigs described = co_await describe_configs(client, std::move(rates));
  for (const BrokerId id : brokers) {
    KZ_CO_TRY(const auto entries, described[std::to_string(id)]);
    for (const ConfigEntry& entry : entries) {
      if (is_dynamic_config(kafka::config_resource::kBroker, std::to_string(id), entry)) found.brokers.insert(id);
    }
  }
  if (found.brokers.empty()) co_return std::move(found);

  DescribeConfigsOptions lists{.names = std::move(topics)};
  lists.keys = std::vector<std::string>{kLeaderThrottledReplicas, kFollowerThrottledReplicas};
  described = co_await describe_configs(client, std::move(lists));
  for (const auto& topic : described) {
    if (!topic.second && topic.second.error().code == AdminErrc::kNotFound) continue;
    KZ_CO_TRY(const auto entries, topic.second);
    for (const ConfigEntry& entry : entries) {
      if (entry.value == "*") co_return LeftThrottles();
      if (!entry.value.value_or("").empty()) found.topics.insert(topic.first);
    }
  }
  co_return std::move(found);
}

}  // namespace kz::admin
