// Tests that encoding applies each rule of a schema, or names it.
#include "core/record_schema/avro.h"
#include "core/record_schema/json_schema.h"
#include "core/record_schema/protobuf.h"
#include "core/record_schema/schema_file.h"
#include "tests/unit/core/record_schema/schema_test_helpers.h"

namespace kz::schema {
namespace {

std::string validated(const std::string& schema, const std::string& json) {
  return or_error(required(compile_json_schema(schema))->encode(json, {}));
}

std::optional<std::string> empty_import(const std::string&) { return "syntax = \"proto3\";"; }

TEST_CASE("Each keyword of JSON Schema tells a valid value from an invalid one") {
  struct Case {
    std::string schema, valid, invalid;
  };
  const Case cases[] = {
      {R"({"pattern":"^[0-9]+$"})", R"("12")", R"("1a")"},
      {R"({"pattern":"(?<n>\\u00e9)\\/"})", R"("aé/b")", R"("e/")"},
      {R"({"pattern":"^[\\p{L} ]{1,255}$"})", R"("Zoë A")", R"("Z0")"},
      {R"({"minProperties":1,"maxProperties":1})", R"({"a":1})", "{}"},
      {R"({"patternProperties":{"^x":{"type":"null"}}})", R"({"x":null,"y":1})", R"({"x1":1})"},
      {R"({"patternProperties":{"^x":{}},"additionalProperties":false})", R"({"x":1})", R"({"y":1})"},
      {R"({"propertyNames":{"maxLength":1}})", R"({"a":1})", R"({"ab":1})"},
      {R"({"dependentRequired":{"a":["b"]}})", R"({"b":1})", R"({"a":1})"},
      {R"({"dependencies":{"a":{"required":["b"]}}})", R"({"a":1,"b":1})", R"({"a":1})"},
      {R"({"multipleOf":0.01})", "19.99", "19.995"},
      {R"({"multipleOf":8})", "1e300", "100"},
      {R"({"minimum":1,"exclusiveMinimum":true})", "1.1", "1"},
      {R"({"uniqueItems":true})", R"([1,"1",[1],{"":1}])", R"([{"a":1,"b":2},{"b":2.0,"a":1}])"},
      {R"({"contains":{"const":1}})", "[2,1]", "[2]"},
      {R"({"contains":{"const":1},"minContains":0,"maxContains":1})", "[]", "[1,1]"},
      {R"({"not":{"type":"null"}})", "1", "null"},
      {R"({"if":{"minimum":5},"then":{"const":7},"else":{"const":1}})", "7", "2"},
      {R"({"oneOf":[{"minimum":2},{"maximum":3}]})", "4", "3"},
      {R"({"$ref":"#a","$defs":{"x":{"$anchor":"a","const":1}}})", "1", "2"},
      {R"({"$ref":"b.json","$defs":{"x":{"$id":"https://example.com/b.json","const":1}}})", "1", "2"},
      {R"({"$ref":"#/$defs/x","const":1,"$defs":{"x":{}}})", "1", "2"},
      {R"({"format":"date"})", R"("2000-02-29")", R"("1900-02-29")"},
      {R"({"format":"date-time"})", R"("2024-05-31T12:00:00.5+02:00")", R"("2024-05-31T12:00:00")"},
      {R"({"format":"email"})", R"("a.b@example.com")", R"("example.com")"},
      {R"({"format":"hostname"})", R"("a-1.example")", R"("a_1")"},
      {R"({"format":"ipv4"})", R"("10.0.0.255")", R"("10.0.0.256")"},
      {R"({"format":"ipv6"})", R"("fe80::1:2")", R"("1::2::3")"},
      {R"({"format":"uri"})", R"("urn:a/b?c")", R"("a/b")"},
      {R"({"format":"json-pointer"})", R"("/a~1b/0")", R"("a")"},
      {R"({"format":"relative-json-pointer"})", R"("1/a")", R"("/a")"},
      {R"({"format":"uuid"})", R"("00010203-0405-0607-0809-0a0b0c0d0e0F")", R"("0001")"},
  };
  for (const Case& c : cases) {
    CHECK_MESSAGE(validated(c.schema, c.valid) == c.valid, c.schema);
    const std::string error = validated(c.schema, c.invalid);
    CHECK_MESSAGE((error.starts_with("error: ") && !error.contains("cannot apply")), c.schema, ": ", error);
  }
}

TEST_CASE("A keyword that cannot be applied is named when writing, and not when reading") {
  const std::pair<std::string, std::string> cases[] = {{"unevaluatedProperties", "false"},
                                                       {"$dynamicRef", R"("#a")"},
                                                       {"$ref", R"("other.json")"},
                                                       {"$ref", R"("#/missing")"},
                                                       {"type", R"("objetc")"},
                                                       {"required", "true"},
                                                       {"minProperties", R"("many")"},
                                                       {"not", "7"},
                                                       {"patternProperties", R"({"(?!a)b":{}})"}};
  for (const auto& [keyword, rule] : cases) {
    const std::string schema = R"({"anyOf":[{")" + keyword + "\":" + rule + "},true]}";
    CHECK_MESSAGE(validated(schema, R"({"a":1})").contains("cannot apply the schema's \"" + keyword), schema);
    CHECK(or_error(required(compile_json_schema(schema))->decode("{}", {})) == "{}");
  }
}

TEST_CASE("Annotations of JSON Schema have no effect") {
  CHECK(validated(R"({"title":"t","default":1,"format":"int64","connect.index":0,"examples":[{"not":{}}]})",
                  R"("a")") == R"("a")");
  CHECK(validated(R"({"$schema":"https://json-schema.org/draft/2020-12/schema","format":"date"})", R"("a")") ==
        R"("a")");
}

TEST_CASE("Avro checks UUIDs and defaults, and lists the logical types that it ignores") {
  const auto codec = required(compile_avro(R"({"type":"record","name":"R","fields":[
      {"name":"id","type":{"type":"string","logicalType":"uuid"},"default":""},
      {"name":"at","type":"long","logicalType":"timestamp-millis","default":0},
      {"name":"sum","type":{"type":"bytes","logicalType":"decimal"},"default":"€"}]})"));
  CHECK(encoded(*codec, R"({"sum":""})") == "000000");
  CHECK(encoded(*codec, R"({"id":"7"})") == R"(error: field id: expected a UUID, not "7")");
  CHECK(encoded(*codec, "{}") == "error: field sum: missing, and its default in the schema is invalid");
  CHECK(codec->ignored_rules() ==
        std::vector<std::string>{R"(the logical type "decimal")", R"(the logical type "timestamp-millis")"});
}

TEST_CASE("The error for a named branch of a union is about its content") {
  const auto codec = required(compile_avro(R"(["null",{"type":"bytes","logicalType":"decimal","precision":9}])"));
  CHECK(encoded(*codec, R"({"bytes":"x"})") == R"(error: expected a decimal of precision 9 and scale 0, not "x")");
}

TEST_CASE("Protobuf rejects an undeclared number of a closed enum, and lists validation options") {
  const std::string body = "enum E { A = 0; } message M { optional E e = 1; }";
  const auto proto2 = required(compile_protobuf("import \"validate/validate.proto\"; " + body, empty_import));
  CHECK(encoded(*proto2, R"({"e":0})") == "0800");
  CHECK(encoded(*proto2, R"({"e":5})") == "error: field e: expected a value of type E, not 5");
  CHECK(proto2->ignored_rules() == std::vector<std::string>{"the options of validate/validate.proto"});
  CHECK(encoded(*required(compile_protobuf("syntax = \"proto3\"; " + body, empty_import)), R"({"e":5})") == "0805");
}

TEST_CASE("The error of a schema file has the line and the cause") {
  const auto error = [](const char* path, const std::string& text) {
    return compile_schema_file(path, text, empty_import).error().text();
  };
  CHECK(error("a.avsc", "// a\n{\"type\": \"int\",\n}").starts_with("line 3: invalid JSON"));
  CHECK(error("a.json", repeated("[", 100'000)) == "line 1: the JSON is too deep: more than 300 levels");
  CHECK(error("/dev/fd/63", "\n") == "the file is empty");
  CHECK(error("/dev/fd/63", R"({"type":"string"})").starts_with("this may be Avro or JSON Schema"));
}

}  // namespace
}  // namespace kz::schema
