// Parsing of user-supplied JSON files. Expected texts: kafka.utils.json @ 3.4.0.
#include "cmd/kafka/common/user_json.h"

#include <doctest/doctest.h>

#include "cmd/kafka/partitions/delete_records.h"
#include "cmd/kafka/partitions/leader_election.h"

namespace kz::cmd {
namespace {

const ToolError kNotJson{"some.Exception", "no JSON"};

UserJson document(std::string text) {
  auto parsed = UserJson::parse("f.json", std::move(text), kNotJson);
  REQUIRE(parsed);
  return std::move(*parsed);
}

template <class Access>
ToolError json_error(std::string text, Access access) {
  const UserJson file = document(std::move(text));
  access(file.root());
  REQUIRE(file.error());
  return *file.error();
}

TEST_CASE("a JSON syntax error is reported with its position") {
  const auto bad = UserJson::parse("f.json", "{\"a\": 1,\n  b: 2}", kNotJson);
  REQUIRE(!bad);
  CHECK(bad.error().message == "no JSON");
  CHECK(bad.error().hint.starts_with("f.json:2:3: "));
  CHECK(UserJson::parse("f.json", "{\"a\": ", kNotJson).error().hint == "f.json:1:7: unexpected end of file");
  CHECK(!UserJson::parse("f.json", "", kNotJson));
  CHECK(UserJson::parse("f.json", "{} and more", kNotJson).error().message.contains("text after the first JSON value"));
}

TEST_CASE("a JSON type mismatch is reported with its position") {
  const std::string text =
      "{\"skip\": [[1, {\"a\\\"]\": 2}], \"x,}\"], \"list\": [\n  {\"n\": 1},\n  {\"n\": \"one\"}]}";
  const auto numbers = [](const UserJson::Value& root) {
    for (const auto& item : root.field("list").items()) item.field("n").int32();
  };
  const ToolError e = json_error(text, numbers);
  CHECK(e.exception == "com.fasterxml.jackson.databind.JsonMappingException");
  CHECK(e.message == "Expected `Integer` value, received \"one\"");
  CHECK(e.hint == "see f.json:3:9");
  CHECK(json_error("{\"list\": [{}]}", numbers).message == "No such field exists: `n`");
  CHECK(json_error("{\"list\": 1}", numbers).message == "Expected JSON array, received 1");
  CHECK(json_error("{\"list\": [{\"n\": 3000000000}]}", numbers).message ==
        "Expected `Integer` value, received 3000000000");
  CHECK(json_error("[]", numbers).message == "Expected JSON object, received []");
}

TEST_CASE("offsets of kafka-delete-records") {
  const auto offsets = parse_offset_file(
      document("{\"partitions\": [{\"topic\": \"a\", \"partition\": 1, \"offset\": -1}], \"version\": 1}"));
  REQUIRE(offsets);
  CHECK(*offsets == std::map<TopicPartition, int64_t>{{{"a", 1}, -1}});
  CHECK(parse_offset_file(document("{}")).error().message == "Missing partitions field");
  CHECK(parse_offset_file(document("{\"version\": 2}")).error().message == "Not supported version field value 2");
  const std::string one = "{\"topic\": \"a\", \"partition\": 1, \"offset\": 5}";
  CHECK(parse_offset_file(document("{\"partitions\": [" + one + "," + one + "]}")).error().message ==
        "Offset json file contains duplicate topic partitions: a-1");
}

TEST_CASE("partitions of kafka-leader-election") {
  const auto parse = [](std::string text) { return parse_election_file(document(std::move(text)), "none", "twice: "); };
  CHECK(*parse("{\"partitions\": [{\"topic\": \"b\", \"partition\": 0}, {\"topic\": \"a\", \"partition\": 2}]}") ==
        std::set<TopicPartition>{{"a", 2}, {"b", 0}});
  CHECK(parse("{}").error().message == "none");
  const std::string one = "{\"topic\": \"a\", \"partition\": 1}";
  CHECK(parse("{\"partitions\": [" + one + "," + one + "]}").error().message == "twice: [a-1]");
}

}  // namespace
}  // namespace kz::cmd
