// kz delete-records: deletes records by advancing the log start offset. Source: DeleteRecordsCommand.java @ 3.9.1.
#pragma once
#include <expected>
#include <map>

#include "cmd/cli/command.h"
#include "cmd/kafka/common/user_json.h"
#include "core/base/topic_partition.h"

namespace kz::cmd {

extern const Command kDeleteRecordsCommand;

// Parses --offset-json-file. Returns for each partition the offset before which to delete; -1 is the high watermark.
std::expected<std::map<TopicPartition, int64_t>, ToolError> parse_offset_file(const UserJson& file);

}  // namespace kz::cmd
