#include "cmd/deploy/system/files.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <openssl/evp.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include "core/base/check.h"
#include "core/base/result.h"
#include "core/text/text.h"
#include "storage/fs.h"

namespace kz::deploy {
namespace {

// The name is fixed, so that the next attempt removes what a crash has left.
std::string temporary_path_of(const std::string& path) { return path + ".tmp"; }

Fallible<void> sync_parent_of(const std::string& path) {
  const std::string parent = storage::parent_directory(path);
  const FileDescriptor directory(::open(parent.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (directory && ::fsync(directory.get()) != 0 && errno != EINVAL) return file_failure("sync", parent, errno);
  return {};
}

// Sets the permissions explicitly, because the umask must not apply.
bool apply_file_mode(int fd, const FileMode& mode) {
  return (!mode.group || ::fchown(fd, static_cast<uid_t>(-1), *mode.group) == 0) && ::fchmod(fd, mode.permissions) == 0;
}

}  // namespace

std::unexpected<Failure> file_failure(std::string_view action, const std::string& path, int error_number) {
  const char* remedy = "";
  if (error_number == ENOSPC || error_number == EDQUOT) {
    remedy = "free disk space on this host, and run the command again";
  } else if ((error_number == EACCES || error_number == EPERM) && ::getuid() != 0) {
    remedy = "log in as root or set `sudo = true` in [ssh], or choose a directory that this user can write to";
  }
  return failure(fmt::format("cannot {} {}: {}", action, path, std::strerror(error_number)), remedy);
}

std::optional<std::string> read_text(const std::string& path, size_t bytes_max) {
  // O_NONBLOCK keeps a named pipe from blocking the call.
  const FileDescriptor file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC));
  struct stat info{};
  if (!file || ::fstat(file.get(), &info) != 0 || !S_ISREG(info.st_mode)) return std::nullopt;
  std::string text;
  text.reserve(std::min(static_cast<size_t>(info.st_size), bytes_max));
  std::array<char, 65536> buffer;
  while (text.size() <= bytes_max) {
    const ssize_t count = ::read(file.get(), buffer.data(), buffer.size());
    if (count == 0) return text;
    if (count > 0) {
      text.append(buffer.data(), static_cast<size_t>(count));
    } else if (errno != EINTR) {
      break;
    }
  }
  return std::nullopt;
}

std::string read_link(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::read_symlink(path, ignored);
}

bool path_exists(const std::string& path) {
  struct stat info{};
  return ::lstat(path.c_str(), &info) == 0;
}

std::vector<std::string> list_directory(const std::string& path) {
  std::vector<std::string> names = storage::posix_fs().list(path).value_or(std::vector<std::string>());
  std::ranges::sort(names);
  return names;
}

Fallible<bool> write_text(const std::string& path, std::string_view contents, FileMode mode) {
  if (struct stat info{}; ::lstat(path.c_str(), &info) == 0) {
    const bool has_mode = (info.st_mode & 07777) == mode.permissions && info.st_gid == mode.group.value_or(info.st_gid);
    if ((has_mode || S_ISLNK(info.st_mode)) && read_text(path, contents.size()) == contents) return false;
    // The rename would replace a device, or a link such as /dev/stdout, instead of writing to it.
    if (!S_ISREG(info.st_mode))
      return failure(fmt::format("cannot write {}: it is not a regular file", path), "move it away");
  }

  const std::string temporary = temporary_path_of(path);
  ::unlink(temporary.c_str());
  const FileDescriptor file(::open(temporary.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!file) return file_failure("create", path, errno);
  const auto abandon = [&](std::string_view action) {
    const int error = errno;
    ::unlink(temporary.c_str());
    return file_failure(action, path, error);
  };
  if (!apply_file_mode(file.get(), mode)) return abandon("set the permissions of");
  while (!contents.empty()) {
    const ssize_t count = ::write(file.get(), contents.data(), contents.size());
    if (count < 0 && errno != EINTR) return abandon("write");
    if (count > 0) contents.remove_prefix(static_cast<size_t>(count));
  }
  if (::fsync(file.get()) != 0 || ::rename(temporary.c_str(), path.c_str()) != 0) return abandon("write");
  KZ_RETURN_IF_ERROR(sync_parent_of(path));
  return true;
}

Fallible<bool> replace_link(const std::string& path, const std::string& target) {
  if (read_link(path) == target) return false;
  if (target.empty()) {
    if (::unlink(path.c_str()) != 0) return file_failure("remove", path, errno);
  } else {
    const std::string temporary = temporary_path_of(path);
    ::unlink(temporary.c_str());
    if (::symlink(target.c_str(), temporary.c_str()) != 0 || ::rename(temporary.c_str(), path.c_str()) != 0) {
      return file_failure("create the link", path, errno);
    }
  }
  KZ_RETURN_IF_ERROR(sync_parent_of(path));
  return true;
}

Fallible<bool> make_directory(const std::string& path, FileMode mode) {
  std::error_code ignored;
  if (std::filesystem::is_directory(path, ignored)) return false;
  if (const std::string parent = storage::parent_directory(path); parent != path)
    KZ_RETURN_IF_ERROR(make_directory(parent));
  if (::mkdir(path.c_str(), mode.permissions) != 0) {
    const int error = errno;
    if (std::filesystem::is_directory(path, ignored)) return false;  // created by another host on this machine
    return file_failure("create the directory", path, error);
  }
  const FileDescriptor directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  if (!directory || !apply_file_mode(directory.get(), mode)) return file_failure("set the permissions of", path, errno);
  KZ_RETURN_IF_ERROR(sync_parent_of(path));
  return true;
}

Fallible<bool> remove_path(const std::string& path) {
  std::error_code error;
  const auto count = std::filesystem::remove_all(path, error);
  if (error) return file_failure("remove", path, error.value());
  return count > 0;
}

std::string sha256_hex(std::string_view bytes) {
  std::array<unsigned char, 32> digest{};
  const int hashed = EVP_Digest(bytes.data(), bytes.size(), digest.data(), nullptr, EVP_sha256(), nullptr);
  KZ_ASSERT(hashed == 1);
  return hex_text(std::string_view(reinterpret_cast<const char*>(digest.data()), digest.size()));
}

}  // namespace kz::deploy
