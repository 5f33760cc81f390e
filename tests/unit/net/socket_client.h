// A blocking client socket and polling helpers for the tests of net/.
#pragma once
#include <arpa/inet.h>
#include <doctest/doctest.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <cstring>
#include <string>
#include <thread>

#include "core/base/check.h"
#include "net/reactor.h"

namespace kz::net::test {

// The timeout for expected events. It is generous for busy machines, and only a failing test waits this long.
inline constexpr std::chrono::minutes kWaitTimeout(2);
// A timeout that never expires during a test.
inline constexpr Duration kNever = ms(3'600'000);

class SocketClient {
 public:
  explicit SocketClient(uint16_t port, int receive_buffer = 0) : fd_(::socket(AF_INET, SOCK_STREAM, 0)) {
    if (receive_buffer > 0) ::setsockopt(fd_, SOL_SOCKET, SO_RCVBUF, &receive_buffer, sizeof receive_buffer);
    sockaddr_in a{};
    a.sin_family = AF_INET;
    a.sin_port = htons(port);
    a.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    KZ_ASSERT(::connect(fd_, reinterpret_cast<sockaddr*>(&a), sizeof a) == 0);
  }
  ~SocketClient() { close(); }
  SocketClient(const SocketClient&) = delete;
  SocketClient& operator=(const SocketClient&) = delete;

  int fd() const { return fd_; }
  void close() {
    if (fd_ >= 0) ::close(fd_);
    fd_ = -1;
  }
  // Returns false if the peer has closed the connection.
  bool write(std::string_view bytes) {
    while (!bytes.empty()) {
      const ssize_t n = ::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (n <= 0) return false;
      bytes.remove_prefix(static_cast<size_t>(n));
    }
    return true;
  }
  // Reads n bytes, or fewer if the peer closes the connection. Fails the test on a timeout.
  std::string read(size_t n) {
    std::string out(n, '\0');
    size_t have = 0;
    while (have < n) {
      pollfd p{fd_, POLLIN, 0};
      if (::poll(&p, 1, static_cast<int>(kWaitTimeout / std::chrono::milliseconds(1))) <= 0) {
        FAIL_CHECK("the peer has neither sent nor closed");
        break;
      }
      const ssize_t got = ::recv(fd_, out.data() + have, n - have, 0);
      if (got <= 0) break;
      have += static_cast<size_t>(got);
    }
    out.resize(have);
    return out;
  }
  std::string read_frame() {
    const std::string head = read(4);
    if (head.size() < 4) return "<closed>";
    uint32_t be;
    std::memcpy(&be, head.data(), 4);
    return read(ntohl(be));
  }
  bool closed_by_peer() { return read(1).empty(); }
  // Returns true if the socket becomes readable within `wait_ms`.
  bool readable(int wait_ms) {
    pollfd p{fd_, POLLIN, 0};
    return ::poll(&p, 1, wait_ms) > 0;
  }

 private:
  int fd_;
};

inline std::string prefix(size_t n) {
  const uint32_t be = htonl(static_cast<uint32_t>(n));
  return std::string(reinterpret_cast<const char*>(&be), 4);
}
inline std::string framed(std::string_view body) { return prefix(body.size()) + std::string(body); }

// Returns a socket option of the server side of the client's connection, which must be in this process.
inline int accepted_with(const SocketClient& client, int level, int option) {
  sockaddr_in own{}, peer{};
  socklen_t size = sizeof own;
  ::getsockname(client.fd(), reinterpret_cast<sockaddr*>(&own), &size);
  for (int fd = 0; fd < 1024; ++fd) {
    size = sizeof peer;
    if (::getpeername(fd, reinterpret_cast<sockaddr*>(&peer), &size) != 0 || peer.sin_port != own.sin_port) continue;
    int value = 0;
    size = sizeof value;
    KZ_ASSERT(::getsockopt(fd, level, option, &value, &size) == 0);
    return value;
  }
  KZ_UNREACHABLE("the connection has not been accepted");
}

// Polls until the condition is true. Returns false on a timeout.
template <class F>
bool eventually(F condition) {
  const auto until = std::chrono::steady_clock::now() + kWaitTimeout;
  while (!condition()) {
    if (std::chrono::steady_clock::now() > until) return false;
    std::this_thread::sleep_for(std::chrono::microseconds(100));  // yield the CPU to the code under test
  }
  return true;
}

// Like eventually(), but evaluates the condition on the reactor's thread.
template <class F>
bool eventually_on(Reactor& reactor, F condition) {
  return eventually([&] {
    bool yes = false;
    reactor.run_sync([&] { yes = condition(); });
    return yes;
  });
}

}  // namespace kz::net::test
