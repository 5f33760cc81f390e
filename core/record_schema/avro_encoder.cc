#include "core/record_schema/avro_encoder.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <cmath>

#include "core/bytes/base64.h"
#include "core/bytes/writer.h"
#include "core/record_schema/work_budget.h"
#include "core/text/number.h"
#include "core/text/utf8.h"

namespace kz::schema {
namespace {

// Joins the descriptions of the items, or of the first ones if there are many.
template <class Items, class Describe>
std::string describe_some(const Items& items, std::string_view separator, const Describe& describe) {
  constexpr size_t kListBytesMax = 300;
  std::string text;
  for (size_t i = 0; i < items.size() && text.size() <= kListBytesMax; ++i) {
    text.append(i == 0 ? "" : separator).append(describe(items[i]));
  }
  return shortened(text, kListBytesMax);
}

std::string describe_avro_type(const AvroType& type) {
  using enum AvroType::Kind;
  if (type.time) {
    return fmt::format("a {} such as \"{}\"", type.time->kind == TimeType::Kind::kDate ? "date" : "time",
                       time_text(*type.time, 0).value_or(""));
  }
  if (type.decimal)
    return fmt::format("a decimal of precision {} and scale {}", type.decimal->precision, type.decimal->scale);
  if (type.uuid) return "a UUID";
  if (type.kind == kBytes) return "base64";
  if (type.kind == kFixed) return fmt::format("{} bytes in base64", type.fixed_bytes);
  if (type.kind == kEnum) return "one of " + describe_some(type.symbols, ", ", std::identity());
  if (type.kind == kUnion)
    return describe_some(type.children, " or ", [](const AvroType* t) { return describe_avro_type(*t); });
  if (type.kind == kRecord) return "an object for " + type.name;
  if (type.kind == kNull) return type.name;
  return (type.kind == kInt || type.kind == kArray ? "an " : "a ") + type.name;
}

// The methods return false if the value does not fit.
class AvroEncoder {
 public:
  Fallible<std::string> run(const AvroType& type, const Json& json) {
    const bool ok = value(type, json, {});
    if (exhausted()) return failure(WorkBudget::kError);
    if (ok) return std::move(out_);
    if (expected_)
      error_.message = fmt::format("expected {}, not {}", describe_avro_type(*expected_), actual_->describe());
    return failure(error_.text());
  }

 private:
  enum class Rounding : uint8_t { kNone, kToDouble, kAny };
  struct Context {
    int depth = 0;
    bool is_default = false;  // a schema's defaults have no logical types, and one character for each byte
    bool exact_kind = false;  // a string is not a number, so that ["long", "string"] keeps "7" a string
    Rounding rounding = Rounding::kAny;
    Context nested() const { return {.depth = depth + 1, .is_default = is_default}; }
  };

  // Trying the branches of nested unions takes exponential time, and defaults can expand to any size.
  bool exhausted() const { return budget_.exhausted() || out_.size() > kJsonBytesMax; }

  bool reject(std::string message) {
    budget_.spend(2 * WorkBudget::kPerValue);
    error_ = {std::move(message)};
    expected_ = nullptr;
    return false;
  }
  bool mismatch(const AvroType& type, const Json& json) {
    error_ = {};
    actual_ = &json;
    expected_ = &type;
    return false;
  }

  void put_long(int64_t number) {
    std::byte block[10];
    Writer writer(block);
    writer.varlong(number);
    out_ += as_text(Bytes(block, writer.position()));
  }
  void put_sized(std::string_view bytes) {
    put_long(std::ssize(bytes));
    out_ += bytes;
  }

  bool value(const AvroType& type, const Json& json, Context context) {
    using enum AvroType::Kind;
    budget_.spend(WorkBudget::kPerValue);
    if (exhausted()) return false;
    if (context.depth > kDepthMax) return reject(fmt::format("nested more than {} levels deep", kDepthMax));
    if (type.kind == kUnion) return branch(type, json, context);
    if (type.kind == kRecord && json.is(Json::Kind::kObject)) return record(type, json, context);
    if (type.kind == kMap && json.is(Json::Kind::kObject)) return block(type, json, context);
    if (type.kind == kArray && json.is(Json::Kind::kArray)) return block(type, json, context);
    return scalar(type, json, context) || mismatch(type, json);
  }

  bool scalar(const AvroType& type, const Json& json, Context context) {
    using enum AvroType::Kind;
    const bool is_string = json.is(Json::Kind::kString);
    const bool is_number = json.is(Json::Kind::kNumber) || (is_string && !context.exact_kind);
    if (type.kind != kNull) budget_.spend(json.text.size());
    switch (type.kind) {
      case kNull:
        return json.is(Json::Kind::kNull);
      case kBoolean:
        out_ += json.text == "true" ? '\1' : '\0';
        return json.is(Json::Kind::kBoolean);
      case kInt:
      case kLong: {
        auto number = is_number ? parse_integer<int64_t>(json.text) : std::nullopt;
        if (type.time && is_string) number = parse_time_text(*type.time, json.text);
        put_long(number.value_or(0));
        return number && (type.kind == kLong || std::in_range<int32_t>(*number));
      }
      case kFloat:
        return is_number && floating<float, uint32_t>(json.text, context.rounding);
      case kDouble:
        return is_number && floating<double, uint64_t>(json.text, context.rounding);
      case kString:
        if (is_string) put_sized(json.text);
        return is_string && (!type.uuid || context.is_default || uuid_bytes(json.text));
      case kEnum: {
        const auto symbol = type.symbol_indexes.find(json.text);
        if (!is_string || symbol == type.symbol_indexes.end()) return false;
        put_long(symbol->second);
        return true;
      }
      case kBytes:
      case kFixed: {
        const auto data = bytes_of(type, json, context);
        if (data && type.kind == kBytes) put_long(std::ssize(*data));
        out_ += data.value_or("");
        return data && (type.kind == kBytes || data->size() == type.fixed_bytes);
      }
      default:
        return false;
    }
  }

  template <class Float, class Bits>
  bool floating(std::string_view text, Rounding rounding) {
    const std::optional<double> number = parse_double(text);
    const auto rounded = static_cast<Float>(number.value_or(0));
    const auto bits = std::bit_cast<Bits>(rounded);
    for (size_t i = 0; i < sizeof bits; ++i) out_ += static_cast<char>(bits >> (8 * i));
    if (!number || std::isinf(rounded) != std::isinf(*number)) return false;
    if (rounding == Rounding::kAny || !std::isfinite(rounded)) return true;
    if (static_cast<double>(rounded) != *number) return false;
    if (rounding == Rounding::kToDouble) return true;
    budget_.spend(2 * WorkBudget::kPerValue);
    std::string shown;
    append_json_float(shown, *number);
    return Decimal::parse(shown) == Decimal::parse(text);
  }

  std::optional<std::string> bytes_of(const AvroType& type, const Json& json, Context context) {
    if (type.decimal && !context.is_default) {
      const auto number = Decimal::parse(json.text);
      auto data = number ? decimal_bytes(*number, type.decimal->precision, type.decimal->scale) : std::nullopt;
      if (data) budget_.spend(3 * data->size() * data->size() + type.fixed_bytes);
      if (data && data->size() < type.fixed_bytes) {
        data->insert(0, type.fixed_bytes - data->size(), number->negative ? '\xff' : '\0');
      }
      return data;
    }
    if (!json.is(Json::Kind::kString)) return std::nullopt;
    if (!context.is_default) return type.uuid ? uuid_bytes(json.text) : from_base64(json.text);
    std::string data;
    bool fits = true;
    each_utf16(json.text, [&](char16_t c) {
      data += static_cast<char>(c);
      fits = fits && c <= 0xFF;
    });
    return fits ? std::optional(data) : std::nullopt;
  }

  bool record(const AvroType& type, const Json& json, Context context) {
    size_t found = 0;
    for (const AvroType::Field& field : type.fields) {
      const bool in_order = found < json.items.size() && json.items[found].name == field.name;
      const Json* member = in_order ? &json.items[found] : budget_.find(json, field.name);
      budget_.spend_on_search(1, field.name);
      Context inner = context.nested();
      if (member != nullptr) {
        ++found;
      } else if (field.default_value) {
        member = &*field.default_value;
        inner.is_default = true;
      }
      if (member == nullptr ? reject("missing, and the schema has no default") : value(*field.type, *member, inner))
        continue;
      if (inner.is_default && !context.is_default) reject("missing, and its default in the schema is invalid");
      return error_.in_member(field.name);
    }
    if (found == json.items.size()) return true;
    for (const Json& member : json.items) {
      if (!budget_.spend_on_search(type.fields.size(), member.name)) return false;
      if (std::ranges::find(type.fields, member.name, &AvroType::Field::name) != type.fields.end()) continue;
      reject(type.name + " has no such field");
      return error_.in_member(member.name);
    }
    return reject("a field appears twice");
  }

  bool block(const AvroType& type, const Json& json, Context context) {
    const bool is_map = type.kind == AvroType::Kind::kMap;
    if (!json.items.empty()) put_long(std::ssize(json.items));
    for (size_t i = 0; i < json.items.size(); ++i) {
      const Json& item = json.items[i];
      budget_.spend(item.name.size());
      if (is_map) put_sized(item.name);
      if (value(*type.children[0], item, context.nested())) continue;
      return is_map ? error_.in_member(item.name) : error_.in_element(i);
    }
    put_long(0);
    return true;
  }

  // If no branch fits, the error is that of the branch that got furthest into the value.
  bool branch(const AvroType& type, const Json& json, Context context) {
    const size_t start = out_.size();
    std::tuple<FieldError, const AvroType*, const Json*> best{{}, &type, &json};
    const auto fits = [&](size_t index, const Json& content, bool exact_kind, Rounding rounding) {
      out_.resize(start);
      put_long(static_cast<int64_t>(index));
      if (value(*type.children[index], content,
                {.depth = context.depth,
                 .is_default = context.is_default,
                 .exact_kind = exact_kind,
                 .rounding = rounding}))
        return true;
      budget_.spend(error_.path.size());
      if (error_.depth > std::get<FieldError>(best).depth) best = {error_, expected_, actual_};
      return false;
    };
    // A number takes the first of the branches that round it least.
    const auto any_fits = [&](bool exact_kind) {
      const bool is_number = !exact_kind || json.is(Json::Kind::kNumber);
      for (const Rounding rounding : {Rounding::kNone, Rounding::kToDouble, Rounding::kAny}) {
        if (!is_number && rounding != Rounding::kAny) continue;
        for (size_t i = 0; i < type.children.size() && !exhausted(); ++i) {
          if (fits(i, json, exact_kind, rounding)) return true;
        }
      }
      return false;
    };
    const bool is_wrapper = json.is(Json::Kind::kObject) && json.items.size() == 1 && !context.is_default;
    for (size_t i = 0; is_wrapper && i < type.children.size() && !exhausted(); ++i) {
      if (json.items[0].name != type.children[i]->name) continue;
      if (fits(i, json.items[0], false, Rounding::kAny)) return true;
      best = {error_, expected_, actual_};
    }
    if (any_fits(true) || (json.is(Json::Kind::kString) && any_fits(false))) return true;
    std::tie(error_, expected_, actual_) = std::move(best);
    return false;
  }

  std::string out_;
  WorkBudget budget_;
  // Unions discard most errors, so the message about expected_ and actual_ is only written at the end.
  FieldError error_;
  const AvroType* expected_ = nullptr;
  const Json* actual_ = nullptr;
};

}  // namespace

Fallible<std::string> encode_avro(const AvroType& type, const Json& value) { return AvroEncoder().run(type, value); }

}  // namespace kz::schema
