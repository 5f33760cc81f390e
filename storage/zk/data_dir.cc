#include "storage/zk/data_dir.h"

#include <algorithm>
#include <chrono>

#include "core/base/corruption.h"
#include "core/base/error_text.h"
#include "core/text/escape.h"
#include "storage/zk/file_names.h"
#include "storage/zk/log_markers.h"
#include "storage/zk/txn_log_reader.h"

namespace kz::storage::zk {
namespace {

constexpr int kSnapshotsTried = 100;
constexpr const char* kVersionDir = "/version-2";
constexpr const char* kInitializeFile = "/initialize";
constexpr size_t kRewriteBytes = 256 * 1024;

template <class... A>
std::unexpected<DataDirFailure> data_failure(fmt::format_string<A...> f, A&&... a) {
  return std::unexpected(DataDirFailure{fmt::format(f, std::forward<A>(a)...), false});
}

std::unexpected<DataDirFailure> directory_failure(std::string message) {
  return std::unexpected(DataDirFailure{std::move(message), true});
}

// Returns true if `next`, which is higher, can be the transaction after `last`.
bool continues_history(Zxid last, Zxid next, Zxid initial_counter) {
  constexpr Zxid kCounterMask = 0xffffffff;
  if (next == last + 1) return true;
  const bool first_of_epoch = (next >> 32) != (last >> 32) || (last & kCounterMask) == 0;
  return first_of_epoch && ((next & kCounterMask) == 1 || (next & kCounterMask) == initial_counter + 1);
}

// A killed process may have left the end of its log only in the page cache. After a failed sync the kernel marks such
// pages clean, so they must be rewritten to reach the disk. Nothing in the file shows that its last sync succeeded.
// `end` is the position after the last transaction.
Status make_durable(FileSystem& fs, const std::string& path, int64_t end) {
  KZ_TRY(auto file, open_log_for_repair(fs, path));
  std::vector<std::byte> buffer(kRewriteBytes);
  for (int64_t at = 0; at < end; at += std::ssize(buffer)) {
    const auto piece = std::span(buffer).first(std::min(buffer.size(), static_cast<size_t>(end - at)));
    KZ_TRY(const size_t n, file->pread(piece, at));
    if (n < piece.size()) return fail(Errc::kTruncated, "transaction log shrank", at);
    KZ_RETURN_IF_ERROR(file->pwrite(piece, at));
  }
  KZ_RETURN_IF_ERROR(file->sync());
  return fs.sync_directory(parent_directory(path));
}

// If a process was killed right after a truncation, a power failure could still bring the transactions back.
Status make_truncation_durable(FileSystem& fs, const std::string& dir) {
  KZ_TRY(const auto logs, list_by_zxid(fs, dir, kLogPrefix));
  if (!logs.empty()) {
    KZ_TRY(auto file, fs.open(dir + "/" + logs.back().name, OpenMode::kRead));
    KZ_RETURN_IF_ERROR(file->sync());
  }
  return fs.sync_directory(dir);
}

// `last` is the last zxid before the corruption, or 0 if the file has none.
std::string remedy(const TxnLogReader& reader, Zxid last) {
  const std::string& file = reader.path();
  if (reader.wrong_end_mark())
    return fmt::format(
        "The transaction itself is intact. Repair the file with: zkTxnLogToolkit.sh -r -y {0} (put {0}.fixed in its "
        "place)",
        shell_quote_for_display(file));
  return "Restore it from a backup, or discard all transactions after that zxid: " +
         (last > 0 ? fmt::format("zkTxnLogToolkit.sh -c -z 0x{0} {1} (put {1}.chopped{2} in its place)", hex(last),
                                 shell_quote_for_display(file), last)
                   : "move the file and later ones away");
}

}  // namespace

Fallible<void> check_swapped_directories(FileSystem& fs, const std::string& log_dir, const std::string& snapshot_dir) {
  if (log_dir == snapshot_dir) return {};
  const auto names_with = [&fs](const std::string& dir, std::string_view prefix) {
    const auto names = fs.list(dir);
    if (!names) return false;
    return std::any_of(names->begin(), names->end(), [&](const auto& n) { return n.starts_with(prefix); });
  };
  const char* advice = "Check if dataLogDir and dataDir configuration is correct.";
  if (names_with(log_dir, "snapshot."))
    return failure(fmt::format("Log directory {} has snapshot files. {}", log_dir, advice));
  if (names_with(snapshot_dir, "log."))
    return failure(fmt::format("Snapshot directory {} has log files. {}", snapshot_dir, advice));
  return {};
}

DataDir::DataDir(FileSystem& fs, DataDirOptions options)
    : fs_(fs),
      options_(std::move(options)),
      log_dir_(options_.data_log_dir + kVersionDir),
      snapshot_dir_(options_.data_dir + kVersionDir) {}

DataDirResult<std::unique_ptr<DataDir>> DataDir::open(FileSystem& fs, DataDirOptions options) {
  if (options.data_log_dir.empty()) options.data_log_dir = options.data_dir;
  std::unique_ptr<DataDir> dir(new DataDir(fs, std::move(options)));
  KZ_RETURN_IF_ERROR(dir->make_directory(dir->log_dir_, "data"));
  KZ_RETURN_IF_ERROR(dir->make_directory(dir->snapshot_dir_, "snap"));
  KZ_RETURN_IF_ERROR(dir->lock_directories());
  if (const auto valid = check_swapped_directories(fs, dir->log_dir_, dir->snapshot_dir_); !valid)
    return data_failure("{}", valid.error().text());
  dir->log_ = std::make_unique<TxnLog>(fs, dir->log_dir_, dir->options_.log, dir->snapshot_dir_);
  return dir;
}

DataDirResult<void> DataDir::lock_directories() {
  const auto take = [this](const std::string& directory, const char* key, const char* what,
                           const std::string& contents) -> DataDirResult<std::unique_ptr<FileLock>> {
    auto lock = fs_.lock(directory + kLockFile);
    if (lock) return std::move(*lock);
    if (lock.error().code == Errc::kLocked)
      return directory_failure(
          fmt::format("Data directory {} is in use by another server; stop it, or use another {}", directory, key));
    return directory_failure(
        fmt::format("Cannot write to {} directory {}: {}", what, contents, error_text(lock.error())));
  };
  KZ_TRY(lock_, take(options_.data_dir, "dataDir", "snap", snapshot_dir_));
  if (log_dir_ == snapshot_dir_) return {};
  // The server need not be allowed to write to dataLogDir itself.
  KZ_TRY(log_lock_, take(log_dir_, "dataLogDir", "data", log_dir_));
  return {};
}

DataDirResult<void> DataDir::make_directory(const std::string& path, const char* what) {
  if (fs_.exists(path)) return {};
  if (!options_.create_directories) {
    return directory_failure(
        fmt::format("Missing {} directory {}, automatic data directory creation is disabled "
                    "(zookeeper.datadir.autocreate is false). Please create this directory manually.",
                    what, path));
  }
  // In two steps, because new parents stay open to other users.
  Status made = fs_.create_directories_durably(parent_directory(path));
  if (made) made = fs_.create_directories_durably(path);
  if (!made)
    return directory_failure(fmt::format("Unable to create {} directory {}: {}", what, path, error_text(made.error())));
  return {};
}

DataDirResult<DataDir::Recovery> DataDir::recover(kz::zk::Database& database) {
  Recovery recovery;
  const auto start = std::chrono::steady_clock::now();
  KZ_TRY(const bool found, read_newest_snapshot(database, recovery));
  const auto loaded = std::chrono::steady_clock::now();
  KZ_TRY(const bool initialize, take_initialize_file());
  if (!found) database.tree.set_last_zxid(0);
  KZ_RETURN_IF_ERROR(replay(database, recovery));
  using std::chrono::duration_cast, std::chrono::milliseconds;
  recovery.snapshot_ms = duration_cast<milliseconds>(loaded - start).count();
  recovery.txns_ms = duration_cast<milliseconds>(std::chrono::steady_clock::now() - loaded).count();

  if (!found && recovery.txns > 0 && !options_.trust_empty_snapshot) {
    return data_failure(
        "No snapshot found in {}, but there are log entries in {}. Something is broken! Restore the snapshot; "
        "only after an upgrade from 3.4 start once with snapshot.trust.empty=true",
        snapshot_dir_, log_dir_);
  }

  recovery.last_zxid = database.last_zxid();
  if (found && options_.log.force_sync) {
    Status done = fs_.sync_directory(snapshot_dir_);  // a killed process may have just renamed the snapshot
    if (done && recovery.txns == 0) done = make_truncation_durable(fs_, log_dir_);
    if (!done) return data_failure("Cannot sync {} and {}: {}", snapshot_dir_, log_dir_, error_text(done.error()));
  }
  KZ_RETURN_IF_ERROR(check_log_markers(recovery, initialize));
  if (found || recovery.loss) return recovery;

  if (recovery.txns == 0 && !initialize && !options_.create_database) {
    logger_.warn("Unexpected empty data tree, setting zxid to -1");
    recovery.last_zxid = -1;
    return recovery;
  }

  const auto written = write_snapshot(fs_, snapshot_dir_, database.tree, database.sessions, options_.compression);
  if (!written)
    return data_failure("Cannot write the first snapshot to {}: {}", snapshot_dir_, error_text(written.error()));
  logger_.info("Snapshotting: 0x{} to {}", hex(recovery.last_zxid), *written);
  return recovery;
}

Failure DataDir::loss_of(std::string what) const {
  return {.message = std::move(what),
          .remedy = fmt::format("mount the disk or put the files back. To accept the loss of those transactions, run "
                                "`touch {}` and start the server again",
                                shell_quote_for_display(absolute_path(options_.data_dir + kInitializeFile)))};
}

// Call after replay(), which has removed the logs without a header, and has made the last one durable.
DataDirResult<void> DataDir::check_log_markers(Recovery& recovery, bool accept_loss) {
  const auto missing = find_missing_log(fs_, snapshot_dir_, log_dir_, std::max<Zxid>(recovery.snapshot_zxid, 0));
  if (!missing) return data_failure("Cannot list {} and {}: {}", snapshot_dir_, log_dir_, error_text(missing.error()));
  if (*missing) recovery.loss = loss_of(fmt::format("Transaction log {}/{} is missing", log_dir_, log_name(**missing)));
  if (recovery.loss && !accept_loss) return {};
  if (recovery.loss) logger_.warn("{}; accepting the loss, because of the initialize file", recovery.loss->message);
  recovery.loss.reset();

  const auto update = [&]() -> Status {
    KZ_RETURN_IF_ERROR(unmark_absent_logs(fs_, snapshot_dir_, log_dir_));
    if (!options_.log.force_sync) return {};  // a power failure could keep a marker and lose its log
    // Apache's server may have written the logs.
    KZ_TRY(auto logs, list_by_zxid(fs_, log_dir_, kLogPrefix));
    for (const NamedFile& file : logs_from(std::move(logs), recovery.snapshot_zxid + 1)) {
      // A later log has no transaction, and will be replaced.
      if (file.zxid <= recovery.last_zxid) KZ_RETURN_IF_ERROR(mark_log(fs_, snapshot_dir_, file.zxid));
    }
    return {};
  };
  if (const Status updated = update(); !updated)
    logger_.warn("Cannot update the log markers in {}: {}", snapshot_dir_, error_text(updated.error()));
  return {};
}

DataDirResult<bool> DataDir::take_initialize_file() {
  const std::string path = options_.data_dir + kInitializeFile;
  if (!fs_.exists(path)) return false;
  KZ_RETURN_IF_ERROR(remove_file(path));
  logger_.info("Initialize file found, an empty database will not block voting participation");
  return true;
}

DataDirResult<bool> DataDir::read_newest_snapshot(kz::zk::Database& database, Recovery& recovery) {
  if (const auto names = fs_.list(snapshot_dir_)) {
    for (const auto& name : *names) {
      if (name.starts_with("snapshot.") && name.ends_with(".tmp"))
        KZ_RETURN_IF_ERROR(remove_file(snapshot_dir_ + "/" + name));
    }
  }

  const auto files = list_by_zxid(fs_, snapshot_dir_, kSnapshotPrefix);
  if (!files) return directory_failure(fmt::format("Cannot list {}: {}", snapshot_dir_, error_text(files.error())));

  int tried = 0;
  unreadable_.clear();
  // A snapshot that may be intact is skipped only if an older one loads and the log covers the difference (see
  // replay()).
  DataDirResult<void> all_read;
  for (auto it = files->rbegin(); it != files->rend() && tried < kSnapshotsTried; ++it) {
    const std::string path = snapshot_dir_ + "/" + it->name;
    const auto skip_snapshot = [&](const Error& error) {
      if (is_corruption(error)) return;
      all_read = data_failure("Snapshot {} cannot be read: {}. Make it readable, or restore it from a backup", path,
                              error_text(error));
    };

    const auto complete = looks_complete(fs_, path);
    if (!complete) skip_snapshot(complete.error());
    unreadable_.insert(it->zxid);
    if (!complete || !*complete) {
      logger_.warn("Invalid snapshot {}: {}", path, complete ? "it has no valid end" : error_text(complete.error()));
      continue;
    }

    ++tried;
    logger_.info("Reading snapshot {}", path);
    database.sessions.clear();
    std::optional<kz::zk::SnapshotDigest> tail;
    const Status read = read_snapshot(fs_, path, database.tree, database.sessions, &tail);
    if (read) {
      recovery.snapshot_zxid = it->zxid;
      unreadable_.erase(it->zxid);
      database.on_snapshot_loaded(it->zxid, tail);
      return true;
    }
    logger_.warn("Problem reading snapshot {}: {} ({}) at byte {}", path, read.error().what, error_text(read.error()),
                 read.error().detail);
    skip_snapshot(read.error());
  }

  KZ_RETURN_IF_ERROR(all_read);
  if (tried == 0) return false;
  return data_failure(
      "Not able to find valid snapshots in {}: all {} tried are corrupt. Restore one from a backup or from "
      "another server",
      snapshot_dir_, tried);
}

DataDirResult<void> DataDir::replay(kz::zk::Database& database, Recovery& recovery) {
  Zxid last = database.last_zxid();
  std::string last_path;
  int64_t last_end = 0;  // position in last_path
  auto reader = TxnLogReader::open(fs_, log_dir_, last + 1);
  if (!reader) return data_failure("Cannot read the transaction logs in {}: {}", log_dir_, error_text(reader.error()));

  while (true) {
    auto next = reader->next();
    if (!next) {
      if (next.error().code != Errc::kChecksum)
        return data_failure("Transaction log {}: {} ({})", reader->path(), next.error().what, error_text(next.error()));
      return data_failure("Transaction log {} is corrupt at byte {}: {} after zxid 0x{}. {}", reader->path(),
                          next.error().detail, next.error().what, hex(last),
                          remedy(*reader, reader->path() == last_path ? last : 0));
    }
    if (!*next) break;

    const auto& txn = **next;
    if (txn.zxid <= last) {
      logger_.error("0x{}(highestZxid) >= 0x{}(next log) in {}", hex(last), hex(txn.zxid), reader->path());
    } else if (!recovery.loss && !continues_history(last, txn.zxid, options_.initial_counter)) {
      recovery.loss = loss_of(fmt::format("The transactions between 0x{} and 0x{} are missing before byte {} of {}",
                                          hex(last), hex(txn.zxid), txn.position, reader->path()));
    }

    last = std::max(last, txn.zxid);
    last_path = reader->path();
    last_end = txn.position + kEntryOverhead + std::ssize(txn.payload.bytes());
    unreadable_.erase(txn.zxid);
    if (const Status applied = database.replay(txn.payload); !applied)
      return data_failure("Transaction log {}: cannot apply the transaction 0x{} at byte {}: {} ({})", reader->path(),
                          hex(txn.zxid), txn.position, applied.error().what, error_text(applied.error()));
    ++recovery.txns;
  }

  // A snapshot whose zxid is in no log may have come from a leader, and then no log has its content either. Only
  // snapshot.0 precedes all transactions.
  unreadable_.erase(0);
  if (!unreadable_.empty()) {
    return data_failure(
        "Snapshot {}/snapshot.{} cannot be read, and the log does not contain its transactions. Restore it from a "
        "backup, or, in an ensemble, move {} away so that the leader sends a new snapshot",
        snapshot_dir_, hex(*unreadable_.rbegin()),
        log_dir_ == snapshot_dir_ ? log_dir_ : snapshot_dir_ + " and " + log_dir_);
  }

  recovery.txn_bytes = reader->bytes();
  if (database.digest_mismatches > 0)
    logger_.warn("Digests of {} transactions do not match the tree", database.digest_mismatches);

  if (!last_path.empty() && options_.log.force_sync) {
    // The server is about to rely on these transactions, so they must be durable.
    if (const Status done = make_durable(fs_, last_path, last_end); !done)
      return data_failure("Cannot sync {}: {}", last_path, error_text(done.error()));
  }

  const TxnLogReader::Tail& tail = reader->tail();
  for (const auto& file : tail.unwritten) {
    logger_.warn("Removing transaction log {}: it has no header, as after a crash before its first sync", file);
    KZ_RETURN_IF_ERROR(repair_tail(file, kLogHeaderSize, Keep::kAlways));
    KZ_RETURN_IF_ERROR(remove_file(file));
  }

  if (tail.torn.empty()) return {};
  logger_.warn("Transaction log {} ends in an interrupted write: truncating at byte {}", tail.torn, tail.torn_at);
  if (tail.torn_txns) {
    logger_.warn(
        "Zeroed sectors precede the last transactions of that log. If this machine has not lost power, the disk has "
        "lost them and these transactions were acknowledged: stop this server, and restore the data from another "
        "server or a backup");
  }
  return repair_tail(tail.torn, tail.torn_at, tail.torn_txns ? Keep::kAlways : Keep::kIfSpace);
}

DataDirResult<void> DataDir::remove_file(const std::string& file) {
  Status done = fs_.remove(file);
  if (done) done = fs_.sync_directory(parent_directory(file));
  if (!done) return data_failure("Cannot remove {}: {}", file, error_text(done.error()));
  return {};
}

// Apache opens a log whose last entry is incomplete, but not one whose last entry is complete and invalid.
DataDirResult<void> DataDir::repair_tail(const std::string& file, int64_t position, Keep keep) {
  const auto kept = truncate_log_file(fs_, file, position, keep);
  if (!kept) return data_failure("Cannot truncate {}: {}", file, error_text(kept.error()));
  if (*kept) logger_.warn("The bytes truncated from {} are saved in {}", file, **kept);
  return {};
}

}  // namespace kz::storage::zk
