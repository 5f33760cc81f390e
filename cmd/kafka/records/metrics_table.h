// The output of --print-metrics: the client's counters under their Java metric names. Metrics that are specific to the
// Java client, such as selector time and buffer pool waits, are omitted.
// Source: ToolsUtils.printMetrics, SenderMetricsRegistry, SelectorMetrics @ 3.4.0.
#pragma once
#include <map>
#include <string>

#include "cmd/terminal/output.h"
#include "core/base/ids.h"
#include "core/client/node_traffic.h"

namespace kz::cmd {

// Keyed by "group:name:{tags}".
using Metrics = std::map<std::string, double>;
void print_metrics(Output& out, const Metrics& metrics);

// Adds the network metrics for each broker and their totals. `client` is "producer" or "consumer".
void add_traffic(Metrics& metrics, const std::string& client, const std::string& client_id,
                 const std::map<BrokerId, client::NodeTraffic>& traffic, double seconds);

}  // namespace kz::cmd
