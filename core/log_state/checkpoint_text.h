// The text format of Kafka's offset checkpoints: recovery point, log start offset, high watermark and cleaner offset.
// Source: CheckpointFile.java, OffsetCheckpointFile.scala @ 3.4.0.
//   "0\n" version, "<count>\n", then one "topic partition offset\n" per entry
#pragma once
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/ports/log.h"

namespace kz::log_state {

using OffsetCheckpoint = std::map<TopicPartition, Offset>;

std::string offset_checkpoint_text(const OffsetCheckpoint& entries);
// Any deviation from the format fails with kMalformed (detail: the line number). No partial result is returned.
Result<OffsetCheckpoint> parse_offset_checkpoint(std::string_view text);

// Checks the version and count lines of any checkpoint file and returns the entry lines. Fails with kMalformed or
// kUnsupportedVersion.
Result<std::vector<std::string_view>> checkpoint_lines(std::string_view text);

}  // namespace kz::log_state
