#include "cmd/kafka/records/load_stats.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <cmath>

namespace kz::cmd {

// Each power of two is divided into 64 buckets of equal width.
size_t LatencyHistogram::bucket(uint64_t us) {
  const int shift = std::max(0, static_cast<int>(std::bit_width(us)) - kExactBits);
  return (static_cast<size_t>(shift) << (kExactBits - 1)) + static_cast<size_t>(us >> shift);
}
uint64_t LatencyHistogram::bucket_start(size_t bucket) {
  constexpr size_t kSteps = size_t{1} << (kExactBits - 1);
  if (bucket < 2 * kSteps) return bucket;
  const size_t shift = bucket / kSteps - 1;
  return static_cast<uint64_t>(bucket % kSteps + kSteps) << shift;
}

void LatencyHistogram::add(int64_t us) {
  us = std::max<int64_t>(us, 0);
  ++counts_[std::min(bucket(static_cast<uint64_t>(us)), kBuckets - 1)];
  ++count_;
  sum_us_ += static_cast<double>(us);
  max_us_ = std::max(max_us_, us);
}

void LatencyHistogram::add(const LatencyHistogram& other) {
  for (size_t i = 0; i < kBuckets; ++i) counts_[i] += other.counts_[i];
  count_ += other.count_;
  sum_us_ += other.sum_us_;
  max_us_ = std::max(max_us_, other.max_us_);
}

double LatencyHistogram::quantile_ms(double quantile) const {
  const auto rank = static_cast<int64_t>(quantile * static_cast<double>(count_));
  int64_t before = 0;
  for (size_t i = 0; i < kBuckets; ++i) {
    before += counts_[i];
    if (before <= rank) continue;
    const uint64_t middle = (bucket_start(i) + bucket_start(i + 1) - 1) / 2;
    return static_cast<double>(std::min(middle, static_cast<uint64_t>(max_us_))) / 1000;
  }
  return max_ms();
}

void LoadStats::add(const LoadStats& other) {
  records += other.records;
  bytes += other.bytes;
  failed += other.failed;
  latency.add(other.latency);
}

double rounded(double value) { return std::round(value * 1000) / 1000; }

std::string window_line(const LoadStats& w) {
  return fmt::format(
      "{} records sent, {:.1f} records/sec ({:.2f} MB/sec), {:.1f} ms avg latency, {:.1f} ms max latency.", w.records,
      w.records_per_second(), w.mb_per_second(), w.latency.mean_ms(), w.latency.max_ms());
}

std::string total_line(const LoadStats& t, std::string_view kind) {
  const auto percentile = [&](double quantile) { return static_cast<int64_t>(t.latency.quantile_ms(quantile)); };
  return fmt::format(
      "{}{} records sent, {:.6f} records/sec ({:.2f} MB/sec), {:.2f} ms avg latency, {:.2f} ms max latency, {} ms "
      "50th, {} ms 95th, {} ms 99th, {} ms 99.9th.",
      t.records, kind, t.records_per_second(), t.mb_per_second(), t.latency.mean_ms(), t.latency.max_ms(),
      percentile(0.5), percentile(0.95), percentile(0.99), percentile(0.999));
}

}  // namespace kz::cmd
