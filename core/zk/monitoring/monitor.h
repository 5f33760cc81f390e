// Builds the output of mntr, in the order of 3.8, and of the Prometheus endpoint.
// Source: MonitorCommand, ZooKeeperServer.registerMetrics, LeaderZooKeeperServer, PrometheusMetricsProvider @ 3.8.0.
#pragma once
#include <string>

#include "core/zk/monitoring/server_info.h"

namespace kz::zk {

// The value of metricsProvider.className, which determines the metric names in mntr.
enum class Provider : uint8_t { kDefault, kNull, kPrometheus };
Provider provider_of(const ZooConfig& config);

// Returns the version and state, then gauges, counters and summaries. The keys have no zk_ prefix.
MetricLines monitor_lines(const ServerInfo& info);
// The body of /metrics: gauges, then Metrics::prometheus().
std::string prometheus_page(const ServerInfo& info);
class DataTree;
// Returns the limits and usage of the quotas under /zookeeper/quota, summed per namespace, by gauge name.
std::vector<std::pair<std::string, int64_t>> quota_gauges(const DataTree& tree);

}  // namespace kz::zk
