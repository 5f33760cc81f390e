// Reads and writes the offset checkpoint files of a log directory. The format is in core/log_state/checkpoint_text.h.
// Source: OffsetCheckpointFile.scala, LogManager.scala @ 3.4.0.
#pragma once
#include <string>

#include "core/log_state/checkpoint_text.h"
#include "storage/fs.h"

namespace kz::storage {

inline constexpr const char* kRecoveryPointCheckpoint = "recovery-point-offset-checkpoint";
inline constexpr const char* kLogStartCheckpoint = "log-start-offset-checkpoint";
inline constexpr const char* kHighWatermarkCheckpoint = "replication-offset-checkpoint";
inline constexpr const char* kCleanerCheckpoint = "cleaner-offset-checkpoint";  // first dirty offset of each log

// Returns no entries if the file is missing. A corrupt file is logged and treated as empty, which causes a full scan.
Result<log_state::OffsetCheckpoint> read_checkpoint(FileSystem& fs, const std::string& dir, const char* name);
// Replaces the file atomically. Does not sync the directory.
Status write_checkpoint(FileSystem& fs, const std::string& dir, const char* name,
                        const log_state::OffsetCheckpoint& entries);

}  // namespace kz::storage
