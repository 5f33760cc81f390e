#include "cmd/process/memory_limits.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <string>
#include <string_view>

#include "cmd/process/control_group.h"
#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::server {
namespace {

constexpr int64_t kUnlimited = INT64_MAX;

// Parses the number at the start of the text. Returns kUnlimited for "max" or any other non-number.
int64_t number_at(std::string_view text) { return leading_integer<int64_t>(text).value_or(kUnlimited); }

int64_t machine_memory(storage::FileSystem& fs) {
  const std::string info = read_kernel_file(fs, "/proc/meminfo");
  constexpr std::string_view kTotal = "MemTotal:";
  const size_t at = info.find(kTotal);
  if (at == std::string::npos) return kUnlimited;
  const int64_t kib = number_at(std::string_view(info).substr(at + kTotal.size()));
  return kib == kUnlimited ? kUnlimited : kib * 1024;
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
  const std::string statm = read_kernel_file(fs, "/proc/self/statm");
  std::string_view rest = statm;
  ProcessMemory memory;
  for (int64_t* bytes : {&memory.virtual_bytes, &memory.resident_bytes, &memory.file_backed_bytes}) {
    rest = trim(rest);
    *bytes = take_integer<int64_t>(rest).value_or(0) * ::sysconf(_SC_PAGESIZE);
  }
  return memory;
}

}  // namespace kz::server
