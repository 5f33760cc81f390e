#include "core/record_schema/fields.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>

#include "core/base/result.h"
#include "core/text/byte_order_mark.h"
#include "core/text/join.h"
#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::schema {
namespace {

constexpr std::string_view kComparisons[] = {"!=", "<=", ">=", "==", "=", "<", ">", "~"};

std::string_view take_field_name(std::string_view& rest) {
  const std::string_view name = rest.substr(0, rest.find_first_of(".[]=!<>~ \t"));
  rest.remove_prefix(name.size());
  return name;
}

// Whether the value stands for its items: those of an array, or the one value of a union's branch.
bool is_transparent(const Json& value) { return value.is(Json::Kind::kArray) || value.names_branch; }

void collect_members(const Json& value, std::string_view name, std::vector<const Json*>& found) {
  if (const Json* member = value.find(name)) return found.push_back(member);
  if (!is_transparent(value)) return;
  for (const Json& element : value.items) collect_members(element, name, found);
}

std::string with_quoted_non_numbers(std::string_view json) {
  std::string out;
  for (bool in_string = false; !json.empty();) {
    const size_t word = in_string                       ? 0
                        : json.starts_with("NaN")       ? 3
                        : json.starts_with("Infinity")  ? 8
                        : json.starts_with("-Infinity") ? 9
                                                        : 0;
    const std::string_view token = json.substr(0, word > 0 ? word : json[0] == '\\' ? 2 : 1);
    const std::string_view quote = word > 0 ? "\"" : "";
    out.append(quote).append(token).append(quote);
    in_string = in_string != (token == "\"");
    json.remove_prefix(token.size());
  }
  return out;
}

bool is_decimal_digit(char c) { return c >= '0' && c <= '9'; }

// Whether `start` is a time with its end cut off, such as 2024-05, which has the right order as text.
bool has_shape_of_prefix(std::string_view start, std::string_view time) {
  const auto shape = [](char c) { return is_decimal_digit(c) ? '0' : c; };
  return std::ranges::equal(start, time.substr(0, start.size()), {}, shape, shape);
}

bool starts_like_an_object(std::string_view text) {
  const size_t first = text.find_first_not_of(" \t\r\n[");
  return first != std::string_view::npos && text[first] == '{';
}

}  // namespace

const Json& RecordFields::root(bool of_key) {
  auto& [text, codec, json, readable] = of_key ? key_ : value_;
  if (json) return *json;
  if (text) text = without_byte_order_mark(*text);
  // A codec finds the branches of unions by the positions of the members.
  auto parsed =
      Json::parse(text.value_or("null"), of_key || codec != nullptr ? std::span<const std::string>() : value_members_);
  if (!parsed && (text->contains("NaN") || text->contains("Infinity")))
    parsed = Json::parse(with_quoted_non_numbers(*text));
  if (!parsed && starts_like_an_object(*text))
    readable = failure((of_key ? "the key is " : "the value is ") + parsed.error().message);
  if (parsed && codec != nullptr) codec->mark_branches(*parsed);
  return json.emplace(parsed ? std::move(*parsed) : Json{Json::Kind::kString, {}, std::string(*text)});
}

Fallible<void> RecordFields::check(bool of_key) {
  root(of_key);
  return (of_key ? key_ : value_).readable;
}

Fallible<FieldPath> FieldPath::take(std::string_view& rest) {
  const auto invalid = failure("expected a field such as customer.id or items[0].price");
  FieldPath path;
  const std::string_view first = take_field_name(rest);
  if (first.empty() && !rest.starts_with('[')) return invalid;
  path.of_key_ = first == "@key";
  if (!first.empty() && !path.of_key_ && first != "@value") path.steps_.emplace_back(std::string(first));
  while (rest.starts_with('.') || rest.starts_with('[')) {
    const bool is_name = rest.starts_with('.');
    rest.remove_prefix(1);
    if (is_name) {
      const std::string_view name = take_field_name(rest);
      if (name.empty()) return invalid;
      path.steps_.emplace_back(std::string(name));
      continue;
    }
    const size_t end = rest.starts_with('"') ? rest.find("\"]", 1) + 1 : rest.find(']');
    const auto inside = end == std::string_view::npos ? invalid : Json::parse(rest.substr(0, end));
    const auto index = inside ? parse_integer<uint32_t>(inside->text) : std::nullopt;
    if (inside && inside->is(Json::Kind::kString)) {
      path.steps_.emplace_back(inside->text);
    } else if (index) {
      path.steps_.emplace_back(size_t{*index});
    } else {
      return invalid;
    }
    rest.remove_prefix(end + 1);
  }
  return path;
}

Fallible<FieldPath> FieldPath::parse(std::string_view text) {
  KZ_TRY(FieldPath path, take(text));
  if (!text.empty()) return failure("unexpected '" + std::string(text) + "' after the field");
  return path;
}

std::vector<const Json*> FieldPath::select(RecordFields& record) const {
  std::vector<const Json*> values{&record.root(of_key_)};
  for (const auto& step : steps_) {
    std::vector<const Json*> next;
    for (const Json* value : values) {
      if (const auto* name = std::get_if<std::string>(&step)) {
        collect_members(*value, *name, next);
      } else if (value->is(Json::Kind::kArray) && std::get<size_t>(step) < value->items.size()) {
        next.push_back(&value->items[std::get<size_t>(step)]);
      }
    }
    values = std::move(next);
  }
  return values;
}

std::string FieldPath::text(RecordFields& record) const {
  const std::vector<const Json*> values = select(record);
  if (values.size() == 1 && values[0]->is(Json::Kind::kString)) return values[0]->text;
  const std::string list = join(values, ",", &Json::serialize);
  return values.size() > 1 ? "[" + list + "]" : list;
}

Fallible<FieldCondition> FieldCondition::parse(std::string_view text) {
  FieldCondition condition;
  text = trim(text);
  KZ_TRY(condition.path_, FieldPath::take(text));
  text = trim(text);
  const auto comparison = std::ranges::find_if(kComparisons, [&](std::string_view c) { return text.starts_with(c); });
  if (comparison == std::end(kComparisons)) return failure("expected =, !=, <, <=, >, >= or ~ after the field");
  condition.comparison_ = *comparison;
  text = trim(text.substr(comparison->size()));
  if (text.empty()) return failure("the value is missing", "write \"\" for an empty string");
  if (text.starts_with('"')) {
    KZ_TRY(const Json quoted, Json::parse(text));
    condition.text_ = quoted.text;
    condition.time_ = TimeValue::parse(quoted.text);
    condition.is_quoted_ = true;
    return condition;
  }
  if (text.find_first_of(" \t=<>~'") != std::string_view::npos) {
    return failure(
        "a condition compares one field with one value; put a value with spaces or operators in double quotes");
  }
  condition.text_ = text;
  condition.number_ = Decimal::parse(text);
  condition.time_ = TimeValue::parse(text);
  condition.is_null_ = text == "null";
  return condition;
}

Fallible<std::partial_ordering> FieldCondition::compare(const Json& value) const {
  const auto mismatch = [&](const char* remedy) {
    return failure(fmt::format("its field is {}, which cannot be compared with {}", value.describe(), text_), remedy);
  };
  if (number_) {
    if (const auto number = Decimal::parse(value.text)) return *number <=> *number_;
    if (value.text == "Infinity") return std::partial_ordering::greater;
    if (value.text == "-Infinity") return std::partial_ordering::less;
    if (TimeValue::parse(value.text)) return mismatch("write a time in the field's form");
    return std::partial_ordering::unordered;
  }
  const bool orders = comparison_.find_first_of("<>") != std::string_view::npos;
  if (value.is(Json::Kind::kNumber) && (time_ || (orders && !is_quoted_))) return mismatch("write a number");
  const auto time = time_ || orders ? TimeValue::parse(value.text) : std::nullopt;
  if (time && time_) {
    if (const auto order = time->compare(*time_)) return *order;
  } else if (!orders || (!time && !time_) || (time && has_shape_of_prefix(text_, value.text))) {
    return value.text <=> text_;
  } else if (!time) {
    // Such as "" or "unknown". Other text may be a time in a form that is not known here.
    if (std::ranges::none_of(value.text, is_decimal_digit)) return std::partial_ordering::unordered;
    return mismatch("compare it with ~ instead");
  }
  return mismatch("write a time in the field's form");
}

Fallible<bool> FieldCondition::matches(const Json& value) const {
  if (is_transparent(value)) {
    std::vector<const Json*> items;
    for (const Json& item : value.items) items.push_back(&item);
    return any_matches(items);
  }
  if (value.is(Json::Kind::kObject) || value.is(Json::Kind::kNull) != is_null_) return false;
  // Unlike std::string::find, memmem takes linear time.
  if (comparison_ == "~") return memmem(value.text.data(), value.text.size(), text_.data(), text_.size()) != nullptr;
  KZ_TRY(const std::partial_ordering order, compare(value));
  return order != std::partial_ordering::unordered && comparison_.contains(order < 0 ? '<' : order > 0 ? '>' : '=');
}

Fallible<bool> FieldCondition::any_matches(const std::vector<const Json*>& values) const {
  Fallible<bool> result = false;
  for (const Json* value : values) {
    Fallible<bool> matched = matches(*value);
    if (matched.value_or(false)) return true;
    if (!matched) result = std::move(matched);
  }
  return result;
}

Fallible<bool> FieldCondition::accepts(RecordFields& record) const {
  if (!path_.is_whole()) KZ_RETURN_IF_ERROR(record.check(path_.of_key()));
  const std::vector<const Json*> values = path_.select(record);
  KZ_TRY(const bool found,
         values.empty() ? Fallible<bool>(is_null_ && comparison_.contains('=')) : any_matches(values));
  return found != (comparison_ == "!=");
}

}  // namespace kz::schema
