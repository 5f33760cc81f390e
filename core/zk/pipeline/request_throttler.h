// RequestThrottler limits the number of outstanding requests and the bytes of large requests. Requests over the first
// limit wait in arrival order. Unlike in Apache, a waiting request is admitted as soon as there is room. The stall time
// only bounds how late a stale request is detected.
// Source: RequestThrottler, ZooKeeperServer.checkRequestSize* @ 3.8.0. Owned by the pipeline; not thread-safe.
#pragma once
#include "core/zk/pipeline/server_cnxns.h"

namespace kz::zk {

// The state of a closed connection that its throttled requests still need.
struct Orphan {
  SessionId session = 0;
  int32_t timeout_ms = 0;
  Ids auth;
  std::string ip;
};

// A request that may have to wait in the throttle queue.
struct ThrottledRequest {
  ConnId conn = 0;
  RequestHeader header;
  Slice frame;
  TimePoint received;
  int32_t large_bytes = 0;
  std::shared_ptr<const Orphan> orphan{};
  bool late = false;  // it waited longer than throttled_op_wait_time and must fail with ThrottledOp
};

class RequestThrottler {
 public:
  RequestThrottler(const ZooConfig& config, ServerCnxns& cnxns, Metrics& metrics)
      : config_(config), cnxns_(cnxns), metrics_(metrics) {}

  // Sets `large_bytes`. Returns false if the request would exceed largeRequestMaxBytes.
  bool admit_size(ThrottledRequest& request) const;
  // Returns true if a new request must be passed to hold().
  bool must_throttle() const;
  void hold(ServerCnxn& c, ThrottledRequest request);
  // Returns the next request that may run; it has either a connection or an orphan. Closes the connections of stale
  // requests. Call it whenever a request completes, and at deadline().
  std::optional<ThrottledRequest> release(Now now, Effects& out);
  TimePoint deadline() const { return throttled_.empty() ? TimePoint::max() : next_check_; }
  // Reports that the client has closed `c`.
  void on_closed(const ServerCnxn& c);

 private:
  const ZooConfig& config_;
  ServerCnxns& cnxns_;
  Metrics& metrics_;
  std::deque<ThrottledRequest> throttled_;
  int64_t large_bytes_ = 0;  // the total size of the large requests in throttled_
  TimePoint next_check_;
  log::Logger log_{kServerLogger};
};

}  // namespace kz::zk
