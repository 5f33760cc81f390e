#include "cmd/deploy/agent/daemon_service.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <optional>
#include <string_view>
#include <utility>

#include "cmd/deploy/model/layout.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/system/files.h"
#include "cmd/deploy/system/record_file.h"
#include "core/base/result.h"
#include "core/text/number.h"

namespace kz::deploy {
namespace {

constexpr size_t kLogChunkBytesMax = size_t{4} << 20;

// The content of the pid file.
struct DaemonRecord {
  ProcessIdentity process{};
  bool ready = false;
};
BOOST_DESCRIBE_STRUCT(DaemonRecord, (), (process, ready))

std::string read_log_range(int fd, off_t position, off_t end) {
  std::string text(std::min(static_cast<size_t>(end - position), kLogChunkBytesMax), '\0');
  text.resize(static_cast<size_t>(std::max<ssize_t>(::pread(fd, text.data(), text.size(), position), 0)));
  return text;
}

// Implements ReadLog for a file. One that does not exist is empty. The cursor is "INODE:POSITION", and continues at the
// start of a file that has replaced the earlier one.
Fallible<LogChunk> read_log_file(const std::string& path, int32_t line_count, const std::string& cursor) {
  const FileDescriptor file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC));
  if (!file && errno == ENOENT) return LogChunk{.cursor = "0:0"};
  struct stat info{};
  if (!file || ::fstat(file.get(), &info) != 0) return file_failure("read", path, errno);

  const std::string prefix = fmt::format("{}:", info.st_ino);
  off_t position = 0;
  if (cursor.empty()) {
    position = std::max<off_t>(info.st_size - static_cast<off_t>(kLogChunkBytesMax), 0);
  } else if (cursor.starts_with(prefix)) {
    position = parse_integer_in<off_t>(cursor.substr(prefix.size()), 0, info.st_size).value_or(0);
  }
  std::string text = read_log_range(file.get(), position, info.st_size);
  // An unfinished line waits for the next call, unless it fills the chunk.
  if (const size_t end = text.rfind('\n') + 1; end > 0 || text.size() < kLogChunkBytesMax) text.resize(end);
  position += static_cast<off_t>(text.size());
  if (cursor.empty()) {
    size_t start = text.size();
    for (int32_t lines = 0; lines < line_count && start > 0; ++lines) {
      start = std::string_view(text).substr(0, start - 1).rfind('\n') + 1;
    }
    text.erase(0, start);
  }
  return LogChunk{.text = std::move(text), .cursor = prefix + std::to_string(position)};
}

class DaemonService final : public Service {
 public:
  DaemonService(LocalServer local, Release release)
      : server_(std::move(local)),
        release_(std::move(release)),
        pid_path_(role_dir(server_.host, server_.role) + "/daemon.json"),
        log_path_(role_dir(server_.host, server_.role) + "/logs/server.out") {}

  std::string name() const override { return "daemon"; }

  Fallible<ServiceState> state() override {
    auto record = RecordFile::read_existing<DaemonRecord>(pid_path_);
    if (!record || !is_alive(record->process)) {
      const std::optional<int> status = child_ ? child_->wait(std::chrono::milliseconds(0)) : std::nullopt;
      return ServiceState{.detail = status ? fmt::format("exit status {}", *status) : ""};
    }
    if (!record->ready && has_logged_readiness()) {
      record->ready = true;
      remember_readiness(record->process);
    }
    return ServiceState{.phase = record->ready ? ServicePhase::kRunning : ServicePhase::kStarting,
                        .pid = record->process.pid};
  }

  Fallible<void> enable() override { return {}; }
  Fallible<void> disable() override { return {}; }

  Fallible<void> start() override {
    KZ_TRY(const Account account, find_account(release_.user));
    KZ_TRY(RecordFile pid_file, RecordFile::open(pid_path_));
    if (const auto record = pid_file.read<DaemonRecord>(); record && is_alive(record->process)) return {};
    KZ_RETURN_IF_ERROR(
        pid_file.write(DaemonRecord()));  // reserves the space, so that no daemon runs without a pid file
    KZ_TRY(const FileDescriptor output, open_new_log(account));
    const mode_t own_mask = ::umask(027);  // as in the systemd unit
    Fallible<Subprocess> started = Subprocess::start(Program{
        .argv = server_command(server_.role, current_dir(server_.host, server_.role)),
        .environment = daemon_environment(account),
        .directory = release_.directory.empty() ? "/" : release_.directory,
        .account = account,
        .attachment = Attachment::kOwnSession,
        .output = output.get(),
        .errors = output.get(),
    });
    ::umask(own_mask);
    KZ_TRY(child_, std::move(started));
    scanned_bytes_ = 0;
    return pid_file.write(DaemonRecord{.process = identify_process(child_->pid()).value_or(ProcessIdentity())});
  }

  Fallible<void> stop(bool kill) override {
    const auto record = RecordFile::read_existing<DaemonRecord>(pid_path_);
    return record ? signal_process(record->process, kill ? SIGKILL : SIGTERM) : Fallible<void>();
  }

  // The directory belongs to the agent's user, so the agent's own permissions are safe.
  Fallible<LogChunk> read_log(int32_t line_count, const std::string& cursor) override {
    return read_log_file(log_path_, line_count, cursor);
  }

 private:
  // Keeps the output of the two earlier starts, because putting a release back is a start too.
  Fallible<FileDescriptor> open_new_log(const Account& account) const {
    KZ_RETURN_IF_ERROR(make_directory(role_dir(server_.host, server_.role) + "/logs"));
    ::rename((log_path_ + ".1").c_str(), (log_path_ + ".2").c_str());
    ::rename(log_path_.c_str(), (log_path_ + ".1").c_str());
    FileDescriptor file(::open(log_path_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_APPEND | O_CLOEXEC, 0640));
    if (!file) return file_failure("create", log_path_, errno);
    (void)!::fchown(file.get(), static_cast<uid_t>(-1), account.gid);
    return file;
  }

  // Start scripts and health checks for Apache's servers wait for the same lines.
  bool has_logged_readiness() {
    const FileDescriptor file(::open(log_path_.c_str(), O_RDONLY | O_CLOEXEC));
    struct stat info{};
    if (!file || ::fstat(file.get(), &info) != 0 || info.st_size < scanned_bytes_) return true;  // cannot tell
    const std::string text = read_log_range(file.get(), scanned_bytes_, info.st_size);
    scanned_bytes_ += static_cast<off_t>(text.rfind('\n') + 1);
    if (server_.role == Role::kBroker) return text.contains(" started (kafka.server.KafkaServer)");
    return text.contains("Starting quorum peer") || text.contains("Serving clients on port");
  }

  void remember_readiness(const ProcessIdentity& process) const {
    Fallible<RecordFile> pid_file = RecordFile::open(pid_path_);
    if (pid_file && pid_file->read<DaemonRecord>().value_or(DaemonRecord()).process == process) {
      (void)pid_file->write(DaemonRecord{.process = process, .ready = true});
    }
  }

  const LocalServer server_;
  const Release release_;
  const std::string pid_path_;
  const std::string log_path_;
  std::optional<Subprocess> child_;  // if this object has started the server
  off_t scanned_bytes_ = 0;          // of the log
};

}  // namespace

std::unique_ptr<Service> make_daemon_service(const LocalServer& server, const Release& release) {
  return std::make_unique<DaemonService>(server, release);
}

Environment daemon_environment(const Account& account) {
  Environment environment;
  for (const char* name : {"PATH", "TZ", "LANG", "LD_LIBRARY_PATH", "ASAN_OPTIONS", "TSAN_OPTIONS", "UBSAN_OPTIONS"}) {
    if (const char* value = std::getenv(name)) environment.emplace(name, value);
  }
  environment.emplace("USER", account.name);
  environment.emplace("LOGNAME", account.name);
  return environment;
}

}  // namespace kz::deploy
