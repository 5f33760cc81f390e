// Compares every message schema with Apache Kafka 3.9.1 (tests/tools/renew_kafka_schema.py), and the API table with the
// messages.
#include <doctest/doctest.h>

#include <map>
#include <sstream>

#include "core/kafka/api.h"
#include "core/kafka/releases.h"
#include "tests/unit/core/kafka/all_messages.h"
#include "tests/unit/core/kafka/schema_dump.h"

using namespace kz;
using namespace kz::kafka;

namespace {

// Dumps a schema without the versions and fields that were added after Kafka 3.9.1, or by kz.
std::string dump_golden_versions(schema::Message message) {
  message.last = kafka::test::last_golden_version(message);
  std::istringstream lines(schema::golden::dump(message));
  std::string out;
  for (std::string line; std::getline(lines, line);) {
    std::string name, type;
    int first_version = 0;
    if (line.starts_with(' ')) std::istringstream(line) >> name >> type >> first_version;
    if (first_version <= message.last && !name.starts_with("Kz")) out += line + '\n';
  }
  return out;
}

}  // namespace

TEST_CASE("every message has exactly the fields of Kafka 3.9.1's schema") {
  auto golden = kafka::test::golden_schemas();
  CHECK(golden.size() == 128);
  for (const auto& type : kafka::test::all_messages()) {
    CAPTURE(type.schema->name);
    if (kafka::test::is_newer_api(*type.schema)) continue;
    CHECK(golden[type.schema->name] == dump_golden_versions(*type.schema));
    golden.erase(type.schema->name);
  }
  for (const auto& [name, text] : golden) FAIL_CHECK("not built: " << name);
}

TEST_CASE("the API table agrees with the messages") {
  const std::map<std::string_view, int16_t> newer{
      {"DescribeCluster", 2}, {"ListOffsets", 11}, {"ConsumerGroupHeartbeat", 1}, {"ConsumerGroupDescribe", 1}};
  size_t count = 0;
  for (const auto& [request, response] : kafka::test::api_messages()) {
    const schema::Message &q = *request.schema, &r = *response.schema;
    CAPTURE(q.name);
    ++count;
    const ApiInfo* api = find_api(q.api_key);
    REQUIRE(api != nullptr);
    CHECK(api->key == q.api_key);
    CHECK(r.api_key == q.api_key);
    CHECK(std::string(api->name) + "Request" == q.name);
    CHECK(std::string(api->name) + "Response" == r.name);
    CHECK(q.first == 0);
    CHECK(r.first == 0);
    CHECK(q.last == (newer.contains(api->name) ? newer.at(api->name) : kafka::test::last_golden_version(q)));
    CHECK(kApiReleases[q.api_key].name(k39) == api->name);
    CHECK(kApiReleases[q.api_key].max_version(k39) <= q.last);
    CHECK(r.last == q.last);
    CHECK(api->flexible_since == q.flexible_since);
    CHECK(r.flexible_since == q.flexible_since);
  }
  CHECK(count == std::size(kApis));
  for (int key = 0; const ApiReleases& api : kApiReleases) CHECK(api.key == key++);
  for (int key : {-1, 52, 53, 54, 55, 59, 62, 63, 64, 70, 32767}) CHECK(find_api(static_cast<int16_t>(key)) == nullptr);
  CHECK(api_name(58) == "Envelope");
  CHECK(api_name(70) == "unknown");
}
