// What kz reassign-partitions asks of the controller and of brokers. Source: KafkaAdminClient.java @ 3.4.0.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cmd/kafka/common/client_session.h"
#include "cmd/kafka/partitions/reassign_plan.h"

namespace kz::cmd {

// No replicas: a running reassignment is cancelled. Gives what was refused.
std::map<TopicPartition, admin::AdminError> alter_reassignments(
    AdminSession& session, const std::map<TopicPartition, std::optional<Replicas>>& wanted);

// How many percent of its bytes a moving partition's new replicas have; without those that have none or do not tell.
std::map<TopicPartition, int64_t> copied_percents(AdminSession& session,
                                                  const std::map<TopicPartition, admin::Reassignment>& running);

// targets: the directory that each replica should be in.
admin::AdminResult<std::map<PartitionReplica, LogDirState>> log_dir_states(
    AdminSession& session, const std::map<PartitionReplica, std::string>& targets);
// Gives the replicas whose moves have begun; those that their brokers do not have yet are left out.
std::expected<std::vector<PartitionReplica>, ToolError> alter_log_dirs(
    AdminSession& session, const std::map<PartitionReplica, std::string>& targets);

}  // namespace kz::cmd
