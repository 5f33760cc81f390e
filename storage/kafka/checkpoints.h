// Reads and writes the offset checkpoint files of a log directory. The format is in core/log_state/checkpoint_text.h.
// Source: OffsetCheckpointFile.scala, LogManager.scala @ 3.4.0.
#pragma once
#include <map>
#include <span>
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

// Writes the checkpoint files of one directory, and skips those that have not changed. Not thread-safe.
class CheckpointWriter {
 public:
  struct Content {
    const char* name;
    const log_state::OffsetCheckpoint* entries;
  };
  CheckpointWriter(FileSystem& fs, std::string dir) : fs_(fs), dir_(std::move(dir)) {}
  // Replaces the files in order, and then syncs the directory. It does so even if no file has changed, because that is
  // how a broker without producers notices that a file system has failed.
  Status write(std::span<const Content> files);

 private:
  FileSystem& fs_;
  const std::string dir_;
  std::map<std::string, std::string> written_;  // the last text, by file name
};

}  // namespace kz::storage
