// The JSON files of kz reassign-partitions and the status lines that it prints. These functions send no requests.
// Source: ReassignPartitionsCommand.scala @ 3.4.0.
#pragma once
#include <expected>
#include <string>
#include <vector>

#include "cmd/kafka/common/user_json.h"
#include "cmd/kafka_client/reassignment_file.h"
#include "core/admin/partitions/reassignment_plan.h"

namespace kz::cmd {

using admin::ReplicaMap;

// Parses --reassignment-json-file, in Apache's format or as `--generate -o json` prints it.
std::expected<admin::ReassignmentSpec, ToolError> parse_reassignment_file(const UserJson& file);
// Parses --topics-to-move-json-file.
std::expected<std::vector<std::string>, ToolError> parse_topics_file(const UserJson& file);

// The lines of --verify, for a partition and for a move between log directories.
std::string state_text(const TopicPartition& tp, const admin::ReassignmentState& state);
std::string state_text(const admin::PartitionReplica& replica, const admin::LogDirMoveState& state);
// A line of --list.
std::string reassignment_text(const TopicPartition& tp, const admin::Reassignment& reassignment);

}  // namespace kz::cmd
