// What --print-metrics prints: the counts that a client kept, under Java's names. Source: ToolsUtils.printMetrics,
// SenderMetricsRegistry, SelectorMetrics @ 3.4.0. What only a JVM has (the time in its selector, the waits for its
// buffer pool) is left out.
#pragma once
#include <map>
#include <string>

#include "cmd/terminal/output.h"
#include "core/base/ids.h"
#include "core/client/node_traffic.h"

namespace kz::cmd {

// By "group:name:{tags}".
using Metrics = std::map<std::string, double>;
void print_metrics(Output& out, const Metrics& metrics);

// Of the connections, each broker's and all together. client: "producer" or "consumer".
void add_traffic(Metrics& metrics, const std::string& client, const std::string& client_id,
                 const std::map<BrokerId, client::NodeTraffic>& traffic, double seconds);

}  // namespace kz::cmd
