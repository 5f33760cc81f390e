// Request latency metrics: histogram buckets, quantiles, and local and remote time.
#include "core/broker/metrics/request_times.h"

#include <doctest/doctest.h>

#include "core/broker/metrics/event_timer.h"
#include "core/kafka/message/fetch.h"
#include "core/kafka/message/produce.h"
#include "tests/unit/core/broker/api/data_fixture.h"

namespace kz::broker::test {
namespace {

using std::chrono::microseconds;

kafka::ProduceRequest one_record(const std::string& topic, int16_t acks) {
  kafka::ProduceRequest request;
  request.acks = acks;
  request.timeout_ms = 30000;
  request.topic_data.push_back({topic, {{0, DataFixture::batch({"a", "bb"})}}});
  return request;
}

kafka::FetchRequest from_offset(const std::string& topic, Offset offset, BrokerId reader = -1) {
  kafka::FetchRequest request;
  request.replica_id = request.replica_state.replica_id = reader;
  request.max_wait_ms = 500;
  request.min_bytes = 1;
  request.max_bytes = 1 << 20;
  kafka::FetchRequest::FetchPartition p;
  p.fetch_offset = offset;
  p.partition_max_bytes = 1 << 20;
  request.topics.push_back({topic, {1, 2}, {p}});
  return request;
}

const RequestMetrics* kind_of(const std::vector<RequestMetrics>& all, size_t kind) {
  const auto it = std::ranges::find(all, kind, &RequestMetrics::kind);
  return it == all.end() ? nullptr : &*it;
}

TEST_CASE("histogram buckets are accurate to 12.5% from a microsecond to an hour") {
  size_t last = 0;
  for (int64_t us = 0; us < 4'000'000'000; us += 1 + us / 5) {
    const size_t bucket = LatencyHistogram::bucket_of(microseconds(us));
    REQUIRE(bucket < LatencyHistogram::kBuckets);
    CHECK(bucket >= last);
    last = bucket;
    LatencyHistogram one;
    ++one[bucket];
    const double shown = one.quantile_ms(0.5) * 1000;
    CHECK(std::abs(shown - static_cast<double>(us)) <= static_cast<double>(us) / 8);
  }
  CHECK(LatencyHistogram::bucket_of(std::chrono::hours(100)) == LatencyHistogram::kBuckets - 1);
  CHECK(LatencyHistogram::bucket_of(microseconds(-1)) == 0);
}

TEST_CASE("quantiles") {
  LatencyHistogram d;
  CHECK(d.quantile_ms(0.99) == 0);
  for (int us = 1; us <= 7; ++us) d[LatencyHistogram::bucket_of(microseconds(us))] += 100;
  d[LatencyHistogram::bucket_of(microseconds(8000))] += 7;  // one in a hundred
  CHECK(d.quantile_ms(0.5) == doctest::Approx(0.004));
  CHECK(d.quantile_ms(0.98) == doctest::Approx(0.007));
  CHECK(d.quantile_ms(0.999) == doctest::Approx(8).epsilon(0.07));
  LatencyHistogram before = d;
  d[3] += 5;
  d -= before;
  CHECK(d.count() == 5);
  CHECK(d.quantile_ms(0.999) == doctest::Approx(0.003));
}

TEST_CASE("a timer keeps its count, and the times of its last two minutes with events") {
  EventTimer timer;
  for (const int64_t minute : {1, 2, 9}) timer.record(ms(100 * minute), TimePoint{} + ms(60'000 * minute));
  CHECK(timer.times().count == 3);
  const auto [mean, deviation] = timer.times().recent.mean_and_deviation_ms();
  CHECK(mean == doctest::Approx(550).epsilon(0.07));
  CHECK(deviation == doctest::Approx(350).epsilon(0.07));
}

TEST_CASE("the wait of a delayed request is remote time, not local time") {
  DataFixture f;
  f.broker->enable_metrics();
  f.make_topic("t", 1);
  f.call<kafka::ProduceResponse>(one_record("t", 1), 9);
  f.send(one_record("t", 0), 7);
  const auto waiting = f.send(from_offset("t", 4), 11);
  REQUIRE(waiting->pending());
  // Another request comes and goes on the same thread meanwhile.
  f.call<kafka::FetchResponse>(from_offset("t", 0), 11, "test", 2);
  f.reactor.advance(ms(600));
  REQUIRE_FALSE(waiting->pending());

  const auto all = f.broker->request_times()->metrics();
  const RequestMetrics* produce = kind_of(all, 0);
  REQUIRE(produce != nullptr);
  CHECK(produce->completed[9] == 1);
  CHECK(produce->completed[7] == 1);
  CHECK(produce->total.count() == 2);
  CHECK(produce->remote.quantile_ms(1) == 0);
  const RequestMetrics* fetch = kind_of(all, 1);
  REQUIRE(fetch != nullptr);
  CHECK(fetch->completed[11] == 2);
  CHECK(fetch->total.count() == 2);
  CHECK(fetch->local.count() == 2);
  CHECK(fetch->remote.count() == 2);
  CHECK(fetch->total.quantile_ms(1) == doctest::Approx(600).epsilon(0.07));
  CHECK(fetch->local.quantile_ms(1) == 0);
  CHECK(fetch->remote.quantile_ms(0.5) == 0);
  CHECK(kind_of(all, RequestTimes::kFollowerFetch) == nullptr);
}

TEST_CASE("follower fetches are reported separately in every version") {
  DataFixture f;
  f.broker->enable_metrics();
  f.make_topic("t", 1, {1, 2}, {DataFixture::kSelf, 8});
  for (int16_t version = 0; version <= 17; ++version) {
    f.send(from_offset("t", 0, 8), version, "follower", 100 + static_cast<ConnId>(version));
    f.reactor.advance(ms(600));
  }
  const auto all = f.broker->request_times()->metrics();
  CHECK(kind_of(all, 1) == nullptr);
  const RequestMetrics* followers = kind_of(all, RequestTimes::kFollowerFetch);
  REQUIRE(followers != nullptr);
  for (size_t version = 0; version <= 17; ++version) CHECK(followers->completed[version] == 1);
  f.send(from_offset("t", 0), 17);
  f.reactor.advance(ms(600));
  CHECK(kind_of(f.broker->request_times()->metrics(), 1) != nullptr);
}

TEST_CASE("latencies cover the last minutes; request counts are cumulative") {
  RecentRequests recent;
  RequestMetrics grows;
  TimePoint now{1'000'000'000};
  const auto look = [&] {
    std::vector<RequestMetrics> metrics{grows};
    recent.narrow(metrics, now);
    return metrics.front();
  };
  const auto come = [&](int n) {
    grows.completed[0] += n;
    grows.total[3] += static_cast<uint32_t>(n);
  };
  come(5);
  CHECK(look().total.count() == 5);
  for (int i = 0; i < 12; ++i) {
    now = now + ms(15'000);
    come(1);
    const RequestMetrics f = look();
    CHECK(f.total.count() <= 13);
    if (i >= 8) CHECK(f.total.count() <= 8);  // two minutes and a bit
    if (i >= 8) CHECK(f.total.count() >= 4);
    CHECK(f.completed[0] == 6 + i);
  }
}

}  // namespace
}  // namespace kz::broker::test
