// Selects and compares the fields of a record's JSON, whether it was decoded or produced as JSON. Pure functions.
//
//   path      := ["@key" | "@value"] step...    the value by default; the first step has no dot
//   step      := "." name | "[" index "]" | "[" json-string "]"
//   condition := path ("=" | "!=" | "<" | "<=" | ">" | ">=" | "~") (word | json-string)
//
// A name that is applied to an array is applied to each element, so a path may select several values. A path may
// leave out the name of a branch of an Avro union.
#pragma once
#include <optional>
#include <variant>

#include "core/base/failure.h"
#include "core/record_schema/codec.h"
#include "core/record_schema/exact_json.h"
#include "core/record_schema/logical_types.h"
#include "core/record_schema/time_value.h"

namespace kz::schema {

// The key and value of one record, parsed when a path first needs them. Text that is not JSON is one string. NaN and
// Infinity, which Python and Jackson write without quotes, are strings too. The texts must outlive this object.
class RecordFields {
 public:
  RecordFields(std::optional<std::string_view> key, std::optional<std::string_view> value,
               const Codec* key_codec = nullptr, const Codec* value_codec = nullptr)
      : key_{key, key_codec}, value_{value, value_codec} {}
  // Promises that all paths into the value start with one of these names, which saves work. They must outlive this
  // object.
  void limit_value_to(std::span<const std::string> members) { value_members_ = members; }
  const Json& root(bool of_key);
  // Fails if the text starts like an object, or an array of them, but is not JSON. Its fields are then unknown.
  Fallible<void> check(bool of_key);

 private:
  struct Part {
    std::optional<std::string_view> text;
    const Codec* codec;  // the one that wrote the text, or null
    std::optional<Json> json{};
    Fallible<void> readable{};
  };
  Part key_, value_;
  std::span<const std::string> value_members_;
};

class FieldPath {
 public:
  static Fallible<FieldPath> parse(std::string_view text);
  // Like parse(), for the path at the start of `rest`, which it removes.
  static Fallible<FieldPath> take(std::string_view& rest);

  bool of_key() const { return of_key_; }
  bool is_whole() const { return steps_.empty(); }
  // Null unless the first step is a name.
  const std::string* first_name() const { return steps_.empty() ? nullptr : std::get_if<std::string>(&steps_[0]); }
  // The results point into `record`.
  std::vector<const Json*> select(RecordFields& record) const;
  // For a column: a string without quotes, other values as JSON, several values as an array, and none as "".
  std::string text(RecordFields& record) const;

 private:
  bool of_key_ = false;
  std::vector<std::variant<std::string, size_t>> steps_;
};

// A condition such as `customer.id = 7`. It holds if any selected value or array element satisfies it, and `!=` holds
// if `=` does not. An unquoted number is compared exactly with numbers, and with strings that hold one, such as
// decimals. A TimeValue is compared with strings that hold one. `null` also equals a missing field. Anything else is
// compared as text, and `~` means "contains".
class FieldCondition {
 public:
  static Fallible<FieldCondition> parse(std::string_view text);
  // Fails if the result is unknown: the JSON is broken, or the field cannot be compared, such as a time with a number.
  Fallible<bool> accepts(RecordFields& record) const;
  const FieldPath& path() const { return path_; }

 private:
  Fallible<bool> matches(const Json& value) const;
  Fallible<bool> any_matches(const std::vector<const Json*>& values) const;
  // Returns `unordered` for a value that satisfies no comparison.
  Fallible<std::partial_ordering> compare(const Json& value) const;

  FieldPath path_;
  std::string_view comparison_;  // a static string
  std::string text_;
  std::optional<Decimal> number_;
  std::optional<TimeValue> time_;
  bool is_null_ = false;
  bool is_quoted_ = false;
};

}  // namespace kz::schema
