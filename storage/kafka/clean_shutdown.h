// The clean shutdown marker of a log directory, .kafka_cleanshutdown. Its presence means that the logs need no
// recovery. It may name the run of the broker that wrote it (core/broker/election/restart_fence.h), because a backup
// has a marker too. It then also has the CRC-32C of the recovery point checkpoint, because a restore can replace the
// logs and leave this hidden file. Format: empty, or {"version":0,"brokerEpoch":-1,"kzRunId":N,"kzCheckpointCrc":N}.
// Source: CleanShutdownFileHandler.java @ 3.9.1, KIP-966.
#pragma once
#include <cstdint>
#include <optional>
#include <string>

#include "storage/fs.h"

namespace kz::storage {

// Creates the marker in `dir` and makes it durable. After an error it may be missing or name no run.
Status write_clean_shutdown(FileSystem& fs, const std::string& dir, std::optional<int64_t> run_id);
// Returns nullopt if the marker is missing, cannot be read, names no run or belongs to another checkpoint.
std::optional<int64_t> read_clean_shutdown_run(FileSystem& fs, const std::string& dir);

}  // namespace kz::storage
