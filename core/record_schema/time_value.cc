#include "core/record_schema/time_value.h"

#include <algorithm>
#include <string>

#include "core/record_schema/logical_types.h"

namespace kz::schema {
namespace {

constexpr size_t kDateBytes = 10, kClockBytesMax = 70;
constexpr int64_t kDayNs = int64_t{86'400} * 1'000'000'000;

std::optional<int64_t> parse_clock_ns(std::string text) {
  if (text.size() == 5) text += ":00";
  std::ranges::replace(text, ',', '.');
  return parse_time_text({TimeType::Kind::kTime, 9}, text);
}

std::optional<int64_t> parse_zone_ns(std::string_view zone) {
  if (zone.ends_with(']')) zone = zone.substr(0, zone.find('['));
  if (zone == "Z" || zone == "UTC") return 0;
  if (!zone.starts_with('+') && !zone.starts_with('-')) return std::nullopt;
  std::string clock(zone.substr(1));
  if (clock.size() == 2) clock += "00";
  if (clock.size() == 4) clock.insert(2, 1, ':');
  const auto size_ns = clock.size() != 5 ? std::nullopt : parse_clock_ns(clock);
  return size_ns && zone[0] == '-' ? -*size_ns : size_ns;
}

}  // namespace

std::optional<TimeValue> TimeValue::parse(std::string_view text) {
  if (text.size() > kDateBytes + kClockBytesMax) return std::nullopt;
  TimeValue value{.days = parse_time_text({}, text.substr(0, kDateBytes))};
  if (value.days) {
    if (text.size() == kDateBytes) return value;
    if (text[kDateBytes] != 'T' && text[kDateBytes] != ' ') return std::nullopt;
    text.remove_prefix(kDateBytes + 1);
    if (const size_t zone = text.find_first_of("Z+- "); zone != std::string_view::npos) {
      value.zone_ns = parse_zone_ns(text.substr(zone + (text[zone] == ' ' ? 1 : 0)));
      if (!value.zone_ns) return std::nullopt;
      text = text.substr(0, zone);
    }
  }
  const auto clock_ns = parse_clock_ns(std::string(text));
  if (!clock_ns) return std::nullopt;
  value.in_day_ns = *clock_ns;
  return value;
}

std::optional<std::strong_ordering> TimeValue::compare(const TimeValue& other) const {
  if (days.has_value() != other.days.has_value() || (other.zone_ns && !zone_ns)) return std::nullopt;
  // The clocks and the zones differ by less than three days, and a larger distance in nanoseconds may overflow.
  const int64_t days_apart = std::clamp<int64_t>(days.value_or(0) - other.days.value_or(0), -3, 3);
  const int64_t zones_apart_ns = other.zone_ns ? *zone_ns - *other.zone_ns : 0;
  return days_apart * kDayNs + in_day_ns - other.in_day_ns - zones_apart_ns <=> 0;
}

}  // namespace kz::schema
