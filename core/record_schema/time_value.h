// TimeValue is a date, a time or a timestamp in a record's JSON or in a condition. Pure functions.
//
//   value := date | [date ("T" | " ")] HH:MM[:SS[("." | ",") fraction]] [[" "] zone]   a zone needs a date
//   date  := YYYY-MM-DD
//   zone  := ("Z" | "UTC" | ("+" | "-") HH[[":"]MM]) ["[" region "]"]
#pragma once
#include <compare>
#include <cstdint>
#include <optional>
#include <string_view>

namespace kz::schema {

struct TimeValue {
  std::optional<int64_t> days{};
  int64_t in_day_ns = 0;
  std::optional<int64_t> zone_ns{};  // east of UTC

  static std::optional<TimeValue> parse(std::string_view text);
  // If `other` has no zone, it is a time in this value's zone. Returns nullopt if only `other` has a zone, or only one
  // of the two has a date.
  std::optional<std::strong_ordering> compare(const TimeValue& other) const;
};

}  // namespace kz::schema
