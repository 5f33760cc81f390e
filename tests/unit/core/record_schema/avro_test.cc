// Tests the Avro codec with the examples of the specification, the edges of each type, and hostile input.
// tests/interop/test_schema_serializers.py compares it with other implementations.
#include "core/record_schema/avro.h"

#include "core/record_schema/guarded_codec.h"
#include "tests/unit/core/record_schema/schema_test_helpers.h"

namespace kz::schema {
namespace {

std::unique_ptr<Codec> avro(std::string_view text) { return required(compile_avro(text)); }

constexpr const char* kAvroList =
    R"({"type":"record","name":"List","fields":[{"name":"next","type":["null","List"]}]})";

TEST_CASE("Avro values have one encoding and one JSON form") {
  const char* const kCases[][3] = {
      {R"("long")", "7f", "-64"},
      {R"("long")", "feffffffffffffffff01", "9223372036854775807"},
      {R"("long")", "ffffffffffffffffff01", "-9223372036854775808"},
      {R"("float")", "cdcccc3d", "0.1"},
      {R"("float")", "ffff7f7f", "3.4028235e+38"},
      {R"("double")", "000000000000f0ff", R"("-Infinity")"},
      {R"("string")", "06666f0a", R"("fo\n")"},
      {R"("bytes")", "ff00", R"("/wA=")"},
      {R"(["null","bytes"])", "0204ff00", R"("/wA=")"},
      {R"(["long","string"])", "020237", R"("7")"},
      {R"({"type":"array","items":"long"})", "04063600", "[3,27]"},
      {R"({"type":"map","values":"boolean"})", "0202610100", R"({"a":true})"},
      {R"({"type":"enum","name":"E","symbols":["A","B"]})", "02", R"("B")"},
      {kAvroList, "0200", R"({"next":{"next":null}})"},
      {R"({"type":"int","logicalType":"date"})", "01", R"("1969-12-31")"},
      {R"({"type":"int","logicalType":"date"})", "feffffff0f", "2147483647"},
      {R"({"type":"int","logicalType":"time-millis"})", "02", R"("00:00:00.001")"},
      {R"({"type":"long","logicalType":"timestamp-micros"})", "01", R"("1969-12-31T23:59:59.999999Z")"},
      {R"({"type":"long","logicalType":"timestamp-nanos"})", "ffffffffffffffffff01",
       R"("1677-09-21T00:12:43.145224192Z")"},
      {R"({"type":"long","logicalType":"unknown"})", "02", "1"},
      {R"([{"type":"bytes","logicalType":"decimal","precision":4,"scale":2}])", "000280", R"("-1.28")"},
      {R"([{"type":"bytes","logicalType":"decimal","precision":4,"scale":2}])", "00040080", R"("1.28")"},
      {R"({"type":"fixed","name":"F","size":3,"logicalType":"decimal","precision":4,"scale":3})", "ffffff",
       R"("-0.001")"},
      {R"({"type":"fixed","name":"F","size":16,"logicalType":"uuid"})", "000102030405060708090a0b0c0d0e0f",
       R"("00010203-0405-0607-0809-0a0b0c0d0e0f")"},
  };
  for (const auto& [schema, hex, json] : kCases) {
    const auto codec = avro(schema);
    CHECK(decoded(*codec, hex) == json);
    CHECK(encoded(*codec, json) == hex);
  }
  CHECK(decoded(*avro(R"({"type":"array","items":"long"})"), "01 02 06 02 36 00") == "[3,27]");  // a block with a size
}

TEST_CASE("An Avro decimal given as a number is not rounded") {
  const auto codec = avro(R"({"type":"bytes","logicalType":"decimal","precision":30,"scale":2})");
  CHECK(decoded(*codec, encoded(*codec, "1234567890123456789012345678.91")) == R"("1234567890123456789012345678.91")");
  CHECK(encoded(*codec, "0.001") == "error: expected a decimal of precision 30 and scale 2, not 0.001");
  CHECK(encoded(*codec, "1e28").starts_with("error"));
}

TEST_CASE("Avro names resolve through namespaces and references") {
  const NamedSchema references[] = {{"a.Id", R"({"type":"fixed","name":"Id","namespace":"a","size":1})"}};
  const auto codec = required(compile_avro(
      R"({"type":"record","name":"a.R","fields":[{"name":"x","type":"Id"},{"name":"y","type":"a.Id"}]})", references));
  CHECK(decoded(*codec, "0000") == R"({"x":"AA==","y":"AA=="})");
  CHECK(compile_avro(R"("a.Id")").error().text() == "unknown type 'a.Id'");
}

TEST_CASE("Hostile Avro data ends at a limit") {
  const auto nulls = avro(R"({"type":"array","items":"null"})");
  CHECK(decoded(*nulls, "feffffff0f 00") == "error: more than 1000000 values");
  std::string deep;
  for (int i = 0; i < 200; ++i) deep += "02";
  CHECK(decoded(*avro(kAvroList), deep + "00").ends_with("nested more than 100 levels deep"));
  const auto wide = avro(R"({"type":"array","items":{"type":"record","name":"R","fields":[{"type":"null","name":")" +
                         std::string(100'000, 'x') + R"("}]}})");
  CHECK(decoded(*wide, "d00f 00").ends_with("more than 33554432 bytes of JSON"));
  CHECK(decoded(*avro(R"("string")"), "01") == "error: the data is truncated or corrupt");
  CHECK(decoded(*avro(R"("int")"), "0000") == "error: 1 bytes remain after the value");
  CHECK(decoded(*avro(kAvroList), "0204") == "error: field next.next: the union has no index 2");
}

TEST_CASE("Avro encoding applies defaults and names the field that does not fit") {
  const auto codec = avro(R"({"type":"record","name":"Order","fields":[
      {"name":"tag","type":"bytes","default":"\u00ff"},
      {"name":"items","type":["null",{"type":"array","items":{"type":"record","name":"Item","fields":[
        {"name":"count","type":"int"}]}}]}]})");
  CHECK(encoded(*codec, R"({"items":null})") == "02ff00");
  CHECK(encoded(*codec, R"({"items":{"array":[{"count":"1"}]}})") == "02ff02020200");
  CHECK(encoded(*codec, R"({"items":[{"count":1},{"count":2147483648}]})") ==
        "error: field items[1].count: expected an int, not 2147483648");
  CHECK(encoded(*codec, R"({"items":7})") == "error: field items: expected null or an array, not 7");
  CHECK(encoded(*codec, "{}") == "error: field items: missing, and the schema has no default");
  CHECK(encoded(*codec, R"({"items":null,"itmes":1})") == "error: field itmes: Order has no such field");
  const auto time = avro(R"({"type":"long","logicalType":"timestamp-millis"})");
  CHECK(encoded(*time, R"("1970-01-01T02:00:00+02:00")") == "00");
  CHECK(encoded(*time, R"("1970-01-01T00:00:00.0001Z")").starts_with("error"));
  CHECK(encoded(*time, R"("1970-02-30T00:00:00Z")").starts_with("error"));
}

TEST_CASE("An Avro number takes the branch that rounds it least") {
  const auto branch = [](const char* schema, const char* json) { return encoded(*avro(schema), json).substr(0, 2); };
  CHECK(branch(R"(["null","double","long"])", "9007199254740993") == "04");
  CHECK(branch(R"(["null","double","long"])", R"("9007199254740993")") == "04");
  CHECK(branch(R"(["null","double","long"])", "7") == "02");
  CHECK(branch(R"(["float","double"])", "0.1234567890123") == "02");
  CHECK(branch(R"(["float","double"])", "0.12345678901234567890123") == "02");
  CHECK(branch(R"(["float","double"])", "0.5") == "00");
  CHECK(branch(R"(["null","float"])", "0.1") == "02");
}

TEST_CASE("A null Avro namespace is the enclosing one") {
  required(compile_avro(R"({"type":"record","name":"n.R","fields":[
      {"name":"a","type":{"type":"enum","name":"E","namespace":null,"symbols":["A"]}},{"name":"b","type":"n.E"}]})"));
}

TEST_CASE("Errors are short and keep their reason") {
  const std::string name(5000, 'x');
  const std::string deep =
      decoded(*avro(R"({"type":"record","name":"R","fields":[{"type":"R","name":")" + name + R"("}]})"), "");
  CHECK(deep.size() < kErrorBytesMax);
  CHECK(deep.ends_with("nested more than 100 levels deep"));
  CHECK(encoded(*avro(R"({"type":"enum","name":"E","symbols":[")" + name + R"("]})"), "7").ends_with("..., not 7"));
  CHECK(compile_avro('"' + name + '"').error().text().size() == kErrorBytesMax + 3);
  const auto thrown = compile_guarded("", {}, []() -> Fallible<std::unique_ptr<Codec>> { throw std::bad_alloc(); });
  CHECK(thrown.error().text() == "there is not enough memory for it");
}

TEST_CASE("Avro limits the work, and not only the number of values") {
  const auto records = avro(R"({"type":"record","name":"A","fields":[{"name":"s","type":"string"},{"name":"n","type":[
      "A",{"type":"record","name":"B","fields":[{"name":"s","type":"string"},{"name":"n","type":["A","B"]}]}]}]})");
  const std::string level = R"({"s":")" + std::string(100'000, 'x') + R"(","n":)";
  CHECK(encoded(*records, repeated(level, 14) + "1" + repeated("}", 14)).ends_with("too complex"));
  const auto decimals = avro(R"({"type":"array","items":{"type":"bytes","logicalType":"decimal","precision":1000}})");
  const std::string zero = from_hex("c806") + std::string(420, '\0');
  CHECK(or_error(decimals->decode(from_hex("d00f") + repeated(zero, 1000) + '\0', {})).ends_with("too complex"));
}

}  // namespace
}  // namespace kz::schema
