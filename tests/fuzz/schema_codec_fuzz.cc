// Fuzzes the parsers of Avro, Protobuf and JSON schemas, and their decoders and encoders. The input is a schema, a line
// break, and the data or JSON. Decoded text must be JSON, and encoded data must decode.
#include "core/base/check.h"
#include "core/record_schema/avro.h"
#include "core/record_schema/exact_json.h"
#include "core/record_schema/json_schema.h"
#include "core/record_schema/protobuf.h"
#include "core/record_schema/protobuf_wire.h"

namespace {

using namespace kz::schema;

// Valid text may exceed the limits of the parser.
void check_is_json(const kz::Fallible<std::string>& text) {
  const auto json = Json::parse(text.value_or("null"));
  KZ_ASSERT(json || json.error().text().contains("too deep") || json.error().text().contains("too large"));
}

void exercise(const kz::Fallible<std::unique_ptr<Codec>>& compiled, std::string_view input) {
  if (!compiled) return;
  const Codec& codec = **compiled;
  const auto decoded = codec.decode(input, {0});
  check_is_json(decoded);
  for (const std::string& json : {std::string(input), decoded.value_or("null")}) {
    const auto data = codec.encode(json, {0});
    if (!data) continue;
    // Defaults can take the data beyond the limits of the decoder.
    const auto again = codec.decode(*data, {0});
    KZ_ASSERT(again || again.error().text().contains("more than") || again.error().text().contains("too large"));
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const std::string_view schema = text.substr(0, text.find('\n'));
  const std::string_view input = text.substr(std::min(schema.size() + 1, size));
  exercise(compile_avro(schema), input);
  exercise(compile_json_schema(schema), input);
  exercise(compile_protobuf(schema, [](const std::string&) { return std::nullopt; }), input);
  check_is_json(decode_protobuf_by_number(input));
  return 0;
}
