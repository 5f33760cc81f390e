#include "storage/zk/txn_log.h"

#include <cerrno>
#include <vector>

#include "core/base/check.h"
#include "core/base/error_text.h"
#include "core/base/log.h"
#include "core/bytes/checksum.h"
#include "core/zk/protocol/txn.h"
#include "storage/zk/file_names.h"
#include "storage/zk/log_markers.h"
#include "storage/zk/txn_log_reader.h"

namespace kz::storage::zk {
namespace {

// As in FilePadding, the file is extended when fewer bytes than this remain.
constexpr int64_t kPaddingReserve = 4096;
constexpr size_t kCopyBytes = 256 * 1024;

std::string saved_tail_name(FileSystem& fs, const std::string& path, const std::string& suffix) {
  const std::string dir = parent_directory(path);
  const std::string name = dir + "/" + std::string(kSavedTailPrefix) + path.substr(path.rfind('/') + 1) + suffix;
  std::string free = name;
  for (int n = 2; fs.exists(free); ++n) free = name + "." + std::to_string(n);
  return free;
}

// Copies the bytes from `position` on, without trailing zeros. Returns false if they are all zero.
Result<bool> copy_tail(FileSystem& fs, File& from, int64_t position, const std::string& to) {
  std::vector<std::byte> piece(kCopyBytes);
  std::unique_ptr<File> copy;
  for (int64_t at = position;;) {
    KZ_TRY(const size_t n, from.pread(piece, at));
    if (n == 0) break;
    size_t end = n;
    while (end > 0 && piece[end - 1] == std::byte{0}) --end;
    if (end > 0) {
      if (!copy) {
        KZ_TRY(copy, fs.open(to, OpenMode::kCreateNew));
      }
      KZ_RETURN_IF_ERROR(copy->pwrite(Bytes(piece).first(end), at - position));
    }
    at += static_cast<int64_t>(n);
  }
  if (!copy) return false;
  KZ_RETURN_IF_ERROR(copy->sync());
  return true;
}

// A crash can leave a log without a transaction, whose name is then used again. Removes such a file, so that its bytes
// cannot appear after the new entries. Recovery has replayed every other log, so one with this name is not ours.
Status remove_if_unused(FileSystem& fs, const std::string& path) {
  KZ_TRY(auto reader, LogFileReader::open(fs, path));
  KZ_TRY(const auto first, reader.next());
  KZ_TRY(const auto trailing, reader.trailing_data());
  const bool incomplete = first.kind == LogEntry::Kind::kEnd || first.kind == LogEntry::Kind::kTorn;
  if (incomplete && trailing == LogFileReader::TrailingData::kNothing) return fs.remove(path);
  log::Logger("FileTxnLog")
      .error(
          "{} contains transactions that this server has not loaded, and is left as it is. If its disk was mounted "
          "after the server started, start the server again. If another server uses this directory, give each its own",
          path);
  return fail(Errc::kExists, "transaction log", EEXIST);
}

}  // namespace

Status TxnLog::append(std::span<const LogRecord> batch) {
  if (failed_) return fail(Errc::kIo, "transaction log is unusable after an earlier error");
  if (batch.empty()) return {};
  KZ_ASSERT(buffer_.size() == 0);

  failed_ = true;
  if (const Status ready = append_to_file(batch.front().zxid); !ready) {
    failed_ = ready.error().code != Errc::kTooManyOpenFiles;
    return ready;
  }

  KZ_ASSERT_MSG(position_ + std::ssize(buffer_.bytes()) >= kLogHeaderSize, "entries follow the file header");
  for (const auto& record : batch) {
    buffer_.u64(adler32(record.payload));
    buffer_.i32(static_cast<int32_t>(record.payload.size()));
    buffer_.raw(record.payload);
    buffer_.u8('B');
  }

  const int64_t end = position_ + std::ssize(buffer_.bytes());
  if (options_.preallocate_bytes > 0 && end + kPaddingReserve >= size_) {
    size_ += options_.preallocate_bytes;
    if (end >= size_) size_ = (end / options_.preallocate_bytes + 1) * options_.preallocate_bytes;
    KZ_RETURN_IF_ERROR(file_->truncate(size_));
  }
  KZ_ASSERT(options_.preallocate_bytes <= 0 || end <= size_);

  dirty_ = true;
  KZ_RETURN_IF_ERROR(file_->pwrite(buffer_.bytes(), position_));
  position_ = end;
  buffer_.clear();
  failed_ = false;
  return {};
}

Status TxnLog::append_to_file(Zxid first) {
  if (file_ && options_.size_limit_bytes > 0 && position_ > options_.size_limit_bytes) roll_ = true;
  if (file_ && roll_) {
    KZ_RETURN_IF_ERROR(sync_file());
    file_.reset();
  }
  roll_ = false;
  return file_ ? Status{} : open_file(first);
}

Status TxnLog::open_file(Zxid first) {
  KZ_ASSERT_MSG(!file_ && !dirty_, "the previous file is synced and closed");
  const std::string path = dir_ + "/" + log_name(first);
  if (fs_.exists(path)) KZ_RETURN_IF_ERROR(remove_if_unused(fs_, path));
  KZ_TRY(file_, fs_.open(path, OpenMode::kCreateNew));
  new_name_ = true;
  if (!marker_dir_.empty()) unmarked_ = first;
  buffer_.i32(kz::zk::kTxnLogMagic);
  buffer_.i32(2);
  buffer_.i64(0);
  position_ = 0;
  size_ = kLogHeaderSize;
  return {};
}

Status TxnLog::sync_file() {
  if (!dirty_) return {};
  if (options_.force_sync) {
    KZ_RETURN_IF_ERROR(file_->sync());
    if (new_name_) KZ_RETURN_IF_ERROR(fs_.sync_directory(dir_));
    if (unmarked_) mark_file();
  }
  new_name_ = dirty_ = false;
  return {};
}

// The transactions are durable without the marker, so a failure of the snapshots' disk does not stop the log. The next
// sync tries again.
void TxnLog::mark_file() {
  const Status marked = mark_log(fs_, marker_dir_, *unmarked_);
  if (marked) {
    unmarked_.reset();
  } else if (new_name_) {
    log::Logger("FileTxnLog")
        .warn("Cannot write the marker of {} in {}, will retry: {}", log_name(*unmarked_), marker_dir_,
              error_text(marked.error()));
  }
}

Status TxnLog::sync() {
  if (failed_) return fail(Errc::kIo, "transaction log is unusable after an earlier error");
  const Status done = file_ ? sync_file() : Status{};
  failed_ = !done && done.error().code != Errc::kTooManyOpenFiles;
  return done;
}

Status TxnLog::close() {
  if (failed_ || !file_) return {};
  KZ_RETURN_IF_ERROR(sync());
  if (size_ > position_) KZ_RETURN_IF_ERROR(file_->truncate(position_));
  file_.reset();
  return {};
}

Result<std::unique_ptr<File>> open_log_for_repair(FileSystem& fs, const std::string& path) {
  auto file = fs.open(path, OpenMode::kReadWrite);
  if (file || file.error().code != Errc::kPermission) return file;
  const std::string copy = saved_tail_name(fs, path, ".tmp");
  Status replaced = fs.copy_file(path, copy);
  if (replaced) replaced = fs.rename(copy, path);
  if (!replaced) (void)fs.remove(copy);
  KZ_RETURN_IF_ERROR(replaced);
  KZ_RETURN_IF_ERROR(fs.sync_directory(parent_directory(path)));
  return fs.open(path, OpenMode::kReadWrite);
}

Result<std::optional<std::string>> truncate_log_file(FileSystem& fs, const std::string& path, int64_t position,
                                                     Keep keep) {
  KZ_TRY(auto file, open_log_for_repair(fs, path));
  std::optional<std::string> kept = saved_tail_name(fs, path, "." + std::to_string(position));
  const auto copied = copy_tail(fs, *file, position, *kept);
  if (!copied) {
    if (fs.exists(*kept)) (void)fs.remove(*kept);
    if (copied.error().code != Errc::kDiskFull || keep == Keep::kAlways) return std::unexpected(copied.error());
  }
  if (!copied || !*copied) kept.reset();
  if (kept) KZ_RETURN_IF_ERROR(fs.sync_directory(parent_directory(path)));
  KZ_RETURN_IF_ERROR(file->truncate(position));
  KZ_RETURN_IF_ERROR(file->sync());
  return kept;
}

Status set_aside_snapshots(FileSystem& fs, const std::string& dir, Zxid zxid) {
  KZ_TRY(const auto snapshots, list_by_zxid(fs, dir, kSnapshotPrefix));
  for (const auto& snapshot : snapshots) {
    if (snapshot.zxid <= zxid) continue;
    const std::string path = dir + "/" + snapshot.name;
    const std::string kept = saved_tail_name(fs, path, "");
    KZ_RETURN_IF_ERROR(fs.rename(path, kept));
    log::Logger("FileTxnSnapLog").warn("{} is newer than the leader's data; renamed to {}", path, kept);
  }
  return fs.sync_directory(dir);
}

Status truncate_logs(FileSystem& fs, const std::string& dir, Zxid zxid) {
  static const log::Logger kLog("FileTxnLog");
  KZ_TRY(const auto all, list_by_zxid(fs, dir, kLogPrefix));
  if (all.empty()) return fail(Errc::kNotFound, "no log files to truncate");
  for (auto it = all.rbegin(); it != all.rend() && it->zxid > zxid; ++it) {
    const std::string path = dir + "/" + it->name;
    const std::string kept = saved_tail_name(fs, path, "");
    KZ_RETURN_IF_ERROR(fs.rename(path, kept));
    kLog.warn("{} contains transactions that the leader does not have; renamed to {}", path, kept);
  }
  const auto logs = logs_from(all, zxid);
  if (!logs.empty() && logs.front().zxid <= zxid) {
    const std::string path = dir + "/" + logs.front().name;
    KZ_TRY(auto reader, LogFileReader::open(fs, path));
    while (true) {
      KZ_TRY(const auto entry, reader.next());
      if (entry.corrupt()) return fail(Errc::kChecksum, "transaction log", entry.position);
      if (entry.kind == LogEntry::Kind::kTxn && entry.zxid() <= zxid) continue;
      KZ_TRY(const auto kept, truncate_log_file(fs, path, entry.position, Keep::kIfSpace));
      if (kept) kLog.warn("Truncated {} after zxid 0x{}; the removed bytes are saved in {}", path, hex(zxid), *kept);
      break;
    }
  }
  return fs.sync_directory(dir);
}

}  // namespace kz::storage::zk
