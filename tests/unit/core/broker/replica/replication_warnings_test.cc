// What the controller logs about replication factors.
#include <doctest/doctest.h>

#include "core/broker/cluster_member.h"

namespace kz::broker {
namespace {

TEST_CASE("the controller warns of replication factors only where they have an effect") {
  const KafkaConfig config = *KafkaConfig::from({{"transaction.state.log.replication.factor", "1"}});
  ControllerContext context;
  for (const BrokerId id : {0, 1}) context.live[id];
  REQUIRE(replication_warnings(config, context).size() == 1);
  CHECK(replication_warnings(config, context)[0].contains("consumer groups wait"));

  SUBCASE("a broker that is down is counted") {
    context.topics["t"].partitions[0].assignment.replicas = {0, 1, 2};
    CHECK(replication_warnings(config, context).empty());
  }
  SUBCASE("the factor no longer matters once the topic exists") {
    context.topics["__consumer_offsets"].partitions[0].assignment.replicas = {0, 1};
    CHECK(replication_warnings(config, context).empty());
  }
  SUBCASE("one replica on several brokers") {
    context.topics["__consumer_offsets"].partitions[0].assignment.replicas = {0};
    REQUIRE(replication_warnings(config, context).size() == 1);
    CHECK(replication_warnings(config, context)[0].starts_with("__consumer_offsets has one replica"));
  }
}

}  // namespace
}  // namespace kz::broker
