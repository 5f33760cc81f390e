// SocketGate withholds the input of a reactor's sockets, as a network partition would. Only `kz dev` implements it.
#pragma once
#include <functional>

namespace kz::net {

class Reactor;

// Called on the threads of all reactors that use it.
class SocketGate {
 public:
  virtual ~SocketGate() = default;
  // Returns a function that tells whether the input of `fd` is being withheld, or an empty one if it never is. The
  // function is destroyed when the reactor has stopped watching `fd`.
  virtual std::function<bool()> watch(int fd) = 0;
};

// Applies to the sockets that the reactor starts to watch later. `gate` outlives the reactor. Thread-safe.
void set_socket_gate(Reactor& reactor, SocketGate& gate);

}  // namespace kz::net
