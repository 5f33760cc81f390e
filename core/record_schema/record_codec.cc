#include "core/record_schema/record_codec.h"

#include "core/base/result.h"
#include "core/kafka/internal_topics.h"
#include "core/record_schema/exact_json.h"
#include "core/record_schema/internal_records.h"
#include "core/record_schema/protobuf_wire.h"
#include "core/text/join.h"

namespace kz::schema {
namespace {

// A part without its schema id.
struct FramedPart {
  std::optional<SchemaKey> schema{};
  std::string_view data{};
  std::optional<std::string_view> header{};  // the rest of it, if it had the id

  static FramedPart of(const RecordPart& part) {
    FramedPart framed{.data = *part.data, .header = part.schema_header};
    if (framed.header) framed.schema = take_header_schema_id(*framed.header);
    if (framed.schema) return framed;
    framed.header.reset();
    framed.schema = take_schema_id(framed.data);
    return framed;
  }
  Fallible<MessageIndexes> take_indexes() {
    if (auto indexes = take_message_indexes(header ? *header : data)) return std::move(*indexes);
    return failure("the message indexes are invalid");
  }
};

MessageIndexes message_or_first(const ChosenSchema& chosen) {
  return chosen.message.empty() && chosen.codec->type() == SchemaType::kProtobuf ? MessageIndexes{0} : chosen.message;
}

// Sets the schema's message to the one that the part names, unless it has one.
Fallible<std::string> decode_framed(ChosenSchema& schema, FramedPart framed) {
  if (framed.schema && schema.codec->type() == SchemaType::kProtobuf) {
    KZ_TRY(MessageIndexes named, framed.take_indexes());
    if (schema.message.empty()) schema.message = std::move(named);
  }
  schema.message = message_or_first(schema);
  return schema.codec->decode(framed.data, schema.message);
}

// Avro data without a prefix can look as if it had one. Data must be used up, so a wrong guess rarely decodes.
// If both readings decode, the one that encode_part() would have written applies.
Fallible<std::string> decode_as_chosen(ChosenSchema& chosen, const FramedPart& framed, std::string_view whole) {
  const bool may_lack_prefix = framed.schema && !framed.header && chosen.codec->type() != SchemaType::kProtobuf;
  auto json = decode_framed(chosen, framed);
  if (may_lack_prefix && (!json || chosen.id == 0)) {
    if (auto unprefixed = chosen.codec->decode(whole, {})) return unprefixed;
  }
  if (framed.schema && !framed.header) chosen.id = framed.schema->number;  // encoding must restore the prefix
  return json;
}

Fallible<std::string> decode_framed_by_number(FramedPart framed) {
  if (framed.schema) KZ_RETURN_IF_ERROR(framed.take_indexes());
  return decode_protobuf_by_number(framed.data);
}

DecodedPart decode_part(SchemaCatalog& catalog, const RecordPart& part, const ChosenSchema& chosen, bool by_number,
                        std::string_view topic, std::string_view subject_suffix) {
  if (!part.data) return {};
  const FramedPart framed = FramedPart::of(part);
  ChosenSchema used = chosen;
  const auto result = [&](Fallible<std::string> json, bool name_schema) -> DecodedPart {
    if (json) return {std::move(*json), framed.schema, {}, std::move(used)};
    return {{}, framed.schema, LookupError{(name_schema ? framed.schema->text() + ": " : "") + json.error().text()}};
  };
  if (chosen.codec != nullptr) return result(decode_as_chosen(used, framed, *part.data), false);
  if (framed.schema) {
    const auto found = catalog.lookup(for_subject(*framed.schema, std::string(topic).append(subject_suffix)));
    if (found) {
      used = {.codec = found->codec, .id = found->id};
      return result(decode_framed(used, framed), true);
    }
    if (found.error().missing || !by_number) return {{}, framed.schema, found.error(), {}, true};
    if (found.error().may_exist)
      return {result(decode_framed_by_number(framed), false).json, framed.schema, found.error(), {}, true};
  }
  return by_number ? result(decode_framed_by_number(framed), false) : DecodedPart{};
}

}  // namespace

Fallible<std::string> encode_part(const ChosenSchema& schema, std::string_view json) {
  const MessageIndexes message = message_or_first(schema);
  KZ_TRY(const std::string data, schema.codec->encode(json, message));
  return schema.id == 0 ? data : wire_prefix(schema.id, message) + data;
}

std::vector<std::string> encoding_warnings(const ChosenSchema& key_schema, const ChosenSchema& value_schema) {
  std::vector<std::string> warnings;
  for (const auto& [part, codec] : {std::pair("key", key_schema.codec), std::pair("value", value_schema.codec)}) {
    const std::string rules = codec == nullptr ? "" : join(codec->ignored_rules(), ", ");
    if (rules.empty()) continue;
    warnings.push_back(fmt::format("kz does not apply {} in the {}'s schema", shortened(rules, kErrorBytesMax), part));
  }
  return warnings;
}

DecodedRecord decode_record(SchemaCatalog& catalog, const DecodeOptions& options, std::string_view topic,
                            RecordPart key, RecordPart value) {
  if (kafka::is_internal_topic(topic) && key.data) {
    auto record = decode_internal_record(topic, *key.data, value.data);
    if (!record) return {.value = {.error = LookupError{record.error().text()}}};
    return {{std::move(record->key)}, {std::move(record->value)}};
  }
  return {decode_part(catalog, key, options.key_schema, false, topic, "-key"),
          decode_part(catalog, value, options.value_schema, options.protobuf_by_number, topic, "-value"),
          key.data && key.data->size() == sizeof(int64_t) && options.key_schema.codec == nullptr};
}

std::string DecodedRecord::problem() const {
  if (value.error) return "value not decoded: " + value.error->message;
  return key.error && !key_may_be_long ? "key not decoded: " + key.error->message : "";
}

}  // namespace kz::schema
