#include "core/admin/partitions/broker_recovery.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "core/admin/reassignments.h"
#include "core/text/join.h"
#include "core/text/json_fields.h"

namespace kz::admin {
namespace {

constexpr const char* kRecoveryStageNames[] = {"controller", "registration", "catching_up",
                                               "election",   "metadata",     "done"};

std::optional<int32_t> id_from_json(const boost::json::value* json) {
  const int64_t* number = json != nullptr ? json->if_int64() : nullptr;
  if (number == nullptr || *number < 0 || *number > INT32_MAX) return std::nullopt;
  return static_cast<int32_t>(*number);
}

std::string waiting_partitions_text(const std::vector<WaitingPartition>& partitions) {
  constexpr size_t kListedMax = 3;
  std::string out;
  for (size_t i = 0; i < std::min(partitions.size(), kListedMax); ++i) {
    const WaitingPartition& p = partitions[i];
    const std::string leader = p.leader < 0 ? "no leader" : fmt::format("leader {}", p.leader);
    append_separated(out, ", ", fmt::format("{} ({})", p.partition.text(), leader));
  }
  if (partitions.size() > kListedMax) out += fmt::format(" and {} more", partitions.size() - kListedMax);
  return out;
}

Task<AdminResult<ClusterSnapshot>> fetch_metadata_of(Client& client, Route route) {
  SnapshotOptions options;
  options.route = std::move(route);
  options.reassignments = false;
  return fetch_snapshot(client, std::move(options));
}

Task<RecoveryStatus> add_bytes_behind(Client& client, RecoveryStatus status) {
  std::vector<PartitionReplica> replicas;
  for (const WaitingPartition& p : status.partitions) {
    if (p.leader < 0) continue;
    replicas.push_back({p.leader, p.partition});
    replicas.push_back({status.broker, p.partition});
  }
  const ReplicaSizes sizes = co_await fetch_replica_sizes(client, std::move(replicas));
  for (WaitingPartition& p : status.partitions) {
    p.bytes_behind = bytes_behind(sizes, p.partition, p.leader, status.broker);
    if (p.leader >= 0 && !sizes.contains({p.leader, p.partition})) status.sizes_known = false;
  }
  co_return std::move(status);
}

// The next check sees the outcome, so only errors that a retry cannot cure are returned.
Task<AdminResult<RecoveryStatus>> request_elections(Client& client, RecoveryStatus status) {
  ElectLeadersOptions options;
  options.partitions.emplace();
  for (const WaitingPartition& p : status.partitions) options.partitions->insert(p.partition);
  const auto elections = co_await elect_leaders(client, std::move(options));
  if (!elections && elections.error().code != AdminErrc::kTimeout) co_return std::unexpected(elections.error());
  if (!elections) co_return std::move(status);
  for (const auto& [tp, error] : *elections) {
    if (error && error->code == AdminErrc::kAuthorization) co_return std::unexpected(*error);
  }
  co_return std::move(status);
}

}  // namespace

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const StateBeforeStop& state) {
  boost::json::value in_sync;
  if (state.in_sync) {
    boost::json::object& topics = in_sync.emplace_object();
    for (const TopicPartition& tp : *state.in_sync) {
      boost::json::value& list = topics[tp.topic];
      (list.is_array() ? list.get_array() : list.emplace_array()).emplace_back(tp.partition);
    }
  }
  json = boost::json::object{{"broker", state.broker}, {"in_sync", std::move(in_sync)}};
}

AdminResult<StateBeforeStop> parse_state_before_stop(const boost::json::value& json) {
  const auto invalid = [](const std::string& problem) {
    return std::unexpected(AdminError::invalid_argument("invalid state of a broker before its stop: " + problem));
  };
  if (!json.is_object()) return invalid("expected a JSON object");
  const auto broker = id_from_json(json_member(json.get_object(), "broker"));
  if (!broker) return invalid("\"broker\" must be a broker id");
  StateBeforeStop state{.broker = *broker};
  const boost::json::value* in_sync = json_member(json.get_object(), "in_sync");
  if (in_sync == nullptr || in_sync->is_null()) return state;
  if (!in_sync->is_object()) return invalid("\"in_sync\" must be an object or null");
  std::vector<TopicPartition>& partitions = state.in_sync.emplace();
  for (const auto& topic : in_sync->get_object()) {
    const std::string name(topic.key());
    if (!topic.value().is_array()) return invalid("the partitions of topic " + name + " must be a list");
    for (const boost::json::value& item : topic.value().get_array()) {
      const auto index = id_from_json(&item);
      if (!index) return invalid("topic " + name + " has an invalid partition number");
      partitions.push_back({name, *index});
    }
  }
  std::sort(partitions.begin(), partitions.end());
  return state;
}

StateBeforeStop state_before_stop(const ClusterSnapshot& snapshot, BrokerId broker) {
  StateBeforeStop state{.broker = broker};
  if (!snapshot.brokers.contains(broker)) return state;
  state.in_sync.emplace();
  for (const PartitionSnapshot& p : snapshot.partitions) {
    if (has_broker(p.isr, broker) && snapshot.is_online(p, broker)) state.in_sync->push_back(p.partition);
  }
  return state;
}

Task<AdminResult<StateBeforeStop>> record_state_before_stop(Client& client, BrokerId broker) {
  Route controller = Route::controller();
  KZ_CO_TRY(const ClusterSnapshot snapshot, co_await fetch_metadata_of(client, std::move(controller)));
  co_return state_before_stop(snapshot, broker);
}

int64_t RecoveryStatus::total_bytes_behind() const {
  int64_t total = 0;
  for (const WaitingPartition& p : partitions) total += p.bytes_behind;
  return total;
}

int64_t RecoveryStatus::remaining() const {
  constexpr int64_t kPerStage = int64_t{1} << 56;  // more than any broker stores
  const int64_t stages = static_cast<int64_t>(RecoveryStage::kDone) - static_cast<int64_t>(stage);
  const int64_t bytes = sizes_known ? total_bytes_behind() : kPerStage / 2;
  return stages * kPerStage + bytes + std::ssize(partitions) + std::ssize(stale_brokers);
}

std::string RecoveryStatus::summary() const {
  const std::string count = fmt::format("{} partition{}", partitions.size(), partitions.size() == 1 ? "" : "s");
  switch (stage) {
    case RecoveryStage::kController:
      return "no controller responds";
    case RecoveryStage::kRegistration:
      return fmt::format("broker {} is not registered", broker);
    case RecoveryStage::kCatchingUp:
      return fmt::format("broker {} is not in the ISR of {} ({} bytes behind): {}", broker, count, total_bytes_behind(),
                         waiting_partitions_text(partitions));
    case RecoveryStage::kElection:
      return fmt::format("broker {} is not yet the leader of {}: {}", broker, count,
                         waiting_partitions_text(partitions));
    case RecoveryStage::kMetadata:
      return fmt::format("the metadata on {} does not yet show that broker {} has recovered",
                         brokers_text(stale_brokers), broker);
    case RecoveryStage::kDone:
      break;
  }
  return fmt::format("broker {} has recovered", broker);
}

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const RecoveryStatus& status) {
  boost::json::array partitions;
  for (const WaitingPartition& p : status.partitions) {
    partitions.push_back(boost::json::object{{"topic", p.partition.topic},
                                             {"partition", p.partition.partition},
                                             {"leader", p.leader},
                                             {"bytes_behind", p.bytes_behind}});
  }
  json = boost::json::object{{"broker", status.broker},
                             {"done", status.done()},
                             {"stage", kRecoveryStageNames[static_cast<size_t>(status.stage)]},
                             {"partitions_left", status.partitions.size()},
                             {"bytes_behind", status.total_bytes_behind()},
                             {"partitions", std::move(partitions)},
                             {"stale_brokers", boost::json::value_from(status.stale_brokers)},
                             {"summary", status.summary()}};
}

RecoveryStatus evaluate_recovery(const ClusterSnapshot& snapshot, const StateBeforeStop& before) {
  const BrokerId broker = before.broker;
  if (!snapshot.brokers.contains(broker)) return {.broker = broker, .stage = RecoveryStage::kRegistration};
  std::vector<WaitingPartition> behind, not_led;
  for (const PartitionSnapshot& p : snapshot.partitions) {
    if (!has_broker(p.replicas, broker)) continue;
    const bool has_leader = snapshot.brokers.contains(p.leader);
    const WaitingPartition waiting{p.partition, has_leader ? p.leader : -1};
    if (has_broker(p.isr, broker) && snapshot.is_online(p, broker)) {
      // A partition whose only in-sync replica is this broker has no leader until the controller elects it.
      const bool preferred = before.restore_leadership && p.replicas.front() == broker;
      if (p.leader != broker && (preferred || !has_leader)) not_led.push_back(waiting);
    } else if (before.in_sync ? std::binary_search(before.in_sync->begin(), before.in_sync->end(), p.partition)
                              : has_leader) {
      behind.push_back(waiting);
    }
  }
  if (!behind.empty()) return {.broker = broker, .stage = RecoveryStage::kCatchingUp, .partitions = std::move(behind)};
  if (!not_led.empty()) return {.broker = broker, .stage = RecoveryStage::kElection, .partitions = std::move(not_led)};
  return {.broker = broker, .stage = RecoveryStage::kDone};
}

Task<AdminResult<RecoveryStatus>> check_broker_recovery(Client& client, StateBeforeStop before) {
  Client probe(client.calls().client(), kBrokerProbeTimeoutMs);
  Route controller = Route::controller();
  const auto snapshot = co_await fetch_metadata_of(probe, std::move(controller));
  if (!snapshot && snapshot.error().code != AdminErrc::kTimeout) co_return std::unexpected(snapshot.error());
  RecoveryStatus status;
  status.broker = before.broker;
  if (!snapshot || snapshot->brokers.empty()) co_return std::move(status);

  status = evaluate_recovery(*snapshot, before);
  if (status.stage == RecoveryStage::kCatchingUp) co_return co_await add_bytes_behind(probe, std::move(status));
  if (status.stage == RecoveryStage::kElection) co_return co_await request_elections(probe, std::move(status));
  if (!status.done()) co_return std::move(status);

  // One broker at a time, so that only one copy of the metadata is in memory.
  for (const BrokerId id : snapshot->broker_ids()) {
    Route route = Route::to_broker(id);
    const auto view = co_await fetch_metadata_of(probe, std::move(route));
    if (!view && view.error().code != AdminErrc::kTimeout) co_return std::unexpected(view.error());
    if (!view || !evaluate_recovery(*view, before).done()) status.stale_brokers.push_back(id);
  }
  if (!status.stale_brokers.empty()) status.stage = RecoveryStage::kMetadata;
  co_return std::move(status);
}

}  // namespace kz::admin
