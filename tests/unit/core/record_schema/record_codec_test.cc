// Tests the wire format and the catalog through decode_record() and encode_part().
#include "core/record_schema/record_codec.h"

#include <fmt/format.h>

#include "core/record_schema/avro.h"
#include "tests/unit/core/record_schema/schema_test_helpers.h"

namespace kz::schema {
namespace {

std::string shown_value(SchemaCatalog& catalog, const std::string& hex, const DecodeOptions& options = {},
                        std::optional<std::string_view> header = {}) {
  const DecodedPart part = decode_record(catalog, options, "t", {}, {from_hex(hex), header}).value;
  if (part.error && part.error->missing) return "fetch " + part.error->missing->registry_path();
  return part.error ? "error: " + part.error->message : part.json.value_or("plain");
}

void add_response(SchemaCatalog& catalog, const SchemaKey& key, std::string_view body) {
  catalog.add(key, required(RegisteredSchema::from_response(key, body)));
}

TEST_CASE("A lookup asks for a schema and then for its references") {
  SchemaCatalog catalog;
  CHECK(shown_value(catalog, "6869") == "plain");
  CHECK(shown_value(catalog, "0000000000 00") == "plain");
  CHECK(shown_value(catalog, "0000000007 02") == "fetch /schemas/ids/7");
  add_response(catalog, SchemaKey::id(7),
               R"({"schema":"\"E\"","references":[{"name":"E","subject":"a/b","version":2}]})");
  CHECK(shown_value(catalog, "0000000007 02") == "fetch /subjects/a%2Fb/versions/2?deleted=true");
  catalog.add_failure(SchemaKey::version("a/b", 2), RegisteredSchema::from_response({}, "<html>").error().text());
  CHECK(shown_value(catalog, "0000000007 02").starts_with("error: version 2 of subject a/b: invalid response"));
  add_response(catalog, SchemaKey::version("a/b", 2),
               R"({"schema":"{\"type\":\"enum\",\"name\":\"E\",\"symbols\":[\"A\",\"B\"]}"})");
  CHECK(shown_value(catalog, "0000000007 02") == R"("B")");
  CHECK(shown_value(catalog, "0000000007 04") == "error: schema 7: E has no index 2");
}

TEST_CASE("Protobuf has message indexes after the id, which may be in a header") {
  SchemaCatalog catalog;
  const char* body = R"({"schemaType":"PROTOBUF","schema":"message A {} message B { optional int32 n = 1; }"})";
  add_response(catalog, SchemaKey::id(1), body);
  CHECK(shown_value(catalog, "0000000001 00") == "{}");
  CHECK(shown_value(catalog, "0000000001 0202 0807") == R"({"n":7})");
  CHECK(shown_value(catalog, "0000000001 01") == "error: schema 1: the message indexes are invalid");
  CHECK(hex_text(required(encode_part({catalog.lookup(SchemaKey::id(1))->codec, {1}, 1}, R"({"n":7})"))) ==
        "000000000102020807");
  add_response(catalog, SchemaKey::guid("00010203-0405-0607-0809-0a0b0c0d0e0f"), body);
  CHECK(shown_value(catalog, "0807", {}, from_hex("01 000102030405060708090a0b0c0d0e0f 0202")) == R"({"n":7})");
  catalog.add_failure(for_subject(SchemaKey::id(2), "t-value"), "not found");
  CHECK(shown_value(catalog, "0000000002 00 0807", {.protobuf_by_number = true}) == R"({"1":7})");
}

TEST_CASE("A chosen schema decodes data with and without a prefix") {
  SchemaCatalog catalog;
  const DecodeOptions options{.value_schema = {required(compile_avro(R"(["double"])"))}};
  CHECK(shown_value(catalog, "00 0100000000 00f03f", options) == "1.0000000000000002");
  CHECK(shown_value(catalog, "0000000009 00 000000000000f03f", options) == "1");
}

TEST_CASE("The topic _schemas registers and deletes versions") {
  SchemaCatalog catalog;
  const auto key = [](int version, const char* more = "") {
    return fmt::format(R"({{"keytype":"SCHEMA","subject":"s","version":{}{}}})", version, more);
  };
  const auto latest = [&] {
    const RegisteredSchema* schema = catalog.find(SchemaKey::version("s", SchemaKey::kLatest));
    return schema == nullptr ? 0 : schema->id;
  };
  catalog.apply(SubjectChange::parse(0, key(1), R"({"id":1,"schema":"\"int\"","deleted":false})"));
  catalog.apply(SubjectChange::parse(1, key(2, R"(,"seq":1)"), R"({"id":2,"schema":"\"int\""})"));
  catalog.apply(SubjectChange::parse(2, key(2, R"(,"seq":1)"), R"({"id":2,"schema":"\"null\""})"));
  catalog.apply(SubjectChange::parse(3, R"({"keytype":"SCHEMA","subject":":.other:s","version":1})",
                                     R"({"id":2,"schema":"\"null\""})"));
  catalog.apply(SubjectChange::parse(4, "not JSON", ""));
  CHECK(latest() == 2);
  CHECK(shown_value(catalog, "0000000002 02") == "1");
  catalog.apply(SubjectChange::parse(5, key(2), R"({"id":2,"schema":"\"int\"","deleted":true})"));
  CHECK(latest() == 1);
  catalog.apply(SubjectChange::parse(6, R"({"keytype":"DELETE_SUBJECT","subject":"s"})", R"({"version":2})"));
  CHECK(latest() == 0);
  catalog.apply(SubjectChange::parse(7, key(1), std::nullopt));
  CHECK(shown_value(catalog, "0000000001 02") == "1");
}

TEST_CASE("The records of __consumer_offsets are decoded") {
  SchemaCatalog catalog;
  const auto record = decode_record(catalog, {}, "__consumer_offsets", {from_hex("0001 000167 000174 00000002")},
                                    {from_hex("0003 0000000000000007 ffffffff 0000 0000000000000001")});
  CHECK(record.key.json.value() == R"({"type":"OffsetCommit","group":"g","topic":"t","partition":2})");
  CHECK(record.value.json.value() == R"({"offset":7,"leaderEpoch":-1,"metadata":"","commitTimestamp":1})");
}

TEST_CASE("If data decodes with and without a prefix, the schema's id decides") {
  SchemaCatalog catalog;
  DecodeOptions options{.value_schema = {required(compile_avro(R"({"type":"record","name":"R","fields":[
      {"name":"a","type":"long"},{"name":"b","type":{"type":"array","items":"int"}}]})"))}};
  CHECK(shown_value(catalog, "000c020202 0e021200", options) == R"({"a":0,"b":[1,1,1,7,1,9]})");
  options.value_schema.id = 1;
  CHECK(shown_value(catalog, "000c020202 0e021200", options) == R"({"a":7,"b":[9]})");
}

TEST_CASE("The catalog limits the size of references and the codecs that it keeps") {
  SchemaCatalog catalog;
  RegisteredSchema many{.text = R"("int")"};
  for (int i = 0; i < 30; ++i) many.references.push_back({std::to_string(i), SchemaKey::id(1)});
  catalog.add(SchemaKey::id(1), {.text = R"("int")" + std::string(100'000, ' ')});
  catalog.add(SchemaKey::id(2), many);
  CHECK(shown_value(catalog, "0000000002 02").ends_with("its references have more than 2097152 bytes"));

  const std::weak_ptr<const Codec> first = catalog.lookup(SchemaKey::id(1))->codec;
  CHECK_FALSE(first.expired());
  for (int id = 3; id < 1100; ++id) {
    catalog.add(SchemaKey::id(id), {.text = R"("int")"});
    REQUIRE(catalog.lookup(SchemaKey::id(id)));
  }
  CHECK(first.expired());
  CHECK(shown_value(catalog, "0000000001 02") == "1");
}

}  // namespace
}  // namespace kz::schema
