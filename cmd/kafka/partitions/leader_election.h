// kz leader-election and what it replaced, kz preferred-replica-election. Source of behaviour:
// LeaderElectionCommand.scala @ 3.4.0, PreferredReplicaLeaderElectionCommand.scala @ 2.7.1.
#pragma once
#include <expected>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "cmd/cli/command.h"
#include "cmd/kafka/common/user_json.h"
#include "core/base/topic_partition.h"

namespace kz::cmd {

extern const Command kLeaderElectionCommand;
extern const Command kPreferredReplicaElectionCommand;

// {"partitions": [{"topic": "foo", "partition": 1}]}; missing: the message where the list is not there.
std::expected<std::set<TopicPartition>, ToolError> parse_election_file(const UserJson& file, const std::string& missing,
                                                                       const std::string& duplicated);

enum class ElectionType : int8_t { kPreferred = 0, kUnclean = 1 };
// By partition nothing, or why there was no election. partitions: none for all of them.
using Elections = std::map<TopicPartition, std::optional<admin::AdminError>>;
admin::AdminResult<Elections> elect_leaders(AdminSession& session, ElectionType type,
                                            const std::optional<std::set<TopicPartition>>& partitions);

}  // namespace kz::cmd
