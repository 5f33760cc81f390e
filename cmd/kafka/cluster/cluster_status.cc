#include "cmd/kafka/cluster/cluster_status.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "cmd/kafka/common/java_text.h"
#include "cmd/kafka/common/plain_error.h"
#include "cmd/kafka/groups/consumer_groups.h"
#include "cmd/kafka/groups/stalled_groups.h"
#include "cmd/process/four_letter_client.h"
#include "core/admin/cluster.h"
#include "core/admin/configs.h"
#include "core/admin/topics.h"
#include "core/client/zk/zk_client.h"
#include "core/kafka/config_resource.h"
#include "core/kafka/internal_topics.h"
#include "core/kafka/message/describe_groups.h"
#include "core/kafka/message/describe_log_dirs.h"
#include "core/kafka/message/list_partition_reassignments.h"

namespace kz::cmd {
namespace {

using client::PartitionInfo;

constexpr size_t kNamedMax = 5;
constexpr size_t kSettingsMax = 500;  // topics whose settings are asked for without need
constexpr int kZooKeeperTimeoutMs = 1000;
constexpr std::chrono::milliseconds kStatusTimeout{5000};
constexpr const char* kZooKeeperConnect = "zookeeper.connect";

bool is_behind(const PartitionInfo& p) { return p.isr.size() < p.replicas.size(); }

std::vector<ZooKeeperStatus> ask_zookeeper(const std::string& connect) {
  std::vector<ZooKeeperStatus> out;
  const auto where = client::parse_zk_connect(connect);
  if (!where) return out;
  for (const auto& server : where->hosts) {
    ZooKeeperStatus status{client::HostPort{server.host, server.port}.text(), {}};
    const auto answer = send_four_letter_word(server.host, server.port, "srvr", {}, kZooKeeperTimeoutMs);
    constexpr std::string_view kMode = "Mode: ";
    const size_t at = answer ? answer->find(kMode) : std::string::npos;
    if (at != std::string::npos) {
      status.mode = answer->substr(at + kMode.size(), answer->find('\n', at) - at - kMode.size());
    } else if (answer && lacks_quorum(*answer)) {
      status.mode = kNoQuorumMode;
    }
    out.push_back(std::move(status));
  }
  return out;
}

// Missing rights are told by Unseen.
void note_unanswered(ClusterStatus& status, const std::string& what, const ToolError& why) {
  if (why.is_caused_by(admin::AdminErrc::kAuthorization)) return;
  status.unanswered.push_back(what + ": " + plain_error(why.exception, why.message));
}

// Returns the brokers that answered.
std::set<BrokerId> ask_log_dirs(AdminSession& session, ClusterStatus& cluster) {
  // No topics are asked for: the directories come all the same.
  const auto answers = session.ask_all<kafka::DescribeLogDirsRequest, kafka::DescribeLogDirsResponse>(
      "describeLogDirs", 0, [](int16_t) { return kafka::DescribeLogDirsRequest{}; });
  std::set<BrokerId> responsive;
  if (!answers) {
    note_unanswered(cluster, "the disks", answers.error());
    return responsive;
  }
  for (const auto& [broker, answer] : *answers) {
    if (!answer) {
      note_unanswered(cluster, "the disks of broker " + std::to_string(broker), answer.error());
      continue;
    }
    responsive.insert(broker);
    for (const auto& dir : answer->body.results) {
      LogDirStatus status{broker, dir.log_dir, dir.error_code != kafka::ErrorCode::kNone, std::nullopt};
      if (dir.total_bytes > 0) {
        status.used_percent = static_cast<int>(100 - 100 * dir.usable_bytes / dir.total_bytes);
      }
      cluster.log_dirs.push_back(std::move(status));
    }
  }
  return responsive;
}

// A broker that the controller cannot reach answers other requests, but has no metadata or delays the response.
void find_cut_off_brokers(AdminSession& session, const std::set<BrokerId>& responsive, ClusterStatus& status) {
  std::map<BrokerId, kafka::MetadataRequest> requests;
  for (const BrokerId id : responsive) requests[id];
  for (const auto& [id, response] :
       session.ask_each<kafka::MetadataRequest, kafka::MetadataResponse>("listNodes", 1, std::move(requests))) {
    if (!response || response->body.brokers.empty()) status.cut_off.insert(id);
  }
}

void ask_groups(AdminSession& session, ClusterStatus& status) {
  GroupRequests requests(session, kStatusTimeout);
  const auto names = requests.names();
  if (!names) return note_unanswered(status, "the groups", names.error());
  const auto lags = GroupLags::find(session, requests, *names);
  if (!lags) return note_unanswered(status, "the groups' lag", lags.error());
  auto& out = status.groups;
  lags->each([&](const GroupLag& g) { out.push_back({g.group, g.description.state, g.total()}); });
  std::ranges::stable_sort(out, std::greater{}, [](const GroupStatus& g) { return g.lag.value_or(INT64_MAX); });
  StalledGroups stalled = find_stalled_groups(session, *lags, status.stall_window);
  status.stalled_groups = std::move(stalled.groups);
  if (!stalled.unchecked.empty()) status.unchecked.push_back("whether groups still commit: " + stalled.unchecked);
}

void ask_min_isr(AdminSession& session, const std::vector<std::string>& topics, ClusterStatus& status) {
  if (topics.empty()) return;
  const auto configs = session.run(admin::describe_topic_configs, topics);
  if (!configs) {
    const std::string why =
        "min.insync.replicas: " + plain_error(java_class_name(configs.error()), configs.error().message);
    if (std::ranges::count(status.unchecked, why) == 0) status.unchecked.push_back(why);
    return;
  }
  for (const auto& [topic, entries] : *configs) {
    for (const auto& entry : entries) {
      if (entry.name == "min.insync.replicas" && entry.value) status.min_isr[topic] = std::stoul(*entry.value);
    }
  }
}

void ask_min_isr(AdminSession& session, ClusterStatus& status) {
  std::vector<std::string> behind;
  std::vector<std::string> others;
  for (const auto& [name, topic] : status.topics) {
    const bool any = std::any_of(topic.partitions.begin(), topic.partitions.end(),
                                 [](const auto& p) { return is_behind(p.second); });
    (any ? behind : others).push_back(name);
  }
  ask_min_isr(session, behind, status);
  // The others only matter when somebody has asked for more replicas than there are: not worth a long answer.
  if (others.size() <= kSettingsMax) ask_min_isr(session, others, status);
}

// Adds the running reassignments. The response also says whether this user may ask, and whether the controller can act.
// False if the controller does not answer.
bool ask_controller(AdminSession& session, ClusterStatus& status) {
  const auto answer = session.ask<kafka::ListPartitionReassignmentsRequest, kafka::ListPartitionReassignmentsResponse>(
      "listPartitionReassignments", admin::Route::controller(), 0,
      [](int16_t) { return kafka::ListPartitionReassignmentsRequest{}; });
  if (!answer) {
    if (answer.error().kafka_error != kafka::ErrorCode::kUnsupportedVersion) {
      note_unanswered(status, "the controller, broker " + std::to_string(status.controller), answer.error());
    }
    return false;
  }
  for (const auto& topic : answer->body.topics) {
    for (const auto& p : topic.partitions) status.reassigning[{topic.name, p.partition_index}] = p.adding_replicas;
  }
  status.unseen.cluster = answer->body.error_code == kafka::ErrorCode::kClusterAuthorizationFailed;
  if (answer->body.error_code == kafka::ErrorCode::kUnknownServerError) {
    status.trouble = admin::AdminError::of(answer->body.error_code, answer->body.error_message).message;
  }
  return true;
}

// "2 partitions have no leader: a-0, a-1".
std::string named(const std::vector<TopicPartition>& partitions, const std::string& one, const std::string& many) {
  const size_t shown = std::min(partitions.size(), kNamedMax);
  return std::to_string(partitions.size()) + (partitions.size() == 1 ? " partition " + one : " partitions " + many) +
         ": " +
         joined(
             std::vector<TopicPartition>(partitions.begin(), partitions.begin() + static_cast<std::ptrdiff_t>(shown)),
             ", ") +
         (partitions.size() > shown ? ", ..." : "");
}

std::string start_advice(const std::set<BrokerId>& gone,
                         const char* otherwise = "move its replicas with `kz reassign-partitions`") {
  return gone.empty()
             ? "see the brokers' logs: a replica that does not catch up says why there"
             : (gone.size() == 1 ? "start broker " : "start brokers ") + joined(gone, ", ") + ", or " + otherwise;
}

// A replica that a reassignment is adding is expected to be out of sync.
bool lacks_established_replica(const ClusterStatus& s, const TopicPartition& tp, const PartitionInfo& p) {
  const auto adding = s.reassigning.find(tp);
  if (adding == s.reassigning.end()) return is_behind(p);
  return std::ranges::any_of(p.replicas, [&](BrokerId id) {
    return std::ranges::count(p.isr, id) == 0 && std::ranges::count(adding->second, id) == 0;
  });
}

std::string brokers_text(const std::set<BrokerId>& ids, const char* one, const char* many) {
  return (ids.size() == 1 ? "broker " : "brokers ") + joined(ids, ", ") + " " + (ids.size() == 1 ? one : many);
}

// Failures of servers: the causes of what is wrong with partitions.
std::vector<Problem> server_problems(const ClusterStatus& s) {
  std::vector<Problem> out;
  std::vector<std::string> silent, no_quorum;
  for (const auto& server : s.zookeeper) {
    if (server.mode.empty()) silent.push_back(server.address);
    if (server.mode == kNoQuorumMode) no_quorum.push_back(server.address);
  }
  if (!silent.empty()) {
    out.push_back({"no answer from ZooKeeper on " + joined(silent, ", "),
                   "start it, or see whether it can be reached from here and allows `srvr`"});
  }
  if (!no_quorum.empty()) {
    out.push_back({"ZooKeeper on " + joined(no_quorum, ", ") + " has no quorum", std::string(kNoQuorumAdvice)});
  }
  if (!s.trouble.empty()) {
    // kz's brokers say in the next sentences what to do.
    const size_t end = s.trouble.find(". ");
    out.push_back({s.trouble.substr(0, end), end == std::string::npos
                                                 ? "the log of broker " + std::to_string(s.controller) + " says why"
                                                 : s.trouble.substr(end + 2)});
  }
  if (s.controller < 0)
    out.push_back({"there is no controller", "see whether ZooKeeper has a leader: `kz zk-server status`"});
  if (const auto down = down_brokers(s); !down.empty()) {
    out.push_back({brokers_text(down, "is down", "are down"), start_advice(down)});
  }
  if (!s.cut_off.empty()) {
    out.push_back(
        {brokers_text(s.cut_off, "gets", "get") + " no metadata from the controller", std::string(kCutOffAdvice)});
  }
  for (const auto& dir : s.log_dirs) {
    const std::string where = dir.path + " of broker " + std::to_string(dir.broker);
    if (dir.offline) {
      out.push_back({where + " is offline", "repair the disk, then restart the broker"});
    } else if (dir.used_percent && *dir.used_percent >= kFullPercent) {
      out.push_back({where + " is " + std::to_string(*dir.used_percent) + "% full",
                     "shorten retention.ms or retention.bytes of large topics (`kz log-dirs` shows their sizes)"});
    }
  }
  for (const auto& what : s.unanswered) {
    out.push_back(
        {"no answer about " + what, "a broker may hang, or be out of reach from here: `kz doctor` tries each"});
  }
  return out;
}

}  // namespace

std::chrono::seconds stalled_after(const Parsed& options) {
  const char* name = kStalledAfterOption.name;
  return options.has(name) ? std::chrono::seconds(std::max<int64_t>(options.number(name), 0)) : kStalledAfter;
}

std::set<BrokerId> down_brokers(const ClusterStatus& status) {
  std::set<BrokerId> out;
  for (const auto& [name, topic] : status.topics) {
    for (const auto& [index, p] : topic.partitions) {
      for (const BrokerId id : p.replicas) {
        if (!status.brokers.contains(id)) out.insert(id);
      }
    }
  }
  return out;
}

std::expected<admin::ClusterDescription, ToolError> find_usable_cluster(AdminSession& session) {
  auto cluster = session.run(admin::find_cluster);
  if (cluster && !cluster->nodes.empty()) return std::move(*cluster);
  if (!cluster) return std::unexpected(cluster.error());
  return std::unexpected(ToolError("org.apache.kafka.common.errors.BrokerNotAvailableException",
                                   "the broker gets no metadata from the controller", std::string(kCutOffAdvice)));
}

bool may_describe_topics(AdminSession& session) {
  // Whether a topic exists is told only to who may describe it; asking does not make this one.
  const auto found = session.run(admin::describe_topics, {std::string(kafka::kOffsetsTopic)});
  return found || found.error().kafka_error != kafka::ErrorCode::kTopicAuthorizationFailed;
}

bool may_describe_groups(AdminSession& session) {
  // The right is looked at before the name: any group and any broker will do.
  const auto answer = session.ask<kafka::DescribeGroupsRequest, kafka::DescribeGroupsResponse>(
      "describeGroups", admin::Route::any(), 0, [](int16_t) {
        kafka::DescribeGroupsRequest request;
        request.groups.emplace_back("kz-status");
        return request;
      });
  if (!answer) return true;
  return std::ranges::none_of(answer->body.groups, [](const auto& group) {
    return group.error_code == kafka::ErrorCode::kGroupAuthorizationFailed;
  });
}

std::map<std::string, std::string> broker_settings(AdminSession& session, BrokerId broker,
                                                   std::vector<std::string> keys) {
  std::map<std::string, std::string> out;
  for (const auto& [name, entries] : session.run(
           admin::describe_configs, {kafka::config_resource::kBroker, {std::to_string(broker)}, std::move(keys)})) {
    if (!entries) continue;
    for (const auto& config : *entries) {
      if (config.value) out[config.name] = *config.value;
    }
  }
  return out;
}

std::expected<ClusterStatus, ToolError> ask_cluster_status(AdminSession& session, std::chrono::seconds stall_window) {
  session.set_timeout(kFindClusterTimeoutMs);
  KZ_TRY(const auto cluster, find_usable_cluster(session));
  session.set_timeout(static_cast<int32_t>(kStatusTimeout.count()));
  ClusterStatus status;
  status.id = cluster.id;
  status.controller = cluster.controller;
  status.stall_window = stall_window;
  // Before and after the topics, to cover a reassignment that ends or begins in between.
  const bool controller_answers = status.controller >= 0 && ask_controller(session, status);
  KZ_TRY(status.topics, session.run(admin::list_topics));
  status.brokers = session.brokers();
  if (controller_answers) ask_controller(session, status);
  ask_min_isr(session, status);
  std::set<BrokerId> responsive = ask_log_dirs(session, status);
  find_cut_off_brokers(session, responsive, status);
  for (const BrokerId id : status.cut_off) responsive.erase(id);
  const BrokerId informant = responsive.empty() ? cluster.nodes.front().id : *responsive.begin();
  status.zookeeper = ask_zookeeper(broker_settings(session, informant, {kZooKeeperConnect})[kZooKeeperConnect]);
  // Before a group has been there, asking for one would create the topic of offsets.
  const bool had_groups = status.topics.contains(std::string(kafka::kOffsetsTopic));
  const bool hidden = !had_groups && !may_describe_topics(session);
  status.unseen.topics = hidden && status.topics.empty();
  if (had_groups || hidden) ask_groups(session, status);
  status.unseen.groups = status.groups.empty() && !may_describe_groups(session);
  return status;
}

std::optional<Problem> missing_rights(const MissingPermissions& unseen) {
  std::vector<std::string> what;
  std::string on;
  const auto add = [&](bool missing, const char* name, const char* option) {
    if (!missing) return;
    what.emplace_back(name);
    on += option;
  };
  add(unseen.cluster, "the cluster", " --cluster");
  add(unseen.topics, "topics", " --topic '*'");
  add(unseen.groups, "groups", " --group '*'");
  if (what.empty()) return std::nullopt;
  return Problem{
      "this user lacks the right Describe on " + joined(what, ", ") + ": there may be more than is shown",
      "`kz acls --add --allow-principal User:NAME --operation Describe" + on + "`, by somebody who may, gives it"};
}

std::vector<Problem> problems_of(const ClusterStatus& s) {
  std::vector<TopicPartition> leaderless, never, below_min, behind;
  const std::set<BrokerId> gone = down_brokers(s);
  std::set<BrokerId> could_lead;
  for (const auto& [name, topic] : s.topics) {
    const auto min_isr = s.min_isr.find(name);
    for (const auto& [index, p] : topic.partitions) {
      const TopicPartition tp{name, index};
      if (p.leader < 0) {
        leaderless.push_back(tp);
        for (const BrokerId id : p.isr.empty() ? p.replicas : p.isr) {
          if (!s.brokers.contains(id)) could_lead.insert(id);
        }
      } else if (min_isr != s.min_isr.end() && p.replicas.size() < min_isr->second) {
        never.push_back(tp);
      } else if (min_isr != s.min_isr.end() && p.isr.size() < min_isr->second) {
        below_min.push_back(tp);
      } else if (lacks_established_replica(s, tp, p)) {
        behind.push_back(tp);
      }
    }
  }
  std::vector<Problem> out = server_problems(s);
  if (!leaderless.empty()) {
    const std::string elect =
        "accept data loss: `kz leader-election --bootstrap-server HOST:PORT --election-type unclean "
        "--all-topic-partitions`";
    out.push_back({named(leaderless, "has no leader", "have no leader"),
                   could_lead.empty() ? "the last in-sync replica's broker is running, but its disk has failed or its "
                                        "data is missing: restore it (the broker's log has details), or " +
                                            elect
                                      : start_advice(could_lead, elect.c_str())});
  }
  if (auto coordinators = missing_coordinators(s)) out.push_back(std::move(*coordinators));
  if (!never.empty()) {
    out.push_back(
        {named(never, "has fewer replicas than min.insync.replicas", "have fewer replicas than min.insync.replicas") +
             "; producers with acks=all are always refused",
         "lower it (`kz configs --alter --topic " + never.front().topic +
             " --add-config min.insync.replicas=N`), or add replicas with `kz reassign-partitions`"});
  }
  if (!below_min.empty()) {
    out.push_back({named(below_min, "has fewer in-sync replicas than min.insync.replicas",
                         "have fewer in-sync replicas than min.insync.replicas") +
                       "; producers with acks=all are refused",
                   start_advice(gone)});
  }
  if (!behind.empty())
    out.push_back({named(behind, "has replicas behind", "have replicas behind"), start_advice(gone)});
  if (auto missing = missing_rights(s.unseen)) out.push_back(std::move(*missing));
  return out;
}

std::optional<Problem> missing_coordinators(const ClusterStatus& s) {
  const auto topic = s.topics.find(std::string(kafka::kOffsetsTopic));
  if (topic == s.topics.end()) return std::nullopt;
  size_t leaderless = 0;
  std::set<BrokerId> down;
  for (const auto& [index, p] : topic->second.partitions) {
    if (p.leader >= 0) continue;
    ++leaderless;
    for (const BrokerId id : p.isr.empty() ? p.replicas : p.isr) {
      if (!s.brokers.contains(id)) down.insert(id);
    }
  }
  if (leaderless == 0) return std::nullopt;
  return Problem{fmt::format("no group coordinator for {} of {} partitions of {}: their groups cannot commit and are "
                             "not shown",
                             leaderless, topic->second.partitions.size(), topic->first),
                 down.empty() ? "`kz status` shows why these partitions have no leader"
                              : brokers_text(down, "is down: start it", "are down: start them")};
}

std::vector<Problem> warnings_of(const ClusterStatus& s) {
  std::vector<Problem> out;
  const auto offsets = s.topics.find(std::string(kafka::kOffsetsTopic));
  const size_t brokers = s.brokers.size() + down_brokers(s).size();
  const auto unreplicated = [](const auto& p) { return p.second.replicas.size() == 1; };
  if (brokers > 1 && offsets != s.topics.end() && std::ranges::any_of(offsets->second.partitions, unreplicated)) {
    out.push_back({fmt::format("{} has one replica in a cluster of {} brokers: when a broker stops, the groups that it "
                               "coordinates stop too",
                               offsets->first, brokers),
                   "add replicas with `kz reassign-partitions`; offsets.topic.replication.factor applies only when the "
                   "topic is created"});
  }
  for (const std::string& group : s.stalled_groups) {
    out.push_back({fmt::format("group {} has members and lag, but has not committed for more than {} s", group,
                               s.stall_window.count()),
                   "`kz lag " + group + "` shows its members; their logs show whether they hang or fail to commit"});
  }
  return out;
}

}  // namespace kz::cmd
