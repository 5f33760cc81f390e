#include "cmd/process/end_signal.h"

#include <sys/eventfd.h>

#include <cerrno>
#include <csignal>

namespace kz::cmd {
namespace {
volatile std::sig_atomic_t g_end_signal = 0;
volatile std::sig_atomic_t g_wake_fd = -1;

void on_end_signal(int number) {
  const int saved_errno = errno;
  g_end_signal = number;
  if (g_wake_fd >= 0) ::eventfd_write(g_wake_fd, 1);
  errno = saved_errno;
}
}  // namespace

bool stops_on_hangup() {
  struct sigaction now = {};
  return sigaction(SIGHUP, nullptr, &now) == 0 && now.sa_handler != SIG_IGN;
}

void catch_end_signals(int wake_fd) {
  g_wake_fd = wake_fd;
  struct sigaction action = {};
  action.sa_handler = on_end_signal;
  sigaction(SIGINT, &action, nullptr);
  sigaction(SIGTERM, &action, nullptr);
  if (stops_on_hangup()) sigaction(SIGHUP, &action, nullptr);
}

int end_signal() { return g_end_signal; }
int status_at_end(int status) { return g_end_signal != 0 ? 128 + end_signal() : status; }

}  // namespace kz::cmd
