#include "core/admin/offline_partitions.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json.hpp>
#include <set>
#include <utility>

#include "core/kafka/message/offset_for_leader_epoch.h"

namespace kz::admin {
namespace {

bool has_only_lost_members(const OfflinePartition& partition) {
  return std::ranges::all_of(partition, [](const auto& r) { return !r.in_sync || r.has_lost_log(); });
}

// Nothing happens until an ISR member is available. If that one does not lead, it is compared with all replicas.
void mark_awaited(OfflinePartition& partition) {
  const bool needs_all = has_only_lost_members(partition) || has_candidate(partition);
  for (OfflineReplica& r : partition) r.awaited = !r.available && (r.in_sync || needs_all);
}

}  // namespace

// See the table in leader_election.h.
bool has_candidate(const OfflinePartition& partition) {
  const bool takes_substitute =
      std::ranges::any_of(partition, &OfflineReplica::in_sync) && has_only_lost_members(partition);
  return std::ranges::any_of(partition, [&](const OfflineReplica& r) {
    return r.available && (r.in_sync ? !r.has_lost_log() : takes_substitute && !(r.end && r.end->missing));
  });
}

bool is_lost(const OfflinePartition& partition) {
  return std::ranges::any_of(partition, [](const auto& r) { return r.in_sync && r.has_lost_log(); }) &&
         !has_candidate(partition);
}

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const OfflineReplica& replica) {
  using boost::json::value;
  const bool has_epoch = replica.end && replica.end->epoch >= 0;
  const char* const when_running = replica.has_lost_log() ? "lost" : replica.available ? "up" : "unusable";
  json = boost::json::object{
      {"partition", replica.tp.text()},
      {"broker", replica.broker},
      {"in_sync", replica.in_sync},
      {"state", replica.running ? when_running : "down"},
      {"leader_epoch", has_epoch ? value(replica.end->epoch) : value()},
      {"log_end_offset", replica.end && !replica.end->missing ? value(replica.end->offset) : value()},
      {"awaited", replica.awaited},
      {"wait_ms", boost::json::value_from(replica.wait_ms)}};
}

OfflinePartition offline_partition(const TopicPartition& tp, const client::PartitionInfo& partition,
                                   const std::map<BrokerId, client::ClusterNode>& brokers) {
  OfflinePartition out;
  for (const BrokerId id : partition.replicas) {
    const bool running = brokers.contains(id);
    out.push_back({.tp = tp,
                   .broker = id,
                   .in_sync = std::ranges::count(partition.isr, id) > 0,
                   .running = running,
                   .available = running && std::ranges::count(partition.offline, id) == 0});
  }
  mark_awaited(out);
  return out;
}

Task<std::vector<OfflinePartition>> describe_offline_partitions(Client& client, const Topics& topics) {
  std::vector<OfflinePartition> out;
  std::map<BrokerId, std::set<TopicPartition>> queries;
  const BrokerId controller = client.calls().client().cluster().controller;
  for (const auto& topic : topics) {
    for (const auto& partition : topic.second.partitions) {
      if (partition.second.leader >= 0 || partition.second.replicas.empty()) continue;
      out.push_back(offline_partition({topic.first, partition.first}, partition.second, client.brokers()));
      for (const OfflineReplica& r : out.back()) {
        if (!r.available) continue;
        queries[r.broker].insert(r.tp);
        if (controller >= 0) queries[controller].insert(r.tp);  // for its wait
      }
    }
  }
  if (queries.empty()) co_return std::move(out);
  std::map<BrokerId, kafka::OffsetForLeaderEpochRequest> requests;
  for (const auto& query : queries) requests.emplace(query.first, kafka::log_end_request(query.second));
  const auto responses =
      co_await client.send_each<kafka::OffsetForLeaderEpochResponse>("describeLogEnds", 1, std::move(requests));
  std::map<BrokerId, kafka::BrokerLogReports> reports;
  std::set<std::pair<TopicPartition, BrokerId>> unavailable;
  std::map<TopicPartition, int64_t> waits;
  for (const auto& response : responses) {
    if (!response.second) continue;
    reports[response.first] = kafka::read_log_reports(response.second->body);
    for (const auto& topic : response.second->body.topics) {
      for (const auto& p : topic.partitions) {
        if (p.election_wait_ms >= 0) waits[{topic.topic, p.partition}] = p.election_wait_ms;
        if (p.other_topic || p.error_code == kafka::ErrorCode::kReplicaNotAvailable ||
            p.error_code == kafka::ErrorCode::kKafkaStorageError)
          unavailable.emplace(TopicPartition{topic.topic, p.partition}, response.first);
      }
    }
  }
  for (OfflinePartition& partition : out) {
    // The metadata does not list every replica without a log, for example one that has a log of a deleted topic.
    for (OfflineReplica& r : partition) {
      r.available = r.available && !unavailable.contains({r.tp, r.broker});
      if (r.available) r.end = reports[r.broker][r.tp];
    }
    mark_awaited(partition);
    if (!has_candidate(partition)) continue;
    for (OfflineReplica& r : partition) {
      if (!r.awaited || !waits.contains(r.tp)) continue;
      r.waits_indefinitely = waits.at(r.tp) == INT64_MAX;
      if (!r.waits_indefinitely) r.wait_ms = waits.at(r.tp);
    }
  }
  co_return std::move(out);
}

Task<AdminResult<std::vector<OfflinePartition>>> find_offline_partitions(Client& client) {
  KZ_CO_TRY(const Topics topics, co_await list_topics(client));
  co_return co_await describe_offline_partitions(client, topics);
}

Task<AdminResult<bool>> controller_compares_logs(Client& client, TopicPartition tp) {
  kafka::OffsetForLeaderEpochRequest request = kafka::log_end_request({tp});
  Route route = Route::controller();
  KZ_CO_TRY(const auto response, co_await client.send<kafka::OffsetForLeaderEpochResponse>(
                                     "describeLogEnds", std::move(route), 1, std::move(request)));
  // Only Apache's brokers respond that they cannot report.
  const kafka::BrokerLogReports reports = kafka::read_log_reports(response.body);
  co_return !reports.contains(tp) || reports.at(tp).has_value();
}

std::string unclean_election_preview(const OfflinePartition& partition, bool compares_logs) {
  const std::string name = partition.front().tp.text();
  std::vector<BrokerId> candidates;
  kafka::ReplicaLogReports reports;
  for (const OfflineReplica& r : partition) {
    if (!r.available) continue;
    candidates.push_back(r.broker);
    reports[r.broker] = r.end;
  }
  if (candidates.empty()) return name + ": no replica is available, so it stays offline";
  // An ISR member on Apache's broker is elected without a comparison.
  std::ranges::stable_partition(candidates, [&](BrokerId id) {
    return std::ranges::find(partition, id, &OfflineReplica::broker)->in_sync && (!compares_logs || !reports[id]);
  });
  const BrokerId leader = compares_logs ? kafka::best_log(candidates, reports) : candidates.front();
  const kafka::LogReport& end = reports[leader];
  std::string text = fmt::format("{}: broker {} would lead", name, leader);
  if (end) text += fmt::format(" ({})", kafka::log_end_text(*end));
  // The loss can start below the leader's end offset, because another replica may have a later epoch.
  std::vector<BrokerId> ahead;
  for (const OfflineReplica& r : partition) {
    if (r.broker != leader && (!end || !r.end || kafka::best_log({leader, r.broker}, reports) != leader))
      ahead.push_back(r.broker);
  }
  if (ahead.empty()) return text;
  return text + fmt::format("; any newer records on broker{} {} would be lost", ahead.size() == 1 ? "" : "s",
                            fmt::join(ahead, ", "));
}

}  // namespace kz::admin
