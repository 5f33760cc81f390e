// kz leader-election and its deprecated predecessor, kz preferred-replica-election.
// Source: LeaderElectionCommand.java @ 3.9.1, PreferredReplicaLeaderElectionCommand.scala @ 2.7.1.
#pragma once
#include <expected>
#include <set>
#include <string>

#include "cmd/cli/command.h"
#include "cmd/kafka/common/user_json.h"
#include "core/base/topic_partition.h"

namespace kz::cmd {

extern const Command kLeaderElectionCommand;
extern const Command kPreferredReplicaElectionCommand;

// Parses {"partitions": [{"topic": "foo", "partition": 1}]}. `missing` is the error message for a file without the
// list, and `duplicated` is the start of the message for repeated partitions.
std::expected<std::set<TopicPartition>, ToolError> parse_election_file(const UserJson& file, const std::string& missing,
                                                                       const std::string& duplicated);

}  // namespace kz::cmd
