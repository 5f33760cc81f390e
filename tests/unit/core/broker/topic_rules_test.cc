// Replica assignment for new topics. Expected values come from Kafka's algorithm with the same start index.
#include "core/broker/admin/topic_rules.h"

#include <doctest/doctest.h>

using namespace kz;
using namespace kz::broker;

namespace {

Assignments assigned(const std::vector<kafka::BrokerRack>& brokers, int32_t partitions, int32_t factor, int32_t start,
                     int32_t first = 0) {
  Rng rng(1);
  const auto out = kafka::assign_replicas(brokers, partitions, factor, rng, start, first);
  REQUIRE(out);
  return *out;
}

}  // namespace

TEST_CASE("replicas are spread over racks, and leaders over all brokers") {
  const std::vector<kafka::BrokerRack> brokers = {{1, "a"}, {2, "a"}, {3, "b"}, {4, "b"}, {5, "a"}};
  CHECK(assigned(brokers, 6, 3, 1) ==
        Assignments{{0, {3, 5, 1}}, {1, {2, 3, 4}}, {2, {4, 2, 5}}, {3, {5, 4, 1}}, {4, {1, 4, 5}}, {5, {3, 2, 4}}});
  CHECK(assigned(brokers, 2, 2, 1, 6) == Assignments{{6, {2, 3}}, {7, {4, 2}}});  // partitions added
}

TEST_CASE("without racks each round of leaders shifts the followers") {
  const std::vector<kafka::BrokerRack> brokers = {{1, {}}, {2, {}}, {3, {}}, {4, {}}, {5, {}}};
  const Assignments expected = {{0, {1, 2}}, {1, {2, 3}}, {2, {3, 4}}, {3, {4, 5}}, {4, {5, 1}}, {5, {1, 3}}};
  CHECK(assigned(brokers, 6, 2, 0) == expected);
  std::vector<kafka::BrokerRack> some = brokers;
  some[0].rack = "a";  // racks are ignored unless every broker has one
  CHECK(assigned(some, 6, 2, 0) == expected);
}

TEST_CASE("auto-created topics use the broker's defaults; internal topics have their own settings") {
  KafkaConfig config;
  config.num_partitions = 7;
  config.default_replication_factor = 2;
  config.offsets_topic_num_partitions = 50;
  config.offsets_topic_replication_factor = 3;
  config.offsets_topic_segment_bytes = 104857600;
  config.transaction_state_log_min_isr = 2;
  const NewTopic orders = auto_topic("orders", config);
  CHECK(orders.partitions == 7);
  CHECK(orders.replication_factor == 2);
  CHECK(orders.configs.empty());
  const NewTopic offsets = auto_topic("__consumer_offsets", config);
  CHECK(offsets.partitions == 50);
  CHECK(offsets.replication_factor == 3);
  CHECK(offsets.configs ==
        ConfigMap{{"cleanup.policy", "compact"}, {"compression.type", "producer"}, {"segment.bytes", "104857600"}});
  CHECK(auto_topic("__transaction_state", config).configs.at("min.insync.replicas") == "2");
  CHECK(std::string(auto_replication_key("__transaction_state")) == "transaction.state.log.replication.factor");
}
