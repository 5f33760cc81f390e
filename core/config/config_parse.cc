// Parsing, checking and printing of configuration values. Source: ConfigDef.parseType, ConfigDef.Range, ValidString,
// ValidList @ 3.4.0; ThrottledReplicaListValidator.scala, MetadataVersionValidator.java.
#include <algorithm>

#include "core/base/failure.h"
#include "core/config/config_table.h"
#include "core/config/kafka_config.h"
#include "core/text/java_number.h"
#include "core/text/join.h"
#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::config {

namespace {

std::string_view java_trim(std::string_view s) {
  const auto space = [](char c) { return static_cast<unsigned char>(c) <= ' '; };
  while (!s.empty() && space(s.front())) s.remove_prefix(1);
  while (!s.empty() && space(s.back())) s.remove_suffix(1);
  return s;
}

std::vector<std::string> split_list(std::string_view text) {
  std::vector<std::string> out;
  if (text.empty()) return out;
  while (true) {
    const size_t comma = text.find(',');
    out.emplace_back(java_trim(text.substr(0, comma)));
    if (comma == std::string_view::npos) return out;
    text.remove_prefix(comma + 1);
  }
}

bool throttled_list_ok(const std::vector<std::string>& items) {
  if (items.size() == 1 && items.front() == "*") return true;
  return std::ranges::all_of(items, [](const std::string& item) {
    const size_t colon = item.find(':');
    if (colon == 0 || colon == std::string::npos || colon + 1 == item.size()) return false;
    const auto digit = [](char c) { return c >= '0' && c <= '9'; };
    return std::ranges::all_of(item.substr(0, colon), digit) && std::ranges::all_of(item.substr(colon + 1), digit);
  });
}

Fallible<void> check_constraints(const ConfigKey& key, const ConfigValue& value) {
  const Constraint& c = key.constraint;
  const bool number = key.type == ConfigType::kInt || key.type == ConfigType::kLong || key.type == ConfigType::kShort ||
                      key.type == ConfigType::kDouble;
  if (number && (c.kind == Constraint::Kind::kAtLeast || c.kind == Constraint::Kind::kBetween)) {
    const bool real = key.type == ConfigType::kDouble;
    const double n = real ? std::get<double>(value) : static_cast<double>(std::get<int64_t>(value));
    if (n < static_cast<double>(c.low)) return failure("Value must be at least " + std::to_string(c.low));
    if (c.kind == Constraint::Kind::kBetween && n > static_cast<double>(c.high)) {
      return failure("Value must be no more than " + std::to_string(c.high));
    }
  }
  if (c.kind == Constraint::Kind::kGzipLevel) {
    const int64_t level = std::get<int64_t>(value);
    if (level != -1 && (level < c.low || level > c.high))
      return failure("Value must be between 1 and 9 or equal to -1");
  }
  if (c.kind == Constraint::Kind::kOneOf) {
    const std::vector<std::string> choices = split_list(c.choices);
    const auto allowed = [&](const std::string& s) { return std::ranges::find(choices, s) != choices.end(); };
    const bool ok = key.type == ConfigType::kList
                        ? std::ranges::all_of(std::get<std::vector<std::string>>(value), allowed)
                        : allowed(std::get<std::string>(value));
    if (!ok) return failure("String must be one of: " + join(choices, ", "));
  }
  if (c.kind == Constraint::Kind::kVersion && parse_protocol_version(std::get<std::string>(value)) == 0) {
    return failure("Version " + std::get<std::string>(value) + " is not a valid version");
  }
  if (c.kind == Constraint::Kind::kThrottledReplicas && !throttled_list_ok(std::get<std::vector<std::string>>(value))) {
    return failure(
        "Must be the literal '*' or a list of replicas in the following format: "
        "[partitionId],[brokerId]:[partitionId],[brokerId]:...");
  }
  return {};
}

}  // namespace

std::string_view config_type_name(ConfigType type) {
  switch (type) {
    case ConfigType::kBoolean:
      return "BOOLEAN";
    case ConfigType::kString:
      return "STRING";
    case ConfigType::kInt:
      return "INT";
    case ConfigType::kShort:
      return "SHORT";
    case ConfigType::kLong:
      return "LONG";
    case ConfigType::kDouble:
      return "DOUBLE";
    case ConfigType::kList:
      return "LIST";
    case ConfigType::kClass:
      return "CLASS";
    case ConfigType::kPassword:
      return "PASSWORD";
  }
  return "";
}

Fallible<ConfigValue> parse_config(const ConfigKey& key, std::string_view text) {
  const std::string_view trimmed = java_trim(text);
  const auto reject = [&](const std::string& why) {
    const std::string shown = key.sensitive() ? "[hidden]" : std::string(text);
    return failure("Invalid value " + shown + " for configuration " + std::string(key.name) + ": " + why);
  };
  const auto not_a_number = [&] { return reject("Not a number of type " + std::string(config_type_name(key.type))); };
  ConfigValue value;
  switch (key.type) {
    case ConfigType::kBoolean:
      if (equals_ignore_case(trimmed, "true")) {
        value = true;
      } else if (equals_ignore_case(trimmed, "false")) {
        value = false;
      } else {
        return reject("Expected value to be either true or false");
      }
      break;
    case ConfigType::kInt:
    case ConfigType::kShort:
    case ConfigType::kLong: {
      int64_t low = INT64_MIN, high = INT64_MAX;
      if (key.type == ConfigType::kInt) low = INT32_MIN, high = INT32_MAX;
      if (key.type == ConfigType::kShort) low = INT16_MIN, high = INT16_MAX;
      const auto n = parse_java_integer<int64_t>(trimmed);
      if (!n || *n < low || *n > high) return not_a_number();
      value = *n;
      break;
    }
    case ConfigType::kDouble: {
      const auto n = parse_java_double(trimmed);
      if (!n) return not_a_number();
      value = *n;
      break;
    }
    case ConfigType::kList:
      value = split_list(trimmed);
      break;
    case ConfigType::kString:
    case ConfigType::kClass:
    case ConfigType::kPassword:
      value = std::string(trimmed);
      break;
  }
  if (const auto valid = check_constraints(key, value); !valid) return reject(valid.error().text());
  return value;
}

std::string config_allowed(const ConfigKey& key) {
  const Constraint& c = key.constraint;
  std::string out;
  switch (key.type) {
    case ConfigType::kBoolean:
      return "true or false";
    case ConfigType::kInt:
      out = "a 32-bit integer";
      break;
    case ConfigType::kShort:
      out = "a 16-bit integer";
      break;
    case ConfigType::kLong:
      out = "a 64-bit integer";
      break;
    case ConfigType::kDouble:
      out = "a decimal number";
      break;
    case ConfigType::kList:
      out = "a comma separated list";
      break;
    default:
      out = "a string";
  }
  if (c.kind == Constraint::Kind::kAtLeast) out += ", at least " + std::to_string(c.low);
  if (c.kind == Constraint::Kind::kBetween) {
    out += ", " + std::to_string(c.low) + " to " + std::to_string(c.high);
  }
  if (c.kind == Constraint::Kind::kOneOf) out += " of: " + join(split_list(c.choices), ", ");
  if (c.kind == Constraint::Kind::kVersion) out = "a Kafka version from 0.8.0 to 3.9, like 2.7 or 3.9-IV0";
  if (c.kind == Constraint::Kind::kGzipLevel) out = "1 to 9, or -1";
  if (c.kind == Constraint::Kind::kThrottledReplicas) out = "* or a list of partition:broker";
  return out;
}

std::string config_to_string(const ConfigValue& value) {
  struct Print {
    std::string operator()(std::monostate) const { return ""; }
    std::string operator()(bool b) const { return b ? "true" : "false"; }
    std::string operator()(int64_t n) const { return std::to_string(n); }
    std::string operator()(double d) const { return java_double(d); }
    std::string operator()(const std::string& s) const { return s; }
    std::string operator()(const std::vector<std::string>& list) const { return join(list, ","); }
  };
  return std::visit(Print{}, value);
}

std::string ConfigProblem::to_string() const {
  std::string out = file;
  if (line > 0) out += ":" + std::to_string(line);
  if (!out.empty()) out += ": ";
  if (!key.empty()) out += key + "=" + value + ": ";
  return out + message;
}

std::string ConfigProblem::with_key(const std::string& name) const {
  return message.contains(name) ? message : name + ": " + message;
}

int32_t parse_protocol_version(std::string_view text) {
  // last_step is the release's highest IV number: "2.8" has 2.8-IV0 and 2.8-IV1. It is -1 for releases without any.
  struct Release {
    std::string_view name;
    int last_step;
    int32_t number;
  };
  static constexpr Release kReleases[] = {
      {"0.8.0", -1, 8},  {"0.8.1", -1, 8},  {"0.8.2", -1, 8}, {"0.9.0", -1, 9}, {"0.10.0", 1, 10}, {"0.10.1", 2, 10},
      {"0.10.2", 0, 10}, {"0.11.0", 2, 11}, {"1.0", 0, 100},  {"1.1", 0, 101},  {"2.0", 1, 200},   {"2.1", 2, 201},
      {"2.2", 1, 202},   {"2.3", 1, 203},   {"2.4", 1, 204},  {"2.5", 0, 205},  {"2.6", 0, 206},   {"2.7", 2, 207},
      {"2.8", 1, 208},   {"3.0", 1, 300},   {"3.1", 0, 301},  {"3.2", 0, 302},  {"3.3", 3, 303},   {"3.4", 0, 304},
      {"3.5", 2, 305},   {"3.6", 2, 306},   {"3.7", 4, 307},  {"3.8", 0, 308},  {"3.9", 0, 309},
  };
  // Components after the release number are ignored: 2.8.1.1, 0.11.0.0, 3.4.0-rc1.
  size_t parts = text.starts_with("0.") ? 3 : 2;
  size_t end = 0;
  while (end < text.size() && (text[end] != '.' || --parts > 0)) ++end;
  const std::string_view key = text.substr(0, end);
  const size_t dash = key.find('-');
  for (const Release& release : kReleases) {
    if (key.substr(0, dash) != release.name) continue;
    if (dash == std::string_view::npos) return release.number;
    const std::string_view step = key.substr(dash + 1);
    const bool known =
        step.size() == 3 && step.starts_with("IV") && parse_integer_in<int32_t>(step.substr(2), 0, release.last_step);
    return known ? release.number : 0;
  }
  return 0;
}

}  // namespace kz::config
