// RequestResources: limits the memory and CPU time that requests use after they are read. The network layer limits
// request frames and unsent responses. Thread-safe.
#pragma once
#include <atomic>
#include <cstddef>
#include <functional>

#include "core/broker/memory_budget.h"
#include "core/ports/log.h"
#include "core/ports/net.h"

namespace kz::broker {

// All limits are in bytes.
struct RequestLimits {
  size_t client_requests = MemoryBudget::kUnlimited;        // decoded client requests that are in flight
  size_t inter_broker_requests = MemoryBudget::kUnlimited;  // the same for brokers and the controller
  size_t responses = MemoryBudget::kUnlimited;              // large responses while they are built
  size_t group_members = MemoryBudget::kUnlimited;          // member metadata held by the group coordinator
  size_t offsets = MemoryBudget::kUnlimited;                // groups and their committed offsets
  size_t transactions = MemoryBudget::kUnlimited;           // transactional ids; the same again for their partitions
  size_t quota_accounts = MemoryBudget::kUnlimited;         // the recorded usage, for each kind of quota
  size_t fetch_sessions = size_t{256} << 20;                // enough for 700,000 partitions
  size_t rewritten_batch = CodecBudget{}.rewrite_bytes_max;
};

class RequestResources {
 public:
  // Queues a job for the worker threads and returns false if it was rejected. If empty, jobs run on the calling thread.
  using Submit = std::function<bool(std::move_only_function<void()>)>;
  // Runs one slice of a job and returns true if there is more to do.
  using Step = std::move_only_function<bool()>;

  RequestResources(const RequestLimits& limits, Submit submit);

  MemoryBudget& requests(TrafficClass traffic) {
    return traffic == TrafficClass::kInterBroker ? inter_broker_requests_ : client_requests_;
  }
  MemoryBudget& responses() { return responses_; }
  const RequestLimits& limits() const { return limits_; }

  // Return the decompression budget of a request with `bytes` of records. The reactor budget allows milliseconds of CPU
  // time, and the worker budget allows seconds. Both grow with the request, so that a small request cannot cause much
  // work.
  CodecBudget reactor_budget(size_t bytes) const;
  CodecBudget worker_budget(size_t bytes) const;

  // Runs `step` on a worker thread until it returns false. Jobs take turns after each step. A job may be destroyed
  // unfinished, on any thread: at shutdown, or if the queue is full.
  void offload(Step step);
  // Prevents further steps from starting.
  void stop() { stopped_ = true; }

 private:
  const RequestLimits limits_;
  MemoryBudget client_requests_, inter_broker_requests_, responses_;
  const Submit submit_;
  std::atomic<bool> stopped_{false};
};

}  // namespace kz::broker
