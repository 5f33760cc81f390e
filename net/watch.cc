#include "net/watch.h"

#include "net/reactor_impl.h"

namespace kz::net {

struct Watch::State {
  State(Reactor& r, int f, Callback rd, Callback wr)
      : reactor(r), descriptor(r.impl().context, f), fd(f), readable(std::move(rd)), writable(std::move(wr)) {
    if (SocketGate* const gate = r.impl().gate) withheld = gate->watch(f);
  }

  static void on_readable(const std::shared_ptr<State>& s, bool State::* armed) {
    if (!s->alive) return;
    s->reactor.refresh_now();
    if (s->withheld && s->withheld()) {
      s->reactor.after(kWithheldPollInterval, [s, armed] { on_readable(s, armed); });
      return;
    }
    *s.*armed = false;
    s->readable();
  }

  static constexpr Duration kWithheldPollInterval = ms(10);
  Reactor& reactor;
  boost::asio::posix::stream_descriptor descriptor;
  int fd;
  Callback readable, writable;
  std::function<bool()> withheld;  // see SocketGate
  bool alive = true, read_armed = false, other_read_armed = false, write_armed = false;
};

void set_socket_gate(Reactor& reactor, SocketGate& gate) { reactor.impl().gate = &gate; }

Watch::Watch(Reactor& reactor, int fd, Callback readable, Callback writable)
    : state_(std::make_shared<State>(reactor, fd, std::move(readable), std::move(writable))) {}

Watch::~Watch() {
  state_->alive = false;
  boost::system::error_code ignored;
  if (state_->descriptor.is_open()) state_->descriptor.close(ignored);
}

int Watch::release() {
  state_->alive = false;
  return state_->descriptor.release();
}

int Watch::fd() const { return state_->fd; }

void Watch::arm_read(When when) {
  bool State::* const armed = when == When::kReadable ? &State::read_armed : &State::other_read_armed;
  if (std::exchange(*state_.*armed, true)) return;
  const auto event = [s = state_, armed](const boost::system::error_code& ec) noexcept {
    if (!ec) return State::on_readable(s, armed);
    *s.*armed = false;
  };
  if (when == When::kNow) return state_->reactor.post([event] { event({}); });
  state_->descriptor.async_wait(when == When::kReadable ? boost::asio::posix::descriptor_base::wait_read
                                                        : boost::asio::posix::descriptor_base::wait_write,
                                event);
}

void Watch::arm_write() {
  if (std::exchange(state_->write_armed, true)) return;
  state_->descriptor.async_wait(boost::asio::posix::descriptor_base::wait_write,
                                [s = state_](const boost::system::error_code& ec) noexcept {
                                  s->write_armed = false;
                                  if (ec || !s->alive) return;
                                  s->reactor.refresh_now();
                                  s->writable();
                                });
}

}  // namespace kz::net
