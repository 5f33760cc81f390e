// The format strings of `kz consume --format`. The letters are kcat's and rpk's. Pure functions.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "core/base/failure.h"
#include "core/record_schema/fields.h"

namespace kz::cmd {

// Literal text, and then one sequence.
struct FormatPart {
  enum class Sequence : char {
    kNone,
    kField = '{',
    kValue = 'v',
    kKey = 'k',
    kTopic = 't',
    kPartition = 'p',
    kOffset = 'o',
    kTimestamp = 'T',
    kTime = 'd',
    kHeaders = 'h',
  };
  std::string text{};
  Sequence sequence = Sequence::kNone;
  schema::FieldPath field{};  // for kField
};

// The error is the first invalid % or \ sequence.
Fallible<std::vector<FormatPart>> parse_format_string(std::string_view format_string);

}  // namespace kz::cmd
