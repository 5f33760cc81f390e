#include "core/admin/reassignments.h"

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "core/admin/cluster.h"
#include "core/admin/log_dirs.h"
#include "core/kafka/message/alter_partition_reassignments.h"
#include "core/kafka/message/alter_replica_log_dirs.h"
#include "core/kafka/message/elect_leaders.h"
#include "core/kafka/message/list_partition_reassignments.h"
#include "core/kafka/znode/payloads.h"

namespace kz::admin {
namespace {

using kafka::ErrorCode;

constexpr Duration kLogDirMoveBackoff = ms(100);

Task<AdminResult<Reassignments>> request_reassignments(Client& client,
                                                       kafka::ListPartitionReassignmentsRequest request) {
  KZ_CO_TRY(const auto response, co_await client.send<kafka::ListPartitionReassignmentsResponse>(
                                     "listPartitionReassignments", Route::controller(), 0, std::move(request)));
  if (response.body.error_code != kafka::ErrorCode::kNone) co_return error_of(response.body);
  Reassignments out;
  for (const auto& t : response.body.topics) {
    for (const auto& p : t.partitions) {
      out[{t.name, p.partition_index}] = {p.replicas, p.adding_replicas, p.removing_replicas};
    }
  }
  co_return std::move(out);
}

// Describes the directories of the brokers that host these replicas. The result may include other replicas.
Task<BrokerLogDirs> describe_replica_log_dirs(Client& client, const std::vector<PartitionReplica>& replicas) {
  std::set<BrokerId> brokers;
  std::set<TopicPartition> partitions;
  for (const PartitionReplica& replica : replicas) {
    brokers.insert(replica.broker);
    partitions.insert(replica.partition);
  }
  return describe_log_dirs(client, {.brokers = {brokers.begin(), brokers.end()},
                                    .partitions = std::vector<TopicPartition>(partitions.begin(), partitions.end()),
                                    .call_name = "describeReplicaLogDirs"});
}

// The largest replica is taken as the size of the partition.
std::optional<int64_t> copied_percent_of(const TopicPartition& tp, const Reassignment& reassignment,
                                         const ReplicaSizes& sizes) {
  const auto size_on = [&](BrokerId id) {
    const auto size = sizes.find({id, tp});
    return size == sizes.end() ? int64_t{0} : size->second;
  };
  int64_t total = 0, copied = 0;
  for (const BrokerId id : reassignment.replicas) total = std::max(total, size_on(id));
  for (const BrokerId id : reassignment.adding) copied += size_on(id);
  if (reassignment.adding.empty() || total <= 0) return std::nullopt;
  return copied * 100 / (total * std::ssize(reassignment.adding));
}

std::map<BrokerId, kafka::AlterReplicaLogDirsRequest> log_dir_move_requests(const LogDirTargets& targets) {
  std::map<BrokerId, kafka::AlterReplicaLogDirsRequest> requests;
  for (const auto& target : targets) {
    const TopicPartition& tp = target.first.partition;
    auto& dirs = requests[target.first.broker].dirs;
    auto dir = std::ranges::find_if(dirs, [&](const auto& d) { return d.path == target.second; });
    if (dir == dirs.end()) dir = dirs.insert(dir, {target.second, {}});
    topic_entry(dir->topics, tp.topic).partitions.push_back(tp.partition);
  }
  return requests;
}

// Returns the replicas whose move has started, sorted.
std::expected<std::vector<PartitionReplica>, LogDirMoves::Failure> started_log_dir_moves(
    const LogDirTargets& targets, const BrokerResponses<kafka::AlterReplicaLogDirsResponse>& responses) {
  std::vector<PartitionReplica> started;
  for (const auto& [id, response] : responses) {
    if (!response) return std::unexpected(LogDirMoves::Failure{targets.lower_bound({id, {}})->first, response.error()});
    for (const auto& t : response->body.results) {
      for (const auto& p : t.partitions) {
        const PartitionReplica replica{id, {t.topic_name, p.partition_index}};
        if (p.error_code == ErrorCode::kReplicaNotAvailable) continue;
        if (p.error_code != ErrorCode::kNone)
          return std::unexpected(LogDirMoves::Failure{replica, AdminError::of(p.error_code)});
        started.push_back(replica);
      }
    }
  }
  std::sort(started.begin(), started.end());
  return started;
}

}  // namespace

std::vector<BrokerId> Reassignment::origin() const { return zkdata::without(replicas, adding); }
std::vector<BrokerId> Reassignment::target() const { return zkdata::without(replicas, removing); }

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const Reassignment& reassignment) {
  json = boost::json::object{{"replicas", boost::json::value_from(reassignment.replicas)},
                             {"adding", boost::json::value_from(reassignment.adding)},
                             {"removing", boost::json::value_from(reassignment.removing)}};
}

Task<AdminResult<Reassignments>> list_reassignments(Client& client) { return request_reassignments(client, {}); }

Task<std::map<TopicPartition, int64_t>> reassignment_progress(Client& client, Reassignments reassignments) {
  // A request to an offline broker would wait for it until the API timeout.
  const auto cluster = co_await describe_cluster(client);
  std::vector<BrokerId> live;
  if (cluster) live = cluster->broker_ids();
  std::vector<PartitionReplica> replicas;
  for (const auto& [tp, r] : reassignments) {
    if (r.adding.empty()) continue;
    for (const BrokerId id : r.replicas) {
      if (std::ranges::count(live, id) > 0) replicas.push_back({id, tp});
    }
  }
  const ReplicaSizes sizes = co_await describe_replica_sizes(client, std::move(replicas));
  std::map<TopicPartition, int64_t> out;
  for (const auto& [tp, r] : reassignments) {
    if (const auto percent = copied_percent_of(tp, r, sizes)) out[tp] = *percent;
  }
  co_return std::move(out);
}

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const ReassignmentRow& row) {
  using boost::json::value_from;
  json = boost::json::object{{"topic", row.partition.topic},
                             {"partition", row.partition.partition},
                             {"replicas", value_from(row.reassignment.replicas)},
                             {"adding", value_from(row.reassignment.adding)},
                             {"removing", value_from(row.reassignment.removing)},
                             {"copied_percent", value_from(row.copied_percent)}};
}

Task<RejectedPartitions> alter_reassignments(Client& client, ReassignmentTargets targets) {
  kafka::AlterPartitionReassignmentsRequest request;
  for (auto& [tp, replicas] : targets) {
    topic_entry(request.topics, tp.topic).partitions.push_back({tp.partition, std::move(replicas)});
  }
  auto response = co_await client.send<kafka::AlterPartitionReassignmentsResponse>(
      "alterPartitionReassignments", Route::controller(), 0, std::move(request));
  if (response && response->body.error_code != ErrorCode::kNone) response = error_of(response->body);
  RejectedPartitions rejected;
  if (!response) {
    for (const auto& entry : targets) rejected.emplace(entry.first, response.error());
    co_return std::move(rejected);
  }
  for (const auto& t : response->body.responses) {
    for (const auto& p : t.partitions) {
      if (p.error_code == ErrorCode::kNone) continue;
      // An earlier attempt may have canceled the reassignment.
      if (response->retried && p.error_code == ErrorCode::kNoReassignmentInProgress) continue;
      rejected.emplace(TopicPartition{t.name, p.partition_index}, error_of(p).error());
    }
  }
  co_return std::move(rejected);
}

Task<AdminResult<CanceledReassignments>> cancel_reassignments(Client& client, std::set<TopicPartition> partitions) {
  kafka::ListPartitionReassignmentsRequest list;
  auto& topics = list.topics.emplace();
  for (const auto& tp : partitions) topic_entry(topics, tp.topic).partition_indexes.push_back(tp.partition);
  KZ_CO_TRY(const Reassignments in_progress, co_await request_reassignments(client, std::move(list)));
  CanceledReassignments out;
  ReassignmentTargets targets;
  for (const auto& [tp, r] : in_progress) {
    if (r.adding.empty() && r.removing.empty()) continue;
    out.active.push_back(tp);
    targets.emplace(tp, std::nullopt);
  }
  if (!targets.empty()) out.rejected = co_await alter_reassignments(client, std::move(targets));
  co_return std::move(out);
}

Task<ReplicaSizes> describe_replica_sizes(Client& client, std::vector<PartitionReplica> replicas) {
  const BrokerLogDirs brokers = co_await describe_replica_log_dirs(client, replicas);
  ReplicaSizes sizes;
  for_each_replica(brokers, [&](BrokerId broker, const TopicPartition& tp, const ReplicaLog& log) {
    if (!log.is_future) sizes[{broker, tp}] = log.size_bytes;
  });
  co_return std::move(sizes);
}

Task<AdminResult<LogDirMoveStates>> describe_log_dir_moves(Client& client, LogDirTargets targets) {
  LogDirMoveStates out;
  std::vector<PartitionReplica> replicas;
  for (const auto& [replica, dir] : targets) {
    out[replica].target = dir;
    replicas.push_back(replica);
  }
  const BrokerLogDirs brokers = co_await describe_replica_log_dirs(client, replicas);
  for (const auto& [id, dirs] : brokers) {
    // As in Java's admin client, the replicas are reported as missing if the user may not describe the cluster.
    if (!dirs && dirs.error().code == AdminErrc::kAuthorization) continue;
    if (!dirs) co_return std::unexpected(dirs.error());
    for (const LogDirDescription& dir : *dirs) {
      for (auto& [replica, state] : out) {
        if (replica.broker == id && state.target == dir.path) state.target_online = dir.error == ErrorCode::kNone;
      }
      for (const TopicLogs& t : dir.topics) {
        for (const ReplicaLog& p : t.partitions) {
          const auto found = out.find({id, {t.name, p.partition}});
          if (found != out.end()) (p.is_future ? found->second.future : found->second.current) = dir.path;
        }
      }
    }
  }
  co_return std::move(out);
}

LogDirTargets plan_cancel_log_dir_moves(const LogDirMoveStates& states) {
  LogDirTargets targets;
  for (const auto& [replica, state] : states) {
    if (state.moving()) targets[replica] = state.current;
  }
  return targets;
}

Task<LogDirMoves> move_log_dirs(Client& client, MoveLogDirsOptions options) {
  const TimePoint deadline = client.now().mono + ms(options.timeout_ms);
  LogDirTargets& pending = options.targets;
  LogDirMoves out;
  while (!pending.empty()) {
    auto requests = log_dir_move_requests(pending);
    const auto responses =
        co_await client.send_each<kafka::AlterReplicaLogDirsResponse>("alterReplicaLogDirs", 0, std::move(requests));
    auto started = started_log_dir_moves(pending, responses);
    if (!started) {
      out.failure = std::move(started.error());
      co_return std::move(out);
    }
    for (const PartitionReplica& replica : *started) pending.erase(replica);
    if (!started->empty()) out.started.push_back(std::move(*started));
    if (pending.empty() || client.now().mono >= deadline) break;
    co_await client.sleep(kLogDirMoveBackoff);
  }
  for (const auto& entry : pending) out.timed_out.push_back(entry.first);
  co_return std::move(out);
}

Task<AdminResult<Elections>> elect_leaders(Client& client, ElectLeadersOptions options) {
  kafka::ElectLeadersRequest request;
  request.election_type = static_cast<int8_t>(options.type);
  if (options.partitions) {
    for (const auto& tp : *options.partitions)
      topic_entry(*request.topic_partitions, tp.topic).partitions.push_back(tp.partition);
  } else {
    request.topic_partitions.reset();
  }
  const int16_t min_version = options.type == ElectionType::kUnclean ? 1 : 0;
  KZ_CO_TRY(const auto response, co_await client.send<kafka::ElectLeadersResponse>("electLeaders", Route::controller(),
                                                                                   min_version, std::move(request)));
  if (response.body.error_code != ErrorCode::kNone) co_return std::unexpected(AdminError::of(response.body.error_code));
  Elections out;
  for (const auto& t : response.body.replica_election_results) {
    for (const auto& p : t.partition_result) {
      auto& error = out[{t.topic, p.partition_id}];
      if (p.error_code != ErrorCode::kNone) error = error_of(p).error();
    }
  }
  co_return std::move(out);
}

}  // namespace kz::admin
