// Request counts, errors and latencies per API, like Kafka's RequestMetrics. Collected only if the metrics endpoint is
// enabled. Source: RequestChannel.scala @ 3.4.0. A request is handled on the thread that read it. Local time lasts
// until the handler returns. A request that completes later has also waited for replicas, records or group members,
// which is reported as remote time.
#pragma once
#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "core/base/executor.h"
#include "core/base/time.h"
#include "core/broker/metrics/broker_topic_stats.h"
#include "core/kafka/error.h"
#include "core/kafka/errors_in.h"

namespace kz::broker {

// A histogram of durations with a relative resolution of 1/8.
class LatencyHistogram {
 public:
  static constexpr size_t kBuckets = 240;  // in microseconds: linear below 8, then eight per power of two
  static size_t bucket_of(Duration time);
  uint32_t& operator[](size_t bucket) { return counts_[bucket]; }
  uint64_t count() const;
  // The q-quantile (0 to 1) in milliseconds, or 0 if the histogram is empty.
  double quantile_ms(double q) const;
  // The mean and the standard deviation in milliseconds, or 0 if the histogram is empty.
  std::pair<double, double> mean_and_deviation_ms() const;
  // Counts may wrap around. Differences are still correct.
  LatencyHistogram& operator+=(const LatencyHistogram& o);
  LatencyHistogram& operator-=(const LatencyHistogram& o);

 private:
  std::array<uint32_t, kBuckets> counts_{};
};

// The cumulative metrics of one request type since startup.
struct RequestMetrics {
  static constexpr size_t kVersions = 20;
  size_t kind = 0;                             // the API key, or kFollowerFetch
  std::array<int64_t, kVersions> completed{};  // by version
  LatencyHistogram total, local, remote, response_queue, response_send;
  static constexpr std::array kHistograms{&RequestMetrics::total, &RequestMetrics::local, &RequestMetrics::remote,
                                          &RequestMetrics::response_queue, &RequestMetrics::response_send};
  std::map<kafka::ErrorCode, int64_t> errors;  // error code fields in the responses, including those with kNone
};

class RequestTimer;

// Thread-safe.
class RequestTimes {
 public:
  // Follower fetches are tracked separately, under an id above all API keys.
  static constexpr size_t kFollowerFetch = 80;
  static constexpr size_t kKinds = kFollowerFetch + 1;

  RequestTimes() = default;
  ~RequestTimes();
  RequestTimes(const RequestTimes&) = delete;
  RequestTimes& operator=(const RequestTimes&) = delete;
  // Returns the metrics of each request type that has been seen.
  std::vector<RequestMetrics> metrics() const;
  // Records how long a response waited for its connection, and how long the socket took to accept it. Call it on the
  // thread that handled the request.
  void record_response(size_t kind, Duration queued, Duration sending);

 private:
  friend class RequestTimer;
  friend class RunningHandler;
#define X(code, ...) code,
  static constexpr int kErrorCodeMax = std::max({KZ_KAFKA_ERROR_TABLE(X)});
#undef X
  struct Shard {
    std::array<std::atomic<int64_t>, RequestMetrics::kVersions> completed{};
    // at_once: total time of requests completed within their handler. For other requests, `handlers` is the time until
    // the handler returned and `later` is the time until the response.
    std::array<std::atomic<uint32_t>, LatencyHistogram::kBuckets> at_once{}, handlers{}, later{};
    std::array<std::atomic<uint32_t>, LatencyHistogram::kBuckets> response_queue{}, response_send{};
    std::array<std::atomic<int64_t>, kErrorCodeMax + 2> errors{};  // by error code + 1
  };
  Shard& shard(size_t kind);

  std::array<std::array<std::atomic<Shard*>, kKinds>, kCounterShards> shards_{};  // allocated on first use
};

// Times one request from arrival to response, and moves with the request. A default-constructed timer does nothing.
class RequestTimer {
 public:
  RequestTimer() = default;
  // `arrived` is when the request was read. `executor` provides the clock.
  RequestTimer(RequestTimes& times, size_t kind, int16_t version, TimePoint arrived, const Executor& executor);
  RequestTimer(RequestTimer&& o) noexcept { *this = std::move(o); }
  RequestTimer& operator=(RequestTimer&& o) noexcept {
    times_ = std::exchange(o.times_, nullptr);
    executor_ = o.executor_;
    arrived_ = o.arrived_;
    id_ = o.id_;
    kind_ = o.kind_;
    version_ = o.version_;
    return *this;
  }
  // Counts the error codes of a response. Call it before completed(), from any thread.
  template <class Response>
  void count_errors(const Response& response) {
    if (times_ == nullptr) return;
    const auto count_one = [this](kafka::ErrorCode code) { count_error(code, 1); };
    count_error(kafka::ErrorCode::kNone, kafka::visit_errors(response, version_, count_one));
  }
  // Records the response. Callable from any thread. Later calls are ignored.
  void completed() {
    if (times_ != nullptr) count();
  }

 private:
  friend class RunningHandler;
  void count();
  void count_error(kafka::ErrorCode code, int64_t times);

  RequestTimes* times_ = nullptr;
  const Executor* executor_ = nullptr;
  TimePoint arrived_;
  uint64_t id_ = 0;  // unique within the process
  size_t kind_ = 0;
  int16_t version_ = 0;
};

// Scope guard that measures the local time of a request's handler.
class RunningHandler {
 public:
  explicit RunningHandler(const RequestTimer& timer);
  ~RunningHandler() {
    if (times_ != nullptr) end();
  }
  RunningHandler(const RunningHandler&) = delete;
  RunningHandler& operator=(const RunningHandler&) = delete;

 private:
  void end();

  RequestTimes* const times_;
  const Executor* const executor_;
  const TimePoint arrived_;
  const uint64_t id_;
  const size_t kind_;
  uint64_t outer_ = 0;  // the enclosing request, as a handler may start the next one
};

// Restricts latency histograms to the last one to two minutes, or longer if scrapes are less frequent. A quantile over
// weeks would hide current behavior. Not thread-safe.
class RecentRequests {
 public:
  // Subtracts old samples from the cumulative histograms. Request counts are not changed.
  void narrow(std::vector<RequestMetrics>& metrics, TimePoint now);

 private:
  using Seen = std::map<size_t, RequestMetrics>;  // by kind
  Seen older_, newer_;
  TimePoint newer_at_;
};

}  // namespace kz::broker
