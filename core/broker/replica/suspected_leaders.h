// Tracks the leaders to which a replica fetcher on this broker has just lost its connection. The controller usually
// elects new leaders a few milliseconds later, and Metadata requests wait for that. A client that is directed to the
// dead broker can take a second to refresh its metadata again (librdkafka's interval).
#pragma once
#include <map>

#include "core/base/guarded.h"
#include "core/base/ids.h"
#include "core/base/time.h"

namespace kz::broker {

// Thread-safe.
class SuspectedLeaders {
 public:
  void on_disconnect(BrokerId leader, TimePoint now) {
    until_.with([&](auto& until) { until[leader] = now + kSuspicionTimeout; });
  }
  // The leader is reachable again.
  void on_reconnect(BrokerId leader) {
    until_.with([&](auto& until) { until.erase(leader); });
  }
  // Whether this leader's partitions are likely to get a new leader soon.
  bool is_suspected(BrokerId leader, TimePoint now) const {
    return until_.with([&](const auto& until) {
      const auto found = until.find(leader);
      return found != until.end() && now < found->second;
    });
  }
  bool empty() const {
    return until_.with([](const auto& until) { return until.empty(); });
  }

 private:
  // If there is no new leader by then, the controller is waiting for the session to expire, which takes too long.
  static constexpr Duration kSuspicionTimeout = ms(500);
  Guarded<std::map<BrokerId, TimePoint>> until_;
};

}  // namespace kz::broker
