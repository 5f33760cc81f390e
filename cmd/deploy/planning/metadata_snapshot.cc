#include "cmd/deploy/planning/metadata_snapshot.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "cmd/deploy/planning/spec_rules.h"
#include "core/kafka/znode/paths.h"
#include "core/kafka/znode/payloads.h"
#include "core/text/text.h"

namespace kz::deploy {
namespace {

std::string entity_label(const std::string& type, const std::string& entity) {
  return type == "topics" ? entity : "broker " + entity;
}

}  // namespace

std::string snapshot_content(zk::Database& database) {
  constexpr size_t kStepBytes = size_t{1} << 20;
  zk::SnapshotWriter writer(database.tree, database.sessions);
  Buffer content;
  while (writer.step(content, kStepBytes)) {
  }
  return std::move(content.text());
}

Fallible<MetadataSnapshot> MetadataSnapshot::parse(std::string_view content, Zxid zxid, std::string chroot) {
  MetadataSnapshot snapshot(std::move(chroot));
  zk::Database& database = *snapshot.database_;
  zk::SnapshotReader reader(database.tree, database.sessions);
  Status read = reader.feed(as_bytes(content));
  if (read) read = reader.finish();
  if (!read) return failure("the snapshot of ZooKeeper is corrupt", read.error());
  database.tree.set_last_zxid(zxid);

  snapshot.cluster_id_ = zkdata::decode_cluster_id(snapshot.data_of(zkpath::kClusterId)).value_or("");
  if (snapshot.cluster_id_.empty() || !check_name("id" + snapshot.cluster_id_)) {
    return failure("the snapshot of ZooKeeper has no cluster id in " + snapshot.chroot_ + zkpath::kClusterId,
                   "check zookeeper-chroot in cluster.toml");
  }
  for (const std::string& topic : snapshot.children_of(zkpath::kTopics)) {
    // Like the controller, skip a topic whose znode is invalid.
    const auto node = zkdata::decode_topic(snapshot.data_of(zkpath::topic(topic)));
    if (!node) continue;
    for (const auto& [partition, assignment] : node->partitions) {
      snapshot.replicas_[{topic, partition}] = assignment.replicas;
    }
  }
  return snapshot;
}

std::optional<zkdata::TopicNode> MetadataSnapshot::topic(const std::string& name) const {
  auto node = zkdata::decode_topic(data_of(zkpath::topic(name)));
  return node ? std::optional(std::move(*node)) : std::nullopt;
}

void MetadataSnapshot::set_topic(const std::string& name, const zkdata::TopicNode& node, const Settings& config) {
  if (const auto earlier = topic(name);
      !earlier || (!earlier->topic_id.is_zero() && earlier->topic_id != node.topic_id)) {
    if (earlier) {
      for (const auto& entry : earlier->partitions) {
        set_logs({name, entry.first}, {});
        replicas_.erase({name, entry.first});
      }
    }
    write(zkpath::config("topics", name), zkdata::encode_config(config));
  }
  write(zkpath::topic(name), zkdata::encode_topic(node));
  for (const auto& [partition, assignment] : node.partitions) replicas_[{name, partition}] = assignment.replicas;
}

void MetadataSnapshot::set_logs(const TopicPartition& tp, const std::vector<BrokerId>& brokers) {
  if (brokers.empty()) {
    remove(zkpath::state(tp));
    remove(zkpath::partition(tp.topic, tp.partition));
    return;
  }
  auto state = zkdata::decode_partition_state(data_of(zkpath::state(tp)), 0).value_or(zkdata::PartitionStateNode());
  state.leader = brokers.front();
  state.isr = brokers;
  state.wait_until_ms.reset();
  write(zkpath::state(tp), zkdata::encode_partition_state(state));
}

void MetadataSnapshot::cancel_deletion(const std::string& topic) { remove(zkpath::delete_topic(topic)); }

void MetadataSnapshot::drop_overrides(BrokerId broker, const Settings& settings) {
  const std::string path = zkpath::config("brokers", std::to_string(broker));
  Settings config = config_at(path);
  if (std::erase_if(config, [&settings](const auto& entry) { return settings.contains(entry.first); }) > 0)
    write(path, zkdata::encode_config(config));
}

std::vector<std::string> MetadataSnapshot::keep_retention_of(const MetadataSnapshot& later) {
  const auto deletes_records = [](const auto& entry) {
    return entry.first.contains("retention.") || entry.first.ends_with("compaction.lag.ms") ||
           entry.first.ends_with("cleanup.policy");
  };
  std::vector<std::string> changed;
  for (const std::string type : {"topics", "brokers"}) {
    for (const std::string& entity : later.children_of("/config/" + type)) {
      if (type == "topics" && !topic(entity)) continue;
      const std::string path = zkpath::config(type, entity);
      Settings config = config_at(path);
      std::erase_if(config, deletes_records);
      std::ranges::copy_if(later.config_at(path), std::inserter(config, config.end()), deletes_records);
      if (config == config_at(path)) continue;
      write(path, zkdata::encode_config(config));
      changed.push_back(entity_label(type, entity));
    }
  }
  return changed;
}

std::vector<std::string> MetadataSnapshot::disable_unclean_election() {
  std::vector<std::string> changed;
  for (const std::string type : {"topics", "brokers"}) {
    for (const std::string& entity : children_of("/config/" + type)) {
      Settings config = config_at(zkpath::config(type, entity));
      const auto setting = config.find(kUncleanElectionKey);
      if (setting == config.end() || !equals_ignore_case(setting->second, "true")) continue;
      setting->second = "false";
      write(zkpath::config(type, entity), zkdata::encode_config(config));
      changed.push_back(entity_label(type, entity));
    }
  }
  return changed;
}

std::string MetadataSnapshot::prepare_restore() && {
  database_->sessions.clear();
  database_->delete_orphaned_ephemerals();
  // The logs may be from other times than the snapshot. With epochs far above theirs, none passes for the last
  // leader's.
  constexpr LeaderEpoch kEpochMargin = 10'000;
  for (const auto& [tp, ids] : replicas_) {
    auto state = zkdata::decode_partition_state(data_of(zkpath::state(tp)), 0);
    if (!state) continue;
    state->leader_epoch += kEpochMargin;
    write(zkpath::state(tp), zkdata::encode_partition_state(*state));
  }
  remove(zkpath::kReassign);
  return snapshot_content(*database_);
}

Settings MetadataSnapshot::config_at(const std::string& path) const {
  return zkdata::decode_config(data_of(path)).value_or(Settings());
}

void MetadataSnapshot::write(const std::string& path, std::string_view data) {
  zk::DataTree& tree = database_->tree;
  if (tree.find(chroot_ + path) == nullptr) {
    const std::string parent = path.substr(0, path.rfind('/'));
    if (!parent.empty() && tree.find(chroot_ + parent) == nullptr) write(parent, "");
    const zk::TxnHeader header{.zxid = database_->last_zxid(), .type = static_cast<int32_t>(zk::OpCode::kCreate)};
    // With zookeeper.set.acl, every znode of a topic has the same ACL as the cluster id.
    const zk::Node* model = tree.find(chroot_ + zkpath::kClusterId);
    tree.apply(header, zk::CreateTxn{.path = chroot_ + path, .data = {}, .acl = tree.acl_of(*model).entries()});
  }
  if (zk::Node* node = tree.find(chroot_ + path)) tree.set_data_unversioned(*node, data);
}

std::string_view MetadataSnapshot::data_of(const std::string& path) const {
  const zk::Node* node = database_->tree.find(chroot_ + path);
  return node == nullptr ? std::string_view() : as_text(node->data());
}

std::vector<std::string> MetadataSnapshot::children_of(const std::string& path) const {
  std::vector<std::string> names;
  if (const zk::Node* node = database_->tree.find(chroot_ + path)) {
    database_->tree.children_of(*node).for_each([&names](const zk::Node* child) { names.emplace_back(child->name()); });
  }
  return names;
}

void MetadataSnapshot::remove(const std::string& path) {
  if (!children_of(path).empty()) return;
  const zk::TxnHeader header{.zxid = database_->last_zxid(), .type = static_cast<int32_t>(zk::OpCode::kDelete)};
  database_->tree.apply(header, zk::DeleteTxn{chroot_ + path});
}

}  // namespace kz::deploy
