// Per-topic and broker-wide traffic counters, like Kafka's BrokerTopicMetrics. Collected only if the metrics endpoint
// is enabled. Source: BrokerTopicStats in KafkaRequestHandler.scala @ 3.4.0.
// Thread-safe. The counters are relaxed atomics, so a reader may miss the latest increments.
#pragma once
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "core/broker/metrics/live_objects.h"

namespace kz::broker {

enum class TopicMetric : uint8_t {
  // Counted per topic and broker-wide.
  kMessagesIn,
  kBytesIn,
  kBytesOut,
  kBytesRejected,  // batches above max.message.bytes
  kProduceRequests,
  kFetchRequests,
  kFailedProduceRequests,  // excludes client errors and transient errors
  kFailedFetchRequests,
  kProduceConversions,  // records that arrived in a message format before Kafka 0.11
  kFetchConversions,    // records that were sent in such a format
  // Counted broker-wide only.
  kReplicationBytesIn,
  kReplicationBytesOut,
  kIsrShrinks,
  kIsrExpands,
  // Gauges: the operations that are waiting.
  kDelayedProduces,
  kDelayedFetches,
};
inline constexpr size_t kPerTopicMetricCount = static_cast<size_t>(TopicMetric::kReplicationBytesIn);
inline constexpr size_t kTopicMetricCount = static_cast<size_t>(TopicMetric::kDelayedFetches) + 1;

// Hot counters are sharded by thread to avoid cache line contention. counter_shard() returns the calling thread's
// shard.
inline constexpr size_t kCounterShards = 16;
inline size_t counter_shard() {
  static std::atomic<size_t> next{0};
  static thread_local const size_t mine = next.fetch_add(1, std::memory_order_relaxed) % kCounterShards;
  return mine;
}

class BrokerTopicStats {
 public:
  void add(TopicMetric what, int64_t n) {
    shards_[counter_shard()].counts[static_cast<size_t>(what)].fetch_add(n, std::memory_order_relaxed);
  }
  int64_t sum(TopicMetric what) const {
    int64_t out = 0;
    for (const Shard& shard : shards_) out += shard.counts[static_cast<size_t>(what)].load(std::memory_order_relaxed);
    return out;
  }

  LiveObjects<std::atomic<int64_t>> fetcher_requests;  // the Fetch requests that each replica fetcher has sent

 private:
  struct alignas(64) Shard {
    std::array<std::atomic<int64_t>, kTopicMetricCount> counts{};
  };
  std::array<Shard, kCounterShards> shards_;
};

// The counters of one topic, shared by its local partitions. As in Kafka, they start at 0 when the first partition is
// created.
class TopicStats {
 public:
  explicit TopicStats(std::shared_ptr<BrokerTopicStats> all) : all_(std::move(all)) {}
  // `what` must be a per-topic counter.
  void add(TopicMetric what, int64_t n) {
    counts_[static_cast<size_t>(what)].fetch_add(n, std::memory_order_relaxed);
    all_->add(what, n);
  }
  int64_t count(TopicMetric what) const { return counts_[static_cast<size_t>(what)].load(std::memory_order_relaxed); }
  BrokerTopicStats& all() const { return *all_; }

 private:
  const std::shared_ptr<BrokerTopicStats> all_;
  std::array<std::atomic<int64_t>, kPerTopicMetricCount> counts_{};
};

}  // namespace kz::broker
