// ClientBudget: limits the memory of state that clients create in a coordinator, and that cannot be evicted.
//
// The capacity is 1.5 times the limit, and a client may hold at most twice as much as remains free. A single client can
// therefore use the whole limit, but always leaves room for the next one. This is the dynamic threshold of shared
// switch buffers (Choudhury and Hahne, 1998). Thread-safe.
#pragma once
#include <cstddef>
#include <memory>
#include <string>

namespace kz::broker {

// Whom memory is charged to: a principal, or the client_network() of an unauthenticated client. May be null in tests.
using ClientName = std::shared_ptr<const std::string>;

class ClientBudget {
 public:
  // Returns its bytes to the budget when the last copy is destroyed. May outlive the budget.
  struct Charge;
  using Reservation = std::shared_ptr<const Charge>;

  // `use` names the state in log messages, such as "group members".
  ClientBudget(std::string use, size_t limit_bytes);

  // Returns null and logs a warning if the client may not have `bytes` more. If the state replaces other state whose
  // reservation is large enough, it returns that one, so an exhausted budget does not affect updates.
  Reservation reserve(const ClientName& client, size_t bytes, const Reservation& replaced = nullptr);
  // For state from the log, which is never rejected. Its owners are unknown, so all of it counts as one client, and for
  // no more than one client can hold.
  Reservation restore(size_t bytes);
  size_t used() const;

 private:
  struct Shared;
  const std::shared_ptr<Shared> shared_;
};

}  // namespace kz::broker
