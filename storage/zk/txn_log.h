// TxnLog writes the transaction log files, log.<first zxid>. It preallocates them sparsely, so that a sync does not
// have to update the file size. storage/zk/txn_log_reader.h describes the format.
// Source: FileTxnLog, FilePadding @ 3.8.0.
#pragma once
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/bytes/slab.h"
#include "core/bytes/writer.h"
#include "storage/fs.h"

namespace kz::storage::zk {

struct TxnLogOptions {
  int64_t preallocate_bytes = 64 << 20;  // preAllocSize; 0 = never
  int64_t size_limit_bytes = 0;          // txnLogSizeLimitInKb: roll when a file is larger; 0 = never
  bool force_sync = true;                // false (forceSync=no): never call fsync
};

struct LogRecord {
  Zxid zxid = 0;
  Slice payload;  // TxnHeader, body, digest
};

// Used by one thread at a time. After an error the file's content is unknown, so all later appends and syncs fail. The
// exception is kTooManyOpenFiles: nothing is lost, and the call may be retried.
class TxnLog {
 public:
  // Unless `marker_dir` is empty, each file gets a marker there when it is first synced (log_markers.h).
  TxnLog(FileSystem& fs, std::string dir, TxnLogOptions options, std::string marker_dir = {})
      : fs_(fs), dir_(std::move(dir)), marker_dir_(std::move(marker_dir)), options_(options) {}

  // Writes a batch with ascending zxids. It is durable after sync(). Fails with kExists instead of replacing a log.
  Status append(std::span<const LogRecord> batch);
  // Makes all appended records durable.
  Status sync();
  // The next append starts a new file.
  void roll() { roll_ = true; }
  // Syncs the file, removes its preallocated space and closes it.
  Status close();

  int64_t file_bytes() const { return position_; }  // excludes preallocated space
  bool failed() const { return failed_; }

 private:
  Status open_file(Zxid first);
  Status append_to_file(Zxid first);
  Status sync_file();
  void mark_file();

  FileSystem& fs_;
  std::string dir_;
  std::string marker_dir_;
  TxnLogOptions options_;
  std::unique_ptr<File> file_;
  int64_t position_ = 0;
  int64_t size_ = 0;  // with preallocation
  bool dirty_ = false;
  bool new_name_ = false;         // the file is new, so its directory must be synced too
  std::optional<Zxid> unmarked_;  // the first zxid of the file, until it has its marker
  bool roll_ = false;
  bool failed_ = false;
  Buffer buffer_;
};

// Opens an existing log for writing. One that is only readable, as after a start as root, is replaced by a copy first.
Result<std::unique_ptr<File>> open_log_for_repair(FileSystem& fs, const std::string& path);

// Bytes truncated from a log are saved in the same directory as cut.<log name>[.<position>]. Servers never read these
// files. purge() removes them together with logs of the same age.
inline constexpr std::string_view kSavedTailPrefix = "cut.";
enum class Keep : uint8_t { kAlways, kIfSpace /* truncate even if the disk is too full for the copy */ };
// Truncates a log at `position`. Returns the path of the saved tail, or nullopt if the tail was all zeros or the disk
// was full.
Result<std::optional<std::string>> truncate_log_file(FileSystem& fs, const std::string& path, int64_t position,
                                                     Keep keep);

// Removes all transactions after `zxid`, for TRUNC. Fails with kNotFound if there is no log file.
Status truncate_logs(FileSystem& fs, const std::string& dir, Zxid zxid);
// Renames the snapshots after `zxid` to cut.<snapshot name>. They may be the only copy of their data, because the older
// logs may have been purged.
Status set_aside_snapshots(FileSystem& fs, const std::string& dir, Zxid zxid);

}  // namespace kz::storage::zk
