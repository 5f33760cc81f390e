#include "core/admin/diagnosis.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json.hpp>
#include <iterator>
#include <set>
#include <utility>

#include "core/kafka/internal_topics.h"
#include "core/text/escape.h"
#include "core/text/host_port.h"
#include "core/text/join.h"

namespace kz::admin {
namespace {

// Adds either the stalled work that is a problem, or the rest, which is a warning.
void add_stalled_work(const ClusterStatus& status, bool problems, std::vector<Diagnosis>& out) {
  for (const LogDirHealth& dir : status.log_dirs) {
    for (const StallReport& stall : dir.stalled) {
      if (stall.is_problem == problems)
        out.push_back({fmt::format("broker {}: {}", dir.broker, stall.problem), stall.advice});
    }
  }
}

Diagnosis diagnose_disk_usage(const LogDirHealth& dir) {
  return {fmt::format("the disk of log directory {} on broker {} is {}% full", dir.path, dir.broker,
                      dir.used_percent.value_or(0)),
          "lower retention.ms or retention.bytes of the largest topics; `kz log-dirs --describe -o table` shows their "
          "sizes. If a full disk frees no space that way, delete a topic or another file"};
}

constexpr size_t kPartitionsNamedMax = 5;

// Returns a text such as "2 partitions are under-replicated: a-0, a-1".
std::string partitions_message(std::vector<TopicPartition> partitions, std::string_view condition) {
  std::ranges::stable_partition(partitions,
                                [](const TopicPartition& tp) { return !kafka::is_internal_topic(tp.topic); });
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

std::string restore_isr_advice(const ClusterStatus& s) {
  const std::set<BrokerId> down = s.down_brokers();
  if (down.empty()) return "check the followers' logs for the reason why they are not catching up";
  for (const auto& [name, topic] : s.topics) {
    for (const auto& [index, p] : topic.partitions) {
      if (p.replicas.size() > s.brokers.size()) return "start " + broker_list_text(down);  // nowhere to move it to
    }
  }
  return fmt::format("start {}, or move {} replicas with `kz decommission {}`", broker_list_text(down),
                     down.size() == 1 ? "its" : "their", fmt::join(down, " "));
}

// Reports each running follower that is in sync with no partition of some leader, unless another finding explains it.
void diagnose_replication_links(const ClusterStatus& s, std::vector<Diagnosis>& out) {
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
    out.push_back(
        {fmt::format("broker {} is running, but is not in sync with any partition of broker {}", follower, leader),
         fmt::format("if this persists, `kz doctor server.properties` on the host of broker {} tests its connection to "
                     "broker {}",
                     follower, leader)});
  }
}

std::string stalled_group_advice(const StalledPartition& s) {
  if (!s.transaction) return fmt::format("see the log of its member {}", s.member);
  const std::string abort =
      !s.transaction->transactional_id.empty()
          ? "forceTerminateTransaction --transactionalId " + shell_quote_for_display(s.transaction->transactional_id)
          : fmt::format("abort --topic {} --partition {} --start-offset {}", s.partition.topic, s.partition.partition,
                        s.transaction->start_offset);
  return "the group is not at fault: let the producer end the transaction, or abort it with `kz transactions " + abort +
         "`";
}

// One warning for each group, and for each transaction that a group waits for.
void add_stalled_groups(const ClusterStatus& status, std::vector<Diagnosis>& out) {
  std::map<std::string, std::vector<const StalledPartition*>> stuck;
  for (const StalledPartition& s : status.stalled_partitions) {
    if (!s.transaction) {
      stuck[s.group].push_back(&s);
      continue;
    }
    const auto& t = *s.transaction;
    const std::string name = !t.transactional_id.empty() ? "transaction " + t.transactional_id
                             : t.producer_id >= 0        ? fmt::format("a transaction of producer {}", t.producer_id)
                                                         : "a transaction";
    out.push_back({fmt::format("group {} waits on {} for {}, which has been open since offset {}", s.group,
                               s.partition.text(), name, t.start_offset),
                   stalled_group_advice(s)});
  }
  for (const auto& [group, partitions] : stuck) {
    const StalledPartition& first = *partitions.front();
    const std::string others = partitions.size() == 1 ? "" : fmt::format(" and on {} more", partitions.size() - 1);
    out.push_back({fmt::format("group {} has not advanced for more than {} s on {} (at offset {}){}", group,
                               status.stall_window.count(), first.partition.text(), first.committed, others),
                   stalled_group_advice(first)});
  }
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
  if (auto unrelated = diagnose_unrelated_zookeepers(s.zookeeper)) out.push_back(std::move(*unrelated));
  std::vector<std::string> unresponsive, no_quorum;
  for (const ZooKeeperHealth& server : s.zookeeper) {
    if (server.mode.empty()) unresponsive.push_back(server.address);
    if (server.mode == kNoQuorumMode) no_quorum.push_back(server.address);
  }
  if (!unresponsive.empty()) {
    out.push_back({fmt::format("ZooKeeper at {} does not respond", fmt::join(unresponsive, ", ")),
                   fmt::format("`kz doctor {}` tests the connection", shell_quote_for_display(unresponsive.front()))});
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
    // The cluster only knows that they are not registered. They may run with another chroot.
    const char* const if_running = "; for a broker that is running, see `kz doctor server.properties` on its host";
    out.push_back(
        {broker_list_text(down) + (down.size() == 1 ? " is down" : " are down"), restore_isr_advice(s) + if_running});
  }
  for (const auto& [id, other] : s.misdirected) {
    const client::ClusterNode& node = s.brokers.at(id);
    out.push_back(
        {fmt::format("broker {} advertises {}, but {} responds there", id, host_port_text(node.host, node.port), other),
         fmt::format("set advertised.listeners of broker {} to its own address, and restart it", id)});
  }
  if (const auto& ids = s.brokers_without_metadata; !ids.empty()) {
    out.push_back(
        {fmt::format("{} receive{} no metadata from the controller", broker_list_text(ids), ids.size() == 1 ? "s" : ""),
         std::string(kNoMetadataAdvice)});
  }
  for (const LogDirHealth& dir : s.log_dirs) {
    if (dir.offline) {
      out.push_back({fmt::format("log directory {} on broker {} is offline", dir.path, dir.broker),
                     "the broker's log has the reason; restart the broker after the repair"});
    } else if (dir.used_percent.value_or(0) >= kDiskFullPercent) {
      out.push_back(diagnose_disk_usage(dir));
    }
  }
  add_stalled_work(s, true, out);
  for (const std::string& query : s.failed_queries) {
    out.push_back({"could not query " + query, "`kz doctor` tests the address of each broker"});
  }
}

std::string min_isr_advice(const ClusterStatus& s, const std::vector<TopicPartition>& partitions) {
  const auto own = std::ranges::find_if(partitions, [](const auto& tp) { return !kafka::is_internal_topic(tp.topic); });
  const TopicPartition& tp = own == partitions.end() ? partitions.front() : *own;
  const size_t replicas = s.topics.at(tp.topic).partitions.find(tp.partition)->second.replicas.size(),
               wanted = s.min_isr.at(tp.topic);
  const std::string lower =
      fmt::format("lower the setting with `kz configs set {} min.insync.replicas={}`", tp.topic, replicas);
  if (wanted > s.brokers.size()) return lower;
  // An added replica counts at once, so writes with acks=all would fail until it has caught up.
  return fmt::format(
      "{}; to keep it, then add replicas with `kz rebalance --topic {} --replication-factor {}` and raise it again",
      lower, tp.topic, std::min(wanted + 1, s.brokers.size()));
}

// Reports each partition once, under its most severe condition.
void diagnose_partitions(const ClusterStatus& s, std::vector<Diagnosis>& out) {
  std::vector<TopicPartition> too_few_replicas, under_min_isr, under_replicated;
  std::vector<OfflinePartition> offline = s.offline_partitions;
  for (const auto& [name, topic] : s.topics) {
    const size_t min_isr = s.min_isr.contains(name) ? s.min_isr.at(name) : 0;
    for (const auto& [index, p] : topic.partitions) {
      const TopicPartition tp{name, index};
      if (p.leader < 0) {
        if (s.offline_partitions.empty() && !p.replicas.empty()) offline.push_back(offline_partition(tp, p, s.brokers));
      } else if (p.isr.size() < std::min(min_isr, p.replicas.size())) {
        under_min_isr.push_back(tp);
      } else if (p.replicas.size() < min_isr) {
        too_few_replicas.push_back(tp);
      } else if (lacks_established_replica(s, tp, p)) {
        under_replicated.push_back(tp);
      }
    }
  }
  std::ranges::move(diagnose_offline_partitions(offline), std::back_inserter(out));
  if (auto coordinators = diagnose_coordinators(s)) out.push_back(std::move(*coordinators));
  if (!too_few_replicas.empty()) {
    out.push_back({partitions_message(too_few_replicas, "assigned fewer replicas than min.insync.replicas") +
                       "; writes with acks=all get fewer copies than that, or are rejected if "
                       "inter.broker.protocol.version is below 3.7",
                   min_isr_advice(s, too_few_replicas)});
  }
  const std::string isr_advice = restore_isr_advice(s);
  if (!under_min_isr.empty()) {
    out.push_back({partitions_message(under_min_isr, "under min ISR (min.insync.replicas)") +
                       "; writes with acks=all are rejected, and consumers do not see other new records",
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
                                      {"leaders", loads[id].leaders},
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
  diagnose_replication_links(status, out);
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
                   fmt::format("add replicas with `kz rebalance --topic {} --replication-factor {}`; "
                               "offsets.topic.replication.factor applies only when the "
                               "topic is created",
                               offsets->first, std::min<size_t>(brokers, 3))});
  }
  for (const LogDirHealth& dir : status.log_dirs) {
    const int used = dir.used_percent.value_or(0);
    if (used >= kDiskNearlyFullPercent && used < kDiskFullPercent) out.push_back(diagnose_disk_usage(dir));
  }
  add_stalled_work(status, false, out);
  add_stalled_groups(status, out);
  return out;
}

std::vector<Diagnosis> find_warnings_and_skipped_checks(const ClusterStatus& status) {
  std::vector<Diagnosis> out = find_warnings(status);
  for (const std::string& check : status.skipped_checks) out.push_back({"could not check " + check, ""});
  return out;
}

std::optional<Diagnosis> diagnose_unrelated_zookeepers(const std::vector<ZooKeeperHealth>& servers) {
  const auto count = [&](std::string_view mode) { return std::ranges::count(servers, mode, &ZooKeeperHealth::mode); };
  const bool in_ensemble = count("follower") + count("observer") + count(kNoQuorumMode) > 0;
  if (count("standalone") + std::max<ptrdiff_t>(count("leader"), in_ensemble ? 1 : 0) < 2) return std::nullopt;
  std::vector<std::string> modes;
  for (const ZooKeeperHealth& server : servers) {
    if (!server.mode.empty()) modes.push_back(fmt::format("{} ({})", server.address, server.mode));
  }
  return Diagnosis{fmt::format("the servers in zookeeper.connect are not one ensemble, so each has different data: {}",
                               fmt::join(modes, ", ")),
                   "give all of them the same server.N lines in zoo.cfg and a myid file, or list only one of them in "
                   "zookeeper.connect"};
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

std::vector<Diagnosis> diagnose_offline_partitions(const std::vector<OfflinePartition>& partitions) {
  enum class Cause : uint8_t { kLost, kNoReplica, kNoInSyncReplica, kWaiting, kElecting };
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
    Group& group = groups[is_lost(replicas)                  ? Cause::kLost
                          : !any(&OfflineReplica::available) ? Cause::kNoReplica
                          : any(&OfflineReplica::wait_ms)    ? Cause::kWaiting
                          : electing                         ? Cause::kElecting
                                                             : Cause::kNoInSyncReplica];
    group.partitions.push_back(replicas.front().tp);
    for (const OfflineReplica& r : replicas) {
      if (r.awaited) (r.running ? group.unusable : group.down).insert(r.broker);
      if (r.has_lost_log()) group.lost.insert(r.broker);
      group.wait_ms = std::max(group.wait_ms, r.wait_ms.value_or(0));
    }
  }
  std::vector<Diagnosis> out;
  for (const auto& [cause, group] : groups) {
    std::string advice = group.down.empty() ? "" : "start " + broker_list_text(group.down);
    if (!group.unusable.empty()) {
      advice += fmt::format("{}repair {} (a replica is unusable; the broker's log has the reason)",
                            advice.empty() ? "" : " and ", broker_list_text(group.unusable));
    }
    switch (cause) {
      case Cause::kLost:
        append_separated(advice, ", or ",
                         fmt::format("mount the disk of {} and restart it, or accept the loss of the records: `{}` "
                                     "(--dry-run lists the partitions)",
                                     broker_list_text(group.lost), kafka::kAcceptLostLogsCommand));
        break;
      case Cause::kNoReplica:
        advice += "; no replica is available. If the data is gone, delete the topics";
        break;
      case Cause::kNoInSyncReplica:
        advice +=
            ", or accept data loss: `kz leader-election --election-type unclean --all-topic-partitions` (--dry-run "
            "previews the loss)";
        break;
      case Cause::kWaiting:
        advice += fmt::format(
            ", or wait {} s: the controller then elects the best running replica. Newer records of a replica that "
            "returns later are set aside",
            group.wait_ms / 1000 + 1);
        break;
      case Cause::kElecting:
        advice = "the controller has not elected one of the registered replicas yet; if this persists, see its log";
        break;
    }
    const char* const condition = cause == Cause::kLost ? "offline (lost log)" : "offline (no leader)";
    out.push_back({partitions_message(group.partitions, condition), std::move(advice)});
  }
  return out;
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
    problems.push_back(object{{"problem", d.message}, {"remedy", d.advice}});
  }
  for (const Diagnosis& d : find_warnings_and_skipped_checks(status)) {
    warnings.push_back(object{{"warning", d.message}, {"remedy", d.advice}});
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
