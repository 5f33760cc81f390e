// A transactional producer against a scripted coordinator and leader. Rules: KIP-98, KIP-360, TransactionManager.java @
// 3.4.0.
#include "core/client/producer/transactions.h"

#include <doctest/doctest.h>

#include "core/client/producer/producer.h"
#include "core/kafka/message/add_partitions_to_txn.h"
#include "core/kafka/message/end_txn.h"
#include "core/kafka/message/find_coordinator.h"
#include "core/kafka/message/init_producer_id.h"
#include "tests/unit/core/client/fake_broker.h"

namespace kz::client {
namespace {

using kafka::ErrorCode;

struct TransactionFixture {
  test::FakeExecutor executor;
  test::FakeConnector connector{executor};
  test::FakeCluster brokers{connector};
  test::CapturedLog log;
  Rng rng{3};
  std::vector<std::string> happened;
  int16_t epoch = -1;
  ErrorCode produce_error = ErrorCode::kNone, end_error = ErrorCode::kNone;
  std::unique_ptr<KafkaClient> client;
  std::unique_ptr<Producer> producer;

  TransactionFixture() {
    KafkaClientConfig c;
    c.bootstrap = {{"boot", 9}};
    client = std::make_unique<KafkaClient>(c, connector, executor, rng);
    brokers.add_topic("t", 2);
    brokers.on<kafka::FindCoordinatorRequest, kafka::FindCoordinatorResponse>([](const auto& r, int16_t) {
      CHECK(r.key_type == 1);
      kafka::FindCoordinatorResponse response;
      response.coordinators.push_back({.key = "tx", .node_id = 0, .host = "b0", .port = 1000});
      return response;
    });
    brokers.on<kafka::InitProducerIdRequest, kafka::InitProducerIdResponse>([this](const auto& r, int16_t) {
      CHECK(r.transactional_id == "tx");
      CHECK(r.producer_epoch == epoch);
      return kafka::InitProducerIdResponse{.producer_id = 7, .producer_epoch = ++epoch};
    });
    brokers.on<kafka::AddPartitionsToTxnRequest, kafka::AddPartitionsToTxnResponse>([this](const auto& r, int16_t) {
      kafka::AddPartitionsToTxnResponse response;
      auto& topic = response.results.emplace_back();
      topic.name = "t";
      for (const int32_t p : r.topics.at(0).partitions) {
        happened.push_back("add " + std::to_string(p));
        topic.results.push_back({p, ErrorCode::kNone});
      }
      return response;
    });
    brokers.on<kafka::ProduceRequest, kafka::ProduceResponse>([this](const kafka::ProduceRequest& r, int16_t) {
      CHECK(r.transactional_id == "tx");
      kafka::ProduceResponse response;
      auto& topic = response.responses.emplace_back();
      topic.name = "t";
      for (const auto& p : r.topic_data.at(0).partition_data) {
        const kafka::BatchView batch(p.records->bytes());
        CHECK(batch.transactional());
        happened.push_back("produce " + std::to_string(p.index) + " epoch " + std::to_string(batch.producer_epoch()));
        auto& received = topic.partition_responses.emplace_back();
        received.index = p.index;
        received.error_code = produce_error;
      }
      return response;
    });
    brokers.on<kafka::EndTxnRequest, kafka::EndTxnResponse>([this](const auto& r, int16_t) {
      happened.push_back(r.committed ? "commit" : "abort");
      return kafka::EndTxnResponse{.error_code = std::exchange(end_error, ErrorCode::kNone)};
    });
    ProducerConfig config;
    config.transactional_id = "tx";
    producer = std::make_unique<Producer>(*client, config);
  }
  std::string transaction(int32_t partition) {
    ProducerRecord r;
    r.topic = "t";
    r.partition = partition;
    r.value = as_bytes("v");
    producer->send(r);
    std::string result = "open";
    producer->end_transaction(
        true, [&](const Fallible<void>& ended) { result = ended ? "committed" : ended.error().text(); });
    executor.advance(ms(5000));
    return result;
  }
};

using Events = std::vector<std::string>;

}  // namespace

TEST_CASE("AddPartitionsToTxn precedes a partition's first record, and EndTxn follows the last") {
  TransactionFixture f;
  CHECK(f.transaction(0) == "committed");
  CHECK(f.happened == Events{"add 0", "produce 0 epoch 0", "commit"});
  f.happened.clear();
  f.end_error = ErrorCode::kConcurrentTransactions;  // retriable
  CHECK(f.transaction(1) == "committed");
  CHECK(f.happened == Events{"add 1", "produce 1 epoch 0", "commit", "commit"});
}

TEST_CASE("a lost record aborts the transaction, and the next one has a new epoch") {
  TransactionFixture f;
  f.produce_error = ErrorCode::kInvalidRecord;
  CHECK(f.transaction(0).starts_with("org.apache.kafka.common.errors.TransactionAbortedException"));
  CHECK(f.happened == Events{"add 0", "produce 0 epoch 0", "abort"});
  f.happened.clear();
  f.produce_error = ErrorCode::kNone;
  CHECK(f.transaction(0) == "committed");
  CHECK(f.happened == Events{"add 0", "produce 0 epoch 1", "commit"});
}

TEST_CASE("a rejected epoch or sequence fails the transaction at once") {
  for (const ErrorCode error : {ErrorCode::kInvalidProducerEpoch, ErrorCode::kProducerFenced,
                                ErrorCode::kUnknownProducerId, ErrorCode::kOutOfOrderSequenceNumber}) {
    CAPTURE(kafka::error_name(error));
    TransactionFixture f;
    f.produce_error = error;
    f.end_error = ErrorCode::kProducerFenced;
    CHECK(f.transaction(0).starts_with("org.apache.kafka.common.errors.ProducerFencedException"));
    CHECK(f.happened == Events{"add 0", "produce 0 epoch 0", "abort"});
  }
}

TEST_CASE("a record that fails before it is in a batch aborts its transaction") {
  TransactionFixture f;
  f.producer->send({.topic = "t", .partition = 0, .value = as_bytes("v")});
  f.executor.advance(ms(1000));
  f.producer->send({.topic = "t", .value = as_bytes(std::string(2 << 20, 'x'))});
  CHECK(f.transaction(0).starts_with("org.apache.kafka.common.errors.TransactionAbortedException"));
  CHECK(f.happened == Events{"add 0", "produce 0 epoch 0", "abort"});
}

TEST_CASE("an unauthorized transactional id fails the transaction at once") {
  TransactionFixture f;
  f.brokers.on<kafka::FindCoordinatorRequest, kafka::FindCoordinatorResponse>([](const auto&, int16_t) {
    kafka::FindCoordinatorResponse response;
    response.coordinators.push_back({.key = "tx", .error_code = ErrorCode::kTransactionalIdAuthorizationFailed});
    return response;
  });
  std::string exception;
  f.producer->set_listener([&](const Delivery& d) { exception = d.exception; });
  CHECK(f.transaction(0).starts_with("org.apache.kafka.common.errors.TransactionAbortedException"));
  CHECK(exception == "org.apache.kafka.common.errors.TransactionalIdAuthorizationException");
}

TEST_CASE("CONCURRENT_TRANSACTIONS is retried every 20 ms, and a commit waits for max.block.ms at most") {
  TransactionFixture f;
  int attempts = 0;
  f.brokers.on<kafka::EndTxnRequest, kafka::EndTxnResponse>([&](const auto&, int16_t) {
    return kafka::EndTxnResponse{.error_code = ++attempts <= 10 ? ErrorCode::kConcurrentTransactions
                                                                : ErrorCode::kCoordinatorNotAvailable};
  });
  f.producer->send({.topic = "t", .value = as_bytes("v")});
  f.executor.advance(ms(1000));
  Events results;
  f.producer->end_transaction(
      true, [&](const Fallible<void>& ended) { results.push_back(ended ? "committed" : ended.error().text()); });
  f.executor.advance(ms(200));
  CHECK(attempts >= 10);
  f.executor.advance(ms(59'000));
  CHECK(results.empty());
  f.executor.advance(ms(1000));
  REQUIRE(results.size() == 1);
  CHECK(results[0].starts_with("org.apache.kafka.common.errors.TimeoutException"));
}

TEST_CASE("a partition that is being added when its transaction fails is added to the next one again") {
  TransactionFixture f;
  const auto added = [](int32_t partition) {
    kafka::AddPartitionsToTxnResponse response;
    auto& topic = response.results.emplace_back();
    topic.name = "t";
    topic.results.push_back({partition, ErrorCode::kNone});
    return response;
  };
  std::optional<test::FakeCluster::ReceivedRequest> slow;
  bool answered = false;
  f.brokers.on<kafka::AddPartitionsToTxnRequest, kafka::AddPartitionsToTxnResponse>(
      [&](const auto& r, int16_t) -> std::optional<kafka::AddPartitionsToTxnResponse> {
        const int32_t partition = r.topics.at(0).partitions.at(0);
        f.happened.push_back("add " + std::to_string(partition));
        if (partition == 0) {  // meanwhile, send a record to the other partition
          ProducerRecord record;
          record.topic = "t";
          record.partition = 1;
          record.value = as_bytes("v");
          f.producer->send(record);
        } else if (!slow) {
          slow = f.brokers.last_request;
          return std::nullopt;
        }
        return added(partition);
      });
  f.brokers.on<kafka::EndTxnRequest, kafka::EndTxnResponse>([&](const auto& r, int16_t) {
    // A broker responds in request order.
    if (slow && !std::exchange(answered, true)) f.brokers.reply(slow->conn, slow->id, slow->version, added(1));
    f.happened.push_back(r.committed ? "commit" : "abort");
    return kafka::EndTxnResponse{};
  });
  f.produce_error = ErrorCode::kInvalidRecord;
  CHECK(f.transaction(0).starts_with("org.apache.kafka.common.errors.TransactionAbortedException"));
  REQUIRE(answered);
  f.happened.clear();
  f.produce_error = ErrorCode::kNone;
  CHECK(f.transaction(1) == "committed");
  CHECK(f.happened == Events{"add 1", "produce 1 epoch 1", "commit"});
}

}  // namespace kz::client
