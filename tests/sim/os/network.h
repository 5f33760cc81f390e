// Simulates TCP between hosts. Bytes are delayed and split at random but stay in order. A receiver that does not read
// blocks its sender. A one-way or two-way partition holds data back until it heals. A connection can be reset, or left
// half open by a power failure. Errors are errno values. Single-threaded.
#pragma once
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/bytes/slab.h"
#include "tests/sim/os/world.h"

namespace kz::sim {

struct Endpoint {
  Party host = 0;
  uint16_t port = 0;
  auto operator<=>(const Endpoint&) const = default;
};

// One end of a connection, or a listening socket. Its owner closes it through the network.
struct Socket {
  enum class State : uint8_t { kNew, kListening, kConnecting, kOpen, kClosed } state = State::kNew;
  Endpoint local, remote;
  std::function<void()> ready;  // called when readable, writable, acceptable or failed
  int error = 0;                // the result of connect, or the next operation's error

  // Received data.
  std::string inbox;
  size_t read = 0;  // bytes of `inbox` already consumed
  bool end = false;
  std::deque<std::shared_ptr<Socket>> accepted;  // the backlog of a listening socket

  // Outgoing data.
  std::weak_ptr<Socket> other;
  size_t in_flight = 0;
  TimePoint last_arrival;
  std::deque<World::Work> held;  // delayed by a partition
  bool orphan = false;           // one of the two hosts lost power

  size_t unread() const { return inbox.size() - read; }
  bool readable() const { return unread() > 0 || end || error != 0 || !accepted.empty(); }
  bool writable() const;
  size_t room() const;
};
using SocketPtr = std::shared_ptr<Socket>;

class Network {
 public:
  explicit Network(World& world);
  ~Network();

  // ---- sockets (these return 0 or an errno) ----
  int listen(const SocketPtr& socket, Endpoint at);
  int connect(const SocketPtr& socket, Party from, Endpoint to);  // returns EINPROGRESS; ready() follows
  SocketPtr accept(const SocketPtr& socket);                      // null if the backlog is empty
  // These return the byte count or -errno. receive() returns 0 at the end of the stream.
  int64_t receive(const SocketPtr& socket, MutableBytes into);
  int64_t peek(const SocketPtr& socket, MutableBytes into) const;  // does not consume
  int64_t send(const SocketPtr& socket, Bytes bytes);
  void close(const SocketPtr& socket);

  // ---- faults ----
  bool reachable(Party from, Party to) const { return !cut_.contains({from, to}); }
  void cut(Party from, Party to) { cut_.insert({from, to}); }
  void restore_links();  // ends all partitions
  void restore_links(Party from, Party to);
  // Stalls the next connection whose outgoing bytes match the predicate, in that direction only, until the link is
  // restored.
  using Which = std::function<bool(const Socket& from, Bytes bytes)>;
  void jam(Which which) { jam_ = std::move(which); }
  // Offers outgoing bytes to `change` until it returns true, which means that it has changed them.
  using Garble = std::function<bool(const Socket& from, MutableBytes bytes)>;
  void garble(Garble change) { garble_ = std::move(change); }
  bool reset_one();            // resets a random connection; false if there is none
  void power_off(Party host);  // drops its connections without FIN or RST
  void power_on(Party host) { powered_off_.erase(host); }
  // Makes the network steady: no packet is delayed by chance, and a round trip between two servers takes this long.
  void set_round_trip(Duration time) { round_trip_ = time; }

 private:
  static constexpr int kConnectAttempts = 6;
  void syn(const SocketPtr& socket, size_t attempt);
  // Runs `arrive` at the other end, after everything sent earlier.
  void transmit(const SocketPtr& from, World::Work arrive);
  void fail(const SocketPtr& socket, int error);
  void reply_with_reset(const SocketPtr& sender);  // the remote host replies with RST
  static void notify_ready(const SocketPtr& socket);
  std::vector<SocketPtr> ends();
  Duration latency();

  World& world_;
  std::map<Endpoint, SocketPtr> listening_;
  std::vector<std::weak_ptr<Socket>> ends_;     // all connection ends, in creation order
  std::vector<std::weak_ptr<Socket>> holding_;  // sockets with data held by a partition
  uint16_t next_port_ = 30000;
  std::set<std::pair<Party, Party>> cut_;
  std::set<Party> powered_off_;  // hosts without power
  std::optional<Duration> round_trip_;
  Which jam_;
  Garble garble_;
};

}  // namespace kz::sim
