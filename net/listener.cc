#include "net/listener.h"

#include <fcntl.h>

#include <cerrno>
#include <cstring>

#include "core/base/file_descriptor.h"
#include "core/base/file_descriptor_budget.h"
#include "core/base/log.h"

namespace kz::net {
namespace {
constexpr int kAcceptsPerEvent = 64;
constexpr Duration kAcceptRetry = ms(100);  // when the process is out of file descriptors
const log::Logger& listener_log() {
  static const log::Logger l("kz.net.Listener");
  return l;
}
}  // namespace

Listener::Listener(Reactor& reactor, int fd, Accepted accepted, Kind kind)
    : reactor_(reactor),
      accepted_(std::move(accepted)),
      kind_(kind),
      watch_(reactor, fd, [this] { accept_some(); }, [] {}) {}

void Listener::start() {
  started_ = true;
  watch_.arm_read();
}

void Listener::resume() {
  paused_ = false;
  if (started_ && !waiting_) watch_.arm_read();
}

void Listener::accept_some() {
  const auto alive = lifetime_.token();
  for (int i = 0; i < kAcceptsPerEvent && !paused_; ++i) {
    if (!has_spare_file_descriptors()) return wait_for_descriptors(EMFILE);
    Address peer;
    peer.size = sizeof peer.storage;
    const int fd = ::accept4(watch_.fd(), peer.get(), &peer.size, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd >= 0) {
      accepted_(fd, peer);
      if (alive.expired()) return;
      continue;
    }
    if (errno == EAGAIN || errno == EWOULDBLOCK) break;
    if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) return wait_for_descriptors(errno);
    // ECONNABORTED and the network errors of accept(2) affect only one connection, so continue with the next.
  }
  if (!paused_) watch_.arm_read();
}

// The kernel always allocates the lowest free file descriptor. If that is at or above the limit for connections, all
// lower ones are in use.
bool Listener::has_spare_file_descriptors() const {
  if (file_descriptor_budget().limit() == FileDescriptorBudget::kNoLimit) return true;
  const FileDescriptor lowest(::fcntl(watch_.fd(), F_DUPFD_CLOEXEC, 0));
  if (!lowest) return false;
  return lowest.get() <
         (kind_ == Kind::kClients ? file_descriptor_budget().for_clients() : file_descriptor_budget().for_servers());
}

void Listener::wait_for_descriptors(int error_number) {
  if (!waiting_ && warning_.is_due(reactor_.now().mono)) {
    if (error_number == EMFILE) {
      listener_log().warn(
          "Too many open files: new connections wait until others are closed. The limit is {} file descriptors, of "
          "which {} are reserved for files; raise the limit (ulimit -n, LimitNOFILE=)",
          file_descriptor_budget().limit(), file_descriptor_budget().limit() - file_descriptor_budget().for_clients());
    } else {
      listener_log().warn("Cannot accept new connections until others are closed: {}", std::strerror(error_number));
    }
  }
  waiting_ = true;
  reactor_.after(kAcceptRetry, lifetime_.guard([this] {
    if (!has_spare_file_descriptors()) return wait_for_descriptors(EMFILE);
    waiting_ = false;
    if (!paused_) watch_.arm_read();
  }));
}

}  // namespace kz::net
