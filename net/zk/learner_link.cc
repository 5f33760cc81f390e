#include "net/zk/learner_link.h"

#include <cstring>
#include <map>

#include "core/base/failure.h"
#include "core/base/log.h"
#include "core/text/host_port.h"
#include "net/stream.h"
#include "net/zk/address_listeners.h"

namespace kz::net {
namespace {

const log::Logger& learner_log() {
  static const log::Logger l("LearnerHandler");
  return l;
}

}  // namespace

struct LearnerLink::Impl : std::enable_shared_from_this<LearnerLink::Impl> {
  struct Link {
    std::shared_ptr<Stream> stream;
    std::string ip;         // the learner's address; empty for the connection to the leader
    std::string remainder;  // an incomplete packet
    size_t size_min = 0;    // of that packet
    bool snapshot = false;
    bool parsing = false;
  };

  Impl(Reactor& r, LearnerLinkOptions o, LearnerLinkHandler& h)
      : reactor(r),
        options(std::move(o)),
        handler(h),
        acceptor(r, options.tls,
                 [this](std::shared_ptr<Stream> s, const std::string& ip) { accepted(std::move(s), ip); }),
        listeners(r, [this](int fd, const Address& from) { acceptor.accept(fd, from); }) {}

  void accepted(std::shared_ptr<Stream> stream, const std::string& ip);
  void connected(std::shared_ptr<Stream> stream);
  void open(std::shared_ptr<Stream> stream, const std::string& ip, const std::string& remainder);
  void bytes(ConnId id, Bytes data);
  void attempt();
  void fail(ConnId id, Error why);

  Reactor& reactor;
  LearnerLinkOptions options;
  LearnerLinkHandler& handler;
  std::map<ConnId, Link> links;
  QuorumAcceptor acceptor;
  AddressListeners listeners;
  std::vector<Dial::Target> leader;
  std::unique_ptr<Dial> dial;
  TimerId retry = 0;
  TimePoint give_up_at;
  SaslHandshakes handshakes{reactor};
  uint64_t connecting = 0;  // incremented by connect() and stop_connecting() to detect stale handshakes
};

void LearnerLink::Impl::accepted(std::shared_ptr<Stream> stream, const std::string& ip) {
  if (listeners.empty()) return stream->close();  // closed during the handshake
  if (!options.sasl.accepting()) return open(std::move(stream), ip, {});
  handshakes.begin(stream, options.sasl.server(), {}, options.connect_timeout,
                   [this, stream, ip](Fallible<std::string> remainder) {
                     if (listeners.empty()) return stream->close();
                     if (remainder) return open(stream, ip, *remainder);
                     learner_log().warn("Rejected the learner at /{}: {}", ip, remainder.error());
                   });
}

void LearnerLink::Impl::connected(std::shared_ptr<Stream> stream) {
  if (!options.sasl.connecting()) return open(std::move(stream), "", {});
  handshakes.begin(stream, options.sasl.learner(leader.at(0).host), {}, options.connect_timeout,
                   [this, stream, attempt = connecting](Fallible<std::string> remainder) {
                     if (attempt != connecting) return stream->close();
                     if (remainder) return open(stream, "", *remainder);
                     learner_log().warn("Cannot authenticate to the leader at {}:{}: {}",
                                        leader.empty() ? "?" : leader[0].host, leader.empty() ? 0 : leader[0].port,
                                        remainder.error().text());
                     handler.on_leader_unreachable();
                   });
}

void LearnerLink::Impl::open(std::shared_ptr<Stream> stream, const std::string& ip, const std::string& remainder) {
  const ConnId id = next_conn_id();
  Stream* raw = stream.get();
  links[id] = {.stream = std::move(stream), .ip = ip, .remainder = {}};
  raw->start([this, id](Bytes b) { bytes(id, b); },
             [this, id, weak = weak_from_this()](Error why) {
               const auto self = weak.lock();
               if (!self || links.erase(id) == 0) return;
               handler.on_link_closed(id, why);
             });
  handler.on_link_open(id, ip);
  if (!remainder.empty()) bytes(id, as_bytes(remainder));
}

void LearnerLink::Impl::fail(ConnId id, Error why) {
  const auto it = links.find(id);
  if (it == links.end()) return;
  const auto stream = it->second.stream;
  links.erase(it);
  stream->close();
  handler.on_link_closed(id, why);
}

void LearnerLink::Impl::bytes(ConnId id, Bytes data) {
  auto it = links.find(id);
  if (it == links.end()) return;

  // A large packet arrives in many reads. Copying it to a new slice after each would take quadratic time.
  Link& link = it->second;
  if (link.remainder.size() + data.size() < link.size_min) {
    link.remainder.append(as_text(data));
    return;
  }
  Slice all = Slice::allocate(link.remainder.size() + data.size());
  std::memcpy(all.mutable_bytes().data(), link.remainder.data(), link.remainder.size());
  std::memcpy(all.mutable_bytes().data() + link.remainder.size(), data.data(), data.size());
  std::string().swap(link.remainder);  // frees the memory
  link.size_min = 0;

  while (!all.empty()) {
    it = links.find(id);
    if (it == links.end()) return;  // the handler closed the connection
    if (it->second.snapshot) {
      const int64_t used = handler.on_snapshot_bytes(id, all.bytes());
      it = links.find(id);
      if (used < 0 || it == links.end()) return;
      it->second.snapshot = false;
      all = all.sub(static_cast<size_t>(used));
      continue;
    }

    auto parsed = zab::parse_packet(all, options.packet_max);
    if (!parsed) {
      const bool tls = !it->second.stream->tls() && begins_tls(all.bytes());
      learner_log().warn("Closing the connection with {} on the quorum port: {}",
                         it->second.ip.empty() ? "the leader" : "/" + it->second.ip,
                         tls ? kTlsToPlainPort : fmt::format("{} ({})", parsed.error().what, parsed.error().detail));
      return fail(id, parsed.error());
    }
    if (!parsed->packet) {
      it->second.remainder = all.text();
      it->second.size_min = parsed->size_min;
      return;
    }

    all = all.sub(parsed->consumed);
    handler.on_quorum_packet(id, std::move(*parsed->packet));
  }
}

void LearnerLink::Impl::attempt() {
  const auto done = [this](auto result) {
    reactor.post([done = std::make_shared<std::unique_ptr<Dial>>(std::move(dial))] { done->reset(); });
    if (result) return connected(std::move(*result));
    // Do not retry a TLS rejection, because it would fail again.
    if (reactor.now().mono >= give_up_at || result.error().code == kTlsRejected) {
      learner_log().warn("Cannot connect to the leader at {}:{}: {}", leader.empty() ? "?" : leader[0].host,
                         leader.empty() ? 0 : leader[0].port, stream_error_text(result.error()));
      return handler.on_leader_unreachable();
    }
    retry = reactor.after(options.retry, [this, weak = weak_from_this()] {
      const auto self = weak.lock();
      if (!self) return;
      retry = 0;
      attempt();
    });
  };
  dial = std::make_unique<Dial>(reactor, leader, options.connect_timeout, done, options.stagger,
                                options.tls->connecting());
}

LearnerLink::LearnerLink(Reactor& reactor, LearnerLinkOptions options, LearnerLinkHandler& handler)
    : impl_(std::make_shared<Impl>(reactor, std::move(options), handler)) {}

LearnerLink::~LearnerLink() {
  stop_listening();
  stop_connecting();
  for (auto& [id, l] : impl_->links) l.stream->close();
  impl_->links.clear();
}

Status LearnerLink::listen(const std::vector<HostPort>& addresses, bool all_ips) {
  return impl_->listeners.listen(addresses, all_ips);
}

void LearnerLink::stop_listening() { impl_->listeners.stop(); }

void LearnerLink::connect(const std::vector<HostPort>& leader) {
  stop_connecting();
  impl_->leader.clear();
  for (const auto& a : leader) impl_->leader.push_back({a.host, a.port});
  impl_->give_up_at = impl_->reactor.now().mono + impl_->options.give_up;
  impl_->attempt();
}

void LearnerLink::stop_connecting() {
  ++impl_->connecting;
  impl_->reactor.cancel(std::exchange(impl_->retry, 0));
  impl_->dial.reset();
}

void LearnerLink::send(ConnId link, Chain bytes) {
  const auto it = impl_->links.find(link);
  if (it != impl_->links.end()) it->second.stream->send(std::move(bytes));
}

size_t LearnerLink::bytes_to_send(ConnId link) const {
  const auto it = impl_->links.find(link);
  return it == impl_->links.end() ? 0 : it->second.stream->bytes_to_send();
}

void LearnerLink::expect_snapshot(ConnId link) {
  const auto it = impl_->links.find(link);
  if (it != impl_->links.end()) it->second.snapshot = true;
}

void LearnerLink::close(ConnId link) {
  const auto it = impl_->links.find(link);
  if (it == impl_->links.end()) return;
  const auto stream = it->second.stream;
  impl_->links.erase(it);
  stream->close_after_send();
}

void LearnerLink::close_all() {
  while (!impl_->links.empty()) close(impl_->links.begin()->first);
}

}  // namespace kz::net
