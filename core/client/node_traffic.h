// Traffic statistics for one broker, accumulated across reconnects. As in the Java clients, sizes include the length
// prefix.
#pragma once
#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "core/base/time.h"

namespace kz::client {

struct NodeTraffic {
  int64_t requests = 0, responses = 0;
  int64_t sent_bytes = 0, received_bytes = 0;
  int64_t request_bytes_max = 0;
  Duration latency{};  // the sum over all responses
  Duration latency_max{};

  void count_request(size_t frame_bytes) {
    const auto bytes = static_cast<int64_t>(frame_bytes) + kLengthBytes;
    ++requests;
    sent_bytes += bytes;
    request_bytes_max = std::max(request_bytes_max, bytes);
  }
  void count_response(size_t frame_bytes, Duration took) {
    ++responses;
    received_bytes += static_cast<int64_t>(frame_bytes) + kLengthBytes;
    latency += took;
    latency_max = std::max(latency_max, took);
  }

 private:
  static constexpr int64_t kLengthBytes = 4;
};

}  // namespace kz::client
