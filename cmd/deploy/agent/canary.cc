#include "cmd/deploy/agent/canary.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <string>
#include <thread>
#include <utility>

#include "cmd/deploy/agent/cluster_access.h"
#include "cmd/deploy/model/cluster_requests.h"
#include "cmd/process/wall_clock.h"
#include "core/admin/browse/produce_records.h"
#include "core/admin/browse/record_page.h"
#include "core/admin/topics.h"

namespace kz::deploy {
namespace {

constexpr size_t kCanaryReplicasMax = 3;
constexpr std::chrono::milliseconds kCanaryRetryPause{20};
constexpr std::chrono::seconds kCanaryMetadataTimeout{10};

// With replicas, the canary also verifies replication, and a topic that is left behind does not block a restart.
std::vector<BrokerId> canary_replicas(BrokerId leader, const std::map<BrokerId, client::ClusterNode>& live) {
  std::vector<BrokerId> replicas{leader};
  for (auto next = live.upper_bound(leader); replicas.size() < std::min(kCanaryReplicasMax, live.size()); ++next) {
    if (next == live.end()) next = live.begin();
    replicas.push_back(next->first);
  }
  return replicas;
}

// Returns false if the cluster does not allow deleting topics.
Fallible<bool> delete_canary_topic(cmd::AdminSession& kafka) {
  const auto deleted = kafka.run(admin::delete_topics, std::vector<std::string>{kCanaryTopic});
  if (deleted || deleted.error().code == admin::AdminErrc::kNotFound) return true;
  if (deleted.error().kafka_error == kafka::ErrorCode::kTopicDeletionDisabled) return false;
  return kafka_failure(fmt::format("delete the topic {}", kCanaryTopic), deleted.error());
}

Fallible<client::Partitions> canary_partitions(cmd::AdminSession& kafka) {
  KZ_TRY(admin::Topics topics,
         to_outcome("read the metadata", kafka.run(admin::find_topics, std::set<std::string>{kCanaryTopic})));
  return std::move(topics[kCanaryTopic].partitions);
}

// Adds a partition to the existing topic for each broker that is the preferred leader of none.
Fallible<void> extend_canary_topic(cmd::AdminSession& kafka, const std::vector<int32_t>& brokers) {
  KZ_TRY(const client::Partitions partitions, canary_partitions(kafka));
  if (partitions.empty()) return failure("the canary topic has no metadata", "", Errc::kUnavailable);
  std::vector<std::vector<BrokerId>> added;
  for (const BrokerId broker : brokers) {
    const auto prefers = [broker](const auto& entry) {
      return !entry.second.replicas.empty() && *entry.second.replicas.begin() == broker;
    };
    if (std::ranges::any_of(partitions, prefers)) continue;
    std::vector<BrokerId>& replicas = added.emplace_back(canary_replicas(broker, kafka.brokers()));
    replicas.resize(std::min(replicas.size(), partitions.begin()->second.replicas.size()));
  }
  if (added.empty()) return {};
  const auto total = static_cast<int32_t>(partitions.size() + added.size());
  return to_outcome(fmt::format("add partitions to the topic {}", kCanaryTopic),
                    kafka.run(admin::add_partitions, admin::AddPartitionsPlan{{kCanaryTopic, total, added}}));
}

Fallible<void> create_canary_topic(cmd::AdminSession& kafka, const std::vector<int32_t>& brokers) {
  // The cluster's defaults must not reject the record.
  admin::NewTopic topic{.name = kCanaryTopic, .configs = {{"cleanup.policy", "delete"}, {"min.insync.replicas", "1"}}};
  int32_t partition = 0;
  for (const BrokerId broker : brokers) topic.assignment[partition++] = canary_replicas(broker, kafka.brokers());
  const auto created = kafka.run(admin::create_topic, topic);
  if (created || created.error().kafka_error != kafka::ErrorCode::kTopicAlreadyExists) {
    return to_outcome(fmt::format("create the topic {}", kCanaryTopic), created);
  }
  KZ_TRY(const bool deleted, delete_canary_topic(kafka));
  if (!deleted) return extend_canary_topic(kafka, brokers);
  return failure(fmt::format("the topic {} of an earlier run is being deleted", kCanaryTopic), "", Errc::kUnavailable);
}

Fallible<int32_t> await_canary_partition(cmd::AdminSession& kafka, BrokerId broker) {
  const auto deadline = std::chrono::steady_clock::now() + kCanaryMetadataTimeout;
  while (std::chrono::steady_clock::now() < deadline) {
    KZ_TRY(const client::Partitions partitions, canary_partitions(kafka));
    for (const auto& [index, partition] : partitions) {
      if (partition.leader == broker) return index;
    }
    std::this_thread::sleep_for(kCanaryRetryPause);
  }
  return failure(fmt::format("broker {} does not become the leader of a partition of {}", broker, kCanaryTopic), "",
                 Errc::kUnavailable);
}

// A broker that has not yet received the new topic reports it as missing.
std::unexpected<Failure> canary_failure(const std::string& action, const admin::AdminError& error) {
  std::unexpected<Failure> result = kafka_failure(action, error);
  if (error.code == admin::AdminErrc::kNotFound) result.error().code = Errc::kUnavailable;
  return result;
}

Fallible<void> send_canary_record(cmd::AdminSession& kafka, BrokerId broker) {
  KZ_TRY(const int32_t partition, await_canary_partition(kafka, broker));
  const admin::NewRecord record{.value = fmt::format("broker {} at {}", broker, wall_ms())};
  const auto produced = kafka.run(admin::produce_records,
                                  {.topic = kCanaryTopic, .records = {record}, .targets = {{.partition = partition}}});
  if (!produced) return canary_failure(fmt::format("produce a record to broker {}", broker), produced.error());

  const auto page = kafka.run(admin::read_page, {.selection = {.topic = kCanaryTopic, .partitions = {partition}},
                                                 .order = admin::Direction::kForward,
                                                 .start = admin::LogPosition::offset(produced->front().offset),
                                                 .limits = {.records = 1}});
  if (!page) return canary_failure(fmt::format("consume a record from broker {}", broker), page.error());
  if (page->records.empty() || page->records.front().value != record.value) {
    return failure(fmt::format("broker {} did not return the record that it had acknowledged", broker));
  }
  return {};
}

}  // namespace

Fallible<void> run_canary(cmd::AdminSession& kafka, const std::vector<int32_t>& brokers) {
  for (const BrokerId broker : brokers) {
    if (kafka.brokers().contains(broker)) continue;
    return failure(fmt::format("broker {} is not registered", broker), "", Errc::kUnavailable);
  }
  KZ_RETURN_IF_ERROR(create_canary_topic(kafka, brokers));
  Fallible<void> sent;
  for (size_t i = 0; sent && i < brokers.size(); ++i) sent = send_canary_record(kafka, brokers[i]);
  const Fallible<bool> deleted = delete_canary_topic(kafka);
  KZ_RETURN_IF_ERROR(sent);
  KZ_RETURN_IF_ERROR(deleted);
  return {};
}

}  // namespace kz::deploy
