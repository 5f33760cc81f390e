#include "cmd/kafka/groups/java_time.h"

#include <charconv>
#include <chrono>
#include <optional>

#include "core/text/text.h"

namespace kz::cmd {
namespace {

// Reads from the front of a text; the first thing that is not there ends it all.
class TimeReader {
 public:
  explicit TimeReader(std::string_view text) : rest_(text) {}
  explicit operator bool() const { return good_; }
  bool at_end() const { return rest_.empty(); }
  bool skip(char c) {
    if (!good_ || rest_.empty() || rest_[0] != c) return false;
    rest_.remove_prefix(1);
    return true;
  }
  void need(char c) { good_ = skip(c); }
  int64_t number(size_t digits_max = 18) {
    int64_t value = 0;
    const auto [end, bad] = std::from_chars(rest_.data(), rest_.data() + std::min(rest_.size(), digits_max), value);
    good_ = good_ && bad == std::errc{} && value >= 0 && !rest_.starts_with('-');
    if (good_) rest_.remove_prefix(static_cast<size_t>(end - rest_.data()));
    return good_ ? value : 0;
  }
  int64_t number_in(int64_t low, int64_t high) {
    const int64_t value = number();
    good_ = good_ && value >= low && value <= high;
    return value;
  }
  // "Z", "+01" or "+01:30": what local time is ahead.
  std::chrono::minutes zone() {
    if (skip('Z')) return {};
    const bool west = skip('-');
    if (!west) need('+');
    std::chrono::minutes ahead = std::chrono::hours(number(2));
    if (skip(':')) ahead += std::chrono::minutes(number(2));
    return west ? -ahead : ahead;
  }

 private:
  std::string_view rest_;
  bool good_ = true;
};

std::unexpected<ToolError> unparseable(std::string message, std::string hint_text) {
  return std::unexpected(ToolError("java.text.ParseException", std::move(message), std::move(hint_text)));
}

}  // namespace

std::expected<int64_t, ToolError> java_date_time(const std::string& text) {
  constexpr const char* kExample =
      "a time looks like 2023-02-07T10:11:12.345, with +01:00 behind it where it is not UTC";
  const size_t t = text.find('T');
  if (t == std::string::npos || t + 1 == text.size()) {
    return unparseable("Error parsing timestamp. It does not contain a 'T' according to ISO8601 format", kExample);
  }
  const std::string zoned = text.find_first_of("+-Z", t) == std::string::npos ? text + "Z" : text;
  TimeReader in(zoned);
  const auto year = std::chrono::year(static_cast<int>(in.number_in(0, 9999)));
  in.need('-');
  const auto month = std::chrono::month(static_cast<unsigned>(in.number_in(1, 12)));
  in.need('-');
  const auto day = std::chrono::day(static_cast<unsigned>(in.number_in(1, 31)));
  in.need('T');
  const auto hour = std::chrono::hours(in.number_in(0, 23));
  in.need(':');
  const auto minute = std::chrono::minutes(in.number_in(0, 59));
  in.need(':');
  const auto second = std::chrono::seconds(in.number_in(0, 59));
  in.need('.');
  const auto milli = std::chrono::milliseconds(in.number_in(0, 999));
  const auto ahead = in.zone();
  const std::chrono::year_month_day date{year, month, day};
  if (!in || !date.ok()) return unparseable("Unparseable date: \"" + zoned + "\"", kExample);
  const auto time = std::chrono::sys_days(date) + hour + minute + second + milli - ahead;
  return std::chrono::duration_cast<std::chrono::milliseconds>(time.time_since_epoch()).count();
}

std::expected<int64_t, ToolError> java_duration(const std::string& text) {
  struct Unit {
    char letter;
    int64_t seconds;
  };
  static constexpr Unit kUnits[] = {{'D', 86400}, {'H', 3600}, {'M', 60}, {'S', 1}};
  const std::string letters = upper(text);
  TimeReader in(letters);
  const bool negative = in.skip('-');
  if (!negative) in.skip('+');
  in.need('P');
  int64_t total_ms = 0;
  size_t next = 0;     // units come in their order, each once
  bool timed = false;  // behind the T
  bool any = false;
  while (in && !in.at_end()) {
    if (!timed && in.skip('T')) {
      timed = true;
      any = false;  // something has to follow
      next = std::max<size_t>(next, 1);
      continue;
    }
    const int64_t sign = in.skip('-') ? -1 : 1;
    if (sign > 0) in.skip('+');
    int64_t value_ms = in.number(9) * 1000;
    const bool fraction = in.skip('.') || in.skip(',');
    for (int64_t place = 100; fraction && in; place /= 10) {
      std::optional<int64_t> digit;
      for (char c = '0'; c <= '9' && !digit; ++c) {
        if (in.skip(c)) digit = c - '0';
      }
      if (!digit) break;
      value_ms += *digit * place;
    }
    while (next < std::size(kUnits) && !in.skip(kUnits[next].letter)) ++next;
    if (next == std::size(kUnits) || (next > 0) != timed || (fraction && kUnits[next].letter != 'S')) {
      any = false;
      break;
    }
    total_ms += sign * value_ms * kUnits[next++].seconds;
    any = true;
  }
  if (!in || !any) {
    return std::unexpected(ToolError("java.time.format.DateTimeParseException", "Text cannot be parsed to a Duration",
                                     "a duration looks like P7D, PT2H30M or PT10S"));
  }
  return negative ? -total_ms : total_ms;
}

}  // namespace kz::cmd
