// The rules that apply to every codec: inputs have a maximum size, errors are short, and an exception becomes an error.
#pragma once
#include <functional>
#include <memory>
#include <span>

#include "core/base/failure.h"
#include "core/record_schema/codec.h"

namespace kz::schema {

// Returns an error if a schema and its references have more than kSchemaBytesMax together.
Fallible<void> check_schema_bytes(size_t bytes);

// Calls `compile`, and wraps the codec that it returns.
Fallible<std::unique_ptr<Codec>> compile_guarded(std::string_view text, std::span<const NamedSchema> references,
                                                 const std::function<Fallible<std::unique_ptr<Codec>>()>& compile);

}  // namespace kz::schema
