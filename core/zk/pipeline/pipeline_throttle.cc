// Pipeline: limits on the number of outstanding requests and on the bytes of large requests. Requests over the limit
// wait in arrival order. Source: RequestThrottler, ZooKeeperServer.checkRequestSize* @ 3.8.0.
// Unlike in Apache, a waiting request is admitted as soon as there is room. The stall time only bounds how late a stale
// request is detected.
// A read queued after a write cannot be delayed for a slow client, because it must run before the connection's next
// write is applied. So the response size of each waiting read is estimated on arrival, and the connection is paused
// when the total is too large.
#include <algorithm>

#include "core/base/check.h"
#include "core/base/client_network.h"
#include "core/zk/pipeline/connection.h"
#include "core/zk/pipeline/pipeline.h"
#include "core/zk/protocol/multi.h"

namespace kz::zk {
namespace {

constexpr size_t kExpectedBytesMax = 4 << 20;
constexpr size_t kResponseBytesMax = 8 * kExpectedBytesMax;  // other sessions may enlarge a node after the estimate
constexpr size_t kResponseOverheadBytes = 100;               // a header and a Stat

bool may_be_throttled(OpCode op) { return op != OpCode::kPing && op != OpCode::kCloseSession; }

}  // namespace

void Pipeline::enqueue(Connection& c, Entry entry, Effects& out) {
  KZ_ASSERT_MSG(entry.write || !c.queue.empty(), "a read is queued only after a write");
  large_bytes_ += entry.large_bytes;
  c.queue.push_back(std::move(entry));
  ++in_process_;
  in_process_bytes_ += c.queue.back().frame_bytes;
  if (too_many_outstanding()) pause(c, out);
}

void Pipeline::pause(Connection& c, Effects& out) {
  if (!std::exchange(c.paused, true)) out.emplace_back(Pause{c.id});
}

void Pipeline::resume_if_room(Connection& c, Effects& out) {
  if (!c.paused || c.gssapi_xid || (!c.queue.empty() && too_many_outstanding())) return;
  if (!c.idle() && c.round.expected > kExpectedBytesMax) return;
  c.paused = false;
  out.emplace_back(Resume{c.id});
}

void Pipeline::account_request(Connection& c, OpCode op, Reader& r, Effects& out) {
  const size_t body_bytes = r.remaining();
  const OpKind kind = kind_of(op);
  if (kind == OpKind::kWrite) {
    c.round.written += body_bytes;
    c.round.written_max = std::max(c.round.written_max, body_bytes);
  }
  const bool waits = must_throttle() || (kind == OpKind::kRead && !c.queue.empty());
  if (!waits) return;
  c.round.expected += kResponseOverheadBytes + body_bytes + estimate_response_bytes(c, op, r, out);
  if (c.round.expected > kExpectedBytesMax) pause(c, out);
}

// Estimates the response size from the current tree and the connection's outstanding writes.
size_t Pipeline::estimate_response_bytes(Connection& c, OpCode op, Reader& r, Effects& out) {
  switch (op) {
    case OpCode::kGetData:
    case OpCode::kGetChildren:
    case OpCode::kGetChildren2: {
      PathRequest q;
      return jute::read(r, q, config_.jute) ? estimate_node_bytes(c, op, q.path) : 0;
    }
    case OpCode::kMultiRead: {
      const auto ops = decode_multi(r, config_.jute);
      if (!ops) return 0;
      size_t bytes = 0;
      for (const MultiOp& one : *ops) {
        const auto* q = std::get_if<PathRequest>(&one.request);
        if (!q || bytes > kExpectedBytesMax) break;
        bytes += kResponseOverheadBytes + estimate_node_bytes(c, one.type, q->path);
      }
      return bytes;
    }
    case OpCode::kGetAcl:
    case OpCode::kGetEphemerals:
    case OpCode::kWhoAmI:
      // These requests are rare and have no side effects, so run them to measure the response.
      scratch_.clear();
      read(c, op, r, out);
      return scratch_.size() + c.round.written;
    default:
      return 0;
  }
}

size_t Pipeline::estimate_node_bytes(const Connection& c, OpCode op, std::string_view path) const {
  const DataTree& tree = database_->tree;
  const Node* node = tree.find(path);
  if (op == OpCode::kGetData) return std::max(node ? node->data().size() : 0, c.round.written_max);
  size_t bytes = c.round.written;
  if (node) tree.children_of(*node).for_each([&](const Node* child) { bytes += 4 + child->name().size(); });
  return bytes;
}

bool Pipeline::drop_if_responses_too_large(Connection& c, Effects& out) {
  if (c.round.responded <= kResponseBytesMax) return false;
  log_.warn("Closing a connection from /{}: the responses to its queued reads exceed {} bytes; pipeline fewer requests",
            c.stats.ip, kResponseBytesMax);
  drop(c, out);
  return true;
}

void Pipeline::finished(const Entry& entry) {
  KZ_ASSERT(in_process_ > 0 && in_process_bytes_ >= entry.frame_bytes);
  KZ_ASSERT(large_bytes_ >= entry.large_bytes);
  large_bytes_ -= entry.large_bytes;
  --in_process_;
  in_process_bytes_ -= entry.frame_bytes;
}

bool Pipeline::too_many_outstanding() const {
  return in_process_ > config_.global_outstanding_limit ||
         (config_.outstanding_bytes_max > 0 && in_process_bytes_ > config_.outstanding_bytes_max);
}

// Connections are compared by address first, so that a client gains nothing by spreading its watches over many.
bool Pipeline::drop_if_too_many_watches(const Connection& c, Effects& out) {
  const size_t bytes_max = 2 * static_cast<size_t>(config_.outstanding_bytes_max);
  if (bytes_max == 0 || watches_.bytes() <= bytes_max) return false;
  struct Holder {
    size_t bytes = 0;
    std::pair<size_t, ConnId> largest{};
  };
  const ConnId current = c.id;
  while (watches_.bytes() > bytes_max) {
    std::map<std::string, Holder> holders;
    for (const auto& [conn, one] : connections_) {
      const size_t bytes = watches_.bytes(conn);
      if (bytes == 0) continue;
      Holder& holder = holders[client_network(one->stats.ip)];
      holder.bytes += bytes;
      holder.largest = std::max(holder.largest, std::pair(bytes, conn));
    }
    const Holder& most = std::ranges::max_element(holders, {}, [](const auto& h) { return h.second.bytes; })->second;
    Connection& evicted = *find(most.largest.second);
    log_.warn(
        "Closing a connection from /{} (session 0x{:x}): the watches of its address use {} bytes, and the budget for "
        "all watches is {}. Make that client set fewer watches, or give the server more memory",
        evicted.stats.ip, static_cast<uint64_t>(evicted.session), most.bytes, bytes_max);
    drop(evicted, out);
  }
  return find(current) == nullptr;
}

bool Pipeline::must_throttle() const {
  return config_.request_throttle_max_requests > 0 &&
         (!throttled_.empty() || in_process_ >= config_.request_throttle_max_requests);
}

bool Pipeline::admit_large(int64_t frame_bytes) const {
  return frame_bytes <= config_.large_request_threshold ||
         large_bytes_ + frame_bytes <= config_.large_request_max_bytes;
}

void Pipeline::release_throttled(Now now, Effects& out) {
  while (!throttled_.empty()) {
    const ThrottledRequest& first = throttled_.front();
    Connection* c = find(first.conn);
    const auto op = static_cast<OpCode>(first.header.type);
    const Duration waited = now.mono - first.received;
    const int32_t timeout_ms = c ? c->timeout_ms : first.orphan ? first.orphan->timeout_ms : 0;
    // The client has timed out. Later requests must not overtake this one, so the whole connection is dropped.
    const bool stale = config_.request_stale_latency_check && op != OpCode::kCloseSession && waited > ms(timeout_ms);
    const bool gone = (!c && !first.orphan) || (stale && config_.request_throttle_drop_stale);
    if (!gone && in_process_ >= config_.request_throttle_max_requests) break;
    const ThrottledRequest held = std::move(throttled_.front());
    throttled_.pop_front();
    large_bytes_ -= held.large_bytes;
    if (gone) {
      if (!c) continue;
      log_.warn("Closing a connection from /{}: its request waited for {} ms", c->stats.ip, waited.count() / 1'000'000);
      metrics_.add(Counter::kStaleRequestsDropped);
      drop(*c, out);
      continue;
    }
    if (stale || !c) metrics_.add(Counter::kStaleRequests);
    metrics_.add(Percentile::kRequestThrottleQueueTimeMs, waited.count() / 1'000'000);
    const bool late = config_.throttled_op_wait_time_ms > 0 && waited > ms(config_.throttled_op_wait_time_ms);
    if (late && may_be_throttled(op)) metrics_.add(Counter::kThrottledOps);
    if (c) {
      --c->held;
      process(*c, held, late && may_be_throttled(op), now, out);
      if (find(held.conn)) resume_if_room(*c, out);
    } else if (!late || !may_be_throttled(op)) {
      process_orphan(held, now, out);
    }
  }
  next_throttle_check_ = now.mono + ms(config_.request_throttle_stall_time_ms);
}

// Decides which throttled requests of a closed connection still run. A closeSession does, and so does every write if
// request_stale_connection_check or request_throttle_drop_stale is off. No request runs after a dropped one.
void Pipeline::orphan_throttled(const Connection& c) {
  const bool all = !config_.request_stale_connection_check || !config_.request_throttle_drop_stale;
  std::shared_ptr<const Orphan> orphan;
  for (ThrottledRequest& held : throttled_) {
    if (held.conn != c.id) continue;
    if (!all && static_cast<OpCode>(held.header.type) != OpCode::kCloseSession) {
      metrics_.add(Counter::kStaleRequestsDropped);
      return;
    }
    if (!orphan) orphan = std::make_shared<const Orphan>(Orphan{c.session, c.timeout_ms, c.auth, c.stats.ip});
    held.orphan = orphan;
  }
}

void Pipeline::process_orphan(const ThrottledRequest& held, Now now, Effects& out) {
  const Orphan& from = *held.orphan;
  const auto op = static_cast<OpCode>(held.header.type);
  const Slice body = held.frame.sub(kRequestHeaderBytes);
  if (kind_of(op) != OpKind::kWrite || read_only_ || !sessions_.touch(from.session, from.timeout_ms, now)) return;
  if (sessions_.is_local(from.session)) {
    if (op == OpCode::kCloseSession) return sessions_.remove(from.session);
    if (needs_global_session(op, body)) return;
  }
  audit_.on_request(from.session, held.header.xid, op, body, from.auth, from.ip);
  write(0, from.session, from.auth, held.header, body, now, out);
}

}  // namespace kz::zk
