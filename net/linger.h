// linger() limits how long a closing Connection or Stream keeps sending its queued data. A slow peer receives all of
// it. The connection is closed if the peer reads nothing for `limit`.
#pragma once
#include <memory>
#include <utility>

#include "net/reactor.h"

namespace kz::net {

template <class C>
void linger(Reactor& reactor, const std::shared_ptr<C>& connection, Duration limit) {
  // A closing connection owns itself, so it would outlive a reactor that is destroyed before the timer fires.
  struct CloseWhenDropped {
    explicit CloseWhenDropped(const std::shared_ptr<C>& c) : weak(c) {}
    CloseWhenDropped(CloseWhenDropped&&) = default;
    ~CloseWhenDropped() {
      if (const auto c = weak.lock()) c->close();
    }
    std::weak_ptr<C> weak;
  };
  const size_t left = connection->bytes_to_send();
  reactor.after(limit, [&reactor, held = CloseWhenDropped(connection), limit, left]() mutable {
    const std::shared_ptr<C> c = std::exchange(held.weak, {}).lock();
    if (!c || c->closed()) return;
    c->bytes_to_send() < left ? linger(reactor, c, limit) : c->close();
  });
}

}  // namespace kz::net
