// Property tests for every message at every version: round trips, truncation, corrupt bytes and bounded memory.
#include <doctest/doctest.h>

#include "core/kafka/message/produce.h"
#include "tests/unit/core/kafka/all_messages.h"
#include "tests/unit/core/kafka/random_message.h"

using namespace kz;
using namespace kz::kafka;
using kafka::test::MessageType;

namespace {

// Returns the decoded message, or null if decoding fails.
std::shared_ptr<std::byte> decoded(const MessageType& type, Reader& reader, int16_t version) {
  auto value = type.make();
  return schema::decode_body(*type.schema, value.get(), reader, version) ? value : nullptr;
}

void check_laws(const MessageType& type, int16_t version, Rng& rng) {
  const schema::Message& schema = *type.schema;
  const auto message = type.make();
  kafka::test::randomise(*schema.fields, message.get(), version, rng);
  REQUIRE(check(schema, message.get(), version));
  const Slice bytes = encode_body(schema, message.get(), version);
  CHECK(bytes.size() == size_of(*schema.fields, message.get(), version, schema.is_flexible(version)));
  Reader reader(bytes);
  const auto back = decoded(type, reader, version);
  REQUIRE(back != nullptr);
  CHECK(reader.at_end());
  CHECK(equal(*schema.fields, back.get(), message.get()));
  CHECK(to_json(schema, back.get(), version) == to_json(schema, message.get(), version));
  CHECK(encode_body(schema, back.get(), version).text() == bytes.text());

  for (size_t cut = 0; cut < bytes.size(); ++cut) {
    const Slice part = bytes.sub(0, cut);
    Reader r(part);
    CHECK(decoded(type, r, version) == nullptr);
  }

  for (size_t at = 0; at < bytes.size(); ++at) {
    Slice changed = bytes.detach();
    changed.mutable_bytes()[at] ^= static_cast<std::byte>(rng.between(1, 255));
    Reader r(changed);
    const auto other = decoded(type, r, version);
    if (other == nullptr) continue;
    // An accepted message must round-trip. Its bytes may differ from the input (longer varints, unknown tags).
    const Slice again = encode_body(schema, other.get(), version);
    Reader r2(again);
    const auto third = decoded(type, r2, version);
    REQUIRE(third != nullptr);
    CHECK(r2.at_end());
    CHECK(encode_body(schema, third.get(), version).text() == again.text());
  }
}

// The largest ratio of an array element's size in memory to its minimum size on the wire.
double amplification(const schema::Struct& fields, int16_t version, bool flexible) {
  double worst = 0;
  const auto look = [&](const schema::Field& f) {
    if (!f.in.has(version)) return;
    const schema::Type* type = f.type;
    for (; type->element != nullptr; type = type->element) {
      const schema::Type& element = *type->element;
      if (type->kind != schema::Kind::kArray || element.fields == nullptr) continue;
      const size_t n = size_of(*element.fields, element.fields->defaults, version, flexible);
      worst = std::max(worst, static_cast<double>(element.size) / static_cast<double>(std::max(n, size_t{1})));
    }
    if (type->fields != nullptr) worst = std::max(worst, amplification(*type->fields, version, flexible));
  };
  for (const schema::Field& f : fields.fields) look(f);
  for (const schema::Field& f : fields.tagged) look(f);
  return worst;
}

}  // namespace

TEST_CASE("every message round-trips at every version and tolerates corrupt input") {
  Rng rng(20230207);
  for (const MessageType& type : kafka::test::all_messages()) {
    CAPTURE(type.schema->name);
    for (int16_t v = type.schema->first; v <= type.schema->last; ++v) {
      CAPTURE(v);
      for (int round = 0; round < 4; ++round) check_laws(type, v, rng);
    }
  }
}

TEST_CASE("a message with linked records round-trips at each size around the limit for one encoding pass") {
  const std::string records(10'000, 'r');
  ProduceRequest request;
  request.topic_data.resize(2);
  for (auto& topic : request.topic_data) topic.partition_data.push_back({0, Slice::copy_of(records)});
  for (size_t length = 4000; length < 4200; ++length) {
    request.topic_data[1].name.assign(length, 'n');
    const Slice bytes = encode_body(request, 9);
    Reader reader(bytes);
    const auto back = decode_body<ProduceRequest>(reader, 9);
    REQUIRE(back);
    CHECK(reader.at_end());
    CHECK(equal(*schema_of<ProduceRequest>().fields, schema::address_of(*back), schema::address_of(request)));
  }
}

TEST_CASE("unsupported message versions are rejected") {
  for (const MessageType& type : kafka::test::all_messages()) {
    CAPTURE(type.schema->name);
    const auto value = type.make();
    for (int v : {type.schema->first - 1, type.schema->last + 1}) {
      const auto version = static_cast<int16_t>(v);
      Reader r(Bytes{});
      CHECK(schema::decode_body(*type.schema, value.get(), r, version).error().code == Errc::kUnsupportedVersion);
      CHECK(check(*type.schema, value.get(), version).error().code == Errc::kUnsupportedVersion);
    }
  }
}

TEST_CASE("random bytes never crash a decoder") {
  Rng rng(7);
  for (const MessageType& type : kafka::test::all_messages()) {
    for (int16_t v = type.schema->first; v <= type.schema->last; ++v) {
      for (int round = 0; round < 20; ++round) {
        Slice noise = Slice::allocate(rng.below(100));
        // Small values are plausible counts, so the decoder gets further.
        for (std::byte& b : noise.mutable_bytes()) b = static_cast<std::byte>(rng.chance(0.6) ? rng.below(4) : rng());
        Reader r(noise);
        if (const auto m = decoded(type, r, v)) CHECK_FALSE(to_json(*type.schema, m.get(), v).empty());
      }
    }
  }
}

TEST_CASE("the memory of decoded arrays is bounded by the input size") {
  for (const MessageType& type : kafka::test::all_messages()) {
    CAPTURE(type.schema->name);
    for (int16_t v = type.schema->first; v <= type.schema->last; ++v) {
      CAPTURE(v);
      CHECK(amplification(*type.schema->fields, v, type.schema->is_flexible(v)) <= 48);
    }
  }
}
