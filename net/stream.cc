#include "net/stream.h"

#include <cerrno>

#include "core/base/error_text.h"
#include "core/base/file_descriptor.h"
#include "core/ports/net.h"
#include "net/address_order.h"
#include "net/connect_errors.h"
#include "net/linger.h"
#include "net/lookup.h"

namespace kz::net {
namespace {

constexpr int kStreamReadsPerEvent = 4;
constexpr Duration kStreamLinger = ms(2000);

}  // namespace

Stream::Stream(Reactor& reactor, SecuredSocket socket, bool loopback_peer)
    : reactor_(reactor), plain_(socket.fd, loopback_peer), tls_(std::move(socket.tls)) {
  watch_.emplace(
      reactor, socket.fd, [this] { readable(); },
      [this] {
        const auto self = shared_from_this();
        flush();
      });
}

Stream::~Stream() = default;

void Stream::start(OnBytes on_bytes, OnClosed on_closed, std::function<void()> on_drained) {
  on_bytes_ = std::move(on_bytes);
  on_closed_ = std::move(on_closed);
  drained_ = std::move(on_drained);
  if (watch_) arm_read();
}

void Stream::readable() {
  const auto self = shared_from_this();
  for (int i = 0; i < kStreamReadsPerEvent && watch_; ++i) {
    const MutableBytes space = reactor_.receive_scratch();
    const auto n = tls_ ? tls_->receive(space) : plain_.receive(space);
    const bool end_of_input = !n && n.error().code == Errc::kDisconnected && n.error().detail == 0;  // no errno
    if (end_of_input && on_end_of_input_ && !closing_) return on_end_of_input_();
    if (!n) return fail_with(n.error());
    // Copy the callback, because it may hand the stream to another owner and be replaced.
    if (const OnBytes callback = on_bytes_; *n > 0 && !closing_) callback(space.first(*n));
    if (*n < space.size()) break;
  }
  if (watch_) arm_read();
}

void Stream::send(Chain bytes) {
  if (!watch_ || closing_) return;
  out_.push_raw(std::move(bytes));
  flush();
}

void Stream::flush() {
  if (!watch_) return;
  Transport& transport = tls_ ? static_cast<Transport&>(*tls_) : plain_;
  if (const auto status = out_.flush(transport, reactor_.send_scratch()); !status) return fail_with(status.error());
  if (!out_.empty()) {
    watch_->arm_write();
  } else if (closing_) {
    close();
  } else if (drained_) {
    drained_();
  }
}

void Stream::set_unacknowledged_timeout(Duration limit) {
  if (watch_) set_user_timeout(watch_->fd(), limit);
}

void Stream::keep_alive(bool on) {
  if (watch_) set_keep_alive(watch_->fd(), on);
}

void Stream::close() {
  const auto last = std::move(self_while_closing_);
  if (watch_ && tls_) tls_->send_close_notify();
  watch_.reset();
  out_.clear();
}

int Stream::release() {
  const int fd = watch_->release();
  watch_.reset();
  out_.clear();
  return fd;
}

void Stream::close_after_send() {
  if (!watch_) return;
  closing_ = true;
  self_while_closing_ = shared_from_this();
  flush();
  if (watch_) linger(reactor_, self_while_closing_, kStreamLinger);
}

void Stream::fail_with(Error why) {
  if (!watch_) return;
  const bool quiet = closing_;
  close();
  if (quiet) return;
  reactor_.post([weak = weak_from_this(), why] {
    if (const auto self = weak.lock(); self && self->on_closed_) self->on_closed_(why);
  });
}

std::string stream_error_text(const Error& why) {
  switch (why.code) {
    case Errc::kRefused:
      return "Connection refused";
    case Errc::kUnreachable:
      return "No route to host";
    case Errc::kTimeout:
      return std::string(why.what) + " timed out";
    case Errc::kResolve:
      return "Unknown host";
    case kTlsRejected:
      // Reason codes from this offset up are alerts that the peer sent, such as "tlsv1 alert unknown ca".
      return (why.detail >= SSL_AD_REASON_OFFSET ? "rejected by the peer: " : "") + std::string(why.what);
    default:
      return why.what == kClosedInTlsHandshake ? why.what : error_text(why);
  }
}

// Tries the addresses of one target in order.
struct Dial::Attempt : std::enable_shared_from_this<Dial::Attempt> {
  Attempt(Reactor& r, Target t, Duration limit, TlsConfig u, Done d)
      : reactor(r),
        target(std::move(t)),
        timeout(limit),
        tls(std::move(u)),
        done(std::move(d)),
        handshake(std::in_place, r) {}

  void start();
  void stop();
  void resolved(Result<std::vector<Address>> found);
  void next_address();
  void address_failed(const Error& why);
  void on_connect_done();
  void complete(Result<std::shared_ptr<Stream>> result);

  Reactor& reactor;
  Target target;
  Duration timeout;
  TlsConfig tls;
  Done done;
  AddressOrder addresses;
  std::optional<Watch> watch;
  TimerId timer = 0;
  std::optional<TlsHandshakes> handshake;
  ConnectErrors errors;
  AddressLookup lookup{reactor};
};

void Dial::Attempt::start() {
  const Target& t = target;
  if (auto numeric = parse_numeric(t.host, t.port); !numeric.empty()) return resolved(std::move(numeric));
  lookup.start(t.host, t.port, [this](Result<std::vector<Address>> found) {
    const auto self = shared_from_this();
    resolved(std::move(found));
  });
}

void Dial::Attempt::resolved(Result<std::vector<Address>> found) {
  if (found) {
    addresses = AddressOrder(target.host, std::move(*found));
  } else {
    errors.add(found.error());
  }
  next_address();
}

// Called at the start, and whenever an address has failed.
void Dial::Attempt::next_address() {
  while (addresses.advance()) {
    const Address& a = addresses.current();
    FileDescriptor fd(::socket(a.storage.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (!fd) {
      address_failed({Errc::kIo, "socket", errno});
      continue;
    }

    configure_stream(fd.get(), a);
    if (::connect(fd.get(), a.get(), a.size) != 0 && errno != EINPROGRESS) {
      address_failed(error_of_connect(errno));
      continue;
    }

    watch.emplace(reactor, fd.release(), [] {}, [this] { on_connect_done(); });
    watch->arm_write();
    timer = reactor.after(addresses.connect_timeout(timeout), [weak = weak_from_this()] {
      const auto self = weak.lock();
      if (!self) return;
      self->timer = 0;
      self->watch.reset();
      self->address_failed({Errc::kTimeout, "connect"});
      self->next_address();
    });
    return;
  }

  complete(std::unexpected(errors.most_informative()));
}

void Dial::Attempt::on_connect_done() {
  const auto self = shared_from_this();
  reactor.cancel(std::exchange(timer, 0));

  int e = 0;
  socklen_t size = sizeof e;
  ::getsockopt(watch->fd(), SOL_SOCKET, SO_ERROR, &e, &size);
  if (e != 0) address_failed(error_of_connect(e));
  if (e != 0 || !addresses.accept_connection()) {
    watch.reset();
    return next_address();
  }

  const int fd = watch->release();
  watch.reset();
  const Address& to = addresses.current();
  if (tls) {
    // A suspended process still accepts connections but never responds, so the handshake needs its own timeout.
    timer = reactor.after(timeout, [weak = weak_from_this()] {
      const auto me = weak.lock();
      if (!me) return;
      me->timer = 0;
      me->handshake.emplace(me->reactor);
      me->address_failed({Errc::kTimeout, "TLS handshake"});
      me->next_address();
    });
  }

  handshake->start(fd, tls, {to, target.host},
                   [weak = weak_from_this(), loopback = to.loopback()](Result<SecuredSocket> socket) {
                     const auto me = weak.lock();
                     if (!me) return;
                     me->reactor.cancel(std::exchange(me->timer, 0));
                     if (socket)
                       return me->complete(std::make_shared<Stream>(me->reactor, std::move(*socket), loopback));
                     me->address_failed(socket.error());
                     me->next_address();
                   });
}

void Dial::Attempt::complete(Result<std::shared_ptr<Stream>> result) {
  if (!done) return;
  auto callback = std::move(done);
  done = nullptr;
  callback(std::move(result));
}

void Dial::Attempt::address_failed(const Error& why) {
  addresses.failed(why);
  errors.add(why);
}

void Dial::Attempt::stop() {
  if (done) addresses.skip_current();  // the caller's time has run out, or another target was faster
  lookup.cancel();
  done = nullptr;
  reactor.cancel(std::exchange(timer, 0));
  watch.reset();
  handshake.reset();
}

// Runs the attempts for all targets and reports the first success.
struct Dial::Impl : std::enable_shared_from_this<Dial::Impl> {
  Impl(Reactor& r, std::vector<Target> t, Duration limit, Done d, Duration s, TlsConfig u)
      : reactor(r), targets(std::move(t)), timeout(limit), stagger(s), tls(std::move(u)), done(std::move(d)) {}
  void start_next();
  void on_attempt_done(Result<std::shared_ptr<Stream>> result);
  void stop();

  Reactor& reactor;
  std::vector<Target> targets;
  Duration timeout;
  Duration stagger;
  TlsConfig tls;
  Done done;
  std::vector<std::shared_ptr<Attempt>> attempts;
  size_t failed = 0;
  TimerId timer = 0;
  ConnectErrors errors;
};

void Dial::Impl::start_next() {
  reactor.cancel(std::exchange(timer, 0));
  if (attempts.size() == targets.size()) {
    if (failed < attempts.size() || !done) return;
    auto callback_once = std::exchange(done, nullptr);
    return callback_once(std::unexpected(errors.most_informative()));
  }
  attempts.push_back(std::make_shared<Attempt>(reactor, targets[attempts.size()], timeout, tls,
                                               [weak = weak_from_this()](Result<std::shared_ptr<Stream>> result) {
                                                 if (const auto self = weak.lock())
                                                   self->on_attempt_done(std::move(result));
                                               }));
  if (stagger > Duration{} && attempts.size() < targets.size()) {
    timer = reactor.after(stagger, [weak = weak_from_this()] {
      if (const auto self = weak.lock()) {
        self->timer = 0;
        self->start_next();
      }
    });
  }
  attempts.back()->start();
}

void Dial::Impl::on_attempt_done(Result<std::shared_ptr<Stream>> result) {
  if (!done) return;
  if (result) {
    auto callback_once = std::exchange(done, nullptr);
    reactor.cancel(std::exchange(timer, 0));
    return callback_once(std::move(result));
  }
  ++failed;
  errors.add(result.error());
  start_next();
}

void Dial::Impl::stop() {
  done = nullptr;
  reactor.cancel(std::exchange(timer, 0));
  for (const auto& attempt : attempts) attempt->stop();
}

Dial::Dial(Reactor& reactor, std::vector<Target> targets, Duration timeout, Done done, Duration stagger, TlsConfig tls)
    : impl_(std::make_shared<Impl>(reactor, std::move(targets), timeout, std::move(done), stagger, std::move(tls))) {
  reactor.post([weak = std::weak_ptr(impl_)] {
    if (const auto self = weak.lock()) self->start_next();
  });
}

Dial::~Dial() { impl_->stop(); }

}  // namespace kz::net
