// A rate limit for throttled replicas. A broker has three: for bytes sent as leader, bytes received as follower, and
// moves between log directories. Thread-safe.
// Source: ReplicationQuotaManager.scala, SimpleRate.java @ 3.4.0; KIP-73.
#pragma once
#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "core/base/guarded.h"
#include "core/base/ids.h"
#include "core/base/time.h"

namespace kz::broker {

class ReplicationQuota {
 public:
  // The rate is measured over `samples` windows of `length` each.
  explicit ReplicationQuota(int32_t samples = 11, Duration length = ms(1000));

  // INT64_MAX means unlimited.
  void set_rate(int64_t bytes_per_second) { rate_.store(bytes_per_second, std::memory_order_relaxed); }
  int64_t rate() const { return rate_.load(std::memory_order_relaxed); }
  void record(int64_t bytes, TimePoint now);
  bool exceeded(TimePoint now) const;

 private:
  struct Sample {
    TimePoint begin;
    int64_t bytes = 0;
  };
  struct Window {
    std::vector<Sample> samples;  // ring buffer
    size_t last = 0;
  };
  const Duration length_;
  std::atomic<int64_t> rate_{INT64_MAX};
  Guarded<Window> window_;
};

// Whether a topic's list of throttled replicas ("partition:broker", or "*" for all) includes this replica.
bool includes_replica(const std::vector<std::string>& list, int32_t partition, BrokerId broker);

}  // namespace kz::broker
