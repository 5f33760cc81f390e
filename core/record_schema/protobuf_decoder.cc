#include "core/record_schema/protobuf_decoder.h"

#include <fmt/format.h>
#include <google/protobuf/descriptor.h>

#include <algorithm>
#include <bit>
#include <map>

#include "core/kafka/json_text.h"
#include "core/record_schema/logical_types.h"
#include "core/text/text.h"

namespace kz::schema {
namespace {

namespace pb = google::protobuf;

// The methods return false after they have set error_.
class ProtobufDecoder {
 public:
  Fallible<std::string> run(const pb::Descriptor& type, std::string_view data) {
    const WireField whole{.bytes = data};
    const bool ok = message(type, {&whole, 1}, 0);
    if (budget_.exhausted()) return failure(WorkBudget::kError);
    if (!ok) return failure(error_.text());
    return std::move(out_);
  }

 private:
  using Field = pb::FieldDescriptor;
  static constexpr int32_t kNanosMax = 999'999'999;

  // The fields of one message, each list in the order of the numbers.
  struct Content {
    std::vector<WireField> known, unknown;

    WireFields all(int number) const {
      return std::ranges::equal_range(known, static_cast<uint32_t>(number), {}, &WireField::number);
    }
    WireField last(int number) const { return all(number).empty() ? WireField{} : all(number).back(); }
  };

  bool reject(std::string message) {
    error_.message = std::move(message);
    return false;
  }
  bool reject_size() { return reject(fmt::format("more than {} bytes of JSON", kJsonBytesMax)); }
  bool check_size() { return out_.size() <= kJsonBytesMax || reject_size(); }
  bool count_value() { return ++items_ <= kItemsMax || reject(fmt::format("more than {} values", kItemsMax)); }
  bool string(std::string_view text) { return append_json_string(out_, text) || reject_size(); }

  static const Field* find_field(const pb::Descriptor& type, uint32_t number) {
    const Field* f = type.FindFieldByNumber(static_cast<int>(number));
    return f != nullptr ? f : type.file()->pool()->FindExtensionByNumber(&type, static_cast<int>(number));
  }

  // A message that occurs several times is merged. Of a oneof, only the last member remains.
  bool read(const pb::Descriptor& type, WireFields parts, Content& content) {
    std::vector<WireField> fields;
    for (const WireField& part : parts) {
      if (split_wire_fields(part.bytes, fields, budget_)) continue;
      return reject("the data is not a valid " + std::string(type.full_name()));
    }
    std::map<const pb::OneofDescriptor*, const Field*> last_members;
    for (size_t i = fields.size(); i-- > 0;) {
      const Field* f = find_field(type, fields[i].number);
      const bool is_packed = f != nullptr && f->is_packable() && fields[i].type == WireType::kLengthDelimited;
      if (f == nullptr || (fields[i].type != wire_type_of(*f) && !is_packed)) {
        content.unknown.push_back(fields[i]);
      } else if (f->containing_oneof() == nullptr ||
                 last_members.try_emplace(f->containing_oneof(), f).first->second == f) {
        content.known.push_back(fields[i]);
      } else {
        last_members[f->containing_oneof()] = nullptr;  // this member cleared all earlier ones
      }
    }
    for (std::vector<WireField>* list : {&content.known, &content.unknown}) {
      std::ranges::reverse(*list);
      sort_wire_fields(*list);
    }
    return true;
  }

  bool message(const pb::Descriptor& type, WireFields parts, int depth) {
    if (depth > kDepthMax) return reject(fmt::format("nested more than {} levels deep", kDepthMax));
    Content content;
    if (!read(type, parts, content) || !budget_.spend(16 * static_cast<size_t>(type.field_count()))) return false;
    if (has_special_form(type)) return special_form(type, content, depth);
    out_ += '{';
    for (int i = 0; i < type.field_count(); ++i) {
      const Field& f = *type.field(i);
      const WireFields values = content.all(f.number());
      if (values.empty() && f.is_required()) return reject("missing, but required") || error_.in_member(f.name());
      if ((!values.empty() || !f.has_presence()) && !member(f, f.name(), values, depth)) return false;
    }
    for (size_t i = 0; type.extension_range_count() > 0 && i < content.known.size();) {
      const Field& f = *find_field(type, content.known[i].number);
      const WireFields values = content.all(f.number());
      if (f.is_extension() && !member(f, "[" + std::string(f.full_name()) + "]", values, depth)) return false;
      i += values.size();
    }
    append_wire_members(out_, content.unknown, depth, budget_);
    out_ += '}';
    return check_size();
  }

  bool member(const Field& f, std::string_view name, WireFields values, int depth) {
    append_json_comma(out_);
    out_.append(1, '"').append(name).append("\":");
    return field(f, values, depth) || error_.in_member(name);
  }

  bool field(const Field& f, WireFields values, int depth) {
    if (!f.is_repeated()) return value(f, values, depth);
    if (!count_value()) return false;
    if (f.is_map()) return map(*f.message_type(), values, depth);
    out_ += '[';
    size_t index = 0;
    const auto element = [&](const WireField& one) {
      append_json_comma(out_);
      ++index;
      return value(f, {&one, 1}, depth) || error_.in_element(index - 1);
    };
    for (const WireField& one : values) {
      const bool is_packed = one.type != wire_type_of(f);
      if (!is_packed && !element(one)) return false;
      for (Reader in(as_bytes(one.bytes)); is_packed && !in.at_end();) {
        const WireField unpacked{.integer = read_wire_integer(in, wire_type_of(f))};
        if (!in.ok()) return reject("the data is truncated or corrupt");
        if (!element(unpacked)) return false;
      }
    }
    out_ += ']';
    return true;
  }

  // Of the entries with the same key, the last one applies.
  bool map(const pb::Descriptor& entry_type, WireFields entries, int depth) {
    std::map<std::string, std::vector<WireField>> values;
    std::vector<decltype(values)::const_iterator> order;
    for (const WireField& entry : entries) {
      Content content;
      const size_t start = out_.size();
      if (!read(entry_type, {&entry, 1}, content) || !value(*entry_type.field(0), content.all(1), depth)) return false;
      if (!budget_.spend(8 * (out_.size() - start))) return false;
      const auto [position, is_new] = values.try_emplace(out_.substr(start));
      out_.resize(start);
      const WireFields parts = content.all(2);
      position->second.assign(parts.begin(), parts.end());
      if (is_new) order.emplace_back(position);
    }
    out_ += '{';
    for (const auto& entry : order) {
      const std::string key = entry->first.starts_with('"') ? entry->first : '"' + entry->first + '"';
      append_json_comma(out_);
      out_.append(key).append(1, ':');
      if (!value(*entry_type.field(1), entry->second, depth)) return error_.in_member(key.substr(1, key.size() - 2));
    }
    out_ += '}';
    return true;
  }

  // Without `values`, this is the default value. Of several scalars, the last one applies.
  bool value(const Field& f, WireFields values, int depth) {
    if (!count_value()) return false;
    if (f.message_type() != nullptr) return message(*f.message_type(), values, depth + 1) && check_size();
    const WireField last = values.empty() ? WireField{} : values.back();
    if (f.type() == Field::TYPE_STRING) return string(last.bytes);
    if (f.type() == Field::TYPE_BYTES) {
      kafka::json_bytes(out_, as_bytes(last.bytes));
    } else {
      number(f, last.integer);
    }
    return check_size();
  }

  void number(const Field& f, uint64_t bits) {
    if (f.type() == Field::TYPE_SINT32) bits = static_cast<uint32_t>(bits);
    if (f.type() == Field::TYPE_SINT32 || f.type() == Field::TYPE_SINT64) bits = (bits >> 1) ^ -(bits & 1);
    switch (f.cpp_type()) {
      case Field::CPPTYPE_INT32:
        return kafka::json_number(out_, int64_t{static_cast<int32_t>(bits)});
      case Field::CPPTYPE_UINT32:
        return kafka::json_number(out_, int64_t{static_cast<uint32_t>(bits)});
      case Field::CPPTYPE_INT64:
        return kafka::json_string(out_, std::to_string(static_cast<int64_t>(bits)));
      case Field::CPPTYPE_UINT64:
        return kafka::json_string(out_, std::to_string(bits));
      case Field::CPPTYPE_FLOAT:
        return append_json_float(out_, std::bit_cast<float>(static_cast<uint32_t>(bits)));
      case Field::CPPTYPE_DOUBLE:
        return append_json_float(out_, std::bit_cast<double>(bits));
      case Field::CPPTYPE_ENUM:
        return enum_value(*f.enum_type(), static_cast<int32_t>(bits));
      default:
        out_ += bits != 0 ? "true" : "false";
    }
  }

  void enum_value(const pb::EnumDescriptor& type, int number) {
    if (type.full_name() == "google.protobuf.NullValue") {
      out_ += "null";
    } else if (const pb::EnumValueDescriptor* known = type.FindValueByNumber(number)) {
      kafka::json_string(out_, known->name());
    } else {
      kafka::json_number(out_, int64_t{number});
    }
  }

  bool special_form(const pb::Descriptor& type, const Content& content, int depth) {
    const auto seconds = static_cast<int64_t>(content.last(1).integer);
    const auto nanos = static_cast<int32_t>(content.last(2).integer);
    switch (type.well_known_type()) {
      case pb::Descriptor::WELLKNOWNTYPE_ANY:
        return any(type, content.last(1).bytes, content.last(2), depth);
      case pb::Descriptor::WELLKNOWNTYPE_TIMESTAMP:
        return timestamp(seconds, nanos);
      case pb::Descriptor::WELLKNOWNTYPE_DURATION:
        return duration(seconds, nanos);
      case pb::Descriptor::WELLKNOWNTYPE_FIELDMASK:
        return field_mask(content.known);
      case pb::Descriptor::WELLKNOWNTYPE_VALUE:
        return field(*find_field(type, content.known.empty() ? 1 : content.known[0].number), content.known, depth);
      default:  // Struct, ListValue and the wrappers are their only field
        return field(*type.field(0), content.known, depth);
    }
  }

  static std::string fraction(int32_t nanos) {
    std::string text = nanos == 0 ? "" : fmt::format(".{:09}", nanos);
    while (text.ends_with("000")) text.resize(text.size() - 3);
    return text;
  }

  bool timestamp(int64_t seconds, int32_t nanos) {
    const auto text = time_text({TimeType::Kind::kLocalTimestamp, 0}, seconds);
    if (!text || nanos < 0 || nanos > kNanosMax) return reject("the timestamp is out of range");
    return string(*text + fraction(nanos) + "Z");
  }

  bool duration(int64_t seconds, int32_t nanos) {
    const bool negative = seconds < 0 || nanos < 0;
    if (seconds < -kDurationSecondsMax || seconds > (negative ? 0 : kDurationSecondsMax) || nanos < -kNanosMax ||
        nanos > (negative ? 0 : kNanosMax)) {
      return reject("the duration is out of range");
    }
    return string((negative ? "-" : "") + std::to_string(std::abs(seconds)) + fraction(std::abs(nanos)) + "s");
  }

  // The paths in lowerCamelCase, separated by commas.
  bool field_mask(WireFields paths) {
    std::string text;
    for (const WireField& path : paths) {
      if (&path != paths.data()) text += ',';
      for (size_t i = 0; i < path.bytes.size(); ++i) {
        const std::string_view next = path.bytes.substr(i + 1, 1);
        const bool starts_word = path.bytes[i] == '_' && next >= "a" && next <= "z";
        text += starts_word ? upper(next)[0] : path.bytes[i];
        if (starts_word) ++i;
      }
    }
    return string(text);
  }

  // A type that the schema does not import is shown in base64.
  bool any(const pb::Descriptor& any_type, std::string_view url, const WireField& data, int depth) {
    if (url.empty() && data.bytes.empty()) {
      out_ += "{}";
      return true;
    }
    const pb::Descriptor* type = find_any_type(any_type, url);
    const bool is_wrapped = type == nullptr || has_special_form(*type);
    out_ += "{\"@type\":";
    if (!string(url)) return false;
    if (is_wrapped) out_ += ",\"value\":";
    const size_t start = out_.size();
    if (type == nullptr) {
      kafka::json_bytes(out_, as_bytes(data.bytes));
    } else if (!message(*type, {&data, 1}, depth + 1)) {
      return false;
    }
    if (is_wrapped) {
      out_ += '}';
    } else {
      out_.replace(start, 1, out_[start + 1] == '}' ? "" : ",");  // its fields continue this object
    }
    return check_size();
  }

  std::string out_;
  size_t items_ = 0;
  WorkBudget budget_;
  FieldError error_;
};

}  // namespace

WireType wire_type_of(const pb::FieldDescriptor& field) {
  using enum pb::FieldDescriptor::Type;
  const auto type = field.type();
  if (type == TYPE_DOUBLE || type == TYPE_FIXED64 || type == TYPE_SFIXED64) return WireType::kFixed64;
  if (type == TYPE_FLOAT || type == TYPE_FIXED32 || type == TYPE_SFIXED32) return WireType::kFixed32;
  if (type == TYPE_STRING || type == TYPE_BYTES || type == TYPE_MESSAGE) return WireType::kLengthDelimited;
  return type == TYPE_GROUP ? WireType::kGroup : WireType::kVarint;
}

bool has_special_form(const pb::Descriptor& type) {
  return type.well_known_type() != pb::Descriptor::WELLKNOWNTYPE_UNSPECIFIED;
}

const pb::Descriptor* find_any_type(const pb::Descriptor& any, std::string_view url) {
  return any.file()->pool()->FindMessageTypeByName(std::string(url.substr(url.rfind('/') + 1)));
}

Fallible<std::string> decode_protobuf(const pb::Descriptor& type, std::string_view data) {
  return ProtobufDecoder().run(type, data);
}

}  // namespace kz::schema
