#include "tests/sim/os/network.h"

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "core/base/backoff.h"

namespace kz::sim {
namespace {

// The limit on unread bytes per direction. It is small so that senders often find the socket full.
constexpr size_t kWindow = 48 * 1024;
constexpr ExponentialBackoff kSynBackoff{.initial = ms(1000), .max = ms(120'000)};  // Linux's TCP_RTO_MAX

}  // namespace

size_t Socket::room() const {
  const auto to = other.lock();
  const size_t used = in_flight + (to ? to->unread() : 0);
  return used >= kWindow ? 0 : kWindow - used;
}

bool Socket::writable() const {
  if (state == State::kConnecting) return false;
  return error != 0 || state == State::kClosed || room() > 0;
}

Network::Network(World& world) : world_(world) {}

// Held data and its sockets refer to each other, so break the cycle.
Network::~Network() {
  for (const auto& holding : holding_) {
    if (const auto socket = holding.lock()) socket->held.clear();
  }
}

Duration Network::latency() {
  return std::chrono::microseconds{world_.rng.between(20, !round_trip_ && world_.rng.chance(0.01) ? 200000 : 1500)};
}

void Network::notify_ready(const SocketPtr& socket) {
  // Copy the callback, because it may replace itself.
  if (const auto ready = socket->ready) ready();
}

int Network::listen(const SocketPtr& socket, Endpoint at) {
  if (listening_.contains(at)) return EADDRINUSE;
  socket->state = Socket::State::kListening;
  socket->local = at;
  listening_[at] = socket;
  return 0;
}

int Network::connect(const SocketPtr& socket, Party from, Endpoint to) {
  socket->state = Socket::State::kConnecting;
  if (next_port_ < 30000) next_port_ = 30000;
  socket->local = {from, next_port_++};
  socket->remote = to;
  syn(socket, 0);
  return EINPROGRESS;
}

// The kernel retransmits SYN after 1, 3, 7, ... seconds. A host without power is reported unreachable after 3 seconds.
void Network::syn(const SocketPtr& socket, size_t attempt) {
  world_.after(latency(), [this, socket, attempt] {
    if (socket->state != Socket::State::kConnecting) return;
    const Endpoint from = socket->local;
    const Endpoint to = socket->remote;
    if (powered_off_.contains(to.host) || !reachable(from.host, to.host) || !reachable(to.host, from.host)) {
      if (attempt >= kConnectAttempts || (powered_off_.contains(to.host) && attempt >= 2))
        return fail(socket, attempt >= kConnectAttempts ? ETIMEDOUT : EHOSTUNREACH);
      world_.after(kSynBackoff.delay(static_cast<int64_t>(attempt)),
                   [this, socket, attempt] { syn(socket, attempt + 1); });
      return;
    }
    const auto listener = listening_.find(to);
    if (listener == listening_.end()) {
      world_.after(latency(), [this, socket] { fail(socket, ECONNREFUSED); });
      return;
    }
    const auto theirs = std::make_shared<Socket>();
    theirs->state = Socket::State::kOpen;
    theirs->local = to;
    theirs->remote = from;
    theirs->other = socket;
    socket->other = theirs;
    ends_.push_back(socket);
    ends_.push_back(theirs);
    const SocketPtr at = listener->second;
    at->accepted.push_back(theirs);
    notify_ready(at);
    // The handshake completes before accept() is called.
    transmit(theirs, [socket] {
      if (socket->state != Socket::State::kConnecting) return;
      socket->state = Socket::State::kOpen;
      notify_ready(socket);
    });
  });
}

SocketPtr Network::accept(const SocketPtr& socket) {
  if (socket->accepted.empty()) return nullptr;
  SocketPtr next = std::move(socket->accepted.front());
  socket->accepted.pop_front();
  return next;
}

void Network::transmit(const SocketPtr& from, World::Work arrive) {
  if (!from->held.empty() || !reachable(from->local.host, from->remote.host)) {
    if (from->held.empty()) holding_.push_back(from);
    from->held.push_back(std::move(arrive));
    return;
  }
  const bool distant = round_trip_ && std::max(from->local.host, from->remote.host) < kFirstClient;
  const Duration distance = distant ? *round_trip_ / 2 : Duration{};
  from->last_arrival = std::max(from->last_arrival, world_.now + distance + latency());
  world_.after(from->last_arrival - world_.now, std::move(arrive));
}

void Network::fail(const SocketPtr& socket, int error) {
  if (socket->state == Socket::State::kClosed) return;
  if (socket->error == 0) socket->error = error;
  if (socket->state == Socket::State::kConnecting) socket->state = Socket::State::kOpen;
  notify_ready(socket);
}

void Network::reply_with_reset(const SocketPtr& sender) {
  if (powered_off_.contains(sender->remote.host)) {
    // TCP retransmits until the host is back and replies with RST.
    world_.after(ms(world_.rng.between(200, 3000)), [this, sender] {
      if (sender->state != Socket::State::kClosed) reply_with_reset(sender);
    });
    return;
  }
  transmit(sender, [this, sender] { fail(sender, ECONNRESET); });
}

int64_t Network::peek(const SocketPtr& socket, MutableBytes into) const {
  if (socket->unread() == 0) {
    if (socket->error != 0) return -socket->error;
    return socket->end ? 0 : -EAGAIN;
  }
  const size_t n = std::min(into.size(), socket->unread());
  std::memcpy(into.data(), socket->inbox.data() + socket->read, n);
  return static_cast<int64_t>(n);
}

int64_t Network::receive(const SocketPtr& socket, MutableBytes into) {
  const int64_t n = peek(socket, into);
  if (n <= 0) return n;
  socket->read += static_cast<size_t>(n);
  if (socket->unread() == 0) {
    socket->inbox.clear();
    socket->read = 0;
  }
  // Wake the sender, since the window has opened.
  if (const auto to = socket->other.lock()) {
    world_.after(latency(), [to] { notify_ready(to); });
  }
  return n;
}

int64_t Network::send(const SocketPtr& socket, Bytes bytes) {
  if (socket->error != 0) return -socket->error;
  if (socket->state != Socket::State::kOpen) return -EPIPE;
  if (socket->orphan) {
    if (socket->in_flight + bytes.size() > kWindow) return -EAGAIN;
    socket->in_flight += bytes.size();
    reply_with_reset(socket);
    return static_cast<int64_t>(bytes.size());
  }
  const size_t n = std::min(bytes.size(), socket->room());
  if (n == 0) return -EAGAIN;
  if (socket->held.empty() && jam_ && jam_(*socket, bytes)) {
    jam_ = nullptr;
    holding_.push_back(socket);
    socket->held.push_back([] {});
  }
  for (size_t at = 0; at < n;) {
    const size_t piece = world_.rng.chance(0.9) ? n - at : 1 + world_.rng.below(n - at);
    std::string data(as_text(bytes.subspan(at, piece)));
    if (garble_ && garble_(*socket, std::as_writable_bytes(std::span(data)))) garble_ = nullptr;
    at += piece;
    socket->in_flight += piece;
    transmit(socket, [this, socket, data = std::move(data)] {
      socket->in_flight -= data.size();
      const auto to = socket->other.lock();
      if (!to || to->state == Socket::State::kClosed) return reply_with_reset(socket);
      if (socket->orphan || to->orphan) return;
      to->inbox += data;
      notify_ready(to);
    });
  }
  return static_cast<int64_t>(n);
}

void Network::close(const SocketPtr& socket) {
  const auto before = std::exchange(socket->state, Socket::State::kClosed);
  socket->ready = nullptr;
  if (before == Socket::State::kListening) {
    listening_.erase(socket->local);
    for (const SocketPtr& waiting : std::exchange(socket->accepted, {})) close(waiting);
    return;
  }
  if (before == Socket::State::kNew || before == Socket::State::kClosed || socket->orphan) return;
  // Closing a socket with unread data sends RST.
  const bool lossy = socket->unread() > 0;
  transmit(socket, [this, socket, lossy] {
    const auto to = socket->other.lock();
    if (!to || to->state == Socket::State::kClosed) return;
    if (lossy) return fail(to, ECONNRESET);
    to->end = true;
    notify_ready(to);
  });
}

std::vector<SocketPtr> Network::ends() {
  std::erase_if(ends_, [](const auto& end) { return end.expired(); });
  std::vector<SocketPtr> out;
  for (const auto& end : ends_) out.push_back(end.lock());
  return out;
}

void Network::restore_links() {
  cut_.clear();
  for (const SocketPtr& end : ends()) {
    for (auto& arrive : std::exchange(end->held, {})) transmit(end, std::move(arrive));
  }
}

void Network::restore_links(Party from, Party to) {
  cut_.erase({from, to});
  for (const SocketPtr& end : ends()) {
    if (end->local.host != from || end->remote.host != to) continue;
    for (auto& arrive : std::exchange(end->held, {})) transmit(end, std::move(arrive));
  }
}

bool Network::reset_one() {
  std::vector<SocketPtr> open = ends();
  std::erase_if(open, [](const SocketPtr& end) { return end->state != Socket::State::kOpen; });
  if (open.empty()) return false;
  const SocketPtr one = open[world_.rng.below(open.size())];
  for (const SocketPtr& end : {one, one->other.lock()}) {
    if (end) world_.after(latency(), [this, end] { fail(end, ECONNRESET); });
  }
  return true;
}

void Network::power_off(Party host) {
  powered_off_.insert(host);
  for (const SocketPtr& end : ends()) {
    if (end->local.host != host && end->remote.host != host) continue;
    end->orphan = true;
    end->held.clear();
  }
}

}  // namespace kz::sim
