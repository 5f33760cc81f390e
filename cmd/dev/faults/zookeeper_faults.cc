#include "cmd/dev/faults/zookeeper_faults.h"

#include "core/zk/protocol/multi.h"

namespace kz::dev {
namespace {

constexpr Duration kFaultPollInterval = ms(2);
constexpr size_t kHeldBytesMax = 16 << 20;  // a connection that exceeds it is closed

// Whether the request names `root` or a znode below it. Except in a multi, the path is the first field.
bool names_path(zk::OpCode op, Reader body, const std::string& root) {
  const std::string prefix = root.ends_with('/') ? root : root + "/";
  const auto matches = [&](const std::string& path) { return (path + "/").starts_with(prefix); };
  if (op != zk::OpCode::kMulti && op != zk::OpCode::kMultiRead) return matches(body.text(body.u32()));
  const auto operations = zk::decode_multi(body);
  return operations && std::ranges::any_of(*operations, [&](const zk::MultiOp& each) {
           return std::visit([&](const auto& request) { return matches(request.path); }, each.request);
         });
}

}  // namespace

zk::ServerCnxn* ZooKeeperFaults::find(ConnId conn) const {
  return clients_.pipeline() != nullptr ? clients_.pipeline()->connections().find(conn) : nullptr;
}

bool ZooKeeperFaults::takes_request(ConnId conn, const Slice& frame) {
  if (const auto fault = faults_.find(conn); fault != faults_.end()) {
    fault->second.later_requests.push_back(frame);
    fault->second.held_bytes += sizeof frame + frame.size();
    return true;
  }
  Reader reader(frame);
  reader.skip(sizeof(zk::RequestHeader::xid));
  const int32_t op = reader.i32();
  for (const FaultRule& rule : rules_.active(true, op)) {
    const zk::ServerCnxn* const c = find(conn);
    if (c == nullptr || c->state == zk::ServerCnxn::State::kNew || host_.is_server({c->stats.ip, c->stats.port})) break;
    if (rule.path && !names_path(zk::OpCode{op}, reader, *rule.path)) continue;
    RuleSet::Hit hit = rules_.claim(rule.id);
    if (!hit) continue;
    faults_.emplace(conn, Fault{rule, std::move(hit), frame});
    reactor_.post([this, conn] { advance(conn); });
    return true;
  }
  return false;
}

bool ZooKeeperFaults::takes_output(ConnId conn, const Slice& bytes) {
  const auto fault = faults_.find(conn);
  if (fault == faults_.end() || !fault->second.started) return false;
  fault->second.output.push_back(bytes);
  fault->second.held_bytes += bytes.size();
  return true;
}

void ZooKeeperFaults::advance(ConnId conn) {
  zk::ServerCnxn* const c = find(conn);
  if (c == nullptr) {
    faults_.erase(conn);
    return;
  }
  Fault& fault = faults_.at(conn);
  const TimePoint now = reactor_.now().mono;
  const bool idle = c->state == zk::ServerCnxn::State::kOpen && c->idle();
  const bool due = fault.rule.error || (fault.started && now >= *fault.started + ms(fault.rule.delay_ms.value_or(0)));
  if ((idle && due) || fault.held_bytes > kHeldBytesMax) return finish(*c, faults_.extract(conn).mapped());
  if (idle && !fault.started) {
    fault.started = now;
    if (fault.rule.delay_ms) fault.hit.reset();
    clients_.step(&zk::Pipeline::on_frame, conn, fault.request);
  }
  reactor_.after(kFaultPollInterval, [this, conn] { advance(conn); });
}

void ZooKeeperFaults::finish(zk::ServerCnxn& connection, Fault& fault) {
  const ConnId conn = connection.id;
  fault.hit.reset();
  clients_.step([&](zk::Pipeline& pipeline, Now now, zk::Effects& out) {
    if (fault.rule.drop_response || fault.held_bytes > kHeldBytesMax)
      return pipeline.connections().drop(connection, out);
    for (const Slice& bytes : fault.output) out.emplace_back(zk::Send{conn, bytes});
    if (!fault.rule.error) return;
    // A busy client sends no pings, so a failed request must keep its connection and its session alive too.
    connection.touched = now.mono;
    pipeline.sessions().touch(connection.session, connection.timeout_ms, now);
    if (pipeline.sessions().role() == zk::SessionTracker::Role::kLearner)
      pipeline.touch_for_observer(connection.session, connection.timeout_ms);
    const zk::ReplyHeader header{Reader(fault.request).i32(), pipeline.database().tree.last_zxid(),
                                 fault.rule.error_code};
    pipeline.connections().reply_header(connection, header, out);
  });
  for (const Slice& frame : fault.later_requests) {
    if (find(conn) != nullptr && !takes_request(conn, frame)) clients_.step(&zk::Pipeline::on_frame, conn, frame);
  }
}

}  // namespace kz::dev
