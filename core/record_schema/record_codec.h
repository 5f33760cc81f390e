// Decodes and encodes the keys and values of records. This is the entry point of core/record_schema; see also
// SchemaCatalog, which supplies the schemas, and fields.h. Not thread-safe.
#pragma once
#include <memory>
#include <optional>

#include "core/base/failure.h"
#include "core/record_schema/catalog.h"

namespace kz::schema {

// A schema that the user chose, instead of one that a record names.
struct ChosenSchema {
  std::shared_ptr<const Codec> codec{};
  MessageIndexes message{};  // from Codec::find_message(); if empty, the one that the record names, or the first
  int32_t id = 0;            // 0 if it is not from a registry
};

// Encodes JSON in Confluent's wire format, or without a prefix if the schema has no id.
Fallible<std::string> encode_part(const ChosenSchema& schema, std::string_view json);
// A sentence for each schema that declares rules which encode_part() does not apply. A codec may be null.
std::vector<std::string> encoding_warnings(const ChosenSchema& key_schema, const ChosenSchema& value_schema);

// The key or the value of a record.
struct RecordPart {
  std::optional<std::string_view> data{};
  std::optional<std::string_view> schema_header{};  // the value of the last kKeySchemaHeader or kValueSchemaHeader
};

// With neither `json` nor `error`, the part is null or plain data.
struct DecodedPart {
  std::optional<std::string> json{};
  std::optional<SchemaKey> schema{};  // the one that the record names
  // Why the part was not decoded. If error->missing is set, fetch that schema into the catalog and decode again.
  std::optional<LookupError> error{};
  ChosenSchema used{};        // encode_part() takes `json` back with it; its codec is null if no schema was used
  bool lacks_schema = false;  // `error` is about the schema, not the data. `json`, if any, has field numbers.
};

struct DecodedRecord {
  DecodedPart key{}, value{};
  // The keys of Java's LongSerializer start with zero bytes too. If such a key names no schema, that is not a problem.
  bool key_may_be_long = false;

  // Such as "value not decoded: REASON", or "".
  std::string problem() const;
};

struct DecodeOptions {
  // If set, these decode every key or value, with or without a prefix.
  ChosenSchema key_schema{}, value_schema{};
  // Shows values whose schema is not available as Protobuf by field number.
  bool protobuf_by_number = false;
};

// Decodes what is in Confluent's wire format, and the records of Kafka's internal topics.
DecodedRecord decode_record(SchemaCatalog& catalog, const DecodeOptions& options, std::string_view topic,
                            RecordPart key, RecordPart value);

}  // namespace kz::schema
