// Watch reports when a file descriptor is readable or writable. Each arm call produces one callback, and the callback
// may arm the watch again.
// Use it only on the reactor's thread. No callback is called after destruction.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>

#include "net/reactor.h"

namespace kz::net {

class Watch {
 public:
  using Callback = std::move_only_function<void()>;
  // Takes ownership of `fd`, which must be non-blocking. The destructor closes it.
  Watch(Reactor& reactor, int fd, Callback readable, Callback writable);
  ~Watch();
  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;
  int fd() const;
  int release();  // returns the file descriptor without closing it; only the destructor may be called afterward
  // When to call the readable callback. TLS may already have buffered input, or may have to write before it can read.
  enum class When : uint8_t { kReadable, kWritable, kNow };
  void arm_read(When when = When::kReadable);  // does nothing if already armed
  void arm_write();                            // does nothing if already armed
  struct State;

 private:
  std::shared_ptr<State> state_;
};

}  // namespace kz::net
