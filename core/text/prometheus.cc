#include "core/text/prometheus.h"

#include <fmt/format.h>

#include <iterator>

#include "core/text/escape.h"

namespace kz::prometheus {
namespace {

void begin_sample(std::string& out, std::string_view name, std::string_view labels) {
  out += name;
  if (!labels.empty()) {
    out += '{';
    out += labels;
    out += '}';
  }
  out += ' ';
}

}  // namespace

std::string escaped(std::string_view text) {
  constexpr std::string_view kReplacement = "\xEF\xBF\xBD";  // U+FFFD
  std::string out;
  while (!text.empty()) {
    const std::string_view printable = text.substr(0, printable_prefix(text));
    for (size_t i = 0; i < printable.size(); ++i) {
      const char c = printable[i];
      if (c == '\\' || c == '"' || c == '\n') out += '\\';
      if (printable.substr(i).starts_with(kReplacement)) out += kReplacement;
      out += c == '\n' ? 'n' : c;
    }
    text.remove_prefix(printable.size());
    if (text.empty()) break;
    fmt::format_to(std::back_inserter(out), "{}{:02x}", kReplacement, static_cast<uint8_t>(text[0]));
    text.remove_prefix(1);
  }
  return out;
}

std::string label(std::string_view name, std::string_view value) {
  return fmt::format("{}=\"{}\"", name, escaped(value));
}

void head(std::string& out, std::string_view name, std::string_view type, std::string_view help) {
  fmt::format_to(std::back_inserter(out), "# HELP {0} {1}\n# TYPE {0} {2}\n", name, help, type);
}

void sample(std::string& out, std::string_view name, std::string_view labels, int64_t value) {
  begin_sample(out, name, labels);
  const fmt::format_int digits(value);
  out.append(digits.data(), digits.size());
  out += '\n';
}

void sample(std::string& out, std::string_view name, std::string_view labels, double value) {
  begin_sample(out, name, labels);
  fmt::format_to(std::back_inserter(out), "{}\n", value);
}

}  // namespace kz::prometheus
