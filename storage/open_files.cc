#include "storage/open_files.h"

#include <algorithm>
#include <array>
#include <utility>

#include "storage/file_error.h"

namespace kz::storage {

namespace {
constexpr int64_t kFingerprintPosition = 17;  // of the CRC of a v2 batch
constexpr int64_t kFingerprintEnd = 21;
}  // namespace

CachedFile::~CachedFile() { fs_.open_files().closed(*this); }

std::shared_ptr<File> CachedFile::pin_if_open() {
  MutexLock lock(mutex_);
  recent_.store(true, std::memory_order_relaxed);
  if (!file_) {
    file_ = pinned_.lock();
    if (file_) fs_.open_files().opened(*this);
  }
  return file_;
}

Result<std::shared_ptr<File>> CachedFile::pin(DiskWait wait) {
  if (auto file = pin_if_open()) return file;
  if (wait == DiskWait::kNever) return fail(Errc::kWouldBlock, "open");
  MutexLock opening(path_mutex_);
  if (auto file = pin_if_open()) return file;
  KZ_TRY(const std::shared_ptr<File> file, fs_.open(current_path(), mode_));
  KZ_RETURN_IF_ERROR(check_end(*file));
  {
    MutexLock lock(mutex_);
    pinned_ = file;
  }
  return pin_if_open();
}

void CachedFile::expect_end(int64_t data_end, int64_t size) {
  MutexLock lock(mutex_);
  end_ = End{data_end, size};
  fingerprint_.reset();
}

Status CachedFile::check_end(File& file) {
  MutexLock lock(mutex_);
  const std::optional<End> end = end_;
  lock.unlock();
  if (!end) return {};
  KZ_TRY(const int64_t size, file.size());
  std::array<std::byte, 16> after_data{};  // covers the length of a batch, which is never 0
  if (size == end->file && end->data < size) KZ_RETURN_IF_ERROR(file.pread(after_data, end->data));
  if (size != end->file || after_data != decltype(after_data){}) return replaced(file.path(), Replaced::kFile);

  if (end->data < kFingerprintEnd) return {};
  Fingerprint found{};
  KZ_RETURN_IF_ERROR(file.pread(found, kFingerprintPosition));
  lock.lock();
  if (!fingerprint_) fingerprint_ = found;
  const bool same = *fingerprint_ == found;
  lock.unlock();
  if (!same) return replaced(file.path(), Replaced::kFile);
  return {};
}

void CachedFile::close() {
  MutexLock lock(mutex_);
  if (!std::exchange(file_, nullptr)) return;
  fs_.open_files().closed(*this);
}

void CachedFile::on_renamed(std::string path) {
  MutexLock lock(mutex_);
  path_ = std::move(path);
}

std::string CachedFile::current_path() const {
  MutexLock lock(mutex_);
  return path_;
}

Status CachedFile::rename(std::string to) {
  MutexLock no_open(path_mutex_);
  auto done = fs_.rename(current_path(), to);
  if (done || done.error().code == Errc::kNotFound) on_renamed(std::move(to));
  return done;
}

Result<size_t> CachedFile::pread(MutableBytes into, int64_t position) {
  KZ_TRY(const auto file, pin());
  return file->pread(into, position);
}

Result<size_t> CachedFile::read_at(MutableBytes into, int64_t position, DiskWait wait) {
  KZ_TRY(const auto file, pin(wait));
  return file->read_at(into, position, wait);
}

Status CachedFile::pwritev(std::span<const Bytes> pieces, int64_t position) {
  KZ_TRY(const auto file, pin());
  const Status written = file->pwritev(pieces, position);
  for (const Bytes piece : pieces) position += std::ssize(piece);
  MutexLock lock(mutex_);
  if (!written) end_.reset();  // it is unknown now
  fingerprint_.reset();
  if (end_) end_ = End{std::max(end_->data, position), std::max(end_->file, position)};
  return written;
}

Status CachedFile::append(Bytes bytes, int64_t end) {
  KZ_TRY(const auto file, pin());
  const Status written = file->pwrite(bytes, end);
  if (written) {
    MutexLock lock(mutex_);
    if (end_) end_ = End{end + std::ssize(bytes), std::max(end_->file, end + std::ssize(bytes))};
    if (end == 0 && std::ssize(bytes) >= kFingerprintEnd)
      std::copy(bytes.begin() + kFingerprintPosition, bytes.begin() + kFingerprintEnd, fingerprint_.emplace().begin());
    return {};
  }
  const Status undone = truncate(end);
  return undone ? written
                : failed_on(current_path(), {Errc::kIo, "removing a partial write from", undone.error().detail});
}

Status CachedFile::sync() {
  KZ_TRY(const auto file, pin());
  const Status synced = file->sync();
  return synced ? synced : fail(Errc::kIo, synced.error().what, synced.error().detail);  // never worth a retry
}

Status CachedFile::truncate(int64_t size) {
  KZ_TRY(const auto file, pin());
  const Status truncated = file->truncate(size);
  MutexLock lock(mutex_);
  if (!truncated) end_.reset();  // it is unknown now
  if (size < kFingerprintEnd) fingerprint_.reset();
  if (end_) end_ = End{std::min(end_->data, size), size};
  return truncated;
}

Result<int64_t> CachedFile::size() {
  KZ_TRY(const auto file, pin());
  return file->size();
}

size_t OpenFiles::count() const {
  MutexLock lock(mutex_);
  return open_.size();
}

void OpenFiles::opened(CachedFile& file) {
  MutexLock lock(mutex_);
  file.slot_ = open_.size();
  open_.push_back(&file);
  const size_t limit = limit_;
  if (open_.size() > limit) evict(open_.size() - limit);
}

void OpenFiles::closed(CachedFile& file) {
  MutexLock lock(mutex_);
  if (file.slot_ != SIZE_MAX) forget(file);
}

void OpenFiles::forget(CachedFile& file) {
  open_.back()->slot_ = file.slot_;
  open_[file.slot_] = open_.back();
  open_.pop_back();
  file.slot_ = SIZE_MAX;
}

size_t OpenFiles::close_idle(size_t count) {
  MutexLock lock(mutex_);
  return evict(count);
}

// Makes at most two passes, because the first one clears the reference bits. A file whose mutex is locked is in use,
// and is skipped.
size_t OpenFiles::evict(size_t count) {
  size_t evicted = 0;
  for (size_t steps = 2 * open_.size(); steps > 0 && evicted < count && !open_.empty(); --steps) {
    if (hand_ >= open_.size()) hand_ = 0;
    CachedFile& file = *open_[hand_];
    if (file.recent_.exchange(false, std::memory_order_relaxed) || !file.mutex_.try_lock()) {
      ++hand_;
      continue;
    }
    MutexLock lock(file.mutex_, std::adopt_lock);
    forget(file);  // moves the last file into this slot, so hand_ stays
    file.file_.reset();
    ++evicted;
  }
  return evicted;
}

}  // namespace kz::storage
