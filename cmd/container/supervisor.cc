#include "cmd/container/supervisor.h"

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <system_error>

#include "cmd/process/daemon.h"

namespace kz::cmd::container {
namespace {

int exit_status_of(int wait_status) {
  return WIFSIGNALED(wait_status) ? kSignalStatus + WTERMSIG(wait_status) : WEXITSTATUS(wait_status);
}

}  // namespace

Supervisor::Supervisor() {
  ::sigemptyset(&signals_);
  for (const int signal : {SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGCHLD}) ::sigaddset(&signals_, signal);
  std::signal(SIGCHLD, SIG_DFL);  // if it was ignored, there would be no exit statuses
  ::sigprocmask(SIG_BLOCK, &signals_, &original_mask_);
  // Under a start script or an init process, this is not process 1.
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
}

pid_t Supervisor::spawn(const Body& body) {
  std::fflush(nullptr);
  const pid_t pid = ::fork();
  if (pid < 0) throw std::system_error(errno, std::generic_category(), "cannot start a process");
  if (pid > 0) {
    children_[pid] = std::nullopt;
    return pid;
  }
  // In its own group, the child does not get the terminal's Ctrl-C, which would stop ZooKeeper before the broker.
  ::setpgid(0, 0);
  ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  ::sigprocmask(SIG_SETMASK, &original_mask_, nullptr);
  const int status = body();
  std::fflush(nullptr);
  ::_exit(status);
}

bool Supervisor::handle_signal(const timespec* timeout) {
  const int signal = ::sigtimedwait(&signals_, nullptr, timeout);
  if (signal < 0) return errno == EINTR;
  if (signal != SIGCHLD && signal != SIGQUIT) stop_signal_ = signal;  // a JVM survives SIGQUIT
  int wait_status = 0;
  pid_t pid = 0;
  while ((pid = ::waitpid(-1, &wait_status, WNOHANG)) > 0) {
    if (const auto child = children_.find(pid); child != children_.end() && !child->second) child->second = wait_status;
    if (std::erase(servers_, pid) == 0) continue;
    // A server that was told to stop reports success with 0 or with the signal's status.
    const int status = exit_status_of(wait_status);
    if (!status_ || *status_ == 0 || (*status_ == kSignalStatus + SIGTERM && status != 0)) status_ = status;
  }
  return pid == 0;
}

bool Supervisor::run_step(const Body& body) {
  if (is_stopping()) return false;
  const pid_t step = helpers_.emplace_back(spawn(body));
  while (!children_.at(step) && !is_stopping()) handle_signal(nullptr);
  if (!is_stopping() && *children_.at(step) != 0) status_ = exit_status_of(*children_.at(step));
  return !is_stopping();
}

void Supervisor::start_server(const Body& body) {
  if (!is_stopping()) servers_.push_back(spawn(body));
}

void Supervisor::start_helper(const Body& body) {
  if (!is_stopping()) helpers_.push_back(spawn(body));
}

int Supervisor::finish() {
  while (!is_stopping() && !servers_.empty()) handle_signal(nullptr);
  for (const pid_t helper : helpers_) {
    if (!children_.at(helper)) ::kill(helper, SIGKILL);
  }
  while (!servers_.empty()) {
    const pid_t server = servers_.back();
    ::kill(server, SIGTERM);
    while (!children_.at(server)) handle_signal(nullptr);
  }
  const int status = status_.value_or(stop_signal_ != 0 ? kSignalStatus + stop_signal_ : 0);
  if (status > kSignalStatus && status != kSignalStatus + SIGTERM && ::waitpid(-1, nullptr, WNOHANG) >= 0) {
    // A killed broker leaves its watchdog, which needs a moment to close the session.
    constexpr timespec kWatchdogTime{.tv_sec = 10, .tv_nsec = 0};
    while (handle_signal(&kWatchdogTime) && stop_signal_ == 0) continue;
  }
  return status;
}

int exec_program(std::vector<std::string> argv) {
  std::vector<char*> pointers;
  for (std::string& argument : argv) pointers.push_back(argument.data());
  pointers.push_back(nullptr);
  std::fflush(nullptr);
  ::execvp(pointers[0], pointers.data());
  std::fprintf(stderr, "kz container: cannot run %s: %s\n", pointers[0], std::strerror(errno));
  return 1;
}

std::string own_program() { return std::filesystem::read_symlink("/proc/self/exe"); }

int exec_kz(const std::vector<std::string>& arguments) {
  std::vector<std::string> argv{own_program()};
  argv.insert(argv.end(), arguments.begin(), arguments.end());
  return exec_program(std::move(argv));
}

}  // namespace kz::cmd::container
