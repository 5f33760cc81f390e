// Listener accepts connections on a listening socket and passes the non-blocking file descriptors to a callback. It
// stops accepting when only the file descriptors reserved for log files are left (core/base/file_descriptor_budget.h).
// New connections then wait in the listen backlog.
//
// Except for the constructor, use it only on the reactor's thread.
#pragma once
#include <functional>
#include <memory>

#include "core/base/lifetime.h"
#include "net/reactor.h"
#include "net/socket.h"
#include "net/warning_interval.h"
#include "net/watch.h"

namespace kz::net {

class Listener {
 public:
  using Accepted = std::function<void(int fd, const Address& peer)>;
  enum class Kind : uint8_t { kClients, kServers /* of the same ensemble */ };
  // Takes ownership of `fd`, which comes from listen_socket().
  Listener(Reactor& reactor, int fd, Accepted accepted, Kind kind = Kind::kClients);
  void start();  // connections wait in the backlog until this is called
  void pause() { paused_ = true; }
  void resume();

 private:
  void accept_some();
  bool has_spare_file_descriptors() const;
  void wait_for_descriptors(int error_number);
  Reactor& reactor_;
  Accepted accepted_;
  const Kind kind_;
  Watch watch_;
  bool started_ = false, paused_ = false;
  bool waiting_ = false;  // waiting for free file descriptors
  WarningInterval warning_;
  Lifetime lifetime_;
};

}  // namespace kz::net
