// The config table compared with Kafka's (tests/golden/kafka_config), parse errors, and values derived from several
// keys.
#include <fstream>
#include <sstream>

#include "core/broker/config_types.h"
#include "core/config/dynamic_config.h"
#include "core/config/environment.h"
#include "tests/unit/core/broker/api/data_fixture.h"

namespace kz::broker::test {
using namespace kz::config;

namespace {

std::vector<std::vector<std::string>> golden_rows(const std::string& name) {
  std::ifstream file(std::string(KZ_SOURCE_DIR) + "/tests/golden/kafka_config/" + name);
  REQUIRE(file.good());
  std::vector<std::vector<std::string>> out;
  for (std::string line; std::getline(file, line);) {
    auto& row = out.emplace_back();
    std::istringstream fields(line);
    for (std::string field; std::getline(fields, field, '\t');) row.push_back(field);
    row.resize(5);
  }
  return out;
}
std::string compact(std::string text) {
  std::erase_if(text, [](char c) { return c == ' ' || c == '"'; });
  return text;
}
std::string constraint_text(const ConfigKey& key) {
  const Constraint& c = key.constraint;
  switch (c.kind) {
    case Constraint::Kind::kAtLeast:
      return "atLeast(" + std::to_string(c.low) + ")";
    case Constraint::Kind::kBetween:
      return "between(" + std::to_string(c.low) + "," + std::to_string(c.high) + ")";
    case Constraint::Kind::kOneOf:
      return "in[" + std::string(c.choices) + "]";
    case Constraint::Kind::kVersion:
      return "validMetadataVersion";
    case Constraint::Kind::kThrottledReplicas:
      return "throttledReplicas";
    case Constraint::Kind::kGzipLevel:
      return "[1,...,9]or-1";
    case Constraint::Kind::kNone:
      return "";
  }
  return "?";
}
void check_row(const std::vector<std::string>& row, const ConfigKey* key) {
  INFO(row[0]);
  REQUIRE(key != nullptr);
  CHECK(config_type_name(key->type) == row[1]);
  const std::string given = row[2] == "(empty)" ? "" : row[2];
  if (given == "null") {
    CHECK(key->default_value == nullptr);
  } else {
    REQUIRE(key->default_value != nullptr);
    CHECK(std::string(key->default_value) == given);
    // A default parses, and prints as itself.
    const auto value = parse_config(*key, key->default_value);
    REQUIRE(value.has_value());
    CHECK(config_to_string(*value) == given);
  }
  std::string constraint = compact(row[3]);
  if (constraint == "non-nullstring") constraint = "";
  CHECK(constraint_text(*key) == constraint);
}

TEST_CASE("every broker config matches Kafka's type, default, constraint and update mode") {
  // The consumer group protocol follows Kafka 4.4, and so do its keys.
  const auto is_newer = [](std::string_view name) {
    return name.starts_with("group.consumer.") || name == "group.coordinator.rebalance.protocols";
  };
  size_t known = 0;
  for (const auto& row : golden_rows("broker.tsv")) {
    const ConfigKey* key = find_broker_key(row[0]);
    if (key == nullptr) CHECK_MESSAGE(!idle_key_reason(row[0]).empty(), row[0]);
    if (key == nullptr || is_newer(row[0])) continue;
    ++known;
    check_row(row, key);
    const ConfigDynamic dynamic = row[4] == "read-only"      ? ConfigDynamic::kReadOnly
                                  : row[4] == "per-broker"   ? ConfigDynamic::kPerBroker
                                  : row[4] == "cluster-wide" ? ConfigDynamic::kClusterWide
                                                             : ConfigDynamic::kDynamicOnly;
    CHECK(key->dynamic == dynamic);
  }
  for (const RemovedConfigKey& removed : removed_config_keys()) CHECK(find_broker_key(removed.name) == nullptr);
  const auto own = std::ranges::count_if(broker_config_keys(),
                                         [&](const auto& k) { return k.name.starts_with("kz.") || is_newer(k.name); });
  CHECK(known + static_cast<size_t>(own) == broker_config_keys().size());
}

TEST_CASE("every topic config matches Kafka's definition and synonyms") {
  const auto rows = golden_rows("topic.tsv");
  CHECK(rows.size() == topic_config_keys().size());
  for (const auto& row : rows) {
    const ConfigKey* key = find_topic_key(row[0]);
    check_row(row, key);
    CHECK(key->synonyms == (row[4] == "-" ? "" : row[4]));
  }
}

TEST_CASE("invalid values are rejected with Kafka's error messages") {
  const auto error = [](const char* key, const char* value) {
    const auto parsed = parse_config(*find_broker_key(key), value);
    return parsed ? std::string("ok") : parsed.error().text();
  };
  CHECK(error("num.partitions", "abc") ==
        "Invalid value abc for configuration num.partitions: Not a number of type INT");
  CHECK(error("num.partitions", "2147483648") ==
        "Invalid value 2147483648 for configuration num.partitions: Not a number of type INT");
  CHECK(error("num.partitions", "0") == "Invalid value 0 for configuration num.partitions: Value must be at least 1");
  CHECK(error("num.partitions", "") == "Invalid value  for configuration num.partitions: Not a number of type INT");
  CHECK(error("num.partitions", " +7 ") == "ok");
  CHECK(error("num.partitions", "+-7") != "ok");
  CHECK(error("log.cleaner.min.cleanable.ratio", "1.5") ==
        "Invalid value 1.5 for configuration log.cleaner.min.cleanable.ratio: Value must be no more than 1");
  CHECK(error("log.preallocate", "yes") ==
        "Invalid value yes for configuration log.preallocate: Expected value to be either true or false");
  CHECK(error("log.preallocate", "TRUE") == "ok");
  CHECK(error("compression.type", "brotli") ==
        "Invalid value brotli for configuration compression.type: String must be one of: uncompressed, zstd, lz4, "
        "snappy, gzip, producer");
  CHECK(error("log.cleanup.policy", "compact, delete") == "ok");
  CHECK(error("log.cleanup.policy", "compact,drop") ==
        "Invalid value compact,drop for configuration log.cleanup.policy: String must be one of: compact, delete");
  CHECK(error("inter.broker.protocol.version", "4.0") ==
        "Invalid value 4.0 for configuration inter.broker.protocol.version: Version 4.0 is not a valid version");
  CHECK(error("ssl.key.password", "secret") == "ok");
}

TEST_CASE("protocol versions compare correctly in all their spellings") {
  for (const char* old : {"2.6", "2.7-IV0", "2.7-IV1"}) {
    CHECK_FALSE(KafkaConfig::from({{"inter.broker.protocol.version", old}})->controller_records_isr);
  }
  for (const char* later : {"2.7", "2.7-IV2", "2.7.1", "2.8-IV0", "3.4"}) {
    CHECK(KafkaConfig::from({{"inter.broker.protocol.version", later}})->controller_records_isr);
  }
  CHECK(parse_protocol_version("2.7") == 207);
  CHECK(parse_protocol_version("2.7-IV2") == 207);
  CHECK(parse_protocol_version("2.7.1") == 207);
  CHECK(parse_protocol_version("3.4-IV0") == 304);
  CHECK(parse_protocol_version("3.5-IV2") == 305);
  CHECK(parse_protocol_version("3.7-IV4") == 307);
  CHECK(parse_protocol_version("3.9.1") == 309);
  CHECK(KafkaConfig::from({})->protocol_version == 309);
  // Extra components are ignored, as in MetadataVersion.fromVersionString.
  CHECK(parse_protocol_version("2.8.1.1") == 208);
  CHECK(parse_protocol_version("3.4.0-rc1") == 304);
  CHECK(parse_protocol_version("0.11.0.0") == parse_protocol_version("0.11.0-IV2"));
  CHECK(parse_protocol_version("0.10.2.1") == parse_protocol_version("0.10.2"));
  CHECK(parse_protocol_version("0.11.0") > 0);
  CHECK(parse_protocol_version("0.11.0") < parse_protocol_version("1.0"));
  for (const char* bad : {"", "3", "3.10", "3.8-IV1", "4.0", "0.7.0", "2.x", "2.7-", "2.7-IVx", "2.7-IV3", "2.8-IV10",
                          "2.9", "-2.7", "2..7", "0.11", "0.12.0"}) {
    CAPTURE(bad);
    CHECK(parse_protocol_version(bad) == 0);
  }
}

TEST_CASE("doubles print as Java prints them") {
  CHECK(config_to_string(0.5) == "0.5");
  CHECK(config_to_string(1.0) == "1.0");
  CHECK(config_to_string(1.7976931348623157e308) == "1.7976931348623157E308");
  CHECK(config_to_string(1e7) == "1.0E7");
  CHECK(config_to_string(0.0001) == "1.0E-4");
  CHECK(config_to_string(123456.75) == "123456.75");
}

ServerProperties file(const std::string& text) {
  ServerProperties out;
  const auto parsed = parse_properties("zookeeper.connect=localhost:2181\n" + text);
  REQUIRE(parsed.has_value());
  out.add("server.properties", *parsed);
  return out;
}

TEST_CASE("a config error names the file, line, key, value and allowed values") {
  const auto loaded = load_config(file("broker.id=1\nnum.partitions=many\n"));
  REQUIRE_FALSE(loaded.has_value());
  CHECK(
      loaded.error().to_string() ==
      "server.properties:3: num.partitions=many: Invalid value many for configuration num.partitions: Not a number of "
      "type INT (allowed: a 32-bit integer, at least 1)");
  const auto secret = load_config(file("ssl.key.password=hunter2\nbroker.id=x\n"));
  REQUIRE_FALSE(secret.has_value());
  CHECK(secret.error().to_string().find("hunter2") == std::string::npos);
}

TEST_CASE("inconsistent configs are rejected") {
  const auto problem = [](const std::string& text) {
    const auto loaded = load_config(file(text));
    return loaded ? std::string() : loaded.error().to_string();
  };
  CHECK(problem("broker.id=1001\n") ==
        "server.properties:2: broker.id=1001: broker.id must be greater than or equal to -1 and not greater than "
        "reserved.broker.max.id");
  CHECK(problem("broker.id=1\nnode.id=2\n").find("You must set `node.id` to the same value") != std::string::npos);
  CHECK(problem("log.retention.ms=0\n").find("log.retention.ms must be unlimited (-1)") != std::string::npos);
  CHECK(problem("listeners=PLAINTEXT//x\n").find("Unable to parse PLAINTEXT//x to a broker endpoint") !=
        std::string::npos);
  CHECK(problem("listeners=PLAINTEXT://:9092,INTERNAL://:9093\n")
            .find("No security protocol defined for listener INTERNAL") != std::string::npos);
  CHECK(problem("listeners=PLAINTEXT://:9092,PLAINTEXT://:9093\n").find("must have a different name") !=
        std::string::npos);
  CHECK(problem("listeners=PLAINTEXT://0.0.0.0:9092\n").find("nonroutable meta-address") != std::string::npos);
  CHECK(problem("listeners=PLAINTEXT://0.0.0.0:9092\nadvertised.listeners=PLAINTEXT://h:1\n").empty());
  CHECK(
      problem("advertised.listeners=OTHER://h:1\nlistener.security.protocol.map=OTHER:PLAINTEXT,PLAINTEXT:PLAINTEXT\n")
          .find("must be equal to or a subset") != std::string::npos);
  // An unsupported authorizer must not silently leave the broker unprotected.
  CHECK(problem("authorizer.class.name=kafka.security.authorizer.AclAuthorizer\nsuper.users=User:a\n").empty());
  CHECK(problem("authorizer.class.name=com.example.Open\n") ==
        "server.properties:2: authorizer.class.name=com.example.Open: Java classes cannot be loaded by kz, and without "
        "an authorizer all requests are allowed; kafka.security.authorizer.AclAuthorizer is built in");
  CHECK(problem("authorizer.zookeeper.url=z:1\n").find("the broker's own ZooKeeper") != std::string::npos);
  CHECK(problem("create.topic.policy.class.name=com.example.Names\n").find("cannot be loaded by kz") !=
        std::string::npos);
  CHECK(problem("alter.config.policy.class.name=com.example.Names\n").find("cannot be loaded by kz") !=
        std::string::npos);
  CHECK(problem("authorizer.class.name=\ncreate.topic.policy.class.name=\n").empty());
  // Per-listener security settings are validated too.
  CHECK(
      problem("listener.name.plaintext.ssl.client.auth=REQUIRED\n").find("must be one of: required, requested, none") !=
      std::string::npos);
  CHECK(problem("listener.name.plaintext.plain.connections.max.reauth.ms=an hour\n").find("Not a number") !=
        std::string::npos);
  CHECK(problem("listener.name.plaintext.ssl.client.auth=required \n").empty());
  CHECK(problem("process.roles=broker\n").find("only kafka-server-start accepts KRaft") != std::string::npos);
  const std::string two =
      "listeners=PLAINTEXT://:1,OWN://:2\nlistener.security.protocol.map=PLAINTEXT:PLAINTEXT,OWN:SSL\n";
  CHECK(problem(two + "control.plane.listener.name=own\n").empty());
  CHECK(problem(two + "control.plane.listener.name=PLAINTEXT\n").find("should have a different value") !=
        std::string::npos);
  CHECK(problem(two + "control.plane.listener.name=NOPE\n").find("must be a listener name defined in") !=
        std::string::npos);
  CHECK(problem("inter.broker.listener.name=NOPE\n").find("must be a listener name defined in advertised.listeners") !=
        std::string::npos);
  ServerProperties none;
  none.add("server.properties", std::vector<Property>{{"broker.id", "1", 1}});
  const auto missing = load_config(none);
  REQUIRE_FALSE(missing.has_value());
  CHECK(missing.error().to_string() ==
        "server.properties: Missing required configuration `zookeeper.connect` which has no default value.");
}

TEST_CASE("version strings from old releases are accepted") {
  const auto loaded = load_config(file("log.message.format.version=0.11.0.0\ninter.broker.protocol.version=2.8.1.1\n"));
  REQUIRE(loaded.has_value());
  CHECK(loaded->config.protocol_version == 208);
  CHECK(validate_topic_config({{"message.format.version", "0.10.2.1"}}).has_value());
}

TEST_CASE("host.name, port and their advertised forms apply as in Kafka 2.7") {
  struct Case {
    const char *text, *bound, *advertised;
  };
  constexpr Case kCases[] = {
      {"host.name=a\nport=1 ", "a:1", "a:1"},
      {"port=1\ninter.broker.protocol.version=2.8", ":1", ":1"},
      {"host.name=::1", "::1:9092", "::1:9092"},
      {"host.name=a\nadvertised.port=2", "a:9092", "a:2"},
      {"port=1\nadvertised.host.name=b", ":1", "b:1"},
      {"listeners=PLAINTEXT://c:3\nhost.name=a\nport=1", "c:3", "c:3"},
      {"listeners=PLAINTEXT://c:3\nadvertised.host.name=b", "c:3", "b:9092"},
      {"advertised.listeners=PLAINTEXT://d:4\nadvertised.host.name=b\nport=1", ":1", "d:4"},
      {"port=1\nadvertised.host.name=b\ninter.broker.protocol.version=3.0", ":9092", ":9092"},
      {"host.name=a\nport=1\nadvertised.host.name=b\ninter.broker.protocol.version=3.9", "a:1", "b:1"},
      {"host.name=0.0.0.0\nlisteners=PLAINTEXT://:3", ":3", ":3"},
      // Kafka 2.7 rejects this file, and later releases accept it.
      {"listeners=SSL://c:3\ninter.broker.listener.name=SSL\nadvertised.host.name=b", "c:3", "c:3"},
  };
  const auto address = [](const auto& endpoints) {
    return endpoints.at(0).host + ":" + std::to_string(endpoints.at(0).port);
  };
  for (const Case& c : kCases) {
    CAPTURE(std::string(c.text));
    const auto loaded = load_config(file(c.text));
    REQUIRE(loaded.has_value());
    CHECK(address(loaded->config.bind_endpoints) == c.bound);
    CHECK(address(loaded->config.advertised) == c.advertised);
  }
  CHECK(load_config(file("listeners=PLAINTEXT://:9092\nadvertised.host.name=b"))->mistakes.empty());
  CHECK(load_config(file("listeners=PLAINTEXT://:9093\nadvertised.host.name=b"))->mistakes.at(0).contains("port 9092"));
  CHECK(load_config(file("port=x")).error().message.ends_with("(this value comes from port)"));
}

TEST_CASE("a listener on all interfaces contradicts host.name") {
  for (const std::string host : {"", "0.0.0.0", "[::]"}) {
    CAPTURE(host);
    const auto loaded =
        load_config(file("host.name=a\nadvertised.listeners=PLAINTEXT://a:1\n"
                         "listeners=PLAINTEXT://a:1,SSL://" +
                         host + ":2"));
    REQUIRE(!loaded.has_value());
    CHECK(loaded.error().key == "host.name");
    CHECK(loaded.error().message.contains("binds port 2 on all interfaces"));
  }
}

TEST_CASE("unknown, removed and unimplemented keys cause warnings, not errors") {
  const auto loaded =
      load_config(file("hostname=x\nhost.name=y\nsasl.kerberos.kinit.cmd=k\nsecurity.providers=x\n"
                       "inter.broker.protocol.version=3.0\nlisteners=PLAINTEXT://z:1\n"));
  REQUIRE(loaded.has_value());
  REQUIRE(loaded->warnings.size() == 4);
  CHECK(loaded->warnings[0].find("host.name (server.properties:3) was removed in Kafka 3.0") != std::string::npos);
  CHECK(loaded->warnings[0].find("use listeners") != std::string::npos);
  CHECK(loaded->warnings[1] == "hostname (server.properties:2) is not a known key and is ignored");
  CHECK(loaded->warnings[2] ==
        "No effect, kz gets a new Kerberos ticket when a login needs one: sasl.kerberos.kinit.cmd");
  CHECK(loaded->warnings[3] == "No effect, there is no JVM, so no Java classes and no JMX: security.providers");
}

TEST_CASE("keys of features that kz lacks are logged as having no effect, and tiered storage is rejected") {
  const auto loaded = load_config(file("remote.log.reader.threads=2\nremote.log.storage.system.enable=false\n"));
  REQUIRE(loaded.has_value());
  CHECK(loaded->warnings ==
        std::vector<std::string>{"No effect, there is no tiered storage: remote.log.reader.threads"});
  CHECK(loaded->mistakes.empty());
  const auto tiered = load_config(file("remote.log.storage.system.enable=true\n"));
  REQUIRE_FALSE(tiered.has_value());
  CHECK(tiered.error().to_string().starts_with(
      "server.properties:2: remote.log.storage.system.enable=true: kz has no tiered storage"));
  for (const char* key : {"remote.storage.enable", "remote.log.copy.disable", "remote.log.delete.on.disable"}) {
    CHECK(validate_topic_config({{key, "false"}}).has_value());
    CHECK_FALSE(validate_topic_config({{key, "true"}}).has_value());
  }
}

TEST_CASE("the defaults of the topic keys, of their broker synonyms and of LogConfig agree") {
  KafkaConfig defaults = *KafkaConfig::from({});
  defaults.cap_min_insync_replicas = false;  // not a topic key
  CHECK((effective_log_config(defaults, {}) == LogConfig{}));
  for (const ConfigKey& key : topic_config_keys()) {
    INFO(key.name);
    CHECK(topic_default_from_broker(defaults, key.name) == key.default_value);
  }
}

TEST_CASE("every implemented topic key reaches LogConfig, both from the topic and from its broker synonym") {
  const auto other_value = [](const ConfigKey& key) -> std::string {
    if (key.name == "cleanup.policy") return "compact";
    if (key.name == "compression.type") return "gzip";
    if (key.name == "message.timestamp.type") return "LogAppendTime";
    if (key.name.ends_with(".level")) return "5";
    if (key.type == ConfigType::kBoolean) return std::string_view(key.default_value) == "true" ? "false" : "true";
    if (key.type == ConfigType::kDouble) return "0.25";
    return key.type == ConfigType::kList ? "*" : "2000000";
  };
  const KafkaConfig defaults = *KafkaConfig::from({});

  for (const ConfigKey& key : topic_config_keys()) {
    if (!key.implemented) continue;
    INFO(key.name);
    ConfigMap unchanged;
    // A compression level has an effect only with its codec.
    for (const std::string codec : {"gzip", "lz4", "zstd"}) {
      if (key.name == "compression." + codec + ".level") unchanged["compression.type"] = codec;
    }
    ConfigMap changed = unchanged;
    changed[std::string(key.name)] = other_value(key);
    const LogConfig overridden = effective_log_config(defaults, changed);
    CHECK((overridden != effective_log_config(defaults, unchanged)));

    if (key.synonyms.empty()) continue;
    const std::string synonym(key.synonyms.substr(0, key.synonyms.find(',')));
    const auto with_synonym = KafkaConfig::from({{synonym, other_value(key)}});
    REQUIRE(with_synonym.has_value());
    CHECK((effective_log_config(*with_synonym, unchanged) == overridden));
  }
}

TEST_CASE("a topic inherits timestamp bounds and the level of its codec from the broker") {
  const KafkaConfig defaults = *KafkaConfig::from({{"log.message.timestamp.after.max.ms", "5"},
                                                   {"log.message.timestamp.difference.max.ms", "70"},
                                                   {"compression.zstd.level", "11"}});
  const LogConfig inherited = effective_log_config(defaults, {});
  CHECK(inherited.message_timestamp_after_max_ms == 5);
  CHECK(inherited.message_timestamp_before_max_ms == 70);
  CHECK(effective_log_config(defaults, {{"message.timestamp.after.max.ms", "9"}}).message_timestamp_after_max_ms == 9);
  const auto level = [&](const ConfigMap& topic) { return effective_log_config(defaults, topic).compression_level; };
  CHECK_FALSE(level({}).has_value());
  CHECK_FALSE(level({{"compression.type", "snappy"}}).has_value());
  CHECK(level({{"compression.type", "zstd"}}).value_or(0) == 11);
  CHECK(level({{"compression.type", "gzip"}, {"compression.gzip.level", "2"}}).value_or(0) == 2);
}

TEST_CASE("TLS settings that only the authorizer's ZooKeeper connection has are rejected") {
  const auto problem = [](const std::string& text) {
    const auto loaded = load_config(file(text));
    return loaded ? std::string() : loaded.error().to_string();
  };
  const std::string tls = "authorizer.zookeeper.ssl.client.enable=true\n";
  const std::string authorizer = "authorizer.class.name=kafka.security.authorizer.AclAuthorizer\n";
  CHECK(problem(authorizer + tls).contains("set zookeeper.ssl.client.enable instead"));
  CHECK(problem(authorizer + tls + "zookeeper.ssl.client.enable=true\n").empty());
  CHECK(problem(tls).empty());
  CHECK(problem(authorizer + "authorizer.zookeeper.ssl.client.enable=false\n").empty());
}

TEST_CASE("every unimplemented key has a specific explanation") {
  for (const ConfigKey& key : broker_config_keys()) {
    INFO(key.name);
    CHECK(no_effect_reason(key).empty() == key.implemented);
  }
  for (const ConfigKey& key : topic_config_keys()) {
    INFO(key.name);
    CHECK(no_effect_reason(key).empty() == key.implemented);
  }
  CHECK(no_effect_reason(*find_broker_key("client.quota.callback.class")).contains("enforces only"));
  CHECK_FALSE(no_effect_reason(*find_broker_key("metrics.num.samples")).contains("JVM"));
}

TEST_CASE("per-address and per-listener connection limits, and dynamic thread count validation") {
  const auto loaded =
      load_config(file("max.connections.per.ip=0\nmax.connections.per.ip.overrides=127.0.0.1:5, ::1:6\n"
                       "listener.name.plaintext.max.connections=7\n"));
  REQUIRE(loaded.has_value());
  CHECK(loaded->config.connection_overrides == std::map<std::string, int32_t>{{"127.0.0.1", 5}, {"::1", 6}});
  CHECK(loaded->warnings.empty());
  CHECK(load_config(file("max.connections.per.ip.overrides=127.0.0.1\n")).error().to_string().find("host:count") !=
        std::string::npos);

  BrokerConfigs configs(
      {{"broker.id", "1"}, {"zookeeper.connect", "z"}, {"listener.name.plaintext.max.connections", "7"}});
  CHECK(configs.listener_limit("PLAINTEXT", "max.connections") == 7);
  CHECK(configs.listener_limit("PLAINTEXT", "max.connection.creation.rate") == std::nullopt);
  configs.set_dynamic(true, {{"listener.name.plaintext.max.connections", "8"}, {"max.connections", "9"}});
  CHECK(configs.listener_limit("PLAINTEXT", "max.connections") == 8);
  CHECK(configs.current()->max_connections == 9);

  CHECK(configs.check_thread_counts({{"num.network.threads", "6"}}).has_value());
  CHECK(configs.check_thread_counts({{"num.network.threads", "7"}}).error().text() ==
        "Dynamic thread count update validation failed for num.network.threads=7, value should not be greater than "
        "double the current value 3");
  CHECK(!configs.check_thread_counts({{"num.replica.fetchers", "0"}}));
  CHECK(configs.check_thread_counts({{"num.io.threads", "3"}}).error().text() ==
        "Dynamic thread count update validation failed for num.io.threads=3, value should be at least half the current "
        "value 8");
  CHECK(configs.check_thread_counts({{"log.cleaner.threads", "2"}}).has_value());
  CHECK(configs.check_thread_counts({{"log.cleaner.threads", "3"}}).error().text() ==
        "Log cleaner threads cannot be increased to more than double the current value 1");
}

TEST_CASE("dynamic listener changes are validated") {
  BrokerConfigs configs({{"broker.id", "1"},
                         {"listeners", "PLAINTEXT://:9092"},
                         {"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,EXTRA:PLAINTEXT,SECURE:SSL"}});
  CHECK(configs.check_listeners({{"listeners", "PLAINTEXT://:9092,EXTRA://:9093"}}).has_value());
  CHECK(configs.check_listeners({{"listeners", "PLAINTEXT://:9092,SECURE://:9093"}}).has_value());
  CHECK(configs.check_listeners({{"listeners", "PLAINTEXT://:9092,OTHER://:9093"}}).error().text() ==
        "Error creating broker listeners from 'PLAINTEXT://:9092,OTHER://:9093': No security protocol defined for "
        "listener OTHER");
  CHECK_FALSE(configs.check_listeners({{"listeners", "EXTRA://:9093"}}).has_value());  // no inter-broker listener
  CHECK_FALSE(configs.check_listeners({{"advertised.listeners", "EXTRA://h:9093"}}).has_value());
  configs.set_dynamic(true, {{"listeners", "PLAINTEXT://:9092,EXTRA://:9093"}});
  CHECK(configs.current()->bind_endpoints.size() == 2);
  CHECK(configs
            .check_listeners({{"listeners", "PLAINTEXT://:9092,EXTRA://:9093"},
                              {"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,EXTRA:SASL_PLAINTEXT"}})
            .error()
            .text() == "Security protocol cannot be updated for existing listener ListenerName(EXTRA)");
  CHECK(configs.check_listeners({}).has_value());
}

TEST_CASE("listeners, directories and times derive as Kafka derives them") {
  const auto loaded = load_config(
      file("listeners=PLAINTEXT://10.0.0.1:9092,internal://[::1]:0\n"
           "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,INTERNAL:PLAINTEXT\n"
           "advertised.listeners=PLAINTEXT://h:9092\nlog.dirs=/a, /b\nlog.retention.hours=1\nlog.retention.minutes=5\n"
           "log.roll.hours=2\n"));
  REQUIRE(loaded.has_value());
  const KafkaConfig& c = loaded->config;
  REQUIRE(c.bind_endpoints.size() == 2);
  CHECK(c.bind_endpoints[1].listener == "INTERNAL");
  CHECK(c.bind_endpoints[1].host == "::1");
  CHECK(c.bind_endpoints[1].port == 0);
  CHECK(c.advertised.size() == 1);
  CHECK(c.inter_broker_listener == "PLAINTEXT");
  CHECK(c.data_dirs == std::vector<std::string>{"/a", "/b"});
  CHECK(c.retention_ms == 5 * 60 * 1000);  // minutes override hours
  CHECK(c.roll_ms == 2 * 3600 * 1000);
  CHECK(load_config(file("log.retention.hours=-1\n"))->config.retention_ms == -1);
  CHECK(load_config(file("node.id=4\n"))->config.broker_id == 4);
}

TEST_CASE("KAFKA_* environment variables map to config keys, except those of the start scripts") {
  const std::vector<std::string> environment = {
      "PATH=/bin",
      "KAFKA_LISTENERS=PLAINTEXT://:9092",
      "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://139.196.169.148:7091",
      "KAFKA_BROKER_ID=1",
      "KAFKA_ZOOKEEPER_CONNECT=li-zookeeper:2181",
      "KAFKA_ZOOKEEPER_CLIENTCNXNSOCKET=x",
      "KAFKA_MAP_USERNAME=admin",
      "KAFKA_HEAP_OPTS=-Xmx1g",
      "KAFKA_OPTS=-Dx=y",
  };
  const ConfigMap found = config_from_environment(environment);
  CHECK(found == ConfigMap{{"advertised.listeners", "PLAINTEXT://139.196.169.148:7091"},
                           {"broker.id", "1"},
                           {"listeners", "PLAINTEXT://:9092"},
                           {"zookeeper.clientCnxnSocket", "x"},
                           {"zookeeper.connect", "li-zookeeper:2181"}});
}

TEST_CASE("environment variables set plugin and listener keys; unknown ones are reported") {
  const std::vector<std::string> environment{"KAFKA_CFG_SUPER_USERS=User:a",
                                             "KAFKA_SUPER_USERS=User:b",
                                             "KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND=false",
                                             "KAFKA_CONFIG_PROVIDERS=file",
                                             "KAFKA_LISTENER_NAME_SASL__SSL_SCRAM___SHA___256_SASL_JAAS_CONFIG=x",
                                             "KAFKA_LOG_DIR=/logs",
                                             "KAFKA_TYPO=1",
                                             "KAFKA_OPTS=-Dx"};
  CHECK(config_from_environment(environment) ==
        ConfigMap{{"allow.everyone.if.no.acl.found", "false"},
                  {"config.providers", "file"},
                  {"listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config", "x"},
                  {"super.users", "User:a"}});
  CHECK(ignored_variables(environment).value() == std::vector<std::string>{"KAFKA_LOG_DIR", "KAFKA_TYPO"});
  for (const std::string variable :
       {"KAFKA_LISTENER_NAME_MY_TLS_PLAIN_SASL_JAAS_CONFIG=x", "KAFKA_TLS_CLIENT_AUTH=required",
        "KAFKA_SSL_TRUSTSTORE_FILENAME=t.jks", "KAFKA_ZOOKEEPER_PROTOCOL=SASL"}) {
    CHECK_MESSAGE(!ignored_variables({&variable, 1}), variable);
  }
  const std::vector<std::string> leftovers{
      "KAFKA_LISTENER_NAME_INSIDE=INSIDE", "KAFKA_LISTENER_NAME_A_SSL_KEY_CREDENTIALS=c",
      "KAFKA_LISTENER_NAME_A_SSL_TRUSTSTORE_FILENAME=t", "KAFKA_LISTENER_NAME_A_SSL_TRUSTSTORE_LOCATION=/t"};
  CHECK(ignored_variables(leftovers).value().size() == 3);
}

TEST_CASE("topic overrides: names, types, ranges, relations") {
  CHECK(validate_topic_config({{"retention.ms", "-1"}, {"cleanup.policy", "compact,delete"}}).has_value());
  CHECK(validate_topic_config({{"foo", "1"}}).error().message == "Unknown topic config name: foo");
  CHECK(validate_topic_config({{"retention.ms", "x"}}).error().message ==
        "Invalid value x for configuration retention.ms: Not a number of type LONG");
  CHECK(validate_topic_config({{"segment.bytes", "13"}}).error().message ==
        "Invalid value 13 for configuration segment.bytes: Value must be at least 14");
  CHECK(validate_topic_config({{"min.compaction.lag.ms", "10"}, {"max.compaction.lag.ms", "5"}}).error().message ==
        "conflict topic config setting min.compaction.lag.ms (10) > max.compaction.lag.ms (5)");
  using Kind = ConfigProblem::Kind;
  CHECK(validate_topic_config({{"foo", "1"}}).error().kind == Kind::kUnknownKey);
  CHECK(validate_topic_config({{"retention.ms", "x"}}).error().kind == Kind::kInvalidValue);
  CHECK(validate_topic_config({{"min.compaction.lag.ms", "10"}, {"max.compaction.lag.ms", "5"}}).error().kind ==
        Kind::kConflict);
  CHECK(validate_topic_config({{"leader.replication.throttled.replicas", "0:1,1:2"}}).has_value());
  CHECK_FALSE(validate_topic_config({{"leader.replication.throttled.replicas", "0-1"}}).has_value());
}

TEST_CASE("topic overrides take precedence over dynamic and static broker configs") {
  BrokerConfigs configs({{"zookeeper.connect", "z"}, {"log.segment.bytes", "2000"}, {"log.retention.hours", "2"}});
  configs.set_topic("t", {{"segment.bytes", "3000"}, {"cleanup.policy", "compact"}, {"min.insync.replicas", "2"}});
  const LogConfig own = configs.log_config("t");
  CHECK(own.segment_bytes == 3000);
  CHECK(own.compact);
  CHECK_FALSE(own.del);
  CHECK(own.min_insync_replicas == 2);
  CHECK(own.retention_ms == 7200000);
  const LogConfig other = configs.log_config("other");
  CHECK(other.segment_bytes == 2000);
  CHECK(other.del);
  const auto left_out =
      configs.set_dynamic(false, {{"log.segment.bytes", "5000"}, {"broker.id", "9"}, {"log.segment.bytes.x", "1"}});
  CHECK((left_out.size() == 2 && left_out.contains("broker.id") && left_out.contains("log.segment.bytes.x")));
  CHECK(configs.log_config("other").segment_bytes == 5000);
  CHECK(configs.set_dynamic(true, {{"log.segment.bytes", "6000"}}) == left_out);
  CHECK(configs.log_config("other").segment_bytes == 6000);
  CHECK(configs.set_dynamic(true, {}) == left_out);
  CHECK(configs.log_config("other").segment_bytes == 5000);
  configs.set_topic("t", {});
  CHECK(configs.log_config("t").segment_bytes == 5000);
}

}  // namespace
}  // namespace kz::broker::test
