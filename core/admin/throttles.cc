#include "core/admin/throttles.h"

#include <map>
#include <utility>

#include "core/admin/configs.h"
#include "core/admin/quotas.h"
#include "core/admin/reassignments.h"
#include "core/admin/topics.h"

namespace kz::admin {
namespace {

constexpr Duration kRebalanceGapMax = ms(1000);  // between two moves; twice the longest pause of a run

Task<bool> has_unfinished_rebalance(Client& client) {
  DescribeQuotasOptions run;
  run.entity.push_back({"client-id", kRebalanceRunClientId});
  const auto records = co_await describe_client_quotas(client, std::move(run));
  co_return records && !records->empty();
}

Task<AdminResult<std::map<TopicPartition, std::vector<BrokerId>>>> fetch_all_replicas(Client& client) {
  KZ_CO_TRY(const Topics topics, co_await list_topics(client));
  std::map<TopicPartition, std::vector<BrokerId>> out;
  for (const auto& topic : topics) {
    for (const auto& p : topic.second.partitions) out[{topic.first, p.first}] = p.second.replicas;
  }
  co_return std::move(out);
}

// A run that was killed is unfinished too, but it starts no further move.
Task<AdminResult<bool>> is_rebalance_running(Client& client) {
  if (!co_await has_unfinished_rebalance(client)) co_return false;
  KZ_CO_TRY(const auto before, co_await fetch_all_replicas(client));
  co_await client.sleep(kRebalanceGapMax);
  KZ_CO_TRY(const auto after, co_await fetch_all_replicas(client));
  if (after != before) co_return true;
  KZ_CO_TRY(const Reassignments active, co_await list_reassignments(client));
  const bool unfinished = co_await has_unfinished_rebalance(client);
  co_return !active.empty() || !unfinished;
}

}  // namespace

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
  KZ_CO_TRY(const bool in_use, co_await is_rebalance_running(client));
  if (in_use) co_return LeftThrottles();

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
