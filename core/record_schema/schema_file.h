// Compiles a schema that the user has named as a file. Pure function.
#pragma once
#include <memory>
#include <string_view>

#include "core/base/failure.h"
#include "core/record_schema/protobuf.h"

namespace kz::schema {

// The format follows from the ending of `path`: .avsc, .proto or .json. Without one of these, as for a pipe, it follows
// from the text. That fails for a schema such as {"type": "string"}, which is valid in two formats.
Fallible<std::unique_ptr<Codec>> compile_schema_file(std::string_view path, std::string_view text,
                                                     const ImportReader& read_import);

}  // namespace kz::schema
