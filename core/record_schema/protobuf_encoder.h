// Converts ProtoJSON to Protobuf data. libprotobuf's converter has no limits, accepts values of the wrong type, and
// fails its own checks on some input. Pure functions.
#pragma once
#include "core/base/failure.h"
#include "core/record_schema/exact_json.h"

namespace google::protobuf {
class Descriptor;
}

namespace kz::schema {

Fallible<std::string> encode_protobuf(const google::protobuf::Descriptor& type, const Json& value);

}  // namespace kz::schema
