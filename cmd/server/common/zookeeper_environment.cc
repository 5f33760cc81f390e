#include "cmd/server/common/zookeeper_environment.h"

#include <pwd.h>
#include <sys/resource.h>
#include <sys/sysinfo.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <array>
#include <climits>
#include <string>

#include "cmd/process/memory_limits.h"
#include "cmd/process/release.h"
#include "core/text/prometheus.h"
#include "storage/zk/file_names.h"

namespace kz::server {
namespace {

int64_t directory_bytes(storage::FileSystem& fs, const std::string& path) {
  const auto names = fs.list(path);
  if (!names) return 0;
  int64_t sum = 0;
  for (const auto& name : *names) {
    if (const auto info = fs.stat(path + "/" + name)) sum += info->size;
  }
  return sum;
}

// Uses Apache's keys, including the java.* keys, because scripts look for them.
void fill_lines(zk::ServerEnvironment& environment) {
  utsname name{};
  ::uname(&name);
  std::array<char, PATH_MAX> cwd{};
  if (::getcwd(cwd.data(), cwd.size()) == nullptr) cwd[0] = 0;
  const passwd* user = ::getpwuid(::geteuid());
  struct sysinfo memory{};
  ::sysinfo(&memory);
  const auto mib = [&](unsigned long units) { return std::to_string(units * memory.mem_unit >> 20) + "MB"; };

  environment.environment = {
      {"java.version", "none"},
      {"java.vendor", "kz " KZ_VERSION},
      {"java.home", "<NA>"},  // what Java prints for a property that is not set
      {"java.class.path", "<NA>"},
      {"java.library.path", "<NA>"},
      {"java.io.tmpdir", "/tmp"},
      {"java.compiler", "<NA>"},
      {"os.name", name.sysname},
      {"os.arch", name.machine},
      {"os.version", name.release},
      {"user.name", process_user()},
      {"user.home", user ? user->pw_dir : "/"},
      {"user.dir", cwd.data()},
      {"os.memory.free", mib(memory.freeram)},
      {"os.memory.max", mib(memory.totalram)},
      {"os.memory.total", mib(memory.totalram)},
  };
  environment.host_name = name.nodename;
}

void fill_descriptors(zk::ServerEnvironment& environment, storage::FileSystem& fs) {
  if (const auto open = fs.list("/proc/self/fd")) environment.open_fds = std::ssize(*open);
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) == 0) environment.max_fds = static_cast<int64_t>(limit.rlim_cur);
}

int64_t newest_snapshot_seconds(storage::FileSystem& fs, const std::string& path) {
  const auto info = fs.stat(path);
  return info ? info->mtime_ms / 1000 : -1;
}

}  // namespace

std::string process_user() {
  const passwd* user = ::getpwuid(::geteuid());
  return user ? user->pw_name : std::to_string(::geteuid());
}

std::string process_metrics(storage::FileSystem& fs, int64_t started_ms) {
  zk::ServerEnvironment environment;
  fill_descriptors(environment, fs);
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  const auto seconds = [](const timeval& t) {
    return static_cast<double>(t.tv_sec) + static_cast<double>(t.tv_usec) / 1'000'000;
  };
  const ProcessMemory memory = read_process_memory(fs);

  std::string out;
  const auto metric = [&](const char* name, const char* help, const char* type, double value) {
    prometheus::head(out, name, type, help);
    out += fmt::format("{} {}\n", name, zk::java_double_text(value));
  };

  metric("process_cpu_seconds_total", "Total user and system CPU time spent in seconds.", "counter",
         seconds(usage.ru_utime) + seconds(usage.ru_stime));
  metric("process_start_time_seconds", "Start time of the process since unix epoch in seconds.", "gauge",
         static_cast<double>(started_ms) / 1000);
  metric("process_open_fds", "Number of open file descriptors.", "gauge", static_cast<double>(environment.open_fds));
  metric("process_max_fds", "Maximum number of open file descriptors.", "gauge",
         static_cast<double>(environment.max_fds));
  metric("process_virtual_memory_bytes", "Virtual memory size in bytes.", "gauge",
         static_cast<double>(memory.virtual_bytes));
  metric("process_resident_memory_bytes", "Resident memory size in bytes.", "gauge",
         static_cast<double>(memory.resident_bytes));
  return out;
}

EnvironmentReader::Directories EnvironmentReader::read_directories(storage::FileSystem& fs, const std::string& data,
                                                                   const std::string& log) {
  Directories out{directory_bytes(fs, data), directory_bytes(fs, log)};
  const auto files = storage::zk::list_by_zxid(fs, data, storage::zk::kSnapshotPrefix);
  if (files && !files->empty())
    out.snapshot = {files->back().zxid, newest_snapshot_seconds(fs, data + "/" + files->back().name)};
  return out;
}

void EnvironmentReader::refresh(zk::ServerEnvironment& environment, std::string_view word,
                                const storage::zk::DataDir& data_dir) {
  constexpr Duration kWaitMax = ms(200);
  environment.version = kZooKeeperRelease;
  environment.build = kBuiltOn;
  if (word == "envi") fill_lines(environment);
  if (word == "mntr") fill_descriptors(environment, fs_);
  if (word != "dirs" && word != "conf" && word != "lsnp") return;

  const auto take_result = [&](Duration wait) {
    if (reading_.wait_for(wait) == std::future_status::timeout) return;
    const Directories read = reading_.get();
    environment.data_dir_bytes = read.data_bytes;
    environment.log_dir_bytes = read.log_bytes;
    environment.snapshot = read.snapshot;
  };

  // Only the request that starts a reading waits for it. The result of a slow one is kept for later requests.
  if (reading_.valid()) take_result({});
  if (reading_.valid()) return;

  // If no thread can be started, std::async defers the reading to this one instead of throwing.
  constexpr auto kOnThreadIfPossible = std::launch::async | std::launch::deferred;
  reading_ =
      std::async(kOnThreadIfPossible, read_directories, std::ref(fs_), data_dir.snapshot_dir(), data_dir.log_dir());
  take_result(kWaitMax);
}

}  // namespace kz::server
