// Throttled replication: KIP-73, ReplicationQuotaManager.scala @ 3.4.0.
#include "core/broker/replica/replication_quota.h"

#include "core/kafka/message/fetch.h"
#include "core/kafka/message/produce.h"
#include "tests/unit/core/broker/api/data_fixture.h"

namespace kz::broker::test {
namespace {

constexpr TimePoint millis(int64_t n) { return TimePoint{n * 1000000}; }

TEST_CASE("the replication rate is measured over the recent samples, and over at least one full sample") {
  ReplicationQuota quota(3, ms(1000));
  quota.record(1 << 30, millis(5000));
  CHECK_FALSE(quota.exceeded(millis(5000)));  // no limit yet
  quota.set_rate(100);
  CHECK(quota.exceeded(millis(5000)));
  CHECK_FALSE(quota.exceeded(millis(8000)));  // the sample has expired
  quota.record(100, millis(8000));
  CHECK_FALSE(quota.exceeded(millis(8001)));
  quota.record(100, millis(8500));
  CHECK(quota.exceeded(millis(8999)));
  CHECK_FALSE(quota.exceeded(millis(10000)));  // 200 in two seconds
  quota.record(150, millis(10000));
  CHECK(quota.exceeded(millis(10100)));
}

TEST_CASE("lists of throttled replicas") {
  CHECK(includes_replica({"*"}, 3, 1));
  CHECK(includes_replica({"0:1", "3:1"}, 3, 1));
  CHECK_FALSE(includes_replica({"0:1", "3:11", "13:1"}, 3, 1));
  CHECK_FALSE(includes_replica({}, 3, 1));
}

TEST_CASE("a leader throttles only followers that are not in the ISR") {
  DataFixture f;
  f.broker->set_topic_overrides("t", {{"leader.replication.throttled.replicas", "0:7"}});
  f.make_topic("t", 1, {1, 2}, {7, 8, 9});
  f.broker->set_dynamic_broker_config(true, {{"leader.replication.throttled.rate", "1"}});
  kafka::ProduceRequest produce;
  produce.acks = 1;
  produce.topic_data.push_back({"t", {{0, f.batch({"x", "y"})}}});
  f.call<kafka::ProduceResponse>(produce, 9);
  LeaderAndIsrUpdate smaller;
  smaller.partitions.push_back({{"t", 0}, {1, 2}, 0, 7, 1, {7, 8}, 1, {7, 8, 9}, false});
  REQUIRE(f.broker->become_leader_or_follower(smaller).partitions.at(0).code == kafka::ErrorCode::kNone);
  const auto bytes = [&](int32_t follower, Offset offset = 0) {
    kafka::FetchRequest request;
    request.replica_id = follower;
    request.max_wait_ms = 0;
    request.max_bytes = 1 << 20;
    kafka::FetchRequest::FetchPartition p;
    p.partition_max_bytes = 1 << 20;
    p.fetch_offset = offset;
    request.topics.push_back({"t", {1, 2}, {p}});
    const auto response = f.call<kafka::FetchResponse>(request, 11, "follower", follower);
    return response.responses.at(0).partitions.at(0).records.size();
  };
  CHECK(bytes(8, 2) == 0);  // advances the high watermark
  CHECK(bytes(9) > 0);      // nothing was sent yet
  CHECK(bytes(9) == 0);
  CHECK(bytes(8) > 0);

  SUBCASE("the throttle is removed") {
    f.broker->set_dynamic_broker_config(true, {});
    CHECK(bytes(9) > 0);
  }
  SUBCASE("the high watermark waits for a follower that has caught up") {
    f.register_peer(9);
    CHECK(bytes(9) == 0);
    f.call<kafka::ProduceResponse>(produce, 9);
    CHECK(bytes(8, 4) == 0);
    bytes(9, 2);  // it has reached the log end offset of its previous fetch, but not the high watermark
    f.call<kafka::ProduceResponse>(produce, 9);
    CHECK(bytes(8, 6) == 0);
    CHECK(f.broker->replicas().find("t", 0)->log().high_watermark() == 4);
    CHECK(bytes(9, 2) > 0);
  }
}

}  // namespace
}  // namespace kz::broker::test
