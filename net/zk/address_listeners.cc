#include "net/zk/address_listeners.h"

#include "core/base/log.h"
#include "core/text/host_port.h"
#include "net/lookup.h"
#include "net/socket.h"

namespace kz::net {
namespace {

constexpr Duration kBindRetry = ms(1000);

}  // namespace

Status AddressListeners::listen(std::vector<HostPort> addresses, bool all_ips) {
  stop();
  all_ips_ = all_ips;
  // With the wildcard address, entries that have the same port become duplicates.
  for (HostPort& a : addresses) {
    if (all_ips) a.host.clear();
    if (addresses_.empty() || addresses_.back() != a) addresses_.push_back(std::move(a));
  }
  return bind_missing();
}

Status AddressListeners::listen_with_retries(std::vector<HostPort> addresses, bool all_ips, int32_t attempts,
                                             OnLost on_lost) {
  const Status first = listen(std::move(addresses), all_ips);
  if (!first) failed(first.error(), attempts - 1, std::move(on_lost));
  return first;
}

void AddressListeners::failed(const Error& why, int32_t attempts_left, OnLost on_lost) {
  static const log::Logger kLog("QuorumPeer");
  kLog.error("Cannot listen on port {}: {}", why.detail, listen_error_text(why));
  // An attempt does not count while the first lookup of a name is pending.
  if (resolving_ && attempts_left >= 0) ++attempts_left;
  if (attempts_left == 0) return on_lost(why);
  retry_ = reactor_.after(kBindRetry, [this, attempts_left, on_lost = std::move(on_lost)] {
    retry_ = 0;
    const Status bound = bind_missing();
    if (!bound) return failed(bound.error(), attempts_left - 1, on_lost);
    kLog.info("Listening on port {}", addresses_.front().port);
  });
}

Status AddressListeners::bind_missing() {
  static const log::Logger kLog("QuorumPeer");
  Status failure;
  resolving_ = false;
  for (const HostPort& a : addresses_) {
    if (listeners_.contains(a)) continue;

    // listen_socket() would block for a name that has no address yet.
    const auto last = last_lookup(a.host, a.port);
    Result<FileDescriptor> fd = fail(Errc::kResolve, "no address");
    if (a.host.empty() || (last && last->has_value())) fd = listen_socket(a.host, a.port, -1, -1);
    if (!fd) {
      resolving_ = resolving_ || (!a.host.empty() && !last);
      prefetch_address(a.host);  // for the next attempt
      failure = fail(fd.error().code, "port", a.port);
      if (addresses_.size() > 1 && logged_failures_.insert(a).second) {
        kLog.warn("Cannot listen on {}: {}; retrying", a.text(), listen_error_text(fd.error()));
      }
      continue;
    }

    if (logged_failures_.erase(a) > 0) kLog.info("Listening on {}", a.text());
    auto& listener = listeners_[a];
    listener = std::make_unique<Listener>(reactor_, fd->release(), on_accept_, Listener::Kind::kServers);
    listener->start();
  }

  if (listeners_.empty()) return failure;
  if (listeners_.size() < addresses_.size()) {
    retry_ = reactor_.after(kBindRetry, [this] {
      retry_ = 0;
      if (const Status bound = bind_missing(); !bound) kLog.debug("Still unable to bind any address");
    });
  }
  return {};
}

void AddressListeners::stop() {
  reactor_.cancel(std::exchange(retry_, 0));
  listeners_.clear();
  logged_failures_.clear();
  addresses_.clear();
}

}  // namespace kz::net
