#include "net/tls/tls_handshake.h"

#include <fmt/format.h>
#include <netdb.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <optional>
#include <system_error>
#include <thread>
#include <vector>

#include "core/base/client_network.h"
#include "core/base/error_text.h"
#include "core/base/largest_holder.h"
#include "core/base/log.h"
#include "core/base/mutex.h"
#include "core/ports/net.h"
#include "core/tls/certificate_rules.h"
#include "net/file_job.h"
#include "net/socket.h"
#include "net/tls/tls_reload.h"
#include "net/transport.h"
#include "net/watch.h"

namespace kz::net {
namespace {

// How long a client may take for its part of a handshake while others wait. That part is one round trip, but a JVM may
// have hundreds to do. With a shorter time, such a client is closed, connects again and never gets through.
constexpr Duration kHandshakeStallTimeout = ms(5000);
constexpr Duration kWaitingHangUpPoll = ms(1000);
// How long a handshake waits for the check of its store files. Then it uses the stores that were loaded last.
constexpr Duration kStoreCheckTimeout = ms(1000);
constexpr std::byte kHandshakeRecord{0x16};
// Java's limit for a handshake message. A real ClientHello has about 2 KiB.
constexpr size_t kHelloBytesMax = 32 << 10;
// A fatal protocol_version alert. It lets a plaintext client detect that the port requires TLS.
constexpr std::string_view kProtocolVersionAlert("\x15\x03\x03\x00\x02\x02\x46", 7);
constexpr Duration kFailureLogInterval = ms(60'000);
constexpr size_t kFailureLogLinesMax = 100;  // log lines per interval

const log::Logger& handshake_log() {
  static const log::Logger l("TlsHandshake");
  return l;
}

// Returns the length of the records that carry the first handshake message. If `input` is too short to tell, returns a
// larger length that it needs first. Returns nullopt if another kind of record interrupts the message.
// Records are type:1 version:2 length:2 payload, and their payloads form messages of type:1 length:3 body (RFC 8446).
std::optional<size_t> client_hello_end(Bytes input) {
  constexpr size_t kRecordHeader = 5, kMessageHeader = 4;
  const auto byte_at = [&](size_t position) { return std::to_integer<size_t>(input[position]); };
  size_t payload_bytes = 0, body_bytes = 0;
  for (size_t at = 0;;) {
    if (input.size() < at + kRecordHeader) return at + kRecordHeader;
    if (input[at] != kHandshakeRecord) return std::nullopt;
    const size_t end = at + kRecordHeader + (byte_at(at + 3) << 8 | byte_at(at + 4));
    if (input.size() < end) return end;

    // Even the header of the message may be spread over several records.
    for (at += kRecordHeader; at < end && payload_bytes < kMessageHeader; ++at) {
      if (payload_bytes++ > 0) body_bytes = body_bytes << 8 | byte_at(at);
    }
    payload_bytes += end - std::exchange(at, end);
    if (payload_bytes >= kMessageHeader + body_bytes) return end;
  }
}

// The socket is not reported as readable until it has this many bytes, is full, or has been closed.
void set_low_water_mark(int fd, size_t bytes) {
  const int value = static_cast<int>(bytes);
  ::setsockopt(fd, SOL_SOCKET, SO_RCVLOWAT, &value, sizeof value);
}

bool matches_host(const TlsConfig& config, X509* certificate, const std::string& host) {
  using enum tls::CommonNameRule;
  return tls::certificate_names_host(
      certificate, host, config.context->settings().strict_host_name_check ? kWithoutDnsNames : kWithoutAltNames);
}

std::string reverse_lookup(const Address& address) {
  // A port on all addresses sees an IPv4 peer as ::ffff:a.b.c.d, and /etc/hosts has no entry for that form.
  const std::vector<Address> parsed = parse_numeric(address.ip(), 0);
  const Address& plain = parsed.empty() ? address : parsed.front();
  std::array<char, NI_MAXHOST> name{};
  const int error = ::getnameinfo(plain.get(), plain.size, name.data(), name.size(), nullptr, 0, NI_NAMEREQD);
  if (error != 0) return "";
  // The owner of an address controls its reverse DNS name. As in Java, the name must resolve to the address again.
  const auto forward = resolve(name.data(), 0);
  const auto same = [&](const Address& found) { return found.ip() == address.ip(); };
  return forward && std::ranges::any_of(*forward, same) ? name.data() : "";
}

}  // namespace

struct TlsHandshakes::Attempt : std::enable_shared_from_this<Attempt> {
  uint64_t id = 0;
  TlsConfig config;
  TlsPeer peer;
  Done done;
  std::optional<Watch> watch;
  std::optional<FileJob> store_check;
  std::unique_ptr<TlsTransport> tls;  // null on a server until the peer has begun TLS and has been admitted
  TimePoint deadline;
  size_t peeked_bytes = 0;  // of the ClientHello
  TimePoint running_since;  // its key in running_
  bool has_stepped = false;
  TimerId timer = 0;
  TimerId hang_up_timer = 0;  // set while it waits
  Mutex mutex;
  bool finished KZ_GUARDED_BY(mutex) = false;  // a lookup must not post to a destroyed reactor
};

TlsHandshakes::~TlsHandshakes() {
  if (stall_timer_ != 0) reactor_.cancel(stall_timer_);
  for (const auto& [id, attempt] : attempts_) {
    MutexLock lock(attempt->mutex);
    attempt->finished = true;
    reactor_.cancel(attempt->timer);
    reactor_.cancel(attempt->hang_up_timer);
    attempt->store_check.reset();
    attempt->watch.reset();
  }
}

void TlsHandshakes::start(int fd, const TlsConfig& config, TlsPeer peer, Done done) {
  if (!config) return done(SecuredSocket{fd, nullptr});
  const uint64_t id = ++last_id_;
  const auto attempt = std::make_shared<Attempt>();
  attempts_[id] = attempt;
  attempt->id = id;
  attempt->config = config;
  attempt->peer = std::move(peer);
  attempt->done = std::move(done);
  attempt->watch.emplace(reactor_, fd, [this, id] { step(id); }, [] {});
  if (!is_reloading(*config.context)) return begin(*attempt, config.context);
  attempt->store_check.emplace(reactor_, config.context.get());
  attempt->store_check->start([context = config.context] { return reload_context(context); },
                              [this, id](auto context) { begin(*attempts_.at(id), std::move(context)); });
  attempt->timer = reactor_.after(kStoreCheckTimeout, [this, id] {
    Attempt& waiting = *attempts_.at(id);
    waiting.timer = 0;
    begin(waiting, latest_context(waiting.config.context));
  });
}

void TlsHandshakes::begin(Attempt& attempt, std::shared_ptr<const TlsContext> context) {
  reactor_.cancel(attempt.timer);
  attempt.store_check.reset();
  TlsConfig& config = attempt.config;
  config.context = std::move(context);
  const bool client = config.context->side() == TlsSide::kClient;
  if (client) {
    attempt.tls = std::make_unique<TlsTransport>(*config.context, attempt.watch->fd());
    // Like Java, send SNI only for host names that contain a dot, and not for IP addresses.
    const std::string& host = attempt.peer.host;
    if (host.find('.') != std::string::npos && parse_numeric(host, 0).empty()) attempt.tls->set_server_name(host);
  }
  attempt.deadline = reactor_.now().mono + timeout_;
  if (!client && config.allow_plaintext) {
    // A peer that sends nothing is treated as plaintext, as in UnifiedServerSocket.detectMode.
    attempt.timer = reactor_.after(config.context->settings().detection_timeout, [this, id = attempt.id] {
      attempts_.at(id)->timer = 0;
      end(id, {});
    });
  } else {
    arm_timeout(attempt);
  }
  attempt.watch->arm_read(client ? Watch::When::kNow : Watch::When::kReadable);
}

void TlsHandshakes::evict() {
  const auto network_of = [](const auto& entry) { return client_network(entry.second->peer.address.ip()); };
  Holdings counts;
  for (const auto& entry : attempts_) ++counts[network_of(entry)];
  end(std::ranges::find(attempts_, largest_holder(counts).first, network_of)->first,
      fail(Errc::kDisconnected, "evicted"));
}

// Looks at a client's first bytes without reading them, until it has sent a whole ClientHello or something else.
void TlsHandshakes::detect(Attempt& attempt) {
  std::array<std::byte, kHelloBytesMax> input{};
  const int fd = attempt.watch->fd();
  const ssize_t n = ::recv(fd, input.data(), input.size(), MSG_PEEK);
  if (n < 0 && (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR)) return attempt.watch->arm_read();
  if (n <= 0 || input[0] != kHandshakeRecord) {
    // This includes the end of the stream, which the plaintext connection then handles.
    if (attempt.config.allow_plaintext) return end(attempt.id, {});
    if (n <= 0) return end(attempt.id, fail(Errc::kDisconnected, "end of stream"));
    (void)::send(fd, kProtocolVersionAlert.data(), kProtocolVersionAlert.size(), MSG_NOSIGNAL);
    return end(attempt.id, fail(kTlsRejected, kNoTls));
  }
  if (attempt.peeked_bytes == 0) arm_timeout(attempt);  // instead of the one for the detection

  const auto received = static_cast<size_t>(n);
  const size_t needed = client_hello_end(Bytes(input).first(received)).value_or(SIZE_MAX);
  if (needed > kHelloBytesMax) return end(attempt.id, fail(kTlsRejected, "its ClientHello is malformed or too large"));

  // An event without new bytes means that no more can come: the buffer is full, or the client has closed the
  // connection. OpenSSL then deals with what is there.
  const bool awaits_more = received < needed && received > attempt.peeked_bytes;
  if (awaits_more || attempt.peeked_bytes > 0) set_low_water_mark(fd, awaits_more ? needed : 1);
  attempt.peeked_bytes = received;
  if (awaits_more) return attempt.watch->arm_read();

  waiting_[client_network(attempt.peer.address.ip())].insert(attempt.id);
  admit_waiting();
  if (!attempt.tls) await_hang_up(attempt);
}

// During a flood, an attempt may never get its turn, and must not keep a socket that the client has given up. This
// polls, because the unread ClientHello hides the end of the stream from readiness events.
void TlsHandshakes::await_hang_up(Attempt& attempt) {
  attempt.hang_up_timer = reactor_.after(kWaitingHangUpPoll, [this, &attempt] {
    attempt.hang_up_timer = 0;
    if (!PlainTransport(attempt.watch->fd(), false).hung_up()) return await_hang_up(attempt);
    end(attempt.id, fail(Errc::kDisconnected, "end of stream"));
  });
}

void TlsHandshakes::arm_timeout(Attempt& attempt) {
  reactor_.cancel(attempt.timer);
  attempt.timer = reactor_.at(attempt.deadline, [this, id = attempt.id] {
    attempts_.at(id)->timer = 0;
    end(id, fail(Errc::kTimeout, "TLS handshake"));
  });
}

// The networks take turns, so that a flood from one does not keep the others waiting. Within a network the newest
// attempt is first, because it would otherwise time out behind a burst of stalled ones.
void TlsHandshakes::admit_waiting() {
  const TimePoint now = reactor_.now().mono;
  while (!waiting_.empty() && running_.size() < running_max_) {
    auto network = waiting_.upper_bound(last_admitted_network_);
    if (network == waiting_.end()) network = waiting_.begin();
    last_admitted_network_ = network->first;
    Attempt& attempt = *attempts_.at(*network->second.rbegin());
    leave_budget(attempt);

    attempt.running_since = now;
    running_.emplace(now, attempt.id);
    attempt.tls = std::make_unique<TlsTransport>(*attempt.config.context, attempt.watch->fd());
    attempt.watch->arm_read(Watch::When::kNow);
  }
  if (waiting_.empty() || stall_timer_ != 0) return;

  stall_timer_ = reactor_.at(running_.begin()->first + kHandshakeStallTimeout, [this] { close_stalled(); });
  if (!wait_warning_.is_due(now)) return;
  handshake_log().warn(
      "New TLS handshakes wait for memory, among them one from {}: {} are in progress on this thread. If this "
      "continues, find the client that opens so many connections",
      waiting_.begin()->first, running_.size());
}

// Each handshake that ends here admits a waiting one.
void TlsHandshakes::close_stalled() {
  while (!waiting_.empty() && reactor_.now().mono - running_.begin()->first >= kHandshakeStallTimeout) {
    // The rest of its handshake may be waiting for this thread, so it gets one more step.
    const auto oldest = *running_.begin();
    step(oldest.second);
    if (running_.contains(oldest))
      end(oldest.second, fail(kTlsRejected, "it has stalled while other handshakes wait for memory"));
  }
  stall_timer_ = 0;
  admit_waiting();
}

// Removes the attempt from running_ or waiting_, if it is in one of them.
void TlsHandshakes::leave_budget(Attempt& attempt) {
  if (running_.erase({attempt.running_since, attempt.id}) > 0 || waiting_.empty()) return;
  reactor_.cancel(std::exchange(attempt.hang_up_timer, 0));
  const auto network = waiting_.find(client_network(attempt.peer.address.ip()));
  if (network == waiting_.end()) return;
  network->second.erase(attempt.id);
  if (network->second.empty()) waiting_.erase(network);
}

void TlsHandshakes::step(uint64_t id) {
  const auto attempt = attempts_.at(id);
  if (!attempt->tls) return detect(*attempt);
  const auto done = attempt->tls->handshake();

  // The time that a busy server takes for its own first message does not count against the client.
  if (!std::exchange(attempt->has_stepped, true) && running_.erase({attempt->running_since, id}) > 0) {
    attempt->running_since = reactor_.clock();
    running_.emplace(attempt->running_since, id);
  }

  if (!done) {
    const bool client = attempt->config.context->side() == TlsSide::kClient;
    if (client && done.error().code == Errc::kDisconnected)
      return end(id, fail(Errc::kDisconnected, kClosedInTlsHandshake.data()));
    return end(id, std::unexpected(done.error()));
  }
  if (*done == TlsTransport::Step::kDone) {
    leave_budget(*attempt);  // the reverse lookup may take long
    admit_waiting();
    return verify_hostname(*attempt);
  }
  attempt->watch->arm_read(*done == TlsTransport::Step::kWaitsToRead ? Watch::When::kReadable : Watch::When::kWritable);
}

// Verifies the certificate against the host name used to connect. ZooKeeper also accepts the peer's IP address and its
// reverse DNS name.
void TlsHandshakes::verify_hostname(Attempt& attempt) {
  const tls::Settings& settings = attempt.config.context->settings();
  X509* const certificate = attempt.tls->peer_certificate();
  const bool client = attempt.config.context->side() == TlsSide::kClient;
  if (!certificate || !(client ? settings.verify_server_name : settings.verify_client_name)) return end(attempt.id, {});

  const std::string& host = attempt.peer.host;
  if (!host.empty() && matches_host(attempt.config, certificate, host)) return end(attempt.id, {});
  static constexpr const char* kHostMismatch = "the certificate does not match the host name";
  if (settings.strict_host_name_check) return end(attempt.id, fail(kTlsRejected, kHostMismatch));
  if (matches_host(attempt.config, certificate, attempt.peer.address.ip())) return end(attempt.id, {});

  const bool has_name = !host.empty() && parse_numeric(host, 0).empty();
  if (has_name) return end(attempt.id, fail(kTlsRejected, kHostMismatch));
  static constexpr const char* kAddressMismatch =
      "the certificate does not match the host name: it lacks the peer's IP address, and allowReverseDnsLookup is "
      "false";
  if (!settings.reverse_dns_lookup) return end(attempt.id, fail(kTlsRejected, kAddressMismatch));
  const auto on_name = [this, weak = attempt.weak_from_this()](const std::string& name) {
    const auto self = weak.lock();
    if (!self) return;
    MutexLock lock(self->mutex);
    if (self->finished) return;
    reactor_.post([this, weak, name] {
      const auto a = weak.lock();
      if (!a) return;
      if (MutexLock checking(a->mutex); a->finished) return;
      const bool named = !name.empty() && matches_host(a->config, a->tls->peer_certificate(), name);
      end(a->id, named ? Status() : fail(kTlsRejected, kHostMismatch));
    });
  };

  try {
    // A reverse lookup can be slow, so it gets its own thread. Only peers with a trusted certificate get this far.
    std::thread([on_name, address = attempt.peer.address] { on_name(reverse_lookup(address)); }).detach();
  } catch (const std::system_error&) {
    end(attempt.id, fail(kTlsRejected, kHostMismatch));
  }
}

void TlsHandshakes::log_failure(const Attempt& attempt, const Error& why) {
  const std::string subject = attempt.tls ? attempt.tls->peer_subject() : "";
  const std::string text = fmt::format("{}{}", why.code == kTlsRejected ? why.what : error_text(why),
                                       subject.empty() ? "" : fmt::format(" ({})", subject));
  const std::string ip = attempt.peer.address.ip();
  // Rate-limit the log, because misconfigured peers retry about once per second.
  const TimePoint now = reactor_.now().mono;
  std::erase_if(last_logged_, [now](const auto& line) { return line.second + kFailureLogInterval <= now; });
  if (last_logged_.size() >= kFailureLogLinesMax || !last_logged_.emplace(ip + text, now).second) return;
  handshake_log().warn("TLS handshake with /{}:{} failed: {}", ip, attempt.peer.address.port(), text);
}

void TlsHandshakes::end(uint64_t id, Status outcome) {
  const auto node = attempts_.extract(id);
  const std::shared_ptr<Attempt>& attempt = node.mapped();
  {
    MutexLock lock(attempt->mutex);
    attempt->finished = true;
  }
  reactor_.cancel(attempt->timer);
  attempt->store_check.reset();
  leave_budget(*attempt);
  admit_waiting();
  if (outcome) {
    const int fd = attempt->watch->release();
    attempt->watch.reset();
    return attempt->done(SecuredSocket{fd, std::move(attempt->tls)});
  }
  const Error why = outcome.error();
  if (attempt->config.context->side() == TlsSide::kServer && why.code != Errc::kDisconnected)
    log_failure(*attempt, why);
  attempt->watch.reset();
  attempt->done(std::unexpected(why));
}

}  // namespace kz::net
