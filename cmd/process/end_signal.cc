#include "cmd/process/end_signal.h"

#include <csignal>

namespace kz::cmd {
namespace {
volatile std::sig_atomic_t g_end_signal = 0;
void on_end_signal(int number) { g_end_signal = number; }
}  // namespace

bool hangup_ends() {
  struct sigaction now = {};
  return sigaction(SIGHUP, nullptr, &now) == 0 && now.sa_handler != SIG_IGN;
}

void catch_end_signals() {
  struct sigaction action = {};
  action.sa_handler = on_end_signal;
  sigaction(SIGINT, &action, nullptr);
  sigaction(SIGTERM, &action, nullptr);
  if (hangup_ends()) sigaction(SIGHUP, &action, nullptr);
}

int end_signal() { return g_end_signal; }
int status_at_end(int status) { return g_end_signal != 0 ? 128 + end_signal() : status; }

}  // namespace kz::cmd
