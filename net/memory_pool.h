// MemoryPool: the memory of requests over all connections of a process, bounded on both sides of their last byte. Those
// that are executed: above the limit no connection starts a new frame until others are answered. Those that still
// arrive: a frame has its place before it has its memory, so that what clients announce is never too much. The two are
// apart, for slow or silent senders must not stop those whose requests are there. Thread-safe.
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

  // A place for a frame of so many bytes, to be left when it is whole or lost. False: it has to wait. One that is above
  // the limit by itself gets it when it is alone. Small frames may exceed the limit by a quarter, so that a few large
  // ones that arrive slowly do not block them.
  bool enter(size_t frame_bytes) {
    const auto bytes = static_cast<int64_t>(frame_bytes);
    int64_t limit = limit_.load(std::memory_order_relaxed);
    if (bytes <= limit / 64) limit += limit / 4;
    int64_t before = arriving_.load(std::memory_order_relaxed);
    do {
      if (limit > 0 && before > 0 && before + bytes > limit) return false;
    } while (!arriving_.compare_exchange_weak(before, before + bytes, std::memory_order_relaxed));
    return true;
  }
  void leave(size_t frame_bytes) { arriving_.fetch_sub(static_cast<int64_t>(frame_bytes), std::memory_order_relaxed); }
  int64_t arriving() const { return arriving_.load(std::memory_order_relaxed); }

 private:
  std::atomic<int64_t> used_{0}, arriving_{0};
  std::atomic<int64_t> limit_;
};

}  // namespace kz::net
