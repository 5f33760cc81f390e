#include "cmd/kafka/groups/java_time.h"

#include <chrono>
#include <optional>

#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::cmd {
namespace {

// Consumes a text from left to right. After the first mismatch, the reader converts to false and all reads fail.
class TimeReader {
 public:
  explicit TimeReader(std::string_view text) : rest_(text) {}
  explicit operator bool() const { return ok_; }
  bool at_end() const { return rest_.empty(); }
  bool skip(char c) {
    if (!ok_ || rest_.empty() || rest_[0] != c) return false;
    rest_.remove_prefix(1);
    return true;
  }
  void expect(char c) { ok_ = skip(c); }
  int64_t number(size_t digits_max = 18) {
    const std::string_view digits = rest_.substr(0, std::min(rest_.find_first_not_of("0123456789"), digits_max));
    const auto value = parse_integer<int64_t>(digits);
    ok_ = ok_ && value;
    if (ok_) rest_.remove_prefix(digits.size());
    return ok_ ? *value : 0;
  }
  int64_t thousandths() { return take_thousandths(rest_); }
  int64_t number_in(int64_t low, int64_t high) {
    const int64_t value = number();
    ok_ = ok_ && value >= low && value <= high;
    return value;
  }
  // Reads "Z", "+01", "+01:30" or "+0130" and returns the offset from UTC. Java ignores the minutes of the last form.
  std::chrono::minutes zone() {
    if (skip('Z')) return {};
    const bool west = skip('-');
    if (!west) expect('+');
    std::chrono::minutes utc_offset = std::chrono::hours(number(2));
    if (skip(':') || rest_.find_first_of("0123456789") == 0) utc_offset += std::chrono::minutes(number(2));
    return west ? -utc_offset : utc_offset;
  }

 private:
  std::string_view rest_;
  bool ok_ = true;
};

std::unexpected<ToolError> unparseable(std::string message, std::string hint_text) {
  return std::unexpected(ToolError("java.text.ParseException", std::move(message), std::move(hint_text)));
}

}  // namespace

std::expected<int64_t, ToolError> java_date_time(const std::string& text) {
  constexpr const char* kExample =
      "use the format 2023-02-07T10:11:12.345, followed by an offset such as +01:00 if the time is not UTC";
  const size_t t = text.find('T');
  if (t == std::string::npos || t + 1 == text.size()) {
    return unparseable("Error parsing timestamp. It does not contain a 'T' according to ISO8601 format", kExample);
  }
  const std::string zoned = text.find_first_of("+-Z", t) == std::string::npos ? text + "Z" : text;
  TimeReader in(zoned);
  const auto year = std::chrono::year(static_cast<int>(in.number_in(0, 9999)));
  in.expect('-');
  const auto month = std::chrono::month(static_cast<unsigned>(in.number_in(1, 12)));
  in.expect('-');
  const auto day = std::chrono::day(static_cast<unsigned>(in.number_in(1, 31)));
  in.expect('T');
  const auto hour = std::chrono::hours(in.number_in(0, 23));
  in.expect(':');
  const auto minute = std::chrono::minutes(in.number_in(0, 59));
  in.expect(':');
  const auto second = std::chrono::seconds(in.number_in(0, 59));
  in.expect('.');
  const auto milli = std::chrono::milliseconds(in.number_in(0, 999));
  const auto utc_offset = in.zone();
  const std::chrono::year_month_day date{year, month, day};
  if (!in || !date.ok()) return unparseable("Unparseable date: \"" + zoned + "\"", kExample);
  const auto time = std::chrono::sys_days(date) + hour + minute + second + milli - utc_offset;
  return std::chrono::duration_cast<std::chrono::milliseconds>(time.time_since_epoch()).count();
}

std::expected<int64_t, ToolError> java_duration(const std::string& text) {
  struct DurationUnit {
    char letter;
    int64_t seconds;
  };
  static constexpr DurationUnit kUnits[] = {{'D', 86400}, {'H', 3600}, {'M', 60}, {'S', 1}};
  const std::string letters = upper(text);
  TimeReader in(letters);
  const bool negative = in.skip('-');
  if (!negative) in.skip('+');
  in.expect('P');
  int64_t total_ms = 0;
  size_t next = 0;            // each unit may appear once, in the order of kUnits
  bool in_time_part = false;  // after the T
  bool complete = false;
  while (in && !in.at_end()) {
    if (!in_time_part && in.skip('T')) {
      in_time_part = true;
      complete = false;  // a component must follow the T
      next = std::max<size_t>(next, 1);
      continue;
    }
    const int64_t sign = in.skip('-') ? -1 : 1;
    if (sign > 0) in.skip('+');
    int64_t value_ms = in.number(9) * 1000;
    const bool fraction = in.skip('.') || in.skip(',');
    if (fraction) value_ms += in.thousandths();
    while (next < std::size(kUnits) && !in.skip(kUnits[next].letter)) ++next;
    if (next == std::size(kUnits) || (next > 0) != in_time_part || (fraction && kUnits[next].letter != 'S')) {
      complete = false;
      break;
    }
    total_ms += sign * value_ms * kUnits[next++].seconds;
    complete = true;
  }
  if (!in || !complete) {
    return std::unexpected(ToolError("java.time.format.DateTimeParseException", "Text cannot be parsed to a Duration",
                                     "use an ISO 8601 duration such as P7D, PT2H30M or PT10S"));
  }
  return negative ? -total_ms : total_ms;
}

}  // namespace kz::cmd
