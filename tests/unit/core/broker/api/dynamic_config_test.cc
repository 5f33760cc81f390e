// Dynamic broker configs: which keys may change, and how an invalid value affects the others.
#include "core/config/dynamic_config.h"

#include "core/broker/config_types.h"
#include "tests/unit/core/broker/api/data_fixture.h"

namespace kz::broker::test {
namespace {

TEST_CASE("an invalid dynamic value is rejected; if already stored, only that key is ignored") {
  for (const auto& [key, value] : ConfigMap{{"max.connections.per.ip.overrides", "10.0.0.5"},
                                            {"max.connections.per.ip", "0"},
                                            {"log.roll.ms", "0"},
                                            {"log.cleaner.threads", "1000"}}) {  // the error names another key
    for (const bool own : {false, true}) {
      BrokerConfigs configs(ConfigMap{{"zookeeper.connect", "z"}});
      ConfigMap stored{{key, value}, {"log.retention.ms", "-1"}};
      CHECK(configs.check_consistency(own, stored).error().text().find(key) != std::string::npos);
      const auto left_out = configs.set_dynamic(own, stored);
      CHECK((left_out.size() == 1 && left_out.contains(key)));
      CHECK(configs.log_config("t").retention_ms == -1);
      stored["message.max.bytes"] = "100";
      CHECK(configs.check_consistency(own, stored));
    }
  }
}

TEST_CASE("a dynamic connection limit of 0 is rejected, and ignored if it is stored") {
  for (const std::string key : {"max.connections", "max.connection.creation.rate"}) {
    for (const bool own : {false, true}) {
      CHECK(BrokerConfigs::validate_dynamic({{"listener.name.a." + key, "0"}}, own));  // closes that listener
      CHECK(BrokerConfigs::validate_dynamic({{key, "1"}}, own));
      CHECK_FALSE(BrokerConfigs::validate_dynamic({{key, "00"}}, own));
      BrokerConfigs configs(ConfigMap{{"zookeeper.connect", "z"}});
      CHECK(configs.set_dynamic(own, {{key, "0"}}).contains(key));
      CHECK_FALSE(configs.value(key));
    }
  }
}

TEST_CASE("a running broker keeps a key's last valid value and reports only the invalid key") {
  BrokerConfigs configs(ConfigMap{{"zookeeper.connect", "z"}});
  ConfigMap stored{{"log.retention.ms", "-1"}, {"log.cleaner.dedupe.buffer.size", "268435456"}};
  configs.set_dynamic(false, stored);
  stored["log.retention.ms"] = "0";
  CHECK(configs.set_dynamic(false, stored).contains("log.retention.ms"));
  CHECK(configs.log_config("t").retention_ms == -1);
  CHECK_FALSE(configs.check_consistency(true, {{"log.retention.ms", "0"}}));
  stored["log.retention.ms"] = "5";
  stored["log.cleaner.threads"] = "1000";
  const auto left_out = configs.set_dynamic(false, stored);
  CHECK((left_out.size() == 1 && left_out.contains("log.cleaner.threads")));
}

TEST_CASE("a cluster-wide default that depends on a per-broker value applies while that value is set") {
  BrokerConfigs configs(ConfigMap{{"zookeeper.connect", "z"}});
  configs.set_dynamic(false, {{"max.connections.per.ip", "0"}});
  CHECK(configs.set_dynamic(true, {{"max.connections.per.ip.overrides", "10.0.0.5:1"}}).empty());
  CHECK(configs.current()->max_connections_per_ip == 0);
  CHECK_FALSE(configs.check_consistency(true, {}));
}

TEST_CASE("a config provider placeholder is rejected as a dynamic password") {
  const ConfigMap stored{{"listener.name.a.ssl.key.password", "${file:/secrets:key}"}};
  CHECK(!BrokerConfigs::validate_dynamic(stored, true));
  BrokerConfigs configs(ConfigMap{{"zookeeper.connect", "z"}});
  CHECK(configs.set_dynamic(true, stored).size() == 1);
  for (const char* none : {"${a}:}", "${a:b", "$a:b}"}) {
    CHECK(BrokerConfigs::validate_dynamic({{stored.begin()->first, none}}, true));
  }
}

TEST_CASE("a key that is stored at a level where it is not dynamic is ignored, as by Apache's broker") {
  BrokerConfigs configs(ConfigMap{{"zookeeper.connect", "z"}, {"ssl.truststore.location", "/static"}});
  const ConfigMap of_all{{"advertised.listeners", "PLAINTEXT://elsewhere:1"},
                         {"listener.name.a.ssl.truststore.location", "/of-all"},
                         {"listener.name.a.max.connections", "5"}};
  CHECK(configs.set_dynamic(false, of_all).size() == 2);
  CHECK(configs.set_dynamic(true, {{"ssl.truststore.location", "/own"}, {"ssl.client.auth", "required"}}).size() == 3);
  CHECK_FALSE(configs.current()->advertised_listeners);
  CHECK(configs.listener_value("a", "ssl.truststore.location") == "/static");
  CHECK(configs.listener_limit("a", "max.connections") == 5);
  // The other TLS keys need no listener prefix.
  CHECK(configs.listener_value("a", "ssl.client.auth") == "required");
  CHECK(BrokerConfigs::validate_dynamic({{"ssl.client.auth", "required"}}, true));
}

TEST_CASE("dynamic updates respect each key's update mode") {
  const auto why = [](const ConfigMap& m, bool per_broker) {
    const auto r = BrokerConfigs::validate_dynamic(m, per_broker);
    return r ? std::string() : r.error().text();
  };
  CHECK(why({{"log.retention.ms", "5"}}, false).empty());
  CHECK(why({{"broker.id", "5"}}, true) == "Cannot update these configs dynamically: Set(broker.id)");
  CHECK(why({{"listeners", "PLAINTEXT://:1"}}, false) ==
        "Cannot update these configs at default cluster level, broker id must be specified: Set(listeners)");
  CHECK(why({{"ssl.keystore.location", "/x"}}, true) ==
        "These security configs can be dynamically updated only per-listener using the listener prefix: "
        "HashSet(ssl.keystore.location)");
  CHECK(why({{"listener.name.internal.ssl.keystore.location", "/x"}}, true).empty());
  CHECK(why({{"log.retention.ms", "x"}}, true) ==
        "Invalid value x for configuration log.retention.ms: Not a number of type LONG");
  CHECK(why({{"leader.replication.throttled.rate", "100"}}, false).empty());
}

}  // namespace
}  // namespace kz::broker::test
