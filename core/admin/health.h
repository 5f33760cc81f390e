// Collects the health of a cluster: its brokers, partitions, log directories and consumer groups. diagnosis.h derives
// problems from the result. This library opens no connections to ZooKeeper, so the caller adds its state.
#pragma once
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/admin/cluster.h"
#include "core/admin/group_progress.h"
#include "core/admin/log_dirs.h"
#include "core/admin/offline_partitions.h"
#include "core/admin/partition_health.h"
#include "core/admin/throttles.h"
#include "core/admin/topics.h"
#include "core/admin/zookeeper_health.h"
#include "core/base/topic_partition.h"
#include "core/findings/finding.h"

namespace kz::admin {

// Suitable client timeouts. A broker without metadata delays its response to find_usable_cluster() by 5 seconds.
inline constexpr int32_t kFindClusterTimeoutMs = 7000;
inline constexpr int32_t kHealthTimeoutMs = 5000;

// Longer than the default commit intervals of consumers (5 s), Kafka Streams (30 s) and Kafka Connect (60 s).
inline constexpr std::chrono::seconds kDefaultStallWindow{120};

struct LogDirHealth {
  BrokerId broker = -1;
  std::string path;
  bool offline = false;
  std::optional<int> used_percent;  // of the file system; nullopt before Kafka 3.3
  std::vector<StallReport> stalled{};
};

// The resources on which the user lacks Describe. Brokers silently omit them from listings, so the cluster looks empty.
struct MissingPermissions {
  bool cluster = false;
  bool topics = false;
  bool groups = false;
};

struct ClusterStatus {
  std::string id;
  BrokerId controller = -1;
  std::string controller_error;  // the controller's explanation, if it cannot apply changes
  std::map<BrokerId, client::ClusterNode> brokers;
  std::set<BrokerId> brokers_without_metadata;  // registered, but not receiving the controller's updates
  // Who responds at a broker's advertised address instead: {"other_broker": 0} or {"other_cluster": ID}.
  std::map<BrokerId, boost::json::object> misdirected;
  std::vector<LogDirHealth> log_dirs;

  Topics topics;
  // min.insync.replicas of the under-replicated topics. In a small cluster, of all topics.
  std::map<std::string, size_t> min_isr;
  Reassignments reassigning;
  std::vector<OfflinePartition> offline_partitions;
  LeftThrottles left_throttles;

  std::string zookeeper_connect;           // empty in KRaft mode, or if the brokers do not reveal it
  std::vector<ZooKeeperHealth> zookeeper;  // filled in by the caller
  bool foreign_zookeeper = false;  // zookeeper_connect leads to another ZooKeeper from here, so `zookeeper` is empty

  std::vector<GroupRecordLag> groups;  // largest lag first
  GroupProgress group_progress;
  std::chrono::seconds stall_window = kDefaultStallWindow;

  MissingPermissions missing_permissions;
  // A failed query is a problem; a skipped check is only a warning.
  Findings failed_queries;
  Findings skipped_checks;
  // The subjects for which the brokers lack an optional API, as hosted services do. That is no fault.
  Findings unsupported_checks;

  // The brokers that host replicas but are not registered.
  std::set<BrokerId> down_brokers() const;
  size_t partition_count() const;
  // `subject` is a case of the phrase @subject.
  void record_skipped_check(const char* subject, const std::string& error);
  // Stores the result of check_group_progress().
  void record_group_progress(GroupProgress progress);
};

// Like find_cluster(), but fails with BROKER_NOT_AVAILABLE if no bootstrap server has received any metadata.
Task<AdminResult<ClusterDescription>> find_usable_cluster(Client& client);

struct ClusterStatusOptions {
  ClusterDescription cluster{};  // from find_usable_cluster()
  std::chrono::seconds stall_window = kDefaultStallWindow;
};
// Fails only if the topic metadata cannot be fetched. All other failures are recorded in the result.
Task<AdminResult<ClusterStatus>> fetch_cluster_status(Client& client, ClusterStatusOptions options);

// Fetches only the brokers and the metadata of __consumer_offsets. The topic is absent from the result if it does not
// exist or the user may not describe it. Fails only on a timeout.
Task<AdminResult<ClusterStatus>> fetch_coordinator_status(Client& client);

// These distinguish an empty listing from a missing permission. They return false only if a broker denies Describe.
Task<bool> may_describe_topics(Client& client);
Task<bool> may_describe_groups(Client& client);

// Returns the values of these keys in a broker's configuration. Keys that are unset or cannot be read are omitted.
Task<std::map<std::string, std::string>> fetch_broker_settings(Client& client, BrokerId broker,
                                                               std::vector<std::string> keys);

}  // namespace kz::admin
