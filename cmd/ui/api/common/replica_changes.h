// ReplicaChanges keeps the recent changes of a cluster's brokers, leaders and ISRs.
#pragma once
#include <cstdint>
#include <deque>
#include <optional>
#include <set>

#include "core/admin/health.h"

namespace kz::cmd::ui {

// It compares successive metadata, so it misses a change that is undone between two of them. Not thread-safe.
class ReplicaChanges {
 public:
  struct Change {
    int64_t id;  // ascending
    int64_t time_ms;
    const char* kind;   // see ReplicaChange in openapi.yaml
    BrokerId broker;    // -1 for "offline"
    size_t partitions;  // 0 for "up" and "down"
  };

  // The first call records only the brokers that are down.
  void observe(const admin::ClusterStatus& metadata, int64_t time_ms);
  // Newest first.
  const std::deque<Change>& recent() const { return recent_; }
  // The time of the first observation.
  int64_t since_ms() const { return since_ms_.value_or(0); }

 private:
  static constexpr size_t kChangesMax = 30;

  std::optional<int64_t> since_ms_;
  std::set<BrokerId> up_;
  admin::Topics topics_;
  std::deque<Change> recent_;
};

}  // namespace kz::cmd::ui
