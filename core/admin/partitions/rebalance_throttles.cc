#include "core/admin/partitions/rebalance_throttles.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/admin/cluster.h"
#include "core/admin/configs.h"
#include "core/admin/partitions/cluster_snapshot.h"
#include "core/admin/quotas.h"
#include "core/admin/topics.h"
#include "core/text/join.h"
#include "core/text/text.h"

namespace kz::admin {
namespace {

constexpr const char* kClientIdEntity = "client-id";
constexpr Duration kRateCheckInterval = ms(20);

struct ThrottleKeys {
  int8_t resource_type;
  const char* leader;
  const char* follower;
};
constexpr ThrottleKeys kTopicThrottleKeys{kafka::config_resource::kTopic, kLeaderThrottledReplicas,
                                          kFollowerThrottledReplicas};
constexpr ThrottleKeys kBrokerThrottleKeys{kafka::config_resource::kBroker, kLeaderThrottledRate,
                                           kFollowerThrottledRate};

using ThrottlesByName = std::map<std::string, ThrottleValues>;

// Omits topics that do not exist.
Task<AdminResult<ThrottlesByName>> read_throttles(Client& client, ThrottleKeys keys, std::vector<std::string> names) {
  DescribeConfigsOptions options;
  options.resource_type = keys.resource_type;
  options.names = std::move(names);
  options.keys.emplace().push_back(keys.leader);
  options.keys->push_back(keys.follower);
  const DescribedConfigs described = co_await describe_configs(client, std::move(options));
  ThrottlesByName out;
  for (const auto& [name, entries] : described) {
    if (!entries && entries.error().code == AdminErrc::kNotFound) continue;
    if (!entries) co_return std::unexpected(entries.error());
    ThrottleValues& values = out[name];
    for (const ConfigEntry& entry : *entries) {
      if (!is_dynamic_config(keys.resource_type, name, entry)) continue;
      if (!entry.value) {
        co_return std::unexpected(AdminError::illegal_state(
            fmt::format("cannot back up {} of {}, because the broker hides its value", entry.name, name)));
      }
      if (entry.name == keys.leader) values.leader = trim(*entry.value);
      if (entry.name == keys.follower) values.follower = trim(*entry.value);
    }
  }
  co_return std::move(out);
}

// Ignores topics that have been deleted.
Task<AdminResult<void>> alter_existing_topics(Client& client, AlterConfigsOptions options) {
  auto written = co_await incremental_alter_configs(client, options);
  if (written || written.error().code != AdminErrc::kNotFound) co_return std::move(written);
  // Only the first error is reported, and it may hide another.
  for (const auto& topic : options.resources) {
    AlterConfigsOptions single{.operation = options.operation};
    single.resources.insert(topic);
    written = co_await incremental_alter_configs(client, std::move(single));
    if (!written && written.error().code != AdminErrc::kNotFound) co_return std::move(written);
  }
  co_return AdminResult<void>();
}

// The items of a comma-separated list that `others` lacks, in their order.
std::vector<std::string> items_not_in(const std::optional<std::string>& list, const std::set<std::string>& others) {
  std::vector<std::string> items = comma_list(list.value_or(""));
  std::erase_if(items, [&others](const std::string& item) { return others.contains(item); });
  return items;
}

// The items that a rebalance has added to `earlier` to get `list`, including the marker.
std::vector<std::string> added_items(const std::optional<std::string>& earlier,
                                     const std::optional<std::string>& list) {
  const std::vector<std::string> before = comma_list(earlier.value_or(""));
  return items_not_in(list, {before.begin(), before.end()});
}

Task<AdminResult<ThrottleValues>> read_broker_rates(Client& client, BrokerId id) {
  std::vector<std::string> names(1, std::to_string(id));
  KZ_CO_TRY(ThrottlesByName rates, co_await read_throttles(client, kBrokerThrottleKeys, std::move(names)));
  co_return std::move(rates[std::to_string(id)]);
}

// Completes when the broker reports the new rates. It applies them only after it has responded, and until then the next
// run would back up the wrong ones.
Task<AdminResult<void>> write_broker_rates(Client& client, BrokerId id, ThrottleValues rates) {
  AlterConfigsOptions options{.resource_type = kafka::config_resource::kBroker};
  options.resources[std::to_string(id)] = {{kLeaderThrottledRate, rates.leader},
                                           {kFollowerThrottledRate, rates.follower}};
  KZ_CO_RETURN_IF_ERROR(co_await incremental_alter_configs(client, std::move(options)));
  const TimePoint deadline = client.now().mono + client.api_timeout();
  while (client.now().mono < deadline) {
    KZ_CO_TRY(const ThrottleValues reported, co_await read_broker_rates(client, id));
    if (reported == rates) co_return AdminResult<void>();
    co_await client.sleep(kRateCheckInterval);
  }
  co_return std::unexpected(AdminError::of(kafka::ErrorCode::kRequestTimedOut,
                                           fmt::format("broker {} has not applied its new replication throttle", id)));
}

// nullopt deletes the record.
Task<AdminResult<void>> write_rebalance_record(Client& client, std::string client_id, std::optional<int64_t> value) {
  QuotaChangePlan plan;
  plan.change.entity.push_back({kClientIdEntity, std::move(client_id)});
  if (value) {
    plan.change.set[kThrottleBackupQuotaKey] = static_cast<double>(*value);
  } else {
    plan.change.remove.emplace_back(kThrottleBackupQuotaKey);
  }
  return apply_quota_change(client, std::move(plan));
}

Task<AdminResult<void>> write_rate_backup(Client& client, BrokerId id, const ThrottleValues& rates, bool keep) {
  return write_rebalance_record(client, throttle_backup_client_id({id, rates}),
                                keep ? std::optional<int64_t>(1) : std::nullopt);
}

}  // namespace

Task<AdminResult<RebalanceRecords>> fetch_rebalance_records(Client& client) {
  DescribeQuotasOptions options;
  options.wildcard_types.emplace_back(kClientIdEntity);
  KZ_CO_TRY(const auto quotas, co_await describe_client_quotas(client, std::move(options)));
  RebalanceRecords records;
  for (const ClientQuotas& entry : quotas) {
    const auto quota = std::ranges::find(entry.values, std::string_view(kThrottleBackupQuotaKey), &QuotaValue::key);
    if (quota == entry.values.end() || entry.entity.size() != 1) continue;
    const std::string name = entry.entity.front().name.value_or("");
    constexpr double kRunIdMax = 1e15;  // a double holds such integers exactly
    if (name == kRebalanceRunClientId) {
      records.run_id = quota->value > 0 && quota->value < kRunIdMax ? static_cast<int64_t>(quota->value) : 0;
    } else if (auto backup = parse_throttle_backup_client_id(name)) {
      records.earlier_rates.emplace(backup->broker, std::move(backup->rates));
    }
  }
  co_return std::move(records);
}

Task<AdminResult<void>> RebalanceThrottles::begin() {
  KZ_CO_TRY(RebalanceRecords records, co_await fetch_rebalance_records(client_));
  run_id_ = std::max(client_.now().wall_ms, records.run_id.value_or(0) + 1);
  earlier_rates_ = std::move(records.earlier_rates);
  auto written = co_await write_rebalance_record(client_, kRebalanceRunClientId, run_id_);
  if (!written || (!records.run_id && earlier_rates_.empty())) co_return std::move(written);
  KZ_CO_TRY(const Topics all, co_await list_topics(client_));
  std::vector<std::string> names = topic_names(all);
  co_return co_await load_topics(std::move(names));
}

Task<AdminResult<bool>> RebalanceThrottles::is_superseded() {
  if (superseded_) co_return true;
  KZ_CO_TRY(const RebalanceRecords records, co_await fetch_rebalance_records(client_));
  // A broker may not know this run's record yet. Once it has been seen, only a later run that has finished removes it.
  if (records.run_id == run_id_) saw_own_record_ = true;
  superseded_ = records.run_id ? *records.run_id > run_id_ : saw_own_record_;
  co_return superseded_;
}

Task<AdminResult<void>> RebalanceThrottles::load_topics(std::vector<std::string> names) {
  KZ_CO_TRY(const ThrottlesByName found, co_await read_throttles(client_, kTopicThrottleKeys, std::move(names)));
  for (const auto& [name, current] : found) {
    for (const auto& [key, value] : {std::pair(kLeaderThrottledReplicas, current.leader),
                                     std::pair(kFollowerThrottledReplicas, current.follower)}) {
      ThrottledList& list = topics_[name][key];
      list.earlier = earlier_throttled_replicas(value);
      const std::vector<std::string> added = added_items(list.earlier, value);
      list.added = list.ever_added = {added.begin(), added.end()};
    }
  }
  co_return AdminResult<void>();
}

Task<AdminResult<void>> RebalanceThrottles::throttle_topics(PartitionMoves moves) {
  const auto leaders = leader_throttles(moves);
  const auto followers = follower_throttles(moves);
  std::vector<std::string> unknown;
  for (const auto& entry : leaders) {
    if (!topics_.contains(entry.first)) unknown.push_back(entry.first);
  }
  KZ_CO_RETURN_IF_ERROR(co_await load_topics(std::move(unknown)));

  std::map<std::string, ConfigChanges> additions;
  AlterConfigsOptions removals{.operation = ConfigOperation::kSubtract};
  std::vector<std::pair<ThrottledList*, std::set<std::string>>> results;
  for (auto& [name, lists] : topics_) {
    for (auto& [key, list] : lists) {
      const auto& moving = key == kLeaderThrottledReplicas ? leaders : followers;
      std::vector<std::string> wanted;
      if (moving.contains(name))
        wanted = added_items(list.earlier, extend_throttled_replicas(list.earlier, moving.at(name)));
      const std::set<std::string>& result = results.emplace_back(&list, std::set(wanted.begin(), wanted.end())).second;
      if (!std::ranges::includes(list.added, result)) additions[name].emplace_back(key, join(wanted, ","));
      const std::vector<std::string> obsolete = items_not_in(join(list.added, ","), result);
      if (!obsolete.empty()) removals.resources[name].emplace_back(key, join(obsolete, ","));
      // A request that fails may still have been applied, so the items count as added until they are surely removed.
      list.added.insert(wanted.begin(), wanted.end());
      list.ever_added.insert(wanted.begin(), wanted.end());
    }
  }
  KZ_CO_TRY(AlterConfigsOptions appending, co_await plan_throttled_replicas(client_, std::move(additions)));
  KZ_CO_RETURN_IF_ERROR(co_await alter_existing_topics(client_, std::move(appending)));

  // A key that was not set is deleted again, unless someone else has added to it.
  std::vector<std::string> finished;
  for (const auto& entry : removals.resources) {
    if (!leaders.contains(entry.first)) finished.push_back(entry.first);
  }
  KZ_CO_TRY(const ThrottlesByName found, co_await read_throttles(client_, kTopicThrottleKeys, std::move(finished)));
  for (const auto& [name, current] : found) {
    for (auto& [key, items] : removals.resources[name]) {
      const ThrottledList& list = topics_[name][key];
      const auto& value = key == kLeaderThrottledReplicas ? current.leader : current.follower;
      if (!list.earlier && items_not_in(value, list.ever_added).empty()) items.reset();
    }
  }
  KZ_CO_RETURN_IF_ERROR(co_await alter_existing_topics(client_, std::move(removals)));
  for (auto& [list, added] : results) list->added = std::move(added);
  std::erase_if(topics_, [&](const auto& topic) { return !leaders.contains(topic.first); });
  co_return AdminResult<void>();
}

Task<AdminResult<void>> RebalanceThrottles::back_up_broker(BrokerId id) {
  if (!earlier_rates_.contains(id)) {
    KZ_CO_TRY(ThrottleValues rates, co_await read_broker_rates(client_, id));
    earlier_rates_.emplace(id, std::move(rates));
  }
  co_return co_await write_rate_backup(client_, id, earlier_rates_.at(id), true);
}

Task<AdminResult<void>> RebalanceThrottles::update(PartitionMoves moves, int64_t bytes_per_second,
                                                   std::vector<BrokerId> live) {
  const std::set<BrokerId> brokers = moving_brokers(moves);
  KZ_CO_RETURN_IF_ERROR(co_await throttle_topics(std::move(moves)));
  ThrottleValues rates;
  rates.leader = rates.follower = std::to_string(bytes_per_second);
  for (const BrokerId id : brokers) {
    const bool has_rate = throttled_brokers_.contains(id) && throttled_brokers_.at(id) == bytes_per_second;
    if (has_rate || !has_broker(live, id)) continue;
    KZ_CO_RETURN_IF_ERROR(co_await back_up_broker(id));
    KZ_CO_RETURN_IF_ERROR(co_await write_broker_rates(client_, id, rates));
    throttled_brokers_[id] = bytes_per_second;
  }
  co_return AdminResult<void>();
}

Task<AdminResult<std::vector<BrokerId>>> RebalanceThrottles::restore() {
  PartitionMoves none;
  KZ_CO_RETURN_IF_ERROR(co_await throttle_topics(std::move(none)));
  KZ_CO_TRY(const ClusterDescription cluster, co_await describe_cluster(client_));
  for (const BrokerId id : cluster.broker_ids()) {
    if (!earlier_rates_.contains(id)) continue;
    auto done = co_await write_broker_rates(client_, id, earlier_rates_.at(id));
    if (!done && done.error().code == AdminErrc::kTimeout) continue;  // a killed broker stays registered for a while
    if (done) done = co_await write_rate_backup(client_, id, earlier_rates_.at(id), false);
    if (!done) co_return std::unexpected(std::move(done.error()));
    earlier_rates_.erase(id);
    throttled_brokers_.erase(id);
  }
  std::vector<BrokerId> down;
  for (const auto& entry : earlier_rates_) down.push_back(entry.first);
  co_return std::move(down);
}

Task<AdminResult<std::vector<BrokerId>>> RebalanceThrottles::finish() {
  KZ_CO_TRY(std::vector<BrokerId> down, co_await restore());
  KZ_CO_RETURN_IF_ERROR(co_await write_rebalance_record(client_, kRebalanceRunClientId, std::nullopt));
  co_return std::move(down);
}

}  // namespace kz::admin
