#include "cmd/kafka/records/java_date.h"

#include <fmt/format.h>

#include <algorithm>
#include <ctime>

namespace kz::cmd {
namespace {

constexpr std::string_view kMonths[] = {"January", "February", "March",     "April",   "May",      "June",
                                        "July",    "August",   "September", "October", "November", "December"};
constexpr std::string_view kDays[] = {"Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"};

std::string zone_offset(const std::tm& t, std::string_view separator) {
  const long minutes = t.tm_gmtoff / 60;
  const long size = minutes < 0 ? -minutes : minutes;
  return fmt::format("{}{:02}{}{:02}", minutes < 0 ? '-' : '+', size / 60, separator, size % 60);
}

// Formats a pattern letter that is repeated `count` times. Returns "" if the letter is not supported.
std::string field(char letter, size_t count, const std::tm& t, int64_t millis) {
  const auto number = [&](int64_t value) { return fmt::format("{:0{}}", value, count); };
  const auto name = [&](std::string_view full) { return std::string(count >= 4 ? full : full.substr(0, 3)); };
  switch (letter) {
    case 'G':
      return "AD";
    case 'u':
      return number(t.tm_wday == 0 ? 7 : t.tm_wday);
    case 'y':
      return count == 2 ? fmt::format("{:02}", t.tm_year % 100) : number(t.tm_year + 1900);
    case 'M':
    case 'L':
      return count >= 3 ? name(kMonths[t.tm_mon]) : number(t.tm_mon + 1);
    case 'd':
      return number(t.tm_mday);
    case 'D':
      return number(t.tm_yday + 1);
    case 'E':
      return name(kDays[t.tm_wday]);
    case 'a':
      return t.tm_hour < 12 ? "AM" : "PM";
    case 'H':
      return number(t.tm_hour);
    case 'k':
      return number(t.tm_hour == 0 ? 24 : t.tm_hour);
    case 'K':
      return number(t.tm_hour % 12);
    case 'h':
      return number(t.tm_hour % 12 == 0 ? 12 : t.tm_hour % 12);
    case 'm':
      return number(t.tm_min);
    case 's':
      return number(t.tm_sec);
    case 'S':
      return number(millis);
    case 'z':
      return t.tm_zone;
    case 'Z':
      return zone_offset(t, "");
    case 'X':
      return t.tm_gmtoff == 0 ? "Z" : zone_offset(t, count >= 3 ? ":" : "").substr(0, count == 1 ? 3 : 6);
    default:
      return {};
  }
}

}  // namespace

Fallible<std::string> java_date(std::string_view pattern, int64_t wall_ms) {
  const std::time_t seconds = wall_ms / 1000;
  std::tm t{};
  localtime_r(&seconds, &t);
  std::string out;
  for (size_t i = 0; i < pattern.size();) {
    const char c = pattern[i];
    if (c == '\'') {
      // Quoted literal text. Two consecutive quotes produce one quote, both inside and outside quoted text.
      const auto at_escaped_quote = [&] {
        return i + 1 < pattern.size() && pattern[i] == '\'' && pattern[i + 1] == '\'';
      };
      if (at_escaped_quote()) {
        out += '\'';
        i += 2;
        continue;
      }
      for (++i; i < pattern.size() && (pattern[i] != '\'' || at_escaped_quote()); ++i) {
        if (at_escaped_quote()) ++i;
        out += pattern[i];
      }
      if (i++ == pattern.size()) return failure("Unterminated quote");
      continue;
    }
    if (!((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'))) {
      out += c;
      ++i;
      continue;
    }
    const size_t end = std::min(pattern.find_first_not_of(c, i), pattern.size());
    const std::string text = field(c, end - i, t, wall_ms % 1000);
    if (text.empty()) return failure(fmt::format("Illegal pattern character '{}'", c));
    out += text;
    i = end;
  }
  return out;
}

}  // namespace kz::cmd
