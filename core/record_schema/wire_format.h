// Confluent's wire format, which ties a key or value to a schema in a registry. Pure functions.
//
//   prefixed := 0x00 id:int32 [indexes] data
//   or the header __key_schema_id or __value_schema_id := (0x00 id:int32 | 0x01 guid:16) [indexes]
//   indexes  := 0x00 | count index...       Protobuf only; zigzag varints; 0x00 is the first message
//
// Source: "Formats, Serializers, and Deserializers" in Confluent's Schema Registry documentation.
#pragma once
#include <compare>
#include <optional>

#include "core/record_schema/codec.h"

namespace kz::schema {

inline constexpr std::string_view kKeySchemaHeader = "__key_schema_id";
inline constexpr std::string_view kValueSchemaHeader = "__value_schema_id";

// One of the three ways to address a schema in a registry.
struct SchemaKey {
  enum class Kind : uint8_t { kId, kGuid, kVersion };
  static constexpr int32_t kLatest = -1;

  Kind kind = Kind::kId;
  std::string name{};  // the GUID in its text form, or the subject
  int32_t number = 0;  // the id or the version

  static SchemaKey id(int32_t schema_id) { return {Kind::kId, {}, schema_id}; }
  static SchemaKey guid(std::string text) { return {Kind::kGuid, std::move(text), 0}; }
  static SchemaKey version(std::string subject, int32_t v) { return {Kind::kVersion, std::move(subject), v}; }

  // Such as "schema 7" or "version 2 of subject orders-value".
  std::string text() const;
  // The path of the GET request that returns this schema.
  std::string registry_path() const;
  friend auto operator<=>(const SchemaKey&, const SchemaKey&) = default;
};

// These remove what they read from `rest`. Ids are positive. A GUID is valid only in a header.
std::optional<SchemaKey> take_schema_id(std::string_view& rest);
std::optional<SchemaKey> take_header_schema_id(std::string_view& rest);
std::optional<MessageIndexes> take_message_indexes(std::string_view& rest);

// The bytes before the data. `message` is empty unless the schema is Protobuf.
std::string wire_prefix(int32_t schema_id, const MessageIndexes& message);

}  // namespace kz::schema
