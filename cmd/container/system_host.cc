#include "cmd/container/system_host.h"

#include <fmt/format.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstdio>
#include <cstring>
#include <fstream>

#include "cmd/container/mapping/plan.h"
#include "cmd/container/root_step.h"
#include "cmd/environment/system_properties.h"
#include "core/base/error_text.h"
#include "storage/fs.h"
#include "storage/locked_directories.h"

namespace kz::cmd::container {
namespace {

// The VOLUME lines of packaging/image/Containerfile.
constexpr std::string_view kImageVolumes[] = {"/var/lib/kafka", "/kafka",     "/var/lib/zookeeper",        "/data",
                                              "/datalog",       "/zookeeper", "/opt/zookeeper-3.4.13/data"};

// An anonymous volume is named by 64 hexadecimal digits. Docker and podman keep it in NAME/_data, and containerd in
// volumes/NAME. `source` is the mounted directory's path in its file system.
bool is_anonymous_volume(const std::string& source) {
  constexpr size_t kNameLength = 64;
  const std::vector<std::string> names = split_list(source, "/");
  if (names.size() < 2) return false;
  const std::string &last = names.back(), &parent = names[names.size() - 2];
  const std::string name = last == "_data" ? parent : parent == "volumes" ? last : "";
  return name.size() == kNameLength && name.find_first_not_of("0123456789abcdef") == std::string::npos;
}

}  // namespace

// Source: proc_pid_mountinfo(5).
//   line = id parent-id device source mount-point options optional-field* "-" type ...
std::vector<MountPoint> mount_points() {
  constexpr size_t kSource = 3, kMountPoint = 4;
  std::vector<MountPoint> out;
  std::ifstream mounts("/proc/self/mountinfo");
  for (std::string line; std::getline(mounts, line);) {
    const std::vector<std::string> fields = split_list(line, " ");
    if (fields.size() <= kMountPoint || fields[kMountPoint] == "/") continue;
    MountPoint& mount = out.emplace_back(MountPoint{fields[kMountPoint], Storage::kMount});
    for (size_t at = 0; (at = mount.path.find("\\040", at)) != std::string::npos;) mount.path.replace(at, 4, " ");
    if (std::ranges::count(kImageVolumes, mount.path) != 0) mount.storage = Storage::kMountOnVolume;
    if (is_anonymous_volume(fields[kSource])) mount.storage = Storage::kAnonymousVolume;
    // Runtimes mount /tmp on their own when the root is read-only.
    if (mount.path == "/tmp" && line.contains(" - tmpfs ")) mount.storage = Storage::kContainer;
  }
  return out;
}

bool SystemHost::exists(const std::string& path) const { return storage::posix_fs().exists(path); }

Fallible<std::string> SystemHost::read(const std::string& path) const {
  if (const char* secret = std::getenv((kSecretVariablePrefix + path).c_str())) return secret;
  auto text = storage::posix_fs().read_file(path);
  if (!text && text.error().detail == EACCES)
    return failure(fmt::format("{} for the servers' user, {}", error_text(text.error()), ::geteuid()));
  if (!text) return failure(error_text(text.error()));
  return std::move(*text);
}

std::vector<std::string> SystemHost::list(const std::string& directory) const {
  std::vector<std::string> names = storage::posix_fs().list(directory).value_or(std::vector<std::string>());
  std::ranges::sort(names);
  return names;
}

Storage SystemHost::storage_of(const std::string& path) const {
  MountPoint innermost{"", Storage::kContainer};
  for (const MountPoint& mount : mount_points()) {
    const bool applies = mount.path == "/tmp" ? path == "/tmp" : is_within(path, mount.path);
    if (applies && mount.path.size() >= innermost.path.size()) innermost = mount;
  }
  return innermost.storage;
}

bool SystemHost::is_locked(const std::string& path) const { return storage::is_locked(path); }

Fallible<std::string> SystemHost::output_of(const std::string& command) const {
  FILE* pipe = ::popen(command.c_str(), "re");  // NOLINT(cert-env33-c): the variable holds a shell command
  if (pipe == nullptr) return failure(fmt::format("could not be run: {}", std::strerror(errno)));
  std::string output;
  for (int c = 0; (c = std::fgetc(pipe)) != EOF;) output += static_cast<char>(c);
  const int status = ::pclose(pipe);
  if (status == 0) return output;
  return failure(WIFEXITED(status) ? fmt::format("exited with status {}", WEXITSTATUS(status)) : "was killed");
}

std::string SystemHost::hostname() const {
  char name[HOST_NAME_MAX + 1] = {};
  return ::gethostname(name, HOST_NAME_MAX) == 0 ? name : "localhost";
}

// packaging/image/rootfs/usr/bin/zkEnv.sh has the same list.
std::vector<std::string> SystemHost::generated_directories() const {
  std::vector<std::string> out{kConfigDirectory};
  // Docker mounts no /tmp on a read-only root, but always /dev/shm. Containers may share both, as those of a pod do.
  for (const std::string& parent : std::vector<std::string>{process_variable("TMPDIR"), "/tmp", "/dev/shm"}) {
    if (!parent.empty()) out.push_back(fmt::format("{}/kz-{}-{}", parent, process_variable("KZ_ROLE"), hostname()));
  }
  return out;
}

std::string SystemHost::generated_path(const std::string& name) const {
  for (const std::string& directory : generated_directories()) {
    const std::string existing = directory == kConfigDirectory ? directory : storage::parent_directory(directory);
    if (::access(existing.c_str(), W_OK | X_OK) == 0) return directory + "/" + name;
  }
  return fmt::format("{}/{}", kConfigDirectory, name);
}

}  // namespace kz::cmd::container
