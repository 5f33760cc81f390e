#include "cmd/deploy/backup/reconcile_logs.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/result.h"
#include "storage/kafka/names.h"

namespace kz::deploy {
namespace {

// A host's response is untrusted, and every lower partition gets a znode.
constexpr int32_t kPartitionsMax = 200'000;

struct TopicLogs {
  kafka::Uuid id;  // zero if no log has one
  std::map<int32_t, std::vector<BrokerId>> holders;
};

Fallible<std::map<std::string, TopicLogs>> group_by_topic(const std::map<BrokerId, ListPartitionLogs::Response>& logs) {
  std::map<std::string, TopicLogs> topics;
  for (const auto& [broker, directories] : logs) {
    for (const auto& [name, id_text] : directories) {
      const auto tp = storage::parse_partition_directory(name);
      if (!tp || name.contains('/') || tp->partition >= kPartitionsMax) continue;
      TopicLogs& topic = topics[tp->topic];
      topic.holders[tp->partition].push_back(broker);
      const kafka::Uuid id = kafka::Uuid::parse(id_text).value_or(kafka::Uuid());
      if (id.is_zero()) continue;
      if (!topic.id.is_zero() && topic.id != id) {
        return failure(fmt::format("the logs of the topic {} have two ids: {}, and {} in {} on broker {}", tp->topic,
                                   topic.id.to_string(), id.to_string(), name, broker),
                       "if the topic was deleted and created again, move the older directories out of log-dirs");
      }
      topic.id = id;
    }
  }
  return topics;
}

// The settings of such a topic are not known, and the defaults could delete its records.
Settings config_of_newer_topic(const std::string& name) {
  if (name == "__consumer_offsets" || name == "__transaction_state") return {{"cleanup.policy", "compact"}};
  return {{"cleanup.policy", "delete"}, {"retention.bytes", "-1"}, {"retention.ms", "-1"}};
}

void reconcile_topic(MetadataSnapshot& snapshot, const std::string& name, const TopicLogs& logs, LogDifferences& out) {
  zkdata::TopicNode node = snapshot.topic(name).value_or(zkdata::TopicNode());
  if (!logs.id.is_zero() && logs.id != node.topic_id) {
    if (!node.topic_id.is_zero()) node.partitions.clear();
    node.topic_id = logs.id;
  }
  const auto& [last, last_holders] = *logs.holders.rbegin();
  for (int32_t partition = 0; partition <= last; ++partition) {
    const auto held = logs.holders.find(partition);
    const std::vector<BrokerId>& holders = held == logs.holders.end() ? last_holders : held->second;
    const auto [entry, is_new] = node.partitions.try_emplace(partition, zkdata::ReplicaAssignment{holders, {}, {}});
    zkdata::ReplicaAssignment& assignment = entry->second;
    if (is_new) {
      out.newer.push_back(TopicPartition{name, partition}.text());
    } else if (held != logs.holders.end() &&
               (assignment.being_reassigned() || !zkdata::without(holders, assignment.replicas).empty())) {
      assignment = {holders, {}, {}};
      out.moved.push_back(TopicPartition{name, partition}.text());
    }
  }
  snapshot.set_topic(name, node, config_of_newer_topic(name));
  snapshot.cancel_deletion(name);
}

// Takes the brokers that have left the cluster out of the assignments that the logs have not corrected.
void drop_removed_brokers(MetadataSnapshot& snapshot, const std::map<BrokerId, ListPartitionLogs::Response>& logs,
                          LogDifferences& out) {
  const auto is_removed = [&logs](BrokerId id) { return !logs.contains(id); };
  std::set<std::string> names;
  for (const auto& [tp, replicas] : snapshot.replicas()) {
    if (std::ranges::any_of(replicas, is_removed)) names.insert(tp.topic);
  }

  for (const std::string& name : names) {
    zkdata::TopicNode node = *snapshot.topic(name);
    for (auto& [partition, assignment] : node.partitions) {
      std::vector<BrokerId> kept = assignment.replicas;
      if (std::erase_if(kept, is_removed) == 0) continue;
      if (kept.empty()) kept.push_back(logs.begin()->first);
      assignment = {kept, {}, {}};
      out.moved.push_back(TopicPartition{name, partition}.text());
    }
    snapshot.set_topic(name, node, {});
  }
}

}  // namespace

Fallible<LogDifferences> reconcile_logs(MetadataSnapshot& snapshot,
                                        const std::map<BrokerId, ListPartitionLogs::Response>& logs) {
  KZ_TRY(auto topics, group_by_topic(logs));
  LogDifferences out;
  for (const auto& [name, topic] : topics) reconcile_topic(snapshot, name, topic, out);
  if (!logs.empty()) drop_removed_brokers(snapshot, logs, out);
  for (const auto& [tp, replicas] : snapshot.replicas()) {
    const std::vector<BrokerId>& holders = topics[tp.topic].holders[tp.partition];
    if (holders.size() < replicas.size()) (holders.empty() ? out.lost : out.partly_lost).push_back(tp.text());
    snapshot.set_logs(tp, holders);
  }
  return out;
}

}  // namespace kz::deploy
