#include "core/record_schema/logical_types.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::schema {
namespace {

constexpr int64_t kSecondsPerDay = 86'400;
constexpr int64_t kFirstDay = -719'162;  // 0001-01-01
constexpr int64_t kLastDay = 2'932'896;  // 9999-12-31

bool take_char(std::string_view& rest, char c) {
  if (!rest.starts_with(c)) return false;
  rest.remove_prefix(1);
  return true;
}

std::string_view take_digits(std::string_view& rest) {
  const std::string_view digits = rest.substr(0, rest.find_first_not_of("0123456789"));
  rest.remove_prefix(digits.size());
  return digits;
}

// Reads `width` digits, followed by `separator` unless that is 0.
std::optional<int32_t> take_time_part(std::string_view& rest, size_t width, char separator, int32_t max) {
  const std::string_view digits = take_digits(rest);
  if (digits.size() != width || (separator != 0 && !take_char(rest, separator))) return std::nullopt;
  return parse_integer_in<int32_t>(digits, 0, max);
}

std::optional<int64_t> take_days(std::string_view& rest) {
  const auto year = take_time_part(rest, 4, '-', 9999);
  const auto month = take_time_part(rest, 2, '-', 12);
  const auto day = take_time_part(rest, 2, 0, 31);
  if (!year || !month || !day) return std::nullopt;
  const std::chrono::year_month_day date = std::chrono::year(*year) / *month / *day;
  if (!date.ok()) return std::nullopt;
  return std::chrono::sys_days(date).time_since_epoch().count();
}

// Reads HH:MM as seconds.
std::optional<int64_t> take_hours_and_minutes(std::string_view& rest) {
  const auto hours = take_time_part(rest, 2, ':', 23);
  const auto minutes = take_time_part(rest, 2, 0, 59);
  if (!hours || !minutes) return std::nullopt;
  return *hours * 3600 + *minutes * 60;
}

std::optional<int64_t> take_fraction(std::string_view& rest, size_t width) {
  if (!take_char(rest, '.')) return 0;
  std::string digits(take_digits(rest));
  if (digits.empty() || digits.find_first_not_of('0', width) != std::string::npos) return std::nullopt;
  digits.resize(width, '0');
  return parse_integer<int64_t>("0" + digits);
}

std::optional<int64_t> take_utc_offset(std::string_view& rest) {
  if (take_char(rest, 'Z')) return 0;
  const int sign = take_char(rest, '+') ? 1 : take_char(rest, '-') ? -1 : 0;
  const auto seconds = take_hours_and_minutes(rest);
  if (sign == 0 || !seconds) return std::nullopt;
  return sign * *seconds;
}

int64_t units_per_second(TimeType type) {
  int64_t units = 1;
  for (int i = 0; i < type.fraction_digits; ++i) units *= 10;
  return units;
}

void negate_twos_complement(std::string& bytes) {
  unsigned carry = 1;
  for (size_t i = bytes.size(); i-- > 0; carry >>= 8) {
    carry += static_cast<uint8_t>(~bytes[i]);
    bytes[i] = static_cast<char>(carry);
  }
}

bool has_sign_bit(char byte) { return (byte & 0x80) != 0; }

}  // namespace

std::optional<Decimal> Decimal::parse(std::string_view text) {
  Decimal number{.negative = take_char(text, '-')};
  number.digits = take_digits(text);
  if (number.digits.empty()) return std::nullopt;
  if (take_char(text, '.')) {
    const std::string_view fraction = take_digits(text);
    if (fraction.empty()) return std::nullopt;
    number.digits += fraction;
    number.exponent = -std::ssize(fraction);
  }
  if (take_char(text, 'e') || take_char(text, 'E')) {
    const auto exponent = parse_java_integer<int32_t>(text);
    if (!exponent) return std::nullopt;
    number.exponent += *exponent;
  } else if (!text.empty()) {
    return std::nullopt;
  }
  number.digits.erase(0, number.digits.find_first_not_of('0'));
  if (number.digits.empty()) return Decimal{};
  for (; number.digits.back() == '0'; ++number.exponent) number.digits.pop_back();
  return number;
}

std::strong_ordering Decimal::operator<=>(const Decimal& other) const {
  const auto sign = [](const Decimal& d) { return d.digits.empty() ? 0 : d.negative ? -1 : 1; };
  if (sign(*this) != sign(other)) return sign(*this) <=> sign(other);
  const Decimal& a = negative ? other : *this;
  const Decimal& b = negative ? *this : other;
  const auto magnitude = std::ssize(a.digits) + a.exponent <=> std::ssize(b.digits) + b.exponent;
  return magnitude != 0 ? magnitude : a.digits <=> b.digits;
}

std::optional<std::string> decimal_text(std::string_view unscaled, int32_t scale) {
  if (unscaled.empty() || unscaled.size() > kDecimalBytesMax) return std::nullopt;
  const bool negative = has_sign_bit(unscaled[0]);
  std::string magnitude(unscaled), text;
  if (negative) negate_twos_complement(magnitude);
  for (size_t first = 0; (first = magnitude.find_first_not_of('\0', first)) != std::string::npos;) {
    unsigned remainder = 0;
    for (size_t i = first; i < magnitude.size(); ++i) {
      remainder = remainder << 8 | static_cast<uint8_t>(magnitude[i]);
      magnitude[i] = static_cast<char>(remainder / 10);
      remainder %= 10;
    }
    text += static_cast<char>('0' + remainder);
  }
  const auto point = static_cast<size_t>(scale);
  if (text.size() <= point) text.resize(point + 1, '0');
  if (point > 0) text.insert(point, 1, '.');
  if (negative) text += '-';
  std::ranges::reverse(text);
  return text;
}

std::optional<std::string> decimal_bytes(const Decimal& number, int32_t precision, int32_t scale) {
  const int64_t zeros = number.digits.empty() ? 0 : number.exponent + scale;
  if (zeros < 0 || std::ssize(number.digits) + zeros > precision) return std::nullopt;
  const std::string digits = number.digits + std::string(static_cast<size_t>(zeros), '0');
  std::string bytes(digits.size() / 2 + 2, '\0');
  for (const char digit : digits) {
    unsigned carry = parse_integer<uint8_t>({&digit, 1}).value();
    for (size_t i = bytes.size(); i-- > 0; carry >>= 8) {
      carry += 10u * static_cast<uint8_t>(bytes[i]);
      bytes[i] = static_cast<char>(carry);
    }
  }
  if (number.negative) negate_twos_complement(bytes);
  const char padding = number.negative ? '\xff' : '\0';
  size_t first = 0;
  while (first + 1 < bytes.size() && bytes[first] == padding && has_sign_bit(bytes[first + 1]) == number.negative) {
    ++first;
  }
  return bytes.substr(first);
}

std::optional<std::string> time_text(TimeType type, int64_t value) {
  using enum TimeType::Kind;
  const int64_t units = units_per_second(type);
  const int64_t per_day = type.kind == kDate ? 1 : units * kSecondsPerDay;
  const bool borrow = value % per_day < 0;
  const int64_t days = value / per_day - (borrow ? 1 : 0);
  const int64_t in_day = value % per_day + (borrow ? per_day : 0);
  if (type.kind == kTime ? days != 0 : days < kFirstDay || days > kLastDay) return std::nullopt;
  std::string text;
  // Adding a power of ten and dropping its digit pads with zeros, at a fraction of the cost of a format string.
  const auto put = [&](const char* before, int64_t number, int64_t limit) {
    text.append(before).append(fmt::format_int(limit + number).c_str() + 1);
  };
  if (type.kind != kTime) {
    const std::chrono::year_month_day date{std::chrono::sys_days(std::chrono::days(days))};
    put("", static_cast<int>(date.year()), 10'000);
    put("-", static_cast<unsigned>(date.month()), 100);
    put("-", static_cast<unsigned>(date.day()), 100);
  }
  if (type.kind == kDate) return text;
  const int64_t seconds = in_day / units;
  put(type.kind == kTime ? "" : "T", seconds / 3600, 100);
  put(":", seconds / 60 % 60, 100);
  put(":", seconds % 60, 100);
  if (units > 1) put(".", in_day % units, units);
  if (type.kind == kTimestamp) text += 'Z';
  return text;
}

std::optional<int64_t> parse_time_text(TimeType type, std::string_view text) {
  using enum TimeType::Kind;
  const auto days = type.kind == kTime ? 0 : take_days(text);
  if (type.kind == kDate) return text.empty() ? days : std::nullopt;
  if (type.kind != kTime && !take_char(text, 'T')) return std::nullopt;
  const auto minute_start = take_hours_and_minutes(text);
  const auto second = take_char(text, ':') ? take_time_part(text, 2, 0, 59) : std::nullopt;
  const auto fraction = take_fraction(text, static_cast<size_t>(type.fraction_digits));
  const auto offset = type.kind == kTimestamp ? take_utc_offset(text) : 0;
  if (!days || !minute_start || !second || !fraction || !offset || !text.empty()) return std::nullopt;
  const int64_t seconds = *days * kSecondsPerDay + *minute_start + *second - *offset;
  // The smallest value is representable only if its fraction counts down from the next second.
  const int64_t units = units_per_second(type), carry = seconds < 0 ? 1 : 0;
  int64_t value = 0;
  if (__builtin_mul_overflow(seconds + carry, units, &value)) return std::nullopt;
  if (__builtin_add_overflow(value, *fraction - carry * units, &value)) return std::nullopt;
  return value;
}

std::string uuid_text(std::string_view bytes) {
  std::string text = hex_text(bytes);
  for (const size_t at : {8, 13, 18, 23}) text.insert(at, 1, '-');
  return text;
}

std::optional<std::string> uuid_bytes(std::string_view text) {
  std::string digits(text), bytes;
  std::erase(digits, '-');
  if (digits.size() != 2 * kUuidBytes) return std::nullopt;
  for (size_t i = 0; i < digits.size(); i += 2) {
    bytes += static_cast<char>(parse_integer<uint8_t>(digits.substr(i, 2), 16).value_or(0));
  }
  return uuid_text(bytes) == lower(text) ? std::optional(bytes) : std::nullopt;
}

}  // namespace kz::schema
