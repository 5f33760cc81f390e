#include "core/admin/partitions/left_throttles.h"

#include <utility>

#include "core/admin/configs.h"
#include "core/admin/partitions/rebalance_throttles.h"
#include "core/admin/topics.h"

namespace kz::admin {

Task<AdminResult<LeftThrottles>> find_throttles_to_clear(Client& client) {
  KZ_CO_TRY(const Reassignments active, co_await list_reassignments(client));
  if (!active.empty()) {
    co_return std::unexpected(AdminError::illegal_state("the reassignment of " + active.begin()->first.text() +
                                                        " needs the throttles; wait for it, or cancel it"));
  }
  KZ_CO_TRY(const Topics topics, co_await list_topics(client));
  std::set<BrokerId> brokers;
  for (const auto& broker : client.brokers()) brokers.insert(broker.first);
  std::vector<std::string> names = topic_names(topics);
  co_return co_await find_left_throttles(client, std::move(brokers), std::move(names));
}

Task<AdminResult<void>> clear_left_throttles(Client& client, LeftThrottles throttles) {
  // The question on a terminal may have been open for long.
  KZ_CO_RETURN_IF_ERROR(co_await find_throttles_to_clear(client));
  KZ_CO_TRY(const RebalanceRecords records, co_await fetch_rebalance_records(client));
  if (records.run_id || !records.earlier_rates.empty()) {
    RebalanceThrottles rebalance(client);
    KZ_CO_RETURN_IF_ERROR(co_await rebalance.begin());
    KZ_CO_RETURN_IF_ERROR(co_await rebalance.finish());
  }
  // The rates go last, because find_left_throttles() finds no list without them.
  if (!throttles.topics.empty()) KZ_CO_RETURN_IF_ERROR(co_await clear_topic_throttles(client, throttles.topics));
  std::map<BrokerId, ConfigChanges> rates;
  for (const BrokerId id : throttles.brokers)
    rates[id] = {{kLeaderThrottledRate, std::nullopt}, {kFollowerThrottledRate, std::nullopt}};
  co_return co_await alter_broker_configs(client, std::move(rates));
}

}  // namespace kz::admin
