#include "core/kafka/message_schema/schema.h"

namespace kz::kafka::schema {
namespace {

class Checker {
 public:
  explicit Checker(int16_t version) : version_(version) {}

  Status object(const Struct& fields, const std::byte* at) const {
    for (const Field& f : fields.fields) KZ_RETURN_IF_ERROR(field(fields, f, at));
    for (const Field& f : fields.tagged) KZ_RETURN_IF_ERROR(field(fields, f, at));
    return {};
  }

 private:
  Status field(const Struct& fields, const Field& f, const std::byte* at) const {
    if (f.in.has(version_)) return value(*f.type, at + f.offset, f);
    if (!f.in.can_skip && !is_default(fields, f, at)) return reject(Errc::kUnsupportedVersion, f);
    return {};
  }
  Status value(const Type& type, const std::byte* at, const Field& f) const {
    switch (type.kind) {
      case Kind::kString:
        if (value_at<std::string>(at).size() > kStringBytesMax) return reject(Errc::kTooLarge, f);
        return {};
      case Kind::kStruct:
        return object(*type.fields, at);
      case Kind::kArray:
      case Kind::kOptional: {
        const Values values = type.values(at);
        if (type.kind == Kind::kOptional && values.count == 0 && !f.in.nullable(version_)) {
          return reject(Errc::kUnsupportedVersion, f);
        }
        for (size_t i = 0; i < values.count; ++i) {
          KZ_RETURN_IF_ERROR(value(*type.element, values.first + i * type.element->size, f));
        }
        return {};
      }
      default:
        return {};
    }
  }
  Status reject(Errc code, const Field& f) const { return fail(code, f.name, version_); }

  int16_t version_;
};

}  // namespace

Status check(const Message& message, const std::byte* value, int16_t version) {
  if (!message.has(version)) return fail(Errc::kUnsupportedVersion, message.name, version);
  return Checker(version).object(*message.fields, value);
}

}  // namespace kz::kafka::schema
