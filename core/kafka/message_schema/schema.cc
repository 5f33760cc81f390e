#include "core/kafka/message_schema/schema.h"

#include <algorithm>

#include "core/base/broker_ids.h"
#include "core/kafka/message_schema/describe.h"

namespace kz::kafka::schema {

void Collector::add(const std::byte* member, const Type& type, const char* name, const Versions& in) {
  out_.fields.push_back({&type, static_cast<size_t>(member - object_), 0, name, in});
}

void Collector::add_tagged(uint32_t tag, const std::byte* member, const Type& type, const char* name,
                           const Versions& in) {
  out_.tagged.push_back({&type, static_cast<size_t>(member - object_), tag, name, in});
}

namespace {

bool equal_values(const Type& type, Values a, Values b) {
  if (a.count != b.count) return false;
  for (size_t i = 0; i < a.count; ++i) {
    if (!equal(type, a.first + i * type.size, b.first + i * type.size)) return false;
  }
  return true;
}

template <class T>
bool same(const std::byte* a, const std::byte* b) {
  return value_at<T>(a) == value_at<T>(b);
}

}  // namespace

bool equal(const Type& type, const std::byte* a, const std::byte* b) {
  switch (type.kind) {
    case Kind::kBool:
      return same<bool>(a, b);
    case Kind::kInt8:
      return same<int8_t>(a, b);
    case Kind::kInt16:
      return same<int16_t>(a, b);
    case Kind::kInt32:
      return same<int32_t>(a, b);
    case Kind::kInt64:
      return same<int64_t>(a, b);
    case Kind::kDouble:
      return same<double>(a, b);
    case Kind::kErrorCode:
      return same<ErrorCode>(a, b);
    case Kind::kUuid:
      return same<Uuid>(a, b);
    case Kind::kString:
      return same<std::string>(a, b);
    case Kind::kBytes:
      return value_at<Slice>(a).text() == value_at<Slice>(b).text();
    case Kind::kRecords: {
      const auto& x = value_at<RecordsOut>(a);
      const auto& y = value_at<RecordsOut>(b);
      return x.is_null() == y.is_null() && x.size() == y.size();
    }
    case Kind::kBrokerIds:
      return same<BrokerIds>(a, b);
    case Kind::kStruct:
      return equal(*type.fields, a, b);
    case Kind::kArray:
    case Kind::kOptional:
      return equal_values(*type.element, type.values(a), type.values(b));
  }
  return false;
}

bool equal(const Struct& fields, const std::byte* a, const std::byte* b) {
  const auto alike = [&](const Field& f) { return equal(*f.type, a + f.offset, b + f.offset); };
  return std::ranges::all_of(fields.fields, alike) && std::ranges::all_of(fields.tagged, alike);
}

bool is_default(const Struct& fields, const Field& field, const std::byte* value) {
  return equal(*field.type, value + field.offset, fields.defaults + field.offset);
}

}  // namespace kz::kafka::schema
