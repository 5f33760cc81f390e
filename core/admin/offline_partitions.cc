#include "core/admin/offline_partitions.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json.hpp>
#include <set>
#include <utility>

#include "core/kafka/message/offset_for_leader_epoch.h"

namespace kz::admin {

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const OfflineReplica& replica) {
  using boost::json::value;
  const bool has_epoch = replica.end && replica.end->epoch >= 0;
  const char* const when_running = replica.available ? "up" : "no log";
  json = boost::json::object{{"partition", replica.tp.text()},
                             {"broker", replica.broker},
                             {"in_sync", replica.in_sync},
                             {"state", replica.running ? when_running : "down"},
                             {"leader_epoch", has_epoch ? value(replica.end->epoch) : value()},
                             {"end_offset", replica.end ? value(replica.end->offset) : value()},
                             {"awaited", replica.awaited}};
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
  // An available ISR member would lead, unless it may have lost records. Then the controller needs every replica.
  const bool needs_all =
      partition.isr.empty() || std::ranges::any_of(out, [](const auto& r) { return r.in_sync && r.available; });
  for (OfflineReplica& r : out) r.awaited = !r.available && (r.in_sync || needs_all);
  return out;
}

Task<std::vector<OfflinePartition>> describe_offline_partitions(Client& client, const Topics& topics) {
  std::vector<OfflinePartition> out;
  std::map<BrokerId, std::set<TopicPartition>> queries;
  for (const auto& topic : topics) {
    for (const auto& partition : topic.second.partitions) {
      if (partition.second.leader >= 0 || partition.second.replicas.empty()) continue;
      out.push_back(offline_partition({topic.first, partition.first}, partition.second, client.brokers()));
      for (const OfflineReplica& r : out.back()) {
        if (r.available) queries[r.broker].insert(r.tp);
      }
    }
  }
  if (queries.empty()) co_return std::move(out);
  std::map<BrokerId, kafka::OffsetForLeaderEpochRequest> requests;
  for (const auto& query : queries) requests.emplace(query.first, kafka::log_end_request(query.second));
  const auto responses =
      co_await client.send_each<kafka::OffsetForLeaderEpochResponse>("describeLogEnds", 1, std::move(requests));
  std::map<BrokerId, kafka::BrokerLogReports> reports;
  for (const auto& response : responses) {
    if (response.second) reports[response.first] = kafka::read_log_reports(response.second->body);
  }
  for (OfflinePartition& partition : out) {
    for (OfflineReplica& r : partition) r.end = reports[r.broker][r.tp];
  }
  co_return std::move(out);
}

std::string unclean_election_preview(const OfflinePartition& partition) {
  const std::string name = partition.front().tp.text();
  std::vector<BrokerId> candidates, absent;
  kafka::ReplicaLogReports reports;
  for (const OfflineReplica& r : partition) {
    if (r.available) {
      candidates.insert(r.in_sync ? candidates.begin() : candidates.end(), r.broker);
      reports[r.broker] = r.end;
    } else {
      absent.push_back(r.broker);
    }
  }
  if (candidates.empty()) return name + ": no replica is available, so it stays offline";
  const BrokerId leader = kafka::best_log(candidates, reports);
  const kafka::LogReport& end = reports[leader];
  std::string text = fmt::format("{}: broker {} would lead", name, leader);
  if (end) text += fmt::format(" ({})", kafka::log_end_text(*end));
  if (absent.empty()) return text;
  return text + fmt::format("; {} on broker{} {} would be lost",
                            end ? fmt::format("any records at offset {} and later", end->offset) : "any newer records",
                            absent.size() == 1 ? "" : "s", fmt::join(absent, ", "));
}

}  // namespace kz::admin
