// Throughput and latency statistics for the performance tools.
// Source of the output format: ProducerPerformance.Stats @ 3.4.0.
#pragma once
#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace kz::cmd {

// A log-linear histogram of non-negative durations in microseconds, accurate to about one percent. add() takes constant
// time.
class LatencyHistogram {
 public:
  void add(int64_t us);
  void add(const LatencyHistogram& other);
  int64_t count() const { return count_; }
  double mean_ms() const { return count_ == 0 ? 0 : sum_us_ / static_cast<double>(count_) / 1000; }
  double max_ms() const { return static_cast<double>(max_us_) / 1000; }
  // Returns the latency at a quantile such as 0.99.
  double quantile_ms(double quantile) const;

 private:
  static constexpr int kExactBits = 7;  // values below 128 us have one bucket each
  static constexpr size_t kBuckets = size_t{64 - kExactBits} << (kExactBits - 1);
  static size_t bucket(uint64_t us);
  static uint64_t bucket_start(size_t bucket);
  std::array<int64_t, kBuckets> counts_{};
  int64_t count_ = 0;
  double sum_us_ = 0;  // a double, because the sum of the ages of old records can overflow 64 bits
  int64_t max_us_ = 0;
};

// The statistics of one time interval.
struct LoadStats {
  int64_t records = 0;
  int64_t bytes = 0;
  int64_t failed = 0;
  double seconds = 0;
  LatencyHistogram latency{};

  void add(const LoadStats& other);  // adds everything except `seconds`
  double records_per_second() const { return static_cast<double>(records) / seconds; }
  double mb_per_second() const { return static_cast<double>(bytes) / seconds / (1024.0 * 1024.0); }
};

double rounded(double value);  // to three decimal places, for -o json

// The progress line for one reporting interval and the final summary line, in the format of Apache's tool.
std::string window_line(const LoadStats& window);
std::string total_line(const LoadStats& total, std::string_view kind = "");

}  // namespace kz::cmd
