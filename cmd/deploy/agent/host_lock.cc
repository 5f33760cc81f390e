#include "cmd/deploy/agent/host_lock.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <thread>
#include <utility>

#include "cmd/deploy/system/files.h"
#include "core/base/result.h"
#include "core/text/text.h"

namespace kz::deploy {
namespace {

constexpr off_t kConnectedByte = 0;
constexpr off_t kWorkingByte = 1;

std::string host_lock_path(const HostSpec& host) { return host.install_dir + "/lock"; }

struct flock one_byte(short type, off_t position) {
  struct flock range{};
  range.l_type = type;
  range.l_whence = SEEK_SET;
  range.l_start = position;
  range.l_len = 1;
  return range;
}

// Returns 0, EAGAIN after the timeout, or another errno value.
int lock_byte(int fd, off_t position, std::chrono::seconds timeout) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  struct flock range = one_byte(F_WRLCK, position);
  while (::fcntl(fd, F_OFD_SETLK, &range) != 0) {
    const int error = errno;
    if (error != EAGAIN || std::chrono::steady_clock::now() >= deadline) return error;
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  return 0;
}

std::string recorded_owner(const std::string& path) {
  const std::string owner(trim(read_text(path).value_or("")));
  return owner.empty() ? "another operator" : owner;
}

}  // namespace

Fallible<void> HostLock::acquire(const HostSpec& host, const std::string& owner) {
  const std::lock_guard guard(mutex_);
  const std::string path = host_lock_path(host);
  while (!file_) {
    KZ_RETURN_IF_ERROR(make_directory(host.install_dir));
    FileDescriptor file(::open(path.c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
    if (!file) return file_failure("create", path, errno);
    int error = lock_byte(file.get(), kConnectedByte, std::chrono::seconds(1));
    if (error == 0) error = lock_byte(file.get(), kWorkingByte, std::chrono::seconds(60));
    if (error == EAGAIN) {
      return failure("locked by " + recorded_owner(path),
                     "wait until that run has ended. The lock of a lost connection expires after 30 seconds",
                     Errc::kLocked);
    }
    if (error != 0) return file_failure("lock", path, error);
    // The previous owner may have uninstalled the host, including this file.
    if (struct stat info{}; ::fstat(file.get(), &info) != 0 || info.st_nlink > 0) file_ = std::move(file);
  }
  // The name is only for display, so a full disk must not prevent the lock.
  if (const std::string line = owner + "\n"; read_text(path) != line) {
    (void)!::pwrite(file_.get(), line.data(), line.size(), 0);
    (void)!::ftruncate(file_.get(), static_cast<off_t>(line.size()));
  }
  return {};
}

void HostLock::mark_disconnected() {
  const std::lock_guard guard(mutex_);
  struct flock range = one_byte(F_UNLCK, kConnectedByte);
  if (file_) ::fcntl(file_.get(), F_OFD_SETLK, &range);
}

std::string lock_owner_of(const HostSpec& host) {
  const std::string path = host_lock_path(host);
  const FileDescriptor file(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  struct flock range = one_byte(F_WRLCK, kConnectedByte);
  const bool held = file && ::fcntl(file.get(), F_OFD_GETLK, &range) == 0 && range.l_type != F_UNLCK;
  return held ? recorded_owner(path) : "";
}

}  // namespace kz::deploy
