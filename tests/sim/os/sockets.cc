// Implements the socket system calls on the simulated network (--wrap; see tests/CMakeLists.txt). Calls on other file
// descriptors go to the kernel. A host's address is 10.0.a.b, where a and b are the two bytes of its number.
#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include <cerrno>
#include <cstdio>
#include <cstring>

#include "tests/sim/os/addresses.h"
#include "tests/sim/os/process.h"

namespace kz::sim {
namespace {

constexpr int kFirstFd = 1 << 20;

bool simulated(int fd) { return fd >= kFirstFd; }

SocketPtr find(int fd) {
  Process* process = Process::current();
  return process ? process->socket(fd) : nullptr;
}

int result(int error) {
  if (error == 0) return 0;
  errno = error;
  return -1;
}

int64_t moved(int64_t n) {
  if (n >= 0) return n;
  errno = static_cast<int>(-n);
  return -1;
}

Endpoint endpoint_of(const sockaddr* address) {
  in_addr ip{};
  uint16_t port = 0;
  if (address->sa_family == AF_INET6) {
    const auto* v6 = reinterpret_cast<const sockaddr_in6*>(address);
    std::memcpy(&ip, &v6->sin6_addr.s6_addr[12], 4);
    port = v6->sin6_port;
  } else {
    const auto* v4 = reinterpret_cast<const sockaddr_in*>(address);
    ip = v4->sin_addr;
    port = v4->sin_port;
  }
  const uint32_t number = ntohl(ip.s_addr);
  return {(number >> 24) == 10 ? static_cast<Party>(number & 0xffff) : 0, ntohs(port)};
}

void put(const Endpoint& endpoint, sockaddr* address, socklen_t* size) {
  sockaddr_in v4{};
  v4.sin_family = AF_INET;
  v4.sin_port = htons(endpoint.port);
  v4.sin_addr.s_addr = htonl(10u << 24 | static_cast<uint32_t>(endpoint.host));
  std::memcpy(address, &v4, sizeof v4);
  *size = sizeof v4;
}

}  // namespace

std::string ip_of(Party host) { return "10.0." + std::to_string(host >> 8) + "." + std::to_string(host & 0xff); }

}  // namespace kz::sim

using namespace kz::sim;

extern "C" {

int __real_socket(int domain, int type, int protocol);
int __wrap_socket(int domain, int type, int protocol) {
  Process* process = Process::current();
  return process ? process->open(std::make_shared<Socket>()) : __real_socket(domain, type, protocol);
}

int __real_close(int fd);
int __wrap_close(int fd) {
  if (!simulated(fd)) return __real_close(fd);
  if (Process* process = Process::current()) process->close(fd);
  return 0;
}

int __real_bind(int fd, const sockaddr* address, socklen_t size);
int __wrap_bind(int fd, const sockaddr* address, socklen_t size) {
  if (!simulated(fd)) return __real_bind(fd, address, size);
  const SocketPtr socket = find(fd);
  if (!socket) return result(EBADF);
  socket->local = {Process::current()->host(), endpoint_of(address).port};
  return 0;
}

int __real_listen(int fd, int backlog);
int __wrap_listen(int fd, int backlog) {
  if (!simulated(fd)) return __real_listen(fd, backlog);
  const SocketPtr socket = find(fd);
  return result(socket ? Process::current()->network().listen(socket, socket->local) : EBADF);
}

int __real_getsockname(int fd, sockaddr* address, socklen_t* size);
int __wrap_getsockname(int fd, sockaddr* address, socklen_t* size) {
  if (!simulated(fd)) return __real_getsockname(fd, address, size);
  const SocketPtr socket = find(fd);
  if (!socket) return result(EBADF);
  put(socket->local, address, size);
  return 0;
}

int __real_accept4(int fd, sockaddr* address, socklen_t* size, int flags);
int __wrap_accept4(int fd, sockaddr* address, socklen_t* size, int flags) {
  if (!simulated(fd)) return __real_accept4(fd, address, size, flags);
  const SocketPtr socket = find(fd);
  if (!socket) return result(EBADF);
  Process& process = *Process::current();
  SocketPtr next = process.network().accept(socket);
  if (!next) return result(EAGAIN);
  put(next->remote, address, size);
  return process.open(std::move(next));
}

int __real_connect(int fd, const sockaddr* address, socklen_t size);
int __wrap_connect(int fd, const sockaddr* address, socklen_t size) {
  if (!simulated(fd)) return __real_connect(fd, address, size);
  const SocketPtr socket = find(fd);
  if (!socket) return result(EBADF);
  Process& process = *Process::current();
  return result(process.network().connect(socket, process.host(), endpoint_of(address)));
}

int __real_setsockopt(int fd, int level, int option, const void* value, socklen_t size);
int __wrap_setsockopt(int fd, int level, int option, const void* value, socklen_t size) {
  return simulated(fd) ? 0 : __real_setsockopt(fd, level, option, value, size);
}

int __real_getsockopt(int fd, int level, int option, void* value, socklen_t* size);
int __wrap_getsockopt(int fd, int level, int option, void* value, socklen_t* size) {
  if (!simulated(fd)) return __real_getsockopt(fd, level, option, value, size);
  const SocketPtr socket = find(fd);
  if (!socket) return result(EBADF);
  *static_cast<int*>(value) = std::exchange(socket->error, 0);  // SO_ERROR
  return 0;
}

ssize_t __real_recv(int fd, void* into, size_t size, int flags);
ssize_t __wrap_recv(int fd, void* into, size_t size, int flags) {
  if (!simulated(fd)) return __real_recv(fd, into, size, flags);
  const SocketPtr socket = find(fd);
  if (!socket) return result(EBADF);
  Network& network = Process::current()->network();
  const kz::MutableBytes bytes{static_cast<std::byte*>(into), size};
  return moved((flags & MSG_PEEK) != 0 ? network.peek(socket, bytes) : network.receive(socket, bytes));
}

ssize_t __real_sendmsg(int fd, const msghdr* message, int flags);
ssize_t __wrap_sendmsg(int fd, const msghdr* message, int flags) {
  if (!simulated(fd)) return __real_sendmsg(fd, message, flags);
  const SocketPtr socket = find(fd);
  if (!socket) return result(EBADF);
  std::string all;
  for (size_t i = 0; i < message->msg_iovlen; ++i)
    all.append(static_cast<const char*>(message->msg_iov[i].iov_base), message->msg_iov[i].iov_len);
  return moved(Process::current()->network().send(socket, kz::as_bytes(all)));
}

}  // extern "C"
