// Decodes Avro's binary encoding to JSON. Source: "Binary Encoding" in the Avro 1.12 specification.
//
// Unlike in Avro's own JSON encoding, bytes are base64, logical types have their text forms, and a union names its
// branch only if the value could belong to another one. A decimal is a string, so that no JSON parser rounds it.
#pragma once
#include "core/base/failure.h"
#include "core/record_schema/avro_schema.h"

namespace kz::schema {

Fallible<std::string> decode_avro(const AvroType& type, std::string_view data);
// Sets Json::names_branch in the parsed result of decode_avro(). A record or a map can have the same text.
void mark_avro_branches(const AvroType& type, Json& value);

}  // namespace kz::schema
