// RequestResources: the memory and CPU time that requests may use once they are read. Frames and responses are limited
// by the network layer. Thread-safe.
#pragma once
#include <atomic>
#include <cstddef>
#include <functional>

#include "core/broker/memory_budget.h"
#include "core/ports/log.h"
#include "core/ports/net.h"

namespace kz::broker {

// In bytes.
struct RequestLimits {
  size_t client_requests = MemoryBudget::kUnlimited;        // decoded requests of clients that are in flight
  size_t inter_broker_requests = MemoryBudget::kUnlimited;  // the same for brokers and the controller
  size_t group_members = MemoryBudget::kUnlimited;          // what JoinGroup leaves with the group coordinator
  size_t fetch_sessions = size_t{256} << 20;                // a million partitions
  size_t rewritten_batch = CodecBudget{}.rewrite_bytes_max;
};

class RequestResources {
 public:
  // Queues a job for the worker threads; false if it was not taken. If empty, jobs run in the caller's thread.
  using Submit = std::function<bool(std::move_only_function<void()>)>;
  // One piece of a job. True: there is more to do.
  using Step = std::move_only_function<bool()>;

  RequestResources(const RequestLimits& limits, Submit submit);

  MemoryBudget& requests(TrafficClass traffic) {
    return traffic == TrafficClass::kInterBroker ? inter_broker_requests_ : client_requests_;
  }
  MemoryBudget& group_members() { return group_members_; }

  // How much decompression a request for `bytes` of records may cause on a reactor (milliseconds), and on the worker
  // threads (seconds). Both grow with the request, so that more work costs a client more traffic.
  CodecBudget reactor_budget(size_t bytes) const;
  CodecBudget worker_budget(size_t bytes) const;

  // Runs `step` on a worker thread until it returns false. Jobs take turns after each step. A job may be destroyed
  // unfinished, on any thread: at shutdown, or if the queue is full.
  void offload(Step step);
  // No further step starts.
  void stop() { stopped_ = true; }

 private:
  MemoryBudget client_requests_, inter_broker_requests_, group_members_;
  const size_t rewritten_batch_max_;
  const Submit submit_;
  std::atomic<bool> stopped_{false};
};

}  // namespace kz::broker
