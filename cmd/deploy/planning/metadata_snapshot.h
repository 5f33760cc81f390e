// MetadataSnapshot: ZooKeeper's data of one Kafka cluster in memory, as a backup holds it. It does no I/O.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cmd/deploy/model/spec.h"
#include "core/base/failure.h"
#include "core/base/ids.h"
#include "core/base/topic_partition.h"
#include "core/kafka/znode/payloads.h"
#include "core/zk/tree/database.h"

namespace kz::deploy {

// Returns the content of an uncompressed snapshot file.
std::string snapshot_content(zk::Database& database);

inline constexpr const char* kUncleanElectionKey = "unclean.leader.election.enable";

class MetadataSnapshot {
 public:
  // `content` is that of an uncompressed, exact snapshot. Fails if it is corrupt, or has no cluster below `chroot`.
  static Fallible<MetadataSnapshot> parse(std::string_view content, Zxid zxid, std::string chroot);

  Zxid zxid() const { return database_->last_zxid(); }
  const std::string& cluster_id() const { return cluster_id_; }
  const std::map<TopicPartition, std::vector<BrokerId>>& replicas() const { return replicas_; }

  // Returns nullopt if the topic has no valid znode.
  std::optional<zkdata::TopicNode> topic(const std::string& name) const;

  // Replaces the topic's id and assignment. A new id also replaces its configuration with `config`.
  void set_topic(const std::string& name, const zkdata::TopicNode& node, const Settings& config);
  // Lets the best log among these brokers lead. With none, the controller creates the partition again.
  void set_logs(const TopicPartition& tp, const std::vector<BrokerId>& brokers);
  void cancel_deletion(const std::string& topic);
  // Deletes the dynamic settings of the broker that have one of the keys of `settings`.
  void drop_overrides(BrokerId broker, const Settings& settings);
  // Takes the dynamic retention and cleanup settings from a later state. Returns the entities that have changed.
  std::vector<std::string> keep_retention_of(const MetadataSnapshot& later);
  // Sets kUncleanElectionKey to false wherever it is true. Returns the entities that have changed.
  std::vector<std::string> disable_unclean_election();

  // Returns a snapshot on which the cluster can start: it has no sessions, and no broker's log counts as complete.
  std::string prepare_restore() &&;

 private:
  explicit MetadataSnapshot(std::string chroot) : chroot_(std::move(chroot)) {}
  std::string_view data_of(const std::string& path) const;
  std::vector<std::string> children_of(const std::string& path) const;
  Settings config_at(const std::string& path) const;
  void write(const std::string& path, std::string_view data);  // creates the znode and its parents if necessary
  void remove(const std::string& path);

  std::unique_ptr<zk::Database> database_ = std::make_unique<zk::Database>();
  std::string chroot_;
  std::string cluster_id_;
  std::map<TopicPartition, std::vector<BrokerId>> replicas_;
};

}  // namespace kz::deploy
