#include "core/record_schema/avro_decoder.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>

#include "core/bytes/reader.h"
#include "core/kafka/json_text.h"
#include "core/record_schema/work_budget.h"

namespace kz::schema {
namespace {

// Whether encode_avro() accepts this kind of JSON value for the type. `first` is the value's first character.
bool takes_json_kind(const AvroType& type, char first) {
  using enum AvroType::Kind;
  const bool is_string = first == '"', is_number = first == '-' || (first >= '0' && first <= '9');
  if (type.time || type.decimal) return is_string || is_number;
  if (type.kind == kRecord || type.kind == kMap) return first == '{';
  if (type.kind == kString || type.kind == kBytes || type.kind == kEnum || type.kind == kFixed) return is_string;
  return is_number && (type.kind == kInt || type.kind == kLong || type.kind == kFloat || type.kind == kDouble);
}

// The methods return false after they have set error_.
class AvroDecoder {
 public:
  explicit AvroDecoder(std::string_view data) : in_(as_bytes(data)) {
    out_.reserve(64 + 3 * std::min(data.size(), kReserveMax));
  }

  Fallible<std::string> run(const AvroType& type) {
    if (!value(type, 0)) return failure(error_.text());
    if (!in_.at_end()) return failure(fmt::format("{} bytes remain after the value", in_.remaining()));
    return std::move(out_);
  }

 private:
  static constexpr size_t kReserveMax = 1 << 16;

  bool reject(std::string message) {
    error_.message = std::move(message);
    return false;
  }
  bool reject_size() { return reject(fmt::format("more than {} bytes of JSON", kJsonBytesMax)); }
  bool check_input() { return in_.ok() || reject("the data is truncated or corrupt"); }

  bool value(const AvroType& type, int depth) {
    if (depth > kDepthMax) return reject(fmt::format("nested more than {} levels deep", kDepthMax));
    if (++items_ > kItemsMax) return reject(fmt::format("more than {} values", kItemsMax));
    if (out_.size() > kJsonBytesMax) return reject_size();  // the names on the way here may be long
    if (!content(type, depth) || !check_input()) return false;
    return out_.size() <= kJsonBytesMax || reject_size();
  }

  bool content(const AvroType& type, int depth) {
    using enum AvroType::Kind;
    switch (type.kind) {
      case kNull:
        out_ += "null";
        return true;
      case kBoolean: {
        const uint8_t byte = in_.u8();
        out_ += byte == 0 ? "false" : "true";
        return byte <= 1 || reject(fmt::format("{} is not a boolean", byte));
      }
      case kInt:
      case kLong:
        integer(type, type.kind == kInt ? in_.varint() : in_.varlong());
        return true;
      case kFloat:
        append_json_float(out_, std::bit_cast<float>(std::byteswap(in_.u32())));
        return true;
      case kDouble:
        append_json_float(out_, std::bit_cast<double>(std::byteswap(in_.u64())));
        return true;
      case kString:
        return append_json_string(out_, as_text(sized_bytes())) || reject_size();
      case kBytes:
        return bytes(type, sized_bytes());
      case kFixed:
        return bytes(type, in_.raw(type.fixed_bytes));
      case kRecord:
        return record(type, depth);
      case kArray:
      case kMap:
        return blocks(type, depth);
      case kEnum:
      case kUnion:
        return choice(type, depth);
    }
    return false;
  }

  // A negative length converts to a size that the reader rejects.
  Bytes sized_bytes() { return in_.raw(static_cast<size_t>(in_.varlong())); }

  void integer(const AvroType& type, int64_t number) {
    const auto text = type.time ? time_text(*type.time, number) : std::nullopt;
    if (!text) return kafka::json_number(out_, number);
    out_.append(1, '"').append(*text).append(1, '"');
  }

  bool bytes(const AvroType& type, Bytes data) {
    if (!check_input()) return false;
    if (type.decimal) {
      const auto text = decimal_text(as_text(data), type.decimal->scale);
      if (!text) return reject(fmt::format("a decimal cannot have {} bytes", data.size()));
      if (!budget_.spend(2 * data.size() * data.size())) return reject(WorkBudget::kError);
      kafka::json_string(out_, *text);
    } else if (type.uuid) {
      kafka::json_string(out_, uuid_text(as_text(data)));
    } else {
      kafka::json_bytes(out_, data);
    }
    return true;
  }

  bool choice(const AvroType& type, int depth) {
    const bool is_enum = type.kind == AvroType::Kind::kEnum;
    const int64_t index = in_.varlong();
    if (!check_input()) return false;
    if (index < 0 || index >= (is_enum ? std::ssize(type.symbols) : std::ssize(type.children))) {
      return reject(fmt::format("{} has no index {}", is_enum ? type.name : "the union", index));
    }
    if (!is_enum) return branch(type, *type.children[static_cast<size_t>(index)], depth);
    kafka::json_string(out_, type.symbols[static_cast<size_t>(index)]);
    return true;
  }

  bool branch(const AvroType& type, const AvroType& chosen, int depth) {
    const size_t start = out_.size();
    if (!content(chosen, depth)) return false;
    const std::string_view json = std::string_view(out_).substr(start);
    const auto could_mean = [&](const AvroType* other) {
      budget_.spend_on_search(1, other->name);
      const bool names_it = json.starts_with("{\"") && json.substr(2).starts_with(other->name) &&
                            json.substr(2 + other->name.size()).starts_with('"');
      return names_it || (other != &chosen && takes_json_kind(*other, out_[start]));
    };
    if (std::ranges::any_of(type.children, could_mean)) {
      budget_.spend(json.size() / 16);
      out_.insert(start, "{" + Json{Json::Kind::kString, {}, chosen.name}.serialize() + ":").append(1, '}');
    }
    return !budget_.exhausted() || reject(WorkBudget::kError);
  }

  bool record(const AvroType& type, int depth) {
    out_ += '{';
    for (const AvroType::Field& field : type.fields) {
      append_json_comma(out_);
      out_ += field.json_key;
      if (!value(*field.type, depth + 1)) return error_.in_member(field.name);
    }
    out_ += '}';
    return true;
  }

  bool blocks(const AvroType& type, int depth) {
    const bool is_map = type.kind == AvroType::Kind::kMap;
    out_ += is_map ? '{' : '[';
    size_t index = 0;
    while (const int64_t count = in_.varlong()) {
      const uint64_t size = count < 0 ? -static_cast<uint64_t>(count) : static_cast<uint64_t>(count);
      if (size > kItemsMax) return reject(fmt::format("more than {} values", kItemsMax));
      if (count < 0) in_.varlong();  // the block's size in bytes
      for (const size_t end = index + size; index < end; ++index) {
        append_json_comma(out_);
        const std::string_view key = is_map ? as_text(sized_bytes()) : "";
        if (is_map) {
          if (!append_json_string(out_, key)) return reject_size();
          out_ += ':';
        }
        if (!value(*type.children[0], depth + 1)) return is_map ? error_.in_member(key) : error_.in_element(index);
      }
    }
    out_ += is_map ? '}' : ']';
    return true;
  }

  Reader in_;
  std::string out_;
  size_t items_ = 0;
  WorkBudget budget_;
  FieldError error_;
};

}  // namespace

Fallible<std::string> decode_avro(const AvroType& type, std::string_view data) { return AvroDecoder(data).run(type); }

void mark_avro_branches(const AvroType& type, Json& value) {
  using enum AvroType::Kind;
  if (value.items.empty()) return;
  if (type.kind == kRecord && type.fields.size() == value.items.size()) {
    for (size_t i = 0; i < type.fields.size(); ++i) mark_avro_branches(*type.fields[i].type, value.items[i]);
  } else if (type.kind == kArray || type.kind == kMap) {
    for (Json& item : value.items) mark_avro_branches(*type.children[0], item);
  } else if (type.kind == kUnion) {
    // The decoder names the branch whenever the value's first member could be taken for such a name.
    const bool is_object = value.is(Json::Kind::kObject);
    const auto named = std::ranges::find(type.children, value.items[0].name, &AvroType::name);
    value.names_branch = is_object && named != type.children.end();
    if (value.names_branch) return mark_avro_branches(**named, value.items[0]);

    const auto only = std::ranges::find_if(type.children, [&](const AvroType* branch) {
      return is_object ? takes_json_kind(*branch, '{') : branch->kind == kArray;
    });
    if (only != type.children.end()) mark_avro_branches(**only, value);
  }
}

}  // namespace kz::schema
