// The Codec for JSON Schema. The data is JSON text, so decoding only puts it on one line.
//
// Encoding validates the value. It fails if the value reaches a keyword that cannot be applied, and names that keyword.
// Annotations and unknown keywords have no effect. Source: JSON Schema, drafts 4 to 2020-12.
#pragma once
#include <memory>
#include <span>

#include "core/base/failure.h"
#include "core/record_schema/codec.h"

namespace kz::schema {

Fallible<std::unique_ptr<Codec>> compile_json_schema(std::string_view text,
                                                     std::span<const NamedSchema> references = {});

}  // namespace kz::schema
