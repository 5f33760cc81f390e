#include "core/record_schema/protobuf_encoder.h"

#include <fmt/format.h>
#include <google/protobuf/descriptor.h>

#include <algorithm>
#include <bit>
#include <cmath>
#include <map>
#include <set>

#include "core/bytes/base64.h"
#include "core/bytes/writer.h"
#include "core/record_schema/logical_types.h"
#include "core/record_schema/protobuf_decoder.h"
#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::schema {
namespace {

namespace pb = google::protobuf;

// Also accepts forms such as 1e3 and 7.0. Returns the bits of the number, with its sign extended.
template <class Integer>
std::optional<uint64_t> proto_integer(std::string_view text) {
  const auto number = Decimal::parse(text);
  if (!number || number->exponent < 0 || number->exponent > 20) return std::nullopt;
  const std::string zeros(static_cast<size_t>(number->exponent), '0');
  const auto integer = parse_integer<Integer>((number->negative ? "-0" : "0") + number->digits + zeros);
  return integer ? std::optional(static_cast<uint64_t>(*integer)) : std::nullopt;
}

// Whether only the declared numbers are values, as in proto2. A reader treats any other as an unknown field.
template <class Enum>
bool is_closed_enum(const Enum& type) {
  if constexpr (requires { type.is_closed(); }) {
    return type.is_closed();
  } else {
    return type.file()->syntax() == std::remove_cvref_t<decltype(*type.file())>::SYNTAX_PROTO2;
  }
}

// Accepts both base64 alphabets, with or without padding.
std::optional<std::string> proto_bytes(const Json& json) {
  std::string text = json.text;
  std::ranges::replace(text, '-', '+');
  std::ranges::replace(text, '_', '/');
  if (!json.is(Json::Kind::kString)) return std::nullopt;
  return from_base64_optional_padding(std::move(text));
}

// Removes the fraction of a second from the text, and returns it in nanoseconds.
std::optional<int32_t> take_nanos(std::string& text) {
  const size_t point = text.find('.');
  if (point == std::string::npos) return 0;
  std::string digits = text.substr(point + 1, text.find_first_not_of("0123456789", point + 1) - point - 1);
  text.erase(point, digits.size() + 1);
  const bool ends_seconds = point > 0 && text.find_first_of("Zs+-", point) == point && !text.contains('.');
  if (digits.empty() || digits.size() > 9 || !ends_seconds) return std::nullopt;
  digits.resize(9, '0');
  return parse_integer<int32_t>(digits);
}

// The methods return false after they have set error_.
class ProtobufEncoder {
 public:
  Fallible<std::string> run(const pb::Descriptor& type, const Json& json) {
    const bool ok = message(type, json, 0);
    if (budget_.exhausted() || out_.size() > kJsonBytesMax) return failure(WorkBudget::kError);
    if (!ok) return failure(error_.text());
    return std::move(out_);
  }

 private:
  using Field = pb::FieldDescriptor;

  bool reject(std::string message) {
    error_.message = std::move(message);
    return false;
  }
  bool mismatch(std::string_view expected, const Json& json) {
    return reject(fmt::format("expected {}, not {}", expected, json.describe()));
  }

  static std::string varint(uint64_t number) {
    std::byte block[10];
    Writer writer(block);
    writer.uvarint(number);
    return std::string(as_text(Bytes(block, writer.position())));
  }
  void put_tag(int number, WireType type) {
    out_ += varint(static_cast<uint64_t>(number) << 3 | std::to_underlying(type));
  }
  void put_integer(WireType type, uint64_t bits) {
    const int width = type == WireType::kFixed64 ? 8 : type == WireType::kFixed32 ? 4 : 0;
    if (width == 0) out_ += varint(bits);
    for (int i = 0; i < width; ++i) out_ += static_cast<char>(bits >> (8 * i));
  }
  void put_bytes(int number, std::string_view bytes) {
    put_tag(number, WireType::kLengthDelimited);
    out_.append(varint(bytes.size())).append(bytes);
  }
  // Writes a length-delimited field, whose content `write` appends.
  template <class Write>
  bool delimited(int number, bool keep_empty, const Write& write) {
    const size_t tag_start = out_.size();
    put_tag(number, WireType::kLengthDelimited);
    const size_t start = out_.size();
    if (!write()) return false;
    const size_t size = out_.size() - start;
    out_.insert(start, varint(size));
    if (size == 0 && !keep_empty) out_.resize(tag_start);
    return budget_.spend(size / 8);
  }

  const Field* find_field(const pb::Descriptor& type, const std::string& name) {
    if (const Field* f = type.FindFieldByName(name)) return f;
    for (int i = 0; i < type.field_count() && budget_.spend_on_search(1, name); ++i) {
      if (type.field(i)->json_name() == name) return type.field(i);
    }
    return nullptr;
  }

  // For all other fields, null means that the field is absent.
  static bool stores_null(const Field& f) {
    if (f.is_repeated()) return false;
    if (f.enum_type() != nullptr) return f.enum_type()->full_name() == "google.protobuf.NullValue";
    return f.message_type() != nullptr && f.message_type()->well_known_type() == pb::Descriptor::WELLKNOWNTYPE_VALUE;
  }

  // `type_url` is the member of an Any that is not a field.
  bool message(const pb::Descriptor& type, const Json& json, int depth, const Json* type_url = nullptr) {
    if (depth > kDepthMax) return reject(fmt::format("nested more than {} levels deep", kDepthMax));
    if (!budget_.spend(WorkBudget::kPerValue + 4 * static_cast<size_t>(type.field_count()))) return false;
    if (has_special_form(type)) return special_form(type, json, depth);
    if (!json.is(Json::Kind::kObject)) return mismatch("an object for " + std::string(type.full_name()), json);
    std::map<int, const Json*> members;  // by field number; null if absent
    std::set<const pb::OneofDescriptor*> oneofs;
    for (const Json& member : json.items) {
      if (&member == type_url) continue;
      const auto reject_member = [&](std::string why) {
        return reject(std::move(why)) || error_.in_member(member.name);
      };
      const Field* f = find_field(type, member.name);
      if (f == nullptr) return reject_member(std::string(type.full_name()) + " has no such field");
      const bool is_set = !member.is(Json::Kind::kNull) || stores_null(*f);
      if (!members.emplace(f->number(), is_set ? &member : nullptr).second) return reject_member("it appears twice");
      if (is_set && f->containing_oneof() != nullptr && !oneofs.insert(f->containing_oneof()).second) {
        return reject_member("another field of its oneof is set");
      }
    }
    for (int i = 0; i < type.field_count(); ++i) {
      const Field& f = *type.field(i);
      if (f.is_required() && members[f.number()] == nullptr) {
        return reject("missing, but required") || error_.in_member(f.name());
      }
    }
    for (const auto& [number, member] : members) {
      if (member != nullptr && !field(*type.FindFieldByNumber(number), *member, depth)) {
        return error_.in_member(member->name);
      }
    }
    return true;
  }

  bool field(const Field& f, const Json& json, int depth) {
    if (!f.is_repeated()) return value(f, json, f.has_presence(), depth);
    if (f.is_map()) return map(f, json, depth);
    if (!json.is(Json::Kind::kArray)) return mismatch("an array", json);
    const auto elements = [&] {
      for (size_t i = 0; i < json.items.size(); ++i) {
        const Json& item = json.items[i];
        if (!(f.is_packed() ? scalar(f, item) : value(f, item, true, depth))) return error_.in_element(i);
      }
      return true;
    };
    return f.is_packed() ? delimited(f.number(), false, elements) : elements();
  }

  bool map(const Field& f, const Json& json, int depth) {
    if (!json.is(Json::Kind::kObject)) return mismatch("an object", json);
    const Field& key_field = *f.message_type()->field(0);
    std::set<std::string> keys;
    for (const Json& member : json.items) {
      const bool is_bool = key_field.type() == Field::TYPE_BOOL && (member.name == "true" || member.name == "false");
      const Json key{is_bool ? Json::Kind::kBoolean : Json::Kind::kString, {}, member.name};
      const auto entry = [&] {
        const size_t start = out_.size();
        if (!budget_.spend(8 * WorkBudget::kPerValue) || !value(key_field, key, true, depth)) return false;
        if (!keys.insert(out_.substr(start)).second) return reject("it appears twice");
        return value(*f.message_type()->field(1), member, true, depth);
      };
      if (!delimited(f.number(), true, entry)) return error_.in_member(member.name);
    }
    return true;
  }

  // Writes one value with its tag.
  bool value(const Field& f, const Json& json, bool keep_default, int depth) {
    const WireType type = wire_type_of(f);
    if (type == WireType::kLengthDelimited) {
      return delimited(f.number(), keep_default, [&] {
        return f.message_type() != nullptr ? message(*f.message_type(), json, depth + 1) : scalar(f, json);
      });
    }
    const size_t tag_start = out_.size();
    put_tag(f.number(), type);
    if (type == WireType::kGroup) {
      if (!message(*f.message_type(), json, depth + 1)) return false;
      put_tag(f.number(), WireType::kGroupEnd);
      return true;
    }
    const size_t start = out_.size();
    if (!scalar(f, json)) return false;
    if (!keep_default && out_.find_first_not_of('\0', start) == std::string::npos) out_.resize(tag_start);
    return true;
  }

  bool scalar(const Field& f, const Json& json) {
    if (f.type() == Field::TYPE_STRING) {
      out_ += json.text;
      return json.is(Json::Kind::kString) || mismatch("a string", json);
    }
    if (f.type() == Field::TYPE_BYTES) return bytes(json);
    auto bits = bits_of(f, json);
    if (!bits) {
      const std::string name(f.enum_type() != nullptr ? f.enum_type()->full_name() : f.type_name());
      return mismatch("a value of type " + name, json);
    }
    if (f.type() == Field::TYPE_SINT32 || f.type() == Field::TYPE_SINT64) bits = zigzag(static_cast<int64_t>(*bits));
    put_integer(wire_type_of(f), *bits);
    return true;
  }

  bool bytes(const Json& json) {
    const auto data = proto_bytes(json);
    if (data) out_ += *data;
    return data || mismatch("base64", json);
  }

  static std::optional<uint64_t> bits_of(const Field& f, const Json& json) {
    switch (f.cpp_type()) {
      case Field::CPPTYPE_BOOL:
        return json.is(Json::Kind::kBoolean) ? std::optional<uint64_t>(json.text == "true") : std::nullopt;
      case Field::CPPTYPE_ENUM: {
        if (json.is(Json::Kind::kNull) && f.enum_type()->full_name() == "google.protobuf.NullValue") return 0;
        const auto* named = json.is(Json::Kind::kString) ? f.enum_type()->FindValueByName(json.text) : nullptr;
        if (named != nullptr) return static_cast<uint64_t>(named->number());
        const auto bits = proto_integer<int32_t>(json.text);
        const bool is_declared = bits && f.enum_type()->FindValueByNumber(static_cast<int>(*bits)) != nullptr;
        return is_declared || !is_closed_enum(*f.enum_type()) ? bits : std::nullopt;
      }
      case Field::CPPTYPE_INT32:
        return proto_integer<int32_t>(json.text);
      case Field::CPPTYPE_UINT32:
        return proto_integer<uint32_t>(json.text);
      case Field::CPPTYPE_INT64:
        return proto_integer<int64_t>(json.text);
      case Field::CPPTYPE_UINT64:
        return proto_integer<uint64_t>(json.text);
      default: {
        const std::optional<double> number = parse_double(json.text);
        if (!number) return std::nullopt;
        if (f.type() == Field::TYPE_DOUBLE) return std::bit_cast<uint64_t>(*number);
        const auto rounded = static_cast<float>(*number);
        if (std::isinf(rounded) != std::isinf(*number)) return std::nullopt;
        return std::bit_cast<uint32_t>(rounded);
      }
    }
  }

  bool special_form(const pb::Descriptor& type, const Json& json, int depth) {
    constexpr int kValueFields[] = {1, 4, 2, 3, 6, 5};  // the field of a Value for each Json::Kind
    switch (type.well_known_type()) {
      case pb::Descriptor::WELLKNOWNTYPE_ANY:
        return any(type, json, depth);
      case pb::Descriptor::WELLKNOWNTYPE_TIMESTAMP:
        return timestamp(json.text) || mismatch("a time such as \"1970-01-01T00:00:00Z\"", json);
      case pb::Descriptor::WELLKNOWNTYPE_DURATION:
        return duration(json.text) || mismatch("a duration such as \"1.5s\"", json);
      case pb::Descriptor::WELLKNOWNTYPE_FIELDMASK:
        return field_mask(json) || mismatch("paths such as \"id,user.displayName\"", json);
      case pb::Descriptor::WELLKNOWNTYPE_VALUE:
        return field(*type.FindFieldByNumber(kValueFields[std::to_underlying(json.kind)]), json, depth);
      default:  // Struct, ListValue and the wrappers are their only field
        return field(*type.field(0), json, depth);
    }
  }

  void put_time(int64_t seconds, int64_t nanos) {
    for (const auto& [number, part] : {std::pair(1, seconds), std::pair(2, nanos)}) {
      if (part == 0) continue;
      put_tag(number, WireType::kVarint);
      put_integer(WireType::kVarint, static_cast<uint64_t>(part));
    }
  }

  bool timestamp(std::string text) {
    constexpr TimeType kSeconds{TimeType::Kind::kTimestamp, 0};
    const bool is_in_place = !text.contains('.') || text.find('.') == std::string_view("1970-01-01T00:00:00").size();
    const auto nanos = take_nanos(text);
    const auto seconds = parse_time_text(kSeconds, text);
    if (!is_in_place || !nanos || !seconds || !time_text(kSeconds, *seconds)) return false;
    put_time(*seconds, *nanos);
    return true;
  }

  bool duration(std::string text) {
    const auto nanos = take_nanos(text);
    if (!nanos || !text.ends_with('s')) return false;
    text.pop_back();
    const auto seconds = parse_integer_in<int64_t>(text, -kDurationSecondsMax, kDurationSecondsMax);
    if (seconds) put_time(*seconds, text.starts_with('-') ? -*nanos : *nanos);
    return seconds.has_value();
  }

  bool field_mask(const Json& json) {
    if (!json.is(Json::Kind::kString)) return false;
    std::string path;
    for (const char c : json.text + ",") {
      if (c >= 'A' && c <= 'Z') {
        path.append(1, '_').append(lower({&c, 1}));
      } else if (c != ',') {
        path += c;
      } else if (!path.empty()) {
        if (!budget_.spend(4 * WorkBudget::kPerValue)) return false;
        put_bytes(1, std::exchange(path, {}));
      }
    }
    return true;
  }

  // Takes base64 for a type that the schema does not import, as the decoder shows it.
  bool any(const pb::Descriptor& any_type, const Json& json, int depth) {
    if (json.is(Json::Kind::kObject) && json.items.empty()) return true;
    const Json* url = json.find("@type");
    if (url == nullptr || !url->is(Json::Kind::kString)) return mismatch("an object with a \"@type\"", json);
    const pb::Descriptor* type = find_any_type(any_type, url->text);
    put_bytes(1, url->text);
    return delimited(2, false, [&] {
      if (type != nullptr && !has_special_form(*type)) return message(*type, json, depth + 1, url);
      const Json* wrapped = json.items.size() == 2 ? json.find("value") : nullptr;
      if (wrapped != nullptr) return type != nullptr ? message(*type, *wrapped, depth + 1) : bytes(*wrapped);
      return reject(type != nullptr ? "expected only \"@type\" and one \"value\""
                                    : "the schema has no type " + url->describe());
    });
  }

  std::string out_;
  WorkBudget budget_;
  FieldError error_;
};

}  // namespace

Fallible<std::string> encode_protobuf(const pb::Descriptor& type, const Json& value) {
  return ProtobufEncoder().run(type, value);
}

}  // namespace kz::schema
