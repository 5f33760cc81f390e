// Input parsing of kz consumer-groups: options, times, durations and the CSV of --reset-offsets.
#include <doctest/doctest.h>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/option_rules.h"
#include "cmd/kafka/groups/consumer_groups.h"
#include "cmd/kafka/groups/java_time.h"
#include "cmd/kafka/groups/reset_plan.h"
#include "core/kafka/topic_regex.h"
#include "tests/unit/failure_text.h"

namespace kz::cmd {
namespace {

std::string group_problem(std::vector<std::string> args) {
  args.insert(args.begin(), {"--bootstrap-server", "b:1"});
  const auto outcome = parse_command_line(kConsumerGroupsCommand, args);
  REQUIRE(outcome.errors.empty());
  Fallible<void> valid = check_consumer_groups_usage(outcome.parsed);
  if (valid) valid = check_reset_usage(outcome.parsed);
  return valid ? "" : valid.error().text();
}

TEST_CASE("the first violated rule is reported, and no option excludes itself") {
  Parsed parsed;
  parsed.values_ = {{"a", {}}, {"b", {}}};
  OptionRules rules(parsed);
  CHECK(rules.require({"a"}).exclude("a", {"a", "c"}).exclude("c", {"a"}).ok());
  CHECK(rules.exclude("b", {"a"}).require({"c"}).problem() == R"(Option "[b]" can't be used with option "[a]")");
}

TEST_CASE("a time is UTC unless a zone follows") {
  CHECK(java_date_time("1970-01-02T00:00:00.001") == 86400001);
  CHECK(java_date_time("1970-01-02T00:00:00.001Z") == 86400001);
  CHECK(java_date_time("1970-01-02T01:30:00.000+01:30") == 86400000);
  CHECK(java_date_time("1970-01-02T05:30:00.000+0530") == 86400000);
  CHECK(java_date_time("1970-01-01T23:00:00.000-01") == 86400000);
  for (const char* bad :
       {"1970-01-02", "1970-01-02T00:00:00", "1970-02-30T00:00:00.000", "1970-01-02T24:00:00.000", "T", ""}) {
    CAPTURE(bad);
    CHECK(!java_date_time(bad));
  }
}

TEST_CASE("a duration has its parts in order") {
  CHECK(java_duration("PT0S") == 0);
  CHECK(java_duration("P1DT2H3M4.5S") == 93784500);
  CHECK(java_duration("-pt1m") == -60000);
  CHECK(java_duration("P-1D") == -86400000);
  for (const char* bad : {"", "P", "PT", "P1DT", "1D", "PT1D", "P1H", "PT1M1H", "PT1.5M", "PT1", "PT1Sx"}) {
    CAPTURE(bad);
    CHECK(!java_duration(bad));
  }
}

TEST_CASE("a reset plan round-trips through CSV") {
  const ResetPlan plan = {{"a, \"b\"", {{{"t", 1}, 5}, {{"a-topic-whose-name-is-longer", 0}, 7}}}};
  CHECK(csv_of(plan, true) == "\"a, \"\"b\"\"\",t,1,5\n\"a, \"\"b\"\"\",\"a-topic-whose-name-is-longer\",0,7\n");
  CHECK(read_reset_plan(csv_of(plan, true), "") == plan);
  // The group column is optional for a single group.
  CHECK(read_reset_plan("t,1,5\n\n", "g") == ResetPlan{{"g", {{{"t", 1}, 5}}}});
  CHECK(read_reset_plan("t,1,5\nt,0,4\nt,1,6\n", "g") == ResetPlan{{"g", {{{"t", 1}, 6}, {{"t", 0}, 4}}}});
  CHECK(read_reset_plan("h,t,1,5\n", "g") == ResetPlan{{"h", {{{"t", 1}, 5}}}});
  CHECK(read_reset_plan("t,1,5\nt,x,5\n", "g").error().message ==
        "line 2 of the reset plan is not TOPIC,PARTITION,OFFSET: t,x,5");
  CHECK(!read_reset_plan("\"t,1,5\n", "g"));
}

TEST_CASE("regular expressions of RE2") {
  // RE2/J 1.8 accepts and rejects the same patterns.
  for (const char* valid :
       {"", "orders-.*", "(?i)a{2,}?|[^[:alpha:]\\d-]", "\\Q(\\E\\x{41}\\p{Greek}", "(?P<n>a)", "(?<n>a)", "a{,2}"}) {
    CAPTURE(valid);
    CHECK(kafka::TopicRegex::compile(valid));
  }
  CHECK(failure_text(kafka::TopicRegex::compile("(?=a)")) == "invalid or unsupported Perl syntax");
  CHECK(failure_text(kafka::TopicRegex::compile("(a)\\1")) == "invalid escape sequence");
  CHECK(failure_text(kafka::TopicRegex::compile("a*+")) == "invalid nested repetition operator");
  for (const char* invalid : {"*", "(a", "[a", "[b-a]", "\\p{Nonsense}", "a{1001}", "(?<=a>b)", "a\\"}) {
    CAPTURE(invalid);
    CHECK(!kafka::TopicRegex::compile(invalid));
  }
}

TEST_CASE("partitions of a topic") {
  const auto read = read_topic_arguments({"a", "b:0,2"});
  REQUIRE(read);
  CHECK(read->topics == std::vector<std::string>{"a"});
  CHECK(read->partitions == std::vector<TopicPartition>{{"b", 0}, {"b", 2}});
  CHECK(read_topic_arguments({"b:x"}).error().message == "Invalid partition 'x' specified in topic arg 'b:x''");
  CHECK(!read_topic_arguments({"b:"}));
}

TEST_CASE("options of consumer-groups that do not go together") {
  CHECK(group_problem({"--list"}).empty());
  CHECK(group_problem({}).starts_with("Command must include exactly one action"));
  CHECK(group_problem({"--describe"}) == "Option [describe] takes one of these options: [group], [all-groups]");
  CHECK(group_problem({"--describe", "--group", "g", "--topic", "t"}) ==
        "Option \"[topic]\" can't be used with option \"[describe]\"");
  const std::vector<std::string> reset = {"--reset-offsets", "--group", "g", "--topic", "t", "--to-latest"};
  CHECK(group_problem(reset).empty());
  CHECK(group_problem({"--reset-offsets", "--group", "g", "--topic", "t", "--to-latest", "--to-current"}) ==
        "Option \"[to-latest]\" can't be used with option \"[to-current]\"");
  CHECK(group_problem({"--reset-offsets", "--group", "g", "--to-latest"}) ==
        "One of the reset scopes should be defined: --all-topics, --topic.");
}

}  // namespace
}  // namespace kz::cmd
