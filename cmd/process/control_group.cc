#include "cmd/process/control_group.h"

#include <sched.h>

#include <algorithm>
#include <array>
#include <ranges>
#include <string_view>
#include <vector>

#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::server {
namespace {

struct GroupDirectory {
  std::string path;
  bool version_2 = false;
};

// Returns the directories of the process's groups and of their ancestors. In a container, a group's path often refers
// to the host's hierarchy, and the container's own group is mounted as the root.
// /proc/self/cgroup: "0::/path" for version 2, "9:cpu,cpuacct:/path" for version 1.
std::vector<GroupDirectory> group_directories(storage::FileSystem& fs, const std::string& controller) {
  std::vector<GroupDirectory> out;
  const std::string groups = read_kernel_file(fs, "/proc/self/cgroup");
  for (const auto part : std::views::split(groups, '\n')) {
    const std::string_view line(part.begin(), part.end());
    const size_t first = line.find(':'), second = line.find(':', first + 1);
    if (first == std::string_view::npos || second == std::string_view::npos) continue;
    const std::vector<std::string> controllers = comma_list(line.substr(first + 1, second - first - 1));
    std::string path(line.substr(second + 1));
    const bool version_2 = controllers.empty();
    if (!path.starts_with('/') || (!version_2 && std::ranges::count(controllers, controller) == 0)) continue;
    const std::string mount = version_2 ? "/sys/fs/cgroup" : "/sys/fs/cgroup/" + controller;
    for (; path.size() > 1; path.resize(path.rfind('/'))) out.push_back({mount + path, version_2});
    out.push_back({mount, version_2});
  }
  return out;
}

int64_t cpus_in_affinity_mask() {
  std::array<cpu_set_t, 8> mask{};  // Linux supports up to 8,192 CPUs
  return ::sched_getaffinity(0, sizeof mask, mask.data()) == 0 ? CPU_COUNT_S(sizeof mask, mask.data()) : 1;
}

}  // namespace

// stat() does not report the size of these files, so read into a fixed buffer.
std::string read_kernel_file(storage::FileSystem& fs, const std::string& path) {
  std::string text(16384, '\0');
  const auto file = fs.open(path, storage::OpenMode::kRead);
  const auto got = file ? (*file)->pread(std::as_writable_bytes(std::span(text)), 0) : Result<size_t>(0);
  text.resize(got.value_or(0));
  return text;
}

int64_t control_group_memory(storage::FileSystem& fs) {
  int64_t least = INT64_MAX;
  for (const auto& [path, version_2] : group_directories(fs, "memory")) {
    const std::string limit = read_kernel_file(fs, path + (version_2 ? "/memory.max" : "/memory.limit_in_bytes"));
    least = std::min(least, leading_integer<int64_t>(limit).value_or(INT64_MAX));
  }
  return least;
}

unsigned available_cpus(storage::FileSystem& fs) {
  int64_t least = cpus_in_affinity_mask();
  for (const auto& [path, version_2] : group_directories(fs, "cpu")) {
    // "QUOTA PERIOD" in microseconds. Without a limit, the quota is "max" or -1.
    const std::string limit = version_2 ? read_kernel_file(fs, path + "/cpu.max")
                                        : read_kernel_file(fs, path + "/cpu.cfs_quota_us") +
                                              read_kernel_file(fs, path + "/cpu.cfs_period_us");
    std::string_view rest = limit;
    const int64_t quota = take_integer<int64_t>(rest).value_or(0);
    const int64_t period = leading_integer<int64_t>(trim(rest)).value_or(0);
    if (quota > 0 && period > 0) least = std::min(least, (quota - 1) / period + 1);
  }
  return static_cast<unsigned>(least);
}

}  // namespace kz::server
