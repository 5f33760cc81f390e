#include "cmd/process/daemon.h"

#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <sstream>
#include <thread>
#include <utility>

#include "cmd/process/end_signal.h"
#include "cmd/process/idle_memory.h"
#include "cmd/process/logging.h"
#include "core/base/log.h"
#include "core/text/number.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

constexpr auto kPollInterval = std::chrono::milliseconds(5);
constexpr char kServingMarker = '\x04';

sigset_t stop_signals() {
  sigset_t set;
  ::sigemptyset(&set);
  ::sigaddset(&set, SIGTERM);
  ::sigaddset(&set, SIGINT);
  if (stops_on_hangup()) ::sigaddset(&set, SIGHUP);
  // Held like the others, but only logged. A JVM survives it, so operators and the JDK's tools send it to servers.
  ::sigaddset(&set, SIGQUIT);
  return set;
}

bool write_whole(int fd, const void* data, size_t size) {
  return ::write(fd, data, size) == static_cast<ssize_t>(size);
}

// Runs in the daemon after the second fork: redirects the standard streams and ignores SIGHUP.
bool become_daemon(int out) {
  int null = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
  // In a chroot without /dev, a pipe with no writer behaves like /dev/null.
  if (std::array<int, 2> pipe{}; null < 0 && ::pipe2(pipe.data(), O_CLOEXEC) == 0) {
    FileDescriptor(pipe[1]).reset();
    null = pipe[0];
  }
  return null >= 0 && ::dup2(null, 0) >= 0 && ::dup2(out, 1) >= 0 && ::dup2(out, 2) >= 0 &&
         ::signal(SIGHUP, SIG_IGN) != SIG_ERR;
}

std::optional<int> parse_signal(const std::string& name) {
  const char* const unprefixed = name.c_str() + (::strncasecmp(name.c_str(), "SIG", 3) == 0 ? 3 : 0);
  for (int number = 0; number < NSIG; ++number) {
    const char* const known = ::sigabbrev_np(number);
    if (name == std::to_string(number) || (known != nullptr && ::strcasecmp(unprefixed, known) == 0)) return number;
  }
  return std::nullopt;
}

}  // namespace

Result<Daemon> Daemon::fork_off(const std::string& out_file) {
  FileDescriptor out(::open(out_file.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666));
  if (!out) return fail(errno == EACCES ? Errc::kPermission : Errc::kIo, "output file", errno);
  // Several servers on a host may share this file. Each daemon holds a shared lock, so the file is truncated only when
  // none is running.
  if (::flock(out.get(), LOCK_EX | LOCK_NB) == 0) (void)!::ftruncate(out.get(), 0);
  ::flock(out.get(), LOCK_SH | LOCK_NB);
  const off_t end = ::lseek(out.get(), 0, SEEK_END);
  const size_t out_start = end > 0 ? static_cast<size_t>(end) : 0;

  std::array<int, 2> pipe{};
  if (::pipe2(pipe.data(), O_CLOEXEC) != 0) return fail(Errc::kIo, "pipe", errno);
  FileDescriptor reader(pipe[0]);
  FileDescriptor writer(pipe[1]);
  const pid_t middle = ::fork();
  if (middle < 0) return fail(Errc::kIo, "fork", errno);
  if (middle == 0) {
    ::setsid();
    const pid_t inner = ::fork();
    if (inner != 0) ::_exit(inner < 0 ? 1 : 0);
    reader.reset();
    const pid_t pid = ::getpid();
    if (!become_daemon(out.get()) || !write_whole(writer.get(), &pid, sizeof pid)) ::_exit(1);
    // `out` is closed on return, because it would keep the file's space after the file has rolled out. It stays open
    // only if it is itself one of the standard streams.
    if (out.get() <= STDERR_FILENO) out.release();
    return Daemon(true, pid, std::move(writer), out_file, out_start);
  }

  writer.reset();
  out.reset();
  int status = 0;
  while (::waitpid(middle, &status, 0) < 0 && errno == EINTR) {
  }
  pid_t pid = -1;
  if (::read(reader.get(), &pid, sizeof pid) != static_cast<ssize_t>(sizeof pid)) {
    return fail(Errc::kIo, "fork", EAGAIN);
  }
  return Daemon(false, pid, std::move(reader), out_file, out_start);
}

// The pipe carries the process id, then any number of NUL-terminated dependency descriptions, then kServingMarker.
void Daemon::report_waiting(const std::string& what) {
  // A write error only means that the launcher has already exited.
  if (fd_) (void)write_whole(fd_.get(), what.c_str(), what.size() + 1);
}

void Daemon::report_serving() {
  // The launcher and the script that called it read the log as soon as they learn of the start.
  if (fd_) after_logging([pipe = std::move(fd_)] { (void)write_whole(pipe.get(), &kServingMarker, 1); });
}

Daemon::State Daemon::wait(int starting_ms, int waiting_ms) {
  auto until = std::chrono::steady_clock::now() + std::chrono::milliseconds(starting_ms);
  std::string received;
  while (true) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(until - std::chrono::steady_clock::now()).count();
    pollfd readable{fd_.get(), POLLIN, 0};
    const int ready = ::poll(&readable, 1, static_cast<int>(std::max<int64_t>(left, 0)));
    if (ready < 0 && errno == EINTR) continue;
    if (ready == 0) return process_alive(pid_) ? State::kRunning : State::kExited;
    std::array<char, 512> bytes;
    const ssize_t n = ::read(fd_.get(), bytes.data(), bytes.size());
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) return State::kExited;
    received.append(bytes.data(), static_cast<size_t>(n));
    for (size_t end; (end = received.find('\0')) != std::string::npos; received.erase(0, end + 1)) {
      if (waiting_for_.empty()) {
        until = std::min(until, std::chrono::steady_clock::now() + std::chrono::milliseconds(waiting_ms));
      }
      waiting_for_ = received.substr(0, end);
    }
    if (received.ends_with(kServingMarker)) return State::kServing;
  }
}

std::string Daemon::output() const {
  const std::string text = storage::posix_fs().read_data_file(out_file_).value_or("");
  return text.substr(std::min(out_start_, text.size()));
}

bool Daemon::print_lines(std::string_view kind, std::string_view text) const {
  std::string found;
  std::istringstream lines(output());
  for (std::string line; std::getline(lines, line);) {
    if (line.contains(kind) && line.contains(text)) found += line + "\n";
  }
  std::fputs(found.c_str(), stderr);
  return !found.empty();
}

std::string Daemon::last_line() const {
  std::string text = output();
  text.erase(std::min(text.find_last_not_of('\n') + 1, text.size()));
  return text.substr(text.rfind('\n') + 1);
}

std::optional<pid_t> read_pid_file(const std::string& path) {
  const auto text = storage::posix_fs().read_file(path);
  if (!text) return std::nullopt;
  const auto pid = leading_integer<pid_t>(*text);
  return pid && *pid > 0 ? pid : std::nullopt;
}

Status write_pid_file(const std::string& path, pid_t pid) {
  KZ_TRY(auto file, storage::posix_fs().open(path, storage::OpenMode::kTruncate));
  return file->pwrite(as_bytes(std::to_string(pid)), 0);
}

bool process_alive(pid_t pid) {
  if (::kill(pid, 0) != 0 && errno == ESRCH) return false;
  // The format is "pid (name) state ...". The name may contain any character, so look for the last parenthesis.
  const auto file = storage::posix_fs().open("/proc/" + std::to_string(pid) + "/stat", storage::OpenMode::kRead);
  if (!file) return ::kill(pid, 0) == 0 || errno == EPERM;  // just exited, or no /proc
  std::array<std::byte, 512> bytes;
  const auto got = (*file)->pread(bytes, 0);
  if (!got) return false;
  const std::string_view text = as_text(Bytes(bytes).first(*got));
  const size_t close = text.rfind(") ");
  return close == std::string_view::npos || (text[close + 2] != 'Z' && text[close + 2] != 'X');
}

std::string command_line_of(pid_t pid) {
  const auto file = storage::posix_fs().open("/proc/" + std::to_string(pid) + "/cmdline", storage::OpenMode::kRead);
  if (!file) return {};
  std::string text(65536, '\0');
  const auto got = (*file)->pread(std::as_writable_bytes(std::span(text)), 0);
  text.resize(got.value_or(0));
  while (!text.empty() && text.back() == '\0') text.pop_back();
  std::replace(text.begin(), text.end(), '\0', ' ');
  return text;
}

std::vector<pid_t> find_processes(const std::vector<std::string>& words) {
  std::vector<pid_t> found;
  const auto names = storage::posix_fs().list("/proc");
  if (!names) return found;
  for (const auto& name : *names) {
    const pid_t pid = parse_integer<pid_t>(name).value_or(0);
    if (pid == 0 || pid == ::getpid()) continue;
    const std::string line = command_line_of(pid);
    const bool all =
        std::all_of(words.begin(), words.end(), [&](const auto& word) { return line.find(word) != std::string::npos; });
    if (!line.empty() && all && process_alive(pid)) found.push_back(pid);
  }
  std::sort(found.begin(), found.end());
  return found;
}

std::vector<pid_t> find_servers(const std::string& main_class, const std::vector<std::string>& commands) {
  std::vector<pid_t> found = find_processes({"java", main_class});
  for (const std::string& command : commands) {
    for (const pid_t pid : find_processes({command})) {
      std::error_code ignored;
      const auto program = std::filesystem::read_symlink("/proc/" + std::to_string(pid) + "/exe", ignored);
      if (!program.filename().string().starts_with("kz")) continue;  // such as an editor

      // The name of a command can also be that of a host, a directory or a topic.
      const std::string line = command_line_of(pid) + " ";
      const bool runs_command = line.contains("kz " + command + " ") || line.contains(command + ".sh ") ||
                                line.substr(0, line.find(' ')).ends_with(command);
      if (runs_command && std::ranges::count(found, pid) == 0) found.push_back(pid);
    }
  }
  return found;
}

bool wait_for_exit(pid_t pid, int timeout_ms) {
  const auto until = std::chrono::steady_clock::now() + std::chrono::milliseconds(timeout_ms);
  while (process_alive(pid)) {
    if (std::chrono::steady_clock::now() >= until) return false;
    std::this_thread::sleep_for(kPollInterval);
  }
  return true;
}

int signal_servers(const char* kind, const std::vector<pid_t>& servers, const std::string& signal_name) {
  const std::optional<int> number = signal_name.empty() ? SIGTERM : parse_signal(signal_name);
  if (!number) {
    std::fprintf(stderr, "%s-server-stop: SIGNAL=%s is not a signal. `kill -l` lists them.\n", kind,
                 signal_name.c_str());
    return 1;
  }
  if (servers.empty()) std::printf("No %s server to stop\n", kind);
  int status = 1;
  for (const pid_t pid : servers) {
    if (::kill(pid, *number) == 0) {
      status = 0;
    } else {
      std::fprintf(stderr, "%s-server-stop: process %d: %s\n", kind, pid, std::strerror(errno));
    }
  }
  return status;
}

void hold_stop_signals() {
  const sigset_t set = stop_signals();
  ::pthread_sigmask(SIG_BLOCK, &set, nullptr);
  ::signal(SIGPIPE, SIG_IGN);
}

int wait_for_stop_signal() {
  const sigset_t set = stop_signals();
  constexpr timespec kTrimInterval{.tv_sec = 3, .tv_nsec = 0};
  IdleMemory memory;
  while (true) {
    const int signal = ::sigtimedwait(&set, nullptr, &kTrimInterval);
    if (signal == SIGQUIT) {
      log::Logger("kz").warn(
          "Ignoring SIGQUIT: kz has no JVM, so there is no thread dump. SIGTERM or Ctrl-C stops the server");
    } else if (signal > 0) {
      return signal;
    } else if (errno == EAGAIN) {
      memory.trim_if_idle();
    }
  }
}

bool stop_requested() {
  const sigset_t set = stop_signals();
  sigset_t pending;
  return ::sigpending(&pending) == 0 && std::ranges::any_of(std::array{SIGTERM, SIGINT, SIGHUP}, [&](int signal) {
           return ::sigismember(&set, signal) == 1 && ::sigismember(&pending, signal) == 1;
         });
}

void request_stop() { ::kill(::getpid(), SIGTERM); }

}  // namespace kz::cmd
