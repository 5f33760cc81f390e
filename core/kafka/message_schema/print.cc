// Prints messages as JSON, in the format of Kafka's JsonConverter classes @ 3.4.0.
#include "core/base/broker_ids.h"
#include "core/kafka/json_text.h"
#include "core/kafka/message_schema/schema.h"

namespace kz::kafka::schema {
namespace {

class Printer {
 public:
  Printer(std::string& out, int16_t version) : out_(out), version_(version) {}

  void object(const Struct& fields, const std::byte* at) {
    out_ += '{';
    bool first = true;
    const auto field = [&](const Field& f) {
      if (!f.in.has(version_)) return;
      if (!first) out_ += ',';
      first = false;
      named(f, at + f.offset);
    };
    for (const Field& f : fields.fields) field(f);
    for (const Field& f : fields.tagged) {
      if (!is_default(fields, f, at)) field(f);
    }
    out_ += '}';
  }

 private:
  void named(const Field& f, const std::byte* at) {
    const Values values = f.type->kind == Kind::kOptional ? f.type->values(at) : Values{at, 1};
    if (f.type->kind == Kind::kRecords) {
      const auto& x = value_at<RecordsOut>(at);
      return records(x.is_null(), x.size(), f.name);
    }
    if (f.type->kind == Kind::kOptional && f.in.records) {
      return records(values.count == 0, values.count == 0 ? 0 : value_at<Slice>(values.first).size(), f.name);
    }
    json_key(out_, f.name);
    if (f.in.secret && values.count > 0)
      out_ += "\"***\"";
    else
      value(*f.type, at);
  }
  // Record data is printed as its size, and the key gets the suffix "SizeInBytes".
  void records(bool null, size_t size, const char* name) {
    json_key(out_, name, null ? "" : "SizeInBytes");
    if (null)
      out_ += "null";
    else
      json_number(out_, static_cast<int64_t>(size));
  }
  void array(const Type& element, Values values) {
    out_ += '[';
    for (size_t i = 0; i < values.count; ++i) {
      if (i > 0) out_ += ',';
      value(element, values.first + i * element.size);
    }
    out_ += ']';
  }
  void value(const Type& type, const std::byte* at) {
    switch (type.kind) {
      case Kind::kBool:
        out_ += value_at<bool>(at) ? "true" : "false";
        return;
      case Kind::kInt8:
        return json_number(out_, int64_t{value_at<int8_t>(at)});
      case Kind::kInt16:
        return json_number(out_, int64_t{value_at<int16_t>(at)});
      case Kind::kErrorCode:
        return json_number(out_, static_cast<int64_t>(value_at<ErrorCode>(at)));
      case Kind::kInt32:
        return json_number(out_, int64_t{value_at<int32_t>(at)});
      case Kind::kInt64:
        return json_number(out_, value_at<int64_t>(at));
      case Kind::kDouble:
        return json_number(out_, value_at<double>(at));
      case Kind::kUuid:
        return json_string(out_, value_at<Uuid>(at).to_string());
      case Kind::kString:
        return json_string(out_, value_at<std::string>(at));
      case Kind::kBytes:
        return json_bytes(out_, value_at<Slice>(at).bytes());
      case Kind::kRecords:
        return;  // handled by named()
      case Kind::kBrokerIds: {
        static constexpr Type kId{.kind = Kind::kInt32, .size = sizeof(BrokerId)};
        const auto& ids = value_at<BrokerIds>(at);
        return array(kId, {reinterpret_cast<const std::byte*>(ids.begin()), ids.size()});
      }
      case Kind::kStruct:
        return object(*type.fields, at);
      case Kind::kArray:
        return array(*type.element, type.values(at));
      case Kind::kOptional: {
        const Values values = type.values(at);
        if (values.count > 0) return value(*type.element, values.first);
        out_ += "null";
        return;
      }
    }
  }

  std::string& out_;
  int16_t version_;
};

}  // namespace

std::string to_json(const Struct& fields, const std::byte* value, int16_t version) {
  std::string out;
  Printer(out, version).object(fields, value);
  return out;
}

std::string to_json(const Message& message, const std::byte* value, int16_t version) {
  return to_json(*message.fields, value, version);
}

}  // namespace kz::kafka::schema
