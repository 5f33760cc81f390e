#include "cmd/server/kafka/session_watchdog.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstring>
#include <string>

#include "cmd/process/inherited_files.h"
#include "cmd/process/process_title.h"
#include "cmd/server/kafka/close_session.h"

namespace kz::cmd {

namespace {

// A message from the broker to the helper. Session id 0 means a clean shutdown. The password has 16 bytes
// (ConnectResponse).
struct WatchdogMessage {
  SessionId session = 0;
  std::array<char, 16> password{};
};

[[noreturn]] void run_watchdog(int socket, const broker::ZkClientPort::Config& zookeeper, const net::TlsConfig& tls,
                               pid_t broker) {
  // The helper must survive signals sent to the broker's process group or terminal.
  ::setsid();
  for (const int signal : {SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGPIPE}) std::signal(signal, SIG_IGN);
  // Close the inherited file descriptors, so that the helper does not keep the broker's pipes, files or ports open.
  const int null = ::open("/dev/null", O_RDWR);
  for (const int fd : {0, 1, 2}) ::dup2(null, fd);
  if (socket != 3) ::dup2(socket, 3);
  FileDescriptor from_broker(3);
  close_inherited_files(4, CloseTime::kNow);
  set_title("kz: ZooKeeper session watchdog of broker process " + std::to_string(broker));
  WatchdogMessage last;
  WatchdogMessage message;
  while (::recv(from_broker.get(), &message, sizeof message, MSG_WAITALL) == static_cast<ssize_t>(sizeof message)) {
    if (message.session == 0) ::_exit(0);
    last = message;
  }
  from_broker.reset();
  if (last.session != 0)
    server::close_session(zookeeper, tls, {last.session, std::string(last.password.data(), last.password.size())});
  ::_exit(0);
}

void send_to_watchdog(int socket, const WatchdogMessage& message) {
  // Ignore errors: if the helper was killed, the broker keeps running without it.
  static_cast<void>(::send(socket, &message, sizeof message, MSG_NOSIGNAL));
}

}  // namespace

std::unique_ptr<SessionWatchdog> SessionWatchdog::make(const broker::ZkClientPort::Config& zookeeper,
                                                       const net::TlsConfig& tls) {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) return nullptr;
  FileDescriptor broker_end(ends[0]);
  FileDescriptor helper_end(ends[1]);

  const pid_t broker = ::getpid();
  const pid_t child = ::fork();
  if (child == 0) {
    broker_end.reset();
    run_watchdog(helper_end.release(), zookeeper, tls, broker);
  }
  helper_end.reset();
  if (child < 0) return nullptr;
  return std::unique_ptr<SessionWatchdog>(new SessionWatchdog(std::move(broker_end), child));
}

SessionWatchdog::~SessionWatchdog() {
  send_to_watchdog(socket_.get(), {});
  ::kill(pid_, SIGKILL);  // a stopped helper would never read the message
  socket_.reset();
  ::waitpid(pid_, nullptr, 0);
}

void SessionWatchdog::set_session(const broker::ZkClientPort::SavedSession& session) const {
  WatchdogMessage message{session.id, {}};
  std::memcpy(message.password.data(), session.password.data(),
              std::min(session.password.size(), message.password.size()));
  send_to_watchdog(socket_.get(), message);
}

}  // namespace kz::cmd
