// Admin operations on the log directories of brokers and the replicas in them (KIP-113).
#pragma once
#include <boost/json/value_from.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/admin/client.h"
#include "core/base/topic_partition.h"
#include "core/findings/finding.h"

namespace kz::admin {

struct ReplicaLog {
  int32_t partition = 0;
  int64_t size_bytes = 0;
  // How far the log end offset trails the high watermark or, for a future replica, the current replica.
  int64_t offset_lag = 0;
  bool is_future = false;  // this copy is being created by a move between log directories
};

struct TopicLogs {
  std::string name;
  std::vector<ReplicaLog> partitions;  // sorted by partition
};

// Background work in a log directory that makes no progress. Only kz's brokers report it.
struct StallReport {
  Finding finding;            // a problem if a disk or a replica is unusable; otherwise clients are still served
  bool is_set_aside = false;  // the directory has records that wait for `kz set-aside`
};

struct LogDirDescription {
  std::string path;
  kafka::ErrorCode error = kafka::ErrorCode::kNone;  // kKafkaStorageError if the directory is offline
  std::vector<TopicLogs> topics{};                   // sorted by name
  // The size and free space of the volume (KIP-827). Brokers before Kafka 3.3 report -1.
  int64_t total_bytes = -1;
  int64_t usable_bytes = -1;
  std::vector<StallReport> stalled{};
};

struct DescribeLogDirsOptions {
  std::vector<BrokerId> brokers{};
  // nullopt selects all replicas. An empty list returns only the directories.
  std::optional<std::vector<TopicPartition>> partitions{};
  const char* call_name = "describeLogDirs";  // appears in timeout messages
};
using BrokerLogDirs = std::map<BrokerId, AdminResult<std::vector<LogDirDescription>>>;
// Queries the brokers concurrently and returns the directories or an error for each. A broker fails with
// kAuthorization if the user may not describe the cluster.
Task<BrokerLogDirs> describe_log_dirs(Client& client, DescribeLogDirsOptions options);

// Calls visit(broker, partition, log) for each replica of the brokers that have responded.
template <class Visit>
void for_each_replica(const BrokerLogDirs& brokers, Visit visit) {
  for (const auto& [broker, dirs] : brokers) {
    if (!dirs) continue;
    for (const LogDirDescription& dir : *dirs) {
      for (const TopicLogs& topic : dir.topics) {
        for (const ReplicaLog& log : topic.partitions) visit(broker, TopicPartition{topic.name, log.partition}, log);
      }
    }
  }
}

// A view of one replica in a directory. For an offline directory, `topic` and `replica` are null.
struct LogDirRow {
  BrokerId broker;
  const LogDirDescription& dir;
  const TopicLogs* topic = nullptr;
  const ReplicaLog* replica = nullptr;
};
// {"broker", "log_dir", "topic", "partition", "size_bytes", "offset_lag", "is_future", "error", "total_bytes",
// "usable_bytes"}; unknown values are null.
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const LogDirRow& row);

}  // namespace kz::admin
