// Throttling as clients see it: the broker responds immediately with the throttle time and mutes the connection
// (KIP-219).
#include "core/kafka/message/api_versions.h"
#include "core/kafka/message/fetch.h"
#include "core/kafka/message/metadata.h"
#include "core/kafka/message/produce.h"
#include "tests/unit/core/broker/api/data_fixture.h"

namespace kz::broker::test {
namespace {

kafka::ProduceRequest produce_of(size_t bytes, int16_t acks = 1) {
  kafka::ProduceRequest request;
  request.acks = acks;
  request.timeout_ms = 1000;
  auto& topic = request.topic_data.emplace_back();
  topic.name = "t";
  topic.partition_data.push_back({0, DataFixture::batch({std::string(bytes, 'x')})});
  return request;
}

kafka::FetchRequest fetch_of(Offset offset, int32_t replica = -1) {
  kafka::FetchRequest request;
  request.replica_id = replica;
  request.max_wait_ms = 0;
  request.session_epoch = -1;
  auto& topic = request.topics.emplace_back();
  topic.topic = "t";
  topic.partitions.emplace_back().fetch_offset = offset;
  topic.partitions[0].partition_max_bytes = 1 << 20;
  return request;
}

}  // namespace

TEST_CASE("a producer over its quota gets an immediate response and is muted for the throttle time") {
  DataFixture f;
  f.make_topic("t", 1);
  CHECK(f.call<kafka::ProduceResponse>(produce_of(100000), 9).throttle_time_ms == 0);
  f.broker->quotas().set("users", "ANONYMOUS", {{"producer_byte_rate", "1000"}});
  const auto first = f.send(produce_of(20000), 9);
  const auto response = DataFixture::decode<kafka::ProduceResponse>(*first, 9);
  CHECK(response.responses.at(0).partition_responses.at(0).error_code == kafka::ErrorCode::kNone);
  CHECK(response.throttle_time_ms > 10000);
  CHECK(response.throttle_time_ms < 10500);
  CHECK(first->rest == ms(response.throttle_time_ms));
  // With acks=0 there is no response, but the connection is still muted.
  const auto silent = f.send(produce_of(20000, 0), 9);
  CHECK(silent->no_response);
  CHECK(silent->rest > ms(30000));
  // Version 0 has no throttle_time_ms field.
  CHECK(f.send(produce_of(1), 0)->rest > ms(30000));
  f.reactor.advance(ms(60000));
  CHECK(f.send(produce_of(1), 9)->rest == Duration{});
}

TEST_CASE("a consumer over its quota gets an empty throttled response; followers are exempt") {
  DataFixture f;
  f.make_topic("t", 1);
  for (int i = 0; i < 3; ++i) f.call<kafka::ProduceResponse>(produce_of(8000), 9);
  f.broker->quotas().set("clients", "test", {{"consumer_byte_rate", "1000"}});
  CHECK(f.call<kafka::FetchResponse>(fetch_of(0), 12).throttle_time_ms == 0);  // 8 KB; a fetch is capped at 10 KB
  const auto outcome = f.send(fetch_of(1), 12);
  const auto throttled = DataFixture::decode<kafka::FetchResponse>(*outcome, 12);
  CHECK(throttled.error_code == kafka::ErrorCode::kNone);
  CHECK(throttled.responses.empty());
  CHECK(throttled.throttle_time_ms > 5000);
  CHECK(outcome->rest == ms(throttled.throttle_time_ms));
  CHECK(f.call<kafka::FetchResponse>(fetch_of(0, 9), 12).throttle_time_ms == 0);
  CHECK(f.call<kafka::FetchResponse>(fetch_of(1), 12, "another").responses.size() == 1);
  f.reactor.advance(ms(throttled.throttle_time_ms) + ms(5000));
  CHECK(f.call<kafka::FetchResponse>(fetch_of(1), 12).responses.at(0).partitions.at(0).records.size() > 8000);
}

TEST_CASE("a throttled incremental fetch leaves its session unchanged") {
  DataFixture f;
  f.make_topic("t", 1);
  kafka::FetchRequest begin = fetch_of(0);
  begin.session_epoch = 0;
  const int32_t session = f.call<kafka::FetchResponse>(begin, 12).session_id;
  REQUIRE(session != 0);
  for (int i = 0; i < 3; ++i) f.call<kafka::ProduceResponse>(produce_of(8000), 9);
  f.broker->quotas().set("clients", "test", {{"consumer_byte_rate", "1000"}});
  f.broker->quotas().use(QuotaKind::kFetch, {"", "test"}, 9000, f.reactor.now().mono);
  kafka::FetchRequest next;
  next.replica_id = -1;
  next.max_wait_ms = 0;
  next.session_id = session;
  next.session_epoch = 1;
  const auto throttled = f.call<kafka::FetchResponse>(next, 12);
  CHECK(throttled.session_id == session);
  CHECK(throttled.error_code == kafka::ErrorCode::kNone);
  CHECK(throttled.responses.empty());
  CHECK(throttled.throttle_time_ms > 0);
  f.reactor.advance(ms(12000));
  next.session_epoch = 2;
  CHECK(f.call<kafka::FetchResponse>(next, 12).responses.at(0).partitions.at(0).records.size() > 8000);
}

TEST_CASE("request_percentage measures handler time and exempts followers") {
  DataFixture f;
  f.make_topic("t", 1);
  f.broker->quotas().set("users", "<default>", {{"request_percentage", "1"}});
  f.reactor.time_per_clock_read = ms(50);
  const auto throttle_ms = [&] {
    return f.call<kafka::MetadataResponse>(kafka::MetadataRequest{}, 12).throttle_time_ms;
  };
  CHECK(throttle_ms() == 0);
  CHECK(throttle_ms() == 0);  // 100 ms in 10 s
  CHECK(throttle_ms() == 1000);
  CHECK(f.call<kafka::FetchResponse>(fetch_of(0, 9), 12).throttle_time_ms == 0);
  CHECK(f.send(produce_of(1, 0), 9)->rest == Duration{});
  f.broker->quotas().set("users", "<default>", {});
  CHECK(throttle_ms() == 0);
}

}  // namespace kz::broker::test
