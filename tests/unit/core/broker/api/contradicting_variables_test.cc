// KAFKA_* variables that contradict server.properties.
#include <doctest/doctest.h>

#include "core/config/environment.h"
#include "core/text/properties.h"

namespace kz::config {
namespace {

TEST_CASE("a variable contradicts another value of its setting, under any name") {
  const auto check = [](const std::string& file, const std::string& variable, const ConfigMap& overrides = {}) {
    ServerProperties written;
    written.add("f", *parse_properties(file));
    written.add("--override", overrides);
    const std::vector<std::string> lines = contradicting_variables({&variable, 1}, written, written.values);
    return lines.empty() ? std::string() : lines.front();
  };
  CHECK(check("\nnum.partitions=2", "KAFKA_NUM_PARTITIONS=3") ==
        "KAFKA_NUM_PARTITIONS=3 contradicts num.partitions=2 (f:2)");
  CHECK(check("log.retention.hours=-1", "KAFKA_CFG_LOG_RETENTION_MS=5") ==
        "KAFKA_CFG_LOG_RETENTION_MS=5 contradicts log.retention.hours=-1 (f:1)");
  CHECK(check("", "KAFKA_LOG_RETENTION_MINUTES=5").contains("log.retention.hours=168 (the default"));
  CHECK(check("", "KAFKA_LOG_RETENTION_BYTES=5").contains("log.retention.bytes=-1 (the default"));
  CHECK(check("", "KAFKA_LOG_CLEANUP_POLICY=compact").contains("log.cleanup.policy=delete (the default"));
  CHECK(check("", "KAFKA_OFFSETS_RETENTION_MINUTES=5").contains("offsets.retention.minutes=10080 (the default"));
  CHECK(check("log.dir=/a", "KAFKA_LOG_DIRS=/b").contains("log.dir=/a"));
  CHECK(check("ssl.client.auth=required", "KAFKA_LISTENER_NAME_A_SSL_CLIENT_AUTH=none").contains("=required"));
  CHECK(check("", "KAFKA_LOG_RETENTION_MS=5", {{"log.retention.hours", "1"}}).ends_with("hours=1 (--override)"));
  CHECK(check("ssl.key.password=hush1", "KAFKA_SSL_KEY_PASSWORD=hush2") ==
        "KAFKA_SSL_KEY_PASSWORD contradicts ssl.key.password (f:1); the values are secret");

  CHECK(check("", "KAFKA_BROKER_ID=3").empty());
  CHECK(check("", "KAFKA_LOG_RETENTION_HOURS=168").empty());
  CHECK(check("log.retention.hours=2", "KAFKA_LOG_RETENTION_MINUTES=120").empty());
  CHECK(check("log.retention.hours=-1", "KAFKA_LOG_RETENTION_MS=-1").empty());
  CHECK(check("delete.topic.enable=true ", "KAFKA_DELETE_TOPIC_ENABLE=TRUE").empty());
  CHECK(check("num.partitions=2", "KAFKA_NUM_PARTITIONS=3", {{"num.partitions", "4"}}).empty());
}

}  // namespace
}  // namespace kz::config
