// A parsed Avro schema: a graph of types, which has cycles if a record contains itself.
// Source: "Schema Declaration" in the Avro 1.12 specification.
#pragma once
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>

#include "core/base/failure.h"
#include "core/record_schema/codec.h"
#include "core/record_schema/exact_json.h"
#include "core/record_schema/logical_types.h"

namespace kz::schema {

struct AvroType {
  enum class Kind : uint8_t {
    kNull,
    kBoolean,
    kInt,
    kLong,
    kFloat,
    kDouble,
    kBytes,
    kString,
    kRecord,
    kEnum,
    kArray,
    kMap,
    kFixed,
    kUnion,
  };
  struct Field {
    std::string name{};
    std::string json_key{};  // the quoted name and a colon
    const AvroType* type = nullptr;
    std::optional<Json> default_value{};
  };
  struct DecimalType {
    int32_t precision = 0;
    int32_t scale = 0;
  };

  Kind kind = Kind::kNull;
  std::string name{};  // the full name of a record, enum or fixed; otherwise such as "long" or "array"
  std::vector<Field> fields{};
  std::vector<std::string> symbols{};
  std::map<std::string, int64_t> symbol_indexes{};
  std::vector<const AvroType*> children{};  // the branches of a union, or the one type in an array or map
  size_t fixed_bytes = 0;
  // The logical type. As the specification demands, an unknown or invalid one is ignored.
  std::optional<DecimalType> decimal{};
  std::optional<TimeType> time{};
  bool uuid = false;  // a string, or a fixed of kUuidBytes
};

// Immutable.
class AvroSchema {
 public:
  // Each reference may use the types of those before it.
  static Fallible<std::unique_ptr<AvroSchema>> parse(std::string_view text, std::span<const NamedSchema> references);
  const AvroType& root() const { return *root_; }
  // The names of the logical types that are unknown, or invalid where they stand.
  const std::set<std::string>& ignored_logical_types() const { return ignored_logical_types_; }

 private:
  using Parsed = Fallible<const AvroType*>;
  Parsed parse_text(std::string_view text);
  // `space` is the enclosing namespace.
  Parsed parse_type(const Json& json, const std::string& space);
  Parsed parse_named(AvroType& type, const Json& json, std::string space);
  Parsed find_named(const std::string& name, const std::string& space) const;
  void ignore_logical_type(const Json& json);

  std::deque<AvroType> types_;
  std::map<std::string, const AvroType*> named_;
  std::set<std::string> ignored_logical_types_;
  const AvroType* root_ = nullptr;
};

}  // namespace kz::schema
