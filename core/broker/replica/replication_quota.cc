#include "core/broker/replica/replication_quota.h"

#include <algorithm>

namespace kz::broker {

ReplicationQuota::ReplicationQuota(int32_t samples, Duration length) : length_(length) {
  window_.with([&](Window& w) { w.samples.resize(static_cast<size_t>(std::max(samples, 1))); });
}

void ReplicationQuota::record(int64_t bytes, TimePoint now) {
  window_.with([&](Window& w) {
    if (now - w.samples[w.last].begin >= length_) {
      w.last = (w.last + 1) % w.samples.size();
      w.samples[w.last] = {now, 0};
    }
    w.samples[w.last].bytes += bytes;
  });
}

bool ReplicationQuota::exceeded(TimePoint now) const {
  const int64_t rate = rate_.load(std::memory_order_relaxed);
  if (rate == INT64_MAX) return false;
  return window_.with([&](const Window& w) {
    const auto count = static_cast<int64_t>(w.samples.size());
    int64_t bytes = 0;
    TimePoint oldest = now;
    for (const Sample& s : w.samples) {
      if (s.bytes == 0 || (now - s.begin) / count >= length_) continue;
      bytes += s.bytes;
      oldest = std::min(oldest, s.begin);
    }
    const Duration elapsed = std::max(now - oldest, length_);  // a very short interval would overstate the rate
    return static_cast<double>(bytes) / (static_cast<double>(elapsed.count()) / 1e9) > static_cast<double>(rate);
  });
}

bool includes_replica(const std::vector<std::string>& list, int32_t partition, BrokerId broker) {
  const std::string own = std::to_string(partition) + ":" + std::to_string(broker);
  return std::ranges::any_of(list, [&](const std::string& entry) { return entry == "*" || entry == own; });
}

}  // namespace kz::broker
