// Daemonization, pid files and stop signals: the equivalent of `nohup java ... &` and the JVM's signal handling.
// Fork and block signals before any thread or logging is started.
#pragma once
#include <sys/types.h>

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/file_descriptor.h"
#include "core/base/result.h"

namespace kz::cmd {

// Connects a daemon to the process that launched it. fork_off() returns in both processes; is_daemon() tells them
// apart.
class Daemon {
 public:
  // Double-forks into a new session. Standard input is /dev/null; standard output and error go to `out_file`, which is
  // truncated unless another daemon is writing to it. The working directory is unchanged, because configurations may
  // contain relative paths. Errors are returned in the launcher.
  static Result<Daemon> fork_off(const std::string& out_file);
  Daemon(Daemon&&) noexcept = default;
  Daemon& operator=(Daemon&&) = delete;

  bool is_daemon() const { return is_daemon_; }
  pid_t pid() const { return pid_; }  // the daemon's process id
  const std::string& out_file() const { return out_file_; }

  // In the daemon: reports a dependency that may block startup for a long time, e.g. "ZooKeeper at localhost:2181".
  void report_waiting(const std::string& what);
  // In the daemon: reports that startup is complete, as soon as the log says so too. Does not block.
  void report_serving();

  enum class State {
    kServing,  // the daemon called report_serving()
    kRunning,  // still starting when the timeout expired
    kExited,   // exited during startup
  };
  // In the launcher: waits until the daemon is serving or has exited. Waits at most `starting_ms` in total, and at most
  // `waiting_ms` after the first report_waiting().
  State wait(int starting_ms, int waiting_ms);
  // In the launcher, after wait(): the dependency that the daemon last reported, or empty.
  const std::string& waiting_for() const { return waiting_for_; }
  // In the launcher: everything written to `out_file` since the daemon started.
  std::string output() const;
  // In the launcher: copies the lines of output() that contain both `kind`, such as " WARN ", and `text` to standard
  // error. Returns whether there are any.
  bool print_lines(std::string_view kind, std::string_view text = "") const;
  // In the launcher: the last line of output(), which explains why a failed daemon exited.
  std::string last_line() const;

 private:
  Daemon(bool is_daemon, pid_t pid, FileDescriptor fd, std::string out_file, size_t out_start)
      : is_daemon_(is_daemon), pid_(pid), fd_(std::move(fd)), out_file_(std::move(out_file)), out_start_(out_start) {}
  bool is_daemon_;
  pid_t pid_;
  FileDescriptor fd_;  // pipe: the write end in the daemon, the read end in the launcher
  std::string out_file_;
  size_t out_start_;  // file position where this daemon's output starts; the file may be shared
  std::string waiting_for_;
};

// Returns the process id in a pid file, or nullopt if the file is missing or does not contain one.
std::optional<pid_t> read_pid_file(const std::string& path);
// Writes no trailing newline, like zkServer.sh.
Status write_pid_file(const std::string& path, pid_t pid);

bool process_alive(pid_t pid);  // false for zombies
// Returns the process's arguments, separated by spaces. Empty if the process does not exist or is not visible.
std::string command_line_of(pid_t pid);
// Returns the other processes whose command line contains all of the words, in any order.
std::vector<pid_t> find_processes(const std::vector<std::string>& words);
// Returns the servers that Apache's stop script finds by `main_class`. kz's process title has that class too, unless
// the server is still starting or the title was truncated, so this also returns the kz processes that run one of
// `commands`.
std::vector<pid_t> find_servers(const std::string& main_class, const std::vector<std::string>& commands);
// Waits for the process to exit. Returns false on timeout.
bool wait_for_exit(pid_t pid, int timeout_ms);
// Does the work of Apache's `kind`-server-stop.sh, and prints its errors. `signal_name` is an argument of `kill -s`, or
// empty for SIGTERM. Returns the exit status: 0 if any of the servers got the signal.
int signal_servers(const char* kind, const std::vector<pid_t>& servers, const std::string& signal_name);

// Blocks SIGTERM, SIGINT and SIGHUP in this thread and in the threads that it starts, so that wait_for_stop_signal()
// receives them. SIGHUP stays ignored in daemons and under nohup. Also ignores SIGPIPE, and blocks SIGQUIT, which
// wait_for_stop_signal() only logs.
void hold_stop_signals();
// Blocks until a stop signal arrives and returns its number. While waiting, periodically returns free memory to the
// system.
int wait_for_stop_signal();
// Like a JVM, a server stopped by a signal exits with this value plus the signal number: 143 for SIGTERM.
inline constexpr int kSignalStatus = 128;
// Whether a stop signal is pending.
bool stop_requested();
// Makes wait_for_stop_signal() return, for example after a fatal error. Thread-safe.
void request_stop();

}  // namespace kz::cmd
