// Pipeline: how many requests may be on their way, and how many bytes of large ones. What is too many waits here, in
// the order of arrival, before it is looked at. Source: RequestThrottler, ZooKeeperServer.checkRequestSize* @ 3.8.0.
// Unlike there, a request that waited is let in as soon as there is room; the stall time bounds how late a stale one is
// noticed.
// Reads behind a write cannot wait for their client to take answers: its next write is applied when the order says so,
// and they must not see it. So they are weighed as they come, and a connection that has asked for enough is not read.
#include <algorithm>

#include "core/zk/pipeline/connection.h"
#include "core/zk/protocol/multi.h"
#include "core/zk/pipeline/pipeline.h"

namespace kz::zk {
namespace {

constexpr size_t kExpectedBytesMax = 4 << 20;
constexpr size_t kAnsweredBytesMax = 8 * kExpectedBytesMax;  // other sessions may enlarge what was weighed
constexpr size_t kBareAnswerBytes = 100;                     // a header and a Stat

bool may_be_refused(OpCode op) { return op != OpCode::kPing && op != OpCode::kCloseSession; }

}  // namespace

void Pipeline::enqueue(Connection& c, Entry entry, Effects& out) {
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
  if (!c.paused || (!c.queue.empty() && too_many_outstanding())) return;
  if (!c.idle() && c.round.expected > kExpectedBytesMax) return;
  c.paused = false;
  out.emplace_back(Resume{c.id});
}

void Pipeline::weigh(Connection& c, OpCode op, Reader& r, Effects& out) {
  const size_t body_bytes = r.remaining();
  const OpKind kind = kind_of(op);
  if (kind == OpKind::kWrite) {
    c.round.written += body_bytes;
    c.round.written_max = std::max(c.round.written_max, body_bytes);
  }
  const bool waits = hold_back() || (kind == OpKind::kRead && !c.queue.empty());
  if (!waits) return;
  c.round.expected += kBareAnswerBytes + body_bytes + expected_answer(c, op, r, out);
  if (c.round.expected > kExpectedBytesMax) pause(c, out);
}

// What the tree has now, and what the connection's own writes can make of it.
size_t Pipeline::expected_answer(Connection& c, OpCode op, Reader& r, Effects& out) {
  switch (op) {
    case OpCode::kGetData:
    case OpCode::kGetChildren:
    case OpCode::kGetChildren2: {
      PathRequest q;
      return jute::read(r, q, config_.jute) ? expected_of_node(c, op, q.path) : 0;
    }
    case OpCode::kMultiRead: {
      const auto ops = decode_multi(r, config_.jute);
      if (!ops) return 0;
      size_t bytes = 0;
      for (const MultiOp& one : *ops) {
        const auto* q = std::get_if<PathRequest>(&one.request);
        if (!q || bytes > kExpectedBytesMax) break;
        bytes += kBareAnswerBytes + expected_of_node(c, one.type, q->path);
      }
      return bytes;
    }
    case OpCode::kGetAcl:
    case OpCode::kGetEphemerals:
    case OpCode::kWhoAmI:
      // Rare, and they leave neither a watch nor a count: tried out.
      scratch_.clear();
      read(c, op, r, out);
      return scratch_.size() + c.round.written;
    default:
      return 0;
  }
}

size_t Pipeline::expected_of_node(const Connection& c, OpCode op, std::string_view path) const {
  const DataTree& tree = database_->tree;
  const Node* node = tree.find(path);
  if (op == OpCode::kGetData) return std::max(node ? node->data().size() : 0, c.round.written_max);
  size_t bytes = c.round.written;
  if (node) tree.children_of(*node).for_each([&](const Node* child) { bytes += 4 + child->name().size(); });
  return bytes;
}

bool Pipeline::drop_if_outgrown(Connection& c, Effects& out) {
  if (c.round.answered <= kAnsweredBytesMax) return false;
  log_.warn("Closing a connection from /{}: its waiting reads take more than {} bytes of answers; send fewer at once",
            c.stats.ip, kAnsweredBytesMax);
  drop(c, out);
  return true;
}

void Pipeline::finished(const Entry& entry) {
  large_bytes_ -= entry.large_bytes;
  --in_process_;
  in_process_bytes_ -= entry.frame_bytes;
}

bool Pipeline::too_many_outstanding() const {
  return in_process_ > config_.global_outstanding_limit ||
         (config_.outstanding_bytes_max > 0 && in_process_bytes_ > config_.outstanding_bytes_max);
}

bool Pipeline::hold_back() const {
  return config_.request_throttle_max_requests > 0 &&
         (!held_.empty() || in_process_ >= config_.request_throttle_max_requests);
}

bool Pipeline::admit_large(int64_t frame_bytes) const {
  return frame_bytes <= config_.large_request_threshold ||
         large_bytes_ + frame_bytes <= config_.large_request_max_bytes;
}

void Pipeline::release_held(Now now, Effects& out) {
  while (!held_.empty()) {
    const Held& first = held_.front();
    Connection* c = find(first.conn);
    const auto op = static_cast<OpCode>(first.header.type);
    const Duration waited = now.mono - first.received;
    const int32_t timeout_ms = c ? c->timeout_ms : first.orphan ? first.orphan->timeout_ms : 0;
    // Its client stopped waiting: what came behind it on the connection must not overtake it, so all of it goes.
    const bool stale = config_.request_stale_latency_check && op != OpCode::kCloseSession && waited > ms(timeout_ms);
    const bool gone = (!c && !first.orphan) || (stale && config_.request_throttle_drop_stale);
    if (!gone && in_process_ >= config_.request_throttle_max_requests) break;
    const Held held = std::move(held_.front());
    held_.pop_front();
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
    if (late && may_be_refused(op)) metrics_.add(Counter::kThrottledOps);
    if (c) {
      --c->held;
      process(*c, held, late && may_be_refused(op), now, out);
      if (find(held.conn)) resume_if_room(*c, out);
    } else if (!late || !may_be_refused(op)) {
      process_orphan(held, now, out);
    }
  }
  held_check_ = now.mono + ms(config_.request_throttle_stall_time_ms);
}

// Its client has gone. A closeSession still counts, and with request_stale_connection_check off (or drop_stale) every
// write does; but nothing behind one that does not.
void Pipeline::orphan_held(const Connection& c) {
  const bool all = !config_.request_stale_connection_check || !config_.request_throttle_drop_stale;
  std::shared_ptr<const Orphan> orphan;
  for (Held& held : held_) {
    if (held.conn != c.id) continue;
    if (!all && static_cast<OpCode>(held.header.type) != OpCode::kCloseSession) {
      metrics_.add(Counter::kStaleRequestsDropped);
      return;
    }
    if (!orphan) orphan = std::make_shared<const Orphan>(Orphan{c.session, c.timeout_ms, c.auth, c.stats.ip});
    held.orphan = orphan;
  }
}

void Pipeline::process_orphan(const Held& held, Now now, Effects& out) {
  const Orphan& from = *held.orphan;
  const auto op = static_cast<OpCode>(held.header.type);
  const Slice body = held.frame.sub(kRequestHeaderBytes);
  if (kind_of(op) != OpKind::kWrite || read_only_ || !sessions_.touch(from.session, from.timeout_ms, now)) return;
  if (sessions_.is_local(from.session)) {
    if (op == OpCode::kCloseSession) return sessions_.remove(from.session);
    if (needs_global_session(op, body)) return;
  }
  audit_.asked(from.session, held.header.xid, op, body, from.auth, from.ip);
  write(0, from.session, from.auth, held.header, body, now, out);
}

}  // namespace kz::zk
