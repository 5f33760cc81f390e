// Builds the schema of a message from its field lists, and defines KZ_MESSAGE. Only the .cc files of messages should
// include this header.
#pragma once
#include <concepts>
#include <type_traits>

#include "core/base/broker_ids.h"
#include "core/kafka/message_schema/schema.h"

namespace kz::kafka::schema {

template <class T>
concept FieldList = requires { &T::template fields<int, T>; };
template <class T>
concept Tagged = requires { &T::template tagged_fields<int, T>; };

// Collects the fields of one struct. Member offsets are computed relative to `object`.
class Collector {
 public:
  Collector(Struct& out, const std::byte* object) : out_(out), object_(object) {}
  void add(const std::byte* member, const Type& type, const char* name, const Versions& in);
  void add_tagged(uint32_t tag, const std::byte* member, const Type& type, const char* name, const Versions& in);

 private:
  Struct& out_;
  const std::byte* object_;
};

template <class T>
const Type& type_of();

template <FieldList T>
const Struct& struct_of() {
  static const T defaults{};
  static const Struct description = [] {
    Struct out{.fields = {}, .tagged = {}, .defaults = address_of(defaults)};
    Collector collector(out, out.defaults);
    T::fields([&]<class F>(const F& x, const char* name,
                           Versions in = {}) { collector.add(address_of(x), type_of<F>(), name, in); },
              defaults);
    if constexpr (Tagged<T>) {
      T::tagged_fields(
          [&]<class F>(uint32_t tag, const F& x, const char* name, Versions in = {}) {
            collector.add_tagged(tag, address_of(x), type_of<F>(), name, in);
          },
          defaults);
    }
    return out;
  }();
  return description;
}

template <class T>
constexpr Kind scalar_kind() {
  if constexpr (std::same_as<T, bool>) return Kind::kBool;
  if constexpr (std::same_as<T, int8_t>) return Kind::kInt8;
  if constexpr (std::same_as<T, int16_t>) return Kind::kInt16;
  if constexpr (std::same_as<T, int32_t>) return Kind::kInt32;
  if constexpr (std::same_as<T, int64_t>) return Kind::kInt64;
  if constexpr (std::same_as<T, double>) return Kind::kDouble;
  if constexpr (std::same_as<T, ErrorCode>) return Kind::kErrorCode;
  if constexpr (std::same_as<T, Uuid>) return Kind::kUuid;
  if constexpr (std::same_as<T, std::string>) return Kind::kString;
  if constexpr (std::same_as<T, Slice>) return Kind::kBytes;
  if constexpr (std::same_as<T, RecordsOut>) return Kind::kRecords;
  if constexpr (std::same_as<T, BrokerIds>) return Kind::kBrokerIds;
}

template <class T>
struct TypeOf {
  static const Type& get() {
    if constexpr (FieldList<T>) {
      static const Type type{.kind = Kind::kStruct, .size = sizeof(T), .fields = &struct_of<T>()};
      return type;
    } else {
      static constexpr Type kType{.kind = scalar_kind<T>(), .size = sizeof(T)};
      return kType;
    }
  }
};
template <class T>
struct TypeOf<std::vector<T>> {
  static Values values(const std::byte* value) {
    const auto& v = value_at<std::vector<T>>(value);
    return {reinterpret_cast<const std::byte*>(v.data()), v.size()};
  }
  static std::byte* renew(std::byte* value, size_t count) {
    auto& v = value_at<std::vector<T>>(value);
    v = std::vector<T>(count);
    return reinterpret_cast<std::byte*>(v.data());
  }
  static const Type& get() {
    static const Type type{.kind = Kind::kArray,
                           .size = sizeof(std::vector<T>),
                           .element = &type_of<T>(),
                           .values = values,
                           .renew = renew};
    return type;
  }
};
template <class T>
struct TypeOf<std::optional<T>> {
  static Values values(const std::byte* value) {
    const auto& v = value_at<std::optional<T>>(value);
    return v ? Values{address_of(*v), 1} : Values{nullptr, 0};
  }
  static std::byte* renew(std::byte* value, size_t count) {
    auto& v = value_at<std::optional<T>>(value);
    v.reset();
    return count == 0 ? nullptr : reinterpret_cast<std::byte*>(&v.emplace());
  }
  static const Type& get() {
    static const Type type{.kind = Kind::kOptional,
                           .size = sizeof(std::optional<T>),
                           .element = &type_of<T>(),
                           .values = values,
                           .renew = renew};
    return type;
  }
};
template <class T>
const Type& type_of() {
  return TypeOf<T>::get();
}

template <class M>
constexpr int16_t api_key_of() {
  if constexpr (requires { M::kApiKey; }) {
    return M::kApiKey;
  } else {
    return -1;
  }
}

}  // namespace kz::kafka::schema

namespace kz::kafka {

template <class M>
const schema::Message& schema_of() {
  static const schema::Message message{M::kName,       schema::api_key_of<M>(), M::kMinVersion,
                                       M::kMaxVersion, M::kFlexibleSince,       &schema::struct_of<M>()};
  return message;
}

}  // namespace kz::kafka

#define KZ_MESSAGE(M) template const schema::Message& schema_of<M>();
