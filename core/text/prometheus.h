// Writes metrics in the Prometheus text exposition format 0.0.4. Pure functions.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

namespace kz::prometheus {

// Escapes a label value. Prometheus rejects an entire scrape that is not valid UTF-8, so each unprintable byte (see
// escape.h) becomes U+FFFD followed by two hex digits. A literal U+FFFD is doubled to keep distinct values distinct.
std::string escaped(std::string_view text);
// name="value"
std::string label(std::string_view name, std::string_view value);
// Appends the "# HELP" and "# TYPE" lines. All samples of the family must follow directly. `type` is counter, gauge or
// summary.
void head(std::string& out, std::string_view name, std::string_view type, std::string_view help);
// Appends one sample. `labels` is a comma-separated list of label() results and may be empty.
void sample(std::string& out, std::string_view name, std::string_view labels, int64_t value);
void sample(std::string& out, std::string_view name, std::string_view labels, double value);

}  // namespace kz::prometheus
