// Splits Protobuf data into fields, and shows them without a schema, by field number.
// Source: "Encoding" in the Protocol Buffers documentation.
//
// The data does not tell the types, so they are guessed. A varint is a signed number, and a fixed-size field an
// unsigned one. A length-delimited field is a string if it is printable, a message if it parses as one, and otherwise
// {"base64": "..."}. A field that occurs several times is an array.
#pragma once
#include <span>

#include "core/base/failure.h"
#include "core/bytes/reader.h"
#include "core/record_schema/codec.h"
#include "core/record_schema/work_budget.h"

namespace kz::schema {

enum class WireType : uint8_t { kVarint, kFixed64, kLengthDelimited, kGroup, kGroupEnd, kFixed32 };

struct WireField {
  uint32_t number = 0;
  WireType type = WireType::kVarint;
  uint64_t integer = 0;
  std::string_view bytes{};  // of a length-delimited field or a group
};
using WireFields = std::span<const WireField>;

// Reads a varint or a fixed-size value. Any other type fails the reader.
uint64_t read_wire_integer(Reader& in, WireType type);
// Appends the fields of `data`. Returns false if it is not a message, or if the budget is exhausted.
bool split_wire_fields(std::string_view data, std::vector<WireField>& fields, WorkBudget& budget);
// Sorts by number, and keeps the order of the fields that have the same one.
void sort_wire_fields(std::vector<WireField>& fields);
// Appends sorted fields to an open JSON object. Stops early if the budget or kJsonBytesMax is exceeded.
void append_wire_members(std::string& out, WireFields fields, int depth, WorkBudget& budget);

// Returns an object such as {"1":7,"2":"alice"}.
Fallible<std::string> decode_protobuf_by_number(std::string_view data);

}  // namespace kz::schema
