// Tests the JSON Schema codec, and paths and conditions on fields.
#include "core/record_schema/fields.h"
#include "core/record_schema/json_schema.h"
#include "tests/unit/core/record_schema/schema_test_helpers.h"

namespace kz::schema {
namespace {

TEST_CASE("JSON Schema keeps numbers as they are and names the field that does not fit") {
  const NamedSchema references[] = {{"id.json", R"({"definitions":{"id":{"type":"integer","minimum":1}}})"}};
  const auto codec = required(compile_json_schema(R"({"type":"object","required":["id"],"additionalProperties":false,
      "properties":{"id":{"$ref":"id.json#/definitions/id"},"price":{},"more":{"items":{"$ref":"#"}}}})",
                                                  references));
  const auto encode = [&](const char* json) { return or_error(codec->encode(json, {})); };
  CHECK(or_error(codec->decode("{\n\"price\": 12345678901234567890.10}", {})) ==
        R"({"price":12345678901234567890.10})");
  CHECK(encode(R"({"id": 1.0})") == R"({"id":1.0})");
  CHECK(encode(R"({"id":1,"more":[{"id":0}]})") == R"(error: field more[0].id: 0 violates "minimum": 1)");
  CHECK(encode(R"({"id":"1"})") == R"(error: field id: "1" violates "type": "integer")");
  CHECK(encode("{}") == "error: field id: missing, but required");
  CHECK(encode(R"({"id":1,"x":1})") == "error: field x: the schema does not allow it");
  CHECK(encode("{} {}").starts_with("error: invalid JSON"));
  CHECK_FALSE(required(compile_json_schema(R"({"anyOf":[{"$ref":"#"},{"$ref":"#"}]})"))->encode("1", {}));
}

constexpr std::string_view kOrderJson = R"({"id":9007199254740993,"customer":{"id":7,"name":"Ann Lee"},"total":"12.50",
    "note":null,"items":[{"sku":"a"},{"sku":"b"}],"tags":["x"],"a.b":true,"at":"2024-05-01T12:00:00Z"})";

TEST_CASE("A condition selects by field") {
  const auto accepts = [](const char* text) {
    RecordFields record("alice", kOrderJson);
    return required(required(FieldCondition::parse(text)).accepts(record));
  };
  for (const char* text :
       {"customer.id = 7", "customer.id==7.0", "id > 9007199254740992", "total = 12.5", "total < 1e2", "total > -13",
        "items.sku = b", "items[0].sku != b", "tags = x", "note = null", "absent = null", "id != null",
        "customer.name ~ Lee", R"(customer.name = "Ann Lee")", R"(["a.b"] = true)", "@key = alice", "at >= 2024-05-01",
        "absent != 1"}) {
    CHECK_MESSAGE(accepts(text), std::string(text));
  }
  for (const char* text : {"id = 9007199254740992", "items.sku != b", "items[2].sku = a", "absent < 1", "note < a",
                           "customer.name > 1", R"(total = "12.5")", "absent != null", "customer = 7"}) {
    CHECK_MESSAGE(!accepts(text), std::string(text));
  }
  for (const char* text : {"", "id", "id =", "= 1", "a..b = 1", "a[x] = 1", "a[\" = 1", "a = 1 and b = 2", "a = 'x'"}) {
    CHECK_MESSAGE(!FieldCondition::parse(text), std::string(text));
  }
}

TEST_CASE("A path gives the text of a column") {
  RecordFields record(std::nullopt, kOrderJson);
  const auto column = [&](const char* path) { return required(FieldPath::parse(path)).text(record); };
  CHECK(column("id") == "9007199254740993");
  CHECK(column("customer.name") == "Ann Lee");
  CHECK(column("items.sku") == R"(["a","b"])");
  CHECK(column("@key.id") == "");
}

std::string checked(const std::string& schema, std::string_view json) {
  return or_error(required(compile_json_schema(schema))->encode(json, {}));
}

TEST_CASE("A $ref does not reject a valid value") {
  CHECK(checked(R"({"$ref":"#a","$defs":{"x":{"$anchor":"a"}}})", "1") == "1");
  CHECK(checked(R"({"items":{"$ref":"b.json"},"$defs":{"b":{"$id":"b.json"}}})", "[1]") == "[1]");
  CHECK(checked(R"({"x":false,"items":{"$id":"b.json","x":true,"items":{"$ref":"#/x"}}})", "[[1]]") == "[[1]]");
  const std::string beside = R"("items":{"$ref":"#/x","type":"string"},"x":{}})";
  CHECK(checked("{" + beside, R"(["a"])") == R"(["a"])");
  CHECK(checked(R"({"$schema":"https://json-schema.org/draft/2020-12/schema",)" + beside, "[1]").contains("violates"));
}

TEST_CASE("The error of oneOf names the deepest field") {
  CHECK(checked(R"({"oneOf":[{"properties":{"a":{"type":"integer"}}},{"type":"null"}]})", R"({"a":"x"})") ==
        R"(error: field a: "x" violates "type": "integer")");
}

TEST_CASE("JSON Schema limits the work of comparisons") {
  const std::string texts = R"({"enum":[)" + repeated(R"("",)", 20'000) + R"(""]})";
  CHECK(checked(texts, '"' + std::string(300'000, 'x') + '"').ends_with("too complex"));
}

}  // namespace
}  // namespace kz::schema
