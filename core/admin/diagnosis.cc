#include "core/admin/diagnosis.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json.hpp>
#include <set>
#include <utility>

#include "core/kafka/internal_topics.h"

namespace kz::admin {
namespace {

// A stalled disk is a problem. Stalled retention or compaction is a warning, because clients are still served.
void add_stalled_work(const ClusterStatus& status, bool disks, std::vector<Diagnosis>& out) {
  for (const LogDirHealth& dir : status.log_dirs) {
    for (const StallReport& stall : dir.stalled) {
      if (stall.is_disk == disks)
        out.push_back({fmt::format("broker {}: {}", dir.broker, stall.problem), stall.advice});
    }
  }
}

constexpr size_t kPartitionsNamedMax = 5;

// Returns a text such as "2 partitions are under-replicated: a-0, a-1".
std::string partitions_message(const std::vector<TopicPartition>& partitions, std::string_view condition) {
  std::vector<std::string> names;
  for (size_t i = 0; i < std::min(partitions.size(), kPartitionsNamedMax); ++i) names.push_back(partitions[i].text());
  if (partitions.size() > names.size()) names.emplace_back("...");
  return fmt::format("{} {} {}: {}", partitions.size(), partitions.size() == 1 ? "partition is" : "partitions are",
                     condition, fmt::join(names, ", "));
}

// Returns "broker 1" or "brokers 1, 2".
std::string broker_list_text(const std::set<BrokerId>& ids) {
  return fmt::format("broker{} {}", ids.size() == 1 ? "" : "s", fmt::join(ids, ", "));
}

std::string restore_isr_advice(const std::set<BrokerId>& down) {
  if (down.empty()) return "check the followers' logs for the reason why they are not catching up";
  return fmt::format("start {}, or move {} replicas with `kz decommission`", broker_list_text(down),
                     down.size() == 1 ? "its" : "their");
}

// Adds the unregistered brokers that an offline partition waits for.
void add_awaited_brokers(const ClusterStatus& s, const client::PartitionInfo& p, std::set<BrokerId>& out) {
  for (const OfflineReplica& replica : offline_partition({}, p, s.brokers)) {
    if (replica.awaited && !replica.running) out.insert(replica.broker);
  }
}

// A replica that a reassignment is adding is expected to be out of sync, so it is ignored.
bool lacks_established_replica(const ClusterStatus& s, const TopicPartition& tp, const client::PartitionInfo& p) {
  const auto adding = s.reassigning.find(tp);
  if (adding == s.reassigning.end()) return p.isr.size() < p.replicas.size();
  return std::ranges::any_of(p.replicas, [&](BrokerId id) {
    return std::ranges::count(p.isr, id) == 0 && std::ranges::count(adding->second, id) == 0;
  });
}

void diagnose_zookeeper(const ClusterStatus& s, std::vector<Diagnosis>& out) {
  std::vector<std::string> unresponsive, no_quorum;
  for (const ZooKeeperHealth& server : s.zookeeper) {
    if (server.mode.empty()) unresponsive.push_back(server.address);
    if (server.mode == kNoQuorumMode) no_quorum.push_back(server.address);
  }
  if (!unresponsive.empty()) {
    out.push_back({fmt::format("ZooKeeper at {} does not respond", fmt::join(unresponsive, ", ")),
                   "start it, or check that it is reachable from this host and allows the `srvr` command"});
  }
  if (!no_quorum.empty()) {
    out.push_back(
        {fmt::format("ZooKeeper at {} has no quorum", fmt::join(no_quorum, ", ")), std::string(kRestoreQuorumAdvice)});
  }
}

void diagnose_brokers(const ClusterStatus& s, std::vector<Diagnosis>& out) {
  if (!s.controller_error.empty()) {
    out.push_back({s.controller_error, fmt::format("see the log of broker {} for details", s.controller)});
  }
  if (s.controller < 0) {
    out.push_back({"the cluster has no active controller", "check that ZooKeeper has a leader: `kz zk-server status`"});
  }
  if (const auto down = s.down_brokers(); !down.empty()) {
    out.push_back({broker_list_text(down) + (down.size() == 1 ? " is down" : " are down"), restore_isr_advice(down)});
  }
  if (const auto& ids = s.brokers_without_metadata; !ids.empty()) {
    out.push_back(
        {fmt::format("{} receive{} no metadata from the controller", broker_list_text(ids), ids.size() == 1 ? "s" : ""),
         std::string(kNoMetadataAdvice)});
  }
  for (const LogDirHealth& dir : s.log_dirs) {
    const std::string name = fmt::format("log directory {} on broker {}", dir.path, dir.broker);
    if (dir.offline) {
      out.push_back({name + " is offline", "repair or replace the disk, then restart the broker"});
    } else if (dir.used_percent.value_or(0) >= kDiskFullPercent) {
      out.push_back({fmt::format("the disk of {} is {}% full", name, *dir.used_percent),
                     "lower retention.ms or retention.bytes of the largest topics; `kz log-dirs` shows their sizes"});
    }
  }
  add_stalled_work(s, true, out);
  for (const std::string& query : s.failed_queries) {
    out.push_back({"could not query " + query,
                   "a broker may be unresponsive or unreachable from this host; `kz doctor` tests each one"});
  }
}

std::string offline_partitions_advice(const std::set<BrokerId>& candidates) {
  const std::string fix = candidates.empty()
                              ? "the broker that may have the newest records is running, but its disk has failed or "
                                "its data is missing: restore it (the broker's log has details)"
                              : "start " + broker_list_text(candidates);
  return fix +
         ", or accept data loss: `kz leader-election --bootstrap-server HOST:PORT --election-type unclean "
         "--all-topic-partitions` (--dry-run previews the loss)";
}

// Reports each partition once, under its most severe condition.
void diagnose_partitions(const ClusterStatus& s, std::vector<Diagnosis>& out) {
  std::vector<TopicPartition> offline, too_few_replicas, under_min_isr, under_replicated;
  std::set<BrokerId> awaited;
  for (const auto& [name, topic] : s.topics) {
    const size_t min_isr = s.min_isr.contains(name) ? s.min_isr.at(name) : 0;
    for (const auto& [index, p] : topic.partitions) {
      const TopicPartition tp{name, index};
      if (p.leader < 0) {
        offline.push_back(tp);
        add_awaited_brokers(s, p, awaited);
      } else if (p.replicas.size() < min_isr) {
        too_few_replicas.push_back(tp);
      } else if (p.isr.size() < min_isr) {
        under_min_isr.push_back(tp);
      } else if (lacks_established_replica(s, tp, p)) {
        under_replicated.push_back(tp);
      }
    }
  }
  if (!offline.empty()) {
    out.push_back({partitions_message(offline, "offline (no leader)"), offline_partitions_advice(awaited)});
  }
  if (auto coordinators = diagnose_coordinators(s)) out.push_back(std::move(*coordinators));
  if (!too_few_replicas.empty()) {
    out.push_back({partitions_message(too_few_replicas, "assigned fewer replicas than min.insync.replicas") +
                       "; writes with acks=all are rejected unless the brokers cap the setting",
                   "lower the setting (`kz configs --alter --topic " + too_few_replicas.front().topic +
                       " --add-config min.insync.replicas=N`), or add replicas with `kz rebalance`"});
  }
  const std::string isr_advice = restore_isr_advice(s.down_brokers());
  if (!under_min_isr.empty()) {
    out.push_back({partitions_message(under_min_isr, "under min ISR (min.insync.replicas)") +
                       "; writes with acks=all are rejected",
                   isr_advice});
  }
  if (!under_replicated.empty()) out.push_back({partitions_message(under_replicated, "under-replicated"), isr_advice});
}

boost::json::array broker_health_json(const ClusterStatus& s) {
  boost::json::array out;
  auto loads = broker_loads(s);
  const auto add = [&](BrokerId id, const client::ClusterNode* node) {
    boost::json::value address, rack;
    if (node != nullptr) {
      address = node->host + ":" + std::to_string(node->port);
      rack = boost::json::value_from(node->rack);
    }
    out.push_back(boost::json::object{{"broker", id},
                                      {"address", address},
                                      {"rack", rack},
                                      {"controller", node != nullptr && id == s.controller},
                                      {"leads", loads[id].leaders},
                                      {"replicas", loads[id].replicas},
                                      {"state", node != nullptr ? "up" : "down"}});
  };
  for (const auto& [id, node] : s.brokers) add(id, &node);
  for (const BrokerId id : s.down_brokers()) add(id, nullptr);
  return out;
}

}  // namespace

std::vector<Diagnosis> find_problems(const ClusterStatus& status) {
  std::vector<Diagnosis> out;
  diagnose_zookeeper(status, out);
  diagnose_brokers(status, out);
  diagnose_partitions(status, out);
  if (auto permissions = diagnose_permissions(status.missing_permissions)) out.push_back(std::move(*permissions));
  return out;
}

std::vector<Diagnosis> find_warnings(const ClusterStatus& status) {
  std::vector<Diagnosis> out;
  const auto offsets = status.topics.find(std::string(kafka::kOffsetsTopic));
  const size_t brokers = status.brokers.size() + status.down_brokers().size();
  const auto unreplicated = [](const auto& p) { return p.second.replicas.size() == 1; };
  if (brokers > 1 && offsets != status.topics.end() && std::ranges::any_of(offsets->second.partitions, unreplicated)) {
    out.push_back({fmt::format("{} has one replica in a cluster of {} brokers: if a broker stops, the groups that it "
                               "coordinates become unavailable",
                               offsets->first, brokers),
                   "add replicas with `kz rebalance`; offsets.topic.replication.factor applies only when the "
                   "topic is created"});
  }
  add_stalled_work(status, false, out);
  for (const std::string& group : status.stalled_groups) {
    out.push_back(
        {fmt::format("group {} has members and lag, but has not committed for more than {} s", group,
                     status.stall_window.count()),
         "`kz lag " + group + "` lists its members; check their logs for stuck processing or failed commits"});
  }
  return out;
}

std::vector<Diagnosis> find_warnings_and_skipped_checks(const ClusterStatus& status) {
  std::vector<Diagnosis> out = find_warnings(status);
  for (const std::string& check : status.skipped_checks) out.push_back({"could not check " + check, ""});
  return out;
}

std::optional<Diagnosis> diagnose_permissions(const MissingPermissions& missing) {
  std::vector<std::string> resources;
  std::string options;
  const auto add = [&](bool denied, const char* resource, const char* option) {
    if (!denied) return;
    resources.emplace_back(resource);
    options += option;
  };
  add(missing.cluster, "the cluster", " --cluster");
  add(missing.topics, "topics", " --topic '*'");
  add(missing.groups, "groups", " --group '*'");
  if (resources.empty()) return std::nullopt;
  return Diagnosis{
      fmt::format("this user lacks the Describe permission on {}, so the output may be incomplete",
                  fmt::join(resources, ", ")),
      "an administrator can grant it with `kz acls --add --allow-principal User:NAME --operation Describe" + options +
          "`"};
}

std::optional<Diagnosis> diagnose_coordinators(const ClusterStatus& status) {
  const auto topic = status.topics.find(std::string(kafka::kOffsetsTopic));
  if (topic == status.topics.end()) return std::nullopt;
  size_t offline = 0;
  std::set<BrokerId> down;
  for (const auto& [index, p] : topic->second.partitions) {
    if (p.leader >= 0) continue;
    ++offline;
    add_awaited_brokers(status, p, down);
  }
  if (offline == 0) return std::nullopt;
  return Diagnosis{
      fmt::format("no group coordinator for {} of {} partitions of {}: their groups cannot commit and are not shown",
                  offline, topic->second.partitions.size(), topic->first),
      down.empty() ? "`kz status` shows why these partitions are offline"
                   : broker_list_text(down) + (down.size() == 1 ? " is down: start it" : " are down: start them")};
}

std::map<BrokerId, BrokerLoad> broker_loads(const ClusterStatus& status) {
  std::map<BrokerId, BrokerLoad> out;
  for (const auto& [name, topic] : status.topics) {
    for (const auto& [index, p] : topic.partitions) {
      if (p.leader >= 0) ++out[p.leader].leaders;
      for (const BrokerId id : p.replicas) ++out[id].replicas;
    }
  }
  return out;
}

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const ClusterStatus& status) {
  using boost::json::object, boost::json::value, boost::json::value_from;
  boost::json::array zookeeper, groups, log_dirs, offline_replicas, problems, warnings;
  for (const ZooKeeperHealth& server : status.zookeeper) {
    zookeeper.push_back(
        object{{"address", server.address}, {"mode", server.mode.empty() ? value() : value(server.mode)}});
  }
  for (const LagSummary& g : status.groups) {
    groups.push_back(object{{"group", g.group}, {"state", g.state}, {"lag", value_from(g.lag)}});
  }
  for (const LogDirHealth& dir : status.log_dirs) {
    log_dirs.push_back(object{{"broker", dir.broker},
                              {"log_dir", dir.path},
                              {"offline", dir.offline},
                              {"used_percent", value_from(dir.used_percent)}});
  }
  for (const OfflinePartition& partition : status.offline_partitions) {
    for (const OfflineReplica& replica : partition) offline_replicas.push_back(value_from(replica));
  }
  for (const Diagnosis& d : find_problems(status)) {
    problems.push_back(object{{"problem", d.message}, {"advice", d.advice}});
  }
  for (const Diagnosis& d : find_warnings_and_skipped_checks(status)) {
    warnings.push_back(object{{"warning", d.message}, {"advice", d.advice}});
  }
  json = object{{"cluster_id", status.id},
                {"healthy", problems.empty()},
                {"topics", status.topics.size()},
                {"partitions", status.partition_count()},
                {"brokers", broker_health_json(status)},
                {"zookeeper", zookeeper},
                {"log_dirs", log_dirs},
                {"offline_replicas", offline_replicas},
                {"groups", groups},
                {"problems", problems},
                {"warnings", warnings},
                {"reassigning_partitions", status.reassigning.size()}};
}

}  // namespace kz::admin
