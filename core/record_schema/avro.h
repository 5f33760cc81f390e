// The Codec for Avro. avro_decoder.h and avro_encoder.h describe its JSON.
#pragma once
#include <memory>
#include <span>

#include "core/base/failure.h"
#include "core/record_schema/codec.h"

namespace kz::schema {

// Each reference may use the types of those before it.
Fallible<std::unique_ptr<Codec>> compile_avro(std::string_view text, std::span<const NamedSchema> references = {});

}  // namespace kz::schema
