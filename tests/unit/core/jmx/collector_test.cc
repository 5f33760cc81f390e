// The JMX exporter's rules. tests/interop/test_jmx_exporter.py compares the same code with the real exporter.
#include "core/jmx/collector.h"

#include <doctest/doctest.h>

#include <sstream>

#include "core/jmx/agent_option.h"

namespace kz::jmx {
namespace {

struct TestAttribute {
  std::string mbean, name;
  Value value;
};
using TestAttributes = std::vector<TestAttribute>;

Source source_of(TestAttributes attributes) {
  return [all = std::move(attributes)](const Sink& sink) {
    for (const TestAttribute& a : all) sink(a.mbean, a.name, a.value);
  };
}

Collector collector_of(std::string_view yaml, ExporterVersion version = ExporterVersion::k0,
                       size_t cache_bytes = Collector::kCacheBytesMax) {
  auto rules = parse_rules(yaml);
  REQUIRE_MESSAGE(rules.has_value(), rules.error().text());
  return {std::move(*rules), version, cache_bytes};
}

// The page without its comments.
std::string samples(Collector& collector, TestAttributes attributes) {
  std::istringstream page(collector.scrape(source_of(std::move(attributes))));
  std::string out;
  for (std::string line; std::getline(page, line);) {
    if (!line.starts_with('#')) out += line + "\n";
  }
  return out;
}

std::string samples(std::string_view yaml, TestAttributes attributes, ExporterVersion version = ExporterVersion::k0) {
  Collector collector = collector_of(yaml, version);
  return samples(collector, std::move(attributes));
}

std::string error_of(std::string_view yaml) {
  const auto rules = parse_rules(yaml);
  return rules ? "(none)" : rules.error().text();
}

TEST_CASE("without rules, the first key is part of the name and the others are labels") {
  const TestAttributes all{{"a.b:type=T-1,Name=N,dir=" + key_value("/x,\"y"), "OneMinuteRate", 0.5},
                           {"a.b:type=T", "On", true},
                           {"a.b:type=T", "Text", std::string("dropped")}};
  CHECK(samples("", all) == R"(a_b_T_1_OneMinuteRate{Name="N",dir="\"/x,\\\"y\""} 0.5)"
                            "\na_b_T_On 1\n");
  CHECK(samples("lowercaseOutputName: yes\nlowercaseOutputLabelNames: true\nrules: [{attrNameSnakeCase: true}]", all)
            .starts_with("a_b_t_1_one_minute_rate{dir="));
  CHECK(samples("rules: []", all).empty());
}

TEST_CASE("the first matching rule gives the name, labels, value, type and help") {
  Collector collector = collector_of(R"(
rules:
- pattern: 'a<type=(\w+), k=(.*), e=(.*)><>Millis'
  name: 9$1--x\$$10
  valueFactor: 0.001
  type: COUNTER
  help: The $1.
  labels: {$1: $2, empty: $3}
- {pattern: '<>State: (\w+)', name: state, value: 1, labels: {is: $1}}
- {pattern: '<>(Text|Bad): (.+)', name: $1, value: $2}
- {pattern: 'a<', name: fallback})");
  CHECK(collector.scrape(source_of({{"a:type=T,k=v,e=", "Millis", int64_t{1500}}})) ==
        "# HELP _9T_x_T0 The T.\n# TYPE _9T_x_T0 counter\n_9T_x_T0{T=\"v\"} 1.5\n");
  CHECK(samples(collector, {{"a:type=T", "State", std::string("up")},
                            {"a:type=T", "Text", std::string("12")},
                            {"a:type=T", "Bad", std::string("twelve")},
                            {"b:type=T", "Other", int64_t{1}}}) == "Text 12\nstate{is=\"up\"} 1\n");
}

TEST_CASE("patterns that RE2 lacks give the same kind of result") {
  CHECK(samples("rules: [{pattern: 'a<type=(?!No)(?<t>\\w+)><>V: \\d+$', name: 'x_${t}_$1'}]",
                {{"a:type=No", "V", int64_t{1}}, {"a:type=Yes", "V", int64_t{2}}}) == "x_Yes_Yes 2\n");
}

TEST_CASE("the cache follows a value that selects the rule or is part of a label") {
  Collector collector = collector_of(R"(
rules:
- {pattern: 'Never: \d', name: never, cache: true}
- {pattern: 'A: 3', name: three}
- {pattern: 'B: (.*)', name: b, labels: {seen: $1}}
- {pattern: 'C: (.*)', name: c, labels: {seen: $1}, cache: true}
- {pattern: '<>A', name: other, cache: true})");
  const auto with = [&](Value v) {
    return samples(collector, {{"d:k=v", "A", v}, {"d:k=v", "B", v}, {"d:k=v", "C", v}, {"d:k=v", "Never", v}});
  };
  CHECK(with(int64_t{1}) == "b{seen=\"1\"} 1\nc{seen=\"<cache>\"} 1\nother 1\n");
  CHECK(with(3.0) == "b{seen=\"3.0\"} 3\nc{seen=\"<cache>\"} 3\nthree 3\n");
  CHECK(with(int64_t{4}) == "b{seen=\"4\"} 4\nc{seen=\"<cache>\"} 4\nother 4\n");
}

TEST_CASE("the cache is bounded, and forgets the attributes that are gone") {
  TestAttributes many;
  for (int64_t i = 0; i < 100; ++i) many.push_back({"d:type=T,n=" + std::to_string(i), "V", i});
  Collector small = collector_of("", ExporterVersion::k0, 3000), large = collector_of("");
  for (int scrape = 0; scrape < 2; ++scrape) CHECK(samples(small, many) == samples(large, many));
  CHECK(small.cached_attributes() < 20);
  CHECK(large.cached_attributes() == 100);
  samples(large, {many[0]});
  CHECK(large.cached_attributes() == 1);
}

TEST_CASE("the versions differ in suffixes and duplicates") {
  const char* const yaml = R"(
rules:
- {pattern: '<>Count', name: c_count, type: COUNTER}
- {pattern: '<>Gauge', name: g_info_total, type: GAUGE}
- {pattern: '<>Twice', name: twice})";
  const TestAttributes all{
      {"d:k=1", "Count", 1.0}, {"d:k=1", "Gauge", 2.0}, {"d:k=1", "Twice", 3.0}, {"d:k=2", "Twice", 4.0}};
  CHECK(samples(yaml, all) == "c_count 1\ng_info_total 2\ntwice 3\n");
  CHECK(samples(yaml, all, ExporterVersion::k1) ==
        "c_count_total 1\ng 2\ntwice{_objectname=\"d<k=1><>Twice\"} 3\ntwice{_objectname=\"d<k=2><>Twice\"} 4\n");
}

TEST_CASE("object names and attributes can be included and excluded") {
  const TestAttributes all{
      {"a.x:t=1", "V", 1.0}, {"a.x:t=1", "W", 1.0}, {"a.y:t=2,n=[b]", "V", 2.0}, {"b:t=3", "V", 3.0}};
  const std::string first = "a_x_1_V 1\na_x_1_W 1\n", second = "a_y_2_V{n=\"[b]\"} 2\n", third = "b_3_V 3\n";
  CHECK(samples("whitelistObjectNames: ['a.?:*']", all) == first + second);
  CHECK(samples("includeObjectNames: ['*:t=*']\nwhitelistObjectNames: ['b:*']", all) == first + third);
  CHECK(samples("blacklistObjectNames: ['*:n=[b],t=2', 'a.x:*,t=1']", all) == third);
  CHECK(samples("excludeObjectNameAttributes: {'a.x:t=1': [V, W]}", all) == second + third);
  CHECK(samples("includeObjectNameAttributes: {'b:t=3': [V]}", all) == third);
}

TEST_CASE("aliases and merge keys are resolved") {
  CHECK(samples("rules:\n- &r {pattern: '<>A', name: a, labels: {l: x}}\n- {pattern: '<>B', name: b, <<: *r}",
                {{"d:k=v", "A", 1.0}, {"d:k=v", "B", 2.0}}) == "a{l=\"x\"} 1\nb{l=\"x\"} 2\n");
}

TEST_CASE("an unusable file gives one error with its line") {
  CHECK(error_of("rules:\n- pattern: 'a\n").starts_with("line 3: invalid YAML"));
  CHECK(error_of("rules: x") == "line 1: rules: expected a list");
  CHECK(error_of("text") == "line 1: expected a map");
  CHECK(error_of("lowercaseOutputName: 1") == "line 1: lowercaseOutputName: expected true or false");
  CHECK(error_of("excludeObjectNames: [kafka]").contains("'kafka' is not an object name"));
  CHECK(error_of("a: 1\n---\nb: 2").contains("second document"));
  CHECK(error_of("a: &a [*a]").contains("no earlier anchor"));
  for (const std::string key : {"authentication", "ssl", "future"}) {
    CHECK(error_of("httpServer:\n  " + key + ": {a: b}").starts_with("line 2: " + key + ": kz cannot protect"));
  }
}

TEST_CASE("a rule that kz cannot apply is named, and the others still apply") {
  const auto skipped = [](const std::string& rule) {
    const Rules rules = parse_rules("rules:\n" + rule + "\n- pattern: b").value();
    CHECK(rules.rules.size() == 1);
    return rules.skipped_rules.at(0);
  };
  CHECK(skipped("- name: x\n  pattern: '[a&&b]'").starts_with("line 3: pattern: "));
  CHECK(skipped("- name: x") == "line 2: a rule with a name or a value needs a pattern");
  CHECK(skipped("- labels: {a: b}") == "line 2: a rule with help or labels needs a name");
  CHECK(samples("# f\xfcr\nwhitelistObjectNames: ['d:*,']\nrules: [{pattern: A, name: a, labels: {empty: }}]",
                {{"d:k=v", "A", 1.0}}) == "a 1\n");
}

TEST_CASE("a client id cannot break the page or imitate another MBean") {
  const auto of_client = [](const std::string& id) {
    return samples("rules: [{pattern: 'id=.(.+)=(.+).><>A: .*$', name: a, labels: {$1: $2}}]",
                   {{"d:id=" + key_value(id), "A", 1.0}});
  };
  CHECK(of_client("a:b=c") == "a{a_b=\"c\"} 1\n");
  CHECK(of_client("a=c><>A").empty());
  CHECK(of_client("a=" + std::string(600, 'c')).empty());
}

TEST_CASE("a small file cannot expand or nest without bound") {
  std::string bomb = "a0: &a0 [x]\n";
  for (int i = 1; i < 12; ++i) {
    bomb += fmt::format("a{0}: &a{0} [*a{1}, *a{1}, *a{1}, *a{1}, *a{1}, *a{1}, *a{1}, *a{1}, *a{1}]\n", i, i - 1);
  }
  CHECK(error_of(bomb).contains("expands to more than"));
  CHECK(error_of(std::string(100'000, '[')).contains("nesting is deeper"));
}

TEST_CASE("keys without effect and rules without a match are reported") {
  const auto rules = parse_rules(R"(startDelaySeconds: 9
httpServer: {threads: {maximum: 1}}
rules:
- {pattern: '<>V', nmae: x}
- {pattern: 'java.lang<'}
- {pattern: 'd<k'})");
  CHECK(rules->ignored_keys == std::vector<std::string>{"httpServer.threads", "nmae (line 4)", "startDelaySeconds"});
  CHECK(unmatched_rules(*rules, source_of({{"d:k=v", "V", 1.0}})) == std::vector<const Rule*>{&rules->rules[1]});
}

TEST_CASE("the agent's option has an optional host, a port and a file") {
  const auto parsed = [](const std::string& argument, const std::string& jar = "/jmx_prometheus_javaagent.jar") {
    const auto option = parse_agent_option("-javaagent:" + jar + argument);
    return option ? option->address.text() + " " + option->file : "(none)";
  };
  CHECK(parsed("=7071:/a:1:b.yml") == "0.0.0.0:7071 /a:1:b.yml");
  CHECK(parsed("=127.0.0.1:7071:r.yml") == "127.0.0.1:7071 r.yml");
  CHECK(parsed("=[::1]:7071:r.yml", "/jmx-exporter/agent.jar") == "[::1]:7071 r.yml");
  for (const char* argument : {"", "=", "=r.yml", "=7071", "=7071:", "=70710:r.yml", "=[::1:r.yml"}) {
    CHECK(parsed(argument) == "(none)");
  }
  CHECK(parsed("=7071:r.yml", "/jolokia.jar") == "(none)");
}

}  // namespace
}  // namespace kz::jmx
