// Encodes the JSON that decode_avro() writes in Avro's binary encoding.
//
// A missing field takes its default, and an unknown one is an error. A union takes the branch that a wrapper such as
// {"long": 7} names, or else the first that fits. A long may also be a string, a decimal a number, and a time a count.
#pragma once
#include "core/base/failure.h"
#include "core/record_schema/avro_schema.h"

namespace kz::schema {

Fallible<std::string> encode_avro(const AvroType& type, const Json& value);

}  // namespace kz::schema
