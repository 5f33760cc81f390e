#include "core/record_schema/avro.h"

#include "core/base/result.h"
#include "core/bytes/reader.h"
#include "core/bytes/writer.h"
#include "core/record_schema/avro_decoder.h"
#include "core/record_schema/avro_encoder.h"
#include "core/record_schema/guarded_codec.h"

namespace kz::schema {
namespace {

class AvroCodec final : public Codec {
 public:
  explicit AvroCodec(std::unique_ptr<AvroSchema> schema) : schema_(std::move(schema)) {}
  SchemaType type() const override { return SchemaType::kAvro; }
  void mark_branches(Json& value) const override { mark_avro_branches(schema_->root(), value); }

  Fallible<std::string> decode(std::string_view data, const MessageIndexes&) const override {
    if (!omits_length()) return decode_avro(schema_->root(), data);
    Buffer sized;
    sized.varlong(std::ssize(data));
    sized.raw(data);
    return decode_avro(schema_->root(), as_text(sized.bytes()));
  }

  Fallible<std::string> encode(std::string_view json, const MessageIndexes&) const override {
    KZ_TRY(const Json value, Json::parse(json));
    KZ_TRY(std::string data, encode_avro(schema_->root(), value));
    if (omits_length()) data.erase(0, data.size() - static_cast<size_t>(Reader(as_bytes(data)).varlong()));
    return data;
  }

  std::vector<std::string> ignored_rules() const override {
    std::vector<std::string> rules;
    for (const std::string& name : schema_->ignored_logical_types()) {
      rules.push_back("the logical type " + Json{Json::Kind::kString, {}, name}.describe());
    }
    return rules;
  }

 private:
  // Confluent's serializers write a value of the schema "bytes" as it is.
  bool omits_length() const { return schema_->root().kind == AvroType::Kind::kBytes; }

  std::unique_ptr<AvroSchema> schema_;
};

}  // namespace

Fallible<std::unique_ptr<Codec>> compile_avro(std::string_view text, std::span<const NamedSchema> references) {
  return compile_guarded(text, references, [&]() -> Fallible<std::unique_ptr<Codec>> {
    KZ_TRY(auto schema, AvroSchema::parse(text, references));
    return std::make_unique<AvroCodec>(std::move(schema));
  });
}

}  // namespace kz::schema
