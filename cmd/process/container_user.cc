#include "cmd/process/container_user.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>

#include "core/base/result.h"
#include "core/text/escape.h"
#include "storage/fs.h"
#include "storage/kafka/kept_set_aside.h"
#include "storage/kafka/meta_properties.h"
#include "storage/kafka/names.h"

namespace kz::cmd {
namespace {

bool has_dropped_root() { return std::getenv(kDroppedRootVariable) != nullptr; }

Fallible<void> check_writable(const std::string& path, const std::string& directory) {
  std::filesystem::path existing = path;
  while (::access(existing.c_str(), F_OK) != 0 && existing.has_relative_path()) existing = existing.parent_path();
  const bool writable = ::access(existing.c_str(), R_OK | W_OK) == 0;
  if (writable && existing == path) return {};
  if (!writable && errno == EROFS)
    return failure(path + " is on a read-only file system. Mount a writable volume there");
  if (has_dropped_root()) {
    return failure(fmt::format(
        "{} is not writable for user {}, and kz does not take it over. Mount an empty directory and name it in "
        "KAFKA_LOG_DIRS or ZOO_DATA_DIR, without a symbolic link. Or give this one to that user",
        path, ::geteuid()));
  }
  struct stat status{};
  ::stat(existing.c_str(), &status);
  const std::string target = path == directory && existing.has_relative_path() ? existing.string() : directory;
  return failure(
      fmt::format("{0} is not writable for user {1}: {2} belongs to user {3}. Run the container as that user, or run "
                  "`chown -R {1}:{4} {5}` on the volume",
                  path, ::geteuid(), existing.string(), status.st_uid, ::getegid(), shell_quote_for_display(target)));
}

// The top level shows a volume of another user, without a system call for each segment.
Fallible<void> prepare_data_directory(const std::string& directory) {
  std::error_code ignored;
  (void)storage::posix_fs().create_directories(directory);  // check_writable() reports a failure
  KZ_RETURN_IF_ERROR(check_writable(directory, directory));
  const auto names = storage::posix_fs().list(directory).value_or(std::vector<std::string>());
  const bool of_broker = std::ranges::count(names, storage::kMetaPropertiesName) != 0;
  for (const std::string& name : names) {
    const std::string path = directory + "/" + name;
    // A crash leaves the private session file, which root may not hand over. The broker replaces it.
    if (name.starts_with(".kz_")) continue;
    if (is_server_entry(name, of_broker) && !std::filesystem::is_symlink(path, ignored))
      KZ_RETURN_IF_ERROR(check_writable(path, directory));
  }
  return {};
}

}  // namespace

bool is_server_entry(const std::string& name, bool of_broker) {
  const bool is_partition = storage::parse_partition_directory(name) || storage::parse_future_directory(name) ||
                            storage::parse_kept_directory(name) || name.ends_with(storage::kDeleteDirectorySuffix);
  return name == "version-2" || name == "zookeeper_server.pid" || name == storage::kLockName ||
         name == storage::kMetadataStoreName || name.starts_with(storage::kMetaPropertiesName) ||
         name == storage::kCleanShutdownName || name.starts_with(".kz") || name.contains("-offset-checkpoint") ||
         (of_broker && is_partition);
}

Fallible<void> prepare_data_directories(const std::vector<std::string>& directories,
                                        const std::function<void(const std::string&)>& warn) {
  for (const std::string& directory : directories) KZ_RETURN_IF_ERROR(prepare_data_directory(directory));
  if (has_dropped_root() && ::geteuid() == 0) {
    warn(
        "The container may not change its user, so the servers run as user 0 without capabilities. Start it as user "
        "1000 instead");
    ::setenv("KZ_KEEP_ROOT", "true", 1);  // the servers do not try again
  }
  ::unsetenv(kDroppedRootVariable);  // nor do they check again
  return {};
}

bool prepare_server_in_image(const std::vector<std::string>& directories) {
  if (std::getenv("KZ_ROLE") != nullptr) ::mknod(kServerStartedMark, S_IFREG | 0644, 0);
  if (!has_dropped_root()) return true;
  const auto print = [](const std::string& text) { fmt::print(stderr, "{}\n", text); };
  const auto prepared = prepare_data_directories(directories, print);
  if (!prepared) print(prepared.error().text());
  return prepared.has_value();
}

}  // namespace kz::cmd
