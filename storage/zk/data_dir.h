// DataDir validates, locks and recovers <dataDir>/version-2 and <dataLogDir>/version-2.
// Recovery loads the newest valid snapshot and replays all later transactions. It repairs the results of an interrupted
// write (a log without a complete header, a torn last entry) with a warning. Corruption fails the recovery with a
// message that names the file. Missing transactions are reported in Recovery::loss.
// Source: FileTxnSnapLog, FileSnap.deserialize, FileTxnLog @ 3.8.0.
#pragma once
#include <expected>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "core/base/failure.h"
#include "core/base/log.h"
#include "core/zk/tree/database.h"
#include "storage/fs.h"
#include "storage/zk/snapshot.h"
#include "storage/zk/txn_log.h"

namespace kz::storage::zk {

inline constexpr const char* kLockFile = "/.kz-lock";  // in dataDir, and in version-2 of a separate dataLogDir

struct DataDirOptions {
  std::string data_dir;               // without version-2
  std::string data_log_dir;           // equals data_dir unless dataLogDir is set
  bool create_directories = true;     // datadir.autocreate
  bool create_database = true;        // db.autocreate
  bool trust_empty_snapshot = false;  // snapshot.trust.empty
  Zxid initial_counter = 0;           // testingonly.initialZxid: an epoch's first transaction may follow it
  Compression compression = Compression::kNone;
  TxnLogOptions log;
};

// `message` is one line for the operator: the file, the problem and the remedy.
// Not a Failure, because the exit status depends on `directory`.
struct DataDirFailure {
  std::string message;
  bool directory = false;  // the directories are inaccessible: exit with status 3 instead of 1
};
template <class T>
using DataDirResult = std::expected<T, DataDirFailure>;

// Not thread-safe. The thread that syncs the log may use log().
class DataDir {
 public:
  // Creates the directories if allowed, checks that they are not swapped, and locks them against other kz processes.
  static DataDirResult<std::unique_ptr<DataDir>> open(FileSystem& fs, DataDirOptions options);

  struct Recovery {
    Zxid snapshot_zxid = -1;  // -1: no snapshot was found
    Zxid last_zxid = 0;       // -1: an empty database that must not vote (db.autocreate=false)
    int64_t txns = 0;
    int64_t txn_bytes = 0;                 // counts toward the next snapshot
    int64_t snapshot_ms = 0, txns_ms = 0;  // load times
    // Set if a log is missing, or the zxids have a gap. The database must then not be served. Not set if
    // <dataDir>/initialize exists, which accepts the loss.
    std::optional<Failure> loss;
  };
  // Recovers into an empty database. Repairs the end of the log, removes unfinished snapshots, and writes snapshot.0 on
  // a new server.
  DataDirResult<Recovery> recover(kz::zk::Database& database);

  TxnLog& log() { return *log_; }
  FileSystem& fs() { return fs_; }
  const std::string& log_dir() const { return log_dir_; }            // with version-2
  const std::string& snapshot_dir() const { return snapshot_dir_; }  // with version-2
  const DataDirOptions& options() const { return options_; }

 private:
  DataDir(FileSystem& fs, DataDirOptions options);
  DataDirResult<void> make_directory(const std::string& path, const char* what);
  DataDirResult<void> lock_directories();
  DataDirResult<bool> read_newest_snapshot(kz::zk::Database& database, Recovery& recovery);
  DataDirResult<void> replay(kz::zk::Database& database, Recovery& recovery);
  DataDirResult<void> check_log_markers(Recovery& recovery, bool accept_loss);
  Failure loss_of(std::string what) const;
  DataDirResult<void> repair_tail(const std::string& file, int64_t position, Keep keep);
  DataDirResult<void> remove_file(const std::string& file);
  DataDirResult<bool> take_initialize_file();

  FileSystem& fs_;
  DataDirOptions options_;
  std::string log_dir_;
  std::string snapshot_dir_;
  std::set<Zxid> unreadable_;  // skipped snapshots; the log must contain their last transactions
  std::unique_ptr<FileLock> lock_, log_lock_;
  std::unique_ptr<TxnLog> log_;
  log::Logger logger_{"FileTxnSnapLog"};
};

// Fails if the log and snapshot directories appear to be swapped.
Fallible<void> check_swapped_directories(FileSystem& fs, const std::string& log_dir, const std::string& snapshot_dir);

}  // namespace kz::storage::zk
