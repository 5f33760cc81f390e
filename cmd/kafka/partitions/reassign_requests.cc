#include "cmd/kafka/partitions/reassign_requests.h"

#include <algorithm>

#include "cmd/kafka/common/java_text.h"
#include "cmd/kafka/common/leader_requests.h"
#include "core/kafka/message/alter_partition_reassignments.h"
#include "core/kafka/message/alter_replica_log_dirs.h"
#include "core/kafka/message/describe_log_dirs.h"

namespace kz::cmd {

using admin::AdminError;
using admin::Route;
using kafka::ErrorCode;

std::map<TopicPartition, AdminError> alter_reassignments(
    AdminSession& session, const std::map<TopicPartition, std::optional<Replicas>>& wanted) {
  using Request = kafka::AlterPartitionReassignmentsRequest;
  using Response = kafka::AlterPartitionReassignmentsResponse;
  std::map<TopicPartition, AdminError> refused;
  const auto answer =
      session.ask<Request, Response>("alterPartitionReassignments", Route::controller(), 0, [&](int16_t) {
        Request request;
        for (const auto& [tp, replicas] : wanted) {
          topic_entry(request.topics, tp.topic).partitions.push_back({tp.partition, replicas});
        }
        return request;
      });
  const bool whole = !answer || answer->body.error_code != ErrorCode::kNone;
  if (whole) {
    const AdminError error =
        answer ? AdminError::of(answer->body.error_code, answer->body.error_message) : answer.error();
    for (const auto& [tp, replicas] : wanted) refused.emplace(tp, error);
    return refused;
  }
  for (const auto& t : answer->body.responses) {
    for (const auto& p : t.partitions) {
      if (p.error_code == ErrorCode::kNone) continue;
      // What an earlier try of this call has cancelled is cancelled.
      if (answer->retried && p.error_code == ErrorCode::kNoReassignmentInProgress) continue;
      refused.emplace(TopicPartition{t.name, p.partition_index}, AdminError::of(p.error_code, p.error_message));
    }
  }
  return refused;
}

std::map<TopicPartition, int64_t> copied_percents(AdminSession& session,
                                                  const std::map<TopicPartition, admin::Reassignment>& running) {
  using Request = kafka::DescribeLogDirsRequest;
  using Response = kafka::DescribeLogDirsResponse;
  std::map<BrokerId, Request> requests;
  for (const auto& [tp, r] : running) {
    if (r.adding.empty()) continue;
    for (const BrokerId id : r.replicas) {
      topic_entry(*requests[id].topics, tp.topic).partitions.push_back(tp.partition);
    }
  }
  std::map<PartitionReplica, int64_t> sizes;
  for (const auto& [id, answer] : session.ask_each<Request, Response>("describeReplicaLogDirs", 0, requests)) {
    if (!answer) continue;
    for (const auto& dir : answer->body.results) {
      for (const auto& t : dir.topics) {
        for (const auto& p : t.partitions) {
          if (!p.is_future_key) sizes[{id, {t.name, p.partition_index}}] = p.partition_size;
        }
      }
    }
  }
  std::map<TopicPartition, int64_t> out;
  for (const auto& [tp, r] : running) {
    int64_t whole = 0, copied = 0;
    for (const BrokerId id : r.replicas) {
      const auto size = sizes.find({id, tp});
      if (size != sizes.end()) whole = std::max(whole, size->second);
    }
    for (const BrokerId id : r.adding) {
      const auto size = sizes.find({id, tp});
      copied += size == sizes.end() ? 0 : size->second;
    }
    if (!r.adding.empty() && whole > 0) out[tp] = copied * 100 / (whole * std::ssize(r.adding));
  }
  return out;
}

admin::AdminResult<std::map<PartitionReplica, LogDirState>> log_dir_states(
    AdminSession& session, const std::map<PartitionReplica, std::string>& targets) {
  using Request = kafka::DescribeLogDirsRequest;
  using Response = kafka::DescribeLogDirsResponse;
  std::map<PartitionReplica, LogDirState> out;
  std::map<BrokerId, Request> requests;
  for (const auto& [replica, dir] : targets) {
    out[replica].target = dir;
    topic_entry(*requests[replica.broker].topics, replica.partition.topic)
        .partitions.push_back(replica.partition.partition);
  }
  for (const auto& [id, answer] : session.ask_each<Request, Response>("describeReplicaLogDirs", 0, requests)) {
    if (!answer) return std::unexpected(answer.error());
    for (const auto& dir : answer->body.results) {
      for (auto& [replica, state] : out) {
        if (replica.broker == id && state.target == dir.log_dir)
          state.target_online = dir.error_code == ErrorCode::kNone;
      }
      for (const auto& t : dir.topics) {
        for (const auto& p : t.partitions) {
          const auto found = out.find({id, {t.name, p.partition_index}});
          if (found != out.end()) (p.is_future_key ? found->second.future : found->second.current) = dir.log_dir;
        }
      }
    }
  }
  return out;
}

std::expected<std::vector<PartitionReplica>, ToolError> alter_log_dirs(
    AdminSession& session, const std::map<PartitionReplica, std::string>& targets) {
  using Request = kafka::AlterReplicaLogDirsRequest;
  using Response = kafka::AlterReplicaLogDirsResponse;
  std::map<BrokerId, Request> requests;
  for (const auto& [replica, path] : targets) {
    auto& dirs = requests[replica.broker].dirs;
    auto dir = std::find_if(dirs.begin(), dirs.end(), [&](const auto& d) { return d.path == path; });
    if (dir == dirs.end()) dir = dirs.insert(dir, {path, {}});
    topic_entry(dir->topics, replica.partition.topic).partitions.push_back(replica.partition.partition);
  }
  const auto failure = [&](const PartitionReplica& replica, const ToolError& cause) {
    const auto target = targets.find(replica);
    const std::string why = (target == targets.end() ? "" : target->second + ": ") + cause.message +
                            " `kz log-dirs --describe` shows the brokers' directories";
    return std::unexpected(caused_by(admin_command_failed("Failed to alter dir for " + replica.text(), why), cause));
  };
  std::vector<PartitionReplica> started;
  for (const auto& [id, answer] : session.ask_each<Request, Response>("alterReplicaLogDirs", 0, requests)) {
    if (!answer) {
      const auto first = targets.lower_bound({id, {}});
      return failure(first->first, answer.error());
    }
    for (const auto& t : answer->body.results) {
      for (const auto& p : t.partitions) {
        const PartitionReplica replica{id, {t.topic_name, p.partition_index}};
        if (p.error_code == ErrorCode::kReplicaNotAvailable) continue;
        if (p.error_code != ErrorCode::kNone) return failure(replica, AdminError::of(p.error_code));
        started.push_back(replica);
      }
    }
  }
  std::sort(started.begin(), started.end());
  return started;
}

}  // namespace kz::cmd
