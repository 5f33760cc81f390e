#include "cmd/deploy/agent/data_directory.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <optional>
#include <string_view>
#include <vector>

#include "cmd/checks/machine.h"
#include "cmd/deploy/model/backup_requests.h"
#include "cmd/deploy/model/layout.h"
#include "cmd/deploy/planning/topology.h"
#include "cmd/deploy/system/files.h"
#include "core/base/result.h"
#include "core/text/byte_order_mark.h"
#include "core/text/escape.h"
#include "core/text/number.h"
#include "core/text/text.h"
#include "storage/fs.h"
#include "storage/kafka/checkpoints.h"
#include "storage/kafka/kept_set_aside.h"
#include "storage/kafka/meta_properties.h"
#include "storage/kafka/names.h"
#include "storage/kafka/segment_manifest.h"
#include "storage/kafka/set_aside.h"
#include "storage/zk/epoch_files.h"
#include "storage/zk/file_names.h"
#include "storage/zk/log_markers.h"
#include "storage/zk/txn_log.h"

namespace kz::deploy {
namespace {

constexpr const char* kZooKeeperVersionDirectory = "version-2";

std::string_view without_tmp_suffix(std::string_view name) {
  if (name.ends_with(".tmp")) name.remove_suffix(4);
  return name;
}

// Whether the server keeps its data in a subdirectory of this name.
bool is_data_subdirectory(Role role, const std::string& name) {
  if (role == Role::kZooKeeper) return name == kZooKeeperVersionDirectory;
  return storage::parse_partition_directory(name) || storage::parse_future_directory(name) ||
         storage::parse_kept_directory(name) || name.ends_with(storage::kDeleteDirectorySuffix);
}

// Whether a file in such a subdirectory is the server's.
bool is_data_file(Role role, std::string_view name) {
  name = without_tmp_suffix(name);
  if (role == Role::kZooKeeper) {
    if (name.starts_with(storage::zk::kSavedTailPrefix)) name.remove_prefix(storage::zk::kSavedTailPrefix.size());
    return storage::zk::zxid_of_name(name, storage::zk::kLogPrefix) ||
           storage::zk::zxid_of_name(name, storage::zk::kSnapshotPrefix) ||
           storage::zk::zxid_of_name(name, storage::zk::kLogMarkerPrefix) || name == ".kz-lock" ||
           name == storage::zk::kCurrentEpoch || name == storage::zk::kAcceptedEpoch;
  }
  const std::optional<Offset> offset = storage::offset_of_file(name);
  return (offset && name.starts_with(storage::segment_file_name(*offset, "."))) ||
         name == storage::kEpochCheckpointName || name == storage::kPartitionMetadataName ||
         name == storage::kReplayedName || name == storage::kManifestName;
}

bool is_owner_file(std::string_view name) {
  return name.starts_with(kOwnerFilePrefix) && name.ends_with(kOwnerFileSuffix);
}

// Whether a file at the top of a data directory is the server's.
bool is_bookkeeping_file(Role role, std::string_view name) {
  name = without_tmp_suffix(name);
  if (is_owner_file(name)) return true;
  if (role == Role::kZooKeeper) return name == "myid" || name == "initialize" || name == ".kz-lock";
  return name == storage::kMetaPropertiesName || name == storage::kLockName || name == storage::kCleanShutdownName ||
         name == storage::kRecoveryPointCheckpoint || name == storage::kLogStartCheckpoint ||
         name == storage::kHighWatermarkCheckpoint || name == storage::kCleanerCheckpoint || name.starts_with(".kz_");
}

// A new file system has lost+found.
bool is_unused_directory(const std::string& path) {
  return std::ranges::all_of(list_directory(path), [](const std::string& name) { return name == "lost+found"; });
}

// Like the server, reads only the first line.
std::optional<int32_t> parse_myid(std::string_view text) {
  text = trim(without_byte_order_mark(text));
  return parse_java_integer<int32_t>(trim(text.substr(0, text.find_first_of("\r\n"))));
}

void read_stored_identity(Role role, DataDirFacts& facts) {
  const std::string name = role == Role::kZooKeeper ? "myid" : storage::kMetaPropertiesName;
  if (!path_exists(facts.path + "/" + name)) return;
  const auto unchecked = [&](std::string cause) { facts.unchecked["the id in " + name] = std::move(cause); };
  const auto text = read_text(facts.path + "/" + name, 65536);
  if (!text) return unchecked("it is not a small, readable file");
  if (role == Role::kZooKeeper) {
    facts.stored_id = parse_myid(*text);
    if (!facts.stored_id) unchecked("its first line is not a number");
  } else if (const auto meta = storage::parse_meta_properties(*text); !meta) {
    unchecked(escape_controls(meta.error().text()));
  } else if (*meta) {
    facts.stored_id = (*meta)->broker_id;
    facts.stored_cluster_id = (*meta)->cluster_id;
  }
}

// The file has no name, so that checking a host leaves nothing behind. NFS, for example, does not support O_TMPFILE.
FileDescriptor open_unnamed_file(const std::string& directory) {
  FileDescriptor file(::open(directory.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600));
  if (file) return file;
  std::string path = directory + "/.kz_check.XXXXXX";
  file = FileDescriptor(::mkostemp(path.data(), O_CLOEXEC));
  if (file) ::unlink(path.c_str());
  return file;
}

bool contains_server_data(const std::string& path, Role role) {
  return std::ranges::any_of(list_directory(path), [&](const std::string& name) {
    return is_data_subdirectory(role, name) &&
           std::ranges::any_of(list_directory(path + "/" + name),
                               [role](const std::string& file) { return is_data_file(role, file); });
  });
}

}  // namespace

std::string nearest_existing_path(std::string path) {
  while (!path_exists(path) && path != storage::parent_directory(path)) path = storage::parent_directory(path);
  return path;
}

bool account_can_access(const Account& account, const std::string& path, int access_mode) {
  const ActingAs acting(account);
  if (::syscall(SYS_faccessat2, AT_FDCWD, path.c_str(), access_mode, AT_EACCESS) == 0) return true;
  if (errno != ENOSYS) return false;
  // Before Linux 5.8, glibc's faccessat() ignores AT_EACCESS and would answer for root. euidaccess() compares the
  // file's mode, and knows neither ACLs nor read-only mounts.
  return (::access(path.c_str(), access_mode) == 0 || errno != EROFS) && ::euidaccess(path.c_str(), access_mode) == 0;
}

std::string replaceable_part(const std::string& path, const Account& account) {
  std::error_code ignored;
  for (const auto& spelling : {std::filesystem::path(path), std::filesystem::weakly_canonical(path, ignored)}) {
    std::filesystem::path prefix;
    for (const std::filesystem::path& name : spelling) {
      prefix /= name;
      struct stat info{};
      if (::lstat(prefix.c_str(), &info) != 0) break;
      // In a sticky directory such as /tmp, users can replace only their own entries.
      const bool is_shared = S_ISDIR(info.st_mode) && (info.st_mode & S_ISVTX) == 0;
      if (info.st_uid == account.uid || (is_shared && account_can_access(account, prefix, W_OK))) return prefix;
    }
  }
  return {};
}

DataDirFacts inspect_data_directory(const std::string& path, Role role, const Account& account, bool thorough) {
  DataDirFacts facts{.path = path, .exists = path_exists(path)};
  const std::string existing = nearest_existing_path(path);
  if (struct statfs info{}; ::statfs(existing.c_str(), &info) == 0) {
    if (info.f_type == TMPFS_MAGIC) facts.file_system = "tmpfs";
    if (info.f_type == NFS_SUPER_MAGIC) facts.file_system = "nfs";
  } else {
    facts.unchecked["the file system and its free space"] = std::strerror(errno);
  }
  if (const auto space = storage::posix_fs().space(existing)) {
    facts.total_bytes = space->first;
    facts.free_bytes = space->second;
  }
  if (facts.exists && ::access(path.c_str(), R_OK) != 0) facts.unchecked["the contents"] = std::strerror(errno);
  facts.has_data = contains_server_data(path, role);
  facts.has_version_dir = path_exists(path + "/" + kZooKeeperVersionDirectory);
  read_stored_identity(role, facts);

  std::error_code ignored;
  if (!std::filesystem::is_directory(existing, ignored)) return facts;
  if (account_can_access(account, existing, W_OK | X_OK)) {
    facts.writable = !thorough || !facts.exists || cmd::inspect_directory(path).unwritable == 0;
  } else if (::geteuid() == 0 && (!facts.exists || is_unused_directory(path))) {
    facts.writable = ::access(existing.c_str(), W_OK) == 0 && replaceable_part(path, account).empty() &&
                     account_can_access(account, facts.exists ? storage::parent_directory(path) : existing, X_OK);
  }
  return facts;
}

void measure_fsync(const Account& account, DataDirFacts& facts) {
  const std::string directory = nearest_existing_path(facts.path);
  std::optional<ActingAs> acting;
  if (account_can_access(account, directory, W_OK | X_OK)) acting.emplace(account);
  const FileDescriptor file = open_unnamed_file(directory);
  for (int attempt = 0; attempt < 3 && (attempt == 0 || facts.fsync_ms > 0); ++attempt) {
    const auto started = std::chrono::steady_clock::now();
    if (!file || ::write(file.get(), "kz", 2) != 2 || ::fdatasync(file.get()) != 0) {
      facts.unchecked["the time of an fsync"] = std::strerror(errno);
      return;
    }
    const int64_t elapsed_ms = (std::chrono::steady_clock::now() - started) / std::chrono::milliseconds(1);
    facts.fsync_ms = attempt == 0 ? elapsed_ms : std::min(elapsed_ms, facts.fsync_ms);
  }
}

Settings read_owners(const std::string& path) {
  Settings owners;
  for (const std::string& name : list_directory(path)) {
    if (!is_owner_file(name)) continue;
    const std::string cluster =
        name.substr(kOwnerFilePrefix.size(), name.size() - kOwnerFilePrefix.size() - kOwnerFileSuffix.size());
    owners[cluster] = trim(read_text(fmt::format("{}/{}", path, name), 256).value_or(""));
  }
  return owners;
}

Fallible<bool> provide_data_directory(const std::string& path, const Account& account) {
  constexpr FileMode kMode{.permissions = 0750};
  const auto is_usable = [&] { return account_can_access(account, path, R_OK | W_OK | X_OK); };
  Fallible<bool> created = [&] {
    const ActingAs acting(account);
    return make_directory(path, kMode);
  }();
  if (created && is_usable()) return created;
  if (::geteuid() != 0 || account.uid == 0) {
    KZ_RETURN_IF_ERROR(created);
  } else if (replaceable_part(path, account).empty()) {
    KZ_RETURN_IF_ERROR(make_directory(path, kMode));
    if (is_unused_directory(path) && ::chown(path.c_str(), account.uid, account.gid) != 0) {
      return file_failure("change the owner of", path, errno);
    }
    if (is_usable()) return true;
  }
  return failure(fmt::format("the user {} cannot write to {}", account.name, path),
                 fmt::format("run `mkdir -p {1} && chown -R {0} {1}` there, and check that {0} can enter its parents",
                             account.name, shell_quote_for_display(path)));
}

Fallible<bool> provide_myid(const std::string& data_dir, int32_t id, const Account& account) {
  const ActingAs acting(account);
  const std::string path = data_dir + "/myid";
  if (!path_exists(path)) return write_text(path, fmt::format("{}\n", id));
  if (parse_myid(read_text(path, 4096).value_or("")) == id) return false;
  return failure(fmt::format("{} does not contain this server's id, {}", path, id),
                 "correct `zookeeper-id` or `zookeeper-dir` in cluster.toml");
}

Fallible<bool> delete_server_data(const std::string& path, Role role, const Account& account) {
  bool changed = false;
  const auto delete_file = [&changed](const std::string& file) -> Fallible<void> {
    if (::unlink(file.c_str()) != 0) return file_failure("delete", file, errno);
    changed = true;
    return {};
  };
  const auto delete_data_files = [&](const std::string& directory) -> Fallible<void> {
    if (!read_link(directory).empty()) return {};
    for (const std::string& file : list_directory(directory)) {
      if (is_data_file(role, file)) KZ_RETURN_IF_ERROR(delete_file(fmt::format("{}/{}", directory, file)));
    }
    changed |= ::rmdir(directory.c_str()) == 0;
    return {};
  };
  const std::vector<std::string> names = list_directory(path);
  {
    const ActingAs acting(account);
    for (const std::string& name : names) {
      const std::string directory = fmt::format("{}/{}", path, name);
      const bool of_restore = name.starts_with(kEarlierDataPrefix) || name == kStagedDataName;
      if (!(is_data_subdirectory(role, name) || of_restore) || !read_link(directory).empty()) continue;
      for (const std::string& file : list_directory(directory)) {
        if (storage::SetAsideDirectories{}.add(file))
          KZ_RETURN_IF_ERROR(delete_data_files(fmt::format("{}/{}", directory, file)));
      }
      KZ_RETURN_IF_ERROR(delete_data_files(directory));
    }
    // These go last, because they identify the data if the deletion is interrupted.
    for (const std::string& name : names) {
      if (is_bookkeeping_file(role, name)) KZ_RETURN_IF_ERROR(delete_file(fmt::format("{}/{}", path, name)));
    }
    changed |= ::rmdir(path.c_str()) == 0;
  }
  // The parent usually belongs to root.
  if (replaceable_part(storage::parent_directory(path), account).empty()) changed |= ::rmdir(path.c_str()) == 0;
  return changed;
}

}  // namespace kz::deploy
