#include "core/record_schema/json_schema.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "core/base/result.h"
#include "core/record_schema/exact_json.h"
#include "core/record_schema/guarded_codec.h"
#include "core/record_schema/logical_types.h"
#include "core/record_schema/work_budget.h"
#include "core/text/number.h"
#include "core/text/url_encoding.h"

namespace kz::schema {
namespace {

using JsonDocuments = std::map<std::string, Json, std::less<>>;

bool same_json(const Json& a, const Json& b, WorkBudget& budget) {
  if (!budget.spend(8) || a.kind != b.kind || a.items.size() != b.items.size()) return false;
  if (a.is(Json::Kind::kNumber)) {
    return budget.spend(WorkBudget::kPerValue + a.text.size() + b.text.size()) &&
           Decimal::parse(a.text) == Decimal::parse(b.text);
  }
  if (!budget.spend_on_search(1, a.text) || a.text != b.text) return false;
  for (size_t i = 0; i < a.items.size(); ++i) {
    const Json* other = a.is(Json::Kind::kObject) ? budget.find(b, a.items[i].name) : &b.items[i];
    if (other == nullptr || !same_json(a.items[i], *other, budget)) return false;
  }
  return true;
}

bool has_json_type(const Json& value, const Json& type, WorkBudget& budget) {
  constexpr std::string_view kNames[] = {"null", "boolean", "number", "string", "array", "object"};  // of Json::Kind
  if (!budget.spend(8 + (type.text == "integer" ? 32 + value.text.size() : 0))) return false;
  if (type.is(Json::Kind::kArray)) {
    return std::ranges::any_of(type.items, [&](const Json& one) { return has_json_type(value, one, budget); });
  }
  if (type.text != "integer") return type.text == kNames[static_cast<size_t>(value.kind)];
  return value.is(Json::Kind::kNumber) && Decimal::parse(value.text).value_or(Decimal{}).exponent >= 0;
}

// What the bounds of this kind of value apply to: a number itself, or a length.
std::string bounded_quantity(const Json& value) {
  if (value.is(Json::Kind::kNumber)) return value.text;
  if (value.is(Json::Kind::kArray)) return std::to_string(value.items.size());
  return std::to_string(std::ranges::count_if(value.text, [](char c) { return (c & 0xC0) != 0x80; }));
}

struct JsonBound {
  std::string_view keyword;
  Json::Kind applies_to;
  bool (*holds)(std::partial_ordering);
};
constexpr auto kAtLeast = [](std::partial_ordering order) { return std::is_gteq(order); };
constexpr auto kAtMost = [](std::partial_ordering order) { return std::is_lteq(order); };
constexpr JsonBound kJsonBounds[] = {
    {"minimum", Json::Kind::kNumber, kAtLeast},
    {"maximum", Json::Kind::kNumber, kAtMost},
    {"exclusiveMinimum", Json::Kind::kNumber, [](std::partial_ordering order) { return std::is_gt(order); }},
    {"exclusiveMaximum", Json::Kind::kNumber, [](std::partial_ordering order) { return std::is_lt(order); }},
    {"minLength", Json::Kind::kString, kAtLeast},
    {"maxLength", Json::Kind::kString, kAtMost},
    {"minItems", Json::Kind::kArray, kAtLeast},
    {"maxItems", Json::Kind::kArray, kAtMost},
};

// Whether "#" refers to this schema in the references within it.
bool has_own_id(const Json& schema, WorkBudget& budget) {
  const Json* id = budget.find(schema, "$id");
  return id != nullptr && id->is(Json::Kind::kString) && !id->text.empty() && !id->text.starts_with('#');
}

// Follows a JSON pointer (RFC 6901) such as /definitions/item. Returns null if there is no such value. Sets `document`
// to the last schema on the way that has its own $id.
const Json* follow_json_pointer(const Json*& document, std::string_view pointer, WorkBudget& budget) {
  const Json* at = document;
  while (at != nullptr && pointer.starts_with('/')) {
    if (at != document && has_own_id(*at, budget)) document = at;
    const size_t end = std::min(pointer.find('/', 1), pointer.size());
    std::string step = url_decode(pointer.substr(1, end - 1), false);
    pointer.remove_prefix(end);
    for (size_t i = 0; (i = step.find('~', i)) != std::string::npos && budget.spend(step.size()); ++i)
      step.replace(i, 2, step[i + 1] == '1' ? "/" : "~");
    const auto index = at->is(Json::Kind::kArray) ? parse_integer<uint32_t>(step) : std::nullopt;
    at = index && *index < at->items.size() ? &at->items[*index] : budget.find(*at, step);
  }
  return pointer.empty() ? at : nullptr;
}

// The methods return false after they have set error_.
class JsonValidator {
 public:
  explicit JsonValidator(const JsonDocuments& references) : references_(references) {}

  Fallible<void> run(const Json& schema, const Json& value) {
    const bool valid = check({&schema, &schema}, value);
    if (budget_.exhausted()) return failure("the value or the schema is too large or too complex");
    if (valid) return {};
    if (error_.rule != nullptr) {
      error_.message =
          fmt::format("{} violates \"{}\": {}", error_.value->describe(), error_.rule->name, error_.rule->serialize());
    }
    return failure(error_.text());
  }

 private:
  struct Place {
    const Json* document;  // what "#" refers to
    const Json* schema;
    int depth = 0;
    Place at(const Json& inner) const { return {document, &inner, depth + 1}; }
  };

  // anyOf discards most errors, so the message about a violated rule is only written at the end.
  struct Violation : FieldError {
    const Json* rule = nullptr;
    const Json* value = nullptr;
  };

  bool reject(std::string message) {
    error_ = {{std::move(message)}};
    return false;
  }

  bool check(Place place, const Json& value) {
    if (place.depth > 3 * kDepthMax) budget_.spend(WorkBudget::kUnitsMax);
    if (!budget_.spend(WorkBudget::kPerValue + 32 * place.schema->items.size())) return false;
    if (!place.schema->is(Json::Kind::kObject))
      return place.schema->text != "false" || reject("the schema does not allow it");
    // Before draft 2019-09, the keywords beside $ref have no effect. Registries assume draft 7 without $schema.
    const Json* ref = place.schema->find("$ref");
    if (ref != nullptr && !document_text(place, "$schema").substr(0, 64).contains("/draft/20")) {
      return reference(place, *ref, value);
    }
    if (has_own_id(*place.schema, budget_)) place.document = place.schema;
    return std::ranges::all_of(place.schema->items, [&](const Json& rule) { return keyword(place, rule, value); }) &&
           members(place, value) && elements(place, value);
  }

  bool keyword(Place place, const Json& rule, const Json& value) {
    const auto violated = [&] {
      error_ = {{}, &rule, &value};
      return false;
    };
    const auto fits = [&](const Json& schema) { return check(place.at(schema), value); };
    if (rule.name == "type") return has_json_type(value, rule, budget_) || violated();
    if (rule.name == "const") return same_json(value, rule, budget_) || violated();
    if (rule.name == "enum")
      return std::ranges::any_of(rule.items, [&](const Json& v) { return same_json(value, v, budget_); }) || violated();
    if (rule.name == "$ref") return reference(place, rule, value);
    if (rule.name == "allOf") return std::ranges::all_of(rule.items, fits);
    // Alternatives may differ only in keywords that are not checked, so oneOf must accept several matches.
    if (rule.name == "anyOf" || rule.name == "oneOf") return alternatives(place, rule, value);
    const auto bound = std::ranges::find(kJsonBounds, rule.name, &JsonBound::keyword);
    if (bound == std::end(kJsonBounds) || !value.is(bound->applies_to)) return true;
    if (!budget_.spend(WorkBudget::kPerValue + rule.text.size() + value.text.size())) return false;
    const auto limit = Decimal::parse(rule.text), actual = Decimal::parse(bounded_quantity(value));
    return !limit || !actual || bound->holds(*actual <=> *limit) || violated();
  }

  // If no alternative fits, the error is that of the one that got furthest into the value.
  bool alternatives(Place place, const Json& rule, const Json& value) {
    Violation best{{}, &rule, &value};
    for (const Json& schema : rule.items) {
      if (check(place.at(schema), value)) return true;
      if (!budget_.spend(error_.path.size())) return false;
      if (error_.depth >= best.depth) best = std::move(error_);
    }
    error_ = std::move(best);
    return false;
  }

  std::string_view document_text(Place place, std::string_view keyword) {
    const Json* found = budget_.find(*place.document, keyword);
    return found != nullptr ? found->text : std::string_view();
  }

  // Accepts any value if the target is not found, since that may be an $anchor or an $id, which are not searched.
  bool reference(Place place, const Json& rule, const Json& value) {
    const std::string_view target = rule.text;
    if (!budget_.spend(8 * target.size())) return false;
    const size_t hash = std::min(target.find('#'), target.size());
    if (hash > 0 && target.substr(0, hash) != document_text(place, "$id")) {
      const auto found = references_.find(target.substr(0, hash));
      place.document = found == references_.end() ? nullptr : &found->second;
    }
    const Json* schema = follow_json_pointer(place.document, target.substr(std::min(hash + 1, target.size())), budget_);
    return schema == nullptr || check(place.at(*schema), value);
  }

  bool members(Place place, const Json& value) {
    if (!value.is(Json::Kind::kObject)) return true;
    for (const Json& name : place.schema->items_of("required")) {
      if (budget_.find(value, name.text) == nullptr)
        return reject("missing, but required") || error_.in_member(name.text);
    }
    const Json* properties = place.schema->find("properties");
    const Json* others = place.schema->find("patternProperties") ? nullptr : place.schema->find("additionalProperties");
    for (const Json& member : value.items) {
      if (!budget_.spend(4)) return false;
      const Json* schema = properties != nullptr ? budget_.find(*properties, member.name) : nullptr;
      if (schema == nullptr) schema = others;
      if (schema != nullptr && !check(place.at(*schema), member)) return error_.in_member(member.name);
    }
    return true;
  }

  bool elements(Place place, const Json& value) {
    if (!value.is(Json::Kind::kArray)) return true;
    const Json* rest = place.schema->find("items");
    const bool is_tuple = rest != nullptr && rest->is(Json::Kind::kArray);  // draft 7's form of prefixItems
    const std::vector<Json>& prefix = place.schema->items_of(is_tuple ? "items" : "prefixItems");
    if (is_tuple) rest = place.schema->find("additionalItems");
    for (size_t i = 0; i < value.items.size(); ++i) {
      const Json* schema = i < prefix.size() ? &prefix[i] : rest;
      if (schema == nullptr) break;
      if (!check(place.at(*schema), value.items[i])) return error_.in_element(i);
    }
    return true;
  }

  const JsonDocuments& references_;
  WorkBudget budget_;
  Violation error_;
};

class JsonSchemaCodec final : public Codec {
 public:
  JsonSchemaCodec(Json schema, JsonDocuments references)
      : schema_(std::move(schema)), references_(std::move(references)) {}
  SchemaType type() const override { return SchemaType::kJson; }

  Fallible<std::string> decode(std::string_view data, const MessageIndexes&) const override {
    KZ_TRY(const Json value, Json::parse(data));
    return value.serialize();
  }

  Fallible<std::string> encode(std::string_view json, const MessageIndexes&) const override {
    KZ_TRY(const Json value, Json::parse(json));
    KZ_RETURN_IF_ERROR(JsonValidator(references_).run(schema_, value));
    return value.serialize();
  }

 private:
  Json schema_;
  JsonDocuments references_;
};

}  // namespace

Fallible<std::unique_ptr<Codec>> compile_json_schema(std::string_view text, std::span<const NamedSchema> references) {
  return compile_guarded(text, references, [&]() -> Fallible<std::unique_ptr<Codec>> {
    KZ_TRY(Json schema, Json::parse(text));
    JsonDocuments documents;
    for (const NamedSchema& reference : references) {
      KZ_TRY(documents[reference.name], Json::parse(reference.text));
    }
    return std::make_unique<JsonSchemaCodec>(std::move(schema), std::move(documents));
  });
}

}  // namespace kz::schema
