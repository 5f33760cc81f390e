#include "core/record_schema/avro_schema.h"

#include <algorithm>
#include <set>

#include "core/base/result.h"
#include "core/text/number.h"

namespace kz::schema {
namespace {

// In the order of AvroType::Kind.
constexpr std::string_view kAvroKindNames[] = {"null",   "boolean", "int",  "long",  "float", "double", "bytes",
                                               "string", "record",  "enum", "array", "map",   "fixed"};

struct AvroTimeType {
  std::string_view name;
  AvroType::Kind stored_as;
  TimeType type;
};
constexpr AvroTimeType kAvroTimeTypes[] = {
    {"date", AvroType::Kind::kInt, {TimeType::Kind::kDate, 0}},
    {"time-millis", AvroType::Kind::kInt, {TimeType::Kind::kTime, 3}},
    {"time-micros", AvroType::Kind::kLong, {TimeType::Kind::kTime, 6}},
    {"timestamp-millis", AvroType::Kind::kLong, {TimeType::Kind::kTimestamp, 3}},
    {"timestamp-micros", AvroType::Kind::kLong, {TimeType::Kind::kTimestamp, 6}},
    {"timestamp-nanos", AvroType::Kind::kLong, {TimeType::Kind::kTimestamp, 9}},
    {"local-timestamp-millis", AvroType::Kind::kLong, {TimeType::Kind::kLocalTimestamp, 3}},
    {"local-timestamp-micros", AvroType::Kind::kLong, {TimeType::Kind::kLocalTimestamp, 6}},
    {"local-timestamp-nanos", AvroType::Kind::kLong, {TimeType::Kind::kLocalTimestamp, 9}},
};

void read_logical_type(AvroType& type, const Json& json) {
  using enum AvroType::Kind;
  const std::string_view name = json.text_of("logicalType");
  for (const AvroTimeType& time : kAvroTimeTypes) {
    if (time.name == name && time.stored_as == type.kind) type.time = time.type;
  }
  type.uuid = name == "uuid" && (type.kind == kString || type.fixed_bytes == kUuidBytes);
  if (name != "decimal" || (type.kind != kBytes && type.kind != kFixed) || type.fixed_bytes > kDecimalBytesMax) return;
  const auto precision = parse_integer_in<int32_t>(json.text_of("precision"), 1, kDecimalDigitsMax);
  const auto scale = json.find("scale") ? parse_integer_in<int32_t>(json.text_of("scale"), 0) : 0;
  if (precision && scale && *scale <= *precision) type.decimal = {*precision, *scale};
}

std::string avro_full_name(const std::string& name, const std::string& space) {
  return name.contains('.') || space.empty() ? name : space + "." + name;
}

}  // namespace

Fallible<std::unique_ptr<AvroSchema>> AvroSchema::parse(std::string_view text,
                                                        std::span<const NamedSchema> references) {
  auto schema = std::make_unique<AvroSchema>();
  for (const NamedSchema& reference : references) {
    if (const Parsed type = schema->parse_text(reference.text); !type) {
      return failure("reference " + reference.name, type.error());
    }
  }
  KZ_TRY(schema->root_, schema->parse_text(text));
  return schema;
}

AvroSchema::Parsed AvroSchema::parse_text(std::string_view text) {
  KZ_TRY(const Json json, Json::parse_schema(text));
  return parse_type(json, "");
}

void AvroSchema::ignore_logical_type(const Json& json) {
  if (const std::string_view name = json.text_of("logicalType"); !name.empty()) ignored_logical_types_.emplace(name);
}

AvroSchema::Parsed AvroSchema::find_named(const std::string& name, const std::string& space) const {
  for (const std::string& candidate : {avro_full_name(name, space), name}) {
    if (const auto found = named_.find(candidate); found != named_.end()) return found->second;
  }
  return failure("unknown type '" + name + "'");
}

AvroSchema::Parsed AvroSchema::parse_type(const Json& json, const std::string& space) {
  using enum AvroType::Kind;
  if (json.is(Json::Kind::kArray)) {
    AvroType& type = types_.emplace_back(AvroType{kUnion, "union"});
    for (const Json& item : json.items) {
      KZ_TRY(const AvroType* branch, parse_type(item, space));
      if (branch->kind == kUnion) return failure("a union must not contain a union");
      type.children.push_back(branch);
    }
    return &type;
  }
  const Json* name = json.is(Json::Kind::kString) ? &json : json.find("type");
  if (name == nullptr) return failure("expected a type, not " + json.describe());
  if (!name->is(Json::Kind::kString)) return parse_type(*name, space);
  const auto known = std::ranges::find(kAvroKindNames, name->text == "error" ? "record" : name->text);
  const auto kind = static_cast<AvroType::Kind>(known - kAvroKindNames);
  if (known == std::end(kAvroKindNames) || (name == &json && kind >= kRecord)) return find_named(name->text, space);

  AvroType& type = types_.emplace_back(AvroType{kind, std::string(*known)});
  if (kind == kArray || kind == kMap) {
    const std::string member = kind == kArray ? "items" : "values";
    if (json.find(member) == nullptr) return failure("the " + type.name + " has no \"" + member + "\"");
    KZ_TRY(type.children.emplace_back(), parse_type(*json.find(member), space));
  } else if (kind >= kRecord) {
    KZ_RETURN_IF_ERROR(parse_named(type, json, space));
  }
  read_logical_type(type, json);
  if (!type.time && !type.decimal && !type.uuid) ignore_logical_type(json);
  return &type;
}

AvroSchema::Parsed AvroSchema::parse_named(AvroType& type, const Json& json, std::string space) {
  constexpr size_t kNameBytesMax = 1024;  // each nested type copies the namespace
  if (json.text_of("name").empty()) return failure("the " + type.name + " has no name");
  if (const Json* own = json.find("namespace"); own != nullptr && own->is(Json::Kind::kString)) space = own->text;
  type.name = avro_full_name(std::string(json.text_of("name")), space);
  if (type.name.size() > kNameBytesMax) return failure("the name of a type is too long");
  space = type.name.substr(0, type.name.contains('.') ? type.name.rfind('.') : 0);
  named_[type.name] = &type;  // two references may both define a type

  if (type.kind == AvroType::Kind::kFixed) {
    const auto size = parse_integer_in<int32_t>(json.text_of("size"), 0);
    if (!size) return failure(type.name + " has no valid size");
    type.fixed_bytes = static_cast<size_t>(*size);
    return &type;
  }
  const std::string member = type.kind == AvroType::Kind::kEnum ? "symbols" : "fields";
  const Json* list = json.find(member);
  if (list == nullptr || !list->is(Json::Kind::kArray)) return failure(type.name + " has no " + member);
  std::set<std::string_view> field_names;
  for (const Json& item : list->items) {
    if (type.kind == AvroType::Kind::kEnum) {
      type.symbol_indexes.emplace(item.text, std::ssize(type.symbols));
      type.symbols.push_back(item.text);
      continue;
    }
    AvroType::Field field{std::string(item.text_of("name"))};
    if (field.name.empty() || item.find("type") == nullptr || !field_names.insert(item.text_of("name")).second) {
      return failure("each field of " + type.name + " needs a unique name and a type");
    }
    field.json_key = Json{Json::Kind::kString, {}, field.name}.serialize() + ":";
    KZ_TRY(field.type, parse_type(*item.find("type"), space));
    if (!field.type->time && !field.type->decimal && !field.type->uuid) ignore_logical_type(item);  // misplaced
    if (const Json* value = item.find("default")) field.default_value = *value;
    type.fields.push_back(std::move(field));
  }
  return &type;
}

}  // namespace kz::schema
