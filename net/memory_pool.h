// MemoryPool limits the memory that requests use across all connections. The limit applies separately to:
// - Requests being processed (charge, release). At the limit, no connection starts to read a new frame.
// - Requests being received (try_reserve, unreserve). A frame's announced size is reserved before it is allocated.
// The two are counted separately so that slow senders cannot block requests that have already arrived. Thread-safe.
#pragma once
#include <atomic>
#include <cstdint>

namespace kz::net {

class MemoryPool {
 public:
  explicit MemoryPool(int64_t limit_bytes = 0) : limit_(limit_bytes) {}  // 0 = no limit
  void set_limit(int64_t bytes) { limit_.store(bytes, std::memory_order_relaxed); }

  void charge(size_t bytes) { used_.fetch_add(static_cast<int64_t>(bytes), std::memory_order_relaxed); }
  void release(size_t bytes) { used_.fetch_sub(static_cast<int64_t>(bytes), std::memory_order_relaxed); }
  bool full() const {
    const int64_t limit = limit_.load(std::memory_order_relaxed);
    return limit > 0 && used_.load(std::memory_order_relaxed) >= limit;
  }
  int64_t used() const { return used_.load(std::memory_order_relaxed); }

  // Reserves memory for an incoming frame, or returns false if the caller has to wait. Call unreserve() when the frame
  // is complete or abandoned. A frame larger than the limit is admitted if there is no other reservation. Small frames
  // may exceed the limit by a quarter, so that a few large frames that arrive slowly do not block them.
  bool try_reserve(size_t frame_bytes) {
    const auto bytes = static_cast<int64_t>(frame_bytes);
    int64_t limit = limit_.load(std::memory_order_relaxed);
    if (bytes <= limit / 64) limit += limit / 4;
    int64_t before = arriving_.load(std::memory_order_relaxed);
    do {
      if (limit > 0 && before > 0 && before + bytes > limit) return false;
    } while (!arriving_.compare_exchange_weak(before, before + bytes, std::memory_order_relaxed));
    return true;
  }
  void unreserve(size_t frame_bytes) {
    arriving_.fetch_sub(static_cast<int64_t>(frame_bytes), std::memory_order_relaxed);
  }
  int64_t arriving() const { return arriving_.load(std::memory_order_relaxed); }

 private:
  std::atomic<int64_t> used_{0}, arriving_{0};
  std::atomic<int64_t> limit_;
};

}  // namespace kz::net
