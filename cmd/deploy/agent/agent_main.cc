#include "cmd/deploy/agent/agent_main.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <openssl/ssl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <stop_token>
#include <thread>
#include <utility>

#include "cmd/deploy/agent/certificates.h"
#include "cmd/deploy/agent/cluster_handlers.h"
#include "cmd/deploy/agent/dispatch.h"
#include "cmd/deploy/agent/host_handlers.h"
#include "cmd/deploy/agent/host_lock.h"
#include "cmd/deploy/agent/kerberos_helper.h"
#include "cmd/deploy/agent/restart_mark_handlers.h"
#include "cmd/deploy/agent/step.h"
#include "cmd/deploy/agent/zookeeper_data.h"
#include "cmd/deploy/system/channel.h"
#include "cmd/deploy/system/stoppable_sleep.h"
#include "cmd/process/logging.h"

namespace kz::deploy {
namespace {

// The agent exits if the operator neither sends nor receives anything for this long.
constexpr std::chrono::seconds kOperatorSilenceTimeout{30};
// How long a request or the cleanup may continue after the operator has disconnected.
constexpr std::chrono::seconds kAbandonedWorkTimeout{30};

// Moves the protocol away from the standard streams, so that stray output cannot corrupt it.
Channel take_standard_streams() {
  FileDescriptor input(::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1));
  FileDescriptor output(::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1));
  ::dup2(STDERR_FILENO, STDOUT_FILENO);
  return {std::move(input), std::move(output)};
}

class AgentServer {
 public:
  AgentServer() : watcher_([this](const std::stop_token& stop) { watch_connection(stop); }) {}

  int serve() {
    Handlers handlers;
    add_host_handlers(handlers, lock_, channel_);
    add_cluster_handlers(handlers);
    add_restart_mark_handlers(handlers);
    add_certificate_handlers(handlers);
    add_zookeeper_data_handlers(handlers);
    const int status = serve_requests(handlers);
    disconnected_ = true;
    lock_.mark_disconnected();
    return status;
  }

 private:
  int serve_requests(const Handlers& handlers) {
    while (true) {
      const auto line = channel_.read_line(kOperatorSilenceTimeout);
      if (!line && line.error() == ChannelError::kClosed) return 0;
      if (!line) {
        fmt::print(stderr, "kz deploy agent: {}\n",
                   line.error() == ChannelError::kTooLong
                       ? "the request is too large"
                       : fmt::format("received nothing for {} seconds", kOperatorSilenceTimeout.count()));
        return 1;
      }
      if (line->empty()) continue;
      busy_ = true;
      const std::string response = dispatch_request(handlers, session_, *line);
      busy_ = false;
      if (!channel_.write(response, "\n", kOperatorSilenceTimeout)) return 1;
    }
  }

  // Runs beside the handlers, which may block. Every change to the host is atomic, so exiting during one is safe.
  void watch_connection(const std::stop_token& stop) {
    using Clock = std::chrono::steady_clock;
    Clock::time_point last_connected = Clock::now();
    Clock::time_point last_keepalive = last_connected;
    while (sleep_unless_stopped(stop, std::chrono::milliseconds(100))) {
      const Clock::time_point now = Clock::now();
      if (disconnected_ || channel_.is_output_closed()) {
        lock_.mark_disconnected();
        if (now - last_connected > kAbandonedWorkTimeout) ::_exit(1);
        continue;
      }
      last_connected = now;
      if (busy_ && now - last_keepalive >= kKeepaliveInterval) {
        channel_.send_keepalive();
        last_keepalive = now;
      }
    }
  }

  Channel channel_ = take_standard_streams();
  HostLock lock_;
  AgentSession session_;
  std::atomic<bool> busy_ = false;
  std::atomic<bool> disconnected_ = false;
  std::jthread watcher_;  // last, so that it stops first
};

}  // namespace

int run_agent(const std::vector<std::string>& args) {
  if (args.size() == 1 && args[0] == "check") {
    // A binary that is not static loads OpenSSL on first use, and exits with an error if it is missing.
    if (OPENSSL_init_ssl(0, nullptr) != 1) return 1;
    std::puts(KZ_VERSION);
    return 0;
  }
  ::umask(022);
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGCHLD, SIG_DFL);  // if it was ignored, there would be no exit statuses
  if (args.size() == 1 && args[0] == "kerberos") return run_kerberos_helper();
  delegate_logins_to_helper();
  if (args.size() == 2 && args[0] == "step") return run_step(args[1]);
  if (!args.empty()) {
    std::fputs("kz deploy agent: unknown arguments; this command is only for use by `kz deploy`\n", stderr);
    return 1;
  }
  cmd::start_tool_logging();
  return AgentServer().serve();
}

}  // namespace kz::deploy
