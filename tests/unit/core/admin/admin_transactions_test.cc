// The admin operations on transactions and log directories, against a scripted single-broker cluster.
#include <doctest/doctest.h>

#include "core/admin/log_dirs.h"
#include "core/admin/transactions.h"
#include "core/kafka/message/describe_log_dirs.h"
#include "core/kafka/message/describe_producers.h"
#include "core/kafka/message/list_transactions.h"
#include "tests/unit/core/client/fake_broker.h"

namespace kz::admin {
namespace {

struct SingleBrokerAdmin {
  client::test::FakeExecutor executor;
  client::test::FakeConnector connector{executor};
  client::test::FakeCluster brokers{connector};
  Rng rng{3};
  client::KafkaClient kafka_client{bootstrap_config(), connector, executor, rng};
  Client admin{kafka_client};

  static client::KafkaClientConfig bootstrap_config() {
    client::KafkaClientConfig config;
    config.bootstrap = {{"boot", 9}};
    config.warn_bootstrap = false;
    return config;
  }
  template <class T>
  static Task<void> store(Task<T> task, std::optional<T>& result) {
    T value = co_await task;
    result.emplace(std::move(value));
  }
  template <class T>
  T run(Task<T> operation) {
    std::optional<T> result;
    Task<void> task = store(std::move(operation), result);
    task.start();
    executor.advance(ms(2000));
    REQUIRE(result.has_value());
    return std::move(*result);
  }
  // Creates partition t-0, on which producer 7 has a transaction open since offset 40.
  void open_transaction() {
    brokers.add_topic("t", 1);
    brokers.on<kafka::DescribeProducersRequest, kafka::DescribeProducersResponse>([](const auto&, int16_t) {
      kafka::DescribeProducersResponse response;
      auto& topic = response.topics.emplace_back();
      topic.name = "t";
      topic.partitions.emplace_back().active_producers.push_back(
          {.producer_id = 7, .producer_epoch = 2, .coordinator_epoch = -1, .current_txn_start_offset = 40});
      return response;
    });
  }
};

TEST_CASE("an abort is planned from the producer state at the start offset") {
  SingleBrokerAdmin f;
  f.open_transaction();
  const auto spec = f.run(plan_abort_transaction(f.admin, {{"t", 0}, 40}));
  REQUIRE(spec.has_value());
  CHECK(spec->producer_id == 7);
  CHECK(spec->producer_epoch == 2);
  CHECK(spec->coordinator_epoch == 0);
  const auto none = f.run(plan_abort_transaction(f.admin, {{"t", 0}, 41}));
  REQUIRE(!none.has_value());
  CHECK(none.error().code == AdminErrc::kIllegalState);
}

TEST_CASE("an open transaction that no coordinator lists is hanging; a loading coordinator is retried") {
  SingleBrokerAdmin f;
  f.open_transaction();
  int attempts = 0;
  f.brokers.on<kafka::ListTransactionsRequest, kafka::ListTransactionsResponse>([&](const auto& request, int16_t) {
    CHECK(request.producer_id_filters == std::vector<int64_t>{7});
    kafka::ListTransactionsResponse response;
    if (++attempts == 1) response.error_code = kafka::ErrorCode::kCoordinatorLoadInProgress;
    return response;
  });
  const auto hanging = f.run(find_hanging_transactions(f.admin, {.partitions = {{"t", 0}}, .idle_minutes_min = 0}));
  REQUIRE(hanging.has_value());
  REQUIRE(hanging->size() == 1);
  CHECK(hanging->front().producer.transaction_start_offset == 40);
  CHECK(attempts == 2);
}

TEST_CASE("a DescribeLogDirs response without directories is an authorization failure") {
  SingleBrokerAdmin f;
  f.brokers.on<kafka::DescribeLogDirsRequest, kafka::DescribeLogDirsResponse>([](const auto& request, int16_t) {
    CHECK(!request.topics.has_value());
    return kafka::DescribeLogDirsResponse{};
  });
  const BrokerLogDirs dirs = f.run(describe_log_dirs(f.admin, {.brokers = {0}}));
  REQUIRE(!dirs.at(0).has_value());
  CHECK(dirs.at(0).error().code == AdminErrc::kAuthorization);
}

}  // namespace
}  // namespace kz::admin
