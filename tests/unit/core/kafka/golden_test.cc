// Tests every message and header at every version against bytes and JSON written by Apache Kafka 3.9.1. They must
// decode, print the same JSON and encode to the same bytes.
#include <doctest/doctest.h>

#include <boost/json.hpp>
#include <fstream>
#include <map>

#include "core/kafka/header.h"
#include "tests/unit/core/kafka/all_messages.h"

using namespace kz;
using namespace kz::kafka;
using kafka::test::MessageType;

namespace {

constexpr int32_t kCorrelationId = 0x01020304;

// version -> kind ("body", "json", "header") -> text
using Golden = std::map<int, std::map<std::string, std::string>>;

Golden load(const char* name) {
  std::ifstream in(std::string(KZ_SOURCE_DIR "/tests/golden/kafka_messages/") + name + ".txt");
  REQUIRE(in.is_open());
  Golden golden;
  int version = 0;
  std::string line, kind;
  std::getline(in, line);  // skip the line that names the source
  while (in >> version >> kind) {
    in.get();
    std::getline(in, golden[version][kind]);
  }
  return golden;
}

Slice unhex(const std::string& text) {
  Slice out = Slice::allocate(text.size() / 2);
  for (size_t i = 0; i < out.size(); ++i) {
    out.mutable_bytes()[i] = static_cast<std::byte>(std::stoi(text.substr(2 * i, 2), nullptr, 16));
  }
  return out;
}

std::string hex(Bytes bytes) {
  constexpr char kDigits[] = "0123456789abcdef";
  std::string out;
  for (const std::byte b : bytes) {
    out += kDigits[static_cast<uint8_t>(b) >> 4];
    out += kDigits[static_cast<uint8_t>(b) & 15];
  }
  return out;
}

std::string hex(const Chain& chain) {
  std::string out;
  for (const auto& piece : chain.pieces()) out += hex(std::get<Slice>(piece).bytes());
  return out;
}

// Ignores member order. A masked secret matches any string.
bool same_json(const boost::json::value& ours, const boost::json::value& kafkas) {
  if (ours.is_string() && ours.as_string() == "***") return kafkas.is_string();
  if (ours.is_object() && kafkas.is_object()) {
    const auto& a = ours.as_object();
    const auto& b = kafkas.as_object();
    if (a.size() != b.size()) return false;
    for (const auto& [key, value] : a) {
      const auto* other = b.if_contains(key);
      if (other == nullptr || !same_json(value, *other)) return false;
    }
    return true;
  }
  if (ours.is_array() && kafkas.is_array()) {
    const auto& a = ours.as_array();
    const auto& b = kafkas.as_array();
    if (a.size() != b.size()) return false;
    for (size_t i = 0; i < a.size(); ++i) {
      if (!same_json(a[i], b[i])) return false;
    }
    return true;
  }
  return ours == kafkas;
}

void check_golden(const MessageType& type, int16_t version, const std::map<std::string, std::string>& golden) {
  const Slice bytes = unhex(golden.at("body"));
  Reader reader(bytes);
  const auto message = type.make();
  REQUIRE(schema::decode_body(*type.schema, message.get(), reader, version));
  CHECK(reader.at_end());
  CHECK(hex(encode_body(*type.schema, message.get(), version)) == golden.at("body"));
  CHECK(check(*type.schema, message.get(), version));
  const std::string json = to_json(*type.schema, message.get(), version);
  CAPTURE(json);
  const std::string& kafkas = golden.at("json");
  CAPTURE(kafkas);
  boost::system::error_code error;
  const auto parsed = boost::json::parse(json, error);
  REQUIRE_FALSE(error);
  CHECK(same_json(parsed, boost::json::parse(kafkas)));
}

}  // namespace

TEST_CASE("every message at every version matches Apache Kafka's encoding") {
  for (const MessageType& type : kafka::test::all_messages()) {
    CAPTURE(type.schema->name);
    if (kafka::test::is_newer_api(*type.schema)) continue;
    const Golden golden = load(type.schema->name);
    CHECK(golden.size() ==
          static_cast<size_t>(kafka::test::last_golden_version(*type.schema) - type.schema->first + 1));
    for (const auto& [version, texts] : golden) {
      CAPTURE(version);
      check_golden(type, static_cast<int16_t>(version), texts);
    }
  }
}

TEST_CASE("complete requests and responses match Apache Kafka's encoding") {
  for (const auto& [request, response] : kafka::test::api_messages()) {
    const int16_t key = request.schema->api_key;
    CAPTURE(request.schema->name);
    if (kafka::test::is_newer_api(*request.schema)) continue;
    for (const auto& [v, golden] : load(request.schema->name)) {
      CAPTURE(v);
      const auto version = static_cast<int16_t>(v);
      const Slice frame = unhex(golden.at("header") + golden.at("body"));
      Reader reader(frame);
      const auto header = decode_request_header(reader);
      REQUIRE(header);
      CHECK(header->api_key == key);
      CHECK(header->api_version == version);
      CHECK(header->correlation_id == kCorrelationId);
      const bool has_client_id = request_header_version(key, version) > 0;
      CHECK(header->client_id == (has_client_id ? std::optional<std::string>("golden") : std::nullopt));
      const auto body = request.make();
      REQUIRE(schema::decode_body(*request.schema, body.get(), reader, version));
      CHECK(hex(schema::encode_request(*request.schema, body.get(), version, kCorrelationId, "golden")) == hex(frame));
    }
    for (const auto& [v, golden] : load(response.schema->name)) {
      CAPTURE(v);
      const auto version = static_cast<int16_t>(v);
      const Slice frame = unhex(golden.at("header") + golden.at("body"));
      Reader reader(frame);
      const auto correlation_id = decode_response_header(reader, key, version);
      REQUIRE(correlation_id);
      CHECK(*correlation_id == kCorrelationId);
      const auto body = response.make();
      REQUIRE(schema::decode_body(*response.schema, body.get(), reader, version));
      CHECK(hex(schema::encode_response(*response.schema, body.get(), version, kCorrelationId)) == hex(frame));
    }
  }
}

TEST_CASE("stored records are prefixed with their version") {
  for (const MessageType& type : kafka::test::stored_messages()) {
    CAPTURE(type.schema->name);
    for (const auto& [v, golden] : load(type.schema->name)) {
      const std::string stored = "000" + std::to_string(v) + golden.at("body");
      const Slice bytes = unhex(stored);
      Reader reader(bytes);
      const auto found = schema::decode_version(*type.schema, reader);
      REQUIRE(found);
      CHECK(*found == v);
      const auto record = type.make();
      REQUIRE(schema::decode_body(*type.schema, record.get(), reader, *found));
      CHECK(hex(schema::encode_versioned(*type.schema, record.get(), *found)) == stored);
    }
  }
}
