#include "cmd/container/root_step.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <grp.h>
#include <linux/capability.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>

#include "cmd/container/mapping/data_directories.h"
#include "cmd/container/system_host.h"
#include "cmd/environment/system_properties.h"
#include "cmd/process/container_user.h"
#include "core/base/file_descriptor.h"
#include "core/text/number.h"
#include "core/text/properties.h"
#include "core/text/text.h"
#include "storage/fs.h"
#include "storage/kafka/meta_properties.h"

namespace kz::cmd::container {
namespace {

using Path = std::filesystem::path;
using EntryNames = std::vector<std::string>;

constexpr uid_t kImageUser = 1000;
constexpr gid_t kImageGroup = 1000;

// Returns the variables whose name matches one of the patterns.
std::map<std::string, std::string> variables_like(const char* patterns) {
  std::map<std::string, std::string> out;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string name(*entry, std::strcspn(*entry, "="));
    if (matches_any(name, patterns)) out[name] = process_variable(name.c_str());
  }
  return out;
}

bool server_can_write(const struct stat& file) {
  const bool in_group = file.st_gid == kImageGroup || (file.st_gid != 0 && ::group_member(file.st_gid) != 0);
  return file.st_uid == kImageUser ||
         (!S_ISLNK(file.st_mode) && (file.st_mode & (in_group ? S_IWGRP | S_IWOTH : S_IWOTH)) != 0);
}

bool is_sticky(const struct stat& file) { return S_ISDIR(file.st_mode) && (file.st_mode & S_ISVTX) != 0; }

// Whether PinnedFile::protect() has taken the directory from the servers.
bool is_protected(const struct stat& file) { return is_sticky(file) && file.st_uid == 0 && file.st_gid == kImageGroup; }

// Whether the directory is like /tmp.
bool is_shared(const struct stat& file) { return is_sticky(file) && !is_protected(file); }

// For a directory: whether a server can replace the entries of other users, or could before it was protected.
bool server_can_change(const struct stat& file) {
  return file.st_uid == kImageUser || (server_can_write(file) && !is_shared(file));
}

bool is_out_of_servers_reach(Path path) {
  for (; path.has_relative_path(); path = path.parent_path()) {
    struct stat file{};
    struct statvfs system{};
    if (::lstat(path.c_str(), &file) != 0) return false;
    const Path holder = S_ISLNK(file.st_mode) ? path.parent_path() : path;
    if (server_can_change(file) && (::statvfs(holder.c_str(), &system) != 0 || (system.f_flag & ST_RDONLY) == 0))
      return false;
  }
  return true;
}

// The only way in which root reads a file. Returns nothing if a server could have written or replaced it.
std::optional<std::string> read_as_root(const std::string& path) {
  std::error_code error;
  const Path target = std::filesystem::canonical(path, error);
  if (error || !is_out_of_servers_reach(path) || !is_out_of_servers_reach(target)) return std::nullopt;
  auto text = storage::posix_fs().read_file(target);
  return text ? std::optional(std::move(*text)) : std::nullopt;
}

// A file that was opened without following a symbolic link. A server can replace a name on its volumes at any time, so
// root checks and changes a file only through such a handle.
class PinnedFile {
 public:
  PinnedFile() : fd_(::open("/", O_PATH | O_CLOEXEC)) { ::fstat(fd(), &status_); }
  PinnedFile(const PinnedFile& parent, const std::string& name, bool is_mount_point = false)
      : fd_(::openat(parent.fd(), name.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC)),
        movable_(!is_mount_point && (parent.movable_ || server_can_change(parent.status_))) {
    if (fd_) ::fstat(fd(), &status_);
  }

  int fd() const { return fd_.get(); }
  const struct stat& status() const { return status_; }
  std::string path() const { return fmt::format("/proc/self/fd/{}", fd()); }
  bool is_directory() const { return S_ISDIR(status_.st_mode); }
  EntryNames list() const { return is_directory() && is_eligible() ? SystemHost().list(path()) : EntryNames(); }

  // If a server could have put the file here, root changes it only if the server could also copy it. A second hard link
  // may be anywhere on the file system.
  bool is_eligible() const {
    return (is_directory() || (S_ISREG(status_.st_mode) && status_.st_nlink == 1)) &&
           (!movable_ || status_.st_uid == kImageUser || (status_.st_mode & S_IROTH) != 0);
  }

  // A failure is left to the later check, because some file systems have no owners and are writable for everyone.
  bool change_owner(uid_t user = kImageUser, gid_t group = static_cast<gid_t>(-1)) const {
    return is_eligible() && !is_protected(status_) && ::fchownat(fd(), "", user, group, AT_EMPTY_PATH) == 0;
  }

  // Afterwards, a server can still create entries in the directory, but can rename only its own.
  bool protect() const {
    return change_owner(0, kImageGroup) && ::chmod(path().c_str(), (status_.st_mode & ALLPERMS) | S_ISVTX | 0770) == 0;
  }

 private:
  const FileDescriptor fd_;
  bool movable_ = false;  // whether a server can rename the file or one of its parents
  struct stat status_{};
};

bool is_on_mount(const std::vector<MountPoint>& mounts, const std::string& path) {
  return std::ranges::any_of(mounts, [&](const MountPoint& mount) { return is_within(path, mount.path); });
}

// With `create`, it creates the missing directories that the server could not create. The result may be no directory.
std::unique_ptr<PinnedFile> pin_directory(const std::vector<MountPoint>& mounts, const Path& directory, bool create) {
  auto current = std::make_unique<PinnedFile>();
  Path path = "/";
  for (const Path& name : directory.lexically_normal().relative_path()) {
    if (name.empty()) continue;
    path /= name;
    if (create && !server_can_write(current->status()))
      ::mkdirat(current->fd(), name.c_str(), path / "" == directory.lexically_normal() / "" ? 0750 : 0755);
    current =
        std::make_unique<PinnedFile>(*current, name, std::ranges::count(mounts, path.string(), &MountPoint::path) != 0);
  }
  return current;
}

bool has_data_mark(const EntryNames& names) {
  return std::ranges::count(names, storage::kMetaPropertiesName) + std::ranges::count(names, "version-2") != 0;
}

// The data may be in subdirectories, as in /kafka/data/1.
bool is_empty_or_has_server_data(const PinnedFile& directory, int depth_left) {
  if (!directory.is_directory() || !directory.is_eligible() || is_shared(directory.status())) return false;
  const EntryNames names = directory.list();
  return has_data_mark(names) || std::ranges::all_of(names, [&](const std::string& name) {
           return is_server_entry(name, false) || matches_any(name, "myid lost+found .git[ik]* .keep .DS_Store") ||
                  (depth_left > 0 && is_empty_or_has_server_data(PinnedFile(directory, name), depth_left - 1));
         });
}

void hand_over_tree(const PinnedFile& file, int depth_left) {
  if (depth_left > 0) {
    for (const std::string& name : file.list()) hand_over_tree(PinnedFile(file, name), depth_left - 1);
  }
  if (file.status().st_uid != kImageUser) file.change_owner();
}

void hand_over_directory(const PinnedFile& directory, int depth_left) {
  constexpr int kTreeDepthMax = 4;
  if (!is_empty_or_has_server_data(directory, depth_left)) return;
  const EntryNames names = directory.list();
  const bool of_broker = std::ranges::count(names, storage::kMetaPropertiesName) != 0, has_mark = has_data_mark(names);
  for (const std::string& name : names) {
    const PinnedFile entry(directory, name);
    if (is_server_entry(name, of_broker)) {
      hand_over_tree(entry, kTreeDepthMax);
    } else if (!has_mark && depth_left > 0 && !entry.list().empty()) {
      hand_over_directory(entry, depth_left - 1);
    }
  }
  if ((directory.status().st_mode & S_IWOTH) == 0) directory.change_owner();
}

// What a command is about to start or to prepare.
struct ServerStart {
  bool broker = false, zookeeper = false;
  std::string verb;  // of `kz container`; empty if the command takes a configuration file
};

ServerStart server_start_of(const Command* command, const std::vector<std::string>& args) {
  const std::string name = command == nullptr ? "" : command->name, first = args.empty() ? "" : args[0];
  if (name == "container") {
    const std::string role = args.size() > 1 ? args[1] : process_variable("KZ_ROLE");
    const bool starts = matches_any(first, "run configure launch");
    return {starts && !matches_any(role, "zookeeper ui"), starts && matches_any(role, "zookeeper all"), first};
  }
  const auto has = [&](const char* patterns) {
    return std::ranges::any_of(args, [&](const std::string& arg) { return matches_any(arg, patterns); });
  };
  return {matches_any(name, "dev kafka-server-start") || (name == "storage" && has("format")) ||
              (name == "run-class" && has("kafka.Kafka kafka.tools.StorageTool")),
          matches_any(name, "dev zookeeper-server-start zk-server-initialize") ||
              (name == "zk-server" && !has("status stop")) || (name == "run-class" && has("*.QuorumPeerMain")),
          ""};
}

struct DataDirectory {
  bool create = false;
  int depth = 2;  // how far below it the data may be
};

// Returns each directory that the server may use. A parent sorts before its children.
std::map<std::string, DataDirectory> possible_data_directories(const ServerStart& start,
                                                               const std::vector<MountPoint>& mounts) {
  std::map<std::string, DataDirectory> out;
  for (const auto& [name, list] : variables_like("KAFKA_*LOG_DIRS KAFKA_*LOG_DIR ZOO*DATA*DIR ZOO_LOG_DIR LOG_DIR")) {
    for (const std::string& directory : comma_list(list)) out[std::filesystem::absolute(directory)].create = true;
  }
  const auto add = [&](const std::string& directory) { out[directory].create |= is_on_mount(mounts, directory); };
  if (start.broker) {
    std::ranges::for_each(kBrokerDirectories, add);
    for (const char* parent : {"/kafka", "/kafka/data"}) out.try_emplace(parent);
    if (variables_like("KAFKA_*LOG_DIRS").empty()) add("/kafka/kafka-logs-" + SystemHost().hostname());
    for (const std::string& name : pin_directory(mounts, "/kafka", false)->list()) {
      if (name.starts_with("kafka-logs-")) out.try_emplace("/kafka/" + name);
    }
  }
  for (const auto& [data, log] : kZooKeeperDirectories) {
    if (start.zookeeper) std::ranges::for_each(std::array{data, log}, add);
  }
  // A configuration file or a script can name any mount point, and root does not read them.
  const auto has_file = [](const MountPoint& mount) {
    return matches_any(mount.path, "*/server.properties */zoo.cfg */conf */config /etc/kafka /etc/kafka/*.properties");
  };
  if (!start.verb.empty() && std::ranges::none_of(mounts, has_file) && process_variable("CUSTOM_INIT_SCRIPT").empty())
    return out;
  for (const MountPoint& mount : mounts) {
    const bool is_roots =
        matches_any(mount.path, "/proc* /sys* /dev* /run* /root* /etc* /home/appuser /usr /usr/local */bin");
    // The neighbors of a known directory, as in a shared /bitnami, belong to other containers.
    const bool holds_known =
        std::ranges::any_of(out, [&](const auto& known) { return is_within(known.first, mount.path); });
    if (!is_roots && out.try_emplace(mount.path).second && holds_known) out[mount.path].depth = 0;
  }
  return out;
}

// Between `configure` and `launch`, root's scripts append to these files. In a sticky directory, fs.protected_regular
// allows that only if root owns them.
void hand_over_generated_files(const ServerStart& start, const std::vector<MountPoint>& mounts) {
  const auto directory = pin_directory(mounts, kConfigDirectory, false);
  for (const auto& [name, used] : {std::pair(kBrokerFile, start.broker), std::pair(kZooKeeperFile, start.zookeeper)}) {
    if (!used) continue;
    if (start.verb != "configure" || !is_sticky(directory->status())) {
      PinnedFile(*directory, name).change_owner();
      continue;
    }
    ::mknodat(directory->fd(), name, S_IFREG, 0);
    const PinnedFile file(*directory, name);
    if (!file.is_directory() && file.change_owner(0, kImageGroup)) ::chmod(file.path().c_str(), 0660);
  }
}

void hand_over_mount_points(const ServerStart& start) {
  const std::vector<MountPoint> mounts = mount_points();
  for (const auto& [path, directory] : possible_data_directories(start, mounts))
    hand_over_directory(*pin_directory(mounts, path, directory.create), directory.depth);
  if (start.verb.empty()) return;
  hand_over_generated_files(start, mounts);
  // With reconfiguration, the server writes its dynamic configuration beside the mounted file.
  for (const MountPoint& mount : mounts) {
    if (!start.zookeeper || !matches_any(mount.path, "*/conf */conf/zoo.cfg")) continue;
    const std::string directory = mount.path.substr(0, mount.path.rfind("/conf")) + "/conf";
    const auto properties = parse_properties(read_as_root(directory + "/zoo.cfg").value_or(""));
    if (properties && lower(trim(to_map(*properties)["reconfigEnabled"])) == "true")
      pin_directory(mounts, directory, false)->change_owner();
  }
}

// Whether the directory is in the image or on a volume of the engine. Any other mount may be a user's own directory.
bool belongs_to_engine(const std::vector<MountPoint>& mounts, const std::string& directory) {
  MountPoint innermost{"", Storage::kContainer};
  for (const MountPoint& mount : mounts) {
    if (is_within(directory, mount.path) && mount.path.size() >= innermost.path.size()) innermost = mount;
  }
  if (innermost.path.empty() || innermost.storage == Storage::kAnonymousVolume) return true;
  std::string source;
  std::ifstream table("/proc/self/mountinfo");
  for (std::string skipped, root, path; table >> skipped >> skipped >> skipped >> root >> path;) {
    if (path == innermost.path) source = root;
    std::getline(table, skipped);
  }
  return matches_any(source, "*/volumes/*/_data */volumes/kubernetes.io~empty-dir/*");
}

// Keeps a server from renaming the directory. Returns false if it still can.
bool prevent_renaming(const std::vector<MountPoint>& mounts, const Path& path) {
  if (std::ranges::count(mounts, path.string(), &MountPoint::path) != 0) return true;
  const auto parent = pin_directory(mounts, path.parent_path(), false);
  const PinnedFile directory(*parent, path.filename());
  const bool by_parent = server_can_change(parent->status()) && !is_protected(parent->status());
  const bool by_owner = directory.status().st_uid == kImageUser && server_can_write(parent->status());
  if (!directory.is_directory() || (!by_parent && !by_owner)) return true;
  if (struct statvfs system{}; ::fstatvfs(parent->fd(), &system) == 0 && (system.f_flag & ST_RDONLY) != 0) return true;
  return belongs_to_engine(mounts, path) && (!by_parent || parent->protect()) && (!by_owner || directory.protect());
}

// A server cannot rename a mount point, but it could replace an ancestor with a link. At a restart, the engine would
// follow the link and mount the server's files over root's programs.
void protect_mount_points(const ServerStart& start) {
  const std::vector<MountPoint> mounts = mount_points();
  std::vector<std::string> exposed;
  for (const MountPoint& mount : mounts) {
    bool is_safe = true;
    Path ancestor = "/";
    for (const Path& name : Path(mount.path).parent_path().relative_path())
      is_safe &= prevent_renaming(mounts, ancestor /= name);
    if (!is_safe) exposed.push_back(mount.path);
  }
  const bool starts = start.verb.empty() ? start.broker || start.zookeeper : matches_any(start.verb, "run launch");
  if (exposed.empty() || !starts) return;
  fmt::print(stderr,
             "kz: warning: a compromised server could move the mount at {} and become root at the next restart. "
             "Set `user: \"1000\"`, or `runAsUser: 1000` in Kubernetes\n",
             fmt::join(exposed, ", "));
}

// Compose keeps the owner and the mode of a secret's file, so often only root can read it.
void read_secrets() {
  constexpr size_t kBytesMax = 64 * 1024;  // execve() limits the size of a variable
  for (const auto& [name, path] : variables_like("KAFKA_*_FILE ZOO*_FILE KZ_UI_*_FILE DEFAULT_*_FILE SPRING_*_FILE")) {
    const auto text = path.starts_with("/run/secrets/") && !path.contains("..") ? read_as_root(path) : std::nullopt;
    if (text && text->size() <= kBytesMax) ::setenv((kSecretVariablePrefix + path).c_str(), text->c_str(), 1);
  }
}

// Opening /dev/stdin or a shell's <(...) checks the permissions of root's pipe. This allows only the present access.
void allow_reopening_pipes() {
  for (const std::string& name : SystemHost().list("/proc/self/fd")) {
    std::error_code ignored;
    if (!std::filesystem::read_symlink("/proc/self/fd/" + name, ignored).string().starts_with("pipe:")) continue;
    const int fd = parse_integer<int>(name).value_or(-1);
    const mode_t access = (::fcntl(fd, F_GETFL) & O_ACCMODE) == O_RDONLY ? S_IROTH : S_IWOTH;
    if (struct stat pipe{}; ::fstat(fd, &pipe) == 0) ::fchmod(fd, pipe.st_mode | access);
  }
}

// Source: capabilities(7). glibc has no functions for these system calls.
bool can_change_user() {
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {};
  constexpr uint32_t kNeeded = 1U << CAP_SETUID | 1U << CAP_SETGID;
  return ::syscall(SYS_capget, &header, sets) == 0 && (sets[0].effective & kNeeded) == kNeeded;
}

// After this, no program gains a privilege: not with a set-user-ID bit, with file capabilities, or as user 0.
bool drop_capabilities() {
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  const __user_cap_data_struct none[_LINUX_CAPABILITY_U32S_3] = {};
  return ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && ::syscall(SYS_capset, &header, none) == 0;
}

// Group 0 must go too: it can edit the start scripts, which root runs when the container restarts.
bool switch_to_image_user() {
  // The other groups stay, because --group-add and Kubernetes' fsGroup give access to secrets with them.
  std::vector<gid_t> groups(static_cast<size_t>(std::max(::getgroups(0, nullptr), 0)));
  if (::getgroups(static_cast<int>(groups.size()), groups.data()) < 0) return false;
  if (std::erase(groups, gid_t{0}) > 0 && ::setgroups(groups.size(), groups.data()) != 0) return false;
  return ::setresgid(kImageGroup, kImageGroup, kImageGroup) == 0 &&
         ::setresuid(kImageUser, kImageUser, kImageUser) == 0;
}

// Whether the path is a file that this user cannot read, or a place where it cannot create one.
bool is_denied(const Path& path) {
  const auto denies = [](const Path& file, int access) {
    return file.has_relative_path() && ::access(file.c_str(), access) != 0 && errno == EACCES;
  };
  std::error_code ignored;
  if (!std::filesystem::exists(path, ignored)) return denies(path.parent_path(), W_OK | X_OK) || denies(path, F_OK);
  return denies(path, std::filesystem::is_directory(path, ignored) ? R_OK | W_OK : R_OK);
}

}  // namespace

bool drop_root(const Command* command, const std::vector<std::string>& args) {
  if (::geteuid() != 0 || process_variable("KZ_KEEP_ROOT") == "true") return true;
  // No variable or command may stand in for the mark: on another system, user 1000 is usually a person.
  if (!SystemHost().exists(kImageMark)) return true;
  const ServerStart start = server_start_of(command, args);
  const bool changes_user = can_change_user();
  if (changes_user) {
    if (start.broker || start.zookeeper) hand_over_mount_points(start);
    protect_mount_points(start);
    if (matches_any(start.verb, "run configure print")) read_secrets();
    allow_reopening_pipes();
  }
  if ((changes_user && !switch_to_image_user()) || !drop_capabilities()) {
    fmt::print(stderr, "kz: cannot become user {}: {}. Set the container's user, or KZ_KEEP_ROOT=true\n", kImageUser,
               std::strerror(errno));
    return false;
  }
  ::setenv(kDroppedRootVariable, "true", 1);
  return true;
}

void hint_at_dropped_root(const std::vector<std::string>& args) {
  if (std::getenv(kDroppedRootVariable) == nullptr || ::geteuid() != kImageUser) return;
  for (const std::string& arg : args) {
    const std::string path = arg.starts_with("--") ? arg.substr(arg.find('=') + 1) : arg;
    if (!is_denied(path)) continue;
    return hint(fmt::format(
        "in this image, kz runs as user {}, who lacks permissions for {}. Grant them, or set KZ_KEEP_ROOT=true",
        kImageUser, path));
  }
}

}  // namespace kz::cmd::container
