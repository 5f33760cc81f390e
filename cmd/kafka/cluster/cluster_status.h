// What `kz status` knows of a cluster, and what is wrong with it.
#pragma once
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cmd/kafka/common/tool.h"
#include "core/admin/cluster.h"
#include "core/base/topic_partition.h"
#include "core/client/cluster.h"

namespace kz::cmd {

struct LogDirStatus {
  BrokerId broker = -1;
  std::string path;
  bool offline = false;
  std::optional<int> used_percent;  // of the file system; brokers before 3.3 do not tell
};
inline constexpr std::string_view kNoQuorumMode = "no quorum";
struct ZooKeeperStatus {
  std::string address;
  std::string mode;  // "leader", "follower", "observer", "standalone"; kNoQuorumMode; "" = no answer
};
struct GroupStatus {
  std::string group;
  std::string state;
  std::optional<int64_t> lag;  // as GroupLag::total()
};
// What the user may not describe. Lists leave it out without a word, so that a cluster looks empty.
struct MissingPermissions {
  bool cluster = false;
  bool topics = false;
  bool groups = false;
};
inline constexpr int kFullPercent = 90;  // of a disk, from which on it is a problem

// Longer than the commit intervals of consumers (5 s), Kafka Streams (30 s) and Connect (60 s).
inline constexpr std::chrono::seconds kStalledAfter{120};
inline constexpr Option kStalledAfterOption{
    .name = "stalled-after",
    .kind = ArgKind::kInt,
    .metavar = "SECONDS",
    .help = "Warn of a group with members and lag that has not committed for this long; 120 by default."};
// The option's value, or its default.
std::chrono::seconds stalled_after(const Parsed& options);

struct ClusterStatus {
  std::string id;
  BrokerId controller = -1;
  std::map<BrokerId, client::ClusterNode> brokers;
  std::map<std::string, client::TopicInfo> topics;
  std::map<std::string, size_t> min_isr;  // of topics with replicas behind; of all, if there are few
  std::vector<LogDirStatus> log_dirs;
  std::vector<ZooKeeperStatus> zookeeper;  // none: the cluster has no ZooKeeper, or does not tell
  std::vector<GroupStatus> groups;         // largest lag first
  MissingPermissions unseen;
  std::vector<std::string> unanswered;  // "the groups: Timed out ...": what could not be looked at, and why
  std::string trouble;                  // why the controller changes nothing, in its words
  std::set<BrokerId> cut_off;           // registered, but without metadata from the controller
  std::map<TopicPartition, std::vector<BrokerId>> reassigning;  // with the replicas that are being added
  std::vector<std::string> stalled_groups;
  std::chrono::seconds stall_window = kStalledAfter;
  std::vector<std::string> unchecked;  // "min.insync.replicas: ...": optional checks that failed, and why
};
// Asks brokers, ZooKeeper servers and coordinators. The error is that of the brokers not answering at all.
std::expected<ClusterStatus, ToolError> ask_cluster_status(AdminSession& session,
                                                           std::chrono::seconds stall_window = kStalledAfter);
// Enough for find_usable_cluster(): a broker without metadata delays its response by 5 s.
inline constexpr int32_t kFindClusterTimeoutMs = 7000;
// admin::find_cluster(); it is also an error if no bootstrap server knows of any broker.
std::expected<admin::ClusterDescription, ToolError> find_usable_cluster(AdminSession& session);
// Brokers that have replicas and are not registered. Pure.
std::set<BrokerId> down_brokers(const ClusterStatus& status);
// What to check when a broker gets no metadata from the controller.
inline constexpr std::string_view kCutOffAdvice =
    "the controller must reach its advertised.listeners and be allowed ClusterAction (super.users); `kz doctor "
    "server.properties` on its host checks both";

// Asked where a list is empty: whether the user may describe what is not his own.
bool may_describe_topics(AdminSession& session);
bool may_describe_groups(AdminSession& session);

// Of a broker's configuration; keys that it does not tell, or has no value for, are left out.
std::map<std::string, std::string> broker_settings(AdminSession& session, BrokerId broker,
                                                   std::vector<std::string> keys);

struct Problem {
  std::string what;    // "2 partitions have no leader: orders-0, orders-1"
  std::string advice;  // what to do next
};
// Which rights are missing, and how they are given.
std::optional<Problem> missing_rights(const MissingPermissions& unseen);
// Causes come before their consequences. Pure.
std::vector<Problem> problems_of(const ClusterStatus& status);
// What works now but needs attention; without ClusterStatus::unchecked. Pure.
std::vector<Problem> warnings_of(const ClusterStatus& status);
// The partitions of __consumer_offsets that have no leader, whose groups no broker lists. Pure.
std::optional<Problem> missing_coordinators(const ClusterStatus& status);

}  // namespace kz::cmd
