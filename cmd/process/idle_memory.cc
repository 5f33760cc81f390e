#include "cmd/process/idle_memory.h"

#include <malloc.h>
#include <sys/resource.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <span>
#include <utility>

#include "storage/fs.h"

namespace kz::cmd {
namespace {

constexpr int64_t kTrimBytesMin = 4 << 20;
constexpr int64_t kIdleCpuUsMax = 100'000;  // between calls; a busier server would soon reallocate the memory

int64_t cpu_used_us() {
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  const auto us = [](const timeval& t) { return int64_t{t.tv_sec} * 1'000'000 + t.tv_usec; };
  return us(usage.ru_utime) + us(usage.ru_stime);
}

// Returns the resident memory that is not file-backed, or 0 if it is unknown.
int64_t anonymous_resident_bytes() {
  std::array<char, 128> text{};
  const auto file = storage::posix_fs().open("/proc/self/statm", storage::OpenMode::kRead);
  if (!file || !(*file)->pread(std::as_writable_bytes(std::span(text).first(text.size() - 1)), 0)) return 0;
  long pages = 0, resident = 0, shared = 0;
  if (std::sscanf(text.data(), "%ld %ld %ld", &pages, &resident, &shared) != 3) return 0;
  return int64_t{resident - shared} * ::sysconf(_SC_PAGESIZE);
}

}  // namespace

void IdleMemory::trim_if_idle() {
  const int64_t cpu = cpu_used_us();
  if (cpu - std::exchange(cpu_us_, cpu) > kIdleCpuUsMax) return;
  if (anonymous_resident_bytes() < kept_bytes_ + kTrimBytesMin) return;
  ::malloc_trim(0);
  kept_bytes_ = anonymous_resident_bytes();
}

}  // namespace kz::cmd
