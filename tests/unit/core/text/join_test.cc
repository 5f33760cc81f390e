// Building lists with a separator.
#include "core/text/join.h"

#include <doctest/doctest.h>

#include <map>
#include <vector>

#include "core/base/topic_partition.h"

namespace kz {
namespace {

TEST_CASE("join puts the separator between all items, including empty ones") {
  CHECK(join(std::vector<std::string>{}, ",") == "");
  CHECK(join(std::vector<std::string>{"", "a", ""}, ", ") == ", a, ");
  CHECK(join(std::vector<int32_t>{1, -2}, ":") == "1:-2");
}

TEST_CASE("join takes a text method, a member or a function") {
  const std::vector<TopicPartition> partitions{{"a", 0}, {"b", 1}};
  CHECK(join(partitions, ",") == "a-0,b-1");
  CHECK(join(partitions, ",", &TopicPartition::topic) == "a,b");
  CHECK(join(partitions, ",", [](const TopicPartition& tp) { return tp.topic + "!"; }) == "a!,b!");
  CHECK(join(std::map<std::string, std::string>{{"a", "1"}, {"b", ""}}, ",", key_equals_value) == "a=1,b=");
}

TEST_CASE("append_separated omits the separator before the first item") {
  std::string list;
  append_separated(list, ", ", "a");
  append_separated(list, ", ", "b");
  CHECK(list == "a, b");
}

}  // namespace
}  // namespace kz
