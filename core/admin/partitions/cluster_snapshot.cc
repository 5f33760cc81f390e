#include "core/admin/partitions/cluster_snapshot.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "core/admin/configs.h"
#include "core/admin/log_dirs.h"
#include "core/admin/reassignments.h"
#include "core/admin/topics.h"
#include "core/kafka/message/metadata.h"
#include "core/text/number.h"

namespace kz::admin {
namespace {

constexpr int16_t kMetadataWithOfflineReplicas = 5;
constexpr const char* kMinIsrKey = "min.insync.replicas";

AdminResult<ClusterSnapshot> snapshot_from(const client::Cluster& cluster, const Reassignments& in_progress) {
  ClusterSnapshot out;
  for (const auto& [id, node] : cluster.nodes) out.brokers[id].rack = node.rack;
  for (const auto& [name, topic] : cluster.topics) {
    if (topic.error == kafka::ErrorCode::kTopicAuthorizationFailed) return std::unexpected(AdminError::of(topic.error));
    for (const auto& [index, info] : topic.partitions) {
      PartitionSnapshot& p = out.partitions.emplace_back();
      p.partition = {name, index};
      p.leader = info.leader;
      p.replicas = info.replicas;
      p.isr = info.isr;
      p.offline = info.offline;
      if (const auto found = in_progress.find(p.partition); found != in_progress.end()) {
        p.reassigning = true;
        p.replicas = found->second.replicas;
        p.adding = found->second.adding;
        p.removing = found->second.removing;
      }
    }
  }
  return out;
}

void add_disk_usage(const std::vector<LogDirDescription>& dirs, BrokerSnapshot& broker) {
  std::set<std::pair<int64_t, int64_t>> volumes;  // directories on one volume report the same numbers
  for (const LogDirDescription& dir : dirs) {
    if (dir.total_bytes <= 0 || !volumes.emplace(dir.total_bytes, dir.usable_bytes).second) continue;
    broker.disk_total_bytes += dir.total_bytes;
    broker.disk_used_bytes += dir.total_bytes - dir.usable_bytes;
  }
}

}  // namespace

bool has_broker(const Replicas& replicas, BrokerId broker) {
  return std::find(replicas.begin(), replicas.end(), broker) != replicas.end();
}

Replicas without_brokers(Replicas replicas, const Replicas& excluded) {
  std::erase_if(replicas, [&](BrokerId id) { return has_broker(excluded, id); });
  return replicas;
}

std::string brokers_text(const Replicas& brokers) {
  return fmt::format("broker{} {}", brokers.size() == 1 ? "" : "s", fmt::join(brokers, ", "));
}

const PartitionSnapshot* ClusterSnapshot::find(const TopicPartition& tp) const {
  const auto at = std::ranges::lower_bound(partitions, tp, {}, &PartitionSnapshot::partition);
  return at != partitions.end() && at->partition == tp ? &*at : nullptr;
}

bool ClusterSnapshot::is_online(const PartitionSnapshot& partition, BrokerId broker) const {
  return brokers.contains(broker) && !has_broker(partition.offline, broker);
}

std::vector<BrokerId> ClusterSnapshot::broker_ids() const {
  std::vector<BrokerId> ids;
  for (const auto& entry : brokers) ids.push_back(entry.first);
  return ids;
}

Task<AdminResult<ClusterSnapshot>> fetch_snapshot(Client& client, SnapshotOptions options) {
  // Listed first. The metadata of a reassignment that completes between the two requests would otherwise show the old
  // and the new replicas as a partition with a higher replication factor.
  Reassignments in_progress;
  if (options.reassignments) {
    KZ_CO_TRY(in_progress, co_await list_reassignments(client));
  }
  kafka::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  if (options.topics) {
    for (const std::string& name : *options.topics) request.topics->emplace_back().name = name;
  } else {
    request.topics.reset();
  }
  KZ_CO_TRY(auto response,
            co_await client.send<kafka::MetadataResponse>("describeTopics", std::move(options.route),
                                                          kMetadataWithOfflineReplicas, std::move(request)));
  Topics topics = client::topics_from(std::exchange(response.body.topics, {}));
  client::Cluster cluster = client::cluster_from(response.body);
  cluster.topics = std::move(topics);
  client.calls().client().adopt(std::move(response.body));
  co_return snapshot_from(cluster, in_progress);
}

Task<AdminResult<ClusterSnapshot>> add_min_isr(Client& client, ClusterSnapshot snapshot, BrokerId broker) {
  DescribeConfigsOptions options;
  options.keys.emplace().push_back(kMinIsrKey);
  for (const PartitionSnapshot& p : snapshot.partitions) {
    const bool listed = !options.names.empty() && options.names.back() == p.partition.topic;
    if (!listed && has_broker(p.replicas, broker)) options.names.push_back(p.partition.topic);
  }
  const DescribedConfigs described = co_await describe_configs(client, std::move(options));
  for (PartitionSnapshot& p : snapshot.partitions) {
    const auto found = described.find(p.partition.topic);
    if (found == described.end()) continue;
    if (!found->second && found->second.error().code == AdminErrc::kNotFound) continue;  // deleted in the meantime
    if (!found->second) co_return std::unexpected(found->second.error());
    for (const ConfigEntry& entry : *found->second) {
      if (entry.name != kMinIsrKey || !entry.value) continue;
      p.min_isr = leading_integer<int32_t>(*entry.value).value_or(0);
    }
  }
  co_return std::move(snapshot);
}

Task<AdminResult<ClusterSnapshot>> add_sizes(Client& client, ClusterSnapshot snapshot, std::vector<BrokerId> brokers) {
  DescribeLogDirsOptions options;
  options.brokers = std::move(brokers);
  const BrokerLogDirs described = co_await describe_log_dirs(client, std::move(options));
  std::set<std::string> unlisted;
  for (const auto& entry : described) {
    if (!entry.second) co_return std::unexpected(entry.second.error());
    add_disk_usage(*entry.second, snapshot.brokers[entry.first]);
  }
  for_each_replica(described, [&](BrokerId, const TopicPartition& tp, const ReplicaLog& log) {
    if (log.is_future) return;
    const auto at = std::ranges::lower_bound(snapshot.partitions, tp, {}, &PartitionSnapshot::partition);
    if (at != snapshot.partitions.end() && at->partition == tp) {
      at->size_bytes = std::max(at->size_bytes, log.size_bytes);
    } else {
      unlisted.insert(tp.topic);
    }
  });
  if (unlisted.empty()) co_return std::move(snapshot);
  // These topics are new, deleted or hidden from the user. A request by name tells which.
  KZ_CO_TRY(const Topics topics, co_await find_topics(client, std::move(unlisted)));
  for (const auto& [name, topic] : topics) {
    if (topic.error != kafka::ErrorCode::kTopicAuthorizationFailed) continue;
    co_return std::unexpected(AdminError::of(topic.error, "not authorized to describe topic " + name));
  }
  co_return std::move(snapshot);
}

Task<ReplicaSizes> fetch_replica_sizes(Client& client, std::vector<PartitionReplica> replicas) {
  Client probe(client.calls().client(), kBrokerProbeTimeoutMs);
  co_return co_await describe_replica_sizes(probe, std::move(replicas));
}

int64_t bytes_behind(const ReplicaSizes& sizes, const TopicPartition& tp, BrokerId leader, BrokerId follower) {
  const auto size_on = [&](BrokerId id) {
    const auto found = sizes.find({id, tp});
    return found == sizes.end() ? int64_t{0} : found->second;
  };
  return std::max<int64_t>(size_on(leader) - size_on(follower), 0);
}

}  // namespace kz::admin
