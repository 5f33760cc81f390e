// The producer must not lose, duplicate or reorder records while leaders change or stall. The fake leaders validate
// sequences like real brokers and share one log per partition, as with acks=all.
#include <doctest/doctest.h>

#include <algorithm>
#include <functional>
#include <set>

#include "core/client/producer/producer.h"
#include "core/kafka/message/init_producer_id.h"
#include "core/kafka/record/compress.h"
#include "tests/sim/lib/effort.h"
#include "tests/unit/core/client/fake_broker.h"

namespace kz::client {
namespace {

using kafka::ErrorCode;
using Answer = kafka::ProduceResponse;

constexpr BrokerId kBrokers = 3;

struct MovingLeaders {
  struct Held {
    test::FakeCluster::ReceivedRequest asked;
    kafka::ProduceRequest request;
    std::optional<Answer> response;  // set if the records were appended but not acknowledged
  };
  struct Broker {
    bool silent = false;
    bool appends = false;  // although it is silent
    std::vector<Held> held;
  };
  struct Log {
    std::vector<int> values;
    int16_t epoch = -1;
    int32_t next = 0;
  };

  test::FakeExecutor executor;
  test::FakeConnector connector{executor};
  test::FakeCluster brokers{connector};
  test::CapturedLog lines;
  Rng rng;
  std::unique_ptr<KafkaClient> client;
  std::unique_ptr<Producer> producer;
  std::map<BrokerId, Broker> broker;
  std::map<int32_t, Log> logs;
  std::set<uint64_t> delivered, failed;
  uint64_t sent = 0;

  MovingLeaders(int32_t partitions, ProducerConfig config, uint64_t seed = 1) : rng(seed) {
    config.batch_size = 80;  // a record each
    KafkaClientConfig c;
    c.bootstrap = {{"boot", 1000}};
    c.request_timeout_ms = config.request_timeout_ms;
    client = std::make_unique<KafkaClient>(c, connector, executor, rng);
    for (BrokerId id = 1; id < kBrokers; ++id)
      brokers.cluster.brokers.push_back({id, "b" + std::to_string(id), 1000 + id, std::nullopt});
    brokers.add_topic("t", partitions);
    brokers.on<kafka::InitProducerIdRequest, kafka::InitProducerIdResponse>(
        [](const auto&, int16_t) { return kafka::InitProducerIdResponse{.producer_id = 7, .producer_epoch = 0}; });
    brokers.on<kafka::ProduceRequest, Answer>([this](const kafka::ProduceRequest& r, int16_t) { return arrived(r); });
    producer = std::make_unique<Producer>(*client, config);
    producer->set_listener([this](const Delivery& d) {
      for (const auto& r : d.records) REQUIRE((d.ok() ? delivered : failed).insert(r.token).second);
    });
  }

  auto& partition(int32_t index) { return brokers.cluster.topics[0].partitions[static_cast<size_t>(index)]; }

  std::optional<Answer> arrived(const kafka::ProduceRequest& r) {
    const BrokerId id = connector.conn(brokers.last_request.conn).port - 1000;
    Broker& b = broker[id];
    if (!b.silent) return handle_produce(id, r);
    b.held.push_back({brokers.last_request, r, b.appends ? std::optional(handle_produce(id, r)) : std::nullopt});
    return std::nullopt;
  }
  Answer handle_produce(BrokerId id, const kafka::ProduceRequest& request) {
    Answer out;
    auto& topic = out.responses.emplace_back();
    topic.name = "t";
    for (const auto& p : request.topic_data[0].partition_data) {
      const kafka::BatchView batch(p.records->bytes());
      REQUIRE(batch.crc_ok());
      auto& response = topic.partition_responses.emplace_back();
      response.index = p.index;
      response.error_code =
          partition(p.index).leader_id == id ? append(logs[p.index], *p.records) : ErrorCode::kNotLeaderOrFollower;
    }
    return out;
  }
  static ErrorCode append(Log& log, const Slice& records) {
    const kafka::BatchView batch(records.bytes());
    if (batch.producer_epoch() < log.epoch) return ErrorCode::kInvalidProducerEpoch;
    const int32_t next = batch.producer_epoch() > log.epoch ? 0 : log.next;
    if (batch.base_sequence() < next) return ErrorCode::kDuplicateSequenceNumber;
    if (batch.base_sequence() > next) return ErrorCode::kOutOfOrderSequenceNumber;
    log.epoch = batch.producer_epoch();
    log.next = batch.last_sequence() + 1;
    kafka::Decompressor d;
    const auto body = kafka::uncompressed_body(records, d, 1 << 20);
    REQUIRE(body);
    kafka::RecordIterator it(batch, body->bytes());
    for (kafka::RecordView r; it.next(r);) log.values.push_back(std::stoi(std::string(as_text(r.value))));
    return ErrorCode::kNone;
  }

  void lead(int32_t index, BrokerId id) {
    auto& p = partition(index);
    p.leader_id = id;
    ++p.leader_epoch;
  }
  void wake(BrokerId id) {
    Broker& b = broker[id];
    b.silent = false;
    for (Held& h : std::exchange(b.held, {})) {
      const Answer response = h.response ? *h.response : handle_produce(id, h.request);
      brokers.reply(h.asked.conn, h.asked.id, h.asked.version, response);
    }
  }
  void send(int32_t index) {
    const std::string value = std::to_string(sent);
    ProducerRecord r;
    r.topic = "t";
    r.partition = index;
    r.value = as_bytes(value);
    r.token = sent++;
    producer->send(r);
    executor.settle();
  }
  // Checks that the logs contain every acknowledged record, in order and without duplicates.
  void check() {
    std::set<uint64_t> there;
    for (const auto& [index, log] : logs) {
      CAPTURE(index);
      CHECK(std::ranges::adjacent_find(log.values, std::greater_equal{}) == log.values.end());
      there.insert(log.values.begin(), log.values.end());
    }
    CHECK(std::ranges::includes(there, delivered));
    CHECK(delivered.size() + failed.size() == sent);
    CHECK(producer->outstanding() == 0);
  }
};

}  // namespace

TEST_CASE("batches in flight to a former leader are resent to the new one immediately, in order") {
  for (const int had : {0, 2, 5}) {  // batches that the former leader appended without responding
    CAPTURE(had);
    MovingLeaders f(1, {});
    f.send(0);
    f.broker[0].silent = true;
    for (int i = 0; i < 8; ++i) {
      f.broker[0].appends = i < had;
      f.send(0);
    }
    CHECK(f.broker[0].held.size() == 5);
    f.lead(0, 1);
    f.client->request_metadata();
    f.executor.advance(ms(500));
    CHECK(f.logs[0].values == std::vector{0, 1, 2, 3, 4, 5, 6, 7, 8});
    CHECK(f.delivered.size() == 9);
    f.wake(0);  // its late responses are ignored
    f.send(0);
    f.executor.advance(ms(60'000));
    CHECK(f.delivered.size() == 10);
    f.check();
  }
}

TEST_CASE("a batch is retried at a new leader without a backoff") {
  MovingLeaders f(1, {.retry_backoff_ms = 1000});
  f.send(0);
  f.lead(0, 1);
  f.send(0);
  f.executor.advance(ms(300));
  CHECK(f.delivered.size() == 2);
}

TEST_CASE("a retry waits for the later batches that are still in flight") {
  MovingLeaders f(1, {});
  f.send(0);
  f.broker[0].silent = true;
  for (int i = 0; i < 3; ++i) f.send(0);
  const auto asked = f.broker[0].held.at(0).asked;
  Answer response;
  response.responses.push_back({.name = "t", .partition_responses = {{.error_code = ErrorCode::kNotEnoughReplicas}}});
  f.brokers.reply(asked.conn, asked.id, asked.version, response);
  f.broker[0].held.erase(f.broker[0].held.begin());
  f.executor.advance(ms(2000));
  CHECK(f.broker[0].held.size() == 2);
  f.wake(0);
  f.executor.advance(ms(2000));
  CHECK(f.logs[0].values == std::vector{0, 1, 2, 3});
}

TEST_CASE("requests do not time out while the broker throttles the producer") {
  MovingLeaders f(1, {.retries = 0, .request_timeout_ms = 1500});
  f.send(0);
  f.broker[0].silent = true;
  f.send(0);
  f.send(0);
  const MovingLeaders::Held first = f.broker[0].held.at(0);
  f.broker[0].held.erase(f.broker[0].held.begin());
  Answer response = f.handle_produce(0, first.request);
  response.throttle_time_ms = 10'000;
  f.brokers.reply(first.asked.conn, first.asked.id, first.asked.version, response);
  f.send(0);

  SUBCASE("and then responds") {
    f.executor.advance(ms(10'000));
    f.wake(0);
    CHECK(f.delivered.size() == 4);
  }
  SUBCASE("but afterward") {
    f.executor.advance(ms(11'600));
    CHECK(f.failed.size() == 2);
  }
}

TEST_CASE("every record is delivered once and in order while leaders change and stall at random") {
  for (const bool patient : {true, false}) {
    for (uint64_t seed = 1; seed <= sim::seeds(300); ++seed) {
      CAPTURE(patient);
      CAPTURE(seed);
      MovingLeaders f(3, {.delivery_timeout_ms = patient ? 3'600'000 : 1500, .request_timeout_ms = 700}, seed);
      Rng rng(seed);
      for (int step = 0; step < 150; ++step) {
        const auto id = static_cast<BrokerId>(rng.below(kBrokers));
        const auto index = static_cast<int32_t>(rng.below(3));
        switch (rng.below(10)) {
          case 0:
            if (!f.broker[id].silent) f.lead(index, id);  // a stalled broker is never elected
            break;
          case 1:
            if (f.broker[id].silent) break;  // keep request order: its held requests come first
            f.broker[id].silent = true;
            f.broker[id].appends = rng.below(2) == 0;
            break;
          case 2:
            f.wake(id);
            break;
          case 3:
            f.client->request_metadata();
            break;
          default:
            f.send(index);
        }
        f.executor.advance(ms(static_cast<int64_t>(rng.below(120))));
      }
      for (BrokerId id = 0; id < kBrokers; ++id) f.wake(id);
      f.executor.advance(ms(30'000));
      f.check();
      if (patient) REQUIRE(f.failed.empty());
    }
  }
}

}  // namespace kz::client
