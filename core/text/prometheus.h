// Prometheus' text format 0.0.4, which pages of metrics are written in. Pure functions that append to a text.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

namespace kz::prometheus {

// What stands between the quotes of a label. Prometheus drops a whole page that is not UTF-8, so each byte that is not
// printable (escape.h) becomes U+FFFD and two hex digits. A literal U+FFFD is doubled: different names stay different.
std::string escaped(std::string_view text);
// name="value"
std::string label(std::string_view name, std::string_view value);
// "# HELP" and "# TYPE", before the samples of a family, which all follow each other. type: counter, gauge or summary.
void head(std::string& out, std::string_view name, std::string_view type, std::string_view help);
// labels: label()s with commas between them; empty: none.
void sample(std::string& out, std::string_view name, std::string_view labels, int64_t value);
void sample(std::string& out, std::string_view name, std::string_view labels, double value);

}  // namespace kz::prometheus
