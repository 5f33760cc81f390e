// Tests the Protobuf codec, and decoding by field number.
#include "core/record_schema/protobuf.h"

#include "core/bytes/base64.h"
#include "core/record_schema/protobuf_wire.h"
#include "tests/unit/core/record_schema/schema_test_helpers.h"

namespace kz::schema {
namespace {

Fallible<std::unique_ptr<Codec>> proto3(const std::string& body) {
  return compile_protobuf("syntax = \"proto3\"; " + body, [](const std::string& name) -> std::optional<std::string> {
    if (name == "id.proto") return "syntax = \"proto3\"; message Id { uint64 n = 1; }";
    if (name == "cycle.proto") return "import \"cycle.proto\";";
    return std::nullopt;
  });
}

TEST_CASE("Protobuf shows defaults, exact integers and unknown fields") {
  const auto codec = required(proto3(R"(import "id.proto";
      message M { Id id = 1; int32 item_count = 2; map<int32, bytes> tags = 3; optional string note = 4; })"));
  const std::string json = R"({"id":{"n":"18446744073709551615"},"item_count":0,"tags":{"1":"/w=="}})";
  CHECK(decoded(*codec, encoded(*codec, json)) == json);
  CHECK(decoded(*codec, "4807") == R"({"item_count":0,"tags":{},"9":7})");
  CHECK(decoded(*codec, "0a05") == "error: the data is not a valid M");
  CHECK(encoded(*codec, R"({"item_count":"many"})").contains("item_count"));
  CHECK(encoded(*codec, R"({"nmae":1})").contains("nmae"));
}

TEST_CASE("Protobuf accepts a byte order mark, and counts defaults as values, as a field condition does") {
  std::string text = "\xEF\xBB\xBFsyntax = \"proto3\"; message M { repeated W w = 1; } message W {", data;
  for (int i = 1; i <= 50; ++i) text += " bool f" + std::to_string(i) + " = " + std::to_string(i) + ";";
  for (int i = 0; i < 21'000; ++i) data += "\x0a\x02\x08\x01";
  CHECK(required(compile_protobuf(text + "}", {}))->decode(data, {0}).error().text().contains("values"));
}

TEST_CASE("Protobuf's well-known types have their JSON forms") {
  const auto codec = required(proto3(R"(import "google/protobuf/timestamp.proto"; import "google/protobuf/any.proto";
      import "google/protobuf/struct.proto"; import "google/protobuf/wrappers.proto";
      import "google/protobuf/duration.proto"; import "id.proto";
      message M { google.protobuf.Timestamp at = 1; repeated google.protobuf.Any any = 2; google.protobuf.Struct s = 3;
        google.protobuf.Int32Value n = 4; google.protobuf.Duration d = 5; })"));
  const std::string json =
      R"({"at":"2024-05-01T12:00:00.250Z","any":[{"@type":"type.googleapis.com/Id","n":"1"},)"
      R"({"@type":"type.googleapis.com/google.protobuf.Duration","value":"1s"}],"s":{"a":[1,null,"x"]},"n":0,"d":"1.500s"})";
  CHECK(decoded(*codec, encoded(*codec, json)) == json);
  CHECK(decoded(*codec, "1206 0a0178 1201ff") == R"({"any":[{"@type":"x","value":"/w=="}]})");
  CHECK_FALSE(proto3("package google.protobuf; message Timestamp {}"));
  CHECK_FALSE(proto3("package google; message protobuf { message Any {} }"));
}

TEST_CASE("The common Protobuf imports are built in") {
  for (const std::string name :
       {"calendar_period", "color", "date", "datetime", "dayofweek", "decimal", "expr", "fraction", "interval",
        "latlng", "localized_text", "money", "month", "phone_number", "postal_address", "quaternion", "timeofday"}) {
    required(proto3("import \"google/type/" + name + ".proto\";"));
  }
  required(proto3(R"(import "confluent/meta.proto"; import "confluent/type/decimal.proto";
      message M { confluent.type.Decimal d = 1 [(confluent.field_meta) = {params: [{key: "scale", value: "2"}]}]; })"));
}

TEST_CASE("Message indexes do not count the entries of maps") {
  const auto codec =
      required(proto3("package p; message A {} message B { map<string, int32> m = 1; message C { bool c = 1; } }"));
  CHECK(required(codec->find_message("B.C")) == MessageIndexes{1, 0});
  CHECK(decoded(*codec, "0801", {1, 0}) == R"({"c":true})");
  CHECK(decoded(*codec, "0801", {1, 1}) == R"({"c":true})");
  CHECK(decoded(*codec, "", {-1}) == "error: the schema has no message at [-1]");
  CHECK(codec->find_message("D").error().text() == "the schema has no message D; it has p.A, p.B");
}

TEST_CASE("An invalid or hostile .proto file is an error") {
  CHECK(proto3("\nmessage M { int32 }").error().text().starts_with("line 2: "));
  CHECK(proto3("import \"absent.proto\";").error().text() == "the import absent.proto was not found");
  CHECK(proto3("import \"cycle.proto\";").error().text() == "the imports form a cycle");
  std::string deep;
  for (int i = 0; i < 10'000; ++i) deep += "message M { /* } */";
  CHECK(proto3(deep).error().text() == "nested more than 32 levels deep");
  CHECK(proto3("} " + deep).error().text() == "nested more than 32 levels deep");
}

TEST_CASE("Protobuf without a schema is shown by field number") {
  CHECK(or_error(decode_protobuf_by_number(from_hex("0807 1202 6869 0808 1a02 0801 2201ff 2d01000000"))) ==
        R"({"1":[7,8],"2":"hi","3":{"1":1},"4":{"base64":"/w=="},"5":1})");
  CHECK_FALSE(decode_protobuf_by_number(from_hex("1205 00")));
}

std::unique_ptr<Codec> proto2(const std::string& text) {
  return required(compile_protobuf(text, [](const std::string&) { return std::nullopt; }));
}

TEST_CASE("Message indexes count the map entries that the text spells out") {
  const auto codec = required(proto3(R"(message Outer { repeated LabelsEntry labels = 1;
      message LabelsEntry { option map_entry = true; string key = 1; string value = 2; }
      message Created { int32 created = 1; } message Deleted { int32 deleted = 1; } })"));
  CHECK(decoded(*codec, "0807", {0, 1}) == R"({"created":7})");
  CHECK(required(codec->find_message("Outer.Created")) == MessageIndexes{0, 1});
  CHECK(decoded(*codec, "0a03 0a0161") == R"({"labels":{"a":""}})");
}

TEST_CASE("Protobuf scalars, groups and extensions have their wire forms") {
  const auto codec = proto2(R"(message M { optional int32 a = 1; optional sint32 b = 2; optional sfixed32 c = 3;
      optional double d = 4; repeated uint32 e = 5 [packed = true]; repeated bool f = 6;
      optional group G = 7 { required float x = 1; } extensions 9; } extend M { optional sint64 y = 9; })");
  const std::string json = R"({"a":-1,"b":-2,"c":-3,"d":0,"e":[1,300],"f":[true,false],"g":{"x":1.5}})";
  const std::string hex =
      "08ffffffffffffffffff01 1003 1dfdffffff 210000000000000000 2a0301ac02 30013000 3b0d0000c03f3c";
  CHECK(decoded(*codec, hex) == json);
  CHECK(from_hex(encoded(*codec, json)) == from_hex(hex));
  CHECK(decoded(*codec, "2801 320101 4801") == R"({"e":[1],"f":[true],"[y]":"-1"})");
  CHECK(decoded(*codec, "3b3c") == "error: field g.x: missing, but required");
  CHECK(encoded(*codec, R"({"g":{}})") == "error: field g.x: missing, but required");
}

TEST_CASE("Protobuf fields that occur twice are merged or replaced") {
  const auto codec = required(proto3(R"(message M { map<string, int32> m = 1; oneof o { N n = 2; bool b = 3; } }
      message N { int32 x = 1; int32 y = 2; })"));
  CHECK(decoded(*codec, "0a05 0a0161 1001 0a05 0a0161 1002") == R"({"m":{"a":2}})");
  CHECK(decoded(*codec, "12020801 12021002") == R"({"m":{},"n":{"x":1,"y":2}})");
  CHECK(decoded(*codec, "12020801 1801 12021002") == R"({"m":{},"n":{"x":0,"y":2}})");
  CHECK(decoded(*codec, "23 0801 24 0807") == R"({"m":{},"1":7,"4":{"1":1}})");  // unknown, and of another type
}

TEST_CASE("Protobuf encoding rejects what does not fit") {
  const auto codec = required(proto3(R"(import "google/protobuf/timestamp.proto"; import "google/protobuf/any.proto";
      import "google/protobuf/duration.proto";
      message M { int64 l = 1; repeated int32 r = 2; bool b = 3; google.protobuf.Timestamp t = 4;
        google.protobuf.Any any = 5; map<int32, bool> m = 6; oneof o { bool x = 7; bool y = 8; } })"));
  for (const std::string json :
       {R"({"l":-9223372036854775809})", R"({"l":1.5})", R"({"r":[[1,2],[3]]})", R"({"r":1})", R"({"b":"yes"})",
        R"({"t":{}})", R"({"l":1,"l":2})", R"({"m":{"1":true,"01":true}})", R"({"x":true,"y":true})",
        R"({"any":{"@type":"type.googleapis.com/google.protobuf.Duration","value":{},"value":null}})"}) {
    CHECK_MESSAGE(encoded(*codec, json).starts_with("error: field "), json);
  }
  CHECK(encoded(*codec, R"({"l":1e3,"b":false,"r":[],"t":null,"x":false})") == "08e8073800");
}

TEST_CASE("Options that do not affect the data are not interpreted") {
  const std::string custom = R"(import "google/protobuf/descriptor.proto"; message O { optional O a = 1; reserved "r"; }
      extend google.protobuf.FileOptions { optional O o = 5000; })";
  proto2(custom + "option (o) = {r:" + repeated("[", 20'000) + "}; option (o)" + repeated(".a", 1000) + ".b = 1;");
  // A descriptor with the option (o) = {a{a{...
  proto2(to_base64(from_hex("42ae4e ba3eaa4e 1205 0a016f 1001 42a04e") + repeated("a{", 5008)));
  CHECK(decoded(*proto2("message M { optional M a = 1 [weak = true]; }"), "0a00") == R"({"a":{}})");
}

TEST_CASE("The work of compiling a .proto file is limited") {
  const auto error = [](const std::string& body) {
    const auto codec = proto3(body);
    return codec ? "none" : codec.error().text();
  };
  CHECK(error("message M { reserved 1" + repeated(",1", 1500) + "; }").ends_with("reserved or extension ranges"));
  CHECK(error("message " + std::string(300, 'M') + " { bool " + std::string(300, 'f') + " = 1; }") ==
        "a name is too long");
  CHECK(error(repeated(";", 150'000)) == "the schema has too many definitions");
  CHECK(error(repeated("message M { E e = 1 [default = }];", 100)) == "nested more than 32 levels deep");
  CHECK(error("message M {" + repeated("optional bool a = 1;", 10'000) + "}") == "line 1: a is already defined");
  CHECK(error("message M {" + repeated("optional;", 10'000) + "}").starts_with("line 1: "));
}

TEST_CASE("A small Protobuf value cannot cause much work") {
  std::string fields;
  for (int i = 1; i <= 5000; ++i) fields += "optional bool f" + std::to_string(i) + " = " + std::to_string(i) + ";";
  const auto codec = proto2("message M { repeated W w = 1; } message W {" + fields + "}");
  CHECK(decoded(*codec, "0a00") == R"({"w":[{}]})");
  CHECK(or_error(codec->decode(repeated(from_hex("0a00"), 1'100'000), {0})).ends_with("too complex"));
}

}  // namespace
}  // namespace kz::schema
