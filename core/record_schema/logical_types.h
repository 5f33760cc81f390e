// The text forms of decimals, dates, times and UUIDs, and their parsers. No conversion rounds. Pure functions.
// Source: "Logical Types" in the Avro 1.12 specification; RFC 3339.
#pragma once
#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kz::schema {

// A number of any size: digits × 10^exponent.
struct Decimal {
  bool negative = false;
  std::string digits{};  // without leading and trailing zeros; empty for 0
  int64_t exponent = 0;

  // Accepts JSON's numbers, and leading zeros.
  static std::optional<Decimal> parse(std::string_view text);
  std::strong_ordering operator<=>(const Decimal& other) const;
  bool operator==(const Decimal&) const = default;
};

// Converting between bases takes quadratic time. These allow more than any database's DECIMAL.
inline constexpr int32_t kDecimalDigitsMax = 1000;
inline constexpr size_t kDecimalBytesMax = 420;

// `unscaled` is big-endian two's complement. Returns nullopt if it is empty or exceeds kDecimalBytesMax.
std::optional<std::string> decimal_text(std::string_view unscaled, int32_t scale);
// The inverse, in as few bytes as possible. Returns nullopt if the number needs a larger precision or scale.
std::optional<std::string> decimal_bytes(const Decimal& number, int32_t precision, int32_t scale);

// A count of days or of fractions of a second.
struct TimeType {
  enum class Kind : uint8_t {
    kDate,            // 2024-05-01
    kTime,            // 16:30:00.250
    kTimestamp,       // 2024-05-01T16:30:00.250Z; the parser also accepts an offset such as +02:00
    kLocalTimestamp,  // 2024-05-01T16:30:00.250
  };
  Kind kind = Kind::kDate;
  int fraction_digits = 0;  // 0, 3, 6 or 9
};
// Returns nullopt outside of the years 1 to 9999, or for a time outside of the day.
std::optional<std::string> time_text(TimeType type, int64_t value);
std::optional<int64_t> parse_time_text(TimeType type, std::string_view text);

inline constexpr size_t kUuidBytes = 16;
std::string uuid_text(std::string_view bytes);  // requires kUuidBytes
std::optional<std::string> uuid_bytes(std::string_view text);

}  // namespace kz::schema
