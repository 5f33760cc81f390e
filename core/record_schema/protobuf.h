// The Codec for Protobuf, on libprotobuf. Source: "ProtoJSON Format" in the Protocol Buffers documentation.
//
// The JSON is ProtoJSON with the field names of the .proto file, so 64-bit integers are strings. Fields without
// presence are shown even if they have their default value. Fields that the schema lacks are shown by number.
#pragma once
#include <functional>
#include <memory>
#include <optional>

#include "core/base/failure.h"
#include "core/record_schema/codec.h"

namespace kz::schema {

// Returns the text of an imported file, or nullopt if there is none.
using ImportReader = std::function<std::optional<std::string>(const std::string& name)>;

// A text is a .proto file, or a FileDescriptorProto in base64. The well-known types and the files of protobuf_imports.h
// are built in. `read_import` is not used after the call.
Fallible<std::unique_ptr<Codec>> compile_protobuf(std::string_view text, const ImportReader& read_import);

}  // namespace kz::schema
