// The clean shutdown marker of a log directory, .kafka_cleanshutdown. Its presence means that the logs need no
// recovery. kz also stores each log's PartitionLog::completeness() in it. The entry has the log end offset too,
// because a restore can replace the logs and leave this hidden file.
// Format: empty, or {"version":0,"brokerEpoch":-1,"kzLogs":{"TOPIC-N":[EPOCH,END_OFFSET],...}}.
// Source: CleanShutdownFileHandler.java @ 3.9.1, KIP-966.
#pragma once
#include <map>
#include <string>

#include "core/base/ids.h"
#include "core/kafka/log_completeness.h"
#include "storage/fs.h"

namespace kz::storage {

struct CompleteLog {
  kafka::LogCompleteness completeness;
  Offset end_offset = 0;
};
using CompleteLogs = std::map<std::string, CompleteLog>;  // by the name of the log's directory

// Creates the marker in `dir` and makes it durable. After an error it may be missing or name no log.
Status write_clean_shutdown(FileSystem& fs, const std::string& dir, const CompleteLogs& logs);
// Returns no logs if the marker is missing, cannot be read or is Apache's.
CompleteLogs read_clean_shutdown(FileSystem& fs, const std::string& dir);

}  // namespace kz::storage
