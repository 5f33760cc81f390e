#include "core/admin/partitions/stop_safety.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <optional>
#include <utility>

namespace kz::admin {
namespace {

// `isr` has only online replicas.
std::optional<StopRisk> stop_risk_of(const PartitionSnapshot& p, const Replicas& isr, BrokerId broker) {
  if (p.reassigning) return StopRisk::kReassigning;
  const auto factor = static_cast<int32_t>(p.replicas.size());
  if (factor == 1) return StopRisk::kOutage;
  const bool in_sync = has_broker(isr, broker);
  const int32_t others = static_cast<int32_t>(isr.size()) - (in_sync ? 1 : 0);
  if (others == 0 && in_sync) return StopRisk::kUnavailable;
  if (others < std::min(p.min_isr, in_sync ? factor - 1 : factor)) return StopRisk::kUnderMinIsr;
  if (factor <= p.min_isr) return StopRisk::kOutage;
  return std::nullopt;
}

Task<AdminResult<StopSafety>> read_stop_safety(Client& client, BrokerId broker, bool check_permissions) {
  SnapshotOptions all_topics;
  KZ_CO_TRY(ClusterSnapshot snapshot, co_await fetch_snapshot(client, std::move(all_topics)));
  if (!snapshot.brokers.contains(broker)) co_return evaluate_stop_safety(snapshot, broker);
  KZ_CO_TRY(snapshot, co_await add_min_isr(client, std::move(snapshot), broker));
  StopSafety safety = evaluate_stop_safety(snapshot, broker);
  if (!check_permissions || !safety.blocking.empty()) co_return std::move(safety);
  // Only the broker's log directories reveal topics that the user may not describe. A broker that does not respond is
  // evaluated without this check, because it must remain possible to restart it.
  Client probe(client.calls().client(), kBrokerProbeTimeoutMs);
  std::vector<BrokerId> brokers(1, broker);
  const auto sized = co_await add_sizes(probe, std::move(snapshot), std::move(brokers));
  if (!sized && sized.error().code != AdminErrc::kTimeout) co_return std::unexpected(sized.error());
  co_return std::move(safety);
}

}  // namespace

const char* stop_risk_name(StopRisk risk) {
  switch (risk) {
    case StopRisk::kReassigning:
      return "reassigning";
    case StopRisk::kUnavailable:
      return "unavailable";
    case StopRisk::kUnderMinIsr:
      return "under_min_isr";
    case StopRisk::kOutage:
      break;
  }
  return "outage";
}

std::string PartitionAtRisk::reason() const {
  const std::string waiting = waiting_for.empty() ? "" : "; waiting for " + brokers_text(waiting_for);
  switch (risk) {
    case StopRisk::kReassigning:
      return "is being reassigned" + waiting;
    case StopRisk::kUnavailable:
      return "would have no leader" + waiting;
    case StopRisk::kUnderMinIsr:
      return fmt::format("{} below min.insync.replicas={}{}", std::ssize(isr) < min_isr ? "is" : "would fall", min_isr,
                         waiting);
    case StopRisk::kOutage:
      break;
  }
  if (replicas.size() == 1) return "would be offline, because it has one replica";
  return fmt::format("would reject acks=all writes, because it has {} replicas and min.insync.replicas={}",
                     replicas.size(), min_isr);
}

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const PartitionAtRisk& partition) {
  using boost::json::value_from;
  json = boost::json::object{{"topic", partition.partition.topic},
                             {"partition", partition.partition.partition},
                             {"risk", stop_risk_name(partition.risk)},
                             {"replicas", value_from(partition.replicas)},
                             {"isr", value_from(partition.isr)},
                             {"min_isr", partition.min_isr},
                             {"waiting_for", value_from(partition.waiting_for)},
                             {"reason", partition.reason()}};
}

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const StopSafety& safety) {
  boost::json::object out{{"broker", safety.broker},
                          {"registered", safety.registered},
                          {"replica_count", safety.replica_count},
                          {"can_stop", safety.can_stop(false)},
                          {"can_stop_with_outage", safety.can_stop(true)}};
  for (const StopRisk risk : {StopRisk::kUnavailable, StopRisk::kUnderMinIsr, StopRisk::kReassigning}) {
    boost::json::array& list = out[stop_risk_name(risk)].emplace_array();
    for (const PartitionAtRisk& p : safety.blocking) {
      if (p.risk == risk) list.push_back(boost::json::value_from(p));
    }
  }
  out[stop_risk_name(StopRisk::kOutage)] = boost::json::value_from(safety.outages);
  json = std::move(out);
}

StopSafety evaluate_stop_safety(const ClusterSnapshot& snapshot, BrokerId broker) {
  StopSafety safety{.broker = broker, .registered = snapshot.brokers.contains(broker)};
  for (const PartitionSnapshot& p : snapshot.partitions) {
    if (!has_broker(p.replicas, broker)) continue;
    ++safety.replica_count;
    if (!safety.registered) continue;
    // The last member of an ISR stays in it when it fails.
    Replicas isr = p.isr;
    std::erase_if(isr, [&](BrokerId id) { return !snapshot.is_online(p, id); });
    const std::optional<StopRisk> risk = stop_risk_of(p, isr, broker);
    if (!risk) continue;
    PartitionAtRisk at_risk{p.partition, *risk, p.replicas, isr, p.min_isr};
    if (*risk == StopRisk::kOutage) {
      safety.outages.push_back(std::move(at_risk));
    } else {
      at_risk.waiting_for = without_brokers(without_brokers(p.replicas, p.removing), isr);
      safety.blocking.push_back(std::move(at_risk));
    }
  }
  return safety;
}

Task<AdminResult<StopSafety>> check_stop_safety(Client& client, StopSafetyOptions options) {
  KZ_CO_TRY(StopSafety first, co_await read_stop_safety(client, options.broker, true));
  if (!first.blocking.empty() || options.recheck_delay == Duration::zero()) co_return std::move(first);
  co_await client.sleep(options.recheck_delay);
  co_return co_await read_stop_safety(client, options.broker, false);
}

}  // namespace kz::admin
