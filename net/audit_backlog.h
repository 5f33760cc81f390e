// AuditBacklog counts the audit and authorizer lines that the logger has queued and not yet written. Such a line is
// never dropped, and no reactor waits for the log. Instead, the servers delay requests while the backlog is large.
// Thread-safe.
#pragma once
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "core/base/time.h"

namespace kz::net {

class AuditBacklog {
 public:
  // Above this, the connections that cause audit lines wait.
  static constexpr size_t kAuditedClientsWaitBytes = 4 << 20;
  // Above this, all clients wait, because a client could otherwise use a new connection for each request.
  static constexpr size_t kAllClientsWaitBytes = 64 << 20;
  static constexpr Duration kRetryInterval = ms(50);

  // The logger calls add() on the thread that logs the line.
  static void add(size_t bytes) {
    ++lines_of_thread_;
    bytes_.fetch_add(bytes, std::memory_order_relaxed);
  }
  static void remove(size_t bytes) { bytes_.fetch_sub(bytes, std::memory_order_relaxed); }

  // Whether a client must wait before its next request. `audited` says that its last request caused an audit line.
  static bool delays_client(bool audited) {
    return bytes_.load(std::memory_order_relaxed) > (audited ? kAuditedClientsWaitBytes : kAllClientsWaitBytes);
  }
  // The number of audit lines that the calling thread has logged.
  static uint64_t lines_of_thread() { return lines_of_thread_; }

 private:
  static inline std::atomic<size_t> bytes_{0};
  static inline thread_local uint64_t lines_of_thread_ = 0;
};

}  // namespace kz::net
