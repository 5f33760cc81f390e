#include "storage/kafka/index_file.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <optional>
#include <tuple>

#include "core/base/blocking.h"
#include "core/base/check.h"
#include "core/base/log.h"

namespace kz::storage {

Status IndexFile::open() {
  MutexLock lock(mutex_);
  KZ_TRY(const auto info, fs_.stat(file_.path()));
  if (info.size % static_cast<int64_t>(entry_size_) != 0) return fail(Errc::kCorrupt, "index size", info.size);
  in_file_ = static_cast<size_t>(info.size) / entry_size_;
  tail_.clear();
  tail_written_ = 0;
  block_.clear();
  return {};
}

Status IndexFile::create(bool fresh) {
  MutexLock lock(mutex_);
  // Truncating an empty file would still write its inode, and recovery does this for every partition.
  const auto is_empty = [](const Result<FileInfo>& info) { return info && info->size == 0; };
  if (fresh || !is_empty(fs_.stat(file_.path()))) {
    KZ_TRY(auto opened, fs_.open(file_.path(), OpenMode::kTruncate));
    opened.reset();  // close it: most indexes never get an entry
  }
  in_file_ = 0;
  tail_.clear();
  tail_written_ = 0;
  block_.clear();
  unsynced_ = !fresh;
  deleted_ = false;
  return {};
}

Status IndexFile::unless_deleted(Status status) const {
  if (status || status.error().code != Errc::kNotFound) return status;
  // A file with another suffix belongs to a segment that has left the log.
  if (const std::string path = file_.current_path(); !deleted_.exchange(true) && path.ends_with("index")) {
    log::Logger("kafka.log.UnifiedLog")
        .warn("{} was deleted. Searches in its segment are slower until the next start rebuilds it", path);
  }
  return {};
}

Result<std::shared_ptr<File>> IndexFile::pin() {
  const auto pinned = file_.pin();
  if (pinned) return pinned;
  KZ_RETURN_IF_ERROR(unless_deleted(std::unexpected(pinned.error())));
  return nullptr;
}

size_t IndexFile::count() const {
  MutexLock lock(mutex_);
  return in_file_ + tail_.size() / entry_size_;
}

void IndexFile::append(Bytes entry) {
  KZ_ASSERT(entry.size() == entry_size_);
  MutexLock lock(mutex_);
  tail_.insert(tail_.end(), entry.begin(), entry.end());
}

Status IndexFile::read(size_t index, MutableBytes entry) const {
  KZ_ASSERT(entry.size() >= entry_size_);
  MutexLock lock(mutex_);
  if (index >= in_file_) {
    const size_t at = (index - in_file_) * entry_size_;
    if (at + entry_size_ > tail_.size()) return fail(Errc::kOutOfRange, "index entry", static_cast<int64_t>(index));
    std::memcpy(entry.data(), tail_.data() + at, entry_size_);
    return {};
  }
  KZ_TRY(const size_t got, file_.pread(entry.first(entry_size_), static_cast<int64_t>(index * entry_size_)));
  return got == entry_size_ ? Status{} : fail(Errc::kTruncated, "index entry", static_cast<int64_t>(index));
}

Result<int64_t> IndexFile::floor(Key key, int64_t target, MutableBytes entry, DiskWait wait) const {
  const auto would_block = fail(Errc::kWouldBlock, "index lookup");
  size_t high = 0;  // entries in the file to search: [0, high)
  uint32_t truncation_count = 0;

  // Search the entries in memory first: the newest ones, and then the cached block. The mutex may be held during a
  // sync, so a caller that must not block only tries it.
  {
    if (wait == DiskWait::kAllowed)
      mutex_.lock();
    else if (!mutex_.try_lock())
      return would_block;
    MutexLock lock(mutex_, std::adopt_lock);

    const size_t tail_count = tail_.size() / entry_size_;
    if (tail_count > 0 && key(tail_.data()) <= target) {
      size_t lo = 0;
      size_t hi = tail_count;  // key(lo) <= target < key(hi)
      while (hi - lo > 1) {
        const size_t mid = (lo + hi) / 2;
        (key(tail_.data() + mid * entry_size_) <= target ? lo : hi) = mid;
      }
      std::memcpy(entry.data(), tail_.data() + lo * entry_size_, entry_size_);
      return static_cast<int64_t>(in_file_ + lo);
    }

    if (in_file_ == 0 || deleted_) return -1;
    if (const int64_t hit = floor_in_block(key, target, entry); hit >= 0) return hit;
    high = in_file_;
    truncation_count = truncation_count_;
  }

  // Binary search with single-entry reads until the range fits in one block, then search that block in memory. The
  // mutex is not held, so a concurrent truncation can cause a short read, which returns -1.
  const size_t per_block = kBlockBytes / entry_size_;
  const auto pinned = file_.pin(wait);
  if (!pinned) {
    if (pinned.error().code == Errc::kWouldBlock) return would_block;
    // If the file is missing, this sets deleted_, so that later lookups do not try to open it. After any error the
    // caller scans the segment instead.
    std::ignore = unless_deleted(std::unexpected(pinned.error()));
    return -1;
  }
  File& file = **pinned;

  // A caller that must not wait for the disk may read normally if the whole file is in the page cache. One check of
  // that is cheaper than one per step. The scope suspends the rule that forbids this thread to access files.
  std::optional<BlockingScope> from_page_cache;
  if (wait == DiskWait::kNever && file.is_cached(0, static_cast<int64_t>(high * entry_size_))) {
    wait = DiskWait::kAllowed;
    from_page_cache.emplace(Blocking::kAllowed);
  }

  size_t low = 0;
  std::array<std::byte, kBlockBytes> block;
  while (high - low > per_block) {
    const size_t mid = (low + high) / 2;
    const auto got =
        file.read_at(MutableBytes(block).first(entry_size_), static_cast<int64_t>(mid * entry_size_), wait);
    if (got == would_block) return would_block;
    if (!got || *got != entry_size_) return -1;
    (key(block.data()) <= target ? low : high) = mid;
  }

  const size_t bytes = (high - low) * entry_size_;
  const auto got = file.read_at(MutableBytes(block).first(bytes), static_cast<int64_t>(low * entry_size_), wait);
  if (got == would_block) return would_block;
  if (!got || *got != bytes) return -1;
  int64_t found = -1;
  for (size_t i = 0; i < high - low && key(block.data() + i * entry_size_) <= target; ++i)
    found = static_cast<int64_t>(low + i);
  if (found < 0) return -1;
  std::memcpy(entry.data(), block.data() + (static_cast<size_t>(found) - low) * entry_size_, entry_size_);

  // Cache the block for the next lookup, unless that means waiting for the mutex or the file was truncated meanwhile.
  if (!mutex_.try_lock()) return found;
  MutexLock lock(mutex_, std::adopt_lock);
  if (truncation_count == truncation_count_) {
    block_.assign(block.begin(), block.begin() + static_cast<std::ptrdiff_t>(bytes));
    block_first_ = low;
  }
  return found;
}

// The cached block resolves a lookup only if it contains both the matching entry and its successor.
int64_t IndexFile::floor_in_block(Key key, int64_t target, MutableBytes entry) const {
  const size_t count = block_.size() / entry_size_;
  if (count < 2 || key(block_.data()) > target || key(block_.data() + (count - 1) * entry_size_) <= target) return -1;
  size_t lo = 0;
  size_t hi = count - 1;  // key(lo) <= target < key(hi)
  while (hi - lo > 1) {
    const size_t mid = (lo + hi) / 2;
    (key(block_.data() + mid * entry_size_) <= target ? lo : hi) = mid;
  }
  std::memcpy(entry.data(), block_.data() + lo * entry_size_, entry_size_);
  return static_cast<int64_t>(block_first_ + lo);
}

Status IndexFile::truncate(size_t count) {
  MutexLock lock(mutex_);
  // If only buffered entries are removed, the file changes only if write_through() has written them.
  if (count >= in_file_) {
    const size_t kept = std::min(tail_.size(), (count - in_file_) * entry_size_);
    if (kept < tail_written_) {
      KZ_RETURN_IF_ERROR(unless_deleted(file_.truncate(static_cast<int64_t>(count * entry_size_))));
      tail_written_ = kept;
      unsynced_ = true;
    }
    tail_.resize(kept);
    return {};
  }

  tail_.clear();
  tail_written_ = 0;
  block_.clear();
  ++truncation_count_;
  KZ_RETURN_IF_ERROR(unless_deleted(file_.truncate(static_cast<int64_t>(count * entry_size_))));
  in_file_ = deleted_ ? 0 : count;
  unsynced_ = true;
  return {};
}

Status IndexFile::write_behind() {
  MutexLock lock(mutex_);
  if (tail_.size() < kBlockBytes) return {};
  auto ok = flush_locked();
  return !ok && is_resource_exhausted(ok.error()) ? Status{} : ok;  // keep the entries buffered
}

Status IndexFile::write_through() {
  MutexLock lock(mutex_);
  if (tail_written_ == tail_.size()) return {};
  const Status written = write_tail();
  if (in_file_ == 0) file_.close();  // no lookup needs the file descriptor
  return !written && is_resource_exhausted(written.error()) ? Status{} : written;
}

Status IndexFile::write_tail() {
  KZ_ASSERT(tail_.size() % entry_size_ == 0);  // only whole entries reach the file
  if (deleted_ || tail_written_ == tail_.size()) return {};
  const auto end = static_cast<int64_t>(in_file_ * entry_size_ + tail_written_);
  const Status written = file_.append(Bytes(tail_).subspan(tail_written_), end);
  if (!written) return unless_deleted(written);
  tail_written_ = tail_.size();
  unsynced_ = true;
  return {};
}

Status IndexFile::flush(bool sync) {
  MutexLock lock(mutex_);
  KZ_RETURN_IF_ERROR(flush_locked());
  if (!sync || deleted_ || !std::exchange(unsynced_, false)) return {};
  lock.unlock();  // appends and lookups run on threads that other logs share
  const Status synced = unless_deleted(file_.sync());
  lock.lock();
  if (!synced) unsynced_ = true;
  return synced;
}

Status IndexFile::flush_locked() {
  KZ_RETURN_IF_ERROR(write_tail());
  if (deleted_) return {};
  in_file_ += tail_.size() / entry_size_;
  tail_.clear();
  tail_written_ = 0;
  return {};
}

void IndexFile::release_memory() {
  MutexLock lock(mutex_);
  if (!tail_.empty()) return;
  tail_.shrink_to_fit();
  file_.close();
}

void IndexFile::on_renamed(std::string path) {
  MutexLock lock(mutex_);
  file_.on_renamed(std::move(path));
}

Status IndexFile::rename(std::string to) {
  MutexLock lock(mutex_);
  return file_.rename(std::move(to));
}

}  // namespace kz::storage
