#include "core/broker/metrics_endpoint/readiness.h"

#include <fmt/format.h>

#include <algorithm>

namespace kz::broker {
namespace {

// Counts the partitions with one kind of problem and remembers the first as an example.
struct ProblemPartitions {
  int64_t count = 0;
  std::string first;
  void add(const std::string& topic, int32_t partition) {
    if (count++ == 0) first = fmt::format("{}-{}", topic, partition);
  }
  void report(const char* what, std::vector<std::string>& out) const {
    if (count > 0) out.push_back(fmt::format("{} of its partitions {}, such as {}", count, what, first));
  }
};

}  // namespace

std::vector<std::string> readiness_problems(const Broker& broker, const ClusterMember& member) {
  if (!member.registered()) return {"its ZooKeeper session expired, and it is not registered again yet"};
  const MetadataImagePtr image = broker.image();
  if (!image->alive(broker.id())) return {"the controller has not sent it the cluster metadata yet"};

  ProblemPartitions unloaded, failed;
  for (const auto& [name, topic] : image->topics()) {
    for (const auto& [number, p] : topic->partitions) {
      if (std::ranges::find(p.replicas, broker.id()) == p.replicas.end()) continue;
      const auto partition = broker.replicas().find(name, number);
      // A partition without a log may wait for other brokers, which an orchestrator starts only when this one is ready.
      if (!partition && broker.replicas().absent_logs().report({name, number})) continue;
      if (!partition) {
        unloaded.add(name, number);
      } else if (partition->log().offline()) {
        failed.add(name, number);
      }
    }
  }

  std::vector<std::string> out;
  unloaded.report("are not loaded yet", out);
  failed.report("are on a failed log directory", out);
  if (member.groups().loading()) out.emplace_back("the group coordinator is still loading");
  if (member.transactions().loading()) out.emplace_back("the transaction coordinator is still loading");
  return out;
}

std::vector<std::string> catch_up_problems(const Broker& broker) {
  const MetadataImagePtr image = broker.image();
  ProblemPartitions behind;
  for (const auto& [name, topic] : image->topics()) {
    for (const auto& [number, p] : topic->partitions) {
      if (std::ranges::count(p.replicas, broker.id()) == 0 || !image->alive(p.leader)) continue;
      if (std::ranges::count(p.isr, broker.id()) == 0) behind.add(name, number);
    }
  }
  std::vector<std::string> out;
  behind.report("are not in sync yet", out);
  return out;
}

}  // namespace kz::broker
