// A snapshot of all metrics that a broker exports, at /metrics and as MBeans.
#pragma once
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/broker/broker.h"
#include "core/broker/cluster_member.h"
#include "core/broker/metrics/broker_topic_stats.h"
#include "core/broker/metrics/event_timer.h"
#include "core/broker/metrics/partition_metrics.h"
#include "core/broker/metrics/request_times.h"
#include "core/broker/metrics/zk_session_events.h"

namespace kz::broker {

// BrokerState.java.
enum class BrokerState : uint8_t {
  kStarting = 1,
  kRecovery = 2,
  kRunning = 3,
  kPendingShutdown = 6,
  kShuttingDown = 7
};

// What tells the series of one metric apart, in both notations.
struct MetricTags {
  std::string labels{};  // topic="a",partition="0"
  std::string keys{};    // the end of the MBean's name: ,topic=a,partition=0
  MetricTags with(std::string_view name, std::string_view value) const;
};

struct BrokerMetrics {
  struct Replica : PartitionMetrics {
    MetricTags tags;         // topic and partition
    BrokerId followed = -1;  // the leader, if it is another broker
    int32_t fetcher = 0;     // see fetcher_index()
  };
  struct Topic {
    MetricTags tags;
    std::array<int64_t, kPerTopicMetricCount> counts{};
  };
  struct Directory {
    std::string path;
    bool offline = false;
  };
  struct Stalled {
    std::string labels;  // logDirectory="...",work="..."
    int64_t count = 0;
  };
  struct Listener {
    std::string name;
    int64_t open = 0, created = 0;  // connections
    Duration paused{};              // by a connection limit, since startup
  };
  // A partition without a live leader.
  struct Leaderless {
    std::string labels;
    int32_t replicas = 0, in_sync = 0;
  };
  // Cluster-wide metrics. Only the controller reports them, so sums across brokers are correct.
  struct Cluster {
    std::vector<std::pair<BrokerId, std::string>> brokers;  // with host:port
    std::vector<std::pair<std::string, size_t>> topics;     // label, partitions
    int64_t partitions = 0;
    int64_t imbalanced = 0;  // not led by the preferred replica
    std::vector<Leaderless> leaderless;
  };
  // Filled in by the server, which has access to the system's clocks and sockets.
  struct Process {
    double network_idle = 1;        // fraction of time that the network threads were idle
    Duration network_idle_total{};  // the idle time of an average network thread, since startup
    int64_t wall_ms = 0;            // the time of the snapshot
    std::vector<Listener> listeners;
    std::optional<std::pair<int64_t, int64_t>> disk_bytes;  // read, written
  };

  BrokerId id = -1;
  std::string cluster_id;
  BrokerState state = BrokerState::kRunning;
  std::vector<Replica> replicas;  // sorted by topic and partition
  std::vector<Topic> topics;
  std::array<int64_t, kTopicMetricCount> traffic{};
  std::vector<RequestMetrics> requests;
  std::vector<Directory> directories;
  std::vector<Stalled> stalled;
  int64_t replicas_with_set_aside_records = 0;         // includes replicas that were removed since
  std::vector<GroupCoordinator::GroupMetrics> groups;  // the groups that this broker coordinates
  std::map<TopicPartition, Offset> ends;               // high watermarks of their partitions that are led here
  TransactionCoordinator::Metrics transactions;
  TransactionVerifier::Metrics verification;
  int32_t txn_timeout_max_ms = 0;  // transaction.max.timeout.ms
  size_t fetch_sessions = 0;
  int64_t fetch_session_evictions = 0;
  std::map<uintptr_t, int64_t> fetcher_requests;  // by an id of the replica fetcher
  std::map<ClientSoftware, int64_t> software;     // the open connections that have named their software
  std::vector<ClientQuotas::Usage> quotas;
  EventTimes broker_changes;       // see Controller
  int64_t unclean_elections = 0;   // by this broker, also if it is no longer the controller
  std::optional<Cluster> cluster;  // set only on the controller
  Process process;
  // Filled in by the server, which owns the session and the log directories.
  ZkSessionEvents zookeeper;
  EventTimes zookeeper_requests, flushes;
};

// Callable from any thread while the broker is running. No lock is held for longer than one partition or group.
BrokerMetrics collect_metrics(Broker& broker, ClusterMember& member, TimePoint now);
// Returns a snapshot with one series of each kind that a broker can have. The values mean nothing.
BrokerMetrics example_metrics();
// The partitions whose end offsets are still needed to compute consumer lag, grouped by leader.
std::map<BrokerId, std::vector<TopicPartition>> missing_end_offsets(const BrokerMetrics& snapshot,
                                                                    const MetadataImage& image);

}  // namespace kz::broker
