#include "cmd/process/memory_limits.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <string>
#include <string_view>

#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::server {
namespace {

constexpr int64_t kUnlimited = INT64_MAX;

// stat() does not report the size of files in /proc and /sys, so read into a fixed buffer.
std::string read_small(storage::FileSystem& fs, const std::string& path) {
  std::string text(16384, '\0');
  const auto file = fs.open(path, storage::OpenMode::kRead);
  const auto got = file ? (*file)->pread(std::as_writable_bytes(std::span(text)), 0) : Result<size_t>(0);
  text.resize(got.value_or(0));
  return text;
}

// Parses the number at the start of the text. Returns kUnlimited for "max" or any other non-number.
int64_t number_at(std::string_view text) { return leading_integer<int64_t>(text).value_or(kUnlimited); }

int64_t machine_memory(storage::FileSystem& fs) {
  const std::string info = read_small(fs, "/proc/meminfo");
  constexpr std::string_view kTotal = "MemTotal:";
  const size_t at = info.find(kTotal);
  if (at == std::string::npos) return kUnlimited;
  const int64_t kib = number_at(std::string_view(info).substr(at + kTotal.size()));
  return kib == kUnlimited ? kUnlimited : kib * 1024;
}

// Returns the lowest limit of a cgroup and its ancestors. In a container, `path` often refers to the host's hierarchy,
// and the container's own cgroup is mounted as the root.
int64_t group_limit(storage::FileSystem& fs, const std::string& mount, std::string path, const char* file) {
  int64_t least = number_at(read_small(fs, mount + "/" + file));
  while (path.size() > 1) {
    least = std::min(least, number_at(read_small(fs, mount + path + "/" + file)));
    path.resize(path.rfind('/'));
  }
  return least;
}

// /proc/self/cgroup: "0::/path" for version 2, "9:memory:/path" for version 1.
int64_t control_group_memory(storage::FileSystem& fs) {
  int64_t least = kUnlimited;
  const std::string groups = read_small(fs, "/proc/self/cgroup");
  for (std::string_view rest = groups; !rest.empty();) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    const size_t first = line.find(':'), second = line.find(':', first + 1);
    if (first == std::string_view::npos || second == std::string_view::npos) continue;
    const std::string_view controllers = line.substr(first + 1, second - first - 1);
    const std::string path(line.substr(second + 1));
    if (!path.starts_with('/')) continue;
    if (controllers.empty()) {
      least = std::min(least, group_limit(fs, "/sys/fs/cgroup", path, "memory.max"));
    } else if (controllers.find("memory") != std::string_view::npos) {
      least = std::min(least, group_limit(fs, "/sys/fs/cgroup/memory", path, "memory.limit_in_bytes"));
    }
  }
  return least;
}

int64_t resource_limit() {
  int64_t least = kUnlimited;
  for (const auto resource : {RLIMIT_AS, RLIMIT_DATA}) {
    rlimit limit{};
    if (::getrlimit(resource, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY) continue;
    least = std::min(least, static_cast<int64_t>(limit.rlim_cur));
  }
  return least;
}

}  // namespace

int64_t available_memory(storage::FileSystem& fs) {
  const int64_t machine = machine_memory(fs);
  if (machine == kUnlimited) return 0;
  return std::min({machine, control_group_memory(fs), resource_limit()});
}

int64_t request_memory_limit(storage::FileSystem& fs) { return available_memory(fs) / 8; }

BrokerMemory divide_memory(int64_t available, size_t network_threads) {
  BrokerMemory out;
  out.workers = network_threads;
  if (available <= 0) return out;
  const auto bytes = static_cast<size_t>(available);
  out.frames = available / 8;
  out.retained = bytes / 8;
  out.unauthenticated = std::min(bytes / 32, size_t{64} << 20);
  out.handshakes = bytes / 32;
  // Handling a request takes up to five times the weight of its entries.
  out.requests.client_requests = bytes / 16;
  out.requests.inter_broker_requests = bytes / 8;
  out.requests.responses = bytes / 8;
  out.requests.group_members = bytes / 16;
  out.requests.offsets = bytes / 8;
  out.requests.transactions = bytes / 16;
  out.requests.quota_accounts = bytes / 128;
  out.producers = bytes / 16;
  out.requests.fetch_sessions = std::min(out.requests.fetch_sessions, bytes / 16);
  out.workers = std::clamp<size_t>(bytes >> 30, 1, network_threads);  // one zstd window may take 128 MiB
  out.requests.rewritten_batch = std::min(out.requests.rewritten_batch, bytes / (32 * out.workers));
  return out;
}

ProcessMemory read_process_memory(storage::FileSystem& fs) {
  const std::string statm = read_small(fs, "/proc/self/statm");
  std::string_view rest = statm;
  ProcessMemory memory;
  for (int64_t* bytes : {&memory.virtual_bytes, &memory.resident_bytes, &memory.file_backed_bytes}) {
    rest = trim(rest);
    *bytes = take_integer<int64_t>(rest).value_or(0) * ::sysconf(_SC_PAGESIZE);
  }
  return memory;
}

}  // namespace kz::server
