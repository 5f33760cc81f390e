// DescribeConfigs values and sources, compared with a recording of an Apache Kafka 3.9.1 broker.
#include <filesystem>
#include <fstream>
#include <regex>
#include <set>

#include "core/broker/admin/logger_levels.h"
#include "core/broker/config_types.h"
#include "core/config/dynamic_config.h"
#include "core/kafka/message/describe_configs.h"
#include "core/text/join.h"
#include "tests/unit/core/broker/api/data_fixture.h"

namespace kz::broker::test {
namespace {

using kafka::DescribeConfigsRequest;
using kafka::DescribeConfigsResponse;

const auto* entry(const DescribeConfigsResponse& response, std::string_view name) {
  const auto& configs = response.results.at(0).configs;
  const auto it = std::ranges::find(configs, name, &DescribeConfigsResponse::DescribeConfigsResourceResult::name);
  return it == configs.end() ? nullptr : &*it;
}
DescribeConfigsRequest describe(int8_t type, const std::string& name) {
  DescribeConfigsRequest request;
  DescribeConfigsRequest::DescribeConfigsResource resource;
  resource.resource_type = type;
  resource.resource_name = name;
  resource.configuration_keys.reset();
  request.resources.push_back(resource);
  request.include_synonyms = true;
  return request;
}

std::string or_null(const std::optional<std::string>& value) { return value.value_or("<null>"); }

// One entry as tests/tools/record_describe_configs.py writes it.
std::string recorded(const DescribeConfigsResponse::DescribeConfigsResourceResult& c) {
  const auto text = [](const std::optional<std::string>& v) { return v ? *v : std::string("\\N"); };
  std::string synonyms;
  for (const auto& s : c.synonyms) {
    append_separated(synonyms, " ", s.name + "=" + text(s.value) + "@" + std::to_string(s.source));
  }
  return c.name + "\t" + text(c.value) + "\t" + (c.read_only ? "1" : "0") + "\t" + std::to_string(c.config_source) +
         "\t" + (c.is_sensitive ? "1" : "0") + "\t" + synonyms;
}
std::vector<std::string> lines(const std::string& name) {
  std::ifstream in(std::string(KZ_SOURCE_DIR) + "/tests/golden/kafka_config/" + name);
  REQUIRE(in.good());
  std::vector<std::string> out;
  for (std::string line; std::getline(in, line);) out.push_back(line);
  return out;
}

TEST_CASE("topic and broker are described as a real 3.9.1 broker with the same settings describes them") {
  BrokerConfigs configs(ConfigMap{{"broker.id", "0"},
                                  {"listeners", "PLAINTEXT://127.0.0.1:9092"},
                                  {"zookeeper.connect", "z"},
                                  {"log.dirs", "/data"},
                                  {"log.segment.bytes", "1073741824"},
                                  {"log.retention.hours", "100"},
                                  {"num.network.threads", "3"},
                                  {"offsets.topic.replication.factor", "1"},
                                  {"ssl.key.password", "secret"}});
  FakeStore store;
  DataFixture f;
  Broker real(configs, store, 0, "c");
  KafkaApis apis({.broker = real});
  real.set_topic_overrides(
      "described", {{"retention.ms", "100000"}, {"max.message.bytes", "64000"}, {"cleanup.policy", "compact,delete"}});
  MetadataUpdate update;
  update.topics.push_back({"described", {1, 1}, {{0, PartitionInfo{0, 0, 0, 0, {0}, {0}, {}}}}});
  real.apply_metadata(update);
  const auto described_lines = [&](int8_t type, const std::string& name) {
    auto outcome = std::make_shared<RequestOutcome>();
    IncomingRequest request;
    request.frame = kafka::encode_request<DescribeConfigsRequest>(4, 42, "c", describe(type, name));
    request.reactor = &f.reactor;
    request.reply = std::make_shared<TestReply>(outcome);
    apis.on_open({})->on_request(std::move(request));
    std::vector<std::string> out;
    const auto response = DataFixture::decode<DescribeConfigsResponse>(*outcome, 4);
    for (const auto& c : response.results.at(0).configs) {
      if (c.name == "listeners" || c.name == "zookeeper.connect" || c.name == "log.dirs") continue;
      out.push_back(recorded(c));
    }
    return out;
  };
  CHECK(described_lines(2, "described") == lines("describe_topic.tsv"));  // the order too
  auto expected = lines("describe_broker.tsv");
  auto got = described_lines(4, "0");
  // kz omits the keys of features that it lacks. Those of the consumer group protocol follow Kafka 4.4.
  const auto of_consumer_protocol = [](const std::string& line) {
    return line.starts_with("group.consumer.") || line.starts_with("group.coordinator.rebalance.protocols");
  };
  std::erase_if(expected, [&](const std::string& line) {
    return of_consumer_protocol(line) || !config::idle_key_reason(line.substr(0, line.find('\t'))).empty();
  });
  std::erase_if(got, of_consumer_protocol);
  std::ranges::sort(expected);
  std::ranges::sort(got);
  REQUIRE(got.size() == expected.size());
  for (size_t i = 0; i < got.size(); ++i) CHECK(got[i] == expected[i]);
}

TEST_CASE("describing a topic: own, static and default values, as kafka-topics --describe filters them") {
  DataFixture f(ConfigMap{{"log.segment.bytes", "1073741824"}, {"log.retention.hours", "100"}});
  f.make_topic("t", 1);
  f.broker->set_topic_overrides("t", {{"max.message.bytes", "64000"}});
  const auto response = f.call<DescribeConfigsResponse>(describe(2, "t"), 4);
  CHECK(response.results[0].configs.size() == config::topic_config_keys().size());
  // --describe prints what is not a default: the override, and the file's value although it equals Kafka's default.
  std::vector<std::string> shown;
  for (const auto& c : response.results[0].configs) {
    if (c.config_source != 5) shown.push_back(c.name + "=" + c.value.value_or("null"));
  }
  CHECK(shown == std::vector<std::string>{"segment.bytes=1073741824", "max.message.bytes=64000"});
  const auto* own = entry(response, "max.message.bytes");
  REQUIRE(own->synonyms.size() == 2);
  CHECK(own->synonyms[0].source == 1);
  CHECK(own->synonyms[1].name == "message.max.bytes");
  CHECK(own->synonyms[1].source == 5);
  CHECK(own->config_type == 3);
  CHECK_FALSE(own->read_only);
  // Only log.retention.hours is set. Kafka omits it from the synonyms and reports the value as a default.
  const auto* retention = entry(response, "retention.ms");
  CHECK(retention->value == "360000000");
  CHECK(retention->config_source == 5);
  CHECK(retention->synonyms.empty());
  CHECK_FALSE(retention->documentation.has_value());
  DescribeConfigsRequest documented = describe(2, "t");
  documented.include_documentation = true;
  CHECK(entry(f.call<DescribeConfigsResponse>(documented, 3), "retention.ms")->documentation.has_value());
  CHECK(or_null(response.results[0].error_message) == "");
  // Version 0 has is_default, which no 3.4 broker ever sets.
  const auto v0 = f.call<DescribeConfigsResponse>(describe(2, "t"), 0);
  CHECK_FALSE(entry(v0, "retention.ms")->is_default);
  CHECK_FALSE(entry(v0, "max.message.bytes")->is_default);
}

TEST_CASE("a broker's loggers and their levels") {
  DataFixture f;
  const auto response = f.call<DescribeConfigsResponse>(describe(8, "7"), 4);
  REQUIRE(entry(response, "root") != nullptr);
  const auto* own = entry(response, "kafka.server.KafkaApis");
  REQUIRE(own != nullptr);
  CHECK(or_null(own->value) == or_null(entry(response, "root")->value));
  CHECK(own->config_source == 6);
  CHECK_FALSE(own->read_only);
}

TEST_CASE("a broker lists every logger of its sources") {
  std::set<std::string> found;
  const std::regex made(R"re((Logger|log_|logger)[ a-z_]*[({]"((kafka|state)\.[^"]+)")re");
  for (const char* layer : {"core/broker", "core/config", "storage", "net", "cmd/server"}) {
    const auto root = std::filesystem::path(KZ_SOURCE_DIR) / layer;
    for (const auto& file : std::filesystem::recursive_directory_iterator(root)) {
      if (file.path().extension() != ".cc" && file.path().extension() != ".h") continue;
      std::ifstream in(file.path());
      const std::string text(std::istreambuf_iterator<char>(in), {});
      for (std::sregex_iterator it(text.begin(), text.end(), made), end; it != end; ++it) found.insert((*it)[2]);
    }
  }
  CHECK(found.contains("kafka.server.KafkaApis"));
  for (const std::string& logger : found) {
    CAPTURE(logger);
    CHECK(std::ranges::find(broker_loggers(), logger) != broker_loggers().end());
  }
}

TEST_CASE("describing a broker: read-only, sensitive and dynamic values") {
  DataFixture f(ConfigMap{{"ssl.key.password", "secret"}, {"plugin.token", "secret"}});
  f.broker->set_dynamic_broker_config(false, {{"log.retention.ms", "9000"}});
  f.broker->set_dynamic_broker_config(true, {{"log.retention.ms", "7000"}});
  const auto response = f.call<DescribeConfigsResponse>(describe(4, "7"), 4);
  CHECK(entry(response, "broker.id")->value == "7");
  CHECK(entry(response, "broker.id")->read_only);
  CHECK(entry(response, "broker.id")->config_source == 4);
  CHECK(entry(response, "num.partitions")->config_source == 5);
  const auto* password = entry(response, "ssl.key.password");
  CHECK(password->is_sensitive);
  CHECK_FALSE(password->value.has_value());
  CHECK_FALSE(password->synonyms.at(0).value.has_value());
  CHECK(entry(response, "plugin.token")->is_sensitive);
  const auto* retention = entry(response, "log.retention.ms");
  CHECK(retention->value == "7000");
  CHECK(retention->config_source == 2);
  CHECK_FALSE(retention->read_only);
  // Synonyms: the per-broker value, the cluster-wide default, then the default of log.retention.hours.
  REQUIRE(retention->synonyms.size() == 3);
  CHECK(retention->synonyms[1].source == 3);
  CHECK(retention->synonyms[2].name == "log.retention.hours");
  CHECK_FALSE(entry(response, "log.dirs")->value.has_value());
  const auto defaults = f.call<DescribeConfigsResponse>(describe(4, ""), 4);
  REQUIRE(defaults.results[0].configs.size() == 1);
  CHECK(defaults.results[0].configs[0].value == "9000");
}

TEST_CASE("DescribeConfigs rejects unknown and invalid resources") {
  DataFixture f;
  using kafka::ErrorCode;
  const auto rejection = [&](int8_t type, const std::string& name) {
    const auto r = f.call<DescribeConfigsResponse>(describe(type, name), 4).results.at(0);
    return std::pair(r.error_code, r.error_message.value_or("null"));
  };
  CHECK(rejection(2, "nope") == std::pair(ErrorCode::kUnknownTopicOrPartition, std::string()));
  CHECK(rejection(2, "a b").first == ErrorCode::kInvalidTopicException);
  CHECK(rejection(4, "9") ==
        std::pair(ErrorCode::kInvalidRequest,
                  std::string("Unexpected broker id, expected 7 or empty string, but received 9")));
  CHECK(rejection(4, "x") ==
        std::pair(ErrorCode::kInvalidRequest, std::string("Broker id must be an integer, but it is: x")));
  CHECK(rejection(8, "").second == "Broker id must not be empty");
  CHECK(rejection(8, "9").second == "Unexpected broker id, expected 7 but received 9");
  CHECK(rejection(1, "").second == "Unsupported resource type: 1");
}

TEST_CASE("DescribeConfigs returns only the requested keys; an empty list means all") {
  DataFixture f;
  f.make_topic("t", 1);
  DescribeConfigsRequest request = describe(2, "t");
  request.resources[0].configuration_keys = std::vector<std::string>{"retention.ms", "no.such"};
  CHECK(f.call<DescribeConfigsResponse>(request, 4).results[0].configs.size() == 1);
  request.resources[0].configuration_keys = std::vector<std::string>{};
  CHECK(f.call<DescribeConfigsResponse>(request, 4).results[0].configs.size() == config::topic_config_keys().size());
}

}  // namespace
}  // namespace kz::broker::test
