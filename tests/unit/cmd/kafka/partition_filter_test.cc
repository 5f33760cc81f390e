// --topic-partitions and related options. Expected values: GetOffsetShellParsingTest.scala @ 3.4.0.
#include "cmd/kafka/common/partition_filter.h"

#include <doctest/doctest.h>

#include "cmd/kafka/topics/get_offsets.h"

namespace kz::cmd {
namespace {

admin::PartitionFilter list(const std::string& text) {
  auto filter = parse_partition_rules(text);
  REQUIRE(filter);
  return std::move(*filter);
}

TEST_CASE("lists of partitions") {
  const auto f = list("one:3,two:0-2,three,four:5-,five:-3,:9");
  CHECK(f.allows("one", 3));
  CHECK(!f.allows("one", 0));
  CHECK(f.allows("two", 1));
  CHECK(!f.allows("two", 2));
  CHECK(f.allows("three", 1000));
  CHECK(f.allows("four", 5));
  CHECK(!f.allows("four", 4));
  CHECK(f.allows("five", 2));
  CHECK(!f.allows("five", 3));
  CHECK(f.allows("any", 9));
  CHECK(!f.allows("any", 8));
  CHECK(list("t.*:1").allows("test", 1));
  CHECK(!list("t1").allows_topic("t10"));
  CHECK(list("").allows("any", 7));
  for (const char* bad : {"t:1:2", "t:a", "t:1-2-3", "t: 1"}) {
    CHECK(parse_partition_rules(bad).error().message == "Invalid rule specification: " + std::string(bad));
  }
  CHECK(parse_partition_rules("t:99999999999").error().message == "For input string: \"99999999999\"");
}

TEST_CASE("a topic and its partitions") {
  const auto f = parse_partition_filter("a|b", "0,2");
  REQUIRE(f);
  CHECK(f->allows("b", 2));
  CHECK(!f->allows("b", 1));
  CHECK(parse_partition_filter(std::nullopt, "")->allows("any", 1));
  CHECK(parse_partition_filter("a", "x").error().message ==
        "--partitions expects a comma separated list of numeric partition ids, but received: x");
}

TEST_CASE("--time accepts keywords and timestamps") {
  CHECK(*parse_offset_time("latest") == -1);
  CHECK(*parse_offset_time("earliest") == -2);
  CHECK(*parse_offset_time("max-timestamp") == -3);
  CHECK(*parse_offset_time("1675764672345") == 1675764672345);
  CHECK(parse_offset_time("now").error().message.starts_with("Malformed time argument now. Please use -1 or latest"));
}

}  // namespace
}  // namespace kz::cmd
