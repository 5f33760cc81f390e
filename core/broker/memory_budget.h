// MemoryBudget: limits memory that can outlive the connection that caused it to be allocated. Closing connections
// cannot enforce such a limit, so reservations that do not fit are rejected. Thread-safe.
#pragma once
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>

namespace kz::broker {

class MemoryBudget {
 public:
  static constexpr size_t kUnlimited = SIZE_MAX / 4;
  static constexpr size_t kSmallBytes = size_t{64} << 10;
  static constexpr size_t kMediumBytes = size_t{2} << 20;

  // Returns its bytes to the budget when the last copy is destroyed. May outlive the budget.
  using Reservation = std::shared_ptr<const void>;

  explicit MemoryBudget(size_t limit_bytes) : limit_(limit_bytes) {}

  // Returns null if the bytes do not fit. An unused budget accepts any amount. Medium amounts may exceed the limit by a
  // quarter and small ones by half, so that a few large reservations do not lock out ordinary clients.
  Reservation reserve(size_t bytes) {
    const size_t ceiling = limit_ + (bytes <= kSmallBytes ? limit_ / 2 : bytes <= kMediumBytes ? limit_ / 4 : 0);
    size_t before = used_->load(std::memory_order_relaxed);
    do {
      if (before > 0 && before + bytes > ceiling) return nullptr;
    } while (!used_->compare_exchange_weak(before, before + bytes, std::memory_order_relaxed));
    return reservation_of(bytes);
  }
  // Takes the bytes even if they do not fit. Something else must bound them.
  Reservation charge(size_t bytes) {
    used_->fetch_add(bytes, std::memory_order_relaxed);
    return reservation_of(bytes);
  }
  size_t limit() const { return limit_; }
  size_t used() const { return used_->load(std::memory_order_relaxed); }

 private:
  Reservation reservation_of(size_t bytes) const {
    return {used_.get(), [used = used_, bytes](const void*) { used->fetch_sub(bytes, std::memory_order_relaxed); }};
  }

  const size_t limit_;
  const std::shared_ptr<std::atomic<size_t>> used_ = std::make_shared<std::atomic<size_t>>(0);
};

}  // namespace kz::broker
