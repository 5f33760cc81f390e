// The runtime description of a message. describe.h builds it from the field lists on first use, and encode.cc,
// decode.cc, check.cc and print.cc interpret it. Using one interpreter instead of templates for each message keeps the
// binary small and the build fast.
#pragma once
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/kafka/codec.h"

namespace kz::kafka::schema {

enum class Kind : uint8_t {
  kBool,
  kInt8,
  kInt16,
  kInt32,
  kInt64,
  kDouble,
  kErrorCode,  // an int16 on the wire
  kUuid,
  kString,
  kBytes,      // Slice
  kRecords,    // RecordsOut
  kBrokerIds,  // an array of int32
  kStruct,
  kArray,     // std::vector
  kOptional,  // std::optional of a string, bytes, array or struct; treated as a sequence of 0 or 1 values
};

struct Struct;

// A contiguous sequence of values of one type.
struct Values {
  const std::byte* first;
  size_t count;
};

struct Type {
  Kind kind;
  uint32_t size;                   // sizeof the C++ type
  const Struct* fields = nullptr;  // set for kStruct

  // Set for kArray and kOptional: the element type, an accessor, and a function that replaces the content with `count`
  // default values.
  const Type* element = nullptr;
  Values (*values)(const std::byte* value) = nullptr;
  std::byte* (*renew)(std::byte* value, size_t count) = nullptr;
};

struct Field {
  const Type* type;
  size_t offset;  // within its struct
  uint32_t tag;   // tagged fields only
  const char* name;
  Versions in;
};

struct Struct {
  std::vector<Field> fields;  // in wire order
  std::vector<Field> tagged;
  const std::byte* defaults;  // a default-constructed instance
};

struct Message {
  const char* name;
  int16_t api_key;  // -1 for stored records
  int16_t first, last, flexible_since;
  const Struct* fields;

  bool has(int16_t version) const { return version >= first && version <= last; }
  bool is_flexible(int16_t version) const { return version >= flexible_since; }
};

template <class T>
const T& value_at(const std::byte* value) {
  return *reinterpret_cast<const T*>(value);
}
template <class T>
T& value_at(std::byte* value) {
  return *reinterpret_cast<T*>(value);
}
template <class T>
const std::byte* address_of(const T& value) {
  return reinterpret_cast<const std::byte*>(&value);
}

// Compares two values field by field. Record data is compared by size only.
bool equal(const Type& type, const std::byte* a, const std::byte* b);
bool equal(const Struct& fields, const std::byte* a, const std::byte* b);
bool is_default(const Struct& fields, const Field& field, const std::byte* value);

// Like to_json() in codec.h, but for a nested struct.
std::string to_json(const Struct& fields, const std::byte* value, int16_t version);

// Returns the encoded size in bytes.
size_t size_of(const Struct& fields, const std::byte* value, int16_t version, bool flexible);

}  // namespace kz::kafka::schema
