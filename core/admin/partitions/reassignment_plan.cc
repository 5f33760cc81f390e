#include "core/admin/partitions/reassignment_plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json.hpp>

#include "core/admin/cluster.h"
#include "core/kafka/message/describe_log_dirs.h"
#include "core/text/join.h"
#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::admin {
namespace {

using kafka::ErrorCode;

template <class T>
std::set<T> repeated_values(const std::vector<T>& values) {
  std::set<T> seen, repeated;
  for (const T& value : values) {
    if (!seen.insert(value).second) repeated.insert(value);
  }
  return repeated;
}

// Returns a list such as "0:1,0:2" for each topic. `side` selects the sources or the destinations.
std::map<std::string, std::string> throttled_replicas(const PartitionMoves& moves,
                                                      std::set<BrokerId> PartitionMove::* side) {
  std::map<std::string, std::set<std::string>> by_topic;
  for (const auto& [tp, move] : moves) {
    auto& replicas = by_topic[tp.topic];
    for (const BrokerId id : move.*side) replicas.insert(fmt::format("{}:{}", tp.partition, id));
  }
  std::map<std::string, std::string> out;
  for (const auto& [topic, replicas] : by_topic) out[topic] = join(replicas, ",");
  return out;
}

// Returns the replicas of all partitions of these topics.
Task<AdminResult<ReplicaMap>> fetch_replica_map(Client& client, std::set<std::string> names) {
  ReplicaMap out;
  if (names.empty()) co_return std::move(out);
  KZ_CO_TRY(const Topics topics, co_await find_topics(client, std::move(names)));
  for (const auto& [name, topic] : topics) {
    if (topic.error == ErrorCode::kUnknownTopicOrPartition) {
      co_return std::unexpected(AdminError::of(topic.error, "Topic " + name + " not found."));
    }
    if (topic.error != ErrorCode::kNone) co_return std::unexpected(AdminError::of(topic.error));
    for (const auto& [index, p] : topic.partitions) out[{name, index}] = p.replicas;
  }
  co_return std::move(out);
}

bool acts_as_apache(Client& client) { return client.calls().client().config().apache_messages; }

ReplicaMap with_targets(ReplicaMap replicas, const Reassignments& in_progress) {
  for (const auto& [tp, move] : in_progress) {
    if (replicas.contains(tp)) replicas[tp] = move.target();
  }
  return replicas;
}

Task<DescribedConfigs> describe_throttled_replicas(Client& client, std::vector<std::string> topics) {
  DescribeConfigsOptions describe;
  describe.names = std::move(topics);
  describe.keys = {kLeaderThrottledReplicas, kFollowerThrottledReplicas};
  return describe_configs(client, std::move(describe));
}

AdminResult<void> check_target_brokers(Client& client, const ReplicaMap& proposed, std::vector<BrokerId> live) {
  std::ranges::sort(live);
  for (const auto& [tp, replicas] : proposed) {
    for (const BrokerId id : replicas) {
      if (std::ranges::binary_search(live, id)) continue;
      AdminError error{AdminErrc::kInvalidArgument, ErrorCode::kBrokerNotAvailable,
                       fmt::format("cannot place {} on broker {}, which is down or does not exist", tp.text(), id)};
      if (acts_as_apache(client)) error.message = fmt::format("Unknown broker id {}", id);
      error.set_details({.live_brokers = std::move(live)});
      return std::unexpected(std::move(error));
    }
  }
  return {};
}

std::unexpected<AdminError> reassignment_conflict(ErrorCode error, std::string message) {
  return std::unexpected(AdminError{AdminErrc::kIllegalState, error, std::move(message)});
}

// Before Apache Kafka 3.3, APPEND to an empty list leaves an empty first item, and repeats items that the list has.
// DescribeLogDirs v4 is from that release. Only the connected brokers have reported their versions.
bool brokers_can_append(Client& client) {
  std::optional<int16_t> oldest;
  for (const auto& node : client.brokers()) {
    const auto range =
        client.calls().client().connections().versions(node.first, kafka::DescribeLogDirsRequest::kApiKey);
    if (range) oldest = std::min(oldest.value_or(range->max), range->max);
  }
  return oldest >= 4;
}

}  // namespace

Task<AdminResult<Placement>> describe_placement(Client& client, PlacementOptions options) {
  Placement out;
  std::set<std::string> topics(options.topics.begin(), options.topics.end());
  AdminResult<Reassignments> in_progress;
  if (!acts_as_apache(client)) in_progress = co_await list_reassignments(client);
  if (!in_progress && in_progress.error().code != AdminErrc::kAuthorization)
    co_return std::unexpected(in_progress.error());
  KZ_CO_TRY(out.current, co_await fetch_replica_map(client, std::move(topics)));
  if (in_progress) out.current = with_targets(std::move(out.current), *in_progress);
  KZ_CO_TRY(const auto cluster, co_await describe_cluster(client));
  size_t with_rack = 0;
  for (const client::ClusterNode& node : cluster.nodes) {
    if (std::ranges::count(options.brokers, node.id) == 0) continue;
    out.brokers.push_back({node.id, options.rack_aware ? node.rack : std::nullopt});
    with_rack += out.brokers.back().rack.has_value();
  }
  std::ranges::sort(out.brokers, {}, &kafka::BrokerRack::id);
  if (with_rack == 0 || with_rack == out.brokers.size()) co_return std::move(out);
  co_return reassignment_conflict(ErrorCode::kInvalidReplicaAssignment, "Not all brokers have rack information.");
}

AdminResult<ReplicaMap> propose_assignment(const Placement& placement, Rng& rng) {
  std::map<std::string, std::vector<size_t>> topics;  // the replication factor of each partition
  for (const auto& [tp, replicas] : placement.current) topics[tp.topic].push_back(replicas.size());
  ReplicaMap out;
  for (const auto& [topic, factors] : topics) {
    const auto assigned = kafka::assign_replicas(placement.brokers, static_cast<int32_t>(factors.size()),
                                                 static_cast<int32_t>(factors.front()), rng);
    if (!assigned) return std::unexpected(AdminError::of(assigned.error().code, assigned.error().message));
    for (const auto& [index, replicas] : *assigned) out[{topic, index}] = replicas;
  }
  return out;
}

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const ProposalRow& row) {
  json = boost::json::object{{"topic", row.partition.topic},
                             {"partition", row.partition.partition},
                             {"replicas", boost::json::value_from(row.current)},
                             {"proposed", boost::json::value_from(row.proposed)}};
}

std::set<std::string> ReassignmentSpec::topics() const {
  std::set<std::string> out;
  for (const auto& entry : partitions) out.insert(entry.first.topic);
  return out;
}

AdminResult<void> check_reassignment(const ReassignmentSpec& spec) {
  const auto invalid = [](std::string text) { return std::unexpected(AdminError::invalid_argument(std::move(text))); };
  if (spec.partitions.empty()) return invalid("Partition reassignment list cannot be empty");
  std::vector<TopicPartition> partitions;
  std::vector<std::string> repeated_replicas, repeated_partitions;
  for (const auto& [tp, replicas] : spec.partitions) {
    if (replicas.empty()) return invalid("Partition replica list cannot be empty");
    partitions.push_back(tp);
    if (const auto ids = repeated_values(replicas); !ids.empty()) {
      repeated_replicas.push_back(fmt::format("{} contains multiple entries for {}", tp.text(), fmt::join(ids, ",")));
    }
  }
  for (const TopicPartition& tp : repeated_values(partitions)) repeated_partitions.push_back(tp.text());
  if (!repeated_partitions.empty()) {
    return invalid(fmt::format("Partition reassignment contains duplicate topic partitions: {}",
                               fmt::join(repeated_partitions, ",")));
  }
  if (!repeated_replicas.empty()) {
    return invalid(fmt::format("Partition replica lists may not contain duplicate entries: {}",
                               fmt::join(repeated_replicas, ". ")));
  }
  return {};
}

Task<AdminResult<ReassignmentPlan>> plan_reassignment(Client& client, PlanReassignmentOptions options) {
  KZ_CO_RETURN_IF_ERROR(check_reassignment(options.spec));
  ReassignmentPlan plan;
  plan.proposed = options.spec.replicas();
  plan.log_dirs = std::move(options.spec.log_dirs);
  KZ_CO_TRY(plan.in_progress, co_await list_reassignments(client));
  if (!options.additional && !plan.in_progress.empty()) {
    co_return reassignment_conflict(ErrorCode::kReassignmentInProgress,
                                    "Another partition reassignment is in progress.");
  }
  KZ_CO_TRY(const auto cluster, co_await describe_cluster(client));
  KZ_CO_RETURN_IF_ERROR(check_target_brokers(client, plan.proposed, cluster.broker_ids()));
  std::set<std::string> topics = options.spec.topics();
  KZ_CO_TRY(plan.current, co_await fetch_replica_map(client, std::move(topics)));
  std::erase_if(plan.current, [&](const auto& entry) { return !plan.proposed.contains(entry.first); });
  if (!options.allow_replication_factor_change) {
    // Controllers before Kafka 4 cannot check this, so the client does. It rejects the whole plan, whereas a Kafka 4
    // controller would start the other partitions.
    if (const std::string changes = plan.factor_changes(); !changes.empty()) {
      co_return reassignment_conflict(ErrorCode::kInvalidReplicationFactor,
                                      "Error reassigning partition(s):" + changes);
    }
  }
  std::vector<TopicPartition> missing;
  for (const auto& entry : plan.proposed) {
    if (!plan.current.contains(entry.first)) missing.push_back(entry.first);
  }
  if (!missing.empty()) {
    co_return std::unexpected(
        AdminError::of(ErrorCode::kUnknownTopicOrPartition, "Unable to find partition: " + join(missing, ", ")));
  }
  if (!acts_as_apache(client)) KZ_CO_RETURN_IF_ERROR(co_await check_min_isr(client, plan.basis(), plan.proposed));
  co_return std::move(plan);
}

ReplicaMap ReassignmentPlan::basis() const { return with_targets(current, in_progress); }

std::string ReassignmentPlan::current_text(const TopicPartition& tp) const {
  const auto move = in_progress.find(tp);
  if (move == in_progress.end()) return join(current.at(tp), ",");
  return fmt::format("{} (moving to {})", join(move->second.origin(), ","), join(move->second.target(), ","));
}

std::string ReassignmentPlan::factor_changes() const {
  std::string out;
  for (const auto& [tp, before] : basis()) {
    if (const size_t after = proposed.at(tp).size(); after != before.size())
      out += fmt::format("\n{}: The replication factor is changed from {} to {}", tp.text(), before.size(), after);
  }
  return out;
}

Task<AdminResult<void>> check_min_isr(Client& client, ReplicaMap current, ReplicaMap proposed) {
  std::map<std::string, std::set<int64_t>> lowered;  // the new replication factors, by topic
  for (const auto& [tp, replicas] : proposed) {
    if (replicas.size() < current.at(tp).size()) lowered[tp.topic].insert(std::ssize(replicas));
  }
  if (lowered.empty()) co_return AdminResult<void>();
  DescribeConfigsOptions describe;
  for (const auto& topic : lowered) describe.names.push_back(topic.first);
  describe.keys.emplace().push_back("min.insync.replicas");
  const DescribedConfigs described = co_await describe_configs(client, std::move(describe));
  for (const auto& [topic, entries] : described) {
    if (!entries) co_return std::unexpected(entries.error());
    for (const ConfigEntry& entry : *entries) {
      const int64_t factor = *lowered.at(topic).begin();
      if (factor >= leading_integer<int64_t>(entry.value.value_or("")).value_or(0)) continue;
      co_return std::unexpected(AdminError::illegal_state(
          fmt::format("topic {} has min.insync.replicas={}, which a replication factor of {} cannot satisfy; "
                      "lower the topic's min.insync.replicas first",
                      topic, *entry.value, factor)));
    }
  }
  co_return AdminResult<void>();
}

std::unexpected<AdminError> replicas_changed(const TopicPartition& tp, const Replicas& planned_from,
                                             const Replicas& now) {
  return std::unexpected(AdminError::illegal_state(
      fmt::format("the replicas of {} were {} when the plan was made, and are now {}; nothing was changed", tp.text(),
                  join(planned_from, ","), now.empty() ? "deleted" : join(now, ","))));
}

PartitionMoves plan_moves(const Reassignments& in_progress, const ReplicaMap& proposed, const ReplicaMap& current) {
  PartitionMoves moves;
  for (const auto& [tp, r] : in_progress) {
    PartitionMove& move = moves[tp];
    for (const BrokerId id : r.origin()) move.sources.insert(id);
    move.destinations.insert(r.adding.begin(), r.adding.end());
  }
  for (const auto& [tp, replicas] : proposed) {
    PartitionMove& move = moves[tp];
    if (const auto existing = current.find(tp); !in_progress.contains(tp) && existing != current.end()) {
      move.sources.insert(existing->second.begin(), existing->second.end());
    }
    move.destinations.clear();
    for (const BrokerId id : replicas) {
      if (!move.sources.contains(id)) move.destinations.insert(id);
    }
  }
  return moves;
}

std::map<std::string, std::string> leader_throttles(const PartitionMoves& moves) {
  return throttled_replicas(moves, &PartitionMove::sources);
}

std::map<std::string, std::string> follower_throttles(const PartitionMoves& moves) {
  return throttled_replicas(moves, &PartitionMove::destinations);
}

std::set<BrokerId> moving_brokers(const PartitionMoves& moves) {
  std::set<BrokerId> out;
  for (const auto& [tp, move] : moves) {
    out.insert(move.sources.begin(), move.sources.end());
    out.insert(move.destinations.begin(), move.destinations.end());
  }
  return out;
}

Task<AdminResult<AlterConfigsOptions>> plan_throttled_replicas(Client& client,
                                                               std::map<std::string, ConfigChanges> topics) {
  std::vector<std::string> names;
  for (const auto& topic : topics) names.push_back(topic.first);
  const DescribedConfigs described = co_await describe_throttled_replicas(client, std::move(names));
  const bool append = brokers_can_append(client);
  AlterConfigsOptions out{.operation = append ? ConfigOperation::kAppend : ConfigOperation::kSet};
  for (const auto& [topic, entries] : described) {
    if (!entries && entries.error().code == AdminErrc::kNotFound) continue;
    if (!entries) co_return std::unexpected(entries.error());
    for (const auto& [key, added] : topics[topic]) {
      const auto entry = std::ranges::find(*entries, key, &ConfigEntry::name);
      std::vector<std::string> items = comma_list(entry == entries->end() ? "" : entry->value.value_or(""));
      if (added.value_or("").empty() || std::ranges::count(items, "*") > 0) continue;
      for (const std::string& item : comma_list(*added)) {
        if (std::ranges::count(items, item) == 0) items.push_back(item);
      }
      out.resources[topic].emplace_back(key, append ? *added : join(items, ","));
    }
  }
  co_return std::move(out);
}

Task<AdminResult<void>> throttle_replication(Client& client, PartitionMoves moves, int64_t bytes_per_second,
                                             bool replace_lists) {
  KZ_CO_TRY(const auto cluster, co_await describe_cluster(client));
  AlterConfigsOptions topics;
  for (const auto& [topic, list] : leader_throttles(moves))
    topics.resources[topic].emplace_back(kLeaderThrottledReplicas, list);
  for (const auto& [topic, list] : follower_throttles(moves))
    topics.resources[topic].emplace_back(kFollowerThrottledReplicas, list);
  if (!replace_lists) {
    KZ_CO_TRY(topics, co_await plan_throttled_replicas(client, std::move(topics.resources)));
  }
  KZ_CO_RETURN_IF_ERROR(co_await incremental_alter_configs(client, std::move(topics)));
  std::map<BrokerId, ConfigChanges> brokers;
  for (const BrokerId id : moving_brokers(moves)) {
    // Moving replicas away from a dead broker is the usual reason for a reassignment (KAFKA-13392).
    if (std::ranges::count(cluster.nodes, id, &client::ClusterNode::id) == 0) continue;
    brokers[id].emplace_back(kLeaderThrottledRate, std::to_string(bytes_per_second));
    brokers[id].emplace_back(kFollowerThrottledRate, std::to_string(bytes_per_second));
  }
  co_return co_await alter_broker_configs(client, std::move(brokers));
}

Task<AdminResult<void>> throttle_log_dir_moves(Client& client, LogDirTargets targets, int64_t bytes_per_second) {
  std::map<BrokerId, ConfigChanges> brokers;
  for (const auto& [replica, dir] : targets)
    brokers[replica.broker] = {{kLogDirThrottledRate, std::to_string(bytes_per_second)}};
  return alter_broker_configs(client, std::move(brokers));
}

Task<AdminResult<std::set<BrokerId>>> find_throttled_brokers(Client& client, ReassignmentSpec spec) {
  KZ_CO_TRY(const auto cluster, co_await describe_cluster(client));
  std::set<BrokerId> ids;
  for (const client::ClusterNode& node : cluster.nodes) ids.insert(node.id);
  for (const auto& [tp, replicas] : spec.partitions) ids.insert(replicas.begin(), replicas.end());
  co_return std::move(ids);
}

Task<AdminResult<void>> clear_broker_throttles(Client& client, std::set<BrokerId> brokers) {
  std::map<BrokerId, ConfigChanges> changes;
  for (const BrokerId id : brokers) {
    changes[id] = {{kLeaderThrottledRate, std::nullopt},
                   {kFollowerThrottledRate, std::nullopt},
                   {kLogDirThrottledRate, std::nullopt}};
  }
  return alter_broker_configs(client, std::move(changes));
}

Task<AdminResult<void>> clear_topic_throttles(Client& client, std::set<std::string> topics) {
  AlterConfigsOptions options;
  for (const std::string& topic : topics) {
    options.resources[topic] = {{kLeaderThrottledReplicas, std::nullopt}, {kFollowerThrottledReplicas, std::nullopt}};
  }
  return incremental_alter_configs(client, std::move(options));
}

Task<AdminResult<MoveThrottle>> find_move_throttle(Client& client, std::set<TopicPartition> partitions,
                                                   Reassignments in_progress) {
  std::vector<std::string> names;
  for (const TopicPartition& tp : partitions) {
    if (names.empty() || names.back() != tp.topic) names.push_back(tp.topic);
  }
  const DescribedConfigs described = co_await describe_throttled_replicas(client, std::move(names));
  MoveThrottle out;
  for (const auto& [topic, entries] : described) {
    if (!entries && entries.error().code == AdminErrc::kNotFound) continue;
    if (!entries) co_return std::unexpected(entries.error());
    for (const ConfigEntry& entry : *entries) {
      const std::vector<std::string> items = comma_list(entry.value.value_or(""));
      std::vector<std::string> kept;
      for (const std::string& item : items) {
        if (partitions.contains({topic, leading_integer<int32_t>(item).value_or(-1)})) {
          out.brokers.insert(leading_integer<BrokerId>(item.substr(item.find(':') + 1)).value_or(-1));
        } else {
          kept.push_back(item);
        }
      }
      if (kept == items) continue;
      out.lists.push_back({topic, entry.name, *entry.value, std::nullopt});
      if (!kept.empty()) out.lists.back().after = join(kept, ",");
    }
  }
  for (const auto& [tp, other] : in_progress) {
    if (partitions.contains(tp)) continue;
    for (const BrokerId id : other.replicas) out.brokers.erase(id);
  }
  co_return std::move(out);
}

Task<AdminResult<void>> remove_move_throttle(Client& client, std::set<TopicPartition> partitions) {
  KZ_CO_TRY(const Reassignments in_progress, co_await list_reassignments(client));
  for (const auto& entry : in_progress) partitions.erase(entry.first);
  KZ_CO_TRY(const MoveThrottle removal, co_await find_move_throttle(client, std::move(partitions), in_progress));
  if (removal.lists.empty()) co_return AdminResult<void>();
  AlterConfigsOptions topics;
  for (const MoveThrottle::List& list : removal.lists) topics.resources[list.topic].emplace_back(list.key, list.after);
  KZ_CO_RETURN_IF_ERROR(co_await incremental_alter_configs(client, std::move(topics)));
  std::map<BrokerId, ConfigChanges> brokers;
  for (const BrokerId id : removal.brokers)
    brokers[id] = {{kLeaderThrottledRate, std::nullopt}, {kFollowerThrottledRate, std::nullopt}};
  auto cleared = co_await alter_broker_configs(client, std::move(brokers));
  if (!cleared && cleared.error().details().offline_brokers.empty()) co_return std::move(cleared);
  co_return AdminResult<void>();
}

Task<RejectedPartitions> start_reassignment(Client& client, ReplicaMap proposed) {
  ReassignmentTargets targets;
  for (auto& [tp, replicas] : proposed) targets.emplace(tp, std::move(replicas));
  return alter_reassignments(client, std::move(targets));
}

std::vector<PartitionStatusRow> status_rows(const ReassignmentStatus& status) {
  std::map<TopicPartition, std::vector<BrokerId>> pending;
  std::set<TopicPartition> moving;
  for (const auto& [replica, dir] : status.log_dirs) {
    if (dir.current != dir.target) pending[replica.partition].push_back(replica.broker);
    if (dir.moving()) moving.insert(replica.partition);
  }
  std::vector<PartitionStatusRow> rows;
  for (const auto& [tp, state] : status.partitions)
    rows.push_back({tp, state, std::move(pending[tp]), moving.contains(tp)});
  return rows;
}

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const PartitionStatusRow& row) {
  const bool active = !row.state.done || row.log_dir_moving;
  const bool on_target = row.state.current == row.state.target && row.log_dirs_pending.empty();
  const char* state = active ? "in progress" : on_target ? "completed" : "not active";
  json = boost::json::object{{"topic", row.partition.topic},
                             {"partition", row.partition.partition},
                             {"state", state},
                             {"replicas", boost::json::value_from(row.state.current)},
                             {"target", boost::json::value_from(row.state.target)},
                             {"log_dirs_pending", boost::json::value_from(row.log_dirs_pending)}};
}

Task<AdminResult<ReassignmentStatus>> verify_reassignment(Client& client, ReassignmentSpec spec) {
  KZ_CO_TRY(const Reassignments in_progress, co_await list_reassignments(client));
  std::set<std::string> idle_topics;
  for (const auto& [tp, target] : spec.partitions) {
    if (!in_progress.contains(tp)) idle_topics.insert(tp.topic);
  }
  Topics topics;
  if (!idle_topics.empty()) {
    KZ_CO_TRY(topics, co_await find_topics(client, std::move(idle_topics)));
  }
  ReassignmentStatus status;
  for (const auto& [tp, target] : spec.partitions) {
    if (const auto move = in_progress.find(tp); move != in_progress.end()) {
      status.partitions[tp] = {move->second.replicas, target, false};
    } else {
      // A topic or partition that does not exist is reported with no replicas.
      status.partitions[tp] = {topics[tp.topic].partitions[tp.partition].replicas, target, true};
    }
  }
  KZ_CO_TRY(status.log_dirs, co_await describe_log_dir_moves(client, std::move(spec.log_dirs)));
  status.in_progress = !in_progress.empty();
  for (const auto& [replica, state] : status.log_dirs) status.in_progress = status.in_progress || !state.done();
  co_return std::move(status);
}

}  // namespace kz::admin
