// kz topics: rules of the command line and the lines of --describe. Expected: TopicCommand.scala @ 3.4.0 and 2.7.1.
#include "cmd/kafka/topics/topics.h"

#include <doctest/doctest.h>

#include "tests/unit/cmd/printed.h"
#include "tests/unit/failure_text.h"

namespace kz::cmd {
namespace {

Parsed given(std::map<std::string, std::vector<std::string>, std::less<>> values) {
  Parsed p;
  p.values_ = std::move(values);
  return p;
}

TEST_CASE("topics: invalid option combinations are rejected") {
  CHECK(failure_text(check_topic_usage(given({{"create", {}}}), false)) == "Missing required argument \"[topic]\"");
  CHECK(failure_text(check_topic_usage(given({{"alter", {}}, {"topic", {"t"}}}), false)) ==
        "Missing required argument \"[partitions]\"");
  CHECK(failure_text(check_topic_usage(
            given({{"alter", {}}, {"topic", {"t"}}, {"config", {"a=b"}}, {"bootstrap-server", {"h"}}}), false)) ==
        "Option combination \"[bootstrap-server],[config]\" can't be used with option \"[alter]\" (the kafka-configs "
        "CLI supports altering topic configs with a --bootstrap-server option)");
  CHECK(failure_text(check_topic_usage(given({{"list", {}}, {"partitions", {"1"}}}), false)) ==
        "Option \"[partitions]\" can't be used with option \"[list]\"");
  CHECK(failure_text(check_topic_usage(
            given({{"create", {}}, {"topic", {"t"}}, {"replica-assignment", {"0"}}, {"partitions", {"1"}}}), false)) ==
        "Option \"[replica-assignment]\" can't be used with option \"[partitions]\"");
  CHECK(failure_text(check_topic_usage(given({{"create", {}}, {"topic", {"t"}}}), true)) ==
        "Missing required argument \"[partitions]\"");
  CHECK(check_topic_usage(given({{"create", {}}, {"topic", {"t"}}}), false));
  CHECK(check_topic_usage(
      given({{"describe", {}}, {"under-replicated-partitions", {}}, {"unavailable-partitions", {}}}), false));
  CHECK(failure_text(check_topic_usage(given({{"describe", {}}, {"if-exists", {}}}), false)) ==
        "--topic or --topic-id is required to describe a topic");
}

TEST_CASE("values: assignments and configurations") {
  printed([](Output& out) {
    auto o =
        read_topic_options(given({{"replica-assignment", {"0:1,1:2 ,2:0"}}, {"config", {"retention.ms = 5"}}}), out);
    REQUIRE(o);
    CHECK(o->assignment.at(1) == std::vector<int32_t>{1, 2});
    CHECK(o->configs == std::vector<std::pair<std::string, std::string>>{{"retention.ms", "5"}});
    CHECK(read_topic_options(given({{"replica-assignment", {"0:0"}}}), out).error().message ==
          "Partition replica lists may not contain duplicate entries: 0");
    const auto too_large = read_topic_options(given({{"replica-assignment", {"4294967296"}}}), out);
    REQUIRE_FALSE(too_large);
    CHECK(too_large.error().to_string() == "java.lang.NumberFormatException: For input string: \"4294967296\"");
    CHECK(read_topic_options(given({{"replica-assignment", {"0:1,2"}}}), out).error().exception ==
          "org.apache.kafka.server.common.AdminOperationException");
    CHECK(read_topic_options(given({{"config", {"x"}}}), out).error().message ==
          "requirement failed: Invalid topic config: all configs to be added must be in the format \"key=val\".");
    CHECK(read_topic_options(given({{"config", {"foo.bar=1"}}}), out).error().message ==
          "Unknown topic config name: foo.bar");
    // A newer broker may know these.
    CHECK(read_topic_options(given({{"config", {"foo.bar=1", "message.format.version=4.0"}}}), out, true));
    CHECK(read_topic_options(given({{"config", {"remote.storage.enable=true"}}}), out, true));
    CHECK(read_topic_options(given({{"config", {"retention.ms=abc"}}}), out).error().message ==
          "Invalid value abc for configuration retention.ms: Not a number of type LONG");
  });
}

TEST_CASE("--topic is a regex for the whole name; commas separate alternatives and quotes are stripped") {
  const std::vector<std::string> all = {"b", "a.b", "axb", "__consumer_offsets"};
  TopicOptions o;
  const auto selected = [&]() -> admin::AdminResult<std::vector<std::string>> {
    KZ_TRY(const auto filter, admin::TopicFilter::parse(o.topic));
    return filter.select(all, o.exclude_internal);
  };
  CHECK(selected() == std::vector<std::string>{"__consumer_offsets", "a.b", "axb", "b"});
  o.exclude_internal = true;
  CHECK(selected()->size() == 3);
  o.topic = "a.b";
  CHECK(selected() == std::vector<std::string>{"a.b", "axb"});
  o.topic = "\"a\\.b, b\"";
  CHECK(selected() == std::vector<std::string>{"a.b", "b"});
  o.topic = "a";
  CHECK(selected()->empty());
  o.topic = "*";
  CHECK(selected().error().message == "* is an invalid regex.");
}

TEST_CASE("--describe output matches Kafka's byte for byte") {
  admin::TopicDescription t;
  t.name = "foo";
  t.partitions[0] = {.leader = 0, .replicas = {0, 1}, .isr = {0}};
  t.partitions[1] = {.leader = -1, .replicas = {0, 1}, .isr = {}};
  t.configs = {{"segment.bytes", "1073741824"}, {"cleanup.policy", "compact"}};
  t.min_isr = 1;
  TopicOptions o;
  const auto text = [&] { return printed([&](Output& out) { describe(out, t, o, {0, 1}); }); };
  const std::string p0 = "\tTopic: foo\tPartition: 0\tLeader: 0\tReplicas: 0,1\tIsr: 0\tElr: N/A\tLastKnownElr: N/A\n";
  const std::string p1 =
      "\tTopic: foo\tPartition: 1\tLeader: none\tReplicas: 0,1\tIsr: \tElr: N/A\tLastKnownElr: N/A\n";
  CHECK(text() ==
        "Topic: foo\tPartitionCount: 2\tReplicationFactor: 2\tConfigs: "
        "segment.bytes=1073741824,cleanup.policy=compact\n" +
            p0 + p1);
  t.id = {1, 2};
  CHECK(text().starts_with("Topic: foo\tTopicId: " + t.id.to_string() + "\tPartitionCount: 2"));
  o.overrides = true;
  CHECK(text().find("Partition: 0") == std::string::npos);
  t.configs.clear();
  CHECK(text().empty());
  o = {};
  CHECK(text().find("\tConfigs: \n") != std::string::npos);
  o.problems.under_replicated = true;
  CHECK(text() == p0 + p1);
  o = {};
  o.problems.unavailable = true;
  CHECK(text() == p1);
  o = {};
  o.problems.at_min_isr = true;
  CHECK(text() == p0);
  o = {};
  t.partitions[0].replicas = {0, 1, 3};
  t.reassignments[0] = admin::Reassignment{{0, 1, 3}, {3}, {1}};
  CHECK(text().find("ReplicationFactor: 2\t") != std::string::npos);
  CHECK(text().find("\tIsr: 0\tAdding Replicas: 3\tRemoving Replicas: 1\tElr: ") != std::string::npos);
  o.zookeeper = true;
  t.marked_for_deletion = true;
  CHECK(text().find("\tIsr: \tMarkedForDeletion: true\n") != std::string::npos);
}

}  // namespace
}  // namespace kz::cmd
