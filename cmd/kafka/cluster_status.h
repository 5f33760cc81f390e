// What `kz status` knows of a cluster, and what is wrong with it.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cmd/kafka/tool.h"
#include "core/base/topic_partition.h"
#include "core/client/cluster.h"

namespace kz::cmd {

struct LogDirStatus {
  BrokerId broker = -1;
  std::string path;
  bool offline = false;
  std::optional<int> used_percent;  // of the file system; brokers before 3.3 do not tell
};
struct ZooKeeperStatus {
  std::string address;
  std::string mode;  // "leader", "follower", "observer", "standalone"; "" = no answer
};
struct GroupStatus {
  std::string group;
  std::string state;
  std::optional<int64_t> lag;  // as GroupLag::total()
};
// What the user may not describe. Lists leave it out without a word, so that a cluster looks empty.
struct Unseen {
  bool cluster = false;
  bool topics = false;
  bool groups = false;
};
inline constexpr int kFullPercent = 90;  // of a disk, from which on it is a problem

struct ClusterStatus {
  std::string id;
  BrokerId controller = -1;
  std::map<BrokerId, client::ClusterNode> brokers;
  std::map<std::string, client::TopicInfo> topics;
  std::map<std::string, size_t> min_isr;  // of topics with replicas behind; of all, if there are few
  std::vector<LogDirStatus> log_dirs;
  std::vector<ZooKeeperStatus> zookeeper;  // none: the cluster has no ZooKeeper, or does not tell
  std::vector<GroupStatus> groups;         // largest lag first
  Unseen unseen;
  std::vector<std::string> unanswered;  // "the groups: Timed out ...": what could not be looked at, and why
  std::string trouble;                  // why the controller changes nothing, in its words
};
// Asks brokers, ZooKeeper servers and coordinators. The error is that of the brokers not answering at all.
std::expected<ClusterStatus, ToolError> ask_cluster_status(AdminSession& session);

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
std::optional<Problem> missing_rights(const Unseen& unseen);
// The most urgent first. Pure.
std::vector<Problem> problems_of(const ClusterStatus& status);

}  // namespace kz::cmd
