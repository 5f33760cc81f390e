#include "tests/sim/ensemble/operator.h"

#include <fmt/format.h>

#include "core/bytes/reader.h"
#include "tests/sim/os/addresses.h"

namespace kz::sim {
namespace {

constexpr Duration kReconfigTimeout = ms(5000);

}  // namespace

Operator::Operator(World& world, Network& network, CommittedHistory& order, const EnsembleScenario& scenario)
    : world_(world), network_(network), order_(order), scenario_(scenario) {}

void Operator::start() { again(ms(world_.rng.between(500, 4000))); }

void Operator::stop() {
  stopped_ = true;
  link_.reset();
}

void Operator::again(Duration delay) {
  world_.after(delay, [this, attempt = ++attempt_] {
    if (attempt == attempt_ && !stopped_) connect();
  });
}

// Each reconfiguration uses a new session, which is left to expire.
void Operator::connect() {
  open_ = false;
  const Party server = world_.rng.between(1, scenario_.voters + scenario_.observers);
  link_ = std::make_unique<ClientLink>(
      network_, kParty, Endpoint{server, 2181}, [this](const Slice& frame) { on_frame(frame); },
      [this] {
        link_.reset();
        again(ms(world_.rng.between(10, 500)));
      });
  zk::ConnectRequest q;
  q.timeout_ms = 4000;
  q.password = Slice::copy_of(std::string(16, '\0'));
  q.read_only = false;
  link_->send(encode_connect_request(q).sub(4).bytes());
  again(kReconfigTimeout);
}

void Operator::on_frame(const Slice& frame) {
  if (!open_) {
    const auto response = zk::decode_connect_response(frame);
    if (!response || response->timeout_ms <= 0) return;
    open_ = true;
    session_ = response->session_id;
    return change();
  }
  Reader r(frame);
  zk::ReplyHeader header;
  if (!zk::jute::read(r, header) || header.xid != 1) return;
  const auto code = static_cast<zk::KeeperCode>(header.err);
  if (code == zk::KeeperCode::kOk) {
    ++changes_;
    order_.acknowledged(session_, header.xid, header.zxid);
  }
  link_.reset();
  again(ms(world_.rng.between(100, 4000)));
}

void Operator::change() {
  const ServerId id = world_.rng.between(1, scenario_.voters + scenario_.observers);
  zk::ReconfigRequest request;
  if (world_.rng.chance(0.3)) {
    request.leaving = std::to_string(id);
  } else {
    request.joining = fmt::format("server.{}={}:2888:3888:{};2181", id, ip_of(id),
                                  world_.rng.chance(0.7) ? "participant" : "observer");
  }
  world_.note(0, fmt::format("RECONFIG {}{}", request.leaving ? "without " : "",
                             request.leaving ? *request.leaving : *request.joining));
  link_->send(zk::jute::encode(zk::RequestHeader{1, static_cast<int32_t>(zk::OpCode::kReconfig)}, request).bytes());
}

}  // namespace kz::sim
