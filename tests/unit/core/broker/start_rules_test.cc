// Settings that a broker derives at startup.
#include <doctest/doctest.h>

#include "core/broker/config_types.h"
#include "core/broker/zk/broker_id.h"
#include "core/config/network_threads.h"

using namespace kz;
using namespace kz::broker;

TEST_CASE("the broker id comes from the log directories, then the config, then ZooKeeper if generation is enabled") {
  KafkaConfig config;
  config.broker_id = 4;
  config.broker_id_generation_enable = true;
  CHECK(known_broker_id(1001, config).value() == 1001);
  CHECK(known_broker_id(0, config).value() == 0);
  CHECK(known_broker_id(-1, config).value() == 4);
  config.broker_id = -1;
  CHECK(known_broker_id(1001, config).value() == 1001);
  CHECK_FALSE(known_broker_id(-1, config).value().has_value());
  config.broker_id_generation_enable = false;
  CHECK(known_broker_id(-1, config).error().text() == "broker.id is -1 and broker.id.generation.enable is false");
}

TEST_CASE("no more network threads than cores, and at least one") {
  CHECK(config::network_threads(3, 8) == 3);
  CHECK(config::network_threads(16, 8) == 8);
  CHECK(config::network_threads(3, 0) == 1);
  CHECK(config::default_network_threads(2) == 3);
  CHECK(config::default_network_threads(16) == 8);
  CHECK(config::fetcher_threads(0) == 1);
  CHECK(config::fetcher_threads(16) == 8);
}
