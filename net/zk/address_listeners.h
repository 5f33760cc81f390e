// AddressListeners listens on all configured addresses of one ZooKeeper server port. It succeeds if at least one
// address can be bound. It keeps retrying the others, because their network may come back.
// It never waits for DNS: a name without a last address (net/lookup.h) fails, and is looked up for the next attempt.
// Use it only on the reactor's thread.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "core/base/time.h"
#include "core/text/host_port.h"
#include "core/zk/config/quorum_config.h"
#include "net/listener.h"
#include "net/reactor.h"

namespace kz::net {

class AddressListeners {
 public:
  using OnAccept = std::function<void(int fd, const Address& from)>;
  AddressListeners(Reactor& reactor, OnAccept on_accept) : reactor_(reactor), on_accept_(std::move(on_accept)) {}
  ~AddressListeners() { stop(); }
  AddressListeners(const AddressListeners&) = delete;
  AddressListeners& operator=(const AddressListeners&) = delete;

  // Replaces the current listeners. `all_ips` binds the ports on the wildcard address. If no address can be bound,
  // returns an error with the port in Error::detail and does not retry.
  Status listen(std::vector<HostPort> addresses, bool all_ips);
  // listen_with_retries() is like listen(), but retries a complete failure once per second. It calls `on_lost` after
  // `attempts` attempts (0 = unlimited), and returns the result of the first attempt.
  using OnLost = std::function<void(const Error&)>;
  Status listen_with_retries(std::vector<HostPort> addresses, bool all_ips, int32_t attempts, OnLost on_lost);
  void stop();
  bool empty() const { return listeners_.empty(); }

 private:
  Status bind_missing();
  void failed(const Error& why, int32_t attempts_left, OnLost on_lost);

  Reactor& reactor_;
  OnAccept on_accept_;
  std::vector<HostPort> addresses_;
  bool all_ips_ = false;
  bool resolving_ = false;  // the last attempt met a name whose first lookup had not ended
  std::map<HostPort, std::unique_ptr<Listener>> listeners_;
  std::set<HostPort> logged_failures_;
  TimerId retry_ = 0;
};

}  // namespace kz::net
