#include "cmd/kafka/records/record_printer.h"

#include <fmt/format.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <ctime>
#include <optional>
#include <string>

#include "cmd/terminal/rows.h"

namespace kz::cmd {
namespace {

// The same syntax as --since and --until take.
std::string iso_timestamp(int64_t timestamp_ms) {
  const std::time_t seconds = timestamp_ms / 1000;
  std::tm utc{};
  if (timestamp_ms < 0 || gmtime_r(&seconds, &utc) == nullptr) return "-";
  char text[48];
  const size_t size = std::strftime(text, sizeof text, "%FT%T", &utc);
  return fmt::format("{}.{:03}Z", std::string_view(text, size), timestamp_ms % 1000);
}

void put_record_field(Output& out, const std::optional<std::string>& field, Tone tone) {
  if (!field) return put_toned(out, Tone::kDim, "(null)");
  put_toned(out, tone, field->empty() ? R"("")" : escape_to_one_line(*field));
}

}  // namespace

RecordPrinter::RecordPrinter(Output& out, std::string_view format) : out_(out) {
  if (format == "text" || (format.empty() && isatty(STDOUT_FILENO) == 1)) style_ = Style::kText;
  if (format == "json") style_ = Style::kJson;
  if (format == "jsonl") style_ = Style::kJsonLines;
}

void RecordPrinter::print_text(const admin::Record& record) {
  put_toned(out_, Tone::kDim,
            fmt::format("{}  {}@{}  ", iso_timestamp(record.timestamp_ms), record.partition, record.offset));
  if (record.key) {
    put_record_field(out_, record.key, Tone::kGood);
    out_.put(": ");
  }
  put_record_field(out_, record.value, Tone::kPlain);
  for (const admin::RecordHeader& header : record.headers) {
    put_toned(out_, Tone::kDim, "  [" + escape_to_one_line(header.key) + "=");
    put_record_field(out_, header.value, Tone::kDim);
    put_toned(out_, Tone::kDim, "]");
  }
  out_.put("\n");
}

void RecordPrinter::print(const admin::Record& record) {
  ++count_;
  switch (style_) {
    case Style::kText:
      return print_text(record);
    case Style::kValue:
      return out_.line(record.value ? std::string_view(*record.value) : std::string_view());
    case Style::kJson:
      out_.put(count_ == 1 ? "[\n  " : ",\n  ");
      return out_.put(boost::json::serialize(boost::json::value_from(record)));
    case Style::kJsonLines:
      return out_.line(boost::json::serialize(boost::json::value_from(record)));
  }
}

void RecordPrinter::finish() {
  if (style_ == Style::kJson) out_.line(count_ == 0 ? "[]" : "\n]");
}

}  // namespace kz::cmd
