// The .proto files that schemas import without registering them, apart from those that libprotobuf contains.
// Source: google/type in googleapis; confluent/ as Confluent's clients define it. Only the fields are declared.
#pragma once
#include <optional>
#include <string>
#include <string_view>

namespace kz::schema {

// Returns the text of a file such as "google/type/money.proto".
std::optional<std::string> common_proto_file(std::string_view name);

}  // namespace kz::schema
