#include "core/admin/diagnosis.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <iterator>
#include <set>
#include <utility>

#include "core/kafka/internal_topics.h"
#include "core/text/host_port.h"

namespace kz::admin {
namespace {

// Adds the stalled work of one level.
void add_stalled_work(const ClusterStatus& status, Level level, Findings& out) {
  for (const LogDirHealth& dir : status.log_dirs) {
    for (const StallReport& stall : dir.stalled) {
      if (stall.finding.level == level) out.emplace_back(stall.finding).arguments["reported_by"] = dir.broker;
    }
  }
}

Finding disk_usage_finding(Level level, const LogDirHealth& dir) {
  return Finding::of(level, "disk_full", "",
                     {{"path", dir.path}, {"broker", dir.broker}, {"percent", dir.used_percent.value_or(0)}});
}

// Adds the arguments of the phrases @count_are and @partitions. Names the users' partitions first.
Finding partitions_finding(Level level, std::string code, std::vector<TopicPartition> partitions,
                           boost::json::object arguments) {
  constexpr size_t kNamedMax = 5;
  std::ranges::stable_partition(partitions,
                                [](const TopicPartition& tp) { return !kafka::is_internal_topic(tp.topic); });
  arguments["count"] = partitions.size();
  arguments["truncated"] = partitions.size() > kNamedMax;
  boost::json::array& names = arguments["partitions"].emplace_array();
  for (size_t i = 0; i < std::min(partitions.size(), kNamedMax); ++i) names.emplace_back(partitions[i].text());
  return Finding::of(level, std::move(code), "", std::move(arguments));
}

// The arguments of the phrase @restore_isr.
boost::json::object restore_isr_arguments(const ClusterStatus& s) {
  bool movable = true;  // the running brokers suffice for the replicas of every partition
  for (const auto& [name, topic] : s.topics) {
    for (const auto& [index, p] : topic.partitions) movable &= p.replicas.size() <= s.brokers.size();
  }
  return {{"brokers", boost::json::value_from(s.down_brokers())}, {"movable", movable}};
}

// Reports each running follower that is in sync with no partition of some leader, unless another finding explains it.
void diagnose_replication_links(const ClusterStatus& s, Findings& out) {
  std::map<std::pair<BrokerId, BrokerId>, bool> in_sync;  // by follower and leader
  for (const auto& [name, topic] : s.topics) {
    for (const auto& [index, p] : topic.partitions) {
      if (!s.brokers.contains(p.leader) || s.reassigning.contains({name, index})) continue;
      for (const BrokerId id : p.replicas) {
        const bool running = s.brokers.contains(id) && std::ranges::count(p.offline, id) == 0;
        if (running && id != p.leader) in_sync[{id, p.leader}] |= std::ranges::count(p.isr, id) > 0;
      }
    }
  }
  for (const auto& [link, works] : in_sync) {
    const auto [follower, leader] = link;
    if (works || s.misdirected.contains(leader) || s.brokers_without_metadata.contains(follower)) continue;
    const auto has_failed = [&](const LogDirHealth& dir) { return dir.broker == follower && dir.offline; };
    if (std::ranges::any_of(s.log_dirs, has_failed)) continue;
    out.push_back(Finding::problem("follower_not_in_sync", "", {{"follower", follower}, {"leader", leader}}));
  }
}

// One warning for each group, and for each transaction that a group waits for.
void add_group_warnings(const ClusterStatus& status, Findings& out) {
  const auto add = [&](const char* code, const StalledPartition& s, boost::json::object arguments) {
    arguments.insert({{"group", s.group}, {"topic", s.partition.topic}, {"partition", s.partition.partition}});
    out.push_back(Finding::warning(code, "", std::move(arguments)));
  };
  std::map<std::string, std::vector<const StalledPartition*>> stuck;
  for (const StalledPartition& s : status.group_progress.stalled) {
    if (!s.transaction) {
      stuck[s.group].push_back(&s);
      continue;
    }
    const auto& t = *s.transaction;
    add("group_waits_for_transaction", s, {{"transactional_id", t.transactional_id}, {"offset", t.start_offset}});
    if (t.producer_id >= 0) out.back().arguments["producer_id"] = t.producer_id;
  }
  for (const auto& [group, partitions] : stuck) {
    const StalledPartition& first = *partitions.front();
    add("group_stalled", first,
        {{"seconds", status.stall_window.count()},
         {"offset", boost::json::value_from(first.committed)},
         {"member", first.member},
         {"more", partitions.size() - 1}});
  }
  for (const RebalancingGroup& g : status.group_progress.rebalancing) {
    out.push_back(
        Finding::warning("group_rebalancing", "",
                         {{"group", g.group}, {"member", g.member}, {"count", g.departures}, {"seconds", g.seconds}}));
  }
}

// Adds the unregistered brokers that an offline partition waits for.
void add_awaited_brokers(const ClusterStatus& s, const client::PartitionInfo& p, std::set<BrokerId>& out) {
  for (const OfflineReplica& replica : offline_partition({}, p, s.brokers)) {
    if (replica.awaited && !replica.running) out.insert(replica.broker);
  }
}

void diagnose_zookeeper(const ClusterStatus& s, Findings& out) {
  if (auto unrelated = diagnose_unrelated_zookeepers(s.zookeeper)) out.push_back(std::move(*unrelated));
  std::vector<std::string> unresponsive, no_quorum;
  for (const ZooKeeperHealth& server : s.zookeeper) {
    if (server.mode.empty()) unresponsive.push_back(server.address);
    if (server.lacks_quorum()) no_quorum.push_back(server.address);
  }
  if (!unresponsive.empty()) {
    out.push_back(
        Finding::problem("zookeeper_unresponsive", "",
                         {{"addresses", boost::json::value_from(unresponsive)}, {"first", unresponsive.front()}}));
  }
  if (!no_quorum.empty())
    out.push_back(Finding::problem("zookeeper_no_quorum", "", {{"addresses", boost::json::value_from(no_quorum)}}));
}

void diagnose_brokers(const ClusterStatus& s, Findings& out) {
  const auto add = [&](const char* code, boost::json::object arguments) {
    out.push_back(Finding::problem(code, "", std::move(arguments)));
  };
  if (!s.controller_error.empty()) add("controller_failing", {{"error", s.controller_error}, {"broker", s.controller}});
  if (s.controller < 0) add("no_controller", {});
  if (!s.down_brokers().empty()) add("brokers_down", restore_isr_arguments(s));
  for (const auto& [id, other] : s.misdirected) {
    const client::ClusterNode& node = s.brokers.at(id);
    add("broker_misdirected", {{"broker", id}, {"address", host_port_text(node.host, node.port)}});
    out.back().arguments.insert(other.begin(), other.end());
  }
  if (!s.brokers_without_metadata.empty())
    add("no_metadata", {{"brokers", boost::json::value_from(s.brokers_without_metadata)}});
  for (const LogDirHealth& dir : s.log_dirs) {
    if (dir.offline) {
      add("log_dir_offline", {{"path", dir.path}, {"broker", dir.broker}});
    } else if (dir.used_percent.value_or(0) >= kDiskFullPercent) {
      out.push_back(disk_usage_finding(Level::kProblem, dir));
    }
  }
  add_stalled_work(s, Level::kProblem, out);
  out.insert(out.end(), s.failed_queries.begin(), s.failed_queries.end());
}

// The remedy is for one of the topics. It adds replicas only if there are enough brokers.
Finding too_few_replicas_finding(const ClusterStatus& s, const std::vector<TopicPartition>& partitions) {
  const auto own = std::ranges::find_if(partitions, [](const auto& tp) { return !kafka::is_internal_topic(tp.topic); });
  const TopicPartition& tp = own == partitions.end() ? partitions.front() : *own;
  const size_t replicas = s.topics.at(tp.topic).partitions.find(tp.partition)->second.replicas.size(),
               wanted = s.min_isr.at(tp.topic);
  Finding out = partitions_finding(Level::kProblem, "too_few_replicas", partitions,
                                   {{"topic", tp.topic}, {"replicas", replicas}});
  if (wanted <= s.brokers.size()) out.arguments["factor"] = std::min(wanted + 1, s.brokers.size());
  return out;
}

// Reports each partition once, under its most severe condition.
void diagnose_partitions(const ClusterStatus& s, Findings& out) {
  std::vector<TopicPartition> too_few_replicas, under_min_isr, under_replicated;
  std::vector<OfflinePartition> offline = s.offline_partitions;
  for (const auto& [name, topic] : s.topics) {
    const size_t min_isr = s.min_isr.contains(name) ? s.min_isr.at(name) : 0;
    for (const auto& [index, p] : topic.partitions) {
      const TopicPartition tp{name, index};
      const PartitionHealth health = partition_health(tp, p, s.reassigning, min_isr);
      if (health == PartitionHealth::kOffline && s.offline_partitions.empty() && !p.replicas.empty())
        offline.push_back(offline_partition(tp, p, s.brokers));
      if (health == PartitionHealth::kUnderMinIsr) under_min_isr.push_back(tp);
      if (health == PartitionHealth::kTooFewReplicas) too_few_replicas.push_back(tp);
      if (health == PartitionHealth::kUnderReplicated) under_replicated.push_back(tp);
    }
  }
  std::ranges::move(diagnose_offline_partitions(offline), std::back_inserter(out));
  if (auto coordinators = diagnose_coordinators(s)) out.push_back(std::move(*coordinators));
  if (!too_few_replicas.empty()) out.push_back(too_few_replicas_finding(s, too_few_replicas));
  if (!under_min_isr.empty())
    out.push_back(partitions_finding(Level::kProblem, "under_min_isr", under_min_isr, restore_isr_arguments(s)));
  if (!under_replicated.empty())
    out.push_back(partitions_finding(Level::kProblem, "under_replicated", under_replicated, restore_isr_arguments(s)));
}

// What restarts and reassignments leave behind. The cluster works with it, so these are only warnings.
void add_leftovers(const ClusterStatus& s, Findings& out) {
  if (s.controller < 0) return;  // both remedies need one; fetch_coordinator_status() also ends here
  std::vector<TopicPartition> displaced;
  for (const auto& [name, topic] : s.topics) {
    for (const auto& [index, p] : topic.partitions) {
      if (s.reassigning.contains({name, index})) continue;
      if (leadership_of(p) == Leadership::kAwaitsElection) displaced.push_back({name, index});
    }
  }
  if (!displaced.empty()) out.push_back(partitions_finding(Level::kWarning, "leaders_not_preferred", displaced, {}));
  if (s.left_throttles.brokers.empty() || !s.reassigning.empty()) return;
  out.push_back(Finding::warning("throttle_left", "",
                                 {{"brokers", boost::json::value_from(s.left_throttles.brokers)},
                                  {"topic_count", s.left_throttles.topics.size()}}));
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
                                      {"leaders", loads[id].leaders},
                                      {"replicas", loads[id].replicas},
                                      {"state", node != nullptr ? "up" : "down"}});
  };
  for (const auto& [id, node] : s.brokers) add(id, &node);
  for (const BrokerId id : s.down_brokers()) add(id, nullptr);
  return out;
}

}  // namespace

Findings find_problems(const ClusterStatus& status) {
  Findings out;
  diagnose_zookeeper(status, out);
  diagnose_brokers(status, out);
  diagnose_replication_links(status, out);
  diagnose_partitions(status, out);
  if (auto permissions = diagnose_permissions(status.missing_permissions)) out.push_back(std::move(*permissions));
  return out;
}

Findings find_warnings(const ClusterStatus& status) {
  Findings out;
  const auto offsets = status.topics.find(std::string(kafka::kOffsetsTopic));
  const size_t brokers = status.brokers.size() + status.down_brokers().size();
  const auto unreplicated = [](const auto& p) { return p.second.replicas.size() == 1; };
  if (brokers > 1 && offsets != status.topics.end() && std::ranges::any_of(offsets->second.partitions, unreplicated)) {
    out.push_back(
        Finding::warning("offsets_unreplicated", "", {{"count", brokers}, {"factor", std::min<size_t>(brokers, 3)}}));
  }
  add_leftovers(status, out);
  for (const LogDirHealth& dir : status.log_dirs) {
    const int used = dir.used_percent.value_or(0);
    if (used >= kDiskNearlyFullPercent && used < kDiskFullPercent)
      out.push_back(disk_usage_finding(Level::kWarning, dir));
  }
  if (status.foreign_zookeeper) out.push_back(foreign_zookeeper_finding(status.zookeeper_connect, status.id));
  add_stalled_work(status, Level::kWarning, out);
  add_group_warnings(status, out);
  return out;
}

Findings find_warnings_and_skipped_checks(const ClusterStatus& status) {
  Findings out = find_warnings(status);
  out.insert(out.end(), status.skipped_checks.begin(), status.skipped_checks.end());
  return out;
}

std::optional<Finding> diagnose_unrelated_zookeepers(const std::vector<ZooKeeperHealth>& servers) {
  const auto count = [&](std::string_view mode) { return std::ranges::count(servers, mode, &ZooKeeperHealth::mode); };
  const bool in_ensemble = count("follower") + count("observer") + count(kNoQuorumMode) + count(kReadOnlyMode) > 0;
  if (count("standalone") + std::max<ptrdiff_t>(count("leader"), in_ensemble ? 1 : 0) < 2) return std::nullopt;
  std::vector<std::string> modes;
  for (const ZooKeeperHealth& server : servers) {
    if (!server.mode.empty()) modes.push_back(fmt::format("{} ({})", server.address, server.mode));
  }
  return Finding::problem("zookeepers_unrelated", "", {{"servers", boost::json::value_from(modes)}});
}

bool can_identify_ensemble(const std::vector<ZooKeeperHealth>& servers) {
  return std::ranges::any_of(servers, &ZooKeeperHealth::has_quorum) && !diagnose_unrelated_zookeepers(servers);
}

Finding foreign_zookeeper_finding(const std::string& connect, const std::string& cluster_id) {
  return {Level::kWarning, "zookeeper_foreign", "", {{"connect", connect}, {"cluster_id", cluster_id}}};
}

std::optional<Finding> diagnose_permissions(const MissingPermissions& missing) {
  if (!missing.cluster && !missing.topics && !missing.groups) return std::nullopt;
  return Finding::problem("describe_denied", "",
                          {{"cluster", missing.cluster}, {"topics", missing.topics}, {"groups", missing.groups}});
}

Findings diagnose_offline_partitions(const std::vector<OfflinePartition>& partitions) {
  enum Cause : uint8_t { kLost, kNoReplica, kNoInSyncReplica, kWaiting, kElecting };
  constexpr const char* kCodes[] = {"offline_lost_log", "offline_no_replica", "offline_no_in_sync_replica",
                                    "offline_waiting", "offline_electing"};
  struct Group {
    std::vector<TopicPartition> partitions;
    std::set<BrokerId> down, unusable;  // the awaited replicas
    std::set<BrokerId> lost;
    int64_t wait_ms = 0;
  };
  std::map<Cause, Group> groups;
  for (const OfflinePartition& replicas : partitions) {
    const auto any = [&](auto member) {
      return std::ranges::any_of(replicas, [&](const OfflineReplica& r) { return static_cast<bool>(r.*member); });
    };
    // An available ISR member is elected unless the controller reports a wait. The controller may first need a response
    // from it, and rejects an unclean election meanwhile.
    const bool electing =
        !any(&OfflineReplica::awaited) || (has_candidate(replicas) && !any(&OfflineReplica::waits_indefinitely));
    Group& group = groups[is_lost(replicas)                  ? kLost
                          : !any(&OfflineReplica::available) ? kNoReplica
                          : any(&OfflineReplica::wait_ms)    ? kWaiting
                          : electing                         ? kElecting
                                                             : kNoInSyncReplica];
    group.partitions.push_back(replicas.front().tp);
    for (const OfflineReplica& r : replicas) {
      if (r.awaited) (r.running ? group.unusable : group.down).insert(r.broker);
      if (r.has_lost_log()) group.lost.insert(r.broker);
      group.wait_ms = std::max(group.wait_ms, r.wait_ms.value_or(0));
    }
  }
  Findings out;
  for (const auto& [cause, group] : groups) {
    boost::json::object arguments{{"brokers", boost::json::value_from(group.down)},
                                  {"unusable", boost::json::value_from(group.unusable)}};
    if (cause == kLost) arguments["lost"] = boost::json::value_from(group.lost);
    if (cause == kWaiting) arguments["wait_seconds"] = group.wait_ms / 1000 + 1;
    out.push_back(partitions_finding(Level::kProblem, kCodes[cause], group.partitions, std::move(arguments)));
  }
  return out;
}

std::optional<Finding> diagnose_coordinators(const ClusterStatus& status) {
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
  return Finding::problem(
      "coordinators_offline", "",
      {{"count", offline}, {"total", topic->second.partitions.size()}, {"brokers", boost::json::value_from(down)}});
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

boost::json::object status_json(const ClusterStatus& status, const CompleteCommand& complete) {
  using boost::json::object, boost::json::value, boost::json::value_from;
  boost::json::array zookeeper, groups, log_dirs, offline_replicas, problems, warnings;
  for (const ZooKeeperHealth& server : status.zookeeper) {
    zookeeper.push_back(
        object{{"address", server.address}, {"mode", server.mode.empty() ? value() : value(server.mode)}});
  }
  for (const GroupRecordLag& g : status.groups) {
    groups.push_back(object{{"group", g.group},
                            {"state", g.description.state},
                            {"lag", value_from(g.lag.records)},
                            {"lag_estimated", g.lag.estimated}});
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
  for (const Finding& f : find_problems(status)) problems.push_back(f.to_json("problem", complete));
  for (const Finding& f : find_warnings_and_skipped_checks(status)) warnings.push_back(f.to_json("warning", complete));
  return object{{"cluster_id", status.id},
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
