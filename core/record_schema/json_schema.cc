#include "core/record_schema/json_schema.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "core/base/result.h"
#include "core/record_schema/exact_json.h"
#include "core/record_schema/guarded_codec.h"
#include "core/record_schema/json_patterns.h"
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

// Returns a text that is the same for values that same_json() finds equal.
std::string canonical_json(const Json& value, WorkBudget& budget) {
  if (!budget.spend(2 * WorkBudget::kPerValue + value.text.size())) return "";
  if (const auto number = value.is(Json::Kind::kNumber) ? Decimal::parse(value.text) : std::nullopt) {
    return fmt::format("{}{}e{}", number->negative ? '-' : '+', number->digits, number->exponent);
  }
  if (value.items.empty()) return value.serialize();
  std::vector<std::string> items;
  for (const Json& item : value.items) {
    items.push_back(fmt::format("{}:{}{}", item.name.size(), item.name, canonical_json(item, budget)));
    budget.spend(items.back().size());
  }
  if (value.is(Json::Kind::kObject)) std::ranges::sort(items);
  return fmt::format("{}{})", value.is(Json::Kind::kObject) ? '{' : '[', fmt::join(items, ","));
}

// Returns nullopt unless the divisor is positive and has at most 18 digits.
std::optional<bool> is_multiple_of(const Decimal& number, const Decimal& divisor) {
  constexpr int64_t kZerosMax = 64;  // more zeros add no factor that such a divisor has
  const auto modulus = parse_integer_in<int64_t>(divisor.digits, 1, 999'999'999'999'999'999);
  if (!modulus || divisor.negative) return std::nullopt;
  if (number.digits.empty() || number.exponent < divisor.exponent) return number.digits.empty();
  const auto zeros = static_cast<size_t>(std::min(number.exponent - divisor.exponent, kZerosMax));
  uint64_t remainder = 0;
  for (const char digit : number.digits + std::string(zeros, '0')) {
    remainder = (10 * remainder + parse_integer<uint8_t>({&digit, 1}).value()) % static_cast<uint64_t>(*modulus);
  }
  return remainder == 0;
}

// Returns nullopt if `type` has an unknown name.
std::optional<bool> has_json_type(const Json& value, const Json& type, WorkBudget& budget) {
  constexpr std::string_view kNames[] = {"null", "boolean", "number", "string", "array", "object"};  // of Json::Kind
  if (!budget.spend(8 + (type.text == "integer" ? 32 + value.text.size() : 0))) return false;
  if (type.is(Json::Kind::kArray)) {
    for (const Json& one : type.items) {
      if (const auto fits = has_json_type(value, one, budget); fits != false) return fits;
    }
    return false;
  }
  if (type.text == "integer") {
    return value.is(Json::Kind::kNumber) && Decimal::parse(value.text).value_or(Decimal{}).exponent >= 0;
  }
  if (std::ranges::find(kNames, type.text) == std::end(kNames)) return std::nullopt;
  return type.text == kNames[static_cast<size_t>(value.kind)];
}

// What the bounds of this kind of value apply to: a number itself, or a length.
std::string bounded_quantity(const Json& value) {
  if (value.is(Json::Kind::kNumber)) return value.text;
  if (!value.is(Json::Kind::kString)) return std::to_string(value.items.size());
  return std::to_string(std::ranges::count_if(value.text, [](char c) { return (c & 0xC0) != 0x80; }));
}

struct JsonBound {
  std::string_view keyword;
  Json::Kind applies_to;
  bool (*holds)(std::partial_ordering);
  std::string_view exclusive_flag{};  // in draft 4, the keyword that excludes the bound if it is true
};
constexpr auto kAtLeast = [](std::partial_ordering order) { return std::is_gteq(order); };
constexpr auto kAtMost = [](std::partial_ordering order) { return std::is_lteq(order); };
constexpr JsonBound kJsonBounds[] = {
    {"minimum", Json::Kind::kNumber, kAtLeast, "exclusiveMinimum"},
    {"maximum", Json::Kind::kNumber, kAtMost, "exclusiveMaximum"},
    {"exclusiveMinimum", Json::Kind::kNumber, [](std::partial_ordering order) { return std::is_gt(order); }},
    {"exclusiveMaximum", Json::Kind::kNumber, [](std::partial_ordering order) { return std::is_lt(order); }},
    {"minLength", Json::Kind::kString, kAtLeast},
    {"maxLength", Json::Kind::kString, kAtMost},
    {"minItems", Json::Kind::kArray, kAtLeast},
    {"maxItems", Json::Kind::kArray, kAtMost},
    {"minProperties", Json::Kind::kObject, kAtLeast},
    {"maxProperties", Json::Kind::kObject, kAtMost},
};

// The kind of value that a keyword needs. A subschema is checked when it is used.
constexpr std::pair<std::string_view, Json::Kind> kJsonKeywordKinds[] = {
    {"$ref", Json::Kind::kString},
    {"allOf", Json::Kind::kArray},
    {"anyOf", Json::Kind::kArray},
    {"dependencies", Json::Kind::kObject},
    {"dependentRequired", Json::Kind::kObject},
    {"dependentSchemas", Json::Kind::kObject},
    {"enum", Json::Kind::kArray},
    {"maxContains", Json::Kind::kNumber},
    {"minContains", Json::Kind::kNumber},
    {"oneOf", Json::Kind::kArray},
    {"pattern", Json::Kind::kString},
    {"patternProperties", Json::Kind::kObject},
    {"prefixItems", Json::Kind::kArray},
    {"properties", Json::Kind::kObject},
    {"required", Json::Kind::kArray},
    {"uniqueItems", Json::Kind::kBoolean},
};

// Whether this is a validation keyword that kz lacks, and that may reject the value. The last three are of draft 3.
bool is_unsupported_keyword(const Json& rule, const Json& value) {
  constexpr std::string_view kOthers[] = {"$dynamicRef", "$recursiveRef", "disallow", "divisibleBy", "extends"};
  if (rule.name == "unevaluatedProperties") return value.is(Json::Kind::kObject) && rule.text != "true";
  if (rule.name == "unevaluatedItems") return value.is(Json::Kind::kArray) && rule.text != "true";
  return std::ranges::find(kOthers, rule.name) != std::end(kOthers);
}

// Returns the first schema within `at` that satisfies the condition, or null.
template <class Condition>
const Json* find_subschema(const Json& at, WorkBudget& budget, const Condition& condition) {
  if (!budget.spend(16 * (1 + at.items.size()))) return nullptr;
  if (at.is(Json::Kind::kObject) && condition(at)) return &at;
  for (const Json& item : at.items) {
    if (const Json* found = find_subschema(item, budget, condition)) return found;
  }
  return nullptr;
}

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
  JsonValidator(const Json& root, const JsonDocuments& references, const JsonPatterns& patterns)
      : root_(root), references_(references), patterns_(patterns) {}

  Fallible<void> run(const Json& value) {
    const bool valid = check({&root_, &root_}, value);
    if (unapplied_) return std::unexpected(*unapplied_);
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

  bool violated(const Json& rule, const Json& value) {
    error_ = {{}, &rule, &value};
    return false;
  }

  // Ends the validation. Its result is unknown, also if the keyword stands within "not" or "anyOf".
  bool cannot_apply(const Json& rule, std::string_view why = "it is not valid") {
    constexpr size_t kShownBytesMax = 200;
    if (budget_.exhausted()) return false;
    unapplied_ = Failure{fmt::format("kz cannot apply the schema's \"{}\": {}", shortened(rule.name, kShownBytesMax),
                                     shortened(rule.serialize(), kShownBytesMax)),
                         std::string(why), "write with a copy of the schema that lacks it (FILE or FILE@ID)"};
    return budget_.spend(WorkBudget::kUnitsMax + 1);
  }

  // `result` is nullopt if the rule is not valid.
  bool judge(std::optional<bool> result, const Json& rule, const Json& value) {
    return result ? *result || violated(rule, value) : cannot_apply(rule);
  }

  bool matches(const Json& rule, std::string_view pattern, std::string_view text) {
    const auto found = patterns_.search(pattern, text, budget_);
    return found ? *found
                 : cannot_apply(rule, "the pattern is invalid or too large, or has lookaround or a backreference");
  }

  bool check(Place place, const Json& value) {
    if (place.depth > 3 * kDepthMax) budget_.spend(WorkBudget::kUnitsMax);
    if (!budget_.spend(WorkBudget::kPerValue + 32 * place.schema->items.size())) return false;
    if (place.schema->is(Json::Kind::kBoolean))
      return place.schema->text == "true" || reject("the schema does not allow it");
    if (!place.schema->is(Json::Kind::kObject))
      return cannot_apply(*place.schema, "a schema is an object or a boolean");
    if (has_own_id(*place.schema, budget_)) place.document = place.schema;
    return std::ranges::all_of(place.schema->items, [&](const Json& rule) { return keyword(place, rule, value); }) &&
           members(place, value) && elements(place, value);
  }

  bool keyword(Place place, const Json& rule, const Json& value) {
    const auto fits = [&](const Json& schema) { return check(place.at(schema), value); };
    for (const auto& [name, kind] : kJsonKeywordKinds) {
      if (name == rule.name && !rule.is(kind)) return cannot_apply(rule);
    }
    if (is_unsupported_keyword(rule, value)) return cannot_apply(rule, "the keyword is not supported");
    if (rule.name == "type") return judge(has_json_type(value, rule, budget_), rule, value);
    if (rule.name == "const") return judge(same_json(value, rule, budget_), rule, value);
    if (rule.name == "enum") {
      const auto is_value = [&](const Json& allowed) { return same_json(value, allowed, budget_); };
      return judge(std::ranges::any_of(rule.items, is_value), rule, value);
    }
    // Draft 7 ignores the keywords beside $ref. They apply here, as in later drafts, since their author expects that.
    if (rule.name == "$ref") return reference(place, rule, value);
    if (rule.name == "allOf") return std::ranges::all_of(rule.items, fits);
    if (rule.name == "anyOf" || rule.name == "oneOf") return alternatives(place, rule, value);
    if (rule.name == "not") return judge(!fits(rule), rule, value);
    if (rule.name == "if") {
      const Json* consequence = budget_.find(*place.schema, fits(rule) ? "then" : "else");
      return consequence == nullptr || fits(*consequence);
    }
    const auto bound = std::ranges::find(kJsonBounds, rule.name, &JsonBound::keyword);
    if (bound != std::end(kJsonBounds)) return !value.is(bound->applies_to) || within(place, *bound, rule, value);
    if (value.is(Json::Kind::kString)) return string_keyword(place, rule, value);
    if (value.is(Json::Kind::kArray)) return array_keyword(place, rule, value);
    if (value.is(Json::Kind::kObject)) return object_keyword(place, rule, value);
    if (rule.name != "multipleOf" || !value.is(Json::Kind::kNumber)) return true;
    if (!budget_.spend(8 * (WorkBudget::kPerValue + rule.text.size() + value.text.size()))) return false;
    const auto number = Decimal::parse(value.text), divisor = Decimal::parse(rule.text);
    return judge(number ? is_multiple_of(*number, divisor.value_or(Decimal{})) : false, rule, value);
  }

  bool within(Place place, const JsonBound& bound, const Json& rule, const Json& value) {
    if (rule.name.starts_with("exclusive") && rule.is(Json::Kind::kBoolean)) return true;  // an exclusive_flag
    if (!budget_.spend(WorkBudget::kPerValue + rule.text.size() + value.text.size())) return false;
    const auto limit = Decimal::parse(rule.text), actual = Decimal::parse(bounded_quantity(value));
    if (!limit) return cannot_apply(rule);
    if (!actual || !bound.holds(*actual <=> *limit)) return violated(rule, value);
    const Json* flag = bound.exclusive_flag.empty() ? nullptr : budget_.find(*place.schema, bound.exclusive_flag);
    return flag == nullptr || flag->text != "true" || *actual != *limit || violated(*flag, value);
  }

  bool string_keyword(Place place, const Json& rule, const Json& value) {
    if (rule.name == "pattern") return matches(rule, rule.text, value.text) || violated(rule, value);
    // Since draft 2019-09, a format is an annotation. Registries assume draft 7 without $schema.
    if (rule.name != "format" || names_recent_draft(*place.document) || names_recent_draft(root_)) return true;
    const auto pattern = json_format_pattern(rule.text);
    if (pattern == "") return cannot_apply(rule, "the format is not supported");
    return !pattern || matches(rule, *pattern, value.text) || violated(rule, value);
  }

  bool array_keyword(Place place, const Json& rule, const Json& value) {
    if (rule.name == "uniqueItems" && rule.text == "true") {
      std::set<std::string> seen;
      const auto is_new = [&](const Json& item) { return seen.insert(canonical_json(item, budget_)).second; };
      return judge(std::ranges::all_of(value.items, is_new), rule, value);
    }
    if (rule.name != "contains") return true;
    const auto count =
        std::ranges::count_if(value.items, [&](const Json& item) { return check(place.at(rule), item); });
    const auto actual = Decimal::parse(std::to_string(count));
    const Json* least = budget_.find(*place.schema, "minContains");
    const Json* most = budget_.find(*place.schema, "maxContains");
    for (const Json* limit : {least, most}) {
      if (limit != nullptr && !budget_.spend(limit->text.size())) return false;
    }
    if (most != nullptr && actual > Decimal::parse(most->text)) return violated(*most, value);
    if (least == nullptr) return judge(count > 0, rule, value);
    return judge(actual >= Decimal::parse(least->text), *least, value);
  }

  bool object_keyword(Place place, const Json& rule, const Json& value) {
    if (rule.name == "propertyNames") {
      return std::ranges::all_of(value.items, [&](const Json& member) {
        if (!budget_.spend(member.name.size())) return false;
        if (check(place.at(rule), Json{Json::Kind::kString, {}, member.name})) return true;
        return reject("its name violates \"propertyNames\"") || error_.in_member(member.name);
      });
    }
    if (rule.name != "dependencies" && rule.name != "dependentRequired" && rule.name != "dependentSchemas") return true;
    return std::ranges::all_of(rule.items, [&](const Json& needed) {
      if (budget_.find(value, needed.name) == nullptr) return !budget_.exhausted();
      return needed.is(Json::Kind::kArray) ? has_members(value, needed.items) : check(place.at(needed), value);
    });
  }

  // If no alternative fits, the error is that of the one that got furthest into the value.
  bool alternatives(Place place, const Json& rule, const Json& value) {
    Violation best{{}, &rule, &value};
    bool fitted = false;
    for (const Json& schema : rule.items) {
      if (check(place.at(schema), value)) {
        if (rule.name == "anyOf") return true;
        if (std::exchange(fitted, true)) return reject("it fits more than one alternative of \"oneOf\"");
        continue;
      }
      if (!budget_.spend(error_.path.size())) return false;
      if (error_.depth >= best.depth) best = std::move(error_);
    }
    error_ = std::move(best);
    return fitted;
  }

  bool names_recent_draft(const Json& document) {
    const Json* draft = budget_.find(document, "$schema");
    return draft != nullptr && std::string_view(draft->text).substr(0, 64).contains("/draft/20");
  }

  // Finds a schema by the name of its reference, or by its $id. Either may be relative to a base that the other has.
  const Json* find_document(std::string_view uri) {
    if (const auto found = references_.find(uri); found != references_.end()) return &found->second;
    const auto ends_with_path = [](std::string_view whole, std::string_view end) {
      return !end.empty() && whole.ends_with(end) &&
             (whole == end || end.starts_with('/') || whole[whole.size() - end.size() - 1] == '/');
    };
    if (uri.starts_with("./")) uri.remove_prefix(2);
    const auto has_id = [&](const Json& schema) {
      std::string_view id = schema.text_of(schema.find("$id") != nullptr ? "$id" : "id");
      if (id.ends_with('#')) id.remove_suffix(1);
      return budget_.spend(uri.size()) && (ends_with_path(id, uri) || ends_with_path(uri, id));
    };
    const Json* found = find_subschema(root_, budget_, has_id);
    for (const auto& [name, document] : references_) {
      if (found == nullptr) found = ends_with_path(name, uri) ? &document : find_subschema(document, budget_, has_id);
    }
    return found;
  }

  // Returns a null schema if the target is not found.
  Place resolve(Place place, std::string_view target) {
    const size_t hash = std::min(target.find('#'), target.size());
    const std::string_view fragment = target.substr(std::min(hash + 1, target.size()));
    const Json* document = hash > 0 ? find_document(target.substr(0, hash)) : place.document;
    if (document == nullptr || fragment.empty() || fragment.starts_with('/')) {
      const Json* schema = follow_json_pointer(document, fragment, budget_);
      return {document, schema};
    }
    const auto has_anchor = [&](const Json& schema) {
      return budget_.spend(fragment.size()) &&
             (schema.text_of("$anchor") == fragment || schema.text_of("$id") == target.substr(hash));
    };
    return {document, find_subschema(*document, budget_, has_anchor)};
  }

  bool reference(Place place, const Json& rule, const Json& value) {
    const auto [known, is_new] = targets_.try_emplace(&rule, place);
    if (is_new && !budget_.spend(8 * rule.text.size())) return false;
    if (is_new) known->second = resolve(place, rule.text);
    const Place& target = known->second;
    if (target.schema == nullptr) return cannot_apply(rule, "its target is not in the schema or its references");
    return check({target.document, target.schema, place.depth + 1}, value);
  }

  bool has_members(const Json& value, const std::vector<Json>& names) {
    for (const Json& name : names) {
      if (budget_.find(value, name.text) == nullptr)
        return reject("missing, but required") || error_.in_member(name.text);
    }
    return true;
  }

  bool members(Place place, const Json& value) {
    if (!value.is(Json::Kind::kObject)) return true;
    if (!has_members(value, place.schema->items_of("required"))) return false;
    const Json* properties = place.schema->find("properties");
    const Json* by_pattern = place.schema->find("patternProperties");
    const Json* others = place.schema->find("additionalProperties");
    for (const Json& member : value.items) {
      if (!budget_.spend(4)) return false;
      const auto fits = [&](const Json& schema) {
        return check(place.at(schema), member) || error_.in_member(member.name);
      };
      const Json* named = properties != nullptr ? budget_.find(*properties, member.name) : nullptr;
      if (named != nullptr && !fits(*named)) return false;
      bool is_additional = named == nullptr;
      for (size_t i = 0; by_pattern != nullptr && i < by_pattern->items.size() && !budget_.exhausted(); ++i) {
        if (!matches(*by_pattern, by_pattern->items[i].name, member.name)) continue;
        is_additional = false;
        if (!fits(by_pattern->items[i])) return false;
      }
      if (is_additional && others != nullptr && !fits(*others)) return false;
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

  const Json& root_;
  const JsonDocuments& references_;
  const JsonPatterns& patterns_;
  std::map<const Json*, Place> targets_;  // of each $ref that has been followed
  WorkBudget budget_;
  Violation error_;
  std::optional<Failure> unapplied_;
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
    KZ_RETURN_IF_ERROR(JsonValidator(schema_, references_, patterns_).run(value));
    return value.serialize();
  }

 private:
  Json schema_;
  JsonDocuments references_;
  JsonPatterns patterns_;
};

}  // namespace

Fallible<std::unique_ptr<Codec>> compile_json_schema(std::string_view text, std::span<const NamedSchema> references) {
  return compile_guarded(text, references, [&]() -> Fallible<std::unique_ptr<Codec>> {
    KZ_TRY(Json schema, Json::parse_schema(text));
    JsonDocuments documents;
    for (const NamedSchema& reference : references) {
      KZ_TRY(documents[reference.name], Json::parse_schema(reference.text));
    }
    return std::make_unique<JsonSchemaCodec>(std::move(schema), std::move(documents));
  });
}

}  // namespace kz::schema
