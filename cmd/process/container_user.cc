#include "cmd/process/container_user.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <grp.h>
#include <linux/capability.h>
#include <sys/fsuid.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <map>
#include <memory>

#include "core/base/result.h"
#include "storage/fs.h"
#include "storage/kafka/meta_properties.h"
#include "storage/kafka/names.h"

namespace kz::cmd {
namespace {

using Warn = std::function<void(const std::string&)>;
using EntryNames = std::vector<std::string>;

// A file that was opened without following a symbolic link. A user who can write to a volume can replace any name in it
// at any time, so root checks and changes a file only through such a handle.
class PinnedFile {
 public:
  PinnedFile(int parent, const std::string& name)
      : fd_(name.contains('\0') ? -1 : ::openat(parent, name.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC)) {
    if (fd_ >= 0) ::fstat(fd_, &status_);
  }
  PinnedFile(const PinnedFile&) = delete;
  PinnedFile& operator=(const PinnedFile&) = delete;
  ~PinnedFile() {
    if (fd_ >= 0) ::close(fd_);
  }

  int fd() const { return fd_; }
  dev_t device() const { return status_.st_dev; }
  bool is_directory() const { return S_ISDIR(status_.st_mode); }
  bool is_writable_for_all() const { return (status_.st_mode & S_IWOTH) != 0; }
  Result<EntryNames> list() const { return storage::posix_fs().list(fmt::format("/proc/self/fd/{}", fd_)); }

  // A failure is left to the later check, because some file systems have no owners and are writable for everyone.
  void give_to_image_user() const {
    // A second hard link may be anywhere on the file system.
    const bool is_own = is_directory() || (S_ISREG(status_.st_mode) && status_.st_nlink == 1);
    if (!is_own || status_.st_uid == kImageUser) return;
    [[maybe_unused]] const int ignored = ::fchownat(fd_, "", kImageUser, static_cast<gid_t>(-1), AT_EMPTY_PATH);
  }

 private:
  int fd_;
  struct stat status_{};
};

bool has_broker_data(const EntryNames& names) { return std::ranges::count(names, storage::kMetaPropertiesName) != 0; }

// Whether a server writes to this entry of a data directory. A volume may also hold the files of other programs.
bool is_server_entry(const std::string& name, bool of_broker) {
  const bool is_partition = storage::parse_partition_directory(name) || storage::parse_future_directory(name) ||
                            name.ends_with(storage::kDeleteDirectorySuffix);
  return name == "version-2" || name == "zookeeper_server.pid" || name == storage::kLockName ||
         name == storage::kMetadataStoreName || name.starts_with(storage::kMetaPropertiesName) ||
         name == storage::kCleanShutdownName || name.starts_with(".kz") || name.contains("-offset-checkpoint") ||
         (of_broker && is_partition);
}

// Whether an entry of this name shows that a directory is a server's.
bool is_data_mark(const std::string& name) { return name == storage::kMetaPropertiesName || name == "version-2"; }

bool is_empty_or_has_server_data(const PinnedFile& directory, const EntryNames& names) {
  constexpr std::string_view kHarmless[] = {"myid", "lost+found", ".gitkeep", ".gitignore", ".keep", ".DS_Store"};
  if (std::ranges::any_of(names, is_data_mark)) return true;
  return std::ranges::all_of(names, [&](const std::string& name) {
    if (is_server_entry(name, false) || std::ranges::count(kHarmless, name) != 0) return true;
    const PinnedFile entry(directory.fd(), name);  // may be the mount point of another data directory
    return entry.is_directory() && entry.list().value_or(names).empty();
  });
}

void hand_over_tree(const PinnedFile& file, int depth_left) {
  file.give_to_image_user();
  if (!file.is_directory() || depth_left == 0) return;
  for (const std::string& name : file.list().value_or(EntryNames()))
    hand_over_tree(PinnedFile(file.fd(), name), depth_left - 1);
}

// Opens the directory, and creates what is missing if `create` is set. The error says why root leaves it alone.
std::expected<std::unique_ptr<PinnedFile>, std::string> open_data_directory(const std::string& directory, bool create) {
  std::error_code ignored;
  const auto path = std::filesystem::absolute(directory, ignored).lexically_normal().relative_path();
  // A properties file can spell a NUL. System calls would then see another name than the checks do.
  if (directory.contains('\0')) return std::unexpected("its name has a NUL character");
  if (path.string().starts_with("run/secrets")) return std::unexpected("root reads secrets from there");
  auto current = std::make_unique<PinnedFile>(AT_FDCWD, "/");
  const dev_t image = current->device();
  // Root runs programs and reads configuration from there.
  const bool is_system = !path.empty() && (*path.begin() == "usr" || *path.begin() == "etc");
  const auto is_protected = [&] { return is_system && current->device() == image; };
  for (const std::filesystem::path& name : path) {
    if (name.empty()) continue;
    // A server can choose the directories of its next start. Root must not make another one look like a server's, or
    // create one from which root's tools read their settings.
    if (create && !is_protected() && !is_data_mark(name) && name != ".config")
      ::mkdirat(current->fd(), name.c_str(), 0755);
    auto next = std::make_unique<PinnedFile>(current->fd(), name);
    if (next->fd() < 0 && is_protected()) break;
    if (next->fd() < 0) return std::unexpected(std::strerror(errno));
    if (!next->is_directory()) return std::unexpected(name.string() + " is a symbolic link or a file");
    current = std::move(next);
  }
  if (is_protected()) return std::unexpected("it is in /etc or /usr, and not on a volume");
  return current;
}

// Returns why the directory keeps its owner, or "".
std::string hand_over_directory(const std::string& directory) {
  constexpr int kDepthMax = 4;
  const auto opened = open_data_directory(directory, true);
  if (!opened) return opened.error();
  const PinnedFile& top = **opened;
  const auto names = top.list();
  if (!names) return "it cannot be read";
  if (!is_empty_or_has_server_data(top, *names)) return "it is not empty and has no data of a server";
  if (!top.is_writable_for_all()) top.give_to_image_user();  // the owner of /tmp could replace the files of others
  const bool of_broker = has_broker_data(*names);
  for (const std::string& name : *names) {
    if (is_server_entry(name, of_broker)) hand_over_tree(PinnedFile(top.fd(), name), kDepthMax);
  }
  return {};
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

// `not_taken` says why root has left the directory alone, or is empty.
std::expected<void, std::string> check_writable(const std::string& path, const std::string& directory,
                                                const std::string& not_taken) {
  std::filesystem::path existing = path;
  while (::access(existing.c_str(), F_OK) != 0 && existing.has_relative_path()) existing = existing.parent_path();
  const bool writable = ::access(existing.c_str(), R_OK | W_OK) == 0;
  if (writable && existing == path) return {};
  if (!writable && errno == EROFS)
    return std::unexpected(path + " is on a read-only file system. Mount a writable volume there");
  if (!not_taken.empty()) {
    return std::unexpected(
        fmt::format("{} is not writable for user {}, and kz does not take it over: {}. Mount an empty directory as the "
                    "data directory, or give this one to that user",
                    path, ::geteuid(), not_taken));
  }
  struct stat status{};
  ::stat(existing.c_str(), &status);
  const std::string target = path == directory && existing.has_relative_path() ? existing.string() : directory;
  return std::unexpected(
      fmt::format("{0} is not writable for user {1}: {2} belongs to user {3}. Run the container as that user, or run "
                  "`chown -R {1}:{4} {5}` on the volume",
                  path, ::geteuid(), existing.string(), status.st_uid, ::getegid(), target));
}

// The top level shows a volume of another user, without a system call for each segment.
std::expected<void, std::string> prepare_data_directory(const std::string& directory, const std::string& not_taken) {
  std::error_code ignored;  // check_writable() reports it
  std::filesystem::create_directories(directory, ignored);
  KZ_RETURN_IF_ERROR(check_writable(directory, directory, not_taken));
  const EntryNames names = storage::posix_fs().list(directory).value_or(EntryNames());
  const bool of_broker = has_broker_data(names);
  for (const std::string& name : names) {
    const std::string path = directory + "/" + name;
    if (is_server_entry(name, of_broker) && !std::filesystem::is_symlink(path, ignored))
      KZ_RETURN_IF_ERROR(check_writable(path, directory, not_taken));
  }
  return {};
}

bool is_in_image() { return std::getenv("KZ_ROLE") != nullptr; }

bool must_drop_root() {
  const char* keep = std::getenv("KZ_KEEP_ROOT");
  return ::geteuid() == 0 && (keep == nullptr || std::string_view(keep) != "true");
}

}  // namespace

std::expected<void, std::string> become_server_user(const std::vector<std::string>& directories,
                                                    const std::vector<std::string>& files, const Warn& warn) {
  // A parent comes before its subdirectory, whose creation would make it look occupied.
  std::map<std::string, std::string> not_taken;
  for (const std::string& directory : directories) not_taken[directory] = "";
  const bool drops_root = must_drop_root();
  if (drops_root && can_change_user()) {
    for (auto& [directory, why] : not_taken) why = hand_over_directory(directory);
    for (const std::string& file : files) PinnedFile(AT_FDCWD, file).give_to_image_user();
    if (!switch_to_image_user()) {
      return std::unexpected(fmt::format("Cannot become user {}: {}. Set the container's user, or KZ_KEEP_ROOT=true",
                                         kImageUser, std::strerror(errno)));
    }
  } else if (drops_root) {
    warn(
        fmt::format("The container may not change its user, so the servers run as user 0 without capabilities. Start "
                    "it as user {} instead",
                    kImageUser));
    ::setenv("KZ_KEEP_ROOT", "true", 1);  // the servers do not try again
  }
  if (drops_root && !drop_capabilities())
    return std::unexpected(fmt::format("Cannot drop root's capabilities: {}", std::strerror(errno)));
  for (const auto& [directory, why] : not_taken) KZ_RETURN_IF_ERROR(prepare_data_directory(directory, why));
  return {};
}

ServerUserAccess::ServerUserAccess() : active_(is_in_image() && must_drop_root()) {
  if (active_) ::setfsuid(kImageUser);
}

ServerUserAccess::~ServerUserAccess() {
  if (active_) ::setfsuid(0);
}

bool drop_root_in_image(const std::vector<std::string>& directories) {
  if (!is_in_image()) return true;
  ::mknod(kServerStartedMark, S_IFREG | 0644, 0);
  if (!must_drop_root()) return true;
  const auto print = [](const std::string& text) { fmt::print(stderr, "{}\n", text); };
  const auto dropped = become_server_user(directories, {}, print);
  if (!dropped) print(dropped.error());
  return dropped.has_value();
}

}  // namespace kz::cmd
