// Producer: batching, order, retries and idempotence, against a scripted leader that keeps a log as brokers do.
// Rules: KIP-98 (sequences), KIP-91 (delivery timeout), Sender.java @ 3.4.0.
#include "core/client/producer/producer.h"

#include <doctest/doctest.h>

#include "core/kafka/message/init_producer_id.h"
#include "core/kafka/record/compress.h"
#include "tests/unit/core/client/fake_broker.h"

namespace kz::client {
namespace {

using kafka::ErrorCode;

struct ProducerFixture {
  test::FakeExecutor executor;
  test::FakeConnector connector{executor};
  test::FakeCluster brokers{connector};
  test::CapturedLog log;
  Rng rng{3};
  std::unique_ptr<KafkaClient> client;
  std::unique_ptr<Producer> producer;
  std::vector<std::string> appended;  // values, in log order
  std::map<int32_t, int32_t> next_sequence;
  std::vector<Delivery> deliveries;
  int requests = 0;
  int64_t producer_id = 7;
  int16_t last_epoch = -1;
  // The error code for the n-th batch, counting from 1. nullopt means no response.
  std::function<std::optional<ErrorCode>(int n)> fate = [](int) { return ErrorCode::kNone; };
  int batches = 0;

  explicit ProducerFixture(ProducerConfig config = {}) {
    KafkaClientConfig c;
    c.bootstrap = {{"boot", 9}};
    c.client_id = "p";
    c.request_timeout_ms = config.request_timeout_ms;
    client = std::make_unique<KafkaClient>(c, connector, executor, rng);
    brokers.add_topic("t", 1);
    brokers.add_topic("wide", 4);
    brokers.on<kafka::InitProducerIdRequest, kafka::InitProducerIdResponse>(
        [this](const kafka::InitProducerIdRequest& r, int16_t) -> std::optional<kafka::InitProducerIdResponse> {
          CHECK_FALSE(r.transactional_id.has_value());
          kafka::InitProducerIdResponse response;
          response.producer_id = producer_id;
          response.producer_epoch = 0;
          return response;
        });
    brokers.on<kafka::ProduceRequest, kafka::ProduceResponse>(
        [this](const kafka::ProduceRequest& r, int16_t) { return produce(r); });
    producer = std::make_unique<Producer>(*client, config);
    producer->set_listener([this](const Delivery& d) { deliveries.push_back(d); });
  }
  std::optional<kafka::ProduceResponse> produce(const kafka::ProduceRequest& request) {
    ++requests;
    kafka::ProduceResponse response;
    for (const auto& t : request.topic_data) {
      auto& out = response.responses.emplace_back();
      out.name = t.name;
      for (const auto& p : t.partition_data) {
        const auto code = fate(++batches);
        if (!code) return std::nullopt;
        ErrorCode reply = *code;
        const kafka::BatchView batch(p.records->bytes());
        REQUIRE(batch.whole());
        REQUIRE(batch.crc_ok());
        if (reply == ErrorCode::kNone && batch.has_producer_id()) {
          if (batch.producer_epoch() != last_epoch) {
            last_epoch = batch.producer_epoch();
            next_sequence.clear();
          }
          if (batch.base_sequence() < next_sequence[p.index]) reply = ErrorCode::kDuplicateSequenceNumber;
          if (batch.base_sequence() > next_sequence[p.index]) reply = ErrorCode::kOutOfOrderSequenceNumber;
        }
        if (reply == ErrorCode::kNone) {
          next_sequence[p.index] = batch.last_sequence() + 1;
          kafka::Decompressor d;
          auto body = kafka::uncompressed_body(*p.records, d, 1 << 20);
          REQUIRE(body);
          kafka::RecordIterator it(batch, body->bytes());
          kafka::RecordView r;
          while (it.next(r)) appended.emplace_back(as_text(r.value));
        }
        auto& a = out.partition_responses.emplace_back();
        a.index = p.index;
        a.error_code = reply;
      }
    }
    if (request.acks == 0) return std::nullopt;
    return response;
  }
  void send(const std::string& value, const char* topic = "t", uint64_t token = 0) {
    ProducerRecord r;
    r.topic = topic;
    r.value = as_bytes(value);
    r.timestamp_ms = 1;
    r.token = token;
    producer->send(r);
  }
  size_t failed() const {
    size_t n = 0;
    for (const auto& d : deliveries) n += d.ok() ? 0 : d.records.size();
    return n;
  }
  std::vector<std::string> numbers(int n) {
    std::vector<std::string> out;
    for (int i = 0; i < n; ++i) out.push_back(std::to_string(i));
    return out;
  }
};

TEST_CASE("records are batched for linger.ms, and sent immediately on flush") {
  ProducerFixture f({.linger_ms = 1000});
  for (int i = 0; i < 5; ++i) f.send(std::to_string(i));
  f.executor.advance(ms(900));
  CHECK(f.requests == 0);
  f.executor.advance(ms(200));
  CHECK(f.requests == 1);
  CHECK(f.appended == f.numbers(5));
  f.send("x");
  bool done = false;
  f.producer->flush([&] { done = true; });
  f.executor.settle();
  CHECK(f.requests == 2);
  CHECK(done);
  CHECK(f.producer->buffered_bytes() == 0);
  CHECK(f.producer->outstanding() == 0);
}

TEST_CASE("batches do not linger when buffer.memory is exhausted") {
  ProducerFixture f({.linger_ms = 100'000, .buffer_memory = 1000});
  f.send(std::string(500, 'x'));
  f.executor.advance(ms(100));
  CHECK(f.requests == 0);
  f.send(std::string(500, 'x'));
  f.executor.advance(ms(100));
  CHECK(f.appended.size() == 2);
}

TEST_CASE("a full batch is sent immediately, with at most five requests in flight") {
  ProducerFixture f({.batch_size = 200, .linger_ms = 100000});
  f.fate = [](int n) { return n == 1 ? std::optional(ErrorCode::kNone) : std::nullopt; };
  for (int i = 0; i < 40; ++i) f.send(std::string(150, 'x'));
  f.executor.advance(ms(100));
  CHECK(f.requests == 1 + 5);
}

TEST_CASE("sequences keep the order over losses, retries and duplicates") {
  // Each script maps the n-th received batch to its error, or to a lost response.
  const std::vector<std::map<int, std::optional<ErrorCode>>> scripts = {
      {{1, ErrorCode::kNotLeaderOrFollower}},
      {{2, ErrorCode::kNotLeaderOrFollower}},
      {{1, std::nullopt}},
      {{3, std::nullopt}, {8, ErrorCode::kRequestTimedOut}},
      {{1, ErrorCode::kNotEnoughReplicas}, {2, ErrorCode::kNotEnoughReplicas}, {4, ErrorCode::kNetworkException}},
  };
  for (size_t s = 0; s < scripts.size(); ++s) {
    CAPTURE(s);
    ProducerFixture f({.batch_size = 80, .request_timeout_ms = 1000});
    f.fate = [&](int n) {
      auto it = scripts[s].find(n);
      return it == scripts[s].end() ? std::optional(ErrorCode::kNone) : it->second;
    };
    for (int i = 0; i < 20; ++i) f.send(std::to_string(i));
    f.executor.advance(ms(20000));
    CHECK(f.appended == f.numbers(20));
    CHECK(f.failed() == 0);
    CHECK(f.producer->outstanding() == 0);
  }
}

TEST_CASE("no batch overtakes the first batch of a partition, or a retry") {
  // Without sequences, as for a broker that does not know the producer yet. The leader is ready at the n-th batch.
  for (int ready = 2; ready < 6; ++ready) {
    CAPTURE(ready);
    ProducerFixture f({.batch_size = 1, .idempotence = false});
    f.fate = [&](int n) { return n < ready ? ErrorCode::kNotLeaderOrFollower : ErrorCode::kNone; };
    for (int i = 0; i < 10; ++i) f.send(std::to_string(i));
    f.executor.advance(ms(5000));
    CHECK(f.appended == f.numbers(10));
  }
}

TEST_CASE("a batch whose response was lost is not duplicated") {
  ProducerFixture f({.batch_size = 80, .request_timeout_ms = 1000});
  int arrivals = 0;
  f.brokers.on<kafka::ProduceRequest, kafka::ProduceResponse>(
      [&](const kafka::ProduceRequest& r, int16_t) -> std::optional<kafka::ProduceResponse> {
        auto response = f.produce(r);
        if (++arrivals == 2) return std::nullopt;  // appended, but the response is lost
        return response;
      });
  for (int i = 0; i < 10; ++i) f.send(std::to_string(i));
  f.executor.advance(ms(10000));
  CHECK(f.appended == f.numbers(10));
  CHECK(f.failed() == 0);
}

TEST_CASE("a failed batch bumps the producer epoch so that later batches succeed") {
  ProducerFixture f({.batch_size = 80});
  f.fate = [](int n) { return n == 2 ? ErrorCode::kInvalidRecord : ErrorCode::kNone; };
  for (int i = 0; i < 6; ++i) {
    f.send(std::string(60, static_cast<char>('a' + i)));
    f.executor.settle();
  }
  f.executor.advance(ms(5000));
  CHECK(f.failed() == 1);
  CHECK(f.appended.size() == 5);
  CHECK(f.producer->producer_epoch() == 1);
  CHECK(f.producer->outstanding() == 0);
}

TEST_CASE("a producer that cannot bump its last epoch requests a new producer id") {
  ProducerFixture f;
  f.brokers.on<kafka::InitProducerIdRequest, kafka::InitProducerIdResponse>([&](const auto&, int16_t) {
    const int16_t epoch = ++f.producer_id == 8 ? INT16_MAX : 0;
    return kafka::InitProducerIdResponse{.producer_id = f.producer_id, .producer_epoch = epoch};
  });
  f.fate = [](int n) { return n == 1 ? ErrorCode::kOutOfOrderSequenceNumber : ErrorCode::kNone; };
  f.send("0");
  f.executor.advance(ms(5000));
  CHECK(f.producer_id == 9);
  CHECK(f.appended == f.numbers(1));
}

TEST_CASE("retries stop at the retry limit or at delivery.timeout.ms") {
  SUBCASE("retry limit") {
    ProducerFixture f({.retries = 3});
    f.fate = [](int) { return ErrorCode::kNotEnoughReplicas; };
    f.send("x");
    f.executor.advance(ms(2000));
    CHECK(f.batches == 4);
    REQUIRE(f.deliveries.size() == 1);
    CHECK(f.deliveries[0].exception == "org.apache.kafka.common.errors.NotEnoughReplicasException");
  }
  SUBCASE("delivery timeout without a reachable broker") {
    ProducerFixture f({.delivery_timeout_ms = 1500, .request_timeout_ms = 1000});
    f.send("x", "t");
    f.executor.settle();
    f.connector.refuse = [](auto&&...) { return true; };
    f.connector.drop(f.connector.last());
    f.send("y", "t");
    f.executor.advance(ms(1400));
    CHECK(f.failed() == 0);
    f.executor.advance(ms(300));
    REQUIRE(f.failed() == 1);
    CHECK(f.deliveries.back().exception == "org.apache.kafka.common.errors.TimeoutException");
    CHECK(f.deliveries.back().message.starts_with("Expiring 1 record(s) for t-0:1"));
    CHECK(f.deliveries.back().message.ends_with(" ms has passed since batch creation"));
  }
}

TEST_CASE("the retry backoff doubles up to retry.backoff.max.ms") {
  ProducerFixture f({.retries = 6});
  std::vector<int64_t> times_ms;
  f.fate = [&](int) {
    times_ms.push_back(f.executor.now().wall_ms);
    return ErrorCode::kNotEnoughReplicas;
  };
  f.send("x");
  f.executor.advance(ms(10'000));
  std::vector<int64_t> delays_ms;
  for (size_t i = 1; i < times_ms.size(); ++i) delays_ms.push_back(times_ms[i] - times_ms[i - 1]);
  CHECK(delays_ms == std::vector<int64_t>{100, 200, 400, 800, 1000, 1000});
}

TEST_CASE("a topic that does not appear fails its records after max.block.ms") {
  ProducerFixture f({.max_block_ms = 2000});
  f.send("x", "nowhere", 42);
  f.executor.advance(ms(1900));
  CHECK(f.deliveries.empty());
  f.executor.advance(ms(200));
  REQUIRE(f.deliveries.size() == 1);
  CHECK(f.deliveries[0].message == "Topic nowhere not present in metadata after 2000 ms.");
  CHECK(f.deliveries[0].records[0].token == 42);
  CHECK(f.deliveries[0].records[0].key_bytes == -1);
  CHECK(f.deliveries[0].records[0].value_bytes == 1);
}

TEST_CASE("records wait for a topic that cannot be created yet") {
  ProducerFixture f;
  f.brokers.add_topic("late", 1);
  auto& topic = f.brokers.cluster.topics.back();
  const auto partitions = std::exchange(topic.partitions, {});
  topic.error_code = ErrorCode::kInvalidReplicationFactor;  // until enough brokers are up
  f.send("x", "late");
  f.executor.advance(ms(5000));
  CHECK(f.appended.empty());
  CHECK(f.deliveries.empty());
  topic.partitions = partitions;
  topic.error_code = ErrorCode::kNone;
  f.executor.advance(ms(1000));
  CHECK(f.appended == std::vector<std::string>{"x"});
}

TEST_CASE("a topic that is created again with fewer partitions") {
  ProducerFixture f({.linger_ms = 1000});
  const auto send_keys = [&] {
    for (const std::string& key : f.numbers(20)) {
      f.producer->send({.topic = "wide", .key = as_bytes(key), .value = as_bytes(key)});
    }
  };
  const auto refresh = [&] {
    f.client->request_metadata();
    f.executor.advance(ms(200));
  };
  send_keys();
  f.executor.advance(ms(2000));
  f.appended.clear();
  auto smaller = f.brokers.cluster.topics.back();
  smaller.partitions.resize(2);
  smaller.topic_id = kafka::Uuid::random(f.rng);
  f.brokers.cluster.topics.pop_back();

  SUBCASE("gets the records that are sent later, or while it does not exist") {
    refresh();
    send_keys();
    f.brokers.cluster.topics.push_back(smaller);
    refresh();
    send_keys();
    f.executor.advance(ms(2000));
    CHECK(f.appended.size() == 40);
  }
  SUBCASE("fails the batches of the other partitions at once") {
    send_keys();
    f.brokers.cluster.topics.push_back(smaller);
    refresh();
    CHECK(f.deliveries.back().message == "Topic wide was created again and no longer has partition 3.");
    f.executor.advance(ms(2000));
    CHECK(f.appended.size() + f.failed() == 20);
  }
}

TEST_CASE("batches wait while a lagging broker reports fewer partitions of the same topic") {
  ProducerFixture f({.linger_ms = 1000});
  f.producer->send({.topic = "wide", .partition = 3, .value = as_bytes("x")});
  f.executor.advance(ms(200));
  f.brokers.edit_metadata = [](ConnId, kafka::MetadataResponse& r) { r.topics.at(0).partitions.resize(2); };
  f.client->request_metadata();
  f.executor.advance(ms(2000));
  f.brokers.edit_metadata = nullptr;
  f.executor.advance(ms(2000));
  CHECK(f.appended == std::vector<std::string>{"x"});
}

TEST_CASE("each record for an unauthorized topic fails without waiting for max.block.ms") {
  ProducerFixture f;
  f.brokers.cluster.topics.front().error_code = ErrorCode::kTopicAuthorizationFailed;
  for (size_t sent = 1; sent <= 3; ++sent) {
    f.send("x");
    f.executor.advance(ms(1000));
    CHECK(f.failed() == sent);
  }
}

TEST_CASE("a batch that is too large for the broker is split and retried") {
  ProducerFixture f({.linger_ms = 100});
  f.fate = [](int n) { return n == 1 ? ErrorCode::kMessageTooLarge : ErrorCode::kNone; };
  for (int i = 0; i < 7; ++i) f.send(std::to_string(i));
  f.executor.advance(ms(2000));
  CHECK(f.appended == f.numbers(7));
  CHECK(f.batches == 3);
  CHECK(f.failed() == 0);
}

TEST_CASE("only the records that the broker names as invalid get its error") {
  ProducerFixture f({.linger_ms = 100});
  f.fate = [](int) { return ErrorCode::kInvalidRecord; };
  f.brokers.on<kafka::ProduceRequest, kafka::ProduceResponse>([&](const kafka::ProduceRequest& r, int16_t) {
    auto response = f.produce(r);
    response->responses[0].partition_responses[0].record_errors = {{1, "no key"}};
    return response;
  });
  for (uint64_t token = 0; token < 3; ++token) f.send("x", "t", token);
  f.executor.advance(ms(1000));
  REQUIRE(f.deliveries.size() == 3);
  CHECK(f.deliveries[0].error == ErrorCode::kOperationNotAttempted);
  CHECK(f.deliveries[1].error == ErrorCode::kInvalidRecord);
  CHECK(f.deliveries[1].message == "no key");
  CHECK(f.deliveries[1].records[0].token == 1);
  CHECK(f.deliveries[2].error == ErrorCode::kOperationNotAttempted);
  CHECK(f.producer->outstanding() == 0);
  CHECK(f.producer->buffered_bytes() == 0);
}

TEST_CASE("a record above max.request.size fails without affecting others") {
  ProducerFixture f({.max_request_size = 1000});
  f.send(std::string(2000, 'x'));
  f.send("ok");
  f.executor.advance(ms(100));
  CHECK(f.failed() == 1);
  CHECK(f.deliveries[0].exception == "org.apache.kafka.common.errors.RecordTooLargeException");
  CHECK(f.appended == std::vector<std::string>{"ok"});
}

TEST_CASE("with acks=0, a record is outstanding until the kernel has taken it") {
  ProducerFixture f({.acks = 0, .batch_size = 1, .idempotence = false});
  f.send("0");
  f.executor.advance(ms(10));
  CHECK(f.producer->outstanding() == 0);

  f.connector.full = true;
  for (int i = 1; i < 9; ++i) f.send(std::to_string(i));
  f.executor.advance(ms(10));
  CHECK(f.producer->outstanding() == 8);
  CHECK(f.producer->buffered_bytes() > 0);
  SUBCASE("the connection stays open") {}
  SUBCASE("the connection is lost") { f.connector.drop(f.connector.last()); }
  SUBCASE("the request times out") { f.executor.advance(ms(31'000)); }
  f.connector.drain();
  f.executor.advance(ms(5000));
  CHECK(f.producer->outstanding() == 0);
  CHECK(f.failed() == 0);
  CHECK(f.appended == f.numbers(9));
}

TEST_CASE("records without keys stay in one partition for batch.size bytes") {
  ProducerFixture f({.batch_size = 1000, .linger_ms = 10});
  SUBCASE("when each is sent alone") {
    for (int i = 0; i < 16; ++i) {  // 69 bytes each, with the batch header
      f.send("x", "wide");
      f.executor.advance(ms(100));
    }
    REQUIRE(f.deliveries.size() == 16);
    for (size_t i = 1; i < 15; ++i) CHECK(f.deliveries[i].partition == f.deliveries[0].partition);
    CHECK(f.deliveries[15].partition != f.deliveries[0].partition);
  }
  SUBCASE("and leave only full batches behind") {
    for (int i = 0; i < 160; ++i) f.send(std::string(100, 'x'), "wide");
    f.executor.advance(ms(100));
    CHECK(f.appended.size() == 160);
    for (const Delivery& d : f.deliveries) CHECK(d.records.size() == 8);
  }
}

TEST_CASE("keys are partitioned with Java's murmur2; records without keys reach all partitions") {
  ProducerFixture f({.batch_size = 100, .linger_ms = 10});
  std::map<int32_t, int> spread;
  f.brokers.on<kafka::ProduceRequest, kafka::ProduceResponse>([&](const kafka::ProduceRequest& r, int16_t) {
    for (const auto& p : r.topic_data[0].partition_data) ++spread[p.index];
    return f.produce(r);
  });
  ProducerRecord r;
  r.topic = "wide";
  r.key = as_bytes("foobar");  // murmur2 -790332482
  r.value = as_bytes("v");
  f.producer->send(r);
  f.executor.advance(ms(100));
  REQUIRE(spread.size() == 1);
  CHECK(spread.begin()->first == ((-790332482) & 0x7fffffff) % 4);
  spread.clear();
  for (int i = 0; i < 60; ++i) {
    f.send(std::string(90, 'x'), "wide");
    f.executor.settle();
  }
  f.executor.advance(ms(1000));
  CHECK(spread.size() == 4);
}

}  // namespace
}  // namespace kz::client
