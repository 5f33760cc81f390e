// DescriptorBudget: how the descriptors that the system grants the process (ulimit -n) are shared. Connections take
// what files do not need: who listens stops accepting before the reserve, so that who opens a file finds room whatever
// clients do. Thread-safe.
#pragma once
#include <atomic>
#include <cstdint>

namespace kz {

class DescriptorBudget {
 public:
  static constexpr int64_t kNoLimit = INT64_MAX;

  // Told by main, before anything is opened.
  void set_limit(int64_t descriptors) { limit_.store(descriptors, std::memory_order_relaxed); }
  int64_t limit() const { return limit_.load(std::memory_order_relaxed); }
  // As many may be open, files included, when a client's connection is accepted; an eighth of the limit is left.
  int64_t for_clients() const { return limit() - limit() / 8; }
  // The same for servers of one ensemble among themselves, which clients must not keep apart.
  int64_t for_servers() const { return limit() - limit() / 16; }
  // Whether so many were open when the kernel, which takes the lowest free number, gave this one.
  bool scarce(int fd) const { return fd >= for_clients(); }

 private:
  std::atomic<int64_t> limit_{kNoLimit};
};

// The process's.
inline DescriptorBudget& descriptors() {
  static DescriptorBudget budget;
  return budget;
}

}  // namespace kz
