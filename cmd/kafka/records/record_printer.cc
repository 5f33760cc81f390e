#include "cmd/kafka/records/record_printer.h"

#include <fmt/format.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <ctime>
#include <optional>
#include <string>

#include "cmd/terminal/rows.h"
#include "core/base/failure.h"
#include "core/text/join.h"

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

// Returns the text for a sequence, or nullopt if it is invalid. The letters are kcat's and rpk's.
std::optional<std::string> expand_sequence(std::string_view sequence, const SelectedRecord& shown,
                                           schema::RecordFields& fields, std::vector<schema::FieldPath>* named) {
  const admin::Record& record = shown.stored;
  if (sequence.starts_with("%{") && sequence.ends_with('}')) {
    const auto path = schema::FieldPath::parse(sequence.substr(2, sequence.size() - 3));
    if (path && named != nullptr) named->push_back(*path);
    return path ? std::optional(path->text(fields)) : std::nullopt;
  }
  if (sequence == "%v" || sequence == "%s") return shown.value().value_or("");
  if (sequence == "%k") return shown.key().value_or("");
  if (sequence == "%t") return record.topic;
  if (sequence == "%p") return std::to_string(record.partition);
  if (sequence == "%o") return std::to_string(record.offset);
  if (sequence == "%T") return std::to_string(record.timestamp_ms);
  if (sequence == "%d") return iso_timestamp(record.timestamp_ms);
  if (sequence == "%h")
    return join(record.headers, ",", [](const auto& h) { return h.key + "=" + h.value.value_or(""); });
  if (sequence == "\\n") return "\n";
  if (sequence == "\\t") return "\t";
  if (sequence == "%%" || sequence == "\\\\") return std::string(sequence.substr(1));
  return std::nullopt;
}

// The error is the first invalid sequence. Adds the fields that the string names to `named`, unless that is null.
Fallible<std::string> expand_format_string(std::string_view rest, const SelectedRecord& shown,
                                           schema::RecordFields& fields,
                                           std::vector<schema::FieldPath>* named = nullptr) {
  std::string out;
  for (size_t at = 0; (at = rest.find_first_of("%\\")) != std::string_view::npos;) {
    const size_t brace = rest.substr(at).starts_with("%{") ? rest.find('}', at) : std::string_view::npos;
    const std::string_view sequence = rest.substr(at, brace == std::string_view::npos ? 2 : brace + 1 - at);
    const auto text = expand_sequence(sequence, shown, fields, named);
    if (!text) return failure(std::string(sequence));
    out.append(rest.substr(0, at)).append(*text);
    rest.remove_prefix(at + sequence.size());
  }
  return out.append(rest);
}

}  // namespace

Fallible<void> check_format_string(std::string_view format_string) {
  schema::RecordFields none({}, {});
  const auto expanded = expand_format_string(format_string, {}, none);
  if (expanded) return {};
  return std::unexpected(expanded.error());
}

void RecordPrinter::use_format_string(std::string format_string) {
  style_ = Style::kFormatString;
  format_string_ = std::move(format_string);
  schema::RecordFields none({}, {});
  expand_format_string(format_string_, {}, none, &format_fields_).value();
}

RecordPrinter::RecordPrinter(Output& out, std::string_view format, bool show_topic)
    : out_(out), show_topic_(show_topic) {
  if (format == "text" || (format.empty() && isatty(STDOUT_FILENO) == 1)) style_ = Style::kText;
  if (format == "json") style_ = Style::kJson;
  if (format == "jsonl") style_ = Style::kJsonLines;
}

std::string RecordPrinter::columns(schema::RecordFields& json) const {
  return join(fields_, "\t", [&](const schema::FieldPath& field) { return escape_to_one_line(field.text(json)); });
}

void RecordPrinter::print_text(const SelectedRecord& shown, schema::RecordFields& json) {
  const admin::Record& record = shown.stored;
  put_toned(out_, Tone::kDim,
            fmt::format("{}  {}{}@{}  ", iso_timestamp(record.timestamp_ms), show_topic_ ? record.topic + "-" : "",
                        record.partition, record.offset));
  if (record.key) {
    put_record_field(out_, shown.key(), Tone::kGood);
    out_.put(": ");
  }
  if (fields_.empty()) {
    put_record_field(out_, shown.value(), Tone::kPlain);
  } else {
    out_.put(columns(json));
  }
  for (const admin::RecordHeader& header : record.headers) {
    put_toned(out_, Tone::kDim, "  [" + escape_to_one_line(header.key) + "=");
    put_record_field(out_, header.value, Tone::kDim);
    put_toned(out_, Tone::kDim, "]");
  }
  if (const std::string problem = shown.decoded.problem(); !problem.empty()) {
    put_toned(out_, Tone::kDim, "  (" + escape_to_one_line(problem) + ")");
  }
  out_.put("\n");
}

// Whether the output has bytes in place of JSON, because the request for a schema has failed.
bool RecordPrinter::shows_bytes_of_outage(const schema::DecodedRecord& decoded) const {
  const auto failed = [](const schema::DecodedPart& part) {
    return part.error && part.error->may_exist && !part.error->missing;
  };
  const auto names = [this](const char* sequence) { return format_string_.contains(sequence); };
  const bool shows_value =
      style_ == Style::kFormatString ? names("%v") || names("%s") : shows_decoded() && fields_.empty();
  const bool shows_key = style_ == Style::kText || names("%k");
  return (failed(decoded.value) && shows_value) || (failed(decoded.key) && !decoded.key_may_be_long && shows_key);
}

Done RecordPrinter::print_if_selected(ContentDecoder& decoder, admin::Record record) {
  KZ_TRY(const std::optional<SelectedRecord> shown, decoder.select(std::move(record)));
  if (!shown) return {};
  schema::RecordFields json = shown->fields();
  Fallible<void> readable;
  for (const schema::FieldPath& field : style_ == Style::kFormatString ? format_fields_ : fields_) {
    if (field.is_whole()) continue;  // like %k and %v, it shows the bytes
    if (const auto known = shown->check_schema_of(field); !known) return stopped_before(shown->stored, known.error());
    if (readable) readable = shown->check_data_of(field).and_then([&] { return json.check(field.of_key()); });
  }
  if (!readable) decoder.leave_out("the fields of ", shown->stored, readable.error().text());
  const bool lacks_schema = shows_bytes_of_outage(shown->decoded);
  if (lacks_schema) decoder.leave_out("the decoding of ", shown->stored, shown->decoded.problem());
  if (readable && !lacks_schema && style_ != Style::kText) decoder.report_problem(*shown);
  print(*shown, json);
  return {};
}

void RecordPrinter::print(const SelectedRecord& shown) {
  schema::RecordFields json = shown.fields();
  print(shown, json);
}

void RecordPrinter::print(const SelectedRecord& shown, schema::RecordFields& json) {
  const admin::Record& record = shown.stored;
  ++count_;
  switch (style_) {
    case Style::kText:
      return print_text(shown, json);
    case Style::kValue:
      if (!fields_.empty()) return out_.line(columns(json));
      return out_.line(shown.value() ? std::string_view(*shown.value()) : std::string_view());
    case Style::kJson:
      out_.put(count_ == 1 ? "[\n  " : ",\n  ");
      return out_.put(boost::json::serialize(boost::json::value_from(record)));
    case Style::kFormatString:
      return out_.put(expand_format_string(format_string_, shown, json).value());
    case Style::kJsonLines:
      return out_.line(boost::json::serialize(boost::json::value_from(record)));
  }
}

void RecordPrinter::finish() {
  if (style_ == Style::kJson) out_.line(count_ == 0 ? "[]" : "\n]");
}

}  // namespace kz::cmd
