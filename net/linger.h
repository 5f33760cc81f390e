// linger() limits how long a closing Connection or Stream keeps sending its queued data. A slow peer receives all of
// it. The connection is closed if the peer reads nothing for `limit`.
#pragma once
#include <memory>

#include "net/reactor.h"

namespace kz::net {

template <class C>
void linger(Reactor& reactor, const std::shared_ptr<C>& connection, Duration limit) {
  reactor.after(limit, [&reactor, weak = std::weak_ptr<C>(connection), limit, left = connection->bytes_to_send()] {
    const std::shared_ptr<C> c = weak.lock();
    if (!c || c->closed()) return;
    c->bytes_to_send() < left ? linger(reactor, c, limit) : c->close();
  });
}

}  // namespace kz::net
