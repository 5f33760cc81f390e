#include "cmd/kafka/records/record_printer.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <ctime>
#include <optional>
#include <string>

#include "core/base/failure.h"
#include "core/text/join.h"

namespace kz::cmd {
namespace {

void append_integer(std::string& out, int64_t number) {
  const fmt::format_int text(number);
  out.append(text.data(), text.size());
}

// Without a branch, so that the compiler checks many bytes at once.
bool is_printable_ascii(std::string_view text) {
  uint8_t unprintable = 0;
  for (const char c : text) unprintable |= static_cast<uint8_t>(c - ' ') > '~' - ' ';
  return unprintable == 0;
}

std::string_view text_or_empty(const std::optional<std::string>& text) { return text ? *text : std::string_view(); }

}  // namespace

RecordPrinter::RecordPrinter(Output& out, std::string_view format, bool show_topic)
    : out_(out), show_topic_(show_topic) {
  if (format == "text" || (format.empty() && isatty(STDOUT_FILENO) == 1)) style_ = Style::kText;
  if (format == "json") style_ = Style::kJson;
  if (format == "jsonl") style_ = Style::kJsonLines;
}

void RecordPrinter::use_format_string(std::vector<FormatPart> parts) {
  style_ = Style::kFormatString;
  format_ = std::move(parts);
  for (const FormatPart& part : format_) {
    if (part.sequence == FormatPart::Sequence::kField) fields_.push_back(part.field);
  }
}

void RecordPrinter::use_fields(const std::vector<schema::FieldPath>& fields) {
  fields_.insert(fields_.end(), fields.begin(), fields.end());
}

std::string RecordPrinter::columns(schema::RecordFields& json) const {
  return join(fields_, "\t", [&](const schema::FieldPath& field) { return escape_to_one_line(field.text(json)); });
}

// The same syntax as --since and --until take.
void RecordPrinter::append_time(int64_t timestamp_ms) {
  const std::time_t second = timestamp_ms / 1000;
  if (timestamp_ms >= 0 && std::exchange(second_, second) != second) {
    std::tm utc{};
    char text[48];
    second_text_.assign(text, gmtime_r(&second, &utc) == nullptr ? 0 : std::strftime(text, sizeof text, "%FT%T", &utc));
  }
  if (timestamp_ms < 0 || second_text_.empty()) return line_.push_back('-');
  line_ += second_text_;
  append_integer(line_, 1000 + timestamp_ms % 1000);
  line_.end()[-4] = '.';  // instead of the 1 that has kept the leading zeros
  line_ += 'Z';
}

void RecordPrinter::append_sequence(const FormatPart& part, const SelectedRecord& shown, schema::RecordFields& json) {
  const admin::Record& record = shown.stored;
  switch (part.sequence) {
    using enum FormatPart::Sequence;
    case kNone:
      break;
    case kField:
      line_ += part.field.text(json);
      break;
    case kValue:
      line_ += text_or_empty(shown.value());
      break;
    case kKey:
      line_ += text_or_empty(shown.key());
      break;
    case kTopic:
      line_ += record.topic;
      break;
    case kPartition:
      return append_integer(line_, record.partition);
    case kOffset:
      return append_integer(line_, record.offset);
    case kTimestamp:
      return append_integer(line_, record.timestamp_ms);
    case kTime:
      return append_time(record.timestamp_ms);
    case kHeaders:
      line_ += join(record.headers, ",", [](const auto& h) { return h.key + "=" + h.value.value_or(""); });
      break;
  }
}

void RecordPrinter::put_field(Tone tone, const std::optional<std::string>& field) {
  if (!field) return put(Tone::kDim, "(null)");
  if (field->empty()) return put(tone, R"("")");
  is_printable_ascii(*field) ? put(tone, *field) : put(tone, escape_to_one_line(*field));
}

void RecordPrinter::print_text(const SelectedRecord& shown, schema::RecordFields& json) {
  const admin::Record& record = shown.stored;
  line_.clear();
  append_time(record.timestamp_ms);
  line_ += "  ";
  if (show_topic_) line_.append(record.topic).push_back('-');
  append_integer(line_, record.partition);
  line_ += '@';
  append_integer(line_, record.offset);
  line_ += "  ";
  put(Tone::kDim, line_);
  if (record.key) {
    put_field(Tone::kGood, shown.key());
    out_.put(": ");
  }
  if (fields_.empty()) {
    put_field(Tone::kPlain, shown.value());
  } else {
    out_.put(columns(json));
  }
  for (const admin::RecordHeader& header : record.headers) {
    put(Tone::kDim, "  [" + escape_to_one_line(header.key) + "=");
    put_field(Tone::kDim, header.value);
    put(Tone::kDim, "]");
  }
  if (const std::string problem = shown.decoded.problem(); !problem.empty()) {
    put(Tone::kDim, "  (" + escape_to_one_line(problem) + ")");
  }
  out_.put("\n");
}

// Whether the output has bytes in place of JSON, because the request for a schema has failed.
bool RecordPrinter::shows_bytes_of_outage(const schema::DecodedRecord& decoded) const {
  const auto failed = [](const schema::DecodedPart& part) {
    return part.error && part.error->may_exist && !part.error->missing;
  };
  const auto names = [this](FormatPart::Sequence s) {
    return std::ranges::contains(format_, s, &FormatPart::sequence);
  };
  if (failed(decoded.key) && !decoded.key_may_be_long && (style_ == Style::kText || names(FormatPart::Sequence::kKey)))
    return true;
  return failed(decoded.value) &&
         (style_ == Style::kFormatString ? names(FormatPart::Sequence::kValue) : shows_decoded() && fields_.empty());
}

void RecordPrinter::print_json(const admin::Record& record) {
  std::array<unsigned char, 4096> memory;
  boost::json::monotonic_resource resource(memory.data(), memory.size());
  out_.put(boost::json::serialize(boost::json::value_from(record, &resource)));
}

Done RecordPrinter::print_if_selected(ContentDecoder& decoder, const std::string& topic,
                                      const admin::ScannedRecord& record) {
  KZ_TRY(const SelectedRecord* const shown, decoder.select(topic, record));
  if (shown == nullptr) return {};
  schema::RecordFields json = shown->fields();
  bool readable = true;
  for (const schema::FieldPath& field : fields_) {
    if (field.is_whole()) continue;  // like %k and %v, it shows the bytes
    if (const auto known = shown->check_schema_of(field); !known) return stopped_before(shown->stored, known.error());
    const Fallible<void> checked = shown->check_data_of(field).and_then([&] { return json.check(field.of_key()); });
    if (!checked) decoder.leave_out("the fields of ", shown->stored, checked.error().text());
    readable = readable && checked;
  }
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
  ++count_;
  switch (style_) {
    case Style::kText:
      return print_text(shown, json);
    case Style::kValue:
      return fields_.empty() ? out_.line(text_or_empty(shown.value())) : out_.line(columns(json));
    case Style::kJson:
      out_.put(count_ == 1 ? "[\n  " : ",\n  ");
      return print_json(shown.stored);
    case Style::kJsonLines:
      print_json(shown.stored);
      return out_.put("\n");
    case Style::kFormatString:
      line_.clear();
      for (const FormatPart& part : format_) {
        line_ += part.text;
        append_sequence(part, shown, json);
      }
      return out_.put(line_);
  }
}

void RecordPrinter::finish() {
  if (style_ == Style::kJson) out_.line(count_ == 0 ? "[]" : "\n]");
}

}  // namespace kz::cmd
