// How a server describes its metrics: as attributes of MBeans, with the names that Apache's server registers in JMX.
#pragma once
#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <variant>

namespace kz::jmx {

// Rules see a value as Java prints it, so use the type that Apache's attribute has: 1 differs from 1.0.
using Value = std::variant<int64_t, double, bool, std::string>;

// Receives one attribute. `object_name` is "domain:key=value,key=value", with the keys in Apache's order.
using Sink = std::function<void(const std::string& object_name, std::string_view attribute, const Value& value)>;
// Passes each attribute of a server to the sink, once.
using Source = std::function<void(const Sink& sink)>;

// Returns `text` as the value of a key in an object name, in quotes if it has special characters.
// Source: Sanitizer.jmxSanitize @ 3.9.1, ObjectName.quote.
inline std::string key_value(std::string_view text) {
  const auto is_plain = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           std::string_view("_-%. \t").contains(c);
  };
  if (std::ranges::all_of(text, is_plain)) return std::string(text);
  std::string out = "\"";
  for (const char c : text) {
    if (std::string_view("\"\\*?\n").contains(c)) out += '\\';
    out += c == '\n' ? 'n' : c;
  }
  return out + '"';
}

}  // namespace kz::jmx
