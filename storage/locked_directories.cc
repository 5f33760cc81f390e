#include "storage/locked_directories.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>

#include "core/base/assert_may_block.h"
#include "core/base/file_descriptor.h"
#include "storage/file_error.h"

namespace kz::storage {

LockedDirectories::Registration LockedDirectories::add(const std::string& directory) {
  assert_may_block(directory);
  struct stat found{};
  if (::stat(directory.c_str(), &found) != 0) return nullptr;
  auto added = std::make_shared<const Directory>(Directory{directory, found.st_dev, found.st_ino});
  MutexLock lock(mutex_);
  std::erase_if(directories_, [](const auto& known) { return known.expired(); });
  directories_.push_back(added);
  return added;
}

Status LockedDirectories::check(const std::string& path) const {
  std::vector<Registration> enclosing;  // an embedded ZooKeeper has its directory inside a log directory
  MutexLock lock(mutex_);
  for (const auto& known : directories_) {
    Registration directory = known.lock();
    if (!directory || !path.starts_with(directory->path)) continue;
    if (path.size() == directory->path.size() || path[directory->path.size()] == '/')
      enclosing.push_back(std::move(directory));
  }
  lock.unlock();

  assert_may_block(path);
  for (const Registration& directory : enclosing) {
    struct stat found{};
    const bool differs = ::stat(directory->path.c_str(), &found) == 0
                             ? found.st_dev != directory->device || found.st_ino != directory->inode
                             : errno == ENOENT || errno == ENOTDIR;  // the operation itself meets any other error
    if (differs) return replaced(directory->path, Replaced::kDirectory);
  }
  return {};
}

bool is_locked(const std::string& file) {
  assert_may_block(file);
  const FileDescriptor fd(::open(file.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  if (!fd) return false;
  struct flock whole{};
  whole.l_type = F_WRLCK;
  return ::fcntl(fd.get(), F_GETLK, &whole) == 0 && whole.l_type != F_UNLCK;
}

}  // namespace kz::storage
