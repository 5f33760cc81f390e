// Converts Protobuf data to JSON, straight from the wire format. libprotobuf's DynamicMessage would allocate every
// field of every message before a limit could apply, and its checks abort on some schemas. Pure functions.
#pragma once
#include "core/base/failure.h"
#include "core/record_schema/codec.h"
#include "core/record_schema/protobuf_wire.h"

namespace google::protobuf {
class Descriptor;
class FieldDescriptor;
}  // namespace google::protobuf

namespace kz::schema {

Fallible<std::string> decode_protobuf(const google::protobuf::Descriptor& type, std::string_view data);

// The wire type of one value of the field.
WireType wire_type_of(const google::protobuf::FieldDescriptor& field);
// Whether the JSON of this well-known type is something other than an object of its fields.
bool has_special_form(const google::protobuf::Descriptor& type);
// The message that an Any's type URL names, or null if the schema of `any` lacks it.
const google::protobuf::Descriptor* find_any_type(const google::protobuf::Descriptor& any, std::string_view url);

inline constexpr int64_t kDurationSecondsMax = 315'576'000'000;  // 10,000 years

}  // namespace kz::schema
