// Implements FileSystem with POSIX system calls. Each errno is mapped to an Errc and kept as the error's detail.
#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <climits>
#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <utility>

#include "core/base/assert_may_block.h"
#include "core/base/backoff.h"
#include "core/base/check.h"
#include "core/base/log.h"
#include "core/base/untrusted_files.h"
#include "storage/file_descriptor_reserve.h"
#include "storage/file_error.h"
#include "storage/locked_directories.h"
#include "storage/open_files.h"
#include "storage/page_cache.h"

namespace kz::storage {
namespace {

Errc code_of(int error) {
  switch (error) {
    case ENOENT:
    case ENOTDIR:
      return Errc::kNotFound;
    case EEXIST:
    case ENOTEMPTY:
      return Errc::kExists;
    case EACCES:
    case EPERM:
    case EROFS:
      return Errc::kPermission;
    case ENOSPC:
    case EDQUOT:
      return Errc::kDiskFull;
    case EMFILE:
    case ENFILE:
      return Errc::kTooManyOpenFiles;  // process or system limit, not a disk failure
    case EINVAL:
    case ENAMETOOLONG:
      return Errc::kInvalidArgument;
    case EISDIR:
      return Errc::kIsDirectory;
    case EFBIG:
      return Errc::kTooLarge;
    default:
      return Errc::kIo;
  }
}

[[nodiscard]] std::unexpected<Error> fail_errno(const char* what, const std::string& path) {
  const int error = errno;
  return failed_on(path, {code_of(error), what, error});
}

// Owns a file descriptor (-1 for none) and closes it on destruction.
class Descriptor {
 public:
  explicit Descriptor(int fd) : fd_(fd) {}
  Descriptor(Descriptor&& o) noexcept : fd_(std::exchange(o.fd_, -1)) {}
  Descriptor& operator=(Descriptor&&) = delete;
  ~Descriptor() {
    if (fd_ >= 0) file_descriptor_reserve().close(fd_);
  }
  int get() const { return fd_; }

 private:
  int fd_;
};

class PosixFile final : public File {
 public:
  PosixFile(Descriptor fd, std::string path) : fd_(std::move(fd)), path_(std::move(path)) {}

  Result<size_t> pread(MutableBytes into, int64_t position) override {
    assert_may_block(path_);
    size_t done = 0;
    while (done < into.size()) {
      ssize_t n = ::pread(fd_.get(), into.data() + done, into.size() - done, position + static_cast<int64_t>(done));
      if (n < 0 && errno == ESPIPE) n = ::read(fd_.get(), into.data() + done, into.size() - done);  // see read_file()
      if (n < 0) {
        if (errno == EINTR) continue;
        return fail_errno("pread", path_);
      }
      if (n == 0) break;
      done += static_cast<size_t>(n);
    }
    return done;
  }

  bool is_cached(int64_t position, int64_t size) override {
    return recent_writes_.contains(position) || in_page_cache(fd_.get(), position, size);
  }

  Status pwritev(std::span<const Bytes> pieces, int64_t position) override {
    assert_may_block(path_);
    recent_writes_.on_write(position);
    std::array<iovec, 64> vectors;
    size_t piece = 0;
    size_t skip = 0;  // bytes of the current piece already written
    while (true) {
      size_t count = 0;
      for (size_t i = piece; i < pieces.size() && count < vectors.size(); ++i) {
        const size_t from = i == piece ? skip : 0;
        if (from == pieces[i].size()) {
          if (i == piece) ++piece, skip = 0;
          continue;
        }
        vectors[count++] = {const_cast<std::byte*>(pieces[i].data() + from), pieces[i].size() - from};
      }
      if (count == 0) return {};
      const ssize_t n = ::pwritev(fd_.get(), vectors.data(), static_cast<int>(count), position);
      if (n < 0) {
        if (errno == EINTR) continue;
        return fail_errno("pwritev", path_);
      }
      position += n;
      for (auto left = static_cast<size_t>(n); left > 0;) {
        const size_t here = std::min(left, pieces[piece].size() - skip);
        skip += here;
        left -= here;
        if (skip == pieces[piece].size()) ++piece, skip = 0;
      }
    }
  }

  Status sync() override {
    assert_may_block(path_);
    while (::fdatasync(fd_.get()) != 0) {
      if (errno != EINTR) return failed_on(path_, {Errc::kIo, "fdatasync", errno});
    }
    return {};
  }

  Status truncate(int64_t size) override {
    assert_may_block(path_);
    while (::ftruncate(fd_.get(), size) != 0) {
      if (errno != EINTR) return fail_errno("ftruncate", path_);
    }
    return {};
  }

  Result<int64_t> size() override {
    struct stat st{};
    if (::fstat(fd_.get(), &st) != 0) return fail_errno("fstat", path_);
    return st.st_size;
  }

  int fd() const override { return fd_.get(); }
  const std::string& path() const override { return path_; }

 private:
  Descriptor fd_;
  std::string path_;
  RecentWrites recent_writes_;
};

// Sets an fcntl lock on the whole file. Unlike a classic one, an open file description lock is not released when this
// process closes another file descriptor of the file. A kernel that lacks them gets the classic kind.
bool set_fcntl_lock(int fd, short type) {
  struct flock whole{};
  whole.l_type = type;
  return ::fcntl(fd, F_OFD_SETLK, &whole) == 0 || (errno == EINVAL && ::fcntl(fd, F_SETLK, &whole) == 0);
}

// Takes both locks or neither. Java sees only the fcntl lock. That one alone would not exclude another kz: it is shared
// if the file is read-only, and the classic kind is lost when the file is read. Sets errno on failure.
bool try_both_locks(int fd, short fcntl_type) {
  if (!set_fcntl_lock(fd, fcntl_type)) return false;
  if (::flock(fd, LOCK_EX | LOCK_NB) == 0) return true;
  // On a file system that has only one kind, such as SMB, the obstacle was our own lock, and either one is enough.
  set_fcntl_lock(fd, F_UNLCK);
  if (::flock(fd, LOCK_EX | LOCK_NB) != 0) return false;
  set_fcntl_lock(fd, fcntl_type);
  return true;
}

bool has_path(int fd, const std::string& path) {
  assert_may_block(path);
  struct stat opened{}, named{};
  return ::fstat(fd, &opened) == 0 && ::stat(path.c_str(), &named) == 0 && opened.st_dev == named.st_dev &&
         opened.st_ino == named.st_ino;
}

class PosixLock final : public FileLock {
 public:
  PosixLock(Descriptor fd, LockedDirectories::Registration directory)
      : fd_(std::move(fd)), directory_(std::move(directory)) {}

  std::string identity() const override {
    std::string boot_id;
    std::ifstream("/proc/sys/kernel/random/boot_id") >> boot_id;
    struct stat st{};
    if (boot_id.empty() || ::fstat(fd_.get(), &st) != 0) return {};
    // Includes the change time, because a restored copy may reuse the inode number of the deleted file.
    return fmt::format("{}/{}/{}/{}.{}", boot_id, st.st_dev, st.st_ino, st.st_ctim.tv_sec, st.st_ctim.tv_nsec);
  }

 private:
  Descriptor fd_;
  LockedDirectories::Registration directory_;
};

class PosixFs final : public FileSystem {
 public:
  Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override {
    KZ_RETURN_IF_ERROR(locked_directories_.check(path));
    int flags = O_CLOEXEC | (UntrustedFiles::in_effect() ? O_NONBLOCK | O_NOCTTY : 0);
    switch (mode) {
      case OpenMode::kRead:
        flags |= O_RDONLY;
        break;
      case OpenMode::kReadWrite:
        flags |= O_RDWR;
        break;
      case OpenMode::kCreate:
        flags |= O_RDWR | O_CREAT;
        break;
      case OpenMode::kCreateNew:
      case OpenMode::kCreatePrivate:
        flags |= O_RDWR | O_CREAT | O_EXCL;
        break;
      case OpenMode::kTruncate:
        flags |= O_RDWR | O_CREAT | O_TRUNC;
        break;
    }
    Descriptor fd(retry_open(path, flags, mode == OpenMode::kCreatePrivate ? 0600 : 0666));
    if (fd.get() < 0) return fail_errno("open", path);
    if (struct stat info{};
        UntrustedFiles::in_effect() && path != "/dev/null" && (::fstat(fd.get(), &info) != 0 || !S_ISREG(info.st_mode)))
      return fail(Errc::kIo, "open", EMEDIUMTYPE);
    return std::make_unique<PosixFile>(std::move(fd), path);
  }

  Status rename(const std::string& from, const std::string& to) override {
    assert_may_block(from);
    KZ_RETURN_IF_ERROR(locked_directories_.check(from));
    if (::rename(from.c_str(), to.c_str()) != 0) return fail_errno("rename", from);
    return {};
  }

  Status link_or_copy(const std::string& from, const std::string& to) override {
    assert_may_block(from);
    KZ_RETURN_IF_ERROR(locked_directories_.check(from));
    if (::link(from.c_str(), to.c_str()) != 0) return copy_file(from, to);
    KZ_TRY(auto file, open(to, OpenMode::kReadWrite));
    return file->sync();
  }

  Status remove(const std::string& path) override {
    assert_may_block(path);
    KZ_RETURN_IF_ERROR(locked_directories_.check(path));
    if (::remove(path.c_str()) != 0) return fail_errno("remove", path);
    return {};
  }

  Status remove_tree(const std::string& path) override {
    assert_may_block(path);
    KZ_RETURN_IF_ERROR(locked_directories_.check(path));
    struct stat st{};
    if (::lstat(path.c_str(), &st) != 0) return fail_errno("lstat", path);
    if (S_ISDIR(st.st_mode)) {
      KZ_TRY(const auto names, list(path));
      for (const auto& name : names) KZ_RETURN_IF_ERROR(remove_tree(path + "/" + name));
    }
    return remove(path);
  }

  // A new directory is closed to other users, whatever the umask. New parents are not, because they hold no data, and
  // the directory may be handed to another user who must reach it.
  Status create_directories(const std::string& path) override {
    constexpr mode_t kClosed = 0770;
    KZ_RETURN_IF_ERROR(locked_directories_.check(path));
    const size_t last_name = path.find_last_not_of('/');
    for (size_t slash = path.find('/', 1); slash != std::string::npos; slash = path.find('/', slash + 1)) {
      KZ_RETURN_IF_ERROR(make_directory(path.substr(0, slash), slash >= last_name ? kClosed : 0777));
    }
    return make_directory(path, kClosed);
  }

  Status sync_directory(const std::string& path) override {
    KZ_RETURN_IF_ERROR(locked_directories_.check(path));
    const Descriptor fd(retry_open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (fd.get() < 0) return fail_errno("open directory", path);
    while (::fsync(fd.get()) != 0) {
      if (errno != EINTR) return failed_on(path, {Errc::kIo, "fsync directory", errno});
    }
    return {};
  }

  Status sync_file_system(const std::string& path) override {
    KZ_RETURN_IF_ERROR(locked_directories_.check(path));
    const Descriptor fd(retry_open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (fd.get() < 0) return fail_errno("open directory", path);
    return ::syncfs(fd.get()) == 0 ? Status{} : failed_on(path, {Errc::kIo, "syncfs", errno});
  }

  Result<FileInfo> stat(const std::string& path) override {
    assert_may_block(path);
    KZ_RETURN_IF_ERROR(locked_directories_.check(path));
    struct stat st{};
    if (::stat(path.c_str(), &st) != 0) return fail_errno("stat", path);
    return FileInfo{st.st_size, st.st_mtim.tv_sec * 1000 + st.st_mtim.tv_nsec / 1'000'000, S_ISDIR(st.st_mode)};
  }

  Status set_modified(const std::string& path, int64_t mtime_ms) override {
    assert_may_block(path);
    KZ_RETURN_IF_ERROR(locked_directories_.check(path));
    const timespec modified{mtime_ms / 1000, mtime_ms % 1000 * 1'000'000};
    const std::array<timespec, 2> times{timespec{0, UTIME_OMIT}, modified};
    if (::utimensat(AT_FDCWD, path.c_str(), times.data(), 0) != 0) return fail_errno("utimensat", path);
    return {};
  }

  Result<std::vector<std::string>> list(const std::string& directory) override {
    KZ_RETURN_IF_ERROR(locked_directories_.check(directory));
    // Avoids opendir(), whose file descriptor would bypass the reserve.
    const Descriptor fd(retry_open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (fd.get() < 0) return fail_errno("opendir", directory);
    std::vector<std::string> names;
    std::array<char, 16384> entries;
    for (;;) {
      const ssize_t size = ::getdents64(fd.get(), entries.data(), entries.size());
      if (size < 0) return fail_errno("readdir", directory);
      if (size == 0) return names;
      decltype(dirent64::d_reclen) length = 0;
      for (const char* entry = entries.data(); entry < entries.data() + size; entry += length) {
        std::memcpy(&length, entry + offsetof(dirent64, d_reclen), sizeof length);
        const std::string_view name = entry + offsetof(dirent64, d_name);
        if (name != "." && name != "..") names.emplace_back(name);
      }
    }
  }

  Result<std::unique_ptr<FileLock>> lock(const std::string& path) override {
    std::call_once(budget_once_, [this] { set_file_descriptor_budget(); });
    assert_may_block(path);
    // A start as root leaves a lock file that others can only read. Its shared fcntl lock still excludes Java's.
    const bool read_only = ::faccessat(AT_FDCWD, path.c_str(), W_OK, AT_EACCESS) != 0 && errno == EACCES;

    // A killed process keeps its locks until the kernel has closed all of its files, possibly thousands. Retry for one
    // second so that an immediate restart succeeds.
    for (int tries_left = 100; tries_left > 0; --tries_left, ::usleep(10'000)) {
      Descriptor fd(retry_open(path, (read_only ? O_RDONLY : O_RDWR | O_CREAT) | O_CLOEXEC));
      if (fd.get() < 0) return fail_errno("open lock file", path);
      auto directory = locked_directories_.add(parent_directory(path));
      if (!try_both_locks(fd.get(), read_only ? F_RDLCK : F_WRLCK)) {
        if (errno == EINTR || errno == EWOULDBLOCK || errno == EACCES) continue;
        return fail_errno("lock", path);
      }
      // Apache's broker deletes the file when it stops, and nobody else could see a lock on that one.
      if (has_path(fd.get(), path)) return std::make_unique<PosixLock>(std::move(fd), std::move(directory));
    }
    return fail(Errc::kLocked, "lock file", EWOULDBLOCK);
  }

  Result<std::pair<int64_t, int64_t>> space(const std::string& path) override {
    assert_may_block(path);
    KZ_RETURN_IF_ERROR(locked_directories_.check(path));
    struct statvfs st{};
    if (::statvfs(path.c_str(), &st) != 0) return fail_errno("statvfs", path);
    const auto unit = static_cast<int64_t>(st.f_frsize);
    return std::pair{static_cast<int64_t>(st.f_blocks) * unit, static_cast<int64_t>(st.f_bavail) * unit};
  }

 private:
  static constexpr size_t kEvictionBatch = 8;  // idle files closed per retry
  std::atomic<bool> warned_{false};
  std::atomic<std::chrono::steady_clock::time_point> no_waits_until_{};
  std::once_flag budget_once_;
  LockedDirectories locked_directories_;  // every operation on a path checks it first

  // Called on the first lock(), because only servers lock directories. Gives half of the file descriptor limit to the
  // open file cache, and reserves a few more for files that are opened after sockets have taken the rest.
  void set_file_descriptor_budget() {
    rlimit limit{};
    if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
    const size_t all = limit.rlim_cur;
    open_files().set_limit(all / 2);
    file_descriptor_reserve().fill(std::min<size_t>(32, all / 16));
  }

  // Opens a file and handles running out of file descriptors: first closes idle files, then uses the reserve, then
  // backs off for up to 127 ms in total. If that fails, calls do not wait for the next second, because one request may
  // open thousands of files on a thread that also serves other clients.
  int retry_open(const std::string& path, int flags, mode_t permissions = 0666) {
    assert_may_block(path);
    constexpr ExponentialBackoff kBackoff{.initial = ms(1), .max = ms(64)};
    constexpr int kWaitsMax = 7;
    for (int waits = 0;;) {
      const int fd = ::open(path.c_str(), flags, permissions);
      if (fd >= 0 || (errno != EINTR && errno != EMFILE && errno != ENFILE)) return fd;
      if (errno == EINTR) continue;
      const int error = errno;
      if (!warned_.exchange(true))
        log::Logger("kafka.utils.CoreUtils")
            .warn("{}: closing idle files. Raise the open file limit (ulimit -n) to avoid this.", std::strerror(error));
      if (open_files().close_idle(kEvictionBatch) > 0 || file_descriptor_reserve().release_one()) continue;
      const auto now = std::chrono::steady_clock::now();
      if (waits >= kWaitsMax) no_waits_until_ = now + std::chrono::seconds(1);
      if (now < no_waits_until_.load()) {
        errno = error;
        return -1;
      }
      ::usleep(static_cast<useconds_t>(kBackoff.delay(waits++) / std::chrono::microseconds(1)));
    }
  }

  static Status make_directory(const std::string& path, mode_t permissions) {
    assert_may_block(path);
    if (::mkdir(path.c_str(), permissions) == 0 || errno == EEXIST) {
      struct stat st{};
      if (::stat(path.c_str(), &st) == 0 && !S_ISDIR(st.st_mode))
        return failed_on(path, {Errc::kExists, "mkdir", ENOTDIR});
      return {};
    }
    return fail_errno("mkdir", path);
  }
};

}  // namespace

FileSystem& posix_fs() {
  static PosixFs fs;
  return fs;
}

}  // namespace kz::storage
