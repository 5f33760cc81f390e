#include "cmd/process/session_watchdog.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstring>
#include <string>

#include "cmd/process/process_title.h"
#include "cmd/process/close_session.h"

namespace kz::cmd {

namespace {

// What the broker tells: a session, or goodbye with id 0. The password is 16 bytes (ConnectResponse).
struct Word {
  SessionId session = 0;
  std::array<char, 16> password{};
};

[[noreturn]] void wait_for_the_end(int socket, const broker::ZkClientPort::Config& zookeeper, const net::TlsConfig& tls,
                                   pid_t broker) {
  // Whatever ends the broker's process group, terminal or script must not end this before it has spoken.
  ::setsid();
  for (const int signal : {SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGPIPE}) std::signal(signal, SIG_IGN);
  // Nobody waits for output of this process, and no file or port of the broker is kept from others.
  const int null = ::open("/dev/null", O_RDWR);
  for (const int fd : {0, 1, 2}) ::dup2(null, fd);
  if (socket != 3) ::dup2(socket, 3);
  ::close_range(4, ~0U, 0);
  set_title("kz: ends the ZooKeeper session of broker process " + std::to_string(broker) + " if that is killed");
  Word last;
  Word word;
  while (::recv(3, &word, sizeof word, MSG_WAITALL) == static_cast<ssize_t>(sizeof word)) {
    if (word.session == 0) ::_exit(0);
    last = word;
  }
  ::close(3);
  if (last.session != 0)
    server::close_session(zookeeper, tls, {last.session, std::string(last.password.data(), last.password.size())});
  ::_exit(0);
}

void tell(int socket, const Word& word) {
  // A helper that was killed itself costs nothing but its service.
  static_cast<void>(::send(socket, &word, sizeof word, MSG_NOSIGNAL));
}

}  // namespace

std::unique_ptr<SessionWatchdog> SessionWatchdog::make(const broker::ZkClientPort::Config& zookeeper, const net::TlsConfig& tls) {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) return nullptr;
  const pid_t broker = ::getpid();
  const pid_t child = ::fork();
  if (child == 0) {
    ::close(ends[0]);
    wait_for_the_end(ends[1], zookeeper, tls, broker);
  }
  ::close(ends[1]);
  if (child > 0) return std::unique_ptr<SessionWatchdog>(new SessionWatchdog(ends[0], child));
  ::close(ends[0]);
  return nullptr;
}

SessionWatchdog::~SessionWatchdog() {
  tell(socket_, {});
  ::kill(pid_, SIGKILL);  // it may be stopped, and would never read that
  ::close(socket_);
  ::waitpid(pid_, nullptr, 0);
}

void SessionWatchdog::remember(const broker::ZkClientPort::SavedSession& session) const {
  Word word{session.id, {}};
  std::memcpy(word.password.data(), session.password.data(), std::min(session.password.size(), word.password.size()));
  tell(socket_, word);
}

}  // namespace kz::cmd
