#include "core/zk/pipeline/server_cnxns.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/base/client_network.h"

namespace kz::zk {

void ServerCnxns::open(ConnId conn, std::string ip, uint16_t port, Now now, Effects& out) {
  const int32_t from_ip = per_ip_[ip];
  const bool too_many = config_.max_cnxns > 0 && connections_.size() >= static_cast<size_t>(config_.max_cnxns);
  if (too_many || (config_.max_client_cnxns > 0 && from_ip >= config_.max_client_cnxns)) {
    if (from_ip == 0) per_ip_.erase(ip);
    metrics_.add(Counter::kConnectionRejected);
    log_.warn("Too many connections{} - max is {}", too_many ? std::string() : " from /" + ip,
              too_many ? config_.max_cnxns : config_.max_client_cnxns);
    out.emplace_back(Close{conn});
    return;
  }

  ++per_ip_[ip];
  auto c = std::make_unique<ServerCnxn>();
  c->id = conn;
  c->auth.push_back({"ip", ip});
  c->stats.ip = std::move(ip);
  c->stats.port = port;
  c->stats.established_ms = now.wall_ms;
  c->touched = now.mono;
  schedule_check(*c, now.mono + ms(config_.session_less_timeout_ms));
  connections_.emplace(conn, std::move(c));
}

ServerCnxn* ServerCnxns::find(ConnId conn) const {
  const auto it = connections_.find(conn);
  return it == connections_.end() ? nullptr : it->second.get();
}

ServerCnxn* ServerCnxns::of_session(SessionId session) const {
  const auto it = conn_of_session_.find(session);
  return it == conn_of_session_.end() ? nullptr : connections_.at(it->second).get();
}

void ServerCnxns::bind_session(const ServerCnxn& c, Effects& out) {
  if (ServerCnxn* older = of_session(c.session)) drop(*older, out);
  conn_of_session_[c.session] = c.id;
}

void ServerCnxns::forget(ServerCnxn& c) {
  watches_.remove_all(c.id);
  while (!c.queue.empty()) {
    // The client will not get this response, which counts as a stale reply. A client does not wait for the response to
    // closeSession.
    const QueuedRequest entry = dequeue(c);
    const bool awaited = !entry.barrier && static_cast<OpCode>(entry.header.type) != OpCode::kCloseSession;
    if (awaited && config_.request_stale_connection_check) metrics_.add(Counter::kStaleReplies);
  }
  if (const auto it = per_ip_.find(c.stats.ip); it != per_ip_.end() && --it->second <= 0) per_ip_.erase(it);
  if (of_session(c.session) == &c) conn_of_session_.erase(c.session);
  checks_.erase({c.check_at, c.id});
  connections_.erase(c.id);
}

void ServerCnxns::drop(ServerCnxn& c, Effects& out) {
  out.emplace_back(Close{c.id});
  forget(c);
}

void ServerCnxns::close_all(Effects& out) {
  for (const auto& [id, c] : connections_) out.emplace_back(Close{id});
  while (!connections_.empty()) forget(*connections_.begin()->second);
}

void ServerCnxns::schedule_check(ServerCnxn& c, TimePoint at) {
  checks_.erase({c.check_at, c.id});
  c.check_at = at;
  checks_.emplace(at, c.id);
}

// A silent connection usually ends with its session. It does not if the client has resumed the session elsewhere.
void ServerCnxns::expire_silent(Now now, Effects& out) {
  while (deadline() <= now.mono) {
    ServerCnxn& c = *find(checks_.begin()->second);

    if (c.state != ServerCnxn::State::kNew) {
      const TimePoint timeout_at = c.touched + ms(c.timeout_ms);
      const bool was_overdue = std::exchange(c.overdue, timeout_at <= now.mono);
      if (!c.overdue || !was_overdue) {
        // Two more ticks let the session expire first, and let a server that was stalled read the waiting pings.
        schedule_check(c, c.overdue ? now.mono + ms(2 * int64_t{config_.tick_time_ms}) : timeout_at);
        continue;
      }
      log_.info("Closing a connection from /{}:{} (session 0x{:x}): nothing was read within its timeout of {} ms",
                c.stats.ip, c.stats.port, static_cast<uint64_t>(c.session), c.timeout_ms);
    }

    metrics_.add(Counter::kSessionlessConnectionsExpired);  // Apache counts both kinds here
    drop(c, out);
  }
}

void ServerCnxns::send(ServerCnxn& c, Slice bytes, Effects& out) {
  ++stats_.packets_sent;
  ++c.stats.sent;
  out.emplace_back(Send{c.id, std::move(bytes)});
}

void ServerCnxns::send_event(ServerCnxn& c, const Slice& event, Effects& out) {
  metrics_.add(Counter::kWatchBytes, static_cast<int64_t>(event.size()) - 4);
  send(c, event, out);
}

void ServerCnxns::reply_header(ServerCnxn& c, const ReplyHeader& header, Effects& out) {
  send(c, jute::encode_frame(header), out);
}

void ServerCnxns::enqueue(ServerCnxn& c, QueuedRequest entry, Effects& out) {
  KZ_ASSERT_MSG(entry.write || !c.queue.empty(), "a read is queued only after a write");
  large_bytes_ += entry.large_bytes;
  c.queue.push_back(std::move(entry));
  ++in_process_;
  in_process_bytes_ += c.queue.back().frame_bytes;
  if (too_many_outstanding()) pause(c, out);
}

QueuedRequest ServerCnxns::dequeue(ServerCnxn& c) {
  KZ_ASSERT(!c.queue.empty());
  QueuedRequest entry = std::move(c.queue.front());
  c.queue.pop_front();
  KZ_ASSERT(in_process_ > 0 && in_process_bytes_ >= entry.frame_bytes);
  KZ_ASSERT(large_bytes_ >= entry.large_bytes);
  large_bytes_ -= entry.large_bytes;
  --in_process_;
  in_process_bytes_ -= entry.frame_bytes;
  return entry;
}

bool ServerCnxns::too_many_outstanding() const {
  return in_process_ > config_.global_outstanding_limit ||
         (config_.outstanding_bytes_max > 0 && in_process_bytes_ > config_.outstanding_bytes_max);
}

void ServerCnxns::pause(ServerCnxn& c, Effects& out) {
  if (!std::exchange(c.paused, true)) out.emplace_back(Pause{c.id});
}

void ServerCnxns::resume_if_room(ServerCnxn& c, Effects& out) {
  if (!c.paused || c.authenticating()) return;
  // A connection without outstanding requests resumes even if the server is full, because no later response would
  // resume it.
  if (!c.queue.empty() && too_many_outstanding()) return;
  if (!c.idle() && c.round.expected > kExpectedBytesMax) return;

  c.paused = false;
  out.emplace_back(Resume{c.id});
}

// Finds the client address whose watches use the most memory, and closes its largest connection. Addresses are compared
// first, so that a client gains nothing by spreading its watches over many connections.
bool ServerCnxns::drop_if_too_many_watches(const ServerCnxn& c, Effects& out) {
  // The budget for watches is twice that for outstanding requests, which is derived from the available memory. 0 means
  // no limit.
  const size_t bytes_max = 2 * static_cast<size_t>(config_.outstanding_bytes_max);
  if (bytes_max == 0 || watches_.bytes() <= bytes_max) return false;

  struct Holder {
    size_t bytes = 0;
    std::pair<size_t, ConnId> largest{};
  };

  // The loop may destroy `c`, so only its id is used from here on.
  const ConnId current = c.id;
  while (watches_.bytes() > bytes_max) {
    std::map<std::string, Holder> holders;
    for (const auto& [conn, one] : connections_) {
      const size_t bytes = watches_.bytes(conn);
      if (bytes == 0) continue;
      // All IPv6 addresses of a /64 network count as one address, because one host can use all of them.
      Holder& holder = holders[client_network(one->stats.ip)];
      holder.bytes += bytes;
      holder.largest = std::max(holder.largest, std::pair(bytes, conn));
    }

    const Holder& most = std::ranges::max_element(holders, {}, [](const auto& h) { return h.second.bytes; })->second;
    ServerCnxn& evicted = *find(most.largest.second);
    log_.warn(
        "Closing a connection from /{} (session 0x{:x}): the watches of its address use {} bytes, and the budget for "
        "all watches is {}. Make that client set fewer watches, or give the server more memory",
        evicted.stats.ip, static_cast<uint64_t>(evicted.session), most.bytes, bytes_max);
    drop(evicted, out);
  }
  return find(current) == nullptr;
}

void ServerCnxns::reset_connection_stats() {
  for (auto& [id, c] : connections_) {
    c->stats.received = c->stats.sent = 0;
    c->stats.latency = {};
    c->stats.last_latency_ms = c->stats.last_response_ms = 0;
    c->stats.last_op = "NA";
    c->stats.last_cxid = -1;
    c->stats.last_zxid = -1;
  }
}

void ServerCnxns::describe(InfoNeeds needs, ServerInfo& info) const {
  info.stats = stats_;
  info.alive_connections = static_cast<int64_t>(connections_.size());
  info.outstanding = in_process_;
  info.child_watch_count = static_cast<int64_t>(watches_.child.watch_count());
  // As in Apache's wchs, wchc and wchp, the other counts and the lists below cover only the data watches.
  info.watch_count = static_cast<int64_t>(watches_.data.watch_count());
  info.watch_paths = static_cast<int64_t>(watches_.data.path_count());
  info.watch_connections = static_cast<int64_t>(watches_.data.connection_count());

  if (needs.connections) {
    for (const auto& [id, c] : connections_) {
      ConnectionStats stats = c->stats;
      stats.queued = static_cast<int64_t>(c->queue.size());
      stats.touched_ms = c->touched.ns / 1'000'000;
      // `cons` shows this field, which imitates Java NIO: 1 while the connection is being read, and 0 otherwise.
      stats.interest_ops = c->paused ? 0 : stats.interest_ops;
      info.connections.push_back(std::move(stats));
    }
    std::sort(info.connections.begin(), info.connections.end(), [](const auto& a, const auto& b) {
      return std::tie(a.established_ms, a.port) < std::tie(b.established_ms, b.port);
    });
  }

  if (needs.watches) {
    info.watches.reserve(static_cast<size_t>(info.watch_count));
    watches_.data.for_each([&](ConnId conn, const std::string& path) {
      const ServerCnxn* c = find(conn);
      info.watches.emplace_back(c ? c->session : 0, path);
    });
  }
}

}  // namespace kz::zk
