#include "net/zk/quorum_handshake.h"

#include <utility>

namespace kz::net {

QuorumSaslSide QuorumSasl::server() const {
  if (acceptor) return {zab::QuorumAuth::gssapi_server(member_hosts(), required), acceptor};
  return {zab::QuorumAuth::server(users, required, nonce())};
}

QuorumSaslSide QuorumSasl::learner(const std::string& peer_host) const {
  if (initiator) return {zab::QuorumAuth::gssapi_learner(), std::bind_front(initiator, peer_host)};
  return {zab::QuorumAuth::learner(user, password, nonce())};
}

struct SaslHandshakes::Handshake : std::enable_shared_from_this<SaslHandshakes::Handshake> {
  Handshake(Reactor& r, std::shared_ptr<Stream> s, zab::QuorumAuth a)
      : reactor(r), stream(std::move(s)), auth(std::move(a)) {}
  ~Handshake() {
    reactor.cancel(timer);
    if (stream) stream->close();
  }

  void advance() {
    while (stream) {
      const size_t before = in.size();
      execute(auth.on_bytes(in));
      if (in.size() == before) return;
    }
  }

  void execute(zab::QuorumAuth::Step step) {
    if (!stream) return;
    if (!step.out.empty()) stream->send(Chain(std::move(step.out)));
    if (step.for_gssapi) gssapi->step(*step.for_gssapi);
    if (step.rejected && gssapi) gssapi->on_rejected();
    if (step.state == zab::QuorumAuth::State::kDone) end(std::exchange(in, {}));
    if (step.state == zab::QuorumAuth::State::kFailed) end(failure(std::move(step.why)));
  }

  void end(Fallible<std::string> result) {
    if (!stream) return;
    // Remove our callbacks. The next owner, if any, installs its own.
    const auto held = std::exchange(stream, nullptr);
    held->start([](Bytes) {}, [](Error) {});
    if (!result) held->close_after_send();
    done(std::move(result));
  }

  Reactor& reactor;
  std::shared_ptr<Stream> stream;  // null after the exchange has ended
  zab::QuorumAuth auth;
  std::unique_ptr<sasl::GssapiExchange> gssapi;
  Done done;
  std::string in;
  TimerId timer = 0;
};

SaslHandshakes::~SaslHandshakes() = default;

void SaslHandshakes::begin(std::shared_ptr<Stream> stream, QuorumSaslSide side, std::string remainder, Duration limit,
                           Done done) {
  const uint64_t key = next_++;
  const auto handshake = std::make_shared<Handshake>(reactor_, std::move(stream), std::move(side.auth));
  running_[key] = handshake;
  handshake->in = std::move(remainder);
  handshake->done = [this, key, done = std::move(done)](Fallible<std::string> result) {
    const auto last = running_.extract(key);  // keeps the handshake alive until this callback returns
    done(std::move(result));
  };

  const std::weak_ptr weak = handshake;
  handshake->timer = reactor_.after(limit, [weak] {
    if (const auto self = weak.lock()) self->end(failure("timed out waiting for a response"));
  });
  handshake->stream->start(
      [weak](Bytes bytes) {
        const auto self = weak.lock();
        if (!self) return;
        self->in.append(as_text(bytes));
        self->advance();
      },
      [weak](Error) {
        if (const auto self = weak.lock()) self->end(failure("the peer closed the connection"));
      });

  if (side.gssapi) {
    handshake->gssapi = side.gssapi(reactor_, [weak](sasl::GssapiStep step) {
      const auto self = weak.lock();
      if (!self) return;
      self->execute(self->auth.on_gssapi_step(std::move(step)));
      self->advance();
    });
  }

  handshake->execute(handshake->auth.begin());
  // Post, because `done` must not be called from inside begin().
  if (!handshake->in.empty()) {
    reactor_.post([weak] {
      if (const auto self = weak.lock()) self->advance();
    });
  }
}

}  // namespace kz::net
