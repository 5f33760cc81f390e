#include "net/tls/tls_handshake.h"

#include <fmt/format.h>
#include <netdb.h>

#include <array>
#include <cerrno>
#include <mutex>
#include <optional>
#include <system_error>
#include <thread>

#include "core/base/error_text.h"
#include "core/base/log.h"
#include "core/tls/certificate_rules.h"
#include "net/watch.h"

namespace kz::net {
namespace {

constexpr Duration kLimit = ms(10000);  // Netty's
constexpr std::byte kHandshakeRecord{0x16};
// A fatal alert, protocol version: so that a client without TLS learns where it is.
constexpr std::string_view kNotHere("\x15\x03\x03\x00\x02\x02\x46", 7);
constexpr Duration kSayAgain = ms(60'000);
constexpr size_t kSaidMax = 100;  // lines in that time

const log::Logger& handshake_log() {
  static const log::Logger l("TlsHandshake");
  return l;
}

bool names(const TlsConfig& use, X509* certificate, const std::string& host) {
  using enum tls::CommonNameRule;
  return tls::certificate_names_host(certificate, host,
                                     use.context->settings().dialled_name_only ? kWithoutDnsNames : kWithoutAltNames);
}

std::string name_of(const Address& address) {
  std::array<char, NI_MAXHOST> name{};
  const int error = ::getnameinfo(address.get(), address.size, name.data(), name.size(), nullptr, 0, NI_NAMEREQD);
  return error == 0 ? name.data() : "";
}

}  // namespace

struct TlsHandshakes::Attempt : std::enable_shared_from_this<Attempt> {
  uint64_t id = 0;
  TlsConfig use;
  TlsPeer peer;
  Done done;
  std::optional<Watch> watch;
  std::unique_ptr<TlsTransport> tls;  // null on a server until the first byte has told that the peer speaks it
  TimerId timer = 0;
  std::mutex mutex;
  bool gone = false;  // guarded by mutex: a lookup must not post to a reactor that is gone
};

TlsHandshakes::~TlsHandshakes() {
  for (const auto& [id, attempt] : attempts_) {
    std::lock_guard lock(attempt->mutex);
    attempt->gone = true;
    reactor_.cancel(attempt->timer);
    attempt->watch.reset();
  }
}

void TlsHandshakes::start(int fd, const TlsConfig& use, TlsPeer peer, Done done) {
  if (!use) return done(SecuredSocket{fd, nullptr});
  const uint64_t id = ++last_id_;
  const auto attempt = std::make_shared<Attempt>();
  attempts_[id] = attempt;
  attempt->id = id;
  attempt->use = use;
  attempt->peer = std::move(peer);
  attempt->done = std::move(done);
  attempt->watch.emplace(reactor_, fd, [this, id] { step(id); }, [] {});
  const bool client = use.context->side() == TlsSide::kClient;
  if (client) {
    attempt->tls = std::make_unique<TlsTransport>(*use.context, fd);
    // As Java: names with a dot, no addresses.
    const std::string& host = attempt->peer.host;
    if (host.find('.') != std::string::npos && parse_numeric(host, 0).empty()) attempt->tls->ask_for(host);
  }
  const bool detecting = !client && use.plain_too;
  attempt->timer =
      reactor_.after(detecting ? use.context->settings().detection_timeout : kLimit, [this, id, detecting] {
        attempts_.at(id)->timer = 0;
        // Whoever says nothing is taken for plain: UnifiedServerSocket.detectMode.
        end(id, detecting ? Status() : fail(Errc::kTimeout, "TLS handshake"));
      });
  attempt->watch->arm_read(client ? Watch::When::kNow : Watch::When::kReadable);
}

void TlsHandshakes::detect(Attempt& attempt) {
  std::byte first{};
  const int fd = attempt.watch->fd();
  const ssize_t n = ::recv(fd, &first, 1, MSG_PEEK);
  if (n < 0 && (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR)) return attempt.watch->arm_read();
  if (n != 1 || first != kHandshakeRecord) {
    // The end of the stream as well: the plain connection sees it.
    if (attempt.use.plain_too) return end(attempt.id, {});
    if (n != 1) return end(attempt.id, fail(Errc::kDisconnected, "end of stream"));
    (void)::send(fd, kNotHere.data(), kNotHere.size(), MSG_NOSIGNAL);
    return end(attempt.id, fail(kTlsRefused, kNoTls));
  }
  attempt.tls = std::make_unique<TlsTransport>(*attempt.use.context, fd);
  reactor_.cancel(attempt.timer);
  attempt.timer = reactor_.after(kLimit, [this, id = attempt.id] {
    attempts_.at(id)->timer = 0;
    end(id, fail(Errc::kTimeout, "TLS handshake"));
  });
  step(attempt.id);
}

void TlsHandshakes::step(uint64_t id) {
  const auto attempt = attempts_.at(id);
  if (!attempt->tls) return detect(*attempt);
  const auto done = attempt->tls->handshake();
  if (!done) {
    const bool client = attempt->use.context->side() == TlsSide::kClient;
    if (client && done.error().code == Errc::kDisconnected) {
      return end(id, fail(kTlsRefused, "closed by the other side during the TLS handshake: does the port speak TLS?"));
    }
    return end(id, std::unexpected(done.error()));
  }
  if (*done == TlsTransport::Step::kDone) return check_name(*attempt);
  attempt->watch->arm_read(*done == TlsTransport::Step::kWaitsToRead ? Watch::When::kReadable : Watch::When::kWritable);
}

// By the name that was dialled; ZooKeeper's also by the address, and by what the system calls it.
void TlsHandshakes::check_name(Attempt& attempt) {
  const tls::Settings& settings = attempt.use.context->settings();
  X509* const certificate = attempt.tls->peer_certificate();
  const bool client = attempt.use.context->side() == TlsSide::kClient;
  if (!certificate || !(client ? settings.verify_server_name : settings.verify_client_name)) return end(attempt.id, {});
  const std::string& host = attempt.peer.host;
  if (!host.empty() && names(attempt.use, certificate, host)) return end(attempt.id, {});
  static constexpr const char* kStranger = "the certificate does not name the host";
  if (settings.dialled_name_only) return end(attempt.id, fail(kTlsRefused, kStranger));
  if (names(attempt.use, certificate, attempt.peer.address.ip())) return end(attempt.id, {});
  if (!host.empty() && parse_numeric(host, 0).empty()) return end(attempt.id, fail(kTlsRefused, kStranger));
  const auto answer = [this, weak = attempt.weak_from_this()](const std::string& name) {
    const auto self = weak.lock();
    if (!self) return;
    std::lock_guard lock(self->mutex);
    if (self->gone) return;
    reactor_.post([this, weak, name] {
      const auto a = weak.lock();
      if (!a || a->gone) return;
      const bool named = !name.empty() && names(a->use, a->tls->peer_certificate(), name);
      end(a->id, named ? Status() : fail(kTlsRefused, kStranger));
    });
  };
  try {
    // A thread of its own, as it may take long; only peers with a trusted certificate come here.
    std::thread([answer, address = attempt.peer.address] { answer(name_of(address)); }).detach();
  } catch (const std::system_error&) {
    end(attempt.id, fail(kTlsRefused, kStranger));
  }
}

void TlsHandshakes::complain(const Attempt& attempt, const Error& why) {
  const std::string subject = attempt.tls ? attempt.tls->peer_subject() : "";
  const std::string text = fmt::format("{}{}", why.code == kTlsRefused ? why.what : error_text(why),
                                       subject.empty() ? "" : fmt::format(" ({})", subject));
  const std::string ip = attempt.peer.address.ip();
  // Servers and clients that do not fit come again, every second or so.
  const TimePoint now = reactor_.now().mono;
  std::erase_if(said_, [now](const auto& line) { return line.second + kSayAgain <= now; });
  if (said_.size() >= kSaidMax || !said_.emplace(ip + text, now).second) return;
  handshake_log().warn("TLS handshake with /{}:{} failed: {}", ip, attempt.peer.address.port(), text);
}

void TlsHandshakes::end(uint64_t id, Status outcome) {
  const auto node = attempts_.extract(id);
  const std::shared_ptr<Attempt>& attempt = node.mapped();
  {
    std::lock_guard lock(attempt->mutex);
    attempt->gone = true;
  }
  reactor_.cancel(attempt->timer);
  if (outcome) {
    const int fd = attempt->watch->release();
    attempt->watch.reset();
    return attempt->done(SecuredSocket{fd, std::move(attempt->tls)});
  }
  const Error why = outcome.error();
  if (attempt->use.context->side() == TlsSide::kServer && why.code != Errc::kDisconnected) complain(*attempt, why);
  attempt->watch.reset();
  attempt->done(std::unexpected(why));
}

}  // namespace kz::net
