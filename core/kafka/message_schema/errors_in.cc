#include "core/kafka/errors_in.h"

#include <algorithm>

#include "core/kafka/message_schema/schema.h"

namespace kz::kafka::schema {
namespace {

bool any_error(const Struct& fields, const std::byte* at, const ErrorTest& is);

bool any_error(const Type& type, const std::byte* at, const ErrorTest& is) {
  if (type.kind == Kind::kErrorCode) return is(value_at<ErrorCode>(at));
  if (type.fields != nullptr) return any_error(*type.fields, at, is);
  if (type.element == nullptr) return false;
  const Values values = type.values(at);
  for (size_t i = 0; i < values.count; ++i) {
    if (any_error(*type.element, values.first + i * type.element->size, is)) return true;
  }
  return false;
}

bool any_error(const Struct& fields, const std::byte* at, const ErrorTest& is) {
  return std::ranges::any_of(fields.fields, [&](const Field& f) { return any_error(*f.type, at + f.offset, is); });
}

struct ErrorWalk {
  int16_t version;
  const ErrorVisitor& on_error;
  int64_t successes = 0;

  void object(const Struct& fields, const std::byte* at) {
    for (const Field& f : fields.fields) {
      const Type& type = *f.type;
      const bool may_have_errors = type.kind == Kind::kErrorCode || type.fields != nullptr || type.element != nullptr;
      if (may_have_errors && f.in.has(version)) value(type, at + f.offset);
    }
  }
  void value(const Type& type, const std::byte* at) {
    if (type.kind == Kind::kErrorCode) {
      if (value_at<ErrorCode>(at) != ErrorCode::kNone) return on_error(value_at<ErrorCode>(at));
      ++successes;
    } else if (type.fields != nullptr) {
      object(*type.fields, at);
    } else if (type.element != nullptr) {
      const Values values = type.values(at);
      for (size_t i = 0; i < values.count; ++i) value(*type.element, values.first + i * type.element->size);
    }
  }
};

}  // namespace

int64_t visit_errors(const Message& message, const std::byte* value, int16_t version, const ErrorVisitor& on_error) {
  ErrorWalk walk{version, on_error};
  walk.object(*message.fields, value);
  return walk.successes;
}

bool any_error(const Message& message, const std::byte* value, const ErrorTest& is) {
  return any_error(*message.fields, value, is);
}

}  // namespace kz::kafka::schema
