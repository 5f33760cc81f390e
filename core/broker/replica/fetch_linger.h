// Decides how long a leader collects records for one follower, like a producer's linger.ms. At a steady rate of small
// batches, most of a broker's CPU time goes into requests, not records. Apache's leader responds to the first record.
#pragma once
#include <cstdint>
#include <optional>

#include "core/base/time.h"

namespace kz::broker {

// The linger is zero unless records keep arriving while the follower's previous response is in flight. That happens
// neither on a quiet cluster, nor with one producer that waits for each acknowledgment. Not thread-safe.
class FetchLinger {
 public:
  static constexpr int64_t kBatchBytes = 64 << 10;  // a response of this size does not linger

  // Returns the time from `now` before which the request should not get a smaller response.
  // records_waiting: the request found records when it arrived.
  Duration on_request(TimePoint now, bool records_waiting);
  void on_response(TimePoint now, bool has_records);

 private:
  std::optional<TimePoint> responded_;  // empty if the last response had no records
  Duration average_{};
};

}  // namespace kz::broker
