// Builds the output of mntr, in the order of 3.9, the Prometheus endpoint and the MBeans.
// Source: MonitorCommand, ZooKeeperServer.registerMetrics, LeaderZooKeeperServer, PrometheusMetricsProvider @ 3.8.0.
#pragma once
#include <string>

#include "core/jmx/mbean.h"
#include "core/zk/monitoring/server_info.h"

namespace kz::zk {

// The value of metricsProvider.className, which determines the metric names in mntr.
enum class Provider : uint8_t { kDefault, kNull, kPrometheus };
Provider provider_of(const ZooConfig& config);

// Returns the version and state, then gauges, counters and summaries. The keys have no zk_ prefix.
MetricLines monitor_lines(const ServerInfo& info);
// The body of /metrics: gauges, then Metrics::prometheus().
std::string prometheus_page(const ServerInfo& info);

// A copy of what a server's MBeans show, for use on another thread.
// Source: ZooKeeperServerBean, DataTreeBean, ConnectionBean, QuorumBean, LocalPeerBean, RemotePeerBean @ 3.8.0.
class MBeanSnapshot {
 public:
  // `info` is that of the command dirs, with the connections.
  explicit MBeanSnapshot(ServerInfo info);
  MBeanSnapshot(const MBeanSnapshot&) = delete;  // info_ refers to the other members
  MBeanSnapshot& operator=(const MBeanSnapshot&) = delete;
  void write(const jmx::Sink& sink) const;

 private:
  ZooConfig config_;
  ServerEnvironment environment_;
  EnsembleInfo ensemble_;
  ServerInfo info_;
};
// Passes the MBeans of a server in each role to the sink. The values mean nothing.
void example_mbeans(const jmx::Sink& sink);

class DataTree;
// Returns the limits and usage of the quotas under /zookeeper/quota, summed per namespace, by gauge name.
std::vector<std::pair<std::string, int64_t>> quota_gauges(const DataTree& tree);

}  // namespace kz::zk
