// Closes the file descriptors that a child process has inherited.
#pragma once
#include <fcntl.h>
#include <unistd.h>

namespace kz::cmd {

enum class CloseTime : bool { kNow, kAtExec };

// Closes the file descriptors from `first` on. Safe between fork() and exec().
inline void close_inherited_files(int first, CloseTime when) {
  if (::close_range(static_cast<unsigned>(first), ~0U, when == CloseTime::kAtExec ? CLOSE_RANGE_CLOEXEC : 0) == 0)
    return;
  // Linux before 5.11. The limit of open files can be a billion, but shells and service managers pass low numbers.
  constexpr int kScannedCount = 1024;
  for (int fd = first; fd < kScannedCount; ++fd) {
    static_cast<void>(when == CloseTime::kAtExec ? ::fcntl(fd, F_SETFD, FD_CLOEXEC) : ::close(fd));
  }
}

}  // namespace kz::cmd
