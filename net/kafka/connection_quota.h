// ConnectionQuota limits the number of connections and their creation rate, broker-wide, per listener and per IP
// address. Thread-safe.
// Source: ConnectionQuotas in SocketServer.scala @ 3.4.0; KIP-402, KIP-612.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "core/base/mutex.h"
#include "core/base/sampled_rate.h"
#include "core/base/time.h"

namespace kz::net {

struct ConnectionLimits {
  static constexpr int32_t kNone = INT32_MAX;
  struct Listener {
    int32_t total = kNone;       // listener.name.<name>.max.connections
    int32_t per_second = kNone;  // listener.name.<name>.max.connection.creation.rate
  };
  int32_t total = kNone;                              // max.connections
  int32_t per_second = kNone;                         // max.connection.creation.rate
  int32_t per_ip = kNone;                             // max.connections.per.ip
  std::map<std::string, int32_t> per_ip_overrides{};  // max.connections.per.ip.overrides, by IP address
  std::map<std::string, Listener, std::less<>> listeners{};
  // The connection_creation_rate quotas, by IP address. The key "" holds the default.
  std::map<std::string, int32_t> per_second_of_ip{};
  SampleWindow window{};  // the window for those quotas (quota.window.*)
  // The inter-broker listener, which is exempt from `total` and `per_second`. Empty if it is the only listener.
  std::string unlimited_listener{};
};

struct ListenerCounts {
  int32_t open = 0;
  int64_t created = 0;
  Duration paused{};  // the total time for which a limit kept the listener from accepting
};

class ConnectionQuota {
 public:
  void set_limits(ConnectionLimits limits, TimePoint now);
  // Records a new connection against the creation rate of its IP address. Returns zero if the connection may be served.
  // Otherwise returns how long to leave it unserved before closing it.
  Duration ip_throttle_time(const std::string& ip, TimePoint now);
  // Counts a new connection. If its IP address is at the limit, does not count it and returns that limit.
  std::optional<int32_t> try_acquire(const std::string& ip, const std::string& listener, TimePoint now);
  void release_slot(const std::string& ip, const std::string& listener);
  std::map<std::string, ListenerCounts> counts(TimePoint now);  // by listener
  // wait() returns how long the listener must pause before it accepts a connection, or zero. kUntilSlotIsFree means
  // until a connection is closed or the limits change.
  static constexpr Duration kUntilSlotIsFree = Duration::max();
  Duration wait(const std::string& listener, TimePoint now);

 private:
  // A token bucket for new connections. It allows a burst of ten seconds' worth, which matches Kafka's average over
  // eleven one-second samples.
  struct Rate {
    int32_t per_second = ConnectionLimits::kNone;
    double tokens = 0;
    TimePoint at;
    void set(int32_t rate, TimePoint now);
    void refill(TimePoint now);
    Duration wait() const;
  };
  struct PerListener {
    int32_t count = 0;
    int32_t total = ConnectionLimits::kNone;
    Rate rate;
    int64_t created = 0;
    Duration paused{};  // before paused_since
    std::optional<TimePoint> paused_since;
  };

  Mutex mutex_;
  ConnectionLimits limits_ KZ_GUARDED_BY(mutex_);
  int32_t count_ KZ_GUARDED_BY(mutex_) = 0;
  Rate rate_ KZ_GUARDED_BY(mutex_);
  std::map<std::string, int32_t> per_ip_ KZ_GUARDED_BY(mutex_);
  std::map<std::string, SampledRate> rates_of_ips_ KZ_GUARDED_BY(mutex_);  // only addresses that have a quota
  std::map<std::string, PerListener, std::less<>> listeners_ KZ_GUARDED_BY(mutex_);
};

}  // namespace kz::net
