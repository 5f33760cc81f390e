// Supervisor: the first process of a container. It runs the servers as its children, passes stop signals on to them,
// and reaps orphans. A broker must not be that process itself: when process 1 dies, the kernel kills all others,
// including the watchdog that would close the broker's ZooKeeper session.
#pragma once
#include <sys/types.h>

#include <csignal>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace kz::cmd::container {

// The process must have no other thread, because the children are forked.
class Supervisor {
 public:
  // Runs in a child process and returns its exit status.
  using Body = std::function<int()>;

  Supervisor();

  // Waits for the step. Returns false if it failed, a server exited or a stop signal arrived.
  bool run_step(const Body& body);
  void start_server(const Body& body);
  // A helper may exit at any time. It is killed when the servers stop.
  void start_helper(const Body& body);
  // Waits for a stop signal, unless a step has failed or a server has exited. Then stops the servers, the last one
  // first. Returns the exit status of the container: that of the first failure, or else that of a server.
  int finish();

 private:
  pid_t spawn(const Body& body);
  // Waits for one signal and reaps the children that have exited. Returns false on timeout, or if no child is left.
  bool handle_signal(const timespec* timeout);
  bool is_stopping() const { return stop_signal_ != 0 || status_.has_value(); }

  sigset_t signals_{}, original_mask_{};
  std::vector<pid_t> servers_, helpers_;
  std::map<pid_t, std::optional<int>> children_;  // with the wait status of those that have exited
  int stop_signal_ = 0;
  std::optional<int> status_;
};

// Replaces the process with `kz ARGUMENTS`. Returns an exit status only if that fails.
int exec_kz(const std::vector<std::string>& arguments);
// The same for any program, which is looked up in PATH.
int exec_program(std::vector<std::string> argv);
// The path of the running program.
std::string own_program();

}  // namespace kz::cmd::container
