// Codec converts between the binary data of one schema and JSON text. There is an implementation for Avro, Protobuf and
// JSON Schema. Schemas and data are untrusted: an error is a sentence for the user, and all work is bounded.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/failure.h"

namespace kz::schema {

struct Json;

enum class SchemaType : uint8_t { kAvro, kProtobuf, kJson };
// The registry's name for the type.
constexpr std::string_view schema_type_name(SchemaType type) {
  return type == SchemaType::kAvro ? "AVRO" : type == SchemaType::kProtobuf ? "PROTOBUF" : "JSON";
}

// The limits for one key or value.
inline constexpr int kDepthMax = 100;                      // nested records, arrays and maps
inline constexpr size_t kItemsMax = 1'000'000;             // values, which in Avro may take no bytes at all
inline constexpr size_t kJsonBytesMax = size_t{32} << 20;  // of the decoded text, and of the data

inline constexpr size_t kSchemaBytesMax = size_t{2} << 20;  // of a schema together with its references
inline constexpr size_t kErrorBytesMax = 1000;              // a longer error is cut off

// The position of a message in a .proto file: the index of a top-level message, then those of nested ones.
using MessageIndexes = std::vector<int32_t>;

// A schema that another one refers to. The name is a type for Avro, an import for Protobuf and a $ref for JSON Schema.
struct NamedSchema {
  std::string name{};
  std::string text{};
};

// Thread-safe. Only Protobuf uses the `message` parameters.
class Codec {
 public:
  virtual ~Codec() = default;
  virtual SchemaType type() const = 0;
  // Returns one line of JSON. `data` has no prefix, and must be used up.
  virtual Fallible<std::string> decode(std::string_view data, const MessageIndexes& message) const = 0;
  // Returns the data without a prefix. An error names the field that does not fit.
  virtual Fallible<std::string> encode(std::string_view json, const MessageIndexes& message) const = 0;
  // What the schema declares although encode() does not apply it, such as `the logical type "duration"`.
  virtual std::vector<std::string> ignored_rules() const { return {}; }
  // Finds a message by its full name, or by its name within the package.
  virtual Fallible<MessageIndexes> find_message(std::string_view) const {
    return failure("only a Protobuf schema has messages");
  }
  // The inverse of find_message(). Returns "" if there is no such message.
  virtual std::string message_name(const MessageIndexes&) const { return ""; }
  // Sets Json::names_branch in the parsed result of decode().
  virtual void mark_branches(Json&) const {}
};

}  // namespace kz::schema
