// The Codec for JSON Schema. The data is JSON text, so decoding only puts it on one line.
//
// Encoding checks these keywords: type, enum, const, properties, required, additionalProperties, items, prefixItems,
// the bounds of numbers, strings and arrays, allOf, anyOf, oneOf and $ref. It accepts a value that only other keywords
// would reject. Source: JSON Schema, drafts 7 and 2020-12.
#pragma once
#include <memory>
#include <span>

#include "core/base/failure.h"
#include "core/record_schema/codec.h"

namespace kz::schema {

Fallible<std::unique_ptr<Codec>> compile_json_schema(std::string_view text,
                                                     std::span<const NamedSchema> references = {});

}  // namespace kz::schema
