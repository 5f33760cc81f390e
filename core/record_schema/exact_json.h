// Json is a parsed JSON value that keeps the text of its numbers. boost::json::value would round a decimal such as
// 12345678901234567890.12 to a double. Also the helpers that the decoders use to write JSON. Pure functions.
#pragma once
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/failure.h"
#include "core/record_schema/codec.h"

namespace kz::schema {

struct Json {
  enum class Kind : uint8_t { kNull, kBoolean, kNumber, kString, kArray, kObject };
  Kind kind = Kind::kNull;
  std::string name{};         // if this is a member of an object
  std::string text{};         // a string without quotes and escapes, or another scalar as it was written
  std::vector<Json> items{};  // the elements or members, in order
  bool names_branch = false;  // the object is {"BRANCH": value} of an Avro union; see Codec::mark_branches()

  // Applies kItemsMax, and allows the depth that a schema of kDepthMax needs. If `members` are given and the text is an
  // object, its other members are checked and left out.
  static Fallible<Json> parse(std::string_view text, std::span<const std::string> members = {});
  // Also accepts a byte order mark, and comments as Avro's parser for Java does. An error has the line.
  static Fallible<Json> parse_schema(std::string_view text);

  bool is(Kind k) const { return kind == k; }
  // These return null, "" or no items if there is no such member. They take linear time.
  const Json* find(std::string_view member) const;
  std::string_view text_of(std::string_view member) const;
  const std::vector<Json>& items_of(std::string_view member) const;

  std::string serialize() const;
  // For error messages: a scalar, shortened if it is long, or else "an array" or "an object".
  std::string describe() const;
};

// Appends the shortest text that reads back exactly, or the string "NaN", "Infinity" or "-Infinity".
void append_json_float(std::string& out, float value);
void append_json_float(std::string& out, double value);
// Appends a quoted string. Returns false if `out` is then longer than kJsonBytesMax, or would be.
bool append_json_string(std::string& out, std::string_view text);
// Appends a comma, unless `out` ends with the opening bracket of an array or object.
void append_json_comma(std::string& out);

// Cuts a text that has more than `bytes_max` bytes at the start of a character, and appends "...".
std::string shortened(std::string_view text, size_t bytes_max);

// An error in a nested value. The path grows while the error is returned through the enclosing values. Long names and
// the start of a long path are left out.
struct FieldError {
  std::string message{};
  std::string path{};
  int depth = 0;  // the steps of the path

  // These prepend to the path. They return false, which is what their callers return.
  bool in_member(std::string_view name);
  bool in_element(size_t index);
  // Such as "field items[2].price: expected a double, not true".
  std::string text() const;
};

}  // namespace kz::schema
