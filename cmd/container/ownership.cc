#include "cmd/container/ownership.h"

#include <fmt/format.h>
#include <grp.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

#include "cmd/environment/system_properties.h"
#include "core/base/result.h"
#include "storage/kafka/meta_properties.h"
#include "storage/kafka/names.h"

namespace kz::cmd::container {
namespace {

using Claimed = std::expected<void, std::string>;
using Visit = Claimed (*)(const std::string& path, const std::string& directory);

// Whether a server writes to this entry of a data directory. A volume may also hold the files of other programs.
bool is_server_entry(const std::string& name) {
  return name == "version-2" || name == storage::kLockName || name == storage::kMetadataStoreName ||
         name.starts_with(storage::kMetaPropertiesName) || name == storage::kCleanShutdownName ||
         name.starts_with(".kz") || name.contains("-checkpoint") || storage::parse_partition_directory(name) ||
         storage::parse_future_directory(name) || name.ends_with(storage::kDeleteDirectorySuffix);
}

// A user with write access to a volume can create a symbolic link to any directory of the container.
bool has_symbolic_link(const std::string& directory) {
  std::error_code ignored;
  std::filesystem::path path;
  for (const std::filesystem::path& name : std::filesystem::path(directory)) {
    if (std::filesystem::is_symlink(path /= name, ignored)) return true;
  }
  return false;
}

// Visits the directory and the servers' files in it, down to `depth_max` levels. Does not follow symbolic links in it.
Claimed visit_tree(const std::string& directory, int depth_max, Visit visit) {
  KZ_RETURN_IF_ERROR(visit(directory, directory));
  std::error_code error;
  using Iterator = std::filesystem::recursive_directory_iterator;
  for (Iterator it(directory, error); !error && it != Iterator(); it.increment(error)) {
    const bool is_foreign = (it.depth() == 0 && !is_server_entry(it->path().filename())) || it->is_symlink(error);
    if (is_foreign || it.depth() + 1 >= depth_max) it.disable_recursion_pending();
    if (!is_foreign) KZ_RETURN_IF_ERROR(visit(it->path(), directory));
  }
  return {};
}

std::unexpected<std::string> cannot_hand_over(const std::string& what) {
  return std::unexpected(fmt::format("Cannot {}: {}. Run the container as the volume's owner, or set KZ_KEEP_ROOT=true",
                                     what, std::strerror(errno)));
}

Claimed hand_over(const std::string& path, const std::string&) {
  struct stat status{};
  if (::lstat(path.c_str(), &status) != 0 || status.st_uid == kImageUser) return {};
  if (::lchown(path.c_str(), kImageUser, static_cast<gid_t>(-1)) == 0) return {};
  return cannot_hand_over(fmt::format("give {} to user {}", path, kImageUser));
}

Claimed check_writable(const std::string& path, const std::string& directory) {
  std::filesystem::path existing = path;
  while (::access(existing.c_str(), F_OK) != 0 && existing.has_relative_path()) existing = existing.parent_path();
  if (::access(existing.c_str(), R_OK | W_OK) == 0 && existing == path) return {};
  if (errno == EROFS) return std::unexpected(path + " is on a read-only file system. Mount a writable volume there");
  struct stat status{};
  ::stat(existing.c_str(), &status);
  if (has_symbolic_link(directory)) {
    return std::unexpected(
        fmt::format("{} is not writable for user {}, and kz changes no owner behind a symbolic link. Configure the "
                    "link's target as "
                    "the data directory, or give it to that user",
                    path, ::geteuid()));
  }
  const std::string target = path == directory && existing.has_relative_path() ? existing.string() : directory;
  return std::unexpected(fmt::format(
      "{0} is not writable for user {1}: {2} belongs to user {3}. Run `chown -R {1}:{4} {5}` on the volume, or start "
      "the container once as root (user: root)",
      path, ::geteuid(), existing.string(), status.st_uid, ::getegid(), target));
}

}  // namespace

std::expected<void, std::string> claim_directories(const std::vector<std::string>& directories,
                                                   const std::vector<std::string>& files) {
  std::error_code ignored;  // check_writable() reports it
  for (const std::string& directory : directories) std::filesystem::create_directories(directory, ignored);
  if (::geteuid() == 0 && process_variable("KZ_KEEP_ROOT") != "true") {
    for (const std::string& directory : directories) {
      if (!has_symbolic_link(directory)) KZ_RETURN_IF_ERROR(visit_tree(directory, INT32_MAX, hand_over));
    }
    for (const std::string& file : files) KZ_RETURN_IF_ERROR(hand_over(file, ""));
    // Group 0 stays, as for the image's user.
    if (::setgroups(0, nullptr) != 0 && errno != EPERM) return cannot_hand_over("leave root's groups");
    if (::setuid(kImageUser) != 0) return cannot_hand_over(fmt::format("become user {}", kImageUser));
  }
  // The top level shows a volume of another user, without a system call for each segment.
  for (const std::string& directory : directories) KZ_RETURN_IF_ERROR(visit_tree(directory, 1, check_writable));
  return {};
}

}  // namespace kz::cmd::container
