// Prints a schema in the normal form of tests/golden/kafka_schema. Each line describes one field: indentation, name,
// type, versions (clipped to the parent's), nullable versions, tag, default and ignorable.
#pragma once
#include <algorithm>
#include <limits>

#include "core/kafka/json_text.h"
#include "core/kafka/message_schema/schema.h"

namespace kz::kafka::schema::golden {

inline void append(std::string& out, const char* before, int64_t number) {
  out += before;
  json_number(out, number);
}

inline std::string type_name(const Type& type, const Versions& in) {
  switch (type.kind) {
    case Kind::kBool:
      return "bool";
    case Kind::kInt8:
      return "int8";
    case Kind::kInt16:
    case Kind::kErrorCode:
      return "int16";
    case Kind::kInt32:
      return "int32";
    case Kind::kInt64:
      return "int64";
    case Kind::kDouble:
      return "float64";
    case Kind::kUuid:
      return "uuid";
    case Kind::kString:
      return "string";
    case Kind::kBytes:
      return in.records ? "records" : "bytes";
    case Kind::kRecords:
      return "records";
    case Kind::kBrokerIds:
      return "[]int32";
    case Kind::kStruct:
      return "struct";
    case Kind::kArray:
      return "[]" + type_name(*type.element, in);
    case Kind::kOptional:
      return type_name(*type.element, in);
  }
  return {};
}

// Zero and empty defaults are omitted. A struct's defaults are printed with its nested fields.
inline void default_value(std::string& out, const Type& type, const std::byte* at) {
  int64_t number = 0;
  switch (type.kind) {
    case Kind::kBool:
      if (value_at<bool>(at)) out += " default true";
      return;
    case Kind::kInt8:
      number = value_at<int8_t>(at);
      break;
    case Kind::kInt16:
      number = value_at<int16_t>(at);
      break;
    case Kind::kInt32:
      number = value_at<int32_t>(at);
      break;
    case Kind::kInt64:
      number = value_at<int64_t>(at);
      break;
    case Kind::kRecords:
      out += " default null";
      return;
    case Kind::kOptional: {
      const Values values = type.values(at);
      if (values.count > 0) return default_value(out, *type.element, values.first);
      out += " default null";
      return;
    }
    default:
      return;
  }
  if (number != 0) append(out, " default ", number);
}

class Dumper {
 public:
  Dumper(std::string& out, int16_t first, int16_t last, size_t depth)
      : out_(out), first_(first), last_(last), depth_(depth) {}

  void object(const Struct& fields) {
    for (const Field& f : fields.fields) field(fields, f, false);
    for (const Field& f : fields.tagged) field(fields, f, true);
  }

 private:
  void field(const Struct& fields, const Field& f, bool is_tagged) {
    const int16_t first = std::max(f.in.first, first_), last = std::min(f.in.last, last_);
    out_.append(depth_ * 2, ' ');
    out_ += f.name;
    out_ += ' ' + type_name(*f.type, f.in);
    versions(" ", first, last);
    if (f.type->kind == Kind::kOptional || f.type->kind == Kind::kRecords) {
      versions(" nullable ", std::max(f.in.nullable_first, first), last);
    }
    if (is_tagged) append(out_, " tag ", f.tag);
    default_value(out_, *f.type, fields.defaults + f.offset);
    if (f.in.can_skip) out_ += " ignorable";
    out_ += '\n';
    const Type* inner = f.type;
    while (inner->element != nullptr) inner = inner->element;
    if (inner->fields != nullptr) Dumper(out_, first, last, depth_ + 1).object(*inner->fields);
  }
  void versions(const char* before, int16_t first, int16_t last) {
    append(out_, before, first);
    append(out_, "-", last);
  }

  std::string& out_;
  int16_t first_, last_;
  size_t depth_;
};

inline std::string dump(const Message& message) {
  std::string out = message.name;
  append(out, " ", message.first);
  append(out, "-", message.last);
  if (message.api_key >= 0) append(out, " key ", message.api_key);
  out += " flexible ";
  if (message.flexible_since == kNeverFlexible)
    out += "none";
  else
    json_number(out, int64_t{message.flexible_since});
  out += '\n';
  Dumper(out, message.first, message.last, 1).object(*message.fields);
  return out;
}

}  // namespace kz::kafka::schema::golden
